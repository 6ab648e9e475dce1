// Values as runs of machine words without pointers. The collector does not look into them, a copy is one memcpy, and
// they mean the same in every process. Nothing is lost: a cell keeps its spelling and its origin.
//
// Keys with the same words are equal. Keys with different words may still be equal, as 1 and 1.0 are, but then they
// have the same hash.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <span>

#include "kernel/data/cell_format.h"
#include "kernel/vm/flat_cell.h"
#include "kernel/vm/held.h"
#include "kernel/vm/short_text.h"

namespace m31::dataflow {

using vm::Slot;

// A value that needs more words is not packed.
inline constexpr std::size_t packed_words_max = 128;

class PackedKey {
 public:
  // Each returns false if the key has to stay in the heap. The hash is set in either case.
  bool pack(const types::Type* type, Slot key);
  // This is for keys whose static types differ. A tuple comes back as a tuple of Anys.
  bool pack_any(Slot boxed_key);
  // This is the same for a number or a string. For other keys it returns false at once, without a hash.
  bool pack_scalar(Slot boxed_key);
  // This takes the parts of a key from a typed loop (code::KeyPart). With `is_any`, it packs them as pack_any would. It
  // returns false without a hash if one is odd.
  bool pack_words(Slot shape, const Slot* parts, bool is_any);

  std::span<const Slot> words() const { return {words_.data(), size_}; }
  std::uint64_t hash() const { return hash_; }

 private:
  bool add(const types::Type* type, Slot value);
  bool add_any(const types::Type* type, Slot value);
  bool add_cell(vm::Held x, Slot box, bool is_any = true);
  bool add_int_word(Slot word, data::CellFormat format);
  bool add_text_word(Slot word);
  bool add_string_or_box(Slot value, bool is_string);
  void mix(std::uint64_t hash);

  std::array<Slot, packed_words_max> words_;
  std::size_t size_ = 0;
  std::uint64_t hash_ = 0;
};

// The first word of a value has its tag in bits 0-3, the cell's format in bits 8-23, and a signed number above them.
enum class PackedTag : std::uint8_t { none, small_int, integer, real, boolean, string, tuple, reference, moment };
inline constexpr unsigned packed_number_shift = 24;
inline Slot first_word(PackedTag tag, Slot number, data::CellFormat format = 0) {
  return static_cast<Slot>(tag) | Slot{format} << 8 | number << packed_number_shift;
}
inline PackedTag tag_in_first_word(Slot word) { return static_cast<PackedTag>(word & 0xf); }
inline data::CellFormat format_in_first_word(Slot word) { return static_cast<data::CellFormat>(word >> 8); }
inline Slot number_in_first_word(Slot word) {
  return static_cast<Slot>(static_cast<std::int64_t>(word) >> packed_number_shift);
}
inline constexpr Slot has_side_text = 1 << 4;  // The spelling or the origin of the cell follows its value.

inline bool is_packed_string(std::span<const Slot> words, vm::ShortText text, data::CellFormat format) {
  return !words.empty() && words[0] == first_word(PackedTag::string, text.size, format) && words[1] == text.low &&
         (text.size <= sizeof(Slot) || words[2] == text.high);
}

// Writes an Any, and returns the number of words, or 0 if it is not a scalar or a string, or is too long.
std::size_t pack_cell(Slot boxed, std::span<Slot> to);
// This writes the same words for a cell of a packed list, but it also returns 0 for one that has a note.
std::size_t pack_cell(const vm::FlatCell& cell, std::span<Slot> to);
// Returns the one word that stands for the Any at this index in a list of those that could not be packed.
Slot pack_reference(std::size_t index);
// A date or a time is packed as two words, which refer to one in that list that has the same type, format and zone.
// Returns nothing unless `example` is such a one.
std::optional<std::array<Slot, 2>> pack_moment(Slot boxed, Slot example, std::size_t index);
std::array<Slot, 2> pack_moment(const vm::FlatCell& cell, std::size_t index);  // REQUIRES: there is such an example.
bool is_reference(Slot word);
std::size_t packed_cell_size(const Slot* words);  // It counts words.

class ValueUnpacker {
 public:
  // `words` must not lie in the heap. `unpacked` is the list that references refer to.
  ValueUnpacker(vm::Heap& heap, const Slot* words, Slot unpacked = 0)
      : heap_(heap), words_(words), unpacked_(heap, unpacked) {}
  Slot next(const types::Type* type);  // May collect.
  Slot next_any();                     // May collect.
  void skip_cell() { words_ += packed_cell_size(words_); }
  void skip(std::size_t word_count) { words_ += word_count; }

 private:
  std::string_view next_text(std::size_t size);
  Slot next_string(std::size_t size);
  Slot next_moment(std::size_t index);
  Slot next_tuple(std::size_t count);

  vm::Heap& heap_;
  const Slot* words_;
  const vm::Root unpacked_;
};

}  // namespace m31::dataflow
