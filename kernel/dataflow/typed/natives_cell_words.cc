// The native functions on the words of cells (kernel/code/typed/cell_words.h).
#include <algorithm>
#include <cstring>

#include "kernel/base/utf8.h"
#include "kernel/data/moment.h"
#include "kernel/vm/cell_box.h"
#include "kernel/vm/fast_paths.h"
#include "kernel/vm/held.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/short_text.h"
#include "kernel/words/streams/column_block.h"

namespace m31::dataflow {
namespace {

using code::CellKind;
using code::TextWord;
using types::TypeKind;
using vm::Slot;

// A program can make a time.Date that does not exist.
Slot word_of_moment(vm::Held x, CellKind kind) {
  const auto part = [&](std::uint32_t i) { return static_cast<std::int64_t>(vm::field_slot(x.value, i)); };
  if (!data::is_moment(x.type) || data::is_time(x.type) != (kind == CellKind::time)) return code::odd_word;
  if (kind == CellKind::time) return vm::field_slot(x.value, 0);
  const data::CivilDay day{part(0), part(1), part(2)};
  if (day.year < 0 || day.year > 9999 || !day.exists()) return code::odd_word;
  return kind == CellKind::date ? static_cast<Slot>(day.number()) : words::word_of_midnight(day.number());
}

// A string in the heap may move, so it has no word.
Slot word_of_any(Slot boxed, Slot wanted) {
  const auto kind = static_cast<CellKind>(wanted);
  const vm::Held x = vm::held(boxed);
  if (data::keeps_text(vm::cell_format(boxed))) return code::odd_word_of(kind);
  if (kind == CellKind::date || kind == CellKind::time || kind == CellKind::midnight) return word_of_moment(x, kind);
  if (kind == CellKind::number && x.type->kind == TypeKind::int_)
    return words::number_word_of(static_cast<std::int64_t>(x.value));
  const bool fits = x.type->kind == TypeKind::float_ ? code::is_float_word(kind)
                    : x.type->kind == TypeKind::int_ ? kind == CellKind::integer
                                                     : x.type->kind == TypeKind::boolean && kind == CellKind::boolean;
  return fits ? x.value : code::odd_word_of(kind);
}

Slot word_of_day_in(Slot string, Slot) { return words::word_of_spelt_day(vm::text_of(string)); }

// Most strings are short, and for those a call of memcmp takes longer than the comparison.
[[gnu::always_inline]] inline std::int64_t order_of_texts(std::string_view a, std::string_view b) {
  if (!vm::ShortText::fits(a.size()) || !vm::ShortText::fits(b.size())) return a.compare(b);
  const vm::ShortText x = vm::ShortText::of(a), y = vm::ShortText::of(b);
  const Slot first = std::byteswap(x.low != y.low ? x.low : x.high),
             second = std::byteswap(x.low != y.low ? y.low : y.high);
  return first != second ? (first < second ? -1 : 1) : std::ssize(a) - std::ssize(b);
}
std::int64_t texts_differ(std::string_view a, std::string_view b) {
  return a.size() != b.size() || order_of_texts(a, b) != 0;
}
std::int64_t text_is_in(std::string_view part, std::string_view whole) { return whole.contains(part); }
std::int64_t is_prefix(std::string_view part, std::string_view whole) { return whole.starts_with(part); }
std::int64_t is_suffix(std::string_view part, std::string_view whole) { return whole.ends_with(part); }

using TextOperation = std::int64_t (*)(std::string_view, std::string_view);

template <TextOperation operation, bool is_first_string, bool is_second_string>
Slot on_texts(Slot a, Slot b) {
  return static_cast<Slot>(operation(is_first_string ? vm::text_of(a) : TextWord::text(a),
                                     is_second_string ? vm::text_of(b) : TextWord::text(b)));
}

// One of the two arguments may be a String instead of a word.
template <TextOperation operation>
constexpr vm::NativeEntry entry_on_texts(std::string_view name) {
  constexpr vm::NativeFunction native = [](vm::NativeCall& call) {
    const auto text = [&](int i) {
      return call.types[i]->is_ref ? vm::text_of(call.args[i]) : TextWord::text(call.args[i]);
    };
    return done(call, static_cast<Slot>(operation(text(0), text(1))));
  };
  return {.name = name, .function = native, .fast_path = [](std::span<const types::Type* const> types) -> vm::FastPath {
            if (types[0]->is_ref) return vm::quick_path<on_texts<operation, true, false>>;
            return types[1]->is_ref ? vm::quick_path<on_texts<operation, false, true>>
                                    : vm::quick_path<on_texts<operation, false, false>>;
          }};
}

// The order of two cells is odd if one is a numeral. The ordinary operator then decides.
Slot order_of_cells(Slot a, Slot b) {
  if (data::is_numeral(TextWord::format(a)) || data::is_numeral(TextWord::format(b))) return code::odd_word;
  return on_texts<order_of_texts, false, false>(a, b);
}

Slot length_of_word(Slot word, Slot) { return words::count_code_points(TextWord::text(word)); }

Slot string_of_word(vm::Heap& heap, Slot word) { return vm::make_string(heap, TextWord::text(word)); }

Slot date_of_word(vm::Heap& heap, Slot word) {
  const data::CivilDay day = data::CivilDay::of_number(static_cast<std::int64_t>(word));
  const Slot date = vm::make_fixed(heap, 3, 0);
  std::ranges::copy(std::array{day.year, day.month, day.day}, vm::as<vm::Fixed>(date)->slots);
  return date;
}

template <Slot (*make)(vm::Heap&, Slot), bool is_text>
std::int64_t fast_value_of_word(vm::Stepper& stepper, Slot& result, Slot word, Slot, Slot) noexcept {
  if (!vm::has_room(stepper.fibril->heap, words::ColumnBlock::small_cell_bytes) ||
      (is_text && TextWord::text(word).size() > words::ColumnBlock::small_text_bytes))
    return 0;
  result = make(stepper.fibril->heap, word);
  return 1;
}

template <Slot (*make)(vm::Heap&, Slot), bool is_text>
constexpr vm::NativeEntry making_entry(std::string_view name) {
  return {.name = name,
          .function = [](vm::NativeCall& call) { return done(call, make(call.heap, call.args[0])); },
          .fast_path = vm::for_all_types<fast_value_of_word<make, is_text>>};
}

constexpr vm::NativeEntry cell_word_entries[] = {
    vm::quick_entry<word_of_any>("word.of"),        vm::quick_entry<word_of_day_in>("word.speltDay"),
    entry_on_texts<order_of_texts>("word.order"),   entry_on_texts<texts_differ>("word.differs"),
    entry_on_texts<text_is_in>("word.isIn"),        entry_on_texts<is_prefix>("word.isPrefix"),
    entry_on_texts<is_suffix>("word.isSuffix"),     making_entry<string_of_word, true>("word.string"),
    making_entry<date_of_word, false>("word.date"), vm::quick_entry<order_of_cells>("word.orderCells"),
    vm::quick_entry<length_of_word>("word.length")};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable cell_word_natives;
const NativeTable cell_word_natives = dataflow::cell_word_entries;
}  // namespace m31::vm
