#include "kernel/dataflow/sorting/flat_values.h"

#include <array>
#include <cstring>

#include "kernel/data/varint.h"
#include "kernel/vm/attachment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/empty_table.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/short_text.h"
#include "kernel/vm/table_schema.h"
#include "kernel/vm/value_ops.h"

namespace m31::dataflow {
namespace {

using types::Type;
using types::TypeKind;
using vm::Slot;

constexpr unsigned flat_levels_max = 200;

// The first byte of an Any has one of these in its lowest bits.
enum FlatTag : std::uint8_t { flat_none, flat_int, flat_float, flat_string, flat_other, flat_kinds = 7 };
constexpr unsigned is_plain_flag = 1 << 3, has_format_flag = 1 << 4, has_side_text_flag = 1 << 5;

// A list begins with twice its length, or with this and the type of the rows that it would have.
constexpr std::uint64_t flat_empty_table = 1;

bool is_fixed_kind(TypeKind kind) {
  return kind == TypeKind::tuple || kind == TypeKind::record || kind == TypeKind::named || kind == TypeKind::range;
}

class FlatWriter {
 public:
  FlatWriter(FlatTypes& types, RecordBytes& to, std::size_t bytes_max)
      : types_(types), to_(to), end_(to.size() + bytes_max) {}

  [[gnu::always_inline]] bool write(const Type* type, Slot value, unsigned level) {
    return vm::is_boxed(type) ? write_any(value, level) : write_unboxed(type, value, level);
  }

 private:
  [[gnu::always_inline]] void write_integer(Slot value) {
    to_.add_varint(data::zigzag(static_cast<std::int64_t>(value)));
  }

  [[gnu::always_inline]] void write_text(Slot string) {
    const std::string_view text = vm::text_of(string);
    to_.add_varint(text.size());
    if (!vm::ShortText::is_one(string)) return to_.add_text(text);
    const vm::ShortText words = vm::ShortText::of(string);
    to_.add(std::array{words.low, words.high}, words.size);
  }

  bool write_unboxed(const Type* type, Slot value, unsigned level) {
    if (level > flat_levels_max) return false;
    if (type->kind == TypeKind::list) return write_list(type->args[0], value, level + 1);
    if (type->kind == TypeKind::map) return write_map(type, value, level + 1);
    if (is_fixed_kind(type->kind)) return write_fixed(type, value, level + 1);
    if (!type->is_ref)
      write_flat_scalar({type, value}, to_);
    else if (type->kind == TypeKind::string || type->kind == TypeKind::bytes)
      write_text(value);
    else
      return vm::is_boxed(type) && write_any(value, level);
    return true;
  }

  [[gnu::always_inline]] bool write_any(Slot box, unsigned level) {
    if (!box) {
      to_.add_byte(flat_none);
      return true;
    }
    const vm::Held x = vm::held(box);
    const TypeKind kind = x.type->kind;
    const FlatTag tag = kind == TypeKind::int_     ? flat_int
                        : kind == TypeKind::float_ ? flat_float
                        : kind == TypeKind::string ? flat_string
                                                   : flat_other;
    const data::CellFormat format = vm::cell_format(box);
    const bool has_side_text = (vm::object(box)->header & vm::flag_wide) != 0 && !vm::schema_of(box);
    const unsigned format_flag = format == 0 ? 0 : format == data::plain_cell ? is_plain_flag : has_format_flag;
    to_.add_byte(tag | format_flag | (has_side_text ? has_side_text_flag : 0));
    if (format_flag == has_format_flag) to_.add(format);
    if (tag == flat_other) to_.add(types_.add(x.type));
    if (has_side_text) write_text(vm::kept_text_slot(vm::as<vm::Box>(box)));
    if (tag == flat_other) return write_unboxed(x.type, x.value, level + 1);
    tag == flat_int ? write_integer(x.value) : tag == flat_float ? to_.add(x.value) : write_text(x.value);
    return true;
  }

  bool write_list(const Type* item, Slot list, unsigned level) {
    const Type* const row = item->kind == TypeKind::any ? vm::row_type_of_empty(list) : nullptr;
    to_.add_varint(row ? flat_empty_table : 2 * vm::list_count(list));
    if (row) to_.add(types_.add(row));
    for (std::size_t i = 0; i < vm::list_count(list); ++i)
      if (to_.size() > end_ || !write(item, vm::list_at(list, i), level)) return false;
    return true;
  }

