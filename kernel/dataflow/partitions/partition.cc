#include "kernel/dataflow/partitions/partition.h"

#include <algorithm>
#include <bit>

namespace m31::dataflow {

// The records of one key stay together, so only the others count.
unsigned Partition::bits_to_divide(std::size_t wanted_bytes) const {
  if (bytes - lead <= 2 * wanted_bytes) return 0;
  const auto wanted_bits = static_cast<unsigned>(std::bit_width(bytes / wanted_bytes));
  return std::min({wanted_bits, Divider::later_bits_max, KeyedRecord::hash_bits - prefix.bits});
}

Divider::Divider(BlockStore& store, HashPrefix common, unsigned bits)
    : store_(store),
      unused_bits_(KeyedRecord::hash_bits - common.bits - bits),
      partitions_(std::size_t{1} << bits),
      open_blocks_(partitions_.size()) {
  for (std::size_t i = 0; i < partitions_.size(); ++i)
    partitions_[i].prefix = {common.first + (i << unused_bits_), common.bits + bits};
}

void Divider::add_all(std::string_view block) {
  for (KeyedRecord record; record.take_from(block);) add(record);
}

void Divider::take(BlockStore::Block block) {
  add_all(store_.get(block, buffer_));
  store_.discard(std::move(block));
}

void Divider::add(const KeyedRecord& record) {
  const std::size_t number = std::uint64_t{record.hash} >> unused_bits_ & (partitions_.size() - 1);
  RecordBytes& block = open_blocks_[number];
  if (block.size() + record.size_max() > store_.wanted_block_bytes()) end_block(number);
  const std::size_t before = block.size();
  record.append_to(block);
  Partition& partition = partitions_[number];
  const auto size = static_cast<std::int64_t>(block.size() - before);
  partition.lead += record.hash == partition.leading_hash ? size : -size;
  partition.leading_hash = partition.lead < 0 ? record.hash : partition.leading_hash;
  partition.lead = std::abs(partition.lead);
  if (block.size() <= store_.wanted_block_bytes()) return;
  end_block(number);
  block = RecordBytes();  // The room for such a large record is not kept.
}

void Divider::end_block(std::size_t number) {
  RecordBytes& block = open_blocks_[number];
  if (block.size() == 0) return;
  partitions_[number].blocks.push_back(store_.put(block.view()));
  partitions_[number].bytes += block.size();
  block.clear();
}

std::vector<Partition> Divider::finish() {
  for (; !open_blocks_.empty(); open_blocks_.pop_back()) end_block(open_blocks_.size() - 1);
  std::erase_if(partitions_, [](const Partition& each) { return each.bytes == 0; });
  return std::move(partitions_);
}

PartitionReader::PartitionReader(const BlockStore& store, std::span<const Partition* const> partitions)
    : store_(store) {
  for (const Partition* const partition : partitions) cursors_.push_back({partition->blocks});
}

std::string_view PartitionReader::next_block_of(Cursor& cursor) const {
  if (cursor.blocks.empty()) return {};
  return store_.get(std::exchange(cursor.blocks, cursor.blocks.subspan(1)).front(), cursor.buffer);
}

void PartitionReader::advance(std::size_t cursor) {
  Cursor& at = cursors_[cursor];
  if (at.unread.empty()) at.unread = next_block_of(at);
  if (at.record.take_from(at.unread)) heads_.emplace(at.record.position, cursor);
}

std::string_view PartitionReader::next_block() {
  if (cursors_.size() == 1) return next_block_of(cursors_[0]);
  while (started_count_ < cursors_.size()) advance(started_count_++);
  for (merged_.clear(); !heads_.empty() && merged_.size() < store_.wanted_block_bytes();) {
    const std::size_t cursor = heads_.top().second;
    heads_.pop();
    cursors_[cursor].record.append_to(merged_);
    advance(cursor);
  }
  return merged_.view();
}

}  // namespace m31::dataflow
