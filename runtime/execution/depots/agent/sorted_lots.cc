#include "runtime/execution/depots/agent/sorted_lots.h"

#include <algorithm>
#include <bit>

#include "kernel/dataflow/sorting/run_merge.h"
#include "kernel/words/streams/bytes_result.h"

namespace m31::runtime::depot {
namespace {

using dataflow::position_bytes;
using dataflow::SortRecord;

// A key is below such a bound exactly if its beginning of this length is.
constexpr std::size_t bound_bytes_max = 256;
constexpr std::size_t merging_bytes_max = std::size_t{64} << 20;

void invert(std::span<char> bytes) {
  for (char& byte : bytes) byte = static_cast<char>(~byte);
}

// A string ends in two zeros, and a zero inside of it is followed by a one.
void make_ascending_key(const Arrangement& arrangement, std::string_view key, std::uint64_t position, std::string& to) {
  to.clear();
  while (arrangement.has_text_keys && key.contains('\0')) {
    const std::size_t size = key.find('\0') + 1;
    (to += key.substr(0, size)) += '\1';
    key.remove_prefix(size);
  }
  to += key;
  if (arrangement.has_text_keys) to.append(2, '\0');
  if (arrangement.is_descending) invert(to);
  const std::uint64_t tail = std::byteswap(arrangement.reverses_ties ? ~position : position);
  to.append(reinterpret_cast<const char*>(&tail), position_bytes);
}

class RecordRestorer {
 public:
  explicit RecordRestorer(const Arrangement& arrangement) : arrangement_(arrangement) {}

  void append(SortRecord record, std::string& block) {
    const std::size_t tail_bytes = position_bytes + (arrangement_.has_text_keys ? 2 : 0);
    if (record.key.size() < tail_bytes)
      throw dataflow::ScratchFailure{"an agent returned items that cannot be decoded"};
    if (arrangement_.is_numbered) {
      record.value = value_.assign(record.value).append(record.key.substr(record.key.size() - position_bytes));
      if (arrangement_.reverses_ties) invert(std::span(value_).last(position_bytes));
    }
    record.key.remove_suffix(tail_bytes);
    if (arrangement_.is_descending || arrangement_.has_text_keys) record.key = plain_key(record.key);
    record.append_to(block);
  }

 private:
  std::string_view plain_key(std::string_view ascending) {
    key_ = ascending;
    if (arrangement_.is_descending) invert(key_);
    if (!arrangement_.has_text_keys || !key_.contains('\0')) return key_;
    std::size_t size = 0;
    for (std::size_t at = 0; at < key_.size(); at += key_[at] == '\0' ? 2 : 1) key_[size++] = key_[at];
    return {key_.data(), size};
  }

  const Arrangement& arrangement_;
  std::string key_, value_;
};

void merge_runs(dataflow::BlockStore& store, std::vector<Run> runs,
                const std::function<void(std::string_view)>& visit) {
  std::vector<dataflow::SortedRun> readers;
  readers.reserve(runs.size());
  for (Run& run : runs)
    readers.emplace_back([&store, &run, next = std::size_t{0}]() mutable {
      return next < run.size() ? take_block(store, run[next++]) : "";
    });
  dataflow::RunMerge merge(std::move(readers), dataflow::SortOrder::ascending, store.file(),
                           {store.wanted_block_bytes(), merging_bytes_max});
  for (std::optional<std::string> block = merge.step(); !block || !block->empty(); block = merge.step())
    if (block) visit(*block);
}

std::string records_between(std::string_view block, const KeyBounds& bounds) {
  std::string kept;
  for (SortRecord record; record.take_from(block);)
    if (record.key >= bounds.from && (!bounds.to || record.key < *bounds.to)) kept += record.whole;
  return kept;
}

class SortedLot final : public Lot {
 public:
  SortedLot(dataflow::BlockStore& store, const Arrangement& arrangement, std::size_t run_bytes)
      : store_(store), arrangement_(arrangement), run_bytes_(run_bytes) {}

