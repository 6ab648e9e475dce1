#include "kernel/dataflow/sorting/radix_order.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cmath>
#include <numeric>

#include "kernel/base/memory.h"
#include "kernel/vm/held.h"
#include "kernel/vm/outlier.h"
#include "kernel/vm/spelt_number.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {

namespace {

using types::TypeKind;
using vm::Slot;

// Large arrays come in huge pages: page faults would take longer than the sort.
template <class T>
struct PagedAllocator {
  using value_type = T;
  T* allocate(std::size_t count) { return static_cast<T*>(take_memory(count * sizeof(T))); }
  void deallocate(T* memory, std::size_t) { std::free(memory); }
  void construct(T*) {}  // Each core first touches the pages that it fills.
  void construct(T* at, T value) { *at = value; }
  bool operator==(const PagedAllocator&) const = default;
};
using Words = std::vector<std::uint64_t, PagedAllocator<std::uint64_t>>;

constexpr std::uint64_t sign_bit = std::uint64_t{1} << 63;

}  // namespace

std::uint64_t ordered_bits(double real) {
  const Slot bits = vm::slot_of_float(real + 0.0);
  return std::isnan(real) ? UINT64_MAX : bits & sign_bit ? ~bits : bits | sign_bit;
}

namespace {

// Returns a word that sorts as seven bytes from `depth` on do. Its last byte is 8 if the text is longer than that.
std::uint64_t chunk_of_text(std::string_view text, std::size_t depth) {
  std::uint64_t bytes = 0;
  text.copy(reinterpret_cast<char*>(&bytes), sizeof bytes - 1, depth);
  return std::byteswap(bytes) | std::min(text.size() - depth, sizeof bytes);
}

struct NumberedText {
  std::string_view text;
  std::uint32_t number = 0;
  bool equals_previous = false;
};

void sort_by_comparing(std::span<NumberedText> texts, auto less) {
  std::ranges::sort(texts, [&](const NumberedText& a, const NumberedText& b) {
    return cancellable_work(a.text.size() + 1), less(a.text, b.text);
  });
  for (std::size_t i = 1; i < texts.size(); ++i) texts[i].equals_previous = !less(texts[i - 1].text, texts[i].text);
}

// Sorts texts by their words, and calls `visit` with each run of several texts that have the same one.
void sort_by_words(std::span<NumberedText> texts, auto word_of, auto visit) {
  if (texts.empty()) return;
  Words words(texts.size());
  for (std::size_t i = 0; i < texts.size(); ++i, cancellable_work(sizeof(NumberedText)))
    words[i] = word_of(texts[i].text);
  const std::vector<std::uint32_t> order = radix_order_of_parts({{words}}, {});
  const std::vector<NumberedText> before(texts.begin(), texts.end());
  for (std::size_t i = 0; i < texts.size(); ++i, cancellable_work(sizeof(NumberedText))) texts[i] = before[order[i]];
  for (std::size_t first = 0, end = 1; first < texts.size(); first = end++) {
    while (end < texts.size() && words[order[end]] == words[order[first]]) ++end;
    if (end - first > 1) visit(texts.subspan(first, end - first));
  }
}

// Paths and names often begin alike, so each round only looks at the next bytes of the texts that are still equal.
void sort_by_bytes(std::span<NumberedText> all) {
  constexpr std::size_t compared_texts_max = 16, chunk_bytes = 7;
  for (std::vector waiting{std::pair(all, std::size_t{0})}; !waiting.empty();) {
    const auto [texts, depth] = waiting.back();
    waiting.pop_back();
    if (texts.size() <= compared_texts_max) {
      sort_by_comparing(texts,
                        [=](std::string_view a, std::string_view b) { return a.substr(depth) < b.substr(depth); });
      continue;
    }
    const auto chunk_of = [=](std::string_view text) { return chunk_of_text(text, depth); };
    sort_by_words(texts, chunk_of, [&](std::span<NumberedText> alike) {
      if (alike[0].text.size() > depth + chunk_bytes) return void(waiting.emplace_back(alike, depth + chunk_bytes));
      for (NumberedText& each : alike.subspan(1)) each.equals_previous = true;
    });
  }
}

void sort_by_values(std::span<NumberedText> numerals) {
  const auto value_of = [](std::string_view text) { return ordered_bits(vm::NumberKey::of_numeral(text).below); };
  sort_by_words(numerals, value_of, [](std::span<NumberedText> alike) {
    sort_by_comparing(alike,
                      [](std::string_view a, std::string_view b) { return a != b && vm::compare_numerals(a, b) < 0; });
  });
}

}  // namespace

