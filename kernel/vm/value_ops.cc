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
#include "kernel/vm/key_rules.h"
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

// What a comparison asks. The first two only tell zero from other results.
enum class Asked : std::uint8_t { equality, same_key, plain_order, nulls_last, nulls_first };

// Returns nothing unless one of the rules for cells decides.
[[gnu::noinline]] std::optional<int> compare_by_rules(Unboxed a, Unboxed b, Asked asked) {
  if (asked > Asked::plain_order)
    if (const auto order = compare_ranked(a, b, asked == Asked::nulls_last ? KeyOrder::nulls_last : KeyOrder::nulls_first)) return order;
  if (asked >= Asked::plain_order)
    return is_ordered_by_value(a.box) || is_ordered_by_value(b.box) ? compare_outliers(a, b) : std::nullopt;
  if (asked == Asked::same_key && is_null(a) && is_null(b)) return 0;
  if (a.type->kind == TypeKind::string) std::swap(a, b);
  if (b.type->kind == TypeKind::string && a.type != b.type) return !equals_string(a, b, asked == Asked::same_key);
  const std::optional<bool> are_equal = are_equal_by_digits(a, b);
  return are_equal ? std::optional<int>(!*are_equal) : std::nullopt;
}

// If two boxes hold the same type, no rule applies unless one of them is missing, keeps its text, or is an outlier.
bool may_need_rules(Slot a, Slot b) {
  constexpr std::uint64_t bits = (data::missing_cell | data::doubtful_cell) & ~data::plain_cell;
  static_assert((data::kept_text & bits) != 0 && (data::outlier_cell & bits) != 0);
  return ((object(a)->header | object(b)->header) & bits << 16) != 0;
}

std::uint64_t hash_text_in_any(std::string_view text) {
  const std::optional<Slot> bits = has_own_hash(text) ? std::nullopt : hashed_bits_of_text(text);
  return bits ? hash_scalar(*bits) : hash_text(text);
}
Slot hashed_bits_of_string(Slot string) {
  const std::string_view text = text_of(string);
  const std::optional<Slot> bits = has_own_hash(text) ? std::nullopt : hashed_bits_of_text(text);
  return bits ? *bits : hash_text(text);
}

