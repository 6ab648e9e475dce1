#include "kernel/vm/fast_paths.h"

#include "kernel/code/call_site.h"
#include "kernel/code/opcodes.h"
#include "kernel/types/any_operator.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/held.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/map_probe.h"

namespace m31::vm {
namespace {

template <code::Op op>
[[gnu::always_inline]] inline std::int64_t use_entry(MapEntry* entry, Slot& result, Slot map, Slot value) {
  if (op == code::Op::map_has) {
    result = entry != nullptr;
    return 2;
  }
  if (!entry) return op == code::Op::map_find ? 2 : 0;
  if ((op == code::Op::own_entry || op == code::Op::map_set) && object(map)->shared()) return 0;
  if (op == code::Op::own_entry && object(entry->value)->shared()) return 0;
  op == code::Op::map_set ? entry->value = value : result = entry->value;
  return op == code::Op::map_find ? 3 : 2;
}

// So `m[k] = m.get(k, 0) + 1` and its like hash their key once.
[[gnu::always_inline]] inline MapEntry* remember(Stepper& stepper, Slot map, Slot key, MapEntry* entry) {
  stepper.found_key = key;
  stepper.found_map = map;
  return stepper.found = entry;
}

// Apart, so that the path of exact keys saves no registers.
template <code::Op op>
[[gnu::noinline]] std::int64_t with_longer_key(Stepper& stepper, Slot& result, Slot map, Slot key, Slot value) {
  if (!ShortText::is_one(key)) return 0;
  return use_entry<op>(remember(stepper, map, key, probe::find_short(map, ShortText::of(key))), result, map, value);
}

template <code::Op op>
std::int64_t fast_map(Stepper& stepper, Slot& a, Slot b, Slot c, Slot) noexcept {
  const auto [map, key] = op == code::Op::map_set ? std::pair(a, b) : std::pair(b, c);
  if (stepper.found_key == key && stepper.found_map == map) return use_entry<op>(stepper.found, a, map, c);
  if (!ShortText::is_exact_one(key)) return with_longer_key<op>(stepper, a, map, key, c);
  MapEntry* const entry = probe::find(map, ShortText::exact_hash(key), [](Slot) { return true; });
  return use_entry<op>(remember(stepper, map, key, entry), a, map, c);
}

bool has_room_for_short_text(const Heap& heap) { return has_room(heap, sizeof(Str) + ShortText::bytes_max); }

std::int64_t fast_slice(Stepper& stepper, Slot& result, Slot string, Slot from, Slot to) noexcept {
  Heap& heap = stepper.fibril->heap;
  const std::string_view text = text_of(string);
  if (!(object(string)->header & flag_ascii) || from > text.size() || from + ShortText::bytes_max > text.size() ||
      !ShortText::fits(to - from) || !has_room_for_short_text(heap))
    return 0;
  result = ShortText::at(&text[from], to - from).make(heap, flag_ascii);
  return 1;
}

template <char first>
[[gnu::noinline]] std::int64_t copy_with_case_flipped(Heap& heap, Slot& result, Slot string) {
  if (!ShortText::is_one(string) || !has_room_for_short_text(heap)) return 0;
  result = ShortText::of(string).with_case_flipped(first).make(heap, flag_ascii);
  return 1;
}

template <char first>
std::int64_t fast_change_case(Stepper& stepper, Slot& result, Slot string, Slot, Slot) noexcept {
  if (!(object(string)->header & flag_ascii)) return 0;
  if (!ShortText::is_exact_one(string) ||
      ShortText::letters_in(words::load64(as<Str>(string)->bytes), first) << (64 - 8 * object(string)->high()) != 0)
    return copy_with_case_flipped<first>(stepper.fibril->heap, result, string);
  result = string;
  return 1;
}

std::int64_t fast_parse_int(Stepper&, Slot& result, Slot string, Slot, Slot) noexcept {
  if (!ShortText::is_one(string)) return 0;
  std::uint64_t number = 0;
  for (const unsigned char digit : text_of(string)) {
    if (digit < '0' || digit > '9') return 0;
    number = 10 * number + (digit - '0');
  }
  result = number;
  return 1;
}

template <std::uint64_t flags>
std::int64_t fast_empty_list(Stepper& stepper, Slot& result, Slot, Slot, Slot) noexcept {
  Heap& heap = stepper.fibril->heap;
  static_assert(sizeof(List) <= sizeof(Str) + ShortText::bytes_max);
  if (!has_room_for_short_text(heap)) return 0;
  auto* const list = static_cast<List*>(allocate(heap, sizeof(List)));
  list->header = header_of(ObjectKind::list, flags);
  list->count = list->items = 0;
  result = slot_of(list);
  return 1;
}

// Each loop over the pieces of a text asks once more at its end.
std::int64_t fast_no_more_pieces(Stepper&, Slot& result, Slot text, Slot at, Slot) noexcept {
  if (at < text_of(text).size()) return 0;
  result = false;
  return 1;
}

// This says where a record type has an Any of this name. The id of a type is never used again.
struct FieldPlace {
  ShortText name{};
  std::uint32_t type_id = 0, index = 0;
};

// Each use of a field has its own constant for the name, so the address of that finds where the field was last time.
[[gnu::always_inline]] inline FieldPlace& last_place_of(Slot name) {
  static thread_local constinit FieldPlace places[128];
  return places[name * 0x9e3779b97f4a7c15 >> 57];
}

[[gnu::noinline]] std::int64_t search_field(Slot& result, Slot row, Slot name) {
  const Held x = held(row);
  if (x.type->kind == types::TypeKind::map && x.type->args[0]->kind == types::TypeKind::string &&
      is_boxed(x.type->args[1])) {
    const MapEntry* const entry = map_find_text(x.value, text_of(name));
    if (entry) result = entry->value;
    return entry != nullptr;
  }
  if (x.type->kind != types::TypeKind::record) return 0;
  const auto index =
      static_cast<std::uint32_t>(std::ranges::find(x.type->names, text_of(name)) - x.type->names.begin());
  if (index >= x.type->args.size() || !is_boxed(x.type->args[index])) return 0;
  const Slot& field = field_slot(x.value, index);
  if (ShortText::is_one(name))
    last_place_of(name) = {ShortText::of(name), x.type->id,
                           static_cast<std::uint32_t>(&field - as<Fixed>(x.value)->slots)};
  result = field;
  return 1;
}

// Reads a field of a table's row or of a JSON object. Their fields are already boxed.
std::int64_t fast_field(Stepper&, Slot& result, Slot row, Slot name, Slot) noexcept {
  const FieldPlace& place = last_place_of(name);
  if (!row || as<Box>(row)->type_id != place.type_id || !ShortText::is_one(name) || ShortText::of(name) != place.name)
    return search_field(result, row, name);
  result = as<Fixed>(as<Box>(row)->value)->slots[place.index];
  return 1;
}

// Returns whether it is a Float, or an Int that a Float holds exactly.
bool read_as_float(Held x, double& number) {
  constexpr Slot exact_max = Slot{1} << 53;
  const bool is_float = x.type->kind == types::TypeKind::float_;
  number = is_float ? float_of(x.value) : static_cast<double>(static_cast<std::int64_t>(x.value));
  return is_float || (x.type->kind == types::TypeKind::int_ && x.value + exact_max <= 2 * exact_max);
}

bool compute_ints(char op, Slot a, Slot b, Slot& value) {
  const auto x = static_cast<std::int64_t>(a), y = static_cast<std::int64_t>(b);
  auto* const to = reinterpret_cast<std::int64_t*>(&value);
  return !(op == '+'   ? __builtin_add_overflow(x, y, to)
           : op == '-' ? __builtin_sub_overflow(x, y, to)
                       : __builtin_mul_overflow(x, y, to));
}

// This has the comparisons of numbers and of strings in Anys, and `+`, `-` and `*` of numbers.
std::int64_t fast_binary(Stepper& stepper, Slot& result, Slot name, Slot left, Slot right) noexcept {
  using types::TypeKind;
  const std::string_view op = core::without_columns(text_of(name));
  const Held a = held(left), b = held(right);
  double x = 0, y = 0;
  const bool are_numbers = read_as_float(a, x) && read_as_float(b, y);
  TypeKind kind = TypeKind::boolean;
  Slot value = 0;
  if (op[0] == '<' || op[0] == '>') {
    if (!are_numbers) {
      if (a.type->kind != TypeKind::string || b.type != a.type || !ShortText::is_one(a.value) ||
          (cell_format(left) | cell_format(right)) > data::plain_cell)
        return 0;
      x = text_of(a.value).compare(text_of(b.value));
      y = 0;
    }
    value = (op[0] == '<' ? x < y : x > y) || (op.size() > 1 && x == y);
  } else if (!are_numbers || op.size() > 1 || (op[0] != '+' && op[0] != '-' && op[0] != '*')) {
    return 0;
  } else if (a.type == b.type && a.type->kind == TypeKind::int_) {
    if (!compute_ints(op[0], a.value, b.value, value)) return 0;
    kind = TypeKind::int_;
  } else {
    if (loses_cents(left) || loses_cents(right)) return 0;
    value = slot_of_float(op[0] == '*' ? x * y : op[0] == '+' ? x + y : x - y);
    kind = TypeKind::float_;
  }
  Heap& heap = stepper.fibril->heap;
  static_assert(sizeof(Box) <= sizeof(Str) + ShortText::bytes_max);
  if (!has_room_for_short_text(heap)) return 0;
  auto* const box = static_cast<Box*>(allocate(heap, sizeof(Box)));
  *box = {{header_of(ObjectKind::box, 0)}, types::basic(kind)->id, value};
  result = slot_of(box);
  return 1;
}

template <types::TypeKind kind>
std::int64_t fast_cast(Stepper&, Slot& result, Slot boxed, Slot, Slot) noexcept {
  if (!boxed || as<Box>(boxed)->type_id != types::basic(kind)->id) return 0;
  result = as<Box>(boxed)->value;
  return 1;
}

bool is_same_short_text(Slot a, Slot b) {
  return object(a)->high() == object(b)->high() && ShortText::of(a) == ShortText::of(b);
}

// This compares two Anys that both hold an Int or a short string. A number that keeps its text may be a label.
template <bool if_equal>
std::int64_t fast_equal_cells(Stepper&, Slot& result, Slot left, Slot right, Slot) noexcept {
  const Held a = held(left), b = held(right);
  if (a.type != b.type || data::keeps_text(cell_format(left)) || data::keeps_text(cell_format(right))) return 0;
  const bool are_texts =
      a.type->kind == types::TypeKind::string && ShortText::is_one(a.value) && ShortText::is_one(b.value);
  if (!are_texts && a.type->kind != types::TypeKind::int_) return 0;
  result = (are_texts ? is_same_short_text(a.value, b.value) : a.value == b.value) == if_equal;
  return 2;
}

// This is `x in ["a", "b"]`, or the same with Ints.
template <bool has_strings>
std::int64_t fast_contains(Stepper&, Slot& result, Slot list, Slot wanted, Slot) noexcept {
  constexpr std::size_t items_max = 32;
  if (list_count(list) > items_max || (has_strings && !ShortText::is_one(wanted))) return 0;
  const ShortText text = has_strings ? ShortText::of(wanted) : ShortText();
  bool is_found = false;
  for (std::size_t i = 0; i < list_count(list); ++i) {
    const Slot item = list_at(list, i);
    is_found |= !has_strings              ? item == wanted
                : ShortText::is_one(item) ? ShortText::of(item) == text
                                          : text_of(item) == text_of(wanted);
  }
  result = is_found;
  return 1;
}

template <types::TypeKind kind>
std::int64_t fast_contains_cell(Stepper& stepper, Slot& result, Slot list, Slot cell, Slot) noexcept {
  if (!cell || as<Box>(cell)->type_id != types::basic(kind)->id) return 0;
  return fast_contains<kind == types::TypeKind::string>(stepper, result, list, as<Box>(cell)->value, 0);
}

std::int64_t fast_is_none(Stepper&, Slot& result, Slot boxed, Slot, Slot) noexcept {
  if (is_missing_cell(boxed)) return 0;
  result = boxed == 0;
  return 1;
}

FastPath fast_path_by_type(const code::FnCode& code, const code::Instruction* at) {
  using types::TypeKind;
  const auto op = static_cast<code::Op>(at->op);
  if ((op == code::Op::equal || op == code::Op::not_equal) &&
      is_boxed(code.types[at[1].b | std::uint32_t{at[1].c} << 16]))
    return op == code::Op::equal ? fast_equal_cells<true> : fast_equal_cells<false>;
  // Machine code reads the third operand of a cast as if it were a register.
  if (op == code::Op::cast && at->c < code.register_count) {
    const TypeKind kind = code.types[at->c]->kind;
    if (kind == TypeKind::boolean) return fast_cast<TypeKind::boolean>;
    if (kind == TypeKind::int_) return fast_cast<TypeKind::int_>;
    return kind == TypeKind::string ? fast_cast<TypeKind::string> : nullptr;
  }
  if (op != code::Op::native) return nullptr;
  const code::FnCode::CallSite& site = code.call_sites[at->b];
  if ((site.name != "contains.list" && site.name != "contains.cell") || site.types[0]->kind != TypeKind::list)
    return nullptr;
  const TypeKind kind = site.types[0]->args[0]->kind;
  if (site.name == "contains.cell")
    return kind == TypeKind::string ? fast_contains_cell<TypeKind::string>
           : kind == TypeKind::int_ ? fast_contains_cell<TypeKind::int_>
                                    : nullptr;
  return kind == TypeKind::string ? fast_contains<true> : kind == TypeKind::int_ ? fast_contains<false> : nullptr;
}

}  // namespace

FastPath fast_path_for(const code::FnCode& code, std::uint32_t pc) {
  using enum code::Op;
  constexpr std::pair<std::string_view, FastPath> of_natives[] = {
      {"slice.string", fast_slice},  {"lower.string", fast_change_case<'A'>}, {"upper.string", fast_change_case<'a'>},
      {"parse.int", fast_parse_int}, {"words.some", fast_no_more_pieces},     {"split.some", fast_no_more_pieces},
      {"any.field", fast_field},     {"any.fieldUnlessNone", fast_field},     {"any.isNone", fast_is_none},
      {"any.binary", fast_binary}};
  constexpr std::pair<code::Op, FastPath> of_maps[] = {{map_find, fast_map<map_find>},
                                                       {map_get, fast_map<map_get>},
                                                       {map_has, fast_map<map_has>},
                                                       {own_entry, fast_map<own_entry>},
                                                       {map_set, fast_map<map_set>}};
  const code::Instruction* const at = &code.instructions[pc];
  const auto op = static_cast<code::Op>(at->op);
  if (const FastPath path = fast_path_by_type(code, at)) return path;
  for (const auto& [name, path] : of_natives)
    if (op == native && code.call_sites[at->b].name == name) return path;
  if (const NativeEntry* const entry = op == native ? find_native_entry(code.call_sites[at->b].name) : nullptr)
    return entry->fast_path ? entry->fast_path(code.call_sites[at->b].types) : nullptr;
  if ((op == code::Op::make_list || op == make_list_refs) && at->c == 0 && at->b < code.register_count)
    return op == code::Op::make_list ? fast_empty_list<0> : fast_empty_list<flag_ref_items>;
  for (const auto& [known, path] : of_maps)
    if (op == known && code.types[at[1].b | std::uint32_t{at[1].c} << 16]->kind == types::TypeKind::string) return path;
  return nullptr;
}

}  // namespace m31::vm
