// What a stored file records about its making. These structures are a stored format (store/format.md).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

namespace m31::runtime::lineage {

using StepId = std::uint64_t;

struct Input {
  enum class Kind : std::uint8_t {
    stored,
    local,
    of_task,  // It is a local file or folder that a task has read.
    url,
    space,
    program,
    standard_input,
    node,     // A function has run there.
    unknown,  // It stands for inputs that were not recorded, and its name says why.
    last = unknown
  } kind = Kind::unknown;
  std::string name;
  std::string version{};        // This is for people.
  std::string contents{};       // It differs once the input has changed. If it is empty, that cannot be checked.
  std::string machine{};        // Only a local file has one.
  bool is_pattern = false;      // It stands for all the files that matched the name.
  std::vector<StepId> steps{};  // These have made it.
  bool is_possible = false;     // It may only have gone into other files of the same loop.

  auto fields() { return std::tie(kind, name, version, contents, machine, is_pattern, steps, is_possible); }
  auto operator<=>(const Input&) const = default;
};

// One write or one task.
struct Step {
  StepId id = 0;
  std::string code, source, fingerprint, author;
  std::int64_t time_ns = 0;
  std::vector<Input> inputs;
  auto fields() { return std::tie(id, code, source, fingerprint, author, time_ns, inputs); }
};

struct Record {
  StepId own = 0;
  std::vector<Step> steps;  // The file's own comes first, and then those of its inputs, as far as there is room.
  std::string holder;       // If there are no steps, this other part of the same save has them.
  auto fields() { return std::tie(own, steps, holder); }
};

inline constexpr std::size_t inputs_max = 200;  // This is the limit for one step.
inline constexpr StepId unrecorded_step = 0;
inline Input more_inputs() { return {.name = "more inputs than can be recorded"}; }

std::string encode(const Record& record);
std::optional<Record> decode(std::string_view bytes);  // Returns nothing for damage, and for a newer format.

}  // namespace m31::runtime::lineage
