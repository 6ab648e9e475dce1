// One query of SQLite, over tables or over a file that is only read.
#include <fcntl.h>
#include <fmt/format.h>
#include <sqlite3.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <climits>
#include <filesystem>
#include <optional>

#include "kernel/base/utf8.h"
#include "kernel/data/query_text.h"
#include "runtime/sidecars/parse/sql_tables.h"
#include "runtime/sidecars/parse/sql_time.h"

namespace m31::runtime {

namespace {

// Returns SQLite's last message. Since 3.46, SQLite adds quotes and a question if the name of a missing column was in
// double quotes. They are removed, so that the name can be read from the message with every version.
std::string last_message(sqlite3* database) {
  constexpr std::string_view start = "no such column: ";
  constexpr std::string_view question = "\" - should this be a string literal in single-quotes?";
  std::string said = sqlite3_errmsg(database);
  if (said.starts_with(start) && said.ends_with(question))
    said.erase(said.size() - question.size()).erase(start.size(), 1);
  return said;
}

// SQLite's own, and the names that would have been right.
std::string complaint(sqlite3* database) {
  std::string said = last_message(database);
  const bool lacks_table = said.starts_with("no such table");
  if (!lacks_table && !said.starts_with("no such column")) return said;
  const Statement names = prepare(
      database, lacks_table ? "select name from sqlite_schema where type in ('table', 'view') limit 20"
                            : "select distinct c.name from sqlite_schema t, pragma_table_info(t.name) c limit 20");
  for (const char* before = "; there is "; sqlite3_step(names.get()) == SQLITE_ROW; before = ", ")
    if (const unsigned char* name = sqlite3_column_text(names.get(), 0))
      said.append(before).append(reinterpret_cast<const char*>(name));
  return said;
}

// No other file is opened, and no setting changed.
int authorize(void*, int action, const char* first, const char* second, const char*, const char*) {
  const bool is_denied = action == SQLITE_ATTACH ||
                         (action == SQLITE_PRAGMA && second && sqlite3_strlike("%\\_info", first, '\\') &&
                          sqlite3_strlike("%\\_list", first, '\\')) ||
                         (action == SQLITE_FUNCTION && (sqlite3_stricmp(second, "fts3_tokenizer") == 0 ||
                                                        sqlite3_stricmp(second, "load_extension") == 0));
  return is_denied ? SQLITE_DENY : SQLITE_OK;
}

// Returns whether the query has "name" only where a string is at least as likely as a column, as in `city = "Rome"`.
bool is_meant_as_string(std::string_view query, std::string_view name) {
  const std::string quoted = fmt::format("\"{}\"", name);
  for (std::size_t at = 0; (at = query.find(quoted, at)) != std::string_view::npos; at += quoted.size()) {
    const std::string before = words::lower(words::trim_end(query.substr(0, at)));
    const std::size_t list = before.rfind('(');
    const std::string_view call = list == std::string::npos || before.find(')', list) != std::string::npos
                                      ? ""
                                      : words::trim_end(std::string_view(before).substr(0, list));
    const bool is_later_argument = !call.empty() && before.ends_with(',') && !before.substr(list).contains("select");
    const auto ends_before = [&](std::string_view word) { return before.ends_with(word); };
    if (!is_later_argument && !call.ends_with(" in") && !call.ends_with("strftime") && !call.ends_with("date") &&
        !call.ends_with("printf") &&
        std::ranges::none_of(
            std::initializer_list<std::string_view>{"=", "<", ">", "||", " like", " glob", " then", " else"},
            ends_before))
      return false;
  }
  return true;
}

// While it lives, SQLite follows no symbolic link to this database or its journals. SQLITE_OPEN_NOFOLLOW is not enough,
// because it examines the folders before the file is opened.
class WithoutLinks {
 public:
  explicit WithoutLinks(std::string path) {
    database_ = std::move(path);
    vfs_->xSetSystemCall(vfs_, "open", reinterpret_cast<sqlite3_syscall_ptr>(&open_file));
  }
  WithoutLinks(const WithoutLinks&) = delete;
  ~WithoutLinks() { vfs_->xSetSystemCall(vfs_, "open", nullptr); }