void rank_texts(std::span<std::uint64_t> words, const std::function<RankedText(std::uint64_t)>& text_of,
                bool are_numerals_last) {
  constexpr std::size_t recent_texts_max = 1 << 16;
  // A text that is not found among the recent ones gets a second number.
  std::vector<std::pair<RankedText, std::uint32_t>> recent(std::bit_ceil(std::min(words.size(), recent_texts_max)));
  std::vector<NumberedText> numerals, others;
  std::uint32_t count = 0;
  for (std::uint64_t& each : words) {
    const RankedText cell = text_of(each);
    cancellable_work(cell.text.size() + sizeof(NumberedText));
    auto& [known, number] = recent[(vm::hash_text(cell.text) >> 48) & (recent.size() - 1)];
    if (number == 0 || known != cell) {
      known = cell;
      (cell.is_numeral ? numerals : others).push_back({cell.text, number = ++count});
    }
    each = number;
  }
  sort_by_values(numerals);
  sort_by_bytes(others);
  std::vector<std::uint32_t> ranks(count + 1);
  std::uint32_t next_rank = 0;
  for (const auto* texts : are_numerals_last ? std::array{&others, &numerals} : std::array{&numerals, &others})
    for (const NumberedText& each : *texts) ranks[each.number] = each.equals_previous ? next_rank - 1 : next_rank++;
  for (std::uint64_t& each : words) each = ranks[each];
}

namespace {

// An item is one word: its number in the low bits, and above them as many bits of its key as fit. It is sorted by those
// when they are full.
class RadixSort {
 public:
  RadixSort(std::size_t count, vm::KeyOrder order, LentCores cores = {})
      : cores_(std::move(cores)),
        order_(order),
        items_(count),
        number_bits_(std::bit_width(count)),
        used_bits_(number_bits_) {
    for_each_item([first = items_.data()](std::uint64_t& item, std::size_t) { item = &item - first; });
  }

  // More significant than all before.
  bool add(const types::Type* type, Words values) {
    constexpr unsigned parts_max = 24;
    if (++parts_ > parts_max) return false;
    vm::note_cancellable_work(values.size() * 32);
    switch (type->kind) {
      case TypeKind::any:
      case TypeKind::union_:
        return add_boxed(std::move(values));
      case TypeKind::tuple:
      case TypeKind::record:
      case TypeKind::named:
        return !vm::is_sum(type) && add_fields(vm::compared_fields(type, 0), values);
      case TypeKind::int_:
      case TypeKind::boolean:
      case TypeKind::duration:
        for (std::uint64_t& each : values) each ^= sign_bit;
        break;
      case TypeKind::float_:
        for (std::uint64_t& each : values) each = ordered_bits(vm::float_of(each));
        break;
      case TypeKind::string:
      case TypeKind::bytes:
        rank_texts(values, [](Slot string) { return RankedText{vm::text_of(string)}; });
        break;
      default:
        return false;
    }
    add_numbers(values);
    return true;
  }

  void add_numbers(std::span<const std::uint64_t> values) {
    const std::uint64_t least = std::ranges::min(values);
    std::uint64_t differing = 0;
    for (const std::uint64_t each : values) differing |= each - least;
    for (unsigned from = std::countr_zero(differing), end = std::bit_width(differing); from < end;) {
      if (used_bits_ == 64) sort();
      const unsigned shift = used_bits_, taken = std::min(end - from, 64 - shift);
      for_each_item([=, mask = number_mask()](std::uint64_t& item, std::size_t) {
        item |= (values[item & mask] - least) >> from << shift;
      });
      used_bits_ += taken;
      from += taken;
    }
  }

  std::vector<std::uint32_t> finish() {
    sort();
    return {items_.begin(), items_.end()};
  }

 private:
  bool add_fields(std::span<const types::Type* const> fields, const Words& records) {
    for (std::uint32_t f = fields.size(); f-- > 0;) {
      Words values = records;
      for (std::uint64_t& each : values) each = vm::field_slot(each, f);
      if (!add(fields[f], std::move(values))) return false;
    }
    return true;
  }

