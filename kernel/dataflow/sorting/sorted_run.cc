#include "kernel/dataflow/sorting/sorted_run.h"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>
#include <utility>
#include <vector>

namespace m31::dataflow {
namespace {

// Sorts by seven bytes of the keys at a time, which lie beside the records' places. Only records that are equal in
// those are looked at again.
class KeySorter {
 public:
  explicit KeySorter(const UnsortedRecords& records) : blocks_(records.blocks) {
    entries_.reserve(records.count);
    SortRecord record;
    for (std::uint64_t block = 0; block < blocks_.size(); ++block) {
      const std::string_view whole = blocks_[block].view();
      std::uint64_t offset = 0;
      for (std::string_view rest = whole; record.take_from(rest); offset = whole.size() - rest.size())
        entries_.push_back({digit_of(record.key, 0), block << 32 | offset});
    }
  }

  void sort(SortOrder order) {
    if (order == SortOrder::descending) {
      std::ranges::reverse(entries_);
      place_mask_ = ~std::uint64_t{0};
    }
    for (pending_ = {{entries_, 0}}; !pending_.empty();) {
      const Group group = pending_.back();
      pending_.pop_back();
      sort_group(group);
    }
    if (order != SortOrder::ascending) std::ranges::reverse(entries_);
  }

  // Calls use(record, place) for each record, in the sorted order.
  template <class Use>
  void each(Use use) const {
    for (std::size_t i = 0; i < entries_.size(); ++i) {
      prefetch(entries_, i);
      use(record_at(entries_[i].place), entries_[i].place);
    }
  }

 private:
  static constexpr std::size_t digit_bytes = 7, radix_entries_min = 256, prefetched_ahead = 8;
  struct Entry {
    std::uint64_t digit;
    std::uint64_t place;  // This is the number of the block and the offset in it.
  };
  struct Group {
    std::span<Entry> entries;
    std::size_t depth;  // Their keys are equal in so many bytes.
  };

  // The last byte is the number of bytes that are left, up to 8, so that a shorter key comes first.
  static std::uint64_t digit_of(std::string_view key, std::size_t depth) {
    const std::size_t left = key.size() - depth;
    std::uint64_t bytes = 0;
    if (left > digit_bytes)
      std::memcpy(&bytes, key.data() + depth, sizeof bytes);
    else
      std::memcpy(&bytes, key.data() + depth, left);
    return (std::byteswap(bytes) & ~std::uint64_t{0xff}) | std::min(left, digit_bytes + 1);
  }

  std::string_view from(std::uint64_t place) const {
    std::string_view rest = blocks_[place >> 32].view();
    rest.remove_prefix(static_cast<std::uint32_t>(place));
    return rest;
  }
  [[gnu::always_inline]] SortRecord record_at(std::uint64_t place) const {
    SortRecord record;
    std::string_view rest = from(place);
    record.take_from(rest);
    return record;
  }
  void prefetch(std::span<const Entry> entries, std::size_t i) const {
    if (i + prefetched_ahead >= entries.size()) return;
    const char* const record = from(entries[i + prefetched_ahead].place).data();
    __builtin_prefetch(record);
    __builtin_prefetch(record + 64);
  }

  void sort_group(Group group) {
    const std::span<Entry> entries = group.entries;
    std::uint64_t differing = 0;
    for (std::size_t i = 0; i < entries.size(); ++i) {
      if (group.depth > 0) {
        prefetch(entries, i);
        entries[i].digit = digit_of(record_at(entries[i].place).key, group.depth);
      }
      differing |= entries[i].digit ^ entries[0].digit;
    }
    if (entries.size() >= radix_entries_min)
      sort_by_radix(entries, differing);
    else if (differing != 0)
      std::ranges::sort(entries, [mask = place_mask_](const Entry& a, const Entry& b) {
        return a.digit != b.digit ? a.digit < b.digit : (a.place ^ mask) < (b.place ^ mask);
      });
    for (std::size_t begin = 0, end = 0; begin < entries.size(); begin = end) {
      while (end < entries.size() && entries[end].digit == entries[begin].digit) ++end;
      if (end - begin > 1 && (entries[begin].digit & 0xff) > digit_bytes)
        pending_.push_back({entries.subspan(begin, end - begin), group.depth + digit_bytes});
    }
  }

  void sort_by_radix(std::span<Entry> entries, std::uint64_t differing) {
    spare_.resize(std::max(spare_.size(), entries.size()));
    std::span<Entry> source = entries, target(spare_.data(), entries.size());
    for (unsigned shift = 0; shift < 64; shift += 8) {
      if ((differing >> shift & 0xff) == 0) continue;
      std::array<std::uint32_t, 256> next{};
      for (const Entry& entry : source) ++next[entry.digit >> shift & 0xff];
      for (std::uint32_t total = 0; std::uint32_t & count : next) total += std::exchange(count, total);
      for (const Entry& entry : source) target[next[entry.digit >> shift & 0xff]++] = entry;
      std::swap(source, target);
    }
    if (source.data() != entries.data()) std::ranges::copy(source, entries.begin());
  }

  const std::span<const data::Text> blocks_;
  std::vector<Entry> entries_, spare_;
  std::vector<Group> pending_;
  std::uint64_t place_mask_ = 0;  // It turns the order of places into that of the entries before sorting.
};

}  // namespace

void SortedRun::add(const SortRecord& record) {
  const std::size_t size = record.key.size() + record.value.size() + 2 * data::varint_bytes_max;
  if (open_block_.size() + size > block_bytes_) end();
  if (open_block_.empty()) open_block_.reserve(std::max(block_bytes_, size));
  record.whole.empty() ? record.append_to(open_block_) : void(open_block_ += record.whole);
}

void SortedRun::add_block(std::string records) {
  if (records.empty()) return;
  largest_block_bytes_ = std::max(largest_block_bytes_, records.size());
  if (!scratch_) return blocks_.push_back({std::move(records)});
  const auto offset = scratch_->write(records);
  if (!offset) throw ScratchFailure{offset.error()};
  blocks_.push_back({{}, *offset, records.size()});
}

std::string SortedRun::take_block() {
  if (blocks_.empty()) return next_block_ ? next_block_() : "";
  Block block = std::move(blocks_.front());
  blocks_.pop_front();
  if (block.size == 0) return std::move(block.records);
  block.records.resize(block.size);
  if (const auto read = scratch_->read(block.offset, block.records); !read) throw ScratchFailure{read.error()};
  scratch_->discard(block.offset, block.size);
  return std::move(block.records);
}

void sort_into(SortedRun& run, const UnsortedRecords& records, SortOrder order, bool is_numbered) {
  KeySorter sorter(records);
  sorter.sort(order);
  std::string numbered;
  sorter.each([&](const SortRecord& record, std::uint64_t place) {
    if (!is_numbered) return run.add(record);
    const std::uint64_t position = std::byteswap(place + (std::uint64_t{records.first_block} << 32));
    numbered.assign(record.value).append(reinterpret_cast<const char*>(&position), position_bytes);
    run.add({record.key, numbered});
  });
  run.end();
}

}  // namespace m31::dataflow
