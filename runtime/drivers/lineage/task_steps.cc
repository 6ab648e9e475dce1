#include "runtime/drivers/lineage/task_steps.h"

#include <fmt/format.h>
#include <sodium/crypto_hash_sha256.h>

#include <algorithm>
#include <array>
#include <filesystem>

#include "kernel/data/datum.h"
#include "kernel/syntax/fingerprint.h"
#include "runtime/drivers/lineage/reads.h"
#include "runtime/drivers/tasks/file_tree.h"

namespace m31::runtime::lineage {
namespace {

constexpr std::size_t task_record_bytes_max = std::size_t{64} << 20, command_bytes_max = 4096;
constexpr std::string_view task_keys = "/tasks/";

// This is `_keyOf` of share/m31/sh_task_records.m31.
std::string task_key(const std::string& place) {
  std::array<unsigned char, crypto_hash_sha256_BYTES> hash{};
  crypto_hash_sha256(hash.data(), reinterpret_cast<const unsigned char*>(place.data()), place.size());
  return fmt::format("{}{:02x}", task_keys, fmt::join(std::span(hash).first(16), ""));
}

const types::Type* record_type(std::initializer_list<const types::Type*> fields) {
  return types::tuple_of({fields.begin(), fields.size()});
}

// These are the fields of `_Record` up to the times, which is all that a step needs. Release 0.5.0 had no warning.
const types::Type* start_of_task_record(bool has_warning) {
  const types::Type *const text = types::basic(types::TypeKind::string), *const time =
                                                                             types::basic(types::TypeKind::duration);
  const types::Type* const files = types::list_of(record_type({text, text, text, text}));
  return record_type({text, text, files, files, text, text,
                      has_warning ? record_type({text, text, text, time}) : record_type({text, text, time})});
}

bool is_name_of_program(std::string_view word) {
  return std::ranges::all_of(word, [](unsigned char c) {
    return std::isalnum(c) || std::string_view("_./+-").contains(static_cast<char>(c));
  });
}

// Returns the end of the word that begins at `at`. Quoted and substituted parts belong to it.
std::size_t end_of_word(std::string_view command, std::size_t at) {
  std::string closers;
  for (; at < command.size(); ++at) {
    const char c = command[at], closer = closers.empty() ? '\0' : closers.back();
    if (!closers.empty() && c == closer)
      closers.pop_back();
    else if (closer == '\'')
      continue;
    else if (c == '\\')
      ++at;
    else if (c == '"' || c == '`' || (c == '\'' && closer != '"'))
      closers += c;
    else if (c == '(' && (closer != '"' || command[at - 1] == '$'))
      closers += ')';
    else if (closers.empty() && std::string_view(" \t\n|&;<>").contains(c))
      break;
  }
  return std::min(at, command.size());
}

}  // namespace

std::string masked_command(std::string_view command, const std::vector<std::string>& names) {
  std::string masked;
  bool is_first = true;
  for (std::size_t at = 0; at < command.size() && masked.size() < command_bytes_max;) {
    // The lines of a here document, and the words of a comment, would look like commands.
    if (command.substr(at).starts_with("<<") || command[at] == '#') return masked + "…";
    const std::size_t end = end_of_word(command, at);
    if (end == at) {
      is_first |=
          std::string_view("\n|&;").contains(command[at]) && !(command[at] == '&' && at > 0 && command[at - 1] == '>');
      masked += command[at++];
      continue;
    }
    const std::string_view word = command.substr(at, end - at);
    const bool is_quoted = word.size() > 2 && (word[0] == '\'' || word[0] == '"') && word.back() == word[0];
    const bool is_kept = (is_first && is_name_of_program(word)) || word.size() == 1 ||
                         (word.size() == 2 && word[0] == '-') ||
                         std::ranges::count(names, is_quoted ? word.substr(1, word.size() - 2) : word) > 0;
    masked += is_kept ? word : "…";
    is_first = is_first && word.contains('=');
    at = end;
  }
  return masked;
}

std::string first_program(std::string_view command) {
  const std::string masked = masked_command(command, {});
  const std::size_t begin = std::min(masked.find_first_not_of(" \t\n…"), masked.size());
  return masked.substr(begin, end_of_word(masked, begin) - begin);
}

bool is_as_task_found_it(const std::string& place, std::string_view contents) {
  const std::string_view stamp = contents.substr(0, contents.find(' '));
  const auto tree = FileTree::at(place);
  if (!tree) return false;
  if (tree->is_large()) return FileTree::despite_links(tree->stamp) == FileTree::despite_links(stamp);
  const auto hash = TreeHasher(*tree).finish();
  return hash && contents.ends_with(" " + *hash);
}

std::optional<std::string> TaskSteps::contents_of(const std::string& key) {
  store::FileReader reader(files_);
  const std::optional<store::FileRecord> file = files_.find(key).value_or(std::nullopt);
  if (!file || file->size_bytes > task_record_bytes_max) return std::nullopt;
  std::string bytes(file->size_bytes, '\0');
  return reader.read_all(*file, bytes) ? std::optional(std::move(bytes)) : std::nullopt;
}

auto TaskSteps::read_task(std::string_view saved) -> std::optional<Task> {
  const std::size_t head_end = saved.find('\0', 1);
  if (!saved.starts_with('\0') || head_end == std::string_view::npos) return std::nullopt;
  std::string_view bytes = saved.substr(head_end + 1);
  const auto record = data::decode(start_of_task_record(saved.substr(1).starts_with("sh_task_records.")), bytes,
                                   4 * task_record_bytes_max);
  if (!record) return std::nullopt;
  enum : std::uint8_t { command, environment, reads, writes, reason, node, log };
  const auto text = [](const data::Datum& of, std::size_t field) { return std::string(of.items[field].text.view()); };
  const auto files = [&](std::size_t field) {
    std::vector<File> all;
    for (const data::Datum& file : record->items[field].items)
      all.push_back({text(file, 0), text(file, 1), text(file, 2), text(file, 3)});
    return all;
  };
  Task task{.reads = files(reads), .writes = files(writes)};
  // A caller who may see one output has no right to the names of the others.
  std::vector<std::string> names;
  for (const File& file : std::span(task.reads).first(std::min(task.reads.size(), inputs_max)))
    names.push_back(file.name);
  if (task.writes.size() == 1) names.push_back(task.writes[0].name);
  const std::string written = text(*record, command), where = text(*record, node);
  task.step = {.code = masked_command(written, names),
               .source = "sh.task",
               .fingerprint = syntax::hash_bytes(written).hex(),
               .author = author_on(where.empty() || where == "here" ? this_machine() : where),
               .time_ns = record->items[log].items.back().integer};
  task.step.id = syntax::hash_bytes(fmt::format("{} {} {}", written, task.step.time_ns,
                                                task.writes.empty() ? "" : task.writes[0].place))
                     .low;
  return task;
}

auto TaskSteps::task_for(const std::string& place) -> Task* {
  const auto [known, is_new] = by_place_.try_emplace(place);
  if (!is_new) return known->second;
  std::optional<std::string> saved = contents_of(task_key(place));
  if (saved && saved->starts_with(task_keys)) saved = contents_of(*saved);
  std::optional<Task> task = saved ? read_task(*saved) : std::nullopt;
  if (task) known->second = &tasks_.try_emplace(task->step.id, std::move(*task)).first->second;
  return known->second;
}

std::optional<StepId> TaskSteps::maker_of(const std::string& path) { return maker_of(path, std::nullopt); }

std::optional<StepId> TaskSteps::maker_of(const std::string& path, const std::optional<std::string>& hash) {
  // Most stores have never seen a task, and then an import needs no lookup for each file.
  if (!has_tasks_) has_tasks_ = files_.find(std::string(task_keys) + "folders").value_or(std::nullopt).has_value();
  if (!*has_tasks_) return std::nullopt;
  for (std::filesystem::path place = path; place.has_relative_path(); place = place.parent_path()) {
    const Task* const task = task_for(place.string());
    if (!task) continue;
    const auto made = std::ranges::find(task->writes, place.string(), &File::place);
    if (made == task->writes.end()) continue;
    if (hash && place == path) return made->hash == *hash ? std::optional(task->step.id) : std::nullopt;
    const auto [is_intact, is_new] = is_intact_.try_emplace(made->place);
    if (is_new) is_intact->second = is_as_task_found_it(made->place, made->stamp + " " + made->hash);
    const bool has_hash = !hash || is_as_task_found_it(path, " " + *hash);
    return is_intact->second && has_hash ? std::optional(task->step.id) : std::nullopt;
  }
  return std::nullopt;
}

const Step* TaskSteps::find(StepId id) {
  const auto found = tasks_.find(id);
  if (found == tasks_.end()) return nullptr;
  Task& task = found->second;
  if (std::exchange(task.has_inputs, true)) return &task.step;
  for (const File& file : std::span(task.reads).first(std::min(task.reads.size(), inputs_max))) {
    Input input{.kind = Input::Kind::of_task,
                .name = file.place,
                .version = file.hash.substr(0, 12),
                .contents = file.stamp + " " + file.hash,
                .machine = this_machine()};
    // A task that changes its own input has not made the version that it has read.
    if (const auto maker = maker_of(file.place, file.hash); maker && *maker != id) input.steps = {*maker};
    task.step.inputs.push_back(std::move(input));
  }
  if (task.reads.size() > inputs_max) task.step.inputs.push_back(more_inputs());
  return &task.step;
}

}  // namespace m31::runtime::lineage
