#include "kernel/vm/value_ops.h"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <cmath>
#include <vector>

#include "kernel/base/ensure.h"
#include "kernel/data/moment.h"
#include "kernel/data/order.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "kernel/vm/moment_ops.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/short_text.h"
#include "kernel/vm/work.h"

namespace m31::vm {

using data::three_way;
using types::Type;
using types::TypeKind;

namespace {

bool is_number(const Type* type) { return type->kind == TypeKind::int_ || type->kind == TypeKind::float_; }

// By exact value: above 2^53 a Float cannot tell neighbouring Ints apart.
int compare_int_float(std::int64_t a, double b) {
  if (std::isnan(b) || b >= 0x1p63) return -1;
  if (b < -0x1p63) return 1;
  const auto whole = static_cast<std::int64_t>(b);
  return a != whole ? three_way(a, whole) : three_way(0.0, b - static_cast<double>(whole));
}

// REQUIRES: an Int and a Float, in whichever order.
int compare_mixed(Held a, Held b) {
  if (a.type->kind == TypeKind::int_) return compare_int_float(static_cast<std::int64_t>(a.value), float_of(b.value));
  return -compare_int_float(static_cast<std::int64_t>(b.value), float_of(a.value));
}

// The bits that a number is hashed by: equal ones have the same, an Int its own.
Slot hashed_bits(double value) {
  if (value >= -0x1p63 && value < 0x1p63)
    if (const auto whole = static_cast<std::int64_t>(value); static_cast<double>(whole) == value) return static_cast<Slot>(whole);
  return slot_of_float(std::isnan(value) ? NAN : value);
}

Slot box_of(const Type* type, Slot value) { return unboxed(type, value).box; }

// Two cells with one number are different keys if one is a label and they are spelt differently: 3.1 and 3.10.
[[gnu::noinline]] bool are_spelt_differently(Slot a, Slot b) {
  CellText of_a, of_b;
  return cell_format(a) && cell_format(b) && text_of_cell(a, of_a) != text_of_cell(b, of_b);
}
bool are_different_labels(Slot a, Slot b) {
  constexpr std::uint64_t label_bit = std::uint64_t{data::label_cell & ~data::kept_text} << 16;
  return ((object(a)->header | object(b)->header) & label_bit) != 0 && are_spelt_differently(a, b);
}

bool number_in(std::string_view text, Held& found) {
  data::CellNumber number;
  if (!data::may_be_number(text) || !data::read_number(text, number)) return false;
  found = {types::basic(number.is_float ? TypeKind::float_ : TypeKind::int_), number.is_float ? slot_of_float(number.real) : static_cast<Slot>(number.integer)};
  return true;
}

// Does a number equal a text? A cell equals the text that stood there, and a text that stood in a cell the number that it says.
bool is_equal_text(Held number, Slot number_box, std::string_view text, Slot text_box) {
  if (cell_format(number_box)) {
    CellText room;
    if (text_of_cell(number_box, room) == text) return true;
  }
  if (cell_format(text_box) == data::typed_code_cell)
    return !cell_format(number_box) && data::code_equals(text, number.type->kind == TypeKind::int_ ? static_cast<double>(static_cast<std::int64_t>(number.value)) : float_of(number.value));
  if (cell_format(number_box) == data::label_cell && cell_format(text_box)) return false;
  Held other;
  if (!cell_format(text_box) || !number_in(text, other)) return false;
  if (number.type != other.type) return compare_mixed(number, other) == 0;
  return number.type->kind == TypeKind::int_ ? number.value == other.value : float_of(number.value) == float_of(other.value);
}

// A text in an Any may equal a number: it is hashed as the number that it says.
bool number_bits(std::string_view text, Slot& bits) {
  Held number;
  if (!number_in(text, number)) return false;
  bits = number.type->kind == TypeKind::int_ ? number.value : hashed_bits(float_of(number.value));
  return true;
}
std::uint64_t hash_text_in_any(std::string_view text) {
  Slot bits = 0;
  return number_bits(text, bits) ? hash_scalar(bits) : hash_text(text);
}

// A key's hash in a map with keys of another type: only Strings are not hashed as the number that they may equal.
std::uint64_t hash_across(const MapEntry& entry, const Type* from, const Type* to) {
  const Held key = held(from, entry.key);
  const bool is_text = key.type->kind == TypeKind::string;
  if (to->kind != TypeKind::string) return is_text ? hash_text_in_any(text_of(key.value)) : entry.hash;
  if (is_text) return hash_text(text_of(key.value));
  const Slot box = box_of(from, entry.key);
  CellText room;
  return is_number(key.type) && cell_format(box) ? hash_text(text_of_cell(box, room)) : entry.hash;
}

int compare_texts(std::string_view a, std::string_view b) {
  note_work(std::min(a.size(), b.size()));
  int order = std::memcmp(a.data(), b.data(), std::min(a.size(), b.size()));
  return order ? order : three_way(a.size(), b.size());
}

constexpr std::uint64_t scalars_between_looks = 1 << 16;

struct Pair {
  const Type* type;
  Slot a, b;
  std::uint64_t next = 0;             // list: the item that comes next
  const Type* type_b = nullptr;       // of b, when it is not `type`: what boxes hold
};

bool is_map_pair_equal(const Type* type, Slot a, Slot b, std::vector<Pair>& pending) {
  if (as<Map>(a)->live != as<Map>(b)->live) return false;
  for (const MapEntry& entry : entries_of(a)) {
    if (entry.hash == 0) continue;
    const MapEntry* other = map_find_hashed(b, type->args[0], entry.hash, entry.key);
    if (!other) return false;
    pending.push_back({type->args[1], entry.value, other->value});
  }
  return true;
}

std::vector<const MapEntry*> entries_by_key(const Type* type, Slot map) {
  std::vector<const MapEntry*> sorted;
  for (const MapEntry& entry : entries_of(map))
    if (entry.hash) sorted.push_back(&entry);
  std::sort(sorted.begin(), sorted.end(),
            [&](const MapEntry* x, const MapEntry* y) { return compare(type->args[0], x->key, y->key) < 0; });
  return sorted;
}

int compare_types(const Type* a, const Type* b) {
  const int order = compare_texts(order_text(a), order_text(b));
  return order ? order : three_way(a->id, b->id);
}

// The order of values of two types: what JSON calls a list of numbers is a List[Any] here, and equals the List[Int] that holds the same. As
// `step`: 0 with the pairs of their parts pushed on `pending`.
int step_across(Pair pair, bool ordering, std::vector<Pair>& pending) {
  const auto [type, a] = held(pair.type, pair.a);
  const auto [other, b] = held(pair.type_b, pair.b);
  if (!ordering && is_boxed(pair.type) && is_boxed(pair.type_b) && pair.a && pair.b && are_different_labels(pair.a, pair.b) && is_number(type) && is_number(other)) return 1;
  if (ordering && ((is_boxed(pair.type) && is_outlier(pair.a)) || (is_boxed(pair.type_b) && is_outlier(pair.b)))) [[unlikely]]
    if (const auto order = compare_outliers(unboxed(pair.type, pair.a), unboxed(pair.type_b, pair.b))) return *order;
  if (type == other) {
    pending.push_back({type, a, b});
    return 0;
  }
  if (is_number(type) && is_number(other)) return compare_mixed({type, a}, {other, b});
  if (!ordering && is_number(type) && other->kind == TypeKind::string)
    return is_equal_text({type, a}, box_of(pair.type, pair.a), text_of(b), box_of(pair.type_b, pair.b)) ? 0 : 1;
  if (!ordering && is_number(other) && type->kind == TypeKind::string)
    return is_equal_text({other, b}, box_of(pair.type_b, pair.b), text_of(a), box_of(pair.type, pair.a)) ? 0 : 1;
  if (type->kind == TypeKind::none || other->kind == TypeKind::none) return type->kind == TypeKind::none ? -1 : 1;
  if (!ordering && other->kind == TypeKind::string) return equals_text(unboxed(pair.type, pair.a), unboxed(pair.type_b, pair.b)) ? 0 : 1;
  if (!ordering && type->kind == TypeKind::string) return equals_text(unboxed(pair.type_b, pair.b), unboxed(pair.type, pair.a)) ? 0 : 1;
  if (ordering && data::is_moment(type) && data::is_moment(other))
    if (const int order = compare_moments_in_utc({type, a}, {other, b})) return order;
  if (type->kind != other->kind) return ordering ? compare_types(type, other) : 1;
  switch (type->kind) {
    case TypeKind::list: {
      const std::uint64_t count = list_count(a), other_count = list_count(b);
      if ((!ordering && count != other_count) || pair.next >= std::min(count, other_count)) return three_way(count, other_count);
      pending.push_back({type, a, b, pair.next + 1, other});
      pending.push_back({type->args[0], list_at(a, pair.next), list_at(b, pair.next), 0, other->args[0]});
      return 0;
    }
    case TypeKind::map: {
      if (ordering) {
        const auto x = entries_by_key(type, a), y = entries_by_key(other, b);
        pending.push_back({types::basic(TypeKind::int_), x.size(), y.size()});
        for (std::size_t i = std::min(x.size(), y.size()); i-- > 0;) {
          pending.push_back({type->args[1], x[i]->value, y[i]->value, 0, other->args[1]});
          pending.push_back({type->args[0], x[i]->key, y[i]->key, 0, other->args[0]});
        }
        return 0;
      }
      if (as<Map>(a)->live != as<Map>(b)->live) return 1;
      for (const MapEntry& entry : entries_of(a)) {
        if (entry.hash == 0) continue;
        const MapEntry* found = map_find_across(b, other->args[0], hash_across(entry, type->args[0], other->args[0]), type->args[0], entry.key);
        if (!found) return 1;
        pending.push_back({type->args[1], entry.value, found->value, 0, other->args[1]});
      }
      return 0;
    }
    case TypeKind::named:
      if (type->decl != other->decl) return compare_types(type, other);
      break;
    case TypeKind::record:
      if (!std::ranges::equal(type->names, other->names)) return compare_types(type, other);
      break;
    case TypeKind::tuple:
      if (type->args.size() != other->args.size()) return compare_types(type, other);
      break;
    default: return compare_types(type, other);
  }
  std::uint32_t first = 0, tag = 0;
  if (is_sum(type)) {
    if (field_slot(a, 0) != field_slot(b, 0)) return three_way(field_slot(a, 0), field_slot(b, 0));
    tag = static_cast<std::uint32_t>(field_slot(a, 0));
    first = 1;
  }
  const auto fields = field_types(type, tag), others = field_types(other, tag);
  for (auto i = static_cast<std::uint32_t>(fields.size()); i-- > 0;)
    pending.push_back({fields[i], field_slot(a, first + i), field_slot(b, first + i), 0, others[i]});
  return 0;
}

// The order of one pair, or 0 with the pairs of its parts pushed on `pending`, the first on top.
int step(Pair pair, bool ordering, std::vector<Pair>& pending) {
  if (pair.type_b && pair.type_b != pair.type) return step_across(pair, ordering, pending);
  auto [type, a, b, next, same] = pair;
  switch (type->kind) {
    case TypeKind::never:
    case TypeKind::none:
    case TypeKind::type_value:
    case TypeKind::space:
    case TypeKind::capability:
    case TypeKind::module:
    case TypeKind::variable: return 0;
    case TypeKind::boolean:
    case TypeKind::int_:
    case TypeKind::duration: return three_way(static_cast<std::int64_t>(a), static_cast<std::int64_t>(b));
    case TypeKind::float_:
      if (ordering) return data::compare_floats(float_of(a), float_of(b));
      return float_of(a) == float_of(b) ? 0 : 1;
    case TypeKind::string:
    case TypeKind::bytes: return a == b ? 0 : compare_texts(text_of(a), text_of(b));
    case TypeKind::any:
    case TypeKind::union_: {
      if (!a || !b) return three_way(a != 0, b != 0);
      const Box* x = as<Box>(a);
      const Box* y = as<Box>(b);
      if (x->type_id != y->type_id || (ordering && (is_outlier(a) || is_outlier(b)))) return step_across({type, a, b, 0, type}, ordering, pending);
      if (!ordering && are_different_labels(a, b)) return 1;
      pending.push_back({types::by_id(static_cast<std::uint32_t>(x->type_id)), x->value, y->value});
      return 0;
    }
    case TypeKind::list: {
      if (a == b && ordering) return 0;
      std::uint64_t in_a = list_count(a), in_b = list_count(b);
      if (!ordering && in_a != in_b) return 1;
      if (key_kind(type->args[0]) != KeyKind::structural) {      // their steps push nothing
        const std::uint64_t both = std::min(in_a, in_b);
        note_work(both * sizeof(Slot));
        for (; next < both; ++next) {
          if (next % scalars_between_looks == 0) [[unlikely]] cancellation_point();
          if (int order = step({type->args[0], list_at(a, next), list_at(b, next)}, ordering, pending)) return order;
        }
        return three_way(in_a, in_b);
      }
      if (next >= in_a || next >= in_b) return three_way(in_a, in_b);
      pending.push_back({type, a, b, next + 1});
      pending.push_back({type->args[0], list_at(a, next), list_at(b, next)});
      return 0;
    }
    case TypeKind::map: {
      if (!ordering) return is_map_pair_equal(type, a, b, pending) ? 0 : 1;
      auto x = entries_by_key(type, a), y = entries_by_key(type, b);
      std::size_t both = std::min(x.size(), y.size());
      for (std::size_t i = 0; i < both; ++i) {      // keys first: an early difference in keys hides later values
        if (int order = compare(type->args[0], x[i]->key, y[i]->key)) {
          for (std::size_t j = i; j-- > 0;) pending.push_back({type->args[1], x[j]->value, y[j]->value});
          // The values before the differing key decide first; then the keys do.
          pending.insert(pending.end() - static_cast<std::ptrdiff_t>(i),
                         {type->args[0], x[i]->key, y[i]->key});
          return i ? 0 : order;
        }
      }
      if (x.size() != y.size())
        pending.push_back({types::basic(TypeKind::int_), x.size(), y.size()});
      for (std::size_t j = both; j-- > 0;) pending.push_back({type->args[1], x[j]->value, y[j]->value});
      return 0;
    }
    case TypeKind::range:
    case TypeKind::tuple:
    case TypeKind::record:
    case TypeKind::named: {
      if (a == b && ordering) return 0;
      std::uint32_t first = 0, tag = 0;
      if (is_sum(type)) {
        std::uint64_t tag_a = field_slot(a, 0), tag_b = field_slot(b, 0);
        if (tag_a != tag_b) return three_way(tag_a, tag_b);
        tag = static_cast<std::uint32_t>(tag_a);
        first = 1;
      }
      auto fields = compared_fields(type, tag);
      for (auto i = static_cast<std::uint32_t>(fields.size()); i-- > 0;)
        pending.push_back({fields[i], field_slot(a, first + i), field_slot(b, first + i)});
      return 0;
    }
    case TypeKind::fn: return three_way(a, b);
    case TypeKind::sender:
    case TypeKind::receiver:
    case TypeKind::fibril:
    case TypeKind::opaque:
    case TypeKind::stream:
    case TypeKind::secret:
    case TypeKind::sandbox: {
      const Handle* x = as<Handle>(a);
      const Handle* y = as<Handle>(b);
      if (x->object == y->object) return three_way(x->word, y->word);
      int order = three_way(x->object->identity(), y->object->identity());
      return order ? order : three_way(x->object, y->object);
    }
  }
  return 0;
}

// What looking at a pair is worth, in bytes.
constexpr std::size_t pair_bytes = 64;

bool is_record(const Type* type) { return type->kind == TypeKind::tuple || type->kind == TypeKind::record || (type->kind == TypeKind::named && !is_sum(type)); }

// Keys are mostly numbers, texts and a few records of such, which need no list of what is pending.
constexpr int small_parts = 16, is_not_small = 2;

int small_order(const Type* type, Slot a, Slot b, bool ordering, int& parts_left) {
  if (is_boxed(type)) {
    if (!a || !b || as<Box>(a)->type_id != as<Box>(b)->type_id) return is_not_small;
    if (!ordering && are_different_labels(a, b)) return 1;
    if (ordering && (is_outlier(a) || is_outlier(b))) return is_not_small;
    type = held(a).type, a = as<Box>(a)->value, b = as<Box>(b)->value;
  }
  if (type->kind == TypeKind::int_ || type->kind == TypeKind::duration) return three_way(static_cast<std::int64_t>(a), static_cast<std::int64_t>(b));
  if (type->kind == TypeKind::float_) return ordering ? data::compare_floats(float_of(a), float_of(b)) : float_of(a) != float_of(b);
  if (type->kind == TypeKind::string) return a == b ? 0 : three_way(compare_texts(text_of(a), text_of(b)), 0);
  if (!is_record(type) || --parts_left < 0) return is_not_small;
  for (std::uint32_t i = 0; const Type* field : compared_fields(type, 0)) {
    const Slot x = field_slot(a, i), y = field_slot(b, i);
    if (const int order = field->kind == TypeKind::int_ && x == y ? 0 : small_order(field, x, y, ordering, parts_left)) return order;
    ++i;
  }
  return 0;
}

void mix_into(std::uint64_t& hash, std::uint64_t word) { hash = (hash ^ hash_scalar(word)) * 0x9fb21c651e98df25u + (hash >> 31); }

// As hash_value; false: it is not small.
bool mix_small(std::uint64_t& hash, Held x, int& parts_left) {
  if (x.type->kind == TypeKind::string) {
    Slot bits = 0;
    mix_into(hash, number_bits(text_of(x.value), bits) ? bits : hash_text(text_of(x.value)));
  } else if (key_kind(x.type) == KeyKind::scalar) {
    mix_into(hash, x.type->kind == TypeKind::float_ ? hashed_bits(float_of(x.value)) : x.value);
  } else {
    if (!is_record(x.type) || --parts_left < 0) return false;
    for (std::uint32_t i = 0; const Type* field : compared_fields(x.type, 0))
      if (!mix_small(hash, held(field, field_slot(x.value, i++)), parts_left)) return false;
  }
  return true;
}

int compare_deeply(const Pair& first, bool ordering) {
  int parts_left = small_parts;
  if (const int order = first.type_b ? is_not_small : small_order(first.type, first.a, first.b, ordering, parts_left); order != is_not_small) return order;
  Pair pair = first;
  std::vector<Pair> pending;
  if (int order = step(pair, ordering, pending)) return order;
  while (!pending.empty()) {
    note_cancellable_work(pair_bytes);
    pair = pending.back();
    pending.pop_back();
    if (int order = step(pair, ordering, pending)) return order;
  }
  return 0;
}

}  // namespace

std::string order_text(const Type* type) {
  switch (type->kind) {
    case TypeKind::float_: return "Int";
    case TypeKind::tuple: return "(" + std::string(type->args.size(), ',') + ")";
    case TypeKind::record: {
      std::string text = "{";
      for (const std::string_view name : type->names) (text += name) += ',';
      text.back() = '}';
      return text;
    }
    case TypeKind::list:
    case TypeKind::map:
    case TypeKind::named: {
      const std::string text = types::show(type);
      return text.substr(0, text.find('['));
    }
    default: return types::show(type);
  }
}

std::span<const Type* const> field_types(const Type* type, std::uint32_t tag) {
  if (type->kind == TypeKind::range) {
    static const Type* const ints[] = {types::basic(TypeKind::int_), types::basic(TypeKind::int_)};
    return ints;
  }
  if (type->kind != TypeKind::named) return type->args;
  ENSURE(tag < type->constructors.size(), tag, type->constructors.size());
  return type->constructors[tag].types;
}

std::span<const Type* const> compared_fields(const Type* type, std::uint32_t tag) {
  const auto fields = field_types(type, tag);
  return fields.size() == 2 && fields[0]->kind == TypeKind::duration && data::is_time(type) ? fields.first(1) : fields;
}

bool equal(const Type* type, Slot a, Slot b) {
  // Texts and numbers in boxes, the keys of rows whose types are not known, need no list of pairs.
  while (type->kind == TypeKind::any || type->kind == TypeKind::union_) {
    if (!a || !b || as<Box>(a)->type_id != as<Box>(b)->type_id) {
      const Held x = held(type, a), y = held(type, b);
      if (x.type != y.type && is_number(x.type) && is_number(y.type)) return compare_mixed(x, y) == 0 && !are_different_labels(a, b);
      return compare_deeply({type, a, b}, false) == 0;
    }
    if (are_different_labels(a, b)) [[unlikely]] return false;
    // Keys are nearly always of one type, which is looked up once.
    type = types::by_id(static_cast<std::uint32_t>(as<Box>(a)->type_id));
    a = as<Box>(a)->value;
    b = as<Box>(b)->value;
  }
  if (type->kind == TypeKind::int_ || type->kind == TypeKind::boolean) return a == b;
  if (type->kind == TypeKind::string || type->kind == TypeKind::bytes) {
    if (a == b) return true;
    const std::string_view x = text_of(a), y = text_of(b);
    if (x.size() != y.size()) return false;
    note_work(x.size());
    return x == y;
  }
  return compare_deeply({type, a, b}, false) == 0;
}

bool equal(const Type* type_a, Slot a, const Type* type_b, Slot b) { return compare_deeply({type_a, a, b, 0, type_b}, false) == 0; }

bool is_same_key(const Type* type, Slot a, Slot b) { return equal(type, a, b) || (!equal(type, b, b) && compare(type, a, b) == 0); }

int compare(const Type* type, Slot a, Slot b) {
  if (type->kind == TypeKind::string || type->kind == TypeKind::bytes) return compare_texts(text_of(a), text_of(b));
  return compare_deeply({type, a, b}, true);
}

std::uint64_t hash_text(std::string_view text) {
  if (ShortText::fits(text.size())) return ShortText::of(text).hash();
  note_work(text.size());
  return XXH3_64bits(text.data(), text.size()) | 3;
}

std::uint64_t hash_value(const Type* boxed_type, Slot boxed) {
  // A value has the same hash in a box and out of it, as it may be equal to one that is in another.
  const auto [type, plain] = held(boxed_type, boxed);
  Slot value = plain;
  switch (key_kind(type)) {
    case KeyKind::scalar:
      if (type->kind == TypeKind::float_) value = hashed_bits(float_of(value));
      return hash_scalar(value);
    case KeyKind::text: return type->kind == TypeKind::string && is_boxed(boxed_type) ? hash_text_in_any(text_of(value)) : hash_text(text_of(value));
    case KeyKind::structural: break;
  }
  struct Part {
    const Type* type;
    Slot value;
    std::uint64_t next = 0;
  };
  std::uint64_t hash = 0x2545f4914f6cdd1du;
  int parts_left = small_parts;
  if (std::uint64_t small = hash; mix_small(small, {type, value}, parts_left)) return small | 1;
  auto mix = [&](std::uint64_t word) { mix_into(hash, word); };
  std::vector<Part> pending{{type, value}};
  while (!pending.empty()) {
    Part part = pending.back();
    pending.pop_back();
    note_cancellable_work(pair_bytes);
    const Type* t = part.type;
    switch (t->kind) {
      case TypeKind::string: {
        Slot bits = 0;
        mix(number_bits(text_of(part.value), bits) ? bits : hash_text(text_of(part.value)));
        break;
      }
      case TypeKind::bytes: mix(hash_text(text_of(part.value))); break;
      case TypeKind::float_: mix(hashed_bits(float_of(part.value))); break;
      case TypeKind::any:
      case TypeKind::union_:
        pending.push_back({held(t, part.value).type, held(t, part.value).value});
        break;
      case TypeKind::list:
        if (part.next == 0) mix(list_count(part.value));
        if (part.next < list_count(part.value)) {
          pending.push_back({t, part.value, part.next + 1});
          pending.push_back({t->args[0], list_at(part.value, part.next)});
        }
        break;
      case TypeKind::range:
      case TypeKind::tuple:
      case TypeKind::record:
      case TypeKind::named: {
        std::uint32_t first = 0, tag = 0;
        if (is_sum(t)) {
          tag = static_cast<std::uint32_t>(field_slot(part.value, 0));
          first = 1;
          mix(tag);
        }
        auto fields = compared_fields(t, tag);
        for (auto i = static_cast<std::uint32_t>(fields.size()); i-- > 0;)
          pending.push_back({fields[i], field_slot(part.value, first + i)});
        break;
      }
      case TypeKind::sender:
      case TypeKind::receiver:
      case TypeKind::fibril:
      case TypeKind::opaque:
      case TypeKind::stream:
      case TypeKind::secret:
      case TypeKind::sandbox: mix(as<Handle>(part.value)->object->identity()); break;
      case TypeKind::map: mix(as<Map>(part.value)->live); break;
      case TypeKind::fn: mix(2); break;
      default: mix(part.value); break;
    }
  }
  return hash | 1;
}

KeyKind key_kind(const Type* type) {
  switch (type->kind) {
    case TypeKind::string:
    case TypeKind::bytes: return KeyKind::text;
    case TypeKind::none:
    case TypeKind::boolean:
    case TypeKind::int_:
    case TypeKind::float_:
    case TypeKind::duration:
    case TypeKind::type_value: return KeyKind::scalar;
    default: return KeyKind::structural;
  }
}

}  // namespace m31::vm
