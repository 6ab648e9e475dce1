// SaveMarks: the empty files with which a save shows its progress where it cannot replace a folder at once. README.md
// in this folder describes the protocol. This class only decides, from their names.
#pragma once

#include <cstdint>
#include <set>
#include <span>
#include <string>
#include <string_view>

namespace m31::runtime {

class SaveMarks {
 public:
  static constexpr std::string_view prefix = "_M31_", success = "_SUCCESS";
  static std::string saving(std::string_view version);
  static std::string committed(std::string_view version);
  // Files in the folders of keys are being replaced, beginning with this one. A repetition of the save has the same
  // mark.
  static std::string updating(std::string_view first_file);
  // A save that replaces nothing marks the folder with such a version, but its parts have none.
  static std::string first_version(std::uint32_t random);

  SaveMarks() = default;
  explicit SaveMarks(std::span<const std::string> names);  // It ignores other names.

  // ---- for readers
  enum class Verdict : std::uint8_t { current, other_version, unfinished };
  Verdict verdict_on(std::string_view path) const;
  std::string_view update_of(
      std::string_view path) const;  // Returns the mark for files of this name, or an empty string.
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
  std::set<std::string, std::less<>> begun_, updates_;
  bool has_success_ = false;
};

}  // namespace m31::runtime