 private:
  static int open_file(const char* name, int flags, int mode) {
    if (!std::string_view(name).starts_with(database_)) return ::open(name, flags, mode);
    const std::filesystem::path path(name);
    const int folder = ::open(path.parent_path().c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (folder < 0) return -1;
    std::error_code ignored;
    const bool is_same =
        std::filesystem::read_symlink(fmt::format("/proc/self/fd/{}", folder), ignored) == path.parent_path();
    const int file = is_same ? ::openat(folder, path.filename().c_str(), flags | O_NOFOLLOW, mode) : -1;
    const int error = is_same ? errno : ELOOP;
    ::close(folder);
    errno = error;
    return file;
  }

  static inline std::string database_;  // The callback has no argument for it.
  sqlite3_vfs* const vfs_ = sqlite3_vfs_find(nullptr);
};

class Query {
 public:
  // `file` is a URI, or empty for tables.
  ParseResult run(const std::string& file, std::string_view tables, Payload& table) {
    constexpr int busy_ms = 5000;
    const int flags = (file.empty() ? SQLITE_OPEN_READWRITE : SQLITE_OPEN_READONLY | SQLITE_OPEN_URI) |
                      SQLITE_OPEN_NOMUTEX | (follows_links ? 0 : SQLITE_OPEN_NOFOLLOW);
    const int opened = sqlite3_open_v2(file.empty() ? ":memory:" : file.c_str(), &database_, flags, nullptr);
    const std::unique_ptr<sqlite3, decltype(&sqlite3_close)> closes(database_, sqlite3_close);
    if (opened != SQLITE_OK) return refused(std::string("sql: ") + sqlite3_errmsg(database_));
    sqlite3_busy_timeout(database_, busy_ms);
    sqlite3_db_config(database_, SQLITE_DBCONFIG_DEFENSIVE, 1, nullptr);
    // SQLite 3.40 does not count JSON and FTS5 as harmless in a schema. The authorizer refuses what is not.
    sqlite3_db_config(database_, SQLITE_DBCONFIG_TRUSTED_SCHEMA, 1, nullptr);
    sqlite3_db_config(database_, SQLITE_DBCONFIG_DQS_DML, 0, nullptr);  // Otherwise a misspelt "column" is a string.
    if (file.empty()) sqlite3_exec(database_, "pragma temp_store = memory", nullptr, nullptr, nullptr);
    sqlite3_set_authorizer(database_, authorize, nullptr);
    std::vector<std::pair<std::string_view, std::string_view>> given;
    std::string_view name, cells;
    while (data::read_sized(tables, name) && data::read_sized(tables, cells) && !name.empty())
      given.emplace_back(name, cells);
    SqlTables loaded(database_, warnings);
    if (auto result = loaded.load(given); !result) return result;
    return answer(loaded, !file.empty(), cells, table);
  }

  bool follows_links = true;
  std::vector<std::string> warnings;

 private:
  // Returns the name that the last error is about, if it is about a column that does not exist.
  std::string missing_column() const {
    const std::string said = last_message(database_);
    for (const std::string_view start : {"no such column: ", "cannot join using column "})
      if (said.starts_with(start)) return said.substr(start.size(), said.find(" - ") - start.size());
    return {};
  }

  Statement prepare_query(SqlTables& loaded, bool is_of_file, const std::string& text, const char*& rest) {
    for (std::size_t attempt = 0;; ++attempt) {
      Statement query = prepare(database_, text.c_str(), &rest);
      const std::string missing = query ? "" : missing_column();
      if (missing.empty()) return query;
      if (loaded.add_column(missing, attempt)) continue;
      // Queries and views of existing databases use double quotes for strings, which SQLite has always allowed.
      if (is_of_file && attempt == 0 && is_meant_as_string(text, missing)) {
        sqlite3_db_config(database_, SQLITE_DBCONFIG_DQS_DML, 1, nullptr);
        if (text.contains('"' + missing + '"'))
          warnings.push_back(
              fmt::format("sql: no such column: {0}, so \"{0}\" is taken as a string; write '{0}'", missing));
        continue;
      }
      return prepare(database_, text.c_str(), &rest);
    }
  }

