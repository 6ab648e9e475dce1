// SaveMarks: the files with which a save shows its progress where it cannot replace a folder at once. README.md
// in this folder describes the protocol. This class only decides, from their names.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

class SaveMarks {
 public:
  static constexpr std::string_view prefix = "_M31_", success = "_SUCCESS";
  static std::string saving(std::string_view version);
  static std::string committed(std::string_view version);
  // A save with keys but without parts is an update. The marks of all updates of files with this name begin so.
  static std::string updating(std::string_view file);
  static std::string revoked(std::string_view file);  // The marks that contain RevokedUpdates begin with this.
  static std::string_view writer_of_update(std::string_view mark);  // It is empty if the name has no writer.
  // A save that replaces nothing marks the folder with such a version, but its parts have none.
  static std::string first_version(std::uint32_t random);

  SaveMarks() = default;
  explicit SaveMarks(std::span<const std::string> names);  // It ignores other names.

  // ---- for readers
  enum class Verdict : std::uint8_t { current, other_version, unfinished };
  Verdict verdict_on(std::string_view path) const;
  bool is_being_updated(std::string_view path) const;
  std::vector<std::string> revocations_of(std::string_view file) const;  // Returns the names of those marks.
  // If this holds for the marks before and after a listing, then that has all current parts.
  bool has_same_version(const SaveMarks& earlier) const;

  // ---- for writers
  bool has_commit() const { return !committed_.empty(); }
  std::string next_version(std::uint32_t random) const;  // It is greater than all that have begun.
  // Returns whether a part or a mark is older than the last commit, so that no reader will be directed to it.
  bool is_obsolete(std::string_view path) const;
  const std::set<std::string, std::less<>>& begun() const { return begun_; }

 private:
  std::string committed_;  // This is the greatest committed version, if there is one.
  std::set<std::string, std::less<>> begun_, updates_, revocations_;
  bool has_success_ = false;
};

// The folders, such as "year=2026/", in which an update replaces a file. Its mark lists them, one on each line.
class UpdatedKeys {
 public:
  void add(std::string folder) { folders_.insert(std::move(folder)); }
  bool need_mark() const { return folders_.size() > 1; }
  std::vector<std::string> folders() const { return {folders_.begin(), folders_.end()}; }
  std::string text() const;
  std::string mark_for(std::string_view file) const;  // Updates of the same files have the same result.

  enum class Overlap : std::uint8_t { none, some, all };
  Overlap overlap_with(std::string_view other_text) const;  // Returns how many of the other's files are replaced.

 private:
  std::set<std::string, std::less<>> folders_;
};

}  // namespace m31::runtime
