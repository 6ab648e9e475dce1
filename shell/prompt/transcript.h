// Transcript: the cells of a prompt that have run well and were not taken back, for `:save`.
#pragma once

#include <expected>
#include <set>
#include <string>
#include <vector>

namespace m31::shell {

class Transcript {
 public:
  struct Cell {
    std::string name, typed, code;  // `code`: in the language
    bool has_value = false, is_stream = false;
  };
  void add(Cell cell) { cells_.push_back(std::move(cell)); }
  // Adds the statements of a failed cell that end before this offset, since later cells may use their variables.
  void add_part(const std::string& name, const std::string& code, std::size_t failed_at);
  void take_back(const std::string& name);

  // As a notebook if the name ends so, else as a script. Replaces no file but its own. Gives what to tell.
  std::string save(const std::string& path);

 private:
  std::set<std::string> results_that_are_read() const;
  std::string script() const;
  std::string notebook() const;

  std::vector<Cell> cells_;
  std::set<std::string> saved_;
};

}  // namespace m31::shell