  void add(dataflow::ParcelNumber number, dataflow::BlockStore& store, Run blocks) override {
    const std::string bytes = take_run(store, std::move(blocks));
    std::string_view parcel = bytes;
    std::uint64_t count = 0;
    data::read_varint(parcel, count);
    record_count += count;
    std::string key;
    for (std::uint64_t i = 0; i < count; ++i) {
      SortRecord record;
      if (!record.take_from(parcel)) throw dataflow::ScratchFailure{"a mapper returned items that cannot be decoded"};
      make_ascending_key(arrangement_, record.key, (number << index_bits) + i, key);
      if (unsorted_.empty()) unsorted_.reserve(run_bytes_);
      SortRecord{key, record.value}.append_to(unsorted_);
      if (unsorted_.size() + ++unsorted_count_ * dataflow::sort_bytes_per_record >= run_bytes_) end_run();
    }
  }

  // All lots may have the same distribution, so each takes its samples at another offset.
  std::vector<std::string> seal(const Seal& order) override {
    end_run();
    const std::uint64_t step = std::max<std::uint64_t>(order.bytes_per_sample, 1);
    std::uint64_t unsampled_bytes = order.lot * 0x9e3779b97f4a7c15U % step;
    std::vector<std::string> samples;
    merge_runs(store_, std::move(runs_), [&](std::string_view block) {
      blocks_.push_back(store_.put(block));
      for (SortRecord record; record.take_from(block); unsampled_bytes %= step) {
        if (firsts_.size() < blocks_.size()) firsts_.emplace_back(record.key.substr(0, bound_bytes_max));
        if (!arrangement_.has_fixed_numbers) record.key.remove_suffix(position_bytes);
        unsampled_bytes += record.whole.size();
        if (unsampled_bytes >= step) samples.emplace_back(record.key.substr(0, bound_bytes_max));
        if (unsampled_bytes % step + block.size() < step) unsampled_bytes += std::exchange(block, {}).size();
      }
    });
    return samples;
  }

  Fetched read(const Fetch& fetch) const override {
    const auto count_below = [&](const std::string& key) -> std::size_t {
      return std::ranges::lower_bound(firsts_, key) - firsts_.begin();
    };
    const std::size_t first = std::max<std::size_t>(count_below(fetch.bounds.from), 1) - 1;
    const std::size_t end = fetch.bounds.to ? count_below(*fetch.bounds.to) : blocks_.size();
    Fetched fetched;
    std::string buffer;
    for (std::size_t at = std::max(first, fetch.from.block), read_bytes = 0; at < end;
         read_bytes += blocks_[at++].size) {
      if (read_bytes >= fetched_bytes_max) return {std::move(fetched.blocks), Cursor{0, at}};
      const std::string_view block = store_.get(blocks_[at], buffer);
      fetched.blocks.push_back(
          {0, at == first || at + 1 == end ? records_between(block, fetch.bounds) : std::string(block)});
    }
    return fetched;
  }

 private:
  void end_run() {
    if (unsorted_count_ == 0) return;
    const data::Text records = words::adopted_text(std::exchange(unsorted_, {}));
    dataflow::SortedRun sorted(nullptr, store_.wanted_block_bytes());
    dataflow::sort_into(sorted, {{&records, 1}, std::exchange(unsorted_count_, 0)}, dataflow::SortOrder::ascending,
                        false);
    Run& run = runs_.emplace_back();
    for (std::string block = sorted.take_block(); !block.empty(); block = sorted.take_block())
      run.push_back(store_.put(block));
  }

  dataflow::BlockStore& store_;
  const Arrangement arrangement_;
  const std::size_t run_bytes_;
  std::string unsorted_;
  std::size_t unsorted_count_ = 0;
  std::vector<Run> runs_;
  Run blocks_;
  std::vector<std::string> firsts_;  // This has the beginning of the first key of each block.
};

}  // namespace

std::unique_ptr<Lot> make_sorted_lot(dataflow::BlockStore& store, const Arrangement& arrangement,
                                     std::size_t run_bytes) {
  return std::make_unique<SortedLot>(store, arrangement, run_bytes);
}

void each_sorted_block(dataflow::BlockStore& store, std::vector<Run> runs, const Arrangement& arrangement,
                       const std::function<void(std::string_view)>& visit) {
  RecordRestorer restorer(arrangement);
  std::string restored;
  merge_runs(store, std::move(runs), [&](std::string_view block) {
    restored.clear();
    for (SortRecord record; record.take_from(block);) restorer.append(record, restored);
    visit(restored);
  });
}

}  // namespace m31::runtime::depot
