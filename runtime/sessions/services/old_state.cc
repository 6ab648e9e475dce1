#include "runtime/sessions/services/old_state.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "kernel/data/attachment.h"
#include "kernel/data/cell_format.h"
#include "kernel/data/cell_text.h"
#include "kernel/data/codec.h"
#include "kernel/data/conformance.h"
#include "kernel/vm/value_ops.h"

namespace m31::runtime::services {
namespace {

// The first failure clears `is_valid_`, and each later read returns 0 or nothing.
class OldFibril {
 public:
  // `captures` has a count for each function that has closures, in the order of their appearance. The default is 0.
  OldFibril(std::string_view row, std::vector<std::uint64_t> captures) : rest_(row), captures_(std::move(captures)) {
    skip_record();
    rest_ = next<std::string_view>();
    read_heap();
    read_roots();
    require(rest_.empty());
  }
  bool is_valid() const { return is_valid_; }
  std::uint32_t generation() const { return generation_; }
  std::size_t closure_functions() const { return closure_codes_.size(); }
  data::Datum state(const types::Type* type) {
    require(type->is_ref || !is_object_);
    return value(type, state_, 0);
  }

 private:
  static constexpr std::uint64_t version = 3, empty_table = 2, narrow_fields_max = 32;
  // `_answerAll` copies its parameter `first` to its variable `state` in this instruction.
  static constexpr std::uint64_t first_register = 2, state_register = 5, copying_pc = 6;
  static constexpr std::size_t depth_max = 500, values_max = std::size_t{32} << 20;

  enum class Kind : std::uint8_t { fixed, box, closure, list, map, string, handle, stream, last = stream };
  struct Object {
    Kind kind{};
    std::vector<std::uint64_t> slots;
    std::vector<bool> is_reference;  // There is one for each slot.
    std::string_view text;
    const types::Type* boxed = nullptr;
    data::CellFormat format = 0;
  };

  bool require(bool condition) { return is_valid_ = is_valid_ && condition; }
  template <class T = std::uint64_t>
  T next() {
    T read{};
    return require(codec::read(rest_, read)) ? read : T{};
  }
  std::uint64_t next_count() {
    const std::uint64_t count = next();
    return require(count <= rest_.size()) ? count : 0;
  }
  void skip_numbers(std::uint64_t count) {
    for (; count > 0; --count) next();
  }
  void skip_strings(std::uint64_t count) {
    for (; count > 0; --count) next<std::string_view>();
  }

  // These are the fields of a FibrilRow before its state.
  void skip_record() {
    skip_numbers(3);  // standing
    require(next<std::string_view>().contains("_answerAll-"));
    generation_ = next<std::uint32_t>();
    skip_numbers(16);  // counters, ids and flags
    for (int time = 0; time < 3; ++time) next<std::optional<std::uint64_t>>();
    skip_strings(5);                            // limit_message, writes, name, anchor, on
    skip_numbers(1);                            // memory_bytes
    skip_strings(next_count());                 // near
    require(!next<bool>());                     // answers
    require(next<std::string_view>().empty());  // lost
  }

  void read_heap() {
    require(next() == version);
    skip_numbers(3);
    // A type that this build cannot read only matters if the state has it.
    for (std::string_view type : next<std::vector<std::string_view>>())
      types_.push_back(types::decode_type(type).value_or(nullptr));
    code_count_ = next_count();
    for (std::uint64_t code = 0; code < code_count_; ++code) {
      skip_strings(1);
      skip_numbers(1);
    }
    object_count_ = next_count();
    while (is_valid_ && objects_.size() < object_count_) read_object(objects_.emplace_back());
  }

  void read_slot(Object& object, bool is_reference) {
    object.slots.push_back(next());
    object.is_reference.push_back(is_reference);
    require(!is_reference || object.slots.back() <= object_count_);
  }

  void read_fixed(Object& object) {
    const std::uint64_t words = next_count();
    std::vector<std::uint64_t> pointer_map(std::max<std::uint64_t>(words, 1));
    for (std::uint64_t& word : pointer_map) word = next();
    const std::uint64_t count = next_count();
    if (!require(words == (count > narrow_fields_max ? (count + 63) / 64 : 0))) return;
    require(count % 64 == 0 ? count > 0 || pointer_map[0] == 0 : pointer_map.back() >> (count % 64) == 0);
    for (std::uint64_t i = 0; i < count; ++i) read_slot(object, pointer_map[i / 64] >> (i % 64) & 1);
  }

