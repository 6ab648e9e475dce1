#include "runtime/sessions/session/data_completion.h"

#include <re2/re2.h>
#include <strings.h>

#include <cstring>
#include <filesystem>
#include <fstream>
#include <set>

#include "kernel/assist/place.h"
#include "kernel/formats/csv/table_form.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/packed_list.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/execution/node/node.h"
#include "runtime/sessions/session/name_completion.h"
#include "runtime/sessions/session/programs.h"

namespace m31::runtime {

namespace {

constexpr std::size_t sampled_rows = 100;

assist::KnownColumns columns_of_rows(vm::Held rows) {
  if (rows.type->kind != types::TypeKind::list || !vm::is_boxed(rows.type->args[0]) || vm::list_count(rows.value) == 0)
    return {};
  assist::KnownColumns columns{.are_all = true};
  const auto add = [&](std::string_view name) {
    if (columns.names.size() == assist::suggestions_max)
      columns.are_all = false;
    else if (!std::ranges::count(columns.names, name))
      columns.names.emplace_back(name);
  };
  const types::Type* last = nullptr;
  vm::ListItems items(rows.value);
  const std::size_t count = vm::is_packed(rows.value) ? 1 : vm::list_count(rows.value);
  for (std::size_t i = 0; i < count && (columns.are_all || i < sampled_rows); ++i) {
    const vm::Held row = vm::held(items.at(i));
    if (row.type->kind == types::TypeKind::record) {
      if (std::exchange(last, row.type) != row.type) std::ranges::for_each(row.type->names, add);
      for (std::uint32_t k = 0; i < sampled_rows && k < std::min(row.type->names.size(), assist::suggestions_max); ++k)
        if (const vm::Held cell = vm::held(row.type->args[k], vm::field_slot(row.value, k));
            cell.type->kind != types::TypeKind::none)
          columns.types.try_emplace(std::string(row.type->names[k]), cell.type);
    } else if (row.type->kind == types::TypeKind::map && row.type->args[0]->kind == types::TypeKind::string &&
               i < sampled_rows) {
      for (const vm::MapEntry& entry : vm::entries_of(row.value))
        if (entry.hash) add(vm::text_of(entry.key));
    } else {
      columns.are_all = false;
    }
  }
  return columns;
}

// To read from a pipe would take from it.
assist::KnownColumns columns_of_files(const std::string& pattern, std::string_view reader) {
  const auto paths =
      pattern.contains("**") ? std::vector<std::string>() : list_files(pattern).value_or(std::vector<std::string>());
  if (std::error_code ignored; paths.empty() || !std::filesystem::is_regular_file(paths[0], ignored)) return {};
  std::string block(formats::form_bytes_max, '\0');
  block.resize(std::ifstream(paths[0]).read(block.data(), block.size()).gcount());
  if (block.size() == formats::form_bytes_max && block.contains('\n')) block.resize(block.rfind('\n') + 1);
  assist::KnownColumns columns = assist::columns_in_text(block, reader);
  columns.are_all &= paths.size() == 1;
  return columns;
}

std::vector<std::string> host_paths(const std::string& typed) {
  const std::string folder = typed.substr(0, typed.rfind('/') + 1), start = typed.substr(folder.size());
  const char* home = std::getenv("HOME");
  std::vector<std::string> paths;
  std::error_code error, ignored;
  for (std::filesystem::directory_iterator each(folder.empty()                     ? "."
                                                : folder.starts_with("~/") && home ? home + folder.substr(1)
                                                                                   : folder,
                                                error),
       end;
       !error && each != end; each.increment(error))
    if (const std::string name = each->path().filename();
        name.starts_with(start) && (name[0] != '.' || !start.empty()) && !name.contains('\n'))
      paths.push_back(folder + name + (each->is_directory(ignored) ? "/" : ""));
  std::ranges::sort(paths);
  return paths;
}

// The word of a command, or the string, that a text ends in.
struct OpenText {
  std::size_t begin = 0;
  char quote = 0;
  std::string value;
  bool is_program = false;  // It is the word of a shell command that names the program.
};

// Whether the word after this one names a program, if this one could have named one.
bool precedes_program(std::string_view word) {
  constexpr std::string_view runners[] = {"!",     "command", "do",    "doas",  "elif",  "else", "env",  "exec",
                                          "if",    "man",     "nice",  "nohup", "sudo",  "then", "time", "type",
                                          "until", "watch",   "which", "while", "xargs", "{"};
  return word.empty() || word.starts_with('-') || word.contains('=') || std::ranges::count(runners, word) > 0;
}

OpenText open_text(std::string_view before, bool is_command) {
  const std::size_t line = before.rfind('\n') + 1;
  OpenText open{.begin = line, .is_program = is_command};
  for (std::size_t at = line; at < before.size(); ++at) {
    const char c = before[at];
    if (!is_command && !open.quote && c == '#') return {};
    if (c == '\\' && at + 1 < before.size())
      open.value += before[++at];
    else if (open.quote ? c == open.quote : c == '"' || c == '\'')
      open = {at + 1, open.quote ? '\0' : c, {}, open.is_program};
    else if (c == ' ' && !open.quote)
      open = {at + 1, '\0', {}, open.is_program && precedes_program(open.value)};
    else if (is_command && !open.quote && (c == '<' || c == '>' || (c == '&' && at > 0 && before[at - 1] == '>')))
      open = {at + 1};
    else if (is_command && !open.quote &&
             (std::string_view("|;&(`").contains(c) || (c == '!' && open.is_program && open.value.empty())))
      open = {at + 1, '\0', {}, true};
    else
      open.value += c;
  }
  return open;
}

assist::Suggestions suggested(const std::vector<std::string>& names, const OpenText& open, std::size_t end,
                              const char* kind, std::string_view special) {
  assist::Suggestions made{static_cast<std::uint32_t>(open.begin), static_cast<std::uint32_t>(end)};
  const auto compare = std::ranges::contains(names, open.value) ? ::strncmp : ::strncasecmp;
  for (const std::string& name : names) {
    if (compare(name.c_str(), open.value.c_str(), open.value.size()) != 0) continue;
    // The last one stays, so that the list has no longer a common beginning than all have.
    if (made.items.size() == assist::suggestions_max) made.items.pop_back();
    std::string text;
    for (const char c : name) text.append(special.contains(c) || c == open.quote, '\\') += c;
    made.items.push_back({text, kind});
  }
  return made;
}

std::string type_of_column(const assist::KnownColumns& columns, std::string_view name) {
  const auto known = columns.types.find(name);
  return known == columns.types.end() ? "" : types::show(known->second);
}

assist::Suggestions suggested_columns(const assist::KnownColumns& columns, const OpenText& open, std::size_t end) {
  assist::Suggestions found = suggested(columns.names, open, end, "column", open.quote ? "\\" : "");
  for (assist::Suggestion& each : found.items) {
    each.signature = type_of_column(columns, each.text);
    const bool is_word =
        std::ranges::all_of(each.text, assist::is_word_byte) && (each.text[0] > '9' || each.text[0] < 0);
    if (!open.quote && !is_word)
      each.text = data::show(types::basic(types::TypeKind::string), data::Datum::of_text(std::string_view(each.text)));
  }
  return found;
}

}  // namespace

std::optional<DataCompletion::Column> DataCompletion::column_ending_at(std::string_view text, std::size_t end) {
  std::size_t begin = end;
  while (begin > 0 && assist::is_word_byte(text[begin - 1])) --begin;
  if (begin == 0 || begin == end || text[begin - 1] != '.') return std::nullopt;
  const assist::KnownColumns columns = assist::columns_at(text.substr(0, begin), 0, sources());
  const std::string name(text.substr(begin, end - begin));
  if (!std::ranges::contains(columns.names, name)) return std::nullopt;
  return Column{name, columns.types.contains(name) ? columns.types.at(name) : nullptr};
}

void DataCompletion::set_environment(const types::Environment& environment) {
  const std::lock_guard lock(mutex_);
  capabilities_ = environment.sandbox.empty() ? environment.capabilities : std::vector<std::string>();
}

bool DataCompletion::may_use(std::string_view capability) {
  const std::lock_guard lock(mutex_);
  return std::ranges::count(capabilities_, capability) > 0;
}

void DataCompletion::note_value(const std::string& name, const types::Type* type, vm::Slot value) {
  assist::KnownColumns columns = value ? columns_of_rows(vm::held(type, value)) : assist::KnownColumns();
  if (columns.names.empty()) forget(name);
  if (value && vm::held(type, value).type->kind == types::TypeKind::string)
    databases_.note_variable(name, vm::text_of(vm::held(type, value).value));
  if (columns.names.empty()) return;
  const std::lock_guard lock(mutex_);
  columns_[name] = std::move(columns);
}

void DataCompletion::forget(const std::string& name) {
  databases_.note_variable(name, "");
  const std::lock_guard lock(mutex_);
  columns_.erase(name);
}

assist::TableSources DataCompletion::sources() {
  return {[this](std::string_view name) {
            const std::lock_guard lock(mutex_);
            const auto known = columns_.find(name);
            return known == columns_.end() ? assist::KnownColumns() : known->second;
          },
          [this](std::string_view pattern, std::string_view reader) {
            return may_use("host") ? columns_of_files(std::string(pattern), reader) : assist::KnownColumns();
          },
          [this](std::string_view address, std::string_view table) {
            return assist::KnownColumns{may_use("db") ? databases_.tables_at(address)[std::string(table)]
                                                      : std::vector<std::string>()};
          },
          type_of_local_};
}

std::vector<syntax::Diagnostic> DataCompletion::misspelt_columns(const syntax::SourcePtr& source) {
  return assist::misspelt_columns(source, sources());
}

std::vector<std::string> DataCompletion::stored_names(std::string_view word, const std::string& typed) {
  constexpr std::string_view take_paths[] = {"exists", "files", "list", "ls", "read", "readBytes", "remove", "write"};
  if (!may_use("fs")) return {};
  if (std::ranges::count(take_paths, word))
    return static_cast<StoredDriver*>(node_.driver("stored"))->next_parts(typed);
  std::vector<std::string> names;
  if (const auto spaces = static_cast<FsDriver*>(node_.driver("fs"))->spaces())
    for (const store::Space& space : *spaces) names.push_back(space.name);
  return names;
}

std::vector<std::string> DataCompletion::uris(const std::string& typed) {
  constexpr std::string_view store = "/fs/";
  if (!typed.starts_with(store)) return may_use("sys") ? session_uris(node_, gate_, typed) : std::vector<std::string>();
  std::vector<std::string> names = stored_names("spaces", {});
  for (const std::string& path : stored_names("read", typed.substr(store.size() - 1))) names.push_back(path.substr(1));
  for (std::string& name : names) name.insert(0, store);
  return names;
}

// In the name of a table, it offers the tables. In SQL, it also offers the columns of those that the text names.
std::optional<assist::Suggestions> DataCompletion::complete_in_database(std::string_view before,
                                                                        std::size_t string_begin) {
  static const RE2 call(R"(\bdb\.(\w+)\((?:[^,()]+,\s*)??(\w+|"[^"]*"),\s*(?:name: *)?"$)");
  std::string function, address;
  if (!RE2::PartialMatch(std::string(before.substr(0, string_begin)), call, &function, &address) || !may_use("db"))
    return std::nullopt;
  const bool is_sql = function == "query" || function == "run";
  std::size_t begin = is_sql ? before.size() : string_begin;
  while (begin > string_begin && assist::is_word_byte(before[begin - 1])) --begin;
  const DatabaseNames::Tables tables = databases_.tables_at(address);
  const auto is_named = [&](const auto& table) {
    return before.substr(string_begin, begin - string_begin).contains(table.first);
  };
  const bool names_any = std::ranges::any_of(tables, is_named);
  std::set<std::string> names;
  for (const auto& table : tables) {
    names.insert(table.first);
    if (is_sql && (!names_any || is_named(table))) names.insert_range(table.second);
  }
  return suggested({std::from_range, names}, {begin, '"', std::string(before.substr(begin))}, before.size(), "column",
                   "\\");
}

std::optional<assist::Suggestions> DataCompletion::complete(std::string_view before) {
  constexpr std::string_view commands[] = {"!", "cd ", "ls ", "source ", ":save "};
  const std::string_view line = before.substr(std::min(before.find_first_not_of(' '), before.size()));
  const bool is_command = std::ranges::any_of(commands, [&](std::string_view each) { return line.starts_with(each); });
  const OpenText open = open_text(before, is_command);
  const auto paths = [&] { return may_use("host") ? host_paths(open.value) : std::vector<std::string>(); };
  if (is_command) {
    constexpr std::string_view special = "\\\"$` '&;|()<>*?[]{}#!\t";
    if (open.is_program && !open.value.contains('/') && may_use("sh"))
      if (const auto programs = programs_starting_with(open.value); !programs.empty())
        return suggested(programs, open, before.size(), "program", special);
    return suggested(paths(), open, before.size(), "path", special);
  }
  if (!open.quote && takes_node_name(before, "") && may_use("sys")) {
    std::vector<std::string> names = node_names_and_labels(node_);
    for (std::string& name : names) name.insert(0, "\"").push_back('"');
    return suggested(names, {before.size()}, before.size(), "node", "");
  }
  if (const assist::Place place = assist::place_at(before, before.size());
      place.kind == assist::Place::Kind::field || place.kind == assist::Place::Kind::member) {
    auto found = suggested_columns(assist::columns_at(before.substr(0, place.word.begin), 0, sources()),
                                   {place.word.begin, 0, std::string(before.substr(place.word.begin))}, before.size());
    return found.items.empty() ? std::nullopt : std::optional(std::move(found));
  } else if (!open.quote || place.kind != assist::Place::Kind::nothing) {
    return std::nullopt;
  }
  if (auto names = complete_in_database(before, open.begin)) return names;
  if (const auto columns = assist::columns_at(before.substr(0, open.begin), open.quote, sources());
      !columns.names.empty())
    return suggested_columns(columns, open, before.size());
  const std::string callee = assist::qualified(before, assist::place_at(before, open.begin - 1).callee);
  if (takes_node_name(before.substr(0, open.begin - 1), callee) && may_use("sys"))
    return suggested(node_names_and_labels(node_), open, before.size(), "node", "\\");
  if (takes_uri(callee)) return suggested(uris(open.value), open, before.size(), "path", "\\");
  return suggested(callee.starts_with("fs.") ? stored_names(callee.substr(3), open.value) : paths(), open,
                   before.size(), "path", "\\");
}

}  // namespace m31::runtime
