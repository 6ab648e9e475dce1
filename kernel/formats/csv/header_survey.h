// HeaderSurvey: finds which of some names are columns of the later files of a table. After a join, a program also
// uses the columns of another table, so the reader cannot assume that a name which the first file lacks is its own.
#pragma once

#include <string>
#include <vector>

#include "kernel/words/streams/text_stream.h"

namespace m31::formats {

class HeaderSurvey {
 public:
  HeaderSurvey(const vm::InputSet& files, std::vector<std::string> names);

  vm::ChunkSource::State run(vm::Fibril& fibril);  // Returns `ready` once it has seen the files, and never fails.
  const std::vector<std::string>& found() const { return found_; }

 private:
  void add_names_in(std::string_view line);

  const vm::InputSet& files_;
  std::vector<std::size_t> unseen_files_;
  std::vector<std::string> names_, found_;
  words::Counted<vm::ChunkSource> file_;
  std::string head_;
};

}  // namespace m31::formats