  void read_box(Object& object) {
    const std::uint64_t type = next();
    if (require(type < types_.size())) object.boxed = types_[type];
    read_slot(object, object.boxed && object.boxed->is_ref);
    skip_numbers(1);
    object.format = next<data::CellFormat>();
    if (data::keeps_text(object.format)) read_slot(object, true);
  }

  void skip_closure() {
    const std::uint64_t code = next();
    if (!require(code < code_count_)) return;
    const std::size_t index = closure_codes_.try_emplace(code, closure_codes_.size()).first->second;
    if (index < captures_.size()) skip_numbers(captures_[index]);
  }

  void read_list(Object& object) {
    const std::uint64_t form = next();
    require(form <= empty_table);
    if (form == empty_table) return skip_numbers(1);
    for (std::uint64_t count = next_count(); count > 0; --count) read_slot(object, form != 0);
  }

  void read_map(Object& object) {
    const bool has_reference_keys = next<bool>(), has_reference_values = next<bool>();
    for (std::uint64_t count = next_count(); count > 0; --count) {
      skip_numbers(1);
      read_slot(object, has_reference_keys);
      read_slot(object, has_reference_values);
    }
  }

  void read_object(Object& object) {
    object.kind = next<Kind>();
    next<bool>();
    switch (object.kind) {
      case Kind::fixed:
        return read_fixed(object);
      case Kind::box:
        return read_box(object);
      case Kind::closure:
        return skip_closure();
      case Kind::list:
        return read_list(object);
      case Kind::map:
        return read_map(object);
      case Kind::handle:
        return skip_numbers(2);
      case Kind::stream:
        return skip_numbers(4);
      case Kind::string:
        next<bool>();
        object.text = next<std::string_view>();
    }
  }

  void read_roots() {
    skip_numbers(3);
    for (std::uint64_t globals = next_count(); globals > 0; --globals) {
      skip_strings(1);
      skip_numbers(2);
    }
    const std::uint64_t frames = next_count();
    require(frames > 0 && next() == 0);  // The outermost frame is the first to name its code.
    const std::uint64_t pc = next();
    const auto registers = next<std::vector<std::uint64_t>>();
    if (require(registers.size() > state_register))
      state_ = registers[pc > copying_pc ? state_register : first_register];
    if (is_valid_) object_at(registers[1], Kind::closure);  // A service without a state has a wrapper here.
    // Objects are numbered in the order of the registers, so the next register shows whether the state took a number.
    is_object_ = is_valid_ && registers.size() > state_register + 1 && state_ == registers[1] + 1 &&
                 registers[state_register + 1] == state_ + 1;
    for (std::uint64_t frame = 1; frame < frames; ++frame) {
      skip_numbers(2);
      skip_numbers(next_count());
    }
    skip_numbers(1);
    skip_numbers(3 * next_count());  // These are the places of its last error.
  }

  const Object& object_at(std::uint64_t number, Kind kind) {
    static const Object missing;
    return require(number > 0 && number <= objects_.size() && objects_[number - 1].kind == kind) ? objects_[number - 1]
                                                                                                 : missing;
  }

  // The types are repeated as often as necessary.
  std::vector<data::Datum> parts(const Object& object, std::size_t begin, std::size_t end,
                                 std::span<const types::Type* const> types, std::size_t depth) {
    std::vector<data::Datum> all;
    for (std::size_t i = begin; i < end && is_valid_; ++i) {
      const types::Type* const type = types[(i - begin) % types.size()];
      if (require(type->is_ref == object.is_reference[i])) all.push_back(value(type, object.slots[i], depth + 1));
    }
    return all;
  }

  data::Datum record(const types::Type* type, const Object& object, std::size_t depth) {
    const bool is_sum = vm::is_sum(type);
    if (is_sum && !require(!object.slots.empty() && object.slots[0] < type->constructors.size())) return {};
    const auto tag = static_cast<std::uint32_t>(is_sum ? object.slots[0] : 0);
    const auto fields = vm::field_types(type, tag);
    const std::size_t end = is_sum + fields.size();
    const bool is_attached = data::has_attachment(type) && object.slots.size() == end + 1;
    require(is_attached || object.slots.size() == end);
    data::Datum made = data::Datum::of_items(parts(object, is_sum, end, fields, depth));
    made.tag = tag;
    if (is_attached) made.text = data::Text(object_at(object.slots[end], Kind::string).text);
    return made;
  }

