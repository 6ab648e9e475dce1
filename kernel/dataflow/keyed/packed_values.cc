#include "kernel/dataflow/keyed/packed_values.h"

#include <algorithm>
#include <bit>
#include <cmath>
#include <vector>

#include "kernel/code/typed/cell_words.h"
#include "kernel/data/moment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/value_ops.h"

namespace m31::dataflow {
namespace {

using types::Type;
using types::TypeKind;

std::size_t words_of_text(std::size_t size) { return (size + sizeof(Slot) - 1) / sizeof(Slot); }

// Writes the bytes, padded with zeros, and returns the end. REQUIRES: there is room for them, and for two words.
[[gnu::always_inline]] inline Slot* put_string(Slot string, Slot* to) {
  if (vm::ShortText::is_one(string)) {
    const vm::ShortText text = vm::ShortText::of(string);
    to[0] = text.low;
    to[1] = text.high;
    return to + (text.size > sizeof(Slot) ? 2 : 1);
  }
  const std::string_view text = vm::text_of(string);
  to[text.size() / sizeof(Slot)] = 0;
  std::ranges::copy(text, reinterpret_cast<char*>(to));
  return to + words_of_text(text.size());
}

bool has_room_for(Slot string, const Slot* to, const Slot* end) {
  return static_cast<std::ptrdiff_t>(vm::text_of(string).size() / sizeof(Slot) + 3) <= end - to;
}

// Returns the end, or null. `box` may be null.
[[gnu::always_inline]] inline Slot* put_cell(vm::Held x, Slot box, Slot* to, const Slot* end) {
  if (end - to < 2) return nullptr;
  const data::CellFormat format = vm::cell_format(box);
  Slot& first = *to++;
  if (x.type->kind == TypeKind::string) {
    if (!has_room_for(x.value, to, end)) return nullptr;
    first = first_word(PackedTag::string, vm::text_of(x.value).size(), format);
    to = put_string(x.value, to);
  } else if (x.type->kind == TypeKind::int_ && number_in_first_word(x.value << packed_number_shift) == x.value) {
    first = first_word(PackedTag::small_int, x.value, format);
  } else if (x.type->kind == TypeKind::int_ || x.type->kind == TypeKind::float_) {
    first = first_word(x.type->kind == TypeKind::int_ ? PackedTag::integer : PackedTag::real, 0, format);
    *to++ = x.value;
  } else if (x.type->kind == TypeKind::boolean || x.type->kind == TypeKind::none) {
    first = first_word(x.type->kind == TypeKind::none ? PackedTag::none : PackedTag::boolean, x.value, format);
  } else {
    return nullptr;
  }
  if (!box || (vm::object(box)->header & vm::flag_wide) == 0) return to;
  const Slot side_text = vm::kept_text_slot(vm::as<vm::Box>(box));
  if (!has_room_for(side_text, to, end)) return nullptr;
  first |= has_side_text;
  *to++ = vm::text_of(side_text).size();
  return put_string(side_text, to);
}

[[gnu::always_inline]] inline std::uint64_t hash_of_string(Slot string) {
  return vm::ShortText::is_one(string) ? vm::ShortText::of(string).hash() : vm::hash_text(vm::text_of(string));
}

// Returns the hash that the value has in an Any.
[[gnu::always_inline]] inline std::uint64_t hash_of_cell(vm::Held x, Slot box) {
  if (x.type->kind == TypeKind::int_) return vm::hash_scalar(x.value);
  if (x.type->kind != TypeKind::string) return vm::hash_scalar(vm::hashed_bits_of_scalar({x, box}));
  const std::string_view text = vm::text_of(x.value);
  const std::optional<Slot> bits = vm::has_own_hash(text) ? std::nullopt : vm::hashed_bits_of_text(text);
  return bits ? vm::hash_scalar(*bits) : hash_of_string(x.value);
}

bool is_nan_value(vm::Held x) { return x.type->kind == TypeKind::float_ && std::isnan(vm::float_of(x.value)); }

bool has_fixed_fields(const Type* type) { return type->kind == TypeKind::tuple || type->kind == TypeKind::record; }

}  // namespace

// The hash of a single cell is the one that a Map has for it, which hashes_in_other_form relies on.
inline void PackedKey::mix(std::uint64_t hash) {
  hash_ = hash_ == 0 ? hash : ((hash_ ^ hash_ >> 29) * 0x9fb21c651e98df25U + hash) | 1;
}

[[gnu::always_inline]] inline bool PackedKey::add_cell(vm::Held x, Slot box, bool is_any) {
  const Slot* const end = is_nan_value(x) ? nullptr : put_cell(x, box, words_.data() + size_, words_.end());
  if (!end) return false;
  size_ = static_cast<std::size_t>(end - words_.data());
  mix(is_any || x.type->kind != TypeKind::string ? hash_of_cell(x, box) : hash_of_string(x.value));
  return true;
}

bool PackedKey::add(const Type* type, Slot value) {
  if (vm::is_boxed(type)) return add_cell(vm::held(value), value);
  if (!has_fixed_fields(type)) return add_cell({type, value}, 0, false);
  for (std::uint32_t i = 0; i < type->args.size(); ++i) {
    const Slot field = vm::field_slot(value, i);
    if (!(vm::is_boxed(type->args[i]) ? add_cell(vm::held(field), field) : add(type->args[i], field))) return false;
  }
  return true;
}

bool PackedKey::add_any(const Type* type, Slot value) {
  const vm::Held x = vm::is_boxed(type) ? vm::held(value) : vm::Held{type, value};
  if (x.type->kind != TypeKind::tuple) return add_cell(x, vm::is_boxed(type) ? value : 0);
  if (size_ == words_.size()) return false;
  words_[size_++] = first_word(PackedTag::tuple, x.type->args.size());
  for (std::uint32_t i = 0; i < x.type->args.size(); ++i)
    if (!add_any(x.type->args[i], vm::field_slot(x.value, i))) return false;
  return true;
}

bool PackedKey::pack(const Type* type, Slot key) {
  size_ = hash_ = 0;
  if (vm::is_boxed(type) ? add_cell(vm::held(key), key) : add(type, key) && size_ > 0) return true;
  size_ = 0;
  hash_ = vm::hash_value(type, key);
  return false;
}

bool PackedKey::pack_scalar(Slot boxed_key) {
  size_ = hash_ = 0;
  return add_cell(vm::held(boxed_key), boxed_key);
}

bool PackedKey::pack_any(Slot boxed_key) {
  const Type* const any = types::basic(TypeKind::any);
  size_ = hash_ = 0;
  if (add_any(any, boxed_key)) return true;
  size_ = 0;
  hash_ = vm::hash_value(any, boxed_key);
  return false;
}

[[gnu::always_inline]] inline bool PackedKey::add_int_word(Slot word, data::CellFormat format) {
  if (word == code::odd_word || size_ + 2 > words_.size()) return false;
  const bool is_small = number_in_first_word(word << packed_number_shift) == word;
  words_[size_] = is_small ? first_word(PackedTag::small_int, word, format) : first_word(PackedTag::integer, 0, format);
  words_[size_ + 1] = word;
  size_ += is_small ? 1 : 2;
  mix(vm::hash_scalar(word));
  return true;
}

[[gnu::always_inline]] inline bool PackedKey::add_text_word(Slot word) {
  const std::string_view text = code::TextWord::text(word);
  if (word == code::odd_word || size_ + text.size() / sizeof(Slot) + 4 > words_.size()) return false;
  const std::optional<Slot> bits = vm::has_own_hash(text) ? std::nullopt : vm::hashed_bits_of_text(text);
  Slot* const to = words_.data() + size_;
  size_ += 1 + words_of_text(text.size());
  to[0] = first_word(PackedTag::string, text.size(), code::TextWord::format(word));
  if (vm::ShortText::fits(text.size())) {
    const vm::ShortText short_text = vm::ShortText::of(text);
    to[1] = short_text.low;
    to[2] = short_text.high;
    mix(bits ? vm::hash_scalar(*bits) : short_text.hash());
  } else {
    to[1 + text.size() / sizeof(Slot)] = 0;
    std::ranges::copy(text, reinterpret_cast<char*>(to + 1));
    mix(bits ? vm::hash_scalar(*bits) : vm::hash_text(text));
  }
  return true;
}

[[gnu::noinline]] bool PackedKey::add_string_or_box(Slot value, bool is_string) {
  return is_string ? add_cell({types::basic(TypeKind::string), value}, 0, false) : add_cell(vm::held(value), value);
}

bool PackedKey::pack_words(Slot shape, const Slot* parts, bool is_any) {
  using code::KeyPart;
  size_ = hash_ = 0;
  if (is_any && shape >> code::key_part_bits != 0)
    words_[size_++] = first_word(PackedTag::tuple, (std::bit_width(shape) - 1) / code::key_part_bits + 1);
  for (; shape != 0; shape >>= code::key_part_bits, ++parts) {
    const auto way = static_cast<KeyPart>(shape % (1U << code::key_part_bits));
    const bool is_packed = way == KeyPart::integer         ? add_int_word(*parts, 0)
                           : way == KeyPart::plain_integer ? add_int_word(*parts, data::plain_cell)
                           : way == KeyPart::text          ? add_text_word(*parts)
                                                           : add_string_or_box(*parts, way == KeyPart::string);
    if (!is_packed) return false;
  }
  return true;
}

std::size_t pack_cell(Slot boxed, std::span<Slot> to) {
  const Slot* const end = put_cell(vm::held(boxed), boxed, to.data(), to.data() + to.size());
  return end ? static_cast<std::size_t>(end - to.data()) : 0;
}

std::size_t pack_cell(const vm::FlatCell& cell, std::span<Slot> to) {
  using enum vm::CellForm::Kind;
  const std::size_t size = cell.text.size();
  if (cell.form.has_note || cell.form.kind > text || size / sizeof(Slot) + 4 > to.size()) return 0;
  if (cell.form.kind == text) {
    to[0] = first_word(PackedTag::string, size, cell.form.format);
    to[1 + size / sizeof(Slot)] = 0;
    std::ranges::copy(cell.text, reinterpret_cast<char*>(&to[1]));
    return 1 + words_of_text(size);
  }
  const Slot* const end = put_cell({cell.form.type(), cell.word}, 0, to.data(), to.data() + to.size());
  if (!end) return 0;
  to[0] |= first_word(PackedTag::none, 0, cell.form.format);
  return static_cast<std::size_t>(end - to.data());
}

std::array<Slot, 2> pack_moment(const vm::FlatCell& cell, std::size_t index) {
  if (cell.form.kind == vm::CellForm::Kind::time) return {first_word(PackedTag::moment, index), cell.word};
  const data::CivilDay day = data::CivilDay::of_number(static_cast<std::int64_t>(cell.word));
  return {first_word(PackedTag::moment, index), static_cast<Slot>(day.year | day.month << 16 | day.day << 32)};
}

std::optional<std::array<Slot, 2>> pack_moment(Slot boxed, Slot example, std::size_t index) {
  const vm::Held x = vm::held(boxed), other = vm::held(example);
  if (x.type != other.type || !data::is_moment(x.type) || vm::cell_format(boxed) != vm::cell_format(example) ||
      (vm::object(boxed)->header & vm::flag_wide) != 0)
    return std::nullopt;
  const auto field = [&](std::uint32_t i) { return vm::field_slot(x.value, i); };
  const bool is_time = data::is_time(x.type);
  if (is_time ? vm::text_of(field(1)) != vm::text_of(vm::field_slot(other.value, 1))
              : (field(0) | field(1) | field(2)) > UINT16_MAX)
    return std::nullopt;
  return std::array{first_word(PackedTag::moment, index),
                    is_time ? field(0) : field(0) | field(1) << 16 | field(2) << 32};
}

Slot pack_reference(std::size_t index) { return first_word(PackedTag::reference, index); }

bool is_reference(Slot word) { return tag_in_first_word(word) == PackedTag::reference; }

std::string_view ValueUnpacker::next_text(std::size_t size) {
  return {reinterpret_cast<const char*>(std::exchange(words_, words_ + words_of_text(size))), size};
}

Slot ValueUnpacker::next_string(std::size_t size) {
  const std::string_view text = next_text(size);
  return vm::ShortText::fits(size) ? vm::ShortText::of(text).make(heap_) : vm::make_string(heap_, text);
}

Slot ValueUnpacker::next_tuple(std::size_t count) {
  const Type* const type = types::tuple_of(std::vector(count, types::basic(TypeKind::any)));
  return vm::make_box(heap_, type->id, next(type), true);
}

Slot ValueUnpacker::next_moment(std::size_t index) {
  const Slot word = *words_++;
  const Type* const type = vm::held(vm::list_at(unpacked_.get(), index)).type;
  const Slot moment = vm::make_record(heap_, type, 0), example = vm::list_at(unpacked_.get(), index);
  if (data::is_time(type)) {
    vm::field_slot(moment, 0) = word;
    vm::share(vm::field_slot(moment, 1) = vm::field_slot(vm::held(example).value, 1));
  } else {
    for (std::uint32_t i = 0; i < 3; ++i) vm::field_slot(moment, i) = word >> 16 * i & UINT16_MAX;
  }
  return vm::make_cell(heap_, type, moment, vm::cell_format(example));
}

Slot ValueUnpacker::next_any() {
  const Slot first = *words_++, number = number_in_first_word(first);
  const data::CellFormat format = format_in_first_word(first);
  vm::Held x{types::basic(TypeKind::int_), number};
  switch (tag_in_first_word(first)) {
    case PackedTag::none:
      return 0;
    case PackedTag::tuple:
      return next_tuple(number);
    case PackedTag::moment:
      return next_moment(number);
    case PackedTag::reference:
      vm::share(vm::list_at(unpacked_.get(), number));
      return vm::list_at(unpacked_.get(), number);
    case PackedTag::small_int:
      break;
    case PackedTag::integer:
      x.value = *words_++;
      break;
    case PackedTag::real:
      x = {types::basic(TypeKind::float_), *words_++};
      break;
    case PackedTag::boolean:
      x.type = types::basic(TypeKind::boolean);
      break;
    case PackedTag::string:
      if ((first & has_side_text) == 0 && vm::ShortText::fits(number))
        return vm::make_short_cell(heap_, vm::ShortText::of(next_text(number)), format);
      x = {types::basic(TypeKind::string), next_string(number)};
      break;
  }
  if ((first & has_side_text) == 0) return vm::make_cell(heap_, x.type, x.value, format);
  const std::string_view side_text = next_text(*words_++);
  return data::keeps_text(format) ? vm::make_cell(heap_, x.type, x.value, format, side_text)
                                  : vm::make_cell_with_origin(heap_, x.value, format, side_text);
}

std::size_t packed_cell_size(const Slot* words) {
  const PackedTag tag = tag_in_first_word(words[0]);
  std::size_t size = 1;
  if (tag == PackedTag::string) size += words_of_text(number_in_first_word(words[0]));
  if (tag == PackedTag::integer || tag == PackedTag::real || tag == PackedTag::moment) ++size;
  return (words[0] & has_side_text) != 0 ? size + 1 + words_of_text(words[size]) : size;
}

Slot ValueUnpacker::next(const Type* type) {
  if (vm::is_boxed(type)) return next_any();
  if (type->kind == TypeKind::int_ && tag_in_first_word(*words_) == PackedTag::small_int)
    return number_in_first_word(*words_++);
  if (!has_fixed_fields(type)) return vm::held(next_any()).value;
  const vm::Root record(heap_, vm::make_record(heap_, type, 0));
  for (std::uint32_t i = 0; i < type->args.size(); ++i) {
    const Slot field = next(type->args[i]);
    vm::field_slot(record.get(), i) = field;
  }
  return record.get();
}

}  // namespace m31::dataflow
