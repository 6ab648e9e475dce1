#include "runtime/sidecars/parse/sql_tables.h"

#include <fmt/format.h>
#include <sqlite3.h>

#include <algorithm>
#include <cmath>

#include "kernel/data/column_names.h"

namespace m31::runtime {

using data::PackedCell;

namespace {

using Kind = PackedCell::Kind;

constexpr unsigned bit_of(Kind kind) { return 1U << static_cast<int>(kind); }

// A column whose cells are of one kind is declared so. That also lets SQLite compare the code "10001" with a number.
struct DeclaredType {
  unsigned kinds;
  const char* name;
};
constexpr unsigned moment_bits = bit_of(Kind::day) | bit_of(Kind::time);
constexpr DeclaredType declared_types[] = {
    {bit_of(Kind::day), "date"},        {bit_of(Kind::time), "timestamp"},  {bit_of(Kind::time), "datetime"},
    {moment_bits, "date_or_timestamp"}, {bit_of(Kind::boolean), "boolean"}, {bit_of(Kind::duration), "real_seconds"},
    {bit_of(Kind::integer), "int"},     {bit_of(Kind::real), "real"},       {bit_of(Kind::text), "text"}};

std::string identifier(std::string_view name) { return data::sql_quoted(name, '"'); }

PackedCell result_cell(sqlite3_stmt* query, int i, unsigned declared) {
  const int type = sqlite3_column_type(query, i);
  if (type == SQLITE_NULL) return {};
  if (type == SQLITE_FLOAT) {
    const double real = sqlite3_column_double(query, i);
    if (declared != bit_of(Kind::duration) || !(std::abs(real) < 9e9)) return PackedCell::of(real);
    return {Kind::duration, static_cast<std::uint64_t>(std::llround(real * 1e9))};
  }
  if (type == SQLITE_INTEGER) {
    const std::uint64_t bits = sqlite3_column_int64(query, i);
    return {declared == bit_of(Kind::boolean) && bits <= 1 ? Kind::boolean : Kind::integer, bits};
  }
  const void* bytes = type == SQLITE_BLOB ? sqlite3_column_blob(query, i) : sqlite3_column_text(query, i);
  const std::string_view text(static_cast<const char*>(bytes), sqlite3_column_bytes(query, i));
  if (type == SQLITE_BLOB || (declared & moment_bits) == 0)
    return {type == SQLITE_BLOB ? Kind::bytes : Kind::text, 0, text};
  const bool is_time = declared == bit_of(Kind::time) || (declared == moment_bits && text.contains('T'));
  return {is_time ? Kind::time : Kind::day, 0, text};
}

}  // namespace

Statement prepare(sqlite3* database, const char* text, const char** rest) {
  sqlite3_stmt* made = nullptr;
  sqlite3_prepare_v2(database, text, -1, &made, rest);
  return {made, sqlite3_finalize};
}

int bind_cell(sqlite3_stmt* statement, int place, const PackedCell& cell) {
  switch (cell.kind) {
    case Kind::none:
      return sqlite3_bind_null(statement, place);
    case Kind::integer:
    case Kind::boolean:
      return sqlite3_bind_int64(statement, place, cell.integer());
    case Kind::real:
      return sqlite3_bind_double(statement, place, cell.real());
    case Kind::duration:
      return sqlite3_bind_double(statement, place, cell.integer() / 1e9);
    case Kind::bytes:
      return sqlite3_bind_blob64(statement, place, cell.text.data(), cell.text.size(), SQLITE_STATIC);
    default:
      return sqlite3_bind_text64(statement, place, cell.text.data(), cell.text.size(), SQLITE_STATIC, SQLITE_UTF8);
  }
}

// Returns the columns of a table as `create table` lists them.
std::string SqlTables::declaration(std::string_view cells) {
  const std::vector<std::string> written = data::read_column_names(cells);
  if (written.empty()) return "empty";
  std::vector<std::string> names = written;
  data::make_names_distinct(names, true);
  std::vector<unsigned> kinds(names.size());
  PackedCell cell;
  for (std::size_t i = 0; cell.read(cells); ++i) {
    if (cell.kind != Kind::none) kinds[i % names.size()] |= bit_of(cell.kind);
    if (cell.kind == Kind::time) times_.add(cell.text);
  }
  std::string columns;
  for (std::size_t i = 0; i < names.size(); ++i) {
    if (names[i] != written[i]) {
      own_names_[names[i]] = written[i];
      warnings_.push_back(
          fmt::format("sql: SQL ignores letter case, so the column `{}` is called `{}` there", written[i], names[i]));
    }
    const auto* const type = std::ranges::find(declared_types, kinds[i], &DeclaredType::kinds);
    columns += fmt::format("{}{} {}{}", i ? ", " : "", identifier(names[i]),
                           type == std::end(declared_types) ? "" : type->name,
                           (kinds[i] & moment_bits) != 0 ? " collate instant" : "");
  }
  return columns;
}

// Two times can be the same instant in different zones. They both come back as they were stored.
std::string_view SqlTables::stored_text_of(const PackedCell& moment) {
  const std::string text = moment.kind == Kind::time ? times_.common_form_of(moment.text) : std::string(moment.text);
  auto& [stored, known] = *moments_.try_emplace(text, moment).first;
  if (known.text != moment.text) known.text = stored;
  return stored;
}

bool SqlTables::insert(std::string_view name, std::string_view cells) {
  const std::size_t width = data::read_column_names(cells).size();
  if (width == 0) return open_tables_.emplace_back(name), true;
  std::string places = "?";
  for (std::size_t i = 1; i < width; ++i) places += ", ?";
  const Statement insert = prepare(database_, ("insert into " + identifier(name) + " values(" + places + ")").c_str());
  PackedCell cell;
  for (std::size_t place = 1; insert && cell.read(cells); place = place % width + 1) {
    if (cell.kind >= Kind::day) cell.text = stored_text_of(cell);
    bind_cell(insert.get(), place, cell);
    if (place == width && (sqlite3_step(insert.get()) != SQLITE_DONE || sqlite3_reset(insert.get()) != SQLITE_OK))
      return false;
  }
  return insert != nullptr;
}

ParseResult SqlTables::load(const std::vector<std::pair<std::string_view, std::string_view>>& tables) {
  std::vector<std::string> declarations;
  declarations.reserve(tables.size());
  for (const auto& [name, cells] : tables) declarations.push_back(declaration(cells));
  if (std::ranges::any_of(declarations, [](const std::string& each) { return each.contains(" collate instant"); }))
    add_instant_collation(database_);
  const auto run = [&](const std::string& text) {
    return sqlite3_exec(database_, text.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
  };
  for (std::size_t i = 0; i < tables.size(); ++i)
    if (const std::string name = identifier(tables[i].first);
        !run("begin; create table " + name + "(" + declarations[i] + ")") ||
        !insert(tables[i].first, tables[i].second) || !run("commit"))
      return refused("sql: table " + name + ": " + sqlite3_errmsg(database_));
  return {};
}

bool SqlTables::add_column(std::string_view wanted, std::size_t attempt) {
  constexpr std::size_t attempts_max = 200;
  const std::string column = identifier(wanted.substr(wanted.rfind('.') + 1));
  return attempt < attempts_max && std::ranges::any_of(open_tables_, [&](const std::string& table) {
           const std::string statement = "alter table " + identifier(table) + " add column " + column;
           return sqlite3_exec(database_, statement.c_str(), nullptr, nullptr, nullptr) == SQLITE_OK;
         });
}

// max(day) has no declared type. It is a date if all texts of its column are those of dates that went in.
void SqlTables::restore_computed_moments(std::vector<unsigned> kinds, std::size_t begin, std::string& bytes) const {
  const std::string written = bytes.substr(begin);
  bytes.resize(begin);
  std::string_view cells = written;
  PackedCell cell;
  for (std::size_t i = 0; cell.read(cells); ++i) {
    if (const unsigned kind = kinds[i % kinds.size()]; cell.kind == Kind::text && (kind & ~moment_bits) == 0) {
      const PackedCell& given = moments_.find(cell.text)->second;
      cell = {given.kind == Kind::day ? Kind::computed_day : Kind::computed_time, 0, given.text};
    }
    cell.write(bytes);
  }
}

ParseResult SqlTables::write_result(sqlite3_stmt* query, Payload& table) const {
  const int width = sqlite3_column_count(query);
  std::vector<std::string> names;
  std::vector<unsigned> declared(width), found(width);
  for (int i = 0; i < width; ++i) {
    const auto renamed = own_names_.find(sqlite3_column_name(query, i));
    names.emplace_back(renamed == own_names_.end() ? sqlite3_column_name(query, i) : renamed->second);
    for (const auto& [kinds, name] : declared_types)
      if (sqlite3_stricmp(sqlite3_column_decltype(query, i), name) == 0) declared[i] = kinds;
  }
  data::write_column_names(names, table.bytes());
  const std::size_t begin = table.bytes().size();
  int status = 0;
  while ((status = sqlite3_step(query)) == SQLITE_ROW) {
    for (int i = 0; i < width; ++i) {
      PackedCell cell = result_cell(query, i, declared[i]);
      if (const auto given = cell.kind == Kind::time ? moments_.find(cell.text) : moments_.end();
          given != moments_.end())
        cell = given->second;
      cell.write(table.bytes());
      if (cell.kind == Kind::none || (found[i] & ~moment_bits) != 0) continue;
      const auto moment = cell.kind == Kind::text && declared[i] == 0 ? moments_.find(cell.text) : moments_.end();
      found[i] |= bit_of(moment == moments_.end() ? Kind::text : moment->second.kind);
    }
    if (table.overfull()) return std::unexpected(table.too_large());
  }
  if (status != SQLITE_DONE) return refused(std::string("sql: ") + sqlite3_errmsg(database_));
  if (std::ranges::any_of(found, [](unsigned kinds) { return kinds != 0 && (kinds & ~moment_bits) == 0; }))
    restore_computed_moments(found, begin, table.bytes());
  return {};
}

}  // namespace m31::runtime