  data::Datum box(const Object& object, std::size_t depth) {
    if (!require(object.boxed != nullptr)) return {};
    data::Datum inner = value(object.boxed, object.slots[0], depth + 1);
    if (object.format && is_valid_) data::set_cell_format(object.boxed, inner, object.format);
    if (data::keeps_text(object.format)) inner.text = data::Text(object_at(object.slots[1], Kind::string).text);
    return data::Datum::of_box(object.boxed, std::move(inner));
  }

  data::Datum collection(const types::Type* type, const Object& object, std::size_t depth) {
    auto items = parts(object, 0, object.slots.size(), type->args, depth);
    return object.kind == Kind::map ? data::Datum::of_pairs(std::move(items)) : data::Datum::of_items(std::move(items));
  }

  data::Datum value(const types::Type* type, std::uint64_t slot, std::size_t depth) {
    using types::TypeKind;
    if (!require(depth <= depth_max && ++values_ <= values_max)) return {};
    switch (type->kind) {
      case TypeKind::boolean:
        return data::Datum::of_bool(require(slot <= 1) && slot == 1);
      case TypeKind::int_:
      case TypeKind::duration:
        return data::Datum::of_int(static_cast<std::int64_t>(slot));
      case TypeKind::float_:
        return data::Datum::of_float(std::bit_cast<double>(slot));
      case TypeKind::string:
      case TypeKind::bytes:
        return data::Datum::of_text(object_at(slot, Kind::string).text);
      case TypeKind::any:
      case TypeKind::union_:
        return slot == 0 ? data::Datum() : box(object_at(slot, Kind::box), depth);
      case TypeKind::range:
      case TypeKind::tuple:
      case TypeKind::record:
      case TypeKind::named:
        return record(type, object_at(slot, Kind::fixed), depth);
      case TypeKind::list:
        return collection(type, object_at(slot, Kind::list), depth);
      case TypeKind::map:
        return collection(type, object_at(slot, Kind::map), depth);
      default:
        require(type->kind == TypeKind::none);
        return {};
    }
  }

  std::string_view rest_;
  std::vector<std::uint64_t> captures_;
  std::map<std::uint64_t, std::size_t> closure_codes_;
  std::uint64_t code_count_ = 0, object_count_ = 0;
  bool is_valid_ = true, is_object_ = false;
  std::vector<const types::Type*> types_;
  std::vector<Object> objects_;
  std::uint64_t state_ = 0;
  std::uint32_t generation_ = 0;
  std::size_t values_ = 0;
};

// Only the bytecode has the number of a closure's captures. A wrong number makes the rest of the row malformed, so
// each is tried, and the row is only accepted if it has exactly one valid reading.
std::optional<OldFibril> read_old_fibril(std::string_view row) {
  constexpr std::size_t captures_max = 16, attempts_max = 2000;
  std::optional<OldFibril> found;
  std::vector<std::uint64_t> captures;
  for (std::size_t attempt = 0; attempt < attempts_max; ++attempt) {
    OldFibril fibril(row, captures);
    captures.resize(fibril.closure_functions());
    if (fibril.is_valid() && found) return std::nullopt;
    if (fibril.is_valid()) found = std::move(fibril);
    while (!captures.empty() && ++captures.back() > captures_max) captures.pop_back();
    if (captures.empty()) return found;
  }
  return std::nullopt;
}

}  // namespace

std::optional<std::uint32_t> generation_of_old_fibril(std::string_view row) {
  return read_old_fibril(row).transform(&OldFibril::generation);
}

std::optional<data::Datum> state_in_old_fibril(std::string_view row, const types::Type* type) {
  auto fibril = read_old_fibril(row);
  if (!fibril) return std::nullopt;
  data::Datum state = fibril->state(type);
  if (!fibril->is_valid() || !data::conforms(type, state)) return std::nullopt;
  return state;
}

}  // namespace m31::runtime::services
