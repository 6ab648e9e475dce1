#include "kernel/words/partitions/partition.h"

namespace m31::words {

Divider::Divider(BlockStore& store, unsigned used_bits, unsigned bits)
    : store_(store), used_bits_(used_bits), partitions_(std::size_t{1} << bits), open_blocks_(partitions_.size()) {
  for (Partition& partition : partitions_) partition.used_bits = used_bits + bits;
}

void Divider::add(const KeyedRecord& record) {
  const std::size_t number = record.hash >> used_bits_ & (partitions_.size() - 1);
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

}  // namespace m31::words
