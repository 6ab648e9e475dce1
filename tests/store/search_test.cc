#include <catch2/catch.hpp>
#include <cmath>
#include <map>
#include <random>

#include "kernel/data/order.h"
#include "store/backup/store_dump.h"
#include "store/records/index.h"
#include "tests/store/temporary_directory.h"
#include "tests/store/words_space.h"
#include "tests/support/seed.h"

using namespace m31;
using namespace m31::tests;
using data::Datum;

namespace {

// A space and a map that get the same writes.
class SearchModel {
 public:
  SearchModel() {
    store::Space wanted;
    wanted.key = {"id", int_type()};
    wanted.attributes = {{"text", string_type()},
                         {"real", types::basic(types::TypeKind::float_)},
                         {"maybe", types::optional_of(int_type())}};
    space_ = store_->add_space(wanted).value();
  }

  void write(int count) {
    store::Batch batch;
    while (count-- > 0) {
      const std::vector<Datum> row{value(0), value(1), value(2), value(3)};
      batch.commands.push_back({.space = space_.id, .key = row[0], .deletes = below(5) == 0});
      for (std::uint32_t i = 0; i < 3; ++i)
        batch.commands.back().changes.push_back({.attribute = i, .operand = row[i + 1]});
      rows_[row[0].integer] = row;
      if (batch.commands.back().deletes) rows_.erase(row[0].integer);
    }
    REQUIRE(apply_one(*store_, batch).has_value());
  }

  void compare_one_search() {
    std::vector<store::Condition> conditions;
    std::vector<std::int64_t> expected, found, paged;
    for (const auto& [id, row] : rows_) expected.push_back(id);
    for (auto left = 1 + below(3); left > 0; --left) {
      const auto field = static_cast<std::size_t>(below(4));
      conditions.push_back(
          {std::string(space_.record_type()->names[field]), value(field), static_cast<store::Comparison>(below(5))});
      std::erase_if(expected, [&](std::int64_t id) { return !fits(rows_[id][field], conditions.back()); });
    }
    INFO(store_->explain(space_.id, conditions, store::Reading::at_once).value());
    add_ids(store_->search(space_.id, conditions, SIZE_MAX).value(), found);
    for (store::Page page{.next = "x"}; !page.next.empty(); add_ids(page.records, paged))
      page = store_->page(space_.id, conditions, page.next).value();
    REQUIRE((found == expected && paged == expected && store_->count(space_.id, conditions) == expected.size()));
  }

  std::vector<std::string> faults() const { return store::verify(directory_.path())->faults; }

 private:
  static void add_ids(const store::Records& records, std::vector<std::int64_t>& to) {
    for (const Datum& record : records.decoded()) to.push_back(record.items[0].integer);
  }

  static bool fits(const Datum& field, const store::Condition& condition) {
    if (condition.comparison == store::Comparison::equal) return data::equal(field, condition.value);
    for (const Datum* each : {&field, &condition.value})
      if (each->kind == data::DatumKind::none || std::isnan(each->real)) return false;
    const int order = data::compare(field, condition.value);
    const std::string_view sign = store::comparison_signs[static_cast<int>(condition.comparison)];
    return order == 0 ? sign.ends_with('=') : sign.starts_with('<') == (order < 0);
  }

  std::int64_t below(unsigned bound) { return static_cast<std::int64_t>(random_() % bound); }

  Datum value(std::size_t field) {
    constexpr double reals[] = {-INFINITY, -1.5, -0.0, 0.0, 2, INFINITY, NAN};
    if (field == 0) return Datum::of_int(below(50) == 0 ? INT64_MAX : below(4000) - 2000);
    if (field == 2) return Datum::of_float(reals[below(7)]);
    if (field == 3) return below(9) == 0 ? Datum() : Datum::of_box(int_type(), Datum::of_int(below(600) - 300));
    std::string text(below(9) == 0 ? static_cast<std::size_t>(218 + below(26)) : 0, 'm');  // around the budget of a key
    for (auto left = below(4); left > 0; --left) text += "\0\1az\xff"[below(5)];
    return Datum::of_text(text);
  }

  std::mt19937 random_{m31::tests::seed()};
  TemporaryDirectory directory_;
  std::unique_ptr<store::Store> store_ = opened(directory_.path());
  store::Space space_;
  std::map<std::int64_t, std::vector<Datum>> rows_;
};

}  // namespace

TEST_CASE("searches, counts and pages agree with a map, however far the index is behind") {
  SearchModel model;
  for (const int writes : {300, 5000, 400, 3000, 50}) {
    model.write(writes);
    for (int i = 0; i < 60; ++i) model.compare_one_search();
    REQUIRE(model.faults() == std::vector<std::string>{});
  }
}

TEST_CASE("the index is written a slice at a time, and searches are right meanwhile") {
  const TemporaryDirectory directory;
  const auto store = opened(directory.path());
  const std::uint32_t words = store->add_space(words_space())->id;
  store::Batch batch;
  for (int i = 0; i < 45'000; ++i) batch.commands.push_back(increment(words, std::to_string(i), i % 10));
  apply_one(*store, batch).value();
  const std::vector<store::Condition> conditions{{"freq", Datum::of_int(3)}};
  std::vector<std::uint64_t> seen{store->count(words, conditions).value()};
  for (; store->is_behind(); store->catch_up()) seen.push_back(store->count_unindexed(words).value());
  CHECK(seen == std::vector<std::uint64_t>{4500, 25'000, 5000, 0});

  seen.clear();
  for (store::Page page{.next = "x"}; !page.next.empty(); seen.push_back(page.records.count))
    page = store->page(words, conditions, page.next).value();
  CHECK(seen == std::vector<std::uint64_t>{1000, 1000, 1000, 1000, 500});
  CHECK(store->explain(words, conditions, store::Reading::in_pages)
            ->ends_with("4500 index, 4500 records read, 4500 returned"));
}

TEST_CASE("a page of large records ends by their bytes, read by keys or by the index") {
  const TemporaryDirectory directory;
  const auto store = opened(directory.path());
  store::Space wanted = words_space();
  wanted.attributes.push_back({"text", string_type(), false});
  const std::uint32_t words = store->add_space(wanted)->id;
  const Datum text = Datum::of_text(std::string(store::page_bytes_max / 4, 't'));
  store::Batch batch;
  for (int i = 0; i < 10; ++i) {
    batch.commands.push_back(increment(words, std::to_string(i)));
    batch.commands.back().changes.push_back({.attribute = 1, .operand = text});
  }
  apply_one(*store, batch).value();
  for (const std::vector<store::Condition>& conditions :
       {std::vector<store::Condition>{}, {{"freq", Datum::of_int(1)}}}) {
    std::string keys;
    for (store::Page page{.next = "x"}; !page.next.empty(); keys += '|') {
      page = store->page(words, conditions, page.next).value();
      for (const Datum& record : page.records.decoded()) keys += record.items[0].text.view();
    }
    CHECK(keys == "0123|4567|89|");
  }
}
