// Finds the pipelines of a command in the language of POSIX shells, and the places of its holes. It expands nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace m31::quoting {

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

// A hole is a NUL that stands for a value, or the start of a fragment of code, or both. A fragment between quotes is
// skipped as one value, and any other is parsed as part of the command.
struct ShellHole {
  // `elsewhere` is every place in which quotes cannot protect a value.
  enum class Place : std::uint8_t { elsewhere, name, argument, file, single_quotes, double_quotes };
  std::size_t fragment_end = 0;
  Place place = Place::elsewhere;
};
using ShellHoles = std::map<std::size_t, ShellHole>;  // The keys are offsets in the command.

inline constexpr std::string_view shell_word_ends = " \t\n;&|()<>";

// An inner pipeline comes before the one that contains it. Returns nothing if the syntax is wrong or unknown. It sets
// the place of each of the `holes`.
std::optional<std::vector<ShellPipeline>> pipelines_in(std::string_view command, ShellHoles* holes = nullptr);

bool is_shell_name(std::string_view path);

// Returns the index of the first word after the options of the shell that the word at `shell` names.
std::size_t operand_of_shell(const ShellStage& stage, std::size_t shell);

}  // namespace m31::quoting
