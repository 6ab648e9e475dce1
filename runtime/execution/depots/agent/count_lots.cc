#include "runtime/execution/depots/agent/count_lots.h"

#include <map>

#include "kernel/data/varint.h"
#include "kernel/dataflow/splits/part_packing.h"
#include "kernel/dataflow/sums/exchanged_counts.h"
#include "kernel/words/streams/ranking.h"
#include "runtime/execution/depots/agent/row_lots.h"

namespace m31::runtime::depot {
namespace {

void add_or_throw(words::FreqTable& table, std::optional<std::string> counts) {
  if (!counts || !dataflow::add_counts(table, std::move(*counts)))
    throw dataflow::ScratchFailure{"an agent returned counts that cannot be decoded"};
}

void append_entry(std::string_view word, std::uint64_t count, std::string& counts) {
  data::write_sized(word, counts);
  data::write_varint(count, counts);
}

class CountLot final : public Lot {
 public:
  CountLot(dataflow::BlockStore& store, std::size_t table_bytes_max)
      : store_(store), table_bytes_max_(table_bytes_max) {}

  void add(dataflow::ParcelNumber, dataflow::BlockStore& store, Run parcel) override {
    add_or_throw(table_, take_run(store, std::move(parcel)));
    if (table_.bytes() > table_bytes_max_)
      append_to_run(store_, std::exchange(table_, {}).take_counts(), full_tables_.emplace_back());
  }

  std::vector<std::string> seal(const Seal& order) override {
    std::map<std::uint64_t, Run> runs;
    divide(std::exchange(table_, {}).take_counts(), order.task_count, runs);
    for (Run& table : std::exchange(full_tables_, {}))
      divide(take_run(store_, std::move(table)), order.task_count, runs);
    for (auto& [share, run] : runs) shares_->add(share, store_, std::move(run));
    record_count = shares_->record_count;
    return {};
  }

  Fetched read(const Fetch& fetch) const override { return shares_->read(fetch); }

 private:
  void divide(std::string_view counts, std::uint64_t share_count, std::map<std::uint64_t, Run>& runs) const {
    std::map<std::uint64_t, std::string> shares;
    std::string_view word;
    for (std::uint64_t count = 0; data::read_sized(counts, word) && data::read_varint(counts, count);)
      append_entry(word, count, shares[dataflow::checksum_of_parcel(word) % std::max<std::uint64_t>(share_count, 1)]);
    for (const auto& [share, entries] : shares) {
      std::string sized;
      data::write_sized(dataflow::pack_counts(entries), sized);
      append_to_run(store_, sized, runs[share]);
    }
  }

  dataflow::BlockStore& store_;
  const std::size_t table_bytes_max_;
  words::FreqTable table_;
  std::vector<Run> full_tables_;
  const std::unique_ptr<Lot> shares_ = make_row_lot();
};

}  // namespace

std::unique_ptr<Lot> make_count_lot(dataflow::BlockStore& store, std::size_t table_bytes_max) {
  return std::make_unique<CountLot>(store, table_bytes_max);
}

std::string totals_of_share(dataflow::BlockStore& store, std::vector<Run> runs, std::uint64_t wanted) {
  words::FreqTable table;
  each_sized_part(store, std::move(runs),
                  [&](std::string_view packed) { add_or_throw(table, dataflow::unpack_counts(packed)); });
  if (wanted >= table.size()) return dataflow::pack_counts(table.take_counts());
  words::Ranking ranking(table, words::Ranking::Order::by_count, wanted);
  while (!ranking.step(table.slots())) continue;
  std::string best;
  for (std::size_t i = 0; i < ranking.size(); ++i)
    append_entry(ranking[i].word, static_cast<std::uint64_t>(ranking[i].count), best);
  return dataflow::pack_counts(best);
}

}  // namespace m31::runtime::depot
