// The cells that were run, oldest first, kept in a file of the user's (mode 0600), one entry a line
// with newline and backslash escaped, so that several shells append to it side by side. A shell that finds it much
// longer than what it keeps puts a shorter one in its place: a lock on the file (flock) keeps the others from writing
// to the old one meanwhile. A cell is written before it runs, and again afterwards with `\#TIME MILLISECONDS OUTCOME`
// behind it, which older shells read as a comment.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

namespace m31::runtime {

class History {
 public:
  static constexpr std::size_t entries_max = 10'000, entries_before_trim = 12'000;
  explicit History(std::string path);  // "" keeps it in memory only
  void add(const std::string& entry);  // not when equal to the last one, or blank
  const std::vector<std::string>& entries() const { return entries_; }

  struct Run {
    std::int64_t began_s = 0, took_ms = 0;  // 0: not known
    unsigned outcome = 0;
  };
  void add_run(const std::string& entry, Run run);
  const std::vector<Run>& runs() const { return runs_; }  // the last of each entry
  void refresh();                                         // reads what others have added

 private:
  void take(const std::string& line);
  void write(const std::string& line);
  bool append(const std::string& line);
  void forget_oldest();

  std::string path_;
  std::vector<std::string> entries_;
  std::vector<Run> runs_;
  std::uint64_t inode_ = 0, read_bytes_ = 0, read_lines_ = 0;
};

std::string history_path();  // $XDG_STATE_HOME/m31/history; makes the directory
std::string escape_entry(const std::string& entry);
std::string unescape_entry(const std::string& line);

}  // namespace m31::runtime
