#include "runtime/drivers/lineage/reads.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <set>

#include "kernel/syntax/fingerprint.h"
#include "runtime/base/addresses/path_pattern.h"
#include "runtime/base/io/local_sockets.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/host_tables.h"
#include "runtime/drivers/lineage/task_steps.h"
#include "runtime/drivers/sources/file_search.h"
#include "runtime/drivers/sources/stream_source.h"
#include "store/files/file_record.h"

namespace m31::runtime::lineage {
namespace {

constexpr std::size_t steps_of_pattern_max = 32, name_bytes_max = 4096;

// Replaces the inputs with one that stands for all of them, if there are too many.
void fold(Read& read, const std::string& pattern, bool can_repeat) {
  if (read.inputs.size() <= listed_files_max) return;
  Input all{.kind = read.inputs[0].kind,
            .name = pattern,
            .version = fmt::format("{} files", read.inputs.size()),
            .machine = read.inputs[0].machine,
            .is_pattern = true};
  std::string contents;
  for (const Input& input : read.inputs) {
    contents.append(input.name).append(1, '\0').append(input.contents);
    can_repeat = can_repeat && !input.contents.empty();
  }
  if (can_repeat) all.contents = syntax::hash_bytes(contents).hex();
  read.inputs = {std::move(all)};
}

// Returns a pattern for all the names, which are sorted or nearly so.
std::string common_pattern(std::span<const Input> inputs) {
  std::string_view common = inputs[0].name;
  for (const Input& input : inputs)
    common = common.substr(0, static_cast<std::size_t>(std::ranges::mismatch(common, input.name).in1 - common.begin()));
  return std::string(common.substr(0, common.rfind('/') + 1)) + "**";
}

std::string absolute(const std::string& folder, const std::string& path) {
  return (std::filesystem::path(folder) / path).lexically_normal().string();
}

Read read_of_objects(const Flow& flow) {
  Read read{.asked = without_credentials(flow.pattern)};
  for (std::size_t i = 0; i < flow.paths.size(); ++i) read.inputs.push_back(input_of_object(flow, i));
  if (!read.inputs.empty()) fold(read, common_pattern(read.inputs), false);
  return read;
}

}  // namespace

Read read_of_stored(std::string_view asked, std::span<const store::FileRecord> files, bool can_repeat) {
  Read read{.asked = std::string(asked)};
  const bool is_folded = files.size() > listed_files_max;
  std::set<StepId> steps;
  std::string_view previous;
  for (const store::FileRecord& file : files) {
    Input& input = read.inputs.emplace_back(Input{.kind = Input::Kind::stored,
                                                  .name = std::string(file.path()),
                                                  .version = std::to_string(file.version),
                                                  .contents = std::string(file.hash.data(), file.hash.size())});
    if (is_folded && (steps.contains(unrecorded_step) || file.lineage() == previous)) continue;
    previous = file.lineage();
    const std::optional<Record> record = decode(previous);
    read.lacks_records |= !record && !previous.empty();
    if (is_folded && !previous.empty() &&
        (!record || (steps.size() == steps_of_pattern_max && !steps.contains(record->own)))) {
      steps.insert(unrecorded_step);
      continue;
    }
    if (record) input.steps = {record->own};
    if (record && steps.insert(record->own).second) read.records.emplace_back(previous);
  }
  fold(read, stored_path(asked), can_repeat);
  if (is_folded) read.inputs[0].steps.assign(steps.begin(), steps.end());
  return read;
}

Read read_of_hash(std::string_view asked, std::string hash) {
  return {.asked = std::string(asked),
          .inputs = {{.kind = Input::Kind::stored, .name = stored_path(asked), .contents = std::move(hash)}},
          .lacks_records = true};
}

Read read_of_local(std::string_view asked, std::span<const std::string> paths, std::span<const FileStamp> stamps) {
  Read read{.asked = std::string(asked)};
  const std::string folder = working_folder().value_or("/");
  const bool is_folded = paths.size() > listed_files_max;
  for (std::size_t i = 0; i < paths.size(); ++i) {
    Input& input = read.inputs.emplace_back(
        Input{.kind = Input::Kind::local, .name = absolute(folder, paths[i]), .machine = this_machine()});
    if (is_folded && i % (paths.size() / steps_of_pattern_max) == 0) read.paths.push_back(input.name);
    if (stamps.size() != paths.size()) continue;
    const auto modified = static_cast<std::time_t>(stamps[i].modified_ns / 1'000'000'000);
    if (!is_folded) input.version = fmt::format("{:%FT%TZ}", fmt::gmtime(modified));
    input.contents = fmt::format("{} {}", stamps[i].size_bytes, stamps[i].modified_ns);
  }
  if (!is_folded) return read;
  const bool can_repeat =
      asked.starts_with('/') || (!asked.empty() && folder.find_first_of("*?[{") == std::string::npos);
  fold(read, can_repeat ? absolute(folder, with_home(read.asked)) : common_pattern(read.inputs), can_repeat);
  return read;
}

Read read_of_local_file(std::string_view asked) {
  const std::string path = with_home(std::string(asked));
  std::vector<FileStamp> stamps;
  if (struct stat status{}; ::stat(path.c_str(), &status) == 0 && S_ISREG(status.st_mode))
    stamps.push_back(FileStamp::of(status));
  return read_of_local(asked, {&path, 1}, stamps);
}

Read read_of_url(std::string_view asked) {
  Read read = read_of(Input::Kind::url, without_credentials(asked));
  read.asked = read.inputs[0].name;
  return read;
}

Read read_of_flow(const Flow& flow) {
  if (flow.read) return *flow.read;
  if (flow.from == Flow::From::objects) return read_of_objects(flow);
  return flow.from == Flow::From::files ? read_of_local(flow.pattern, flow.paths, flow.stamps) : Read{};
}

Input input_of_object(const Flow& flow, std::size_t number) {
  return {.kind = Input::Kind::url,
          .name = without_credentials(flow.paths[number]),
          .version = flow.versions.size() == flow.paths.size() ? flow.versions[number].substr(0, 200) : ""};
}

Read read_of(Input::Kind kind, std::string_view name) {
  return {.asked = std::string(kind == Input::Kind::space ? name : ""),
          .inputs = {{.kind = kind, .name = std::string(name.substr(0, name_bytes_max))}}};
}

std::optional<bool> has_local_input_changed(const Input& input) {
  if (input.contents.empty() || input.machine != this_machine()) return std::nullopt;
  if (input.kind == Input::Kind::of_task) return !is_as_task_found_it(input.name, input.contents);
  if (!input.is_pattern) return read_of_local_file(input.name).inputs[0].contents != input.contents;
  const auto found = find_files(input.name, [](const std::string&) { return true; });
  const Read present = found ? read_of_local(input.name, found->paths, found->stamps) : Read();
  return present.inputs.size() != 1 || present.inputs[0].contents != input.contents;
}

std::string without_credentials(std::string_view url) {
  const std::size_t slashes = url.find("//"), start = slashes == std::string_view::npos ? 0 : slashes + 2;
  const std::string_view rest = url.substr(start), authority = rest.substr(0, rest.find('/'));
  const std::size_t user_end = authority.rfind('@');
  const std::string_view kept = rest.substr(user_end == std::string_view::npos ? 0 : user_end + 1);
  const std::string_view scheme = url.substr(0, start);
  if (scheme.find_first_of("?#@") != std::string_view::npos) return std::string(url.substr(0, url.find_first_of("?#")));
  return std::string(scheme).append(kept.substr(0, kept.find_first_of("?#")));
}

const std::string& this_machine() {
  static const std::string* const name = new std::string(machine_name());
  return *name;
}

std::string author_on(std::string_view node) {
  static const std::string* const user = new std::string(user_name(geteuid()));
  return fmt::format("{}@{}", *user, node);
}

}  // namespace m31::runtime::lineage
