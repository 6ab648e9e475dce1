#include "runtime/drivers/tables/save_marks.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "kernel/base/strings.h"
#include "kernel/syntax/fingerprint.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

constexpr std::string_view saving_mark = "_M31_SAVING_", commit_mark = "_M31_VERSION_", update_mark = "_M31_UPDATING_",
                           revocation_mark = "_M31_REVOKED_";

// A version is a sequence number and a random number, with eight hexadecimal digits each.
std::string save_version(std::uint32_t sequence, std::uint32_t random) {
  return fmt::format("{:08x}{:08x}", sequence, random);
}
std::uint32_t sequence_of(std::string_view version) {
  return whole_number<std::uint32_t>(version.substr(0, save_version_digits / 2), 16).value_or(0);
}

std::optional<std::string_view> version_after(std::string_view mark, std::string_view name) {
  if (!name.starts_with(mark) || !is_save_version(name.substr(mark.size()))) return std::nullopt;
  return name.substr(mark.size());
}

}  // namespace

std::string SaveMarks::saving(std::string_view version) { return fmt::format("{}{}", saving_mark, version); }
std::string SaveMarks::committed(std::string_view version) { return fmt::format("{}{}", commit_mark, version); }
std::string SaveMarks::first_version(std::uint32_t random) { return save_version(0, random); }

// With the file's own name, patterns such as **/*.csv would match the mark.
std::string SaveMarks::updating(std::string_view file) {
  return fmt::format("{}{:.8}", update_mark, syntax::hash_bytes(name_in(file)).hex());
}

std::string SaveMarks::revoked(std::string_view file) {
  return updating(file).replace(0, update_mark.size(), revocation_mark);
}

std::string_view SaveMarks::writer_of_update(std::string_view mark) {
  constexpr std::size_t hash_digits = 8 + 16, writer_digits = 16;
  return mark.substr(std::min(mark.size(), update_mark.size() + hash_digits), writer_digits);
}

SaveMarks::SaveMarks(std::span<const std::string> names) {
  for (const std::string& name : names) {
    has_success_ = has_success_ || name == success;
    if (const auto version = version_after(saving_mark, name)) begun_.emplace(*version);
    if (const auto version = version_after(commit_mark, name); version && *version > committed_) committed_ = *version;
    if (name.starts_with(update_mark)) updates_.insert(name);
    if (name.starts_with(revocation_mark)) revocations_.insert(name);
  }
}

auto SaveMarks::verdict_on(std::string_view path) const -> Verdict {
  const std::optional<std::string_view> version = version_of_part(path);
  if (!version) return Verdict::current;
  if (!committed_.empty()) return *version == committed_ ? Verdict::current : Verdict::other_version;
  if (!has_success_ && !begun_.empty()) return Verdict::unfinished;
  return begun_.contains(*version) ? Verdict::other_version : Verdict::current;
}

bool SaveMarks::is_being_updated(std::string_view path) const {
  if (updates_.empty() || !is_key_folder(folder_in(path))) return false;
  const std::string start = updating(path);
  const auto mark = updates_.lower_bound(start);
  return mark != updates_.end() && mark->starts_with(start);
}

std::vector<std::string> SaveMarks::revocations_of(std::string_view file) const {
  std::vector<std::string> names;
  if (revocations_.empty()) return names;
  const std::string start = revoked(file);
  for (auto mark = revocations_.lower_bound(start); mark != revocations_.end() && mark->starts_with(start); ++mark)
    names.push_back(*mark);
  return names;
}

bool SaveMarks::has_same_version(const SaveMarks& earlier) const {
  return committed_ == earlier.committed_ && (!committed_.empty() || has_success_ == earlier.has_success_);
}

std::string SaveMarks::next_version(std::uint32_t random) const {
  return save_version(std::max(sequence_of(committed_), begun_.empty() ? 0 : sequence_of(*begun_.rbegin())) + 1,
                      random);
}

bool SaveMarks::is_obsolete(std::string_view path) const {
  if (const auto version = version_after(saving_mark, name_in(path))) return *version <= committed_;
  if (const auto version = version_after(commit_mark, name_in(path))) return *version < committed_;
  const std::optional<std::string_view> version = version_of_part(path);
  return version && *version < committed_;
}

std::string UpdatedKeys::text() const { return fmt::to_string(fmt::join(folders_, "\n")); }

std::string UpdatedKeys::mark_for(std::string_view file) const {
  return fmt::format("{}{:.16}", SaveMarks::updating(file), syntax::hash_bytes(text()).hex());
}

auto UpdatedKeys::overlap_with(std::string_view other_text) const -> Overlap {
  auto lines = std::views::split(other_text, '\n');
  const auto is_replaced = [&](const auto& line) { return folders_.contains(std::string_view(line)); };
  if (std::ranges::all_of(lines, is_replaced)) return Overlap::all;
  return std::ranges::any_of(lines, is_replaced) ? Overlap::some : Overlap::none;
}

}  // namespace m31::runtime
