// The laws of keys, over all pairs and triples of generated cells, tuples and lists.
#include "kernel/vm/key_rules.h"

#include <bitset>
#include <catch2/catch.hpp>
#include <cmath>
#include <numeric>
#include <random>

#include "kernel/data/order.h"
#include "kernel/dataflow/keyed/join_keys.h"
#include "kernel/dataflow/keyed/packed_values.h"
#include "kernel/dataflow/sorting/key_bytes.h"
#include "kernel/dataflow/sorting/radix_order.h"
#include "kernel/vm/value_ops.h"
#include "kernel/words/streams/cell_reading.h"
#include "tests/kernel/vm/core_builder.h"
#include "tests/support/seed.h"

namespace m31::test::keys {
namespace {

using vm::KeyOrder;
using vm::Slot;

constexpr KeyOrder orders[] = {KeyOrder::plain, KeyOrder::nulls_last, KeyOrder::nulls_first};
const Type* any_key() { return types::basic(TypeKind::any); }

class Keys {
 public:
  Keys() : fibril_(idle_fibril(), vm::destroy), list_(heap(), vm::make_list(heap(), true, 0)) { add(0); }

  std::size_t count() const { return vm::list_count(list_.get()); }
  Slot operator[](std::size_t i) const { return vm::list_at(list_.get(), i); }
  std::string shown(std::size_t i) const {
    return data::show(any_key(), vm::read(any_key(), (*this)[i])) + " in format " +
           std::to_string(vm::cell_format((*this)[i]));
  }

  void add_cells(data::KindOfColumn::Of kind, std::initializer_list<std::string_view> texts) {
    const words::Column column = words::column_of_kind({.of = kind});
    for (const std::string_view text : texts) {
      words::Cell cell;
      REQUIRE(words::read_cell(column, text, cell));
      add(words::boxed_cell(heap(), cell));
    }
  }
  void add_numbers() {
    add_cells(data::KindOfColumn::Of::number,
              {"", "NA", "0", "-0.0", "1", "1.0", "3.1", "3.10", "1e2", "100", "9007199254740993",
               "202600000000000000.00", "202600000000000001.00", "202600000000000001", "-202600000000000001.00",
               "100000000000000000000001.0", "100000000000000000000002.0"});
    for (const double real : {std::nan(""), -std::nan(""), HUGE_VAL, 3.1, 0x1p53, 0x1p63, 2.026e17})
      add(vm::make_box(heap(), types::basic(TypeKind::float_)->id, vm::slot_of_float(real), false));
    for (const Slot whole : {0, 1, 7}) add(vm::make_box(heap(), t_int()->id, whole, false));
  }
  void add_labels() {
    add_cells(data::KindOfColumn::Of::text, {"", "NA", "3.1", "3.10", "3.10", "3.9.2", "1", "Oslo"});
  }
  void add_codes() { add_cells(data::KindOfColumn::Of::text, {"", "007", "07", "7", "7", "3.10"}); }
  void add_others() {
    for (const std::string_view text : {"", "NA", "7", "3.10", "Oslo", "no", "202600000000000001.00"})
      add_string(text, 0);
    add_string("07", data::typed_code_cell);
    add_string("", data::missing_cell);
    add_string("100000000000000000000003", data::outlier_cell);
    add(vm::make_box(heap(), types::basic(TypeKind::boolean)->id, 1, false));
  }
  // The first parts come from few keys, so that the second parts often decide.
  void add_pairs(std::size_t pair_count, bool has_lists) {
    const std::size_t cells = count();
    const Type* const parts[] = {any_key(), any_key()};
    while (pair_count-- > 0) {
      const bool is_list = has_lists && random_() % 4 == 0;
      const Slot pair = is_list ? vm::make_list(heap(), true, 2) : vm::make_fixed(heap(), 2, 0b11);
      if (is_list) vm::as<vm::List>(pair)->count = 2;
      Slot* const slots = is_list ? vm::items_of(pair) : &vm::field_slot(pair, 0);
      slots[0] = (*this)[random_() % 5];
      slots[1] = (*this)[random_() % (has_lists && random_() % 8 == 0 ? count() : cells)];
      add(vm::make_box(heap(), (is_list ? types::list_of(any_key()) : types::tuple_of(parts))->id, pair, true));
    }
  }
  void add_all() {
    add_numbers();
    add_labels();
    add_codes();
    add_others();
    add_pairs(200, true);
  }