  bool write_map(const Type* type, Slot map, unsigned level) {
    to_.add_varint(vm::as<vm::Map>(map)->live);
    for (const vm::MapEntry& entry : vm::entries_of(map)) {
      if (entry.hash == 0) continue;
      if (to_.size() > end_ || !write(type->args[0], entry.key, level) || !write(type->args[1], entry.value, level))
        return false;
    }
    return true;
  }

  bool write_fixed(const Type* type, Slot value, unsigned level) {
    if (to_.size() > end_ || (type->kind == TypeKind::named && vm::attachment_of(type, value) != 0)) return false;
    std::uint32_t slot = 0, tag = 0;
    if (vm::is_sum(type)) to_.add_varint(tag = vm::field_slot(value, slot++));
    for (const Type* const field : vm::field_types(type, tag))
      if (!write(field, vm::field_slot(value, slot++), level)) return false;
    return true;
  }

  FlatTypes& types_;
  RecordBytes& to_;
  const std::size_t end_;
};

class FlatReader {
 public:
  FlatReader(vm::Heap& heap, FlatTypes& types, std::string_view bytes) : heap_(heap), types_(types), bytes_(bytes) {}
  std::string_view rest() const { return bytes_; }

  [[gnu::always_inline]] Slot read_scalar(const Type* type) {
    return type->kind == TypeKind::float_ ? get<Slot>() : static_cast<Slot>(data::unzigzag(varint()));
  }

  Slot read(const Type* type, unsigned level) {
    require(level <= flat_levels_max + 1);
    if (vm::is_boxed(type)) return read_any(level);
    if (!type->is_ref) return read_scalar(type);
    if (type->kind == TypeKind::string || type->kind == TypeKind::bytes)
      return vm::make_string(heap_, sized(), type->kind == TypeKind::bytes);
    if (type->kind == TypeKind::list) return read_list(type->args[0], level + 1);
    if (type->kind == TypeKind::map) return read_map(type, level + 1);
    require(is_fixed_kind(type->kind));
    return read_fixed(type, level + 1);
  }

 private:
  static void require(bool is_well_formed) {
    if (!is_well_formed) [[unlikely]]
      throw vm::LimitPassed("an item was damaged in the scratch file or on its way from an agent");
  }
  template <class Number>
  Number get() {
    Number number{};
    require(bytes_.size() >= sizeof number);
    std::memcpy(&number, &bytes_.front(), sizeof number);
    bytes_.remove_prefix(sizeof number);
    return number;
  }
  [[gnu::always_inline]] std::uint64_t varint() {
    std::uint64_t number = 0;
    require(take_varint(bytes_, number));
    return number;
  }
  [[gnu::always_inline]] std::string_view sized() {
    const std::uint64_t size = varint();
    require(size <= bytes_.size());
    const std::string_view text(bytes_.begin(), bytes_.begin() + size);
    bytes_.remove_prefix(size);
    return text;
  }
  std::size_t checked_count(std::uint64_t items) const {
    require(items <= std::max(usual_flat_bytes_max, bytes_.size()));
    return items;
  }

  [[gnu::always_inline]] Slot number_cell(const Type* type, Slot value, data::CellFormat format) {
    auto* const box = static_cast<vm::Box*>(vm::allocate(heap_, sizeof(vm::Box)));
    *box = {{vm::header_of(vm::ObjectKind::box, 0, format)}, type->id, value};
    return vm::slot_of(box);
  }

  [[gnu::always_inline]] Slot read_any(unsigned level) {
    const unsigned first = get<std::uint8_t>(), tag = first & flat_kinds;
    if (tag == flat_none) return 0;
    const data::CellFormat format = first & has_format_flag ? get<data::CellFormat>()
                                    : first & is_plain_flag ? data::plain_cell
                                                            : 0;
    const Type* const type = tag == flat_int      ? types::basic(TypeKind::int_)
                             : tag == flat_float  ? types::basic(TypeKind::float_)
                             : tag == flat_string ? types::basic(TypeKind::string)
                                                  : types_.find(get<std::uint64_t>());
    require(type != nullptr);
    if ((first & has_side_text_flag) != 0) {
      const std::string_view side_text = sized();
      const Slot value = read(type, level + 1);
      return data::keeps_text(format) ? vm::make_cell(heap_, type, value, format, side_text)
                                      : vm::make_cell_with_origin(heap_, value, format, side_text);
    }
    require(!data::keeps_text(format));
    if (tag == flat_int) return number_cell(type, static_cast<Slot>(data::unzigzag(varint())), format);
    if (tag == flat_float) return number_cell(type, get<Slot>(), format);
    if (tag != flat_string) return vm::make_cell(heap_, type, read(type, level + 1), format);
    const std::string_view text = sized();
    return vm::ShortText::fits(text.size()) ? vm::make_short_cell(heap_, vm::ShortText::of(text), format)
                                            : vm::make_cell(heap_, type, vm::make_string(heap_, text), format);
  }

