#include "runtime/drivers/tables/delta_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "kernel/base/strings.h"
#include "kernel/formats/parquet/file/cursor.h"
#include "runtime/drivers/or_throw.h"

namespace m31::runtime {
namespace {

constexpr std::size_t log_version_digits = 20, checkpoint_part_digits = 10;

// `ending` follows the version in the name of a checkpoint. Returns its number of parts, or 0 for a V2 checkpoint.
std::uint64_t parts_of_checkpoint(std::string_view ending) {
  if (ending == "parquet") return 1;
  const std::string_view part = take_part(ending, '.'), count = take_part(ending, '.');
  return ending == "parquet" && part.size() == checkpoint_part_digits ? whole_number(count).value_or(0) : 0;
}

}  // namespace

std::expected<std::vector<std::string>, std::string> files_to_replay(std::span<const std::string> names) {
  std::map<std::uint64_t, std::string> commits;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<std::string>>
      checkpoints;  // by version and number of parts
  std::uint64_t end = 0;
  for (const std::string& name : names) {
    std::string_view rest = name;
    const std::string_view digits = take_part(rest, '.');
    const std::optional<std::uint64_t> version = whole_number(digits);
    if (digits.size() != log_version_digits || !version || *version > INT64_MAX) continue;
    if (rest == "json")
      commits[*version] = name;
    else if (take_part(rest, '.') == "checkpoint" && (rest.ends_with("parquet") || rest.ends_with("json")))
      checkpoints[{*version, parts_of_checkpoint(rest)}].push_back(name);
    else
      continue;
    end = std::max(end, *version + 1);
  }
  if (end == 0) return std::unexpected("its log has no commit");
  std::vector<std::string> files;
  std::uint64_t next = 0;
  bool has_v2_checkpoint = false;
  for (auto& [key, parts] : checkpoints) {
    has_v2_checkpoint = has_v2_checkpoint || key.second == 0;
    if (parts.size() != key.second) continue;
    files = std::move(parts);
    next = key.first + 1;
  }
  for (; commits.contains(next); ++next) files.push_back(commits[next]);
  if (next == end) return files;
  return std::unexpected(has_v2_checkpoint
                             ? "it uses V2 checkpoints, which M31 does not read; drop that feature, or export its rows"
                             : fmt::format("its log lacks version {}", next));
}

std::expected<DeltaSnapshot, std::string> read_deletions(DeltaSnapshot snapshot, const ReadTableFiles& read) try {
  constexpr std::size_t all_bytes_max = std::size_t{1} << 30;
  std::vector<std::string> paths;
  for (const DeltaSnapshot::File& file : snapshot.files)
    if (file.deletions && !file.deletions->path.empty()) paths.push_back(file.deletions->path);
  std::ranges::sort(paths);
  paths.erase(std::ranges::unique(paths).begin(), paths.end());
  const auto contents = or_failure([&] { return paths.empty() ? paths : read(paths); });
  if (!contents && contents.error().kind == ErrorKind::denied)
    return std::unexpected("the sandbox does not grant the folder of its deletion vectors; grant all of the table");
  if (!contents) return std::unexpected(contents.error().message);
  std::size_t all_bytes = 0;
  for (DeltaSnapshot::File& file : snapshot.files) {
    if (!file.deletions) continue;
    const std::size_t number = std::ranges::lower_bound(paths, file.deletions->path) - paths.begin();
    file.deleted_rows = file.deletions->bitmap(file.deletions->path.empty() ? std::string_view() : (*contents)[number]);
    all_bytes += file.deleted_rows.size();
    if (all_bytes > all_bytes_max) return std::unexpected("its deletion vectors have more than 1 GiB");
  }
  return snapshot;
} catch (const parquet::Unreadable& error) {
  return std::unexpected(error.cause);
}

}  // namespace m31::runtime