  template <class Law>
  void check_pairs(Law holds) const {
    for (std::size_t i = 0; i < count(); ++i)
      for (std::size_t k = 0; k < count(); ++k)
        if (!holds((*this)[i], (*this)[k])) FAIL(shown(i) << " and " << shown(k));
    SUCCEED();
  }
  template <class Relation>
  void check_transitive(Relation holds) const {
    std::vector<std::bitset<512>> related(count());
    for (std::size_t i = 0; i < count(); ++i)
      for (std::size_t k = 0; k < count(); ++k) related[i].set(k, holds((*this)[i], (*this)[k]));
    for (std::size_t i = 0; i < count(); ++i)
      for (std::size_t k = 0; k < count(); ++k)
        if (related[i][k] && (related[k] & ~related[i]).any()) FAIL("from " << shown(i) << " through " << shown(k));
    SUCCEED();
  }

 private:
  vm::Fibril* idle_fibril() {
    auto* const idle = build_.fn("idle", {}, t_none());
    idle->body = build_.none();
    return vm::make_fibril(code_.generate(idle), vm::Limits{1 << 30, 1 << 20});
  }
  vm::Heap& heap() { return vm::heap_of(*fibril_); }
  void add(Slot key) { vm::list_append(heap(), list_, key); }
  void add_string(std::string_view text, data::CellFormat format) {
    add(vm::make_cell(heap(), types::basic(TypeKind::string), vm::make_string(heap(), text), format));
  }

  Build build_;
  code::Code code_;
  const std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)> fibril_;
  vm::Root list_;
  std::mt19937_64 random_{tests::seed()};
};

int sign_of(Slot a, Slot b, KeyOrder order) { return data::three_way(vm::compare_keys(any_key(), a, b, order), 0); }
bool is_same(Slot a, Slot b) { return vm::is_same_key(any_key(), a, b); }

}  // namespace

TEST_CASE("Each order of keys is total") {
  Keys keys;
  keys.add_all();
  for (const KeyOrder order : orders) {
    keys.check_pairs([&](Slot a, Slot b) { return sign_of(a, b, order) == -sign_of(b, a, order); });
    keys.check_transitive([&](Slot a, Slot b) { return sign_of(a, b, order) <= 0; });
  }
}

TEST_CASE("The bytes of a key sort as the key does") {
  Keys keys;
  keys.add_all();
  dataflow::KeyBytes writer;
  for (const KeyOrder order : orders)
    keys.check_pairs([&](Slot a, Slot b) {
      dataflow::RecordBytes x, y;
      writer.append({any_key(), a}, x, order);
      writer.append({any_key(), b}, y, order);
      const int sign = sign_of(a, b, order);
      return data::three_way(x.view(), y.view()) == sign && x.view().starts_with(y.view()) == (sign == 0);
    });
}

TEST_CASE("The radix sort has the order of keys with gaps") {
  Keys keys;
  keys.add_cells(data::KindOfColumn::Of::number, {"", "NA", "2", "-1", "7"});
  const std::size_t first = keys.count();
  keys.add_pairs(600, false);
  std::vector<Slot> pairs;
  for (std::size_t i = first; i < keys.count(); ++i) pairs.push_back(keys[i]);
  for (const KeyOrder order : {KeyOrder::nulls_last, KeyOrder::nulls_first}) {
    std::vector<std::uint32_t> expected(pairs.size());
    std::iota(expected.begin(), expected.end(), 0);
    std::ranges::stable_sort(expected, [&](auto a, auto b) { return sign_of(pairs[a], pairs[b], order) < 0; });
    CHECK(dataflow::radix_order(any_key(), pairs, order) == expected);
  }
}

TEST_CASE("Equal keys have equal hashes in maps, key tables and joins") {
  Keys keys;
  keys.add_all();
  keys.check_pairs([](Slot a, Slot b) {
    dataflow::PackedKey x, y;
    x.pack_any(a);
    y.pack_any(b);
    return !is_same(a, b) || (vm::hash_value(any_key(), a) == vm::hash_value(any_key(), b) && x.hash() == y.hash() &&
                              dataflow::hash_of_join_key(a) == dataflow::hash_of_join_key(b));
  });
}

TEST_CASE("Being the same key is an equivalence in each kind of column") {
  for (const auto fill : {&Keys::add_numbers, &Keys::add_labels, &Keys::add_codes}) {
    Keys keys;
    (keys.*fill)();
    keys.add_pairs(200, true);
    keys.check_pairs([](Slot a, Slot b) { return is_same(a, a) && is_same(a, b) == is_same(b, a); });
    keys.check_transitive(is_same);
  }
}

TEST_CASE("Once a join knows of labels, matching is transitive over both tables") {
  Keys keys;
  keys.add_labels();
  keys.add_cells(data::KindOfColumn::Of::number, {"", "3.1", "3.10", "3.100", "1", "1.0"});
  keys.add_pairs(200, false);
  keys.check_transitive([](Slot a, Slot b) { return dataflow::do_keys_match(a, b, {.spelt = 0b11}); });
}

}  // namespace m31::test::keys
