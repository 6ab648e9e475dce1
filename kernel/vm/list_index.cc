// The index is a Raw object. Its first word has the forms and the rivals of all items. Word i has the first item of
// bucket i in its lower half, and the item that follows item i in its upper half. Both are counted from 1.
#include "kernel/vm/list_index.h"

#include <bit>

#include "kernel/vm/cell_box.h"
#include "kernel/vm/cell_equality.h"
#include "kernel/vm/key_rules.h"
#include "kernel/vm/memos.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::vm {
namespace {

using types::TypeKind;

// Making an index costs about as much as so many searches.
constexpr std::uint64_t searches_before_index = 16;

// Equal values have the same hash, unless one has a form that the other one names as its rival. For example, the cell
// `1,5` is a number that equals the string "1,5". Each field of a tuple has its own bits.
class SearchKey {
 public:
  SearchKey(const types::Type* type, Slot value) { add(unboxed(type, value), 0, 0); }

  std::uint64_t hash = 0;
  std::uint32_t forms = 0, rivals = 0;

 private:
  static constexpr std::uint32_t number_form = 1, string_form = 2, form_bits = 2, fields_max = 16, depth_max = 2;

  static std::uint64_t hash_of_spelling(std::string_view text) {
    const std::optional<Slot> bits = hashed_bits_of_text(text);
    return bits ? hash_scalar(*bits) : hash_text(text);
  }

  // Collections add nothing to the hash.
  void add(Unboxed x, std::uint32_t shift, std::uint32_t depth) {
    const TypeKind kind = x.type->kind;
    std::uint64_t own = 0;
    if (kind == TypeKind::string) {
      own = hash_of_spelling(text_of(x.value));
      if (!is_missing_cell(x.box)) forms |= string_form << shift;
      if (is_numeral(x.box) && !hashed_bits_of_text(text_of(x.value))) rivals |= number_form << shift;
    } else if (kind == TypeKind::int_ || kind == TypeKind::float_ || kind == TypeKind::duration) {
      own = hash_scalar(hashed_bits_of_scalar(x));
      forms |= number_form << shift;
      if (CellText room; cell_format(x.box) && hash_of_spelling(text_of_cell(x.box, room)) != own)
        rivals |= string_form << shift;
    } else if (has_text_form(x.type)) {
      own = hash_value(x.type, x.value);
      rivals |= string_form << shift;
    } else if ((kind == TypeKind::tuple || kind == TypeKind::record || kind == TypeKind::named) && depth < depth_max) {
      const std::uint32_t first = is_sum(x.type) ? 1 : 0;
      own = first ? field_slot(x.value, 0) : 0;
      const auto fields = compared_fields(x.type, static_cast<std::uint32_t>(own));
      for (std::uint32_t i = 0; i < fields.size() && i < fields_max; ++i)
        add(unboxed(fields[i], field_slot(x.value, first + i)), depth == 0 ? form_bits * i : shift, depth + 1);
    }
    hash = hash_scalar(std::rotl(hash, 17) + own);
  }
};

class ListIndex {
 public:
  static std::size_t words_for(std::size_t count) { return 1 + count; }
  explicit ListIndex(Slot raw) : raw_(*as<Raw>(raw)), count_(raw_.high() - 1) {}

  void fill(const types::Type* item_type, Slot list) {
    std::fill_n(raw_.words, words_for(count_), 0);
    for (std::size_t item = count_; item > 0; --item) {
      note_cancellable_work(8 * sizeof(Slot));
      const SearchKey key(item_type, list_at(list, item - 1));
      raw_.words[0] |= std::uint64_t{key.rivals} << 32 | key.forms;
      std::uint64_t& bucket = bucket_of(key);
      raw_.words[item] |= bucket << 32;
      bucket = (bucket >> 32 << 32) | item;
    }
  }

  std::optional<bool> contains(const types::Type* item_type, Slot list, const types::Type* type, Slot wanted) const {
    const SearchKey key(type, wanted);
    if (raw_.words[0] & (std::uint64_t{key.forms} << 32 | key.rivals)) return std::nullopt;
    for (std::size_t item = bucket_of(key) & UINT32_MAX; item != 0; item = raw_.words[item] >> 32) {
      note_cancellable_work(2 * sizeof(Slot));
      const Slot candidate = list_at(list, item - 1);
      if (type == item_type ? equal(type, candidate, wanted) : equal(item_type, candidate, type, wanted)) return true;
    }
    return false;
  }

 private:
  std::uint64_t& bucket_of(const SearchKey& key) const { return raw_.words[1 + ((key.hash >> 32) * count_ >> 32)]; }

  Raw& raw_;
  const std::size_t count_;
};

}  // namespace

std::optional<bool> look_up_in_list(Heap& heap, const types::Type* list_type, Slot list, const types::Type* wanted_type,
                                    Slot wanted) {
  const std::size_t count = list_count(list), words = ListIndex::words_for(count);
  if (count < indexed_items_min) return std::nullopt;
  const MemoInput inputs[] = {{list_type, list}, {types::basic(TypeKind::int_), count}};
  Memo& memo = Memos::of(fibril_of(heap)).recent(inputs);
  if (const Slot index = memo.use_result())
    return ListIndex(index).contains(list_type->args[0], list, wanted_type, wanted);
  if (!memo.is_due(fibril_of(heap), searches_before_index) || 4 * words * sizeof(Slot) > room_bytes(heap))
    return std::nullopt;
  try {
    const Root kept(heap, list);
    const Slot index = make_raw(heap, words);
    ListIndex(index).fill(list_type->args[0], kept.get());
    memo.keep(index, false);
  } catch (const std::bad_alloc&) {
    memo.begin({});
  }
  return std::nullopt;
}

}  // namespace m31::vm