  bool add_boxed(Words values) {
    const bool has_ranks = order_ != vm::KeyOrder::plain, is_null_last = order_ == vm::KeyOrder::nulls_last;
    const auto is_null = [&](Slot cell) { return has_ranks ? vm::is_null(cell) : !cell; };
    const auto first = std::ranges::find_if_not(values, is_null);
    if (first == values.end()) return true;
    const vm::Box some = *vm::as<vm::Box>(*first);
    const bool has_strings = vm::held(*first).type->kind == TypeKind::string;
    const Slot stand_in = has_strings ? *first : some.value;
    Words is_last;
    for (std::size_t i = 0; i < values.size(); ++i) {
      const Slot cell = values[i];
      if (is_null(cell)) {
        is_last.resize(values.size(), !is_null_last);
        is_last[i] = is_null_last;
        values[i] = stand_in;
        continue;
      }
      if (vm::as<vm::Box>(cell)->type_id != some.type_id || vm::is_outlier(cell) || vm::exact_whole(cell)) return false;
      if (!has_strings) values[i] = vm::as<vm::Box>(cell)->value;
    }
    if (has_strings) {
      const auto text_of = [](Slot cell) {
        return RankedText{vm::text_of(vm::held(cell).value), vm::is_numeral(cell)};
      };
      rank_texts(values, text_of, order_ == vm::KeyOrder::nulls_first);
      add_numbers(values);
    } else if (!add(types::by_id(some.type_id), std::move(values))) {
      return false;
    }
    if (!is_last.empty()) add_numbers(is_last);
    return true;
  }

  // Calls visit(item, share). Each core takes one share, whose items follow each other.
  template <class Visit>
  void for_each_item(const Visit& visit) {
    cores_.run(cores_.count(), [&](std::size_t share) {
      constexpr std::size_t at_once = 1 << 16;
      const std::size_t end = items_.size() * (share + 1) / cores_.count();
      for (std::size_t first = items_.size() * share / cores_.count(); first < end; first += at_once) {
        const std::span some(&items_[first], std::min(std::size_t{at_once}, end - first));
        vm::note_cancellable_work(16 * some.size());
        for (const Visit own = visit; std::uint64_t & item : some) own(item, share);
      }
    });
  }

  void sort() {
    constexpr std::size_t compared_items_max = 384;  // Counting the digits of so few takes longer.
    if (items_.size() <= compared_items_max)
      std::ranges::stable_sort(items_, {}, [this](std::uint64_t item) { return item >> number_bits_; });
    else
      sort_by_digits();
    for_each_item([mask = number_mask()](std::uint64_t& item, std::size_t) { item &= mask; });
    used_bits_ = number_bits_;
  }

  void sort_by_digits() {
    constexpr unsigned digit_bits = 11, digits = 1 << digit_bits;
    other_.resize(items_.size());
    for (unsigned shift = number_bits_; shift < used_bits_; shift += digit_bits) {
      std::vector<std::array<std::uint32_t, digits>> shares(cores_.count());
      const auto next_place = [places = shares.data(), shift](std::uint64_t item, std::size_t share) {
        return places[share][(item >> shift) % digits]++;
      };
      for_each_item(next_place);
      for (std::uint32_t digit = 0, before = 0; digit < digits; ++digit)
        for (auto& places : shares) before += std::exchange(places[digit], before);
      for_each_item(
          [=, to = other_.data()](std::uint64_t item, std::size_t share) { to[next_place(item, share)] = item; });
      items_.swap(other_);
    }
  }

  std::uint64_t number_mask() const { return (std::uint64_t{1} << number_bits_) - 1; }

  const LentCores cores_;
  const vm::KeyOrder order_;
  Words items_, other_;
  const unsigned number_bits_;
  unsigned used_bits_, parts_ = 0;
};

}  // namespace

std::optional<std::vector<std::uint32_t>> radix_order(const types::Type* type, std::span<const Slot> keys,
                                                      vm::KeyOrder order) {
  // Of more, one pass between two cancellation points would take longer than Ctrl-C may.
  constexpr std::size_t keys_min = 24, keys_max = std::size_t{1} << 22;
  if (keys.size() < keys_min || keys.size() > keys_max) return std::nullopt;
  vm::expect_work(keys.size() * 256);
  RadixSort sort(keys.size(), order);
  return sort.add(type, {keys.begin(), keys.end()}) ? std::optional(sort.finish()) : std::nullopt;
}

std::vector<std::uint32_t> radix_order_of_parts(std::span<const std::span<const std::uint64_t>> parts,
                                                const LentCores& cores) {
  vm::expect_work(parts[0].size() * 256);
  RadixSort sort(parts[0].size(), vm::KeyOrder::plain, cores);
  for (std::size_t part = parts.size(); part-- > 0;) sort.add_numbers(parts[part]);
  return sort.finish();
}

}  // namespace m31::dataflow