// A key's hash in a map with keys of another type: only Strings are not hashed as the number that they may equal.
std::uint64_t hash_across(const MapEntry& entry, const Type* from, const Type* to) {
  const Held key = held(from, entry.key);
  const bool is_text = key.type->kind == TypeKind::string;
  if (to->kind != TypeKind::string) return is_text ? hash_text_in_any(text_of(key.value)) : entry.hash;
  if (is_text) return hash_text(text_of(key.value));
  const Slot box = unboxed(from, entry.key).box;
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

// Maps are ordered as the lists of their entries, sorted by key.
int push_entries(Held a, Held b, std::vector<Pair>& pending) {
  const auto x = entries_by_key(a.type, a.value), y = entries_by_key(b.type, b.value);
  pending.push_back({types::basic(TypeKind::int_), x.size(), y.size()});
  for (std::size_t i = std::min(x.size(), y.size()); i-- > 0;) {
    pending.push_back({a.type->args[1], x[i]->value, y[i]->value, 0, b.type->args[1]});
    pending.push_back({a.type->args[0], x[i]->key, y[i]->key, 0, b.type->args[0]});
  }
  return 0;
}

int compare_types(const Type* a, const Type* b) {
  const int order = compare_texts(order_text(a), order_text(b));
  return order ? order : three_way(a->id, b->id);
}

// The order of values of two types: what JSON calls a list of numbers is a List[Any] here, and equals the List[Int] that holds the same. As
// `step`: 0 with the pairs of their parts pushed on `pending`.
int step_across(Pair pair, Asked asked, std::vector<Pair>& pending) {
  const bool ordering = asked >= Asked::plain_order;
  if (const auto order = compare_by_rules(unboxed(pair.type, pair.a), unboxed(pair.type_b, pair.b), asked)) return *order;
  const auto [type, a] = held(pair.type, pair.a);
  const auto [other, b] = held(pair.type_b, pair.b);
  if (type == other) {
    pending.push_back({type, a, b});
    return 0;
  }
  if (is_number(type) && is_number(other)) return compare_int_with_float({type, a}, {other, b});
  if (type->kind == TypeKind::none || other->kind == TypeKind::none) return type->kind == TypeKind::none ? -1 : 1;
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
      if (ordering) return push_entries({type, a}, {other, b}, pending);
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
int step(Pair pair, Asked asked, std::vector<Pair>& pending) {
  const bool ordering = asked >= Asked::plain_order;
  if (pair.type_b && pair.type_b != pair.type) return step_across(pair, asked, pending);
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
      if (asked != Asked::equality) return data::compare_floats(float_of(a), float_of(b));
      return float_of(a) == float_of(b) ? 0 : 1;
    case TypeKind::string:
    case TypeKind::bytes: return a == b ? 0 : compare_texts(text_of(a), text_of(b));
    case TypeKind::any:
    case TypeKind::union_: return step_across({type, a, b, 0, type}, asked, pending);
    case TypeKind::list: {
      if (a == b && ordering) return 0;
      std::uint64_t in_a = list_count(a), in_b = list_count(b);
      if (!ordering && in_a != in_b) return 1;
      if (key_kind(type->args[0]) != KeyKind::structural) {      // their steps push nothing
        const std::uint64_t both = std::min(in_a, in_b);
        note_work(both * sizeof(Slot));
        for (; next < both; ++next) {
          if (next % scalars_between_looks == 0) [[unlikely]] cancellation_point();
          if (int order = step({type->args[0], list_at(a, next), list_at(b, next)}, asked, pending)) return order;
        }
        return three_way(in_a, in_b);
      }
      if (next >= in_a || next >= in_b) return three_way(in_a, in_b);
      pending.push_back({type, a, b, next + 1});
      pending.push_back({type->args[0], list_at(a, next), list_at(b, next)});
      return 0;
    }
    case TypeKind::map: return ordering ? push_entries({type, a}, {type, b}, pending) : !is_map_pair_equal(type, a, b, pending);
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

int small_order(const Type* type, Slot a, Slot b, Asked asked, int& parts_left) {
  if (is_boxed(type)) {
    if (!a || !b || as<Box>(a)->type_id != as<Box>(b)->type_id) return is_not_small;
    if (may_need_rules(a, b) || (asked >= Asked::plain_order && (is_numeral(a) || is_numeral(b)))) [[unlikely]]
      if (const auto order = compare_by_rules({held(a), a}, {held(b), b}, asked)) return three_way(*order, 0);
    type = held(a).type, a = as<Box>(a)->value, b = as<Box>(b)->value;
  }
  if (type->kind == TypeKind::int_ || type->kind == TypeKind::duration) return three_way(static_cast<std::int64_t>(a), static_cast<std::int64_t>(b));
  if (type->kind == TypeKind::float_) return asked != Asked::equality ? data::compare_floats(float_of(a), float_of(b)) : float_of(a) != float_of(b);
  if (type->kind == TypeKind::string) return a == b ? 0 : three_way(compare_texts(text_of(a), text_of(b)), 0);
  if (!is_record(type) || --parts_left < 0) return is_not_small;
  for (std::uint32_t i = 0; const Type* field : compared_fields(type, 0)) {
    const Slot x = field_slot(a, i), y = field_slot(b, i);
    if (const int order = field->kind == TypeKind::int_ && x == y ? 0 : small_order(field, x, y, asked, parts_left)) return order;
    ++i;
  }
  return 0;
}

void mix_into(std::uint64_t& hash, std::uint64_t word) { hash = (hash ^ hash_scalar(word)) * 0x9fb21c651e98df25u + (hash >> 31); }

// As hash_value; false: it is not small.
bool mix_small(std::uint64_t& hash, Unboxed x, int& parts_left) {
  if (x.type->kind == TypeKind::string) {
    mix_into(hash, hashed_bits_of_string(x.value));
  } else if (key_kind(x.type) == KeyKind::scalar) {
    mix_into(hash, x.type->kind == TypeKind::int_ ? x.value : hashed_bits_of_scalar(x));
  } else {
    if (!is_record(x.type) || --parts_left < 0) return false;
    for (std::uint32_t i = 0; const Type* field : compared_fields(x.type, 0))
      if (!mix_small(hash, unboxed(field, field_slot(x.value, i++)), parts_left)) return false;
  }
  return true;
}

int compare_deeply(const Pair& first, Asked asked) {
  int parts_left = small_parts;
  if (const int order = first.type_b ? is_not_small : small_order(first.type, first.a, first.b, asked, parts_left); order != is_not_small) return order;
  Pair pair = first;
  std::vector<Pair> pending;
  if (int order = step(pair, asked, pending)) return order;
  while (!pending.empty()) {
    note_cancellable_work(pair_bytes);
    pair = pending.back();
    pending.pop_back();
    if (int order = step(pair, asked, pending)) return order;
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

[[gnu::always_inline]] static inline bool are_alike(const Type* type, Slot a, Slot b, Asked asked) {
  // Texts and numbers in boxes, the keys of rows whose types are not known, need no list of pairs.
  while (type->kind == TypeKind::any || type->kind == TypeKind::union_) {
    if (!a || !b || may_need_rules(a, b)) [[unlikely]] return compare_deeply({type, a, b}, asked) == 0;
    if (as<Box>(a)->type_id != as<Box>(b)->type_id) {
      const Held x = held(a), y = held(b);
      return (is_number(x.type) && is_number(y.type) ? compare_int_with_float(x, y) : compare_deeply({type, a, b}, asked)) == 0;
    }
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
  return compare_deeply({type, a, b}, asked) == 0;
}

bool equal(const Type* type, Slot a, Slot b) { return are_alike(type, a, b, Asked::equality); }

bool equal(const Type* type_a, Slot a, const Type* type_b, Slot b) { return compare_deeply({type_a, a, b, 0, type_b}, Asked::equality) == 0; }

// Only a whole key is also looked up in its other form (find_in_other_form).
static bool is_other_form(Unboxed a, Unboxed b) {
  if (a.type->kind == TypeKind::string) std::swap(a, b);
  return b.type->kind == TypeKind::string && has_text_form(a.type) && equals_text(a, b);
}

bool is_same_key(const Type* type, Slot a, Slot b) {
  if (are_alike(type, a, b, Asked::same_key)) return true;
  return is_boxed(type) && a && b && as<Box>(a)->type_id != as<Box>(b)->type_id && is_other_form({held(a), a}, {held(b), b});
}

bool is_same_key(const Type* type_a, Slot a, const Type* type_b, Slot b) {
  if (type_a == type_b) return is_same_key(type_a, a, b);
  return compare_deeply({type_a, a, b, 0, type_b}, Asked::same_key) == 0 || is_other_form(unboxed(type_a, a), unboxed(type_b, b));
}

int compare(const Type* type, Slot a, Slot b) {
  if (type->kind == TypeKind::string || type->kind == TypeKind::bytes) return compare_texts(text_of(a), text_of(b));
  return compare_deeply({type, a, b}, Asked::plain_order);
}

int compare_keys(const Type* type, Slot a, Slot b, KeyOrder order) {
  if (order == KeyOrder::plain) return compare(type, a, b);
  return compare_deeply({type, a, b}, order == KeyOrder::nulls_last ? Asked::nulls_last : Asked::nulls_first);
}

std::uint64_t hash_text(std::string_view text) {
  if (ShortText::fits(text.size())) return ShortText::of(text).hash();
  note_work(text.size());
  return XXH3_64bits(text.data(), text.size()) | 3;
}

std::uint64_t hash_value(const Type* boxed_type, Slot boxed) {
  // A value has the same hash in a box and out of it, as it may be equal to one that is in another.
  const Unboxed whole = unboxed(boxed_type, boxed);
  const auto [type, value] = Held(whole);
  switch (key_kind(type)) {
    case KeyKind::scalar: return hash_scalar(hashed_bits_of_scalar(whole));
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
  if (std::uint64_t small = hash; mix_small(small, whole, parts_left)) return small | 1;
  auto mix = [&](std::uint64_t word) { mix_into(hash, word); };
  std::vector<Part> pending{{type, value}};
  while (!pending.empty()) {
    Part part = pending.back();
    pending.pop_back();
    note_cancellable_work(pair_bytes);
    const Unboxed x = unboxed(part.type, part.value);
    const Type* t = x.type;
    part.value = x.value;
    switch (t->kind) {
      case TypeKind::string: mix(hashed_bits_of_string(part.value)); break;
      case TypeKind::bytes: mix(hash_text(text_of(part.value))); break;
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
      default: mix(hashed_bits_of_scalar(x)); break;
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
