// The part of applying batches that needs no transaction, and so keeps no other writer waiting: shapes are checked,
// keys and the records of puts are encoded, and the commands of all batches are sorted by key.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "store/records/catalogue.h"

namespace m31::store {

using Verdict = std::optional<Result<BatchResult>>;  // empty: not decided yet

// One command.
struct Step {
  const Command* command = nullptr;
  const KnownSpace* space = nullptr;
  std::uint32_t batch = 0;
  std::uint32_t at = 0;  // of its key in Prepared::bytes
  std::uint16_t key_size = 0;
  std::uint16_t body_size = 0;  // after the key; 0 but for a small put that depends on nothing stored
  bool is_wanted = false;       // the record after this step is a part of the result
  bool forgets_labels = false;
};

struct Prepared {
  std::vector<Step> steps;           // in the order of the batches
  std::vector<std::uint32_t> order;  // numbers of steps, by key, then in that order
  std::vector<Step> spread;          // The steps on spread spaces are only here, in the order of the batches.
  std::string bytes;

  std::string_view key_of(const Step& step) const { return {&bytes[step.at], step.key_size}; }
  std::string_view body_of(const Step& step) const { return {&bytes[step.at + step.key_size], step.body_size}; }
  // Keeps memory for the next batches, up to a limit: fresh pages cost a tenth of a put.
  void clear();
};

// The bytes of commands lie all over memory: each link to them is asked for some commands ahead. `command(n)` is the
// nth of those `left`.
[[gnu::always_inline]] inline void prefetch_commands(std::size_t left, auto command) {
  constexpr std::size_t stride = 4;
  if (left <= 3 * stride) return;
  __builtin_prefetch(command(3 * stride));
  __builtin_prefetch(&command(3 * stride)->changes);
  __builtin_prefetch(&command(3 * stride)->if_version);
  for (const AttributeChange& change : command(2 * stride)->changes) {
    __builtin_prefetch(&change);
    __builtin_prefetch(&change.operand.text);
  }
  for (const AttributeChange& change : command(stride)->changes) __builtin_prefetch(change.operand.text.view().data());
}

// Returns why a command cannot be applied to any record of the space, or nothing.
std::string fault_of(const KnownSpace& known, const Command& command);

// Decides the verdict of each batch that cannot be applied to any state; the others' commands are put into `prepared`,
// which is valid as long as the batches and the catalogue live. REQUIRES: it is empty.
void prepare(const Catalogue& catalogue, std::span<const Batch> batches, std::vector<Verdict>& verdicts,
             Prepared& prepared);

}  // namespace m31::store
