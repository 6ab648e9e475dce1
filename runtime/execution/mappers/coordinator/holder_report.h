// HolderReport: what `explain` says about a flow over stored files that runs at their holders.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

namespace m31::runtime {

class HolderReport {
 public:
  struct Part {
    std::string path;
    std::uint64_t file_bytes = 0, begin = 0, end = 0;
    std::vector<std::string> readers;  // One of these reads it. If there is none, the shell does.
  };
  void add(Part part);       // The parts come in the order of the flow.
  std::string text() const;  // It continues the line "agents", and adds the lines "parts".
  void has_row_groups() { crossing_ = "results, footers and parts of row groups that span two blocks"; }

 private:
  // This is a part of a file, or several whole files in a row that have the same readers.
  struct Line {
    Part first;
    std::string last_path;
    std::size_t file_count = 1;
    std::uint64_t bytes = 0;
    std::string text() const;
  };
  std::string summary() const;

  std::vector<Line> lines_;
  std::map<std::string, std::uint64_t> bytes_by_reader_;
  std::string crossing_ = "results";
  std::uint64_t bytes_here_ = 0;
};

}  // namespace m31::runtime
