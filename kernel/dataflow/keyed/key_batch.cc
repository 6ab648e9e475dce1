#include "kernel/dataflow/keyed/key_batch.h"

#include <vector>

#include "kernel/vm/short_text.h"

namespace m31::dataflow {
namespace {

// Equal signatures mean equal cells. Longer strings only have the same signature if they have the same address.
struct Signature {
  std::uint64_t low, high, form;
  std::uint64_t difference(const Signature& other) const {
    return (low ^ other.low) | (high ^ other.high) | (form ^ other.form);
  }
};

Signature signature_of_text(vm::Slot word) {
  const std::string_view text = code::TextWord::text(word);
  if (!vm::ShortText::fits(text.size())) return {text.empty() ? 0 : word, 0, code::TextWord::form(word)};
  const vm::ShortText bytes = vm::ShortText::of(text);
  return {bytes.low, bytes.high, code::TextWord::form(word)};
}

}  // namespace

// It works column by column, which keeps the branches in each loop predictable.
std::span<const std::uint32_t> KeyBatch::first_equal_rows() const {
  constexpr unsigned slot_bits = 11;
  constexpr std::uint64_t factor = 0x9e37'79b9'7f4a'7c15;
  thread_local std::vector<std::uint32_t> all_firsts;
  all_firsts.assign(end_, first_);
  const std::span firsts(all_firsts);
  thread_local std::vector<Signature> all_signatures;
  all_signatures.resize(end_);
  const std::span signatures(all_signatures);
  std::array<std::uint32_t, std::size_t{1} << slot_bits> slots;  // NOLINT(*-member-init): each part fills it
  for (std::size_t part = 0; part < part_count_; ++part) {
    const vm::Slot* const words = columns_[part];
    const bool are_texts = is_text(part);
    slots.fill(first_);
    for (std::size_t row = first_; row < end_; ++row) {
      Signature own = are_texts ? signature_of_text(words[row]) : Signature{words[row], 0, 0};
      own.form |= std::uint64_t{firsts[row]} << 32;  // This stands for the earlier parts.
      signatures[row] = own;
      std::uint32_t& slot = slots[((own.low ^ own.form) * factor + own.high) * factor >> (64 - slot_bits)];
      if (own.difference(signatures[slot]) != 0) slot = row;
      firsts[row] = slot;
    }
  }
  return firsts;
}

}  // namespace m31::dataflow