  Slot read_list(const Type* item, unsigned level) {
    const std::uint64_t first = varint();
    if (first == flat_empty_table && item->kind == TypeKind::any)
      return vm::make_empty_table(heap_, types_.find(get<std::uint64_t>()));
    const std::size_t items = checked_count(first / 2);
    vm::Root list(heap_, vm::make_list(heap_, item->is_ref, items));
    for (std::size_t i = 0; i < items; ++i) vm::list_append(heap_, list, read(item, level));
    return list.get();
  }

  Slot read_map(const Type* type, unsigned level) {
    const std::size_t entries = checked_count(varint());
    const Type *const key_type = type->args[0], *const value_type = type->args[1];
    vm::Root map(heap_, vm::make_map(heap_, key_type->is_ref, value_type->is_ref, entries));
    for (std::size_t i = 0; i < entries; ++i) {
      const Slot key = read(key_type, level);
      const vm::Root moved_key(heap_, key_type->is_ref ? key : 0);
      const Slot value = read(value_type, level);
      vm::map_set(heap_, map, key_type, key_type->is_ref ? moved_key.get() : key, value);
    }
    return map.get();
  }

  Slot read_fixed(const Type* type, unsigned level) {
    const std::uint64_t tag = vm::is_sum(type) ? varint() : 0;
    const bool is_row = type->kind == TypeKind::record && std::ranges::all_of(type->args, &Type::is_ref);
    require(tag == 0 || tag < type->constructors.size());
    const vm::Root record(heap_, is_row ? vm::make_row_record(heap_, type) : vm::make_record(heap_, type, tag));
    for (std::uint32_t slot = vm::is_sum(type) ? 1 : 0; const Type* const field : vm::field_types(type, tag)) {
      const Slot value = vm::is_boxed(field) ? read_any(level) : read(field, level);
      vm::field_slot(record.get(), slot++) = value;
    }
    return record.get();
  }

  vm::Heap& heap_;
  FlatTypes& types_;
  std::string_view bytes_;
};

}  // namespace

std::uint64_t FlatTypes::add(const Type* type) {
  for (const auto& [known, name] : first_)
    if (known == type) return name;
  const auto [found, is_new] = names_.try_emplace(type);
  if (is_new) {
    found->second = vm::hash_text(types::encode_type(type));
    by_name_[found->second] = type;
    if (all_.size() < first_.size()) first_[all_.size()] = *found;
    all_.push_back(type);
  }
  return found->second;
}

const Type* FlatTypes::find(std::uint64_t name) {
  for (const auto& [type, known] : first_)
    if (known == name) return type;
  const auto found = by_name_.find(name);
  return found == by_name_.end() ? nullptr : found->second;
}

bool write_flat(vm::Held value, FlatTypes& types, RecordBytes& to, std::size_t bytes_max) {
  return FlatWriter(types, to, bytes_max).write(value.type, value.value, 0);
}

Slot read_flat(vm::Heap& heap, const Type* type, FlatTypes& types, std::string_view& bytes) {
  FlatReader reader(heap, types, bytes);
  const Slot value = reader.read(type, 0);
  bytes = reader.rest();
  return value;
}

Slot read_flat_of_each(vm::Heap& heap, const Type* type, FlatTypes& types, std::span<std::string_view> all) {
  const vm::Root list(heap, vm::make_list(heap, type->is_ref, all.size()));
  for (std::string_view& bytes : all) {
    FlatReader reader(heap, types, bytes);
    const Slot value = type->is_ref ? reader.read(type, 0) : reader.read_scalar(type);
    list.as<vm::List>()->slots()[list.as<vm::List>()->count++] = value;
    bytes = reader.rest();
  }
  return list.get();
}

}  // namespace m31::dataflow