  ParseResult answer(SqlTables& loaded, bool is_of_file, std::string_view request, Payload& table) {
    const std::vector<std::string> text = data::read_column_names(request);
    if (text.size() != 1) return refused("sql: there is no query");
    const char* rest = "";
    const Statement query = prepare_query(loaded, is_of_file, text[0], rest);
    if (!query && sqlite3_errcode(database_) != SQLITE_OK) return refused("sql: " + complaint(database_));
    if (!query || prepare(database_, rest) || sqlite3_errcode(database_) != SQLITE_OK ||
        !sqlite3_stmt_readonly(query.get()))
      return refused("sql takes exactly one query, which must be read-only");
    int given = 0;
    for (data::PackedCell cell; cell.read(request);) bind_cell(query.get(), ++given, cell);
    if (const int wanted = sqlite3_bind_parameter_count(query.get()); given != wanted)
      return refused(fmt::format("sql: the query has {} parameters, but {} are given", wanted, given));
    return loaded.write_result(query.get(), table);
  }

  sqlite3* database_ = nullptr;
};

std::string file_uri(std::string_view path) { return "file://" + data::percent_encoded(path, "/"); }

// Identifies the contents of a database in WAL mode that no program has open. Returns nothing for any other file.
std::optional<std::string> state_of_closed_wal_database(const std::string& path) {
  constexpr off_t read_version_at = 19;
  char real[PATH_MAX], version = 0;
  struct stat status {};
  if (!::realpath(path.c_str(), real) || ::access((std::string(real) + "-wal").c_str(), F_OK) == 0) return std::nullopt;
  const int fd = ::open(real, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
  if (fd < 0) return std::nullopt;
  const bool is_wal = ::fstat(fd, &status) == 0 && ::pread(fd, &version, 1, read_version_at) == 1 && version == 2;
  ::close(fd);
  if (!is_wal) return std::nullopt;
  return fmt::format("{} {} {}.{}", status.st_ino, status.st_size, status.st_ctim.tv_sec, status.st_ctim.tv_nsec);
}

// A reader of a database in WAL mode creates -wal and -shm files, and cannot remove them. So one that nobody has open
// is read as immutable, and read again in the usual way if somebody has opened or changed it meanwhile.
ParseResult query_file(Query& query, const std::string& path, std::string_view request, Payload& table) {
  std::optional<WithoutLinks> guard;
  if (!query.follows_links) guard.emplace(path);
  if (const auto before = state_of_closed_wal_database(path)) {
    ParseResult result = query.run(file_uri(path) + "?immutable=1", request, table);
    if (state_of_closed_wal_database(path) == before) return result;
    table.bytes().clear();
  }
  return query.run(file_uri(path), request, table);
}

}  // namespace

ParseResult run_sql(std::string_view where, std::string_view tables, Payload& table) {
  const std::string_view zone = where.substr(0, where.find('\n'));
  const std::string path(where.substr(std::min(zone.size() + 1, where.size())));
  set_local_zone(zone);
  Query query;
  query.follows_links = !zone.empty();  // A sandbox passes no zone, and a path that it has resolved and checked.
  if (auto result = path.empty() ? query.run("", tables, table) : query_file(query, path, tables, table); !result)
    return result;
  if (zone.empty() && was_local_zone_used()) query.warnings.emplace_back("sql: in a sandbox, 'localtime' is UTC");
  std::string warnings;
  data::write_column_names(query.warnings, warnings);
  table.bytes().insert(0, warnings);
  return table.overfull() ? std::unexpected(table.too_large()) : ParseResult();
}

}  // namespace m31::runtime
