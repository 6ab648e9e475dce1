// Finds the pipelines of a command in the language of POSIX shells. It expands nothing.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace m31::runtime {

struct ShellStage {
  std::size_t begin = 0, end = 0;  // These are offsets in the command.
  bool is_compound = false;
  // The words have no quotes, and lack assignments and redirections. One that has an expansion is empty.
  std::vector<std::string> words;
  std::vector<std::pair<std::size_t, std::size_t>> word_spans;  // Each word begins and ends at these offsets.
  std::vector<std::string> input_files;                         // These words follow `<`.
  std::string defined_function;
  std::string errors_go_to;  // This is the word after `2>`, or "&1".
};

struct ShellPipeline {
  std::vector<ShellStage> stages;
  bool is_tested = false;  // The command deals with its status, as in `if A`, `! A` or `A || B`.
  bool is_in_background = false;
};

// An inner pipeline comes before the one that contains it. Returns nothing if the syntax is wrong or unknown.
std::optional<std::vector<ShellPipeline>> pipelines_in(std::string_view command);

}  // namespace m31::runtime
