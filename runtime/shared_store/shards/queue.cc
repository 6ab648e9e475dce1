#include "runtime/shared_store/shards/queue.h"

#include <xxhash.h>

#include <algorithm>
#include <cstring>

#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "runtime/shared_store/protocol/store_formats.h"
#include "store/history/tags_and_branches.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::runtime::replication {
namespace {

using store::Database;

// A piece fills one page of LMDB. A longer value needs adjacent pages, and a queue would soon leave none of those.
constexpr std::size_t queue_piece_bytes = 4096 - store::lmdb::page_header_bytes;
constexpr std::size_t queue_key_bytes = 1 + 4 + 4 + 8 + 4, queue_stamp_at = 1 + 4 + 4;

std::string key_in_queue(ShardId shard, std::uint64_t stamp) {
  std::string key = row_of_shard(queue_rows, shard);
  store::append_u64(stamp, key);
  return key;
}

}  // namespace

std::optional<QueueRow> QueueRow::parse(std::string_view bytes) {
  if (bytes.size() < 8) return std::nullopt;
  QueueRow row{.end = {.checksum = store::read_u64(bytes)}, .payload = bytes.substr(8)};
  if (XXH3_64bits(row.payload.data(), row.payload.size()) != row.end.checksum ||
      !codec::read(row.payload, row.previous) || !codec::read(row.payload, row.end.stamp) ||
      !codec::read(row.payload, row.kind))
    return std::nullopt;
  row.end.bytes = row.previous.bytes + bytes.size();
  return row;
}

Seed Seed::of(store::Tables& root, std::uint32_t space) {
  Seed seed{space};
  for (const std::string& prefix : {store::row_of_space('s', space), store::row_of_space('i', space), std::string("k"),
                                    std::string("b"), std::string("n/branch"), std::string("n/partition")})
    root.each(Database::meta, prefix, {}, [&](std::string_view key, std::string_view value) {
      seed.rows.push_back({std::string(key), std::string(value)});
      return true;
    });
  return seed;
}

void Seed::plant(store::Tables& shard, std::uint64_t stamp) const {
  for (const store::Mark& mark : store::all_branches(shard)) {
    const auto row = std::ranges::find(rows, 'b' + mark.name, &Row::key);
    const std::string number = store::find_branch(shard, mark.name).value_or(store::Branch{}).prefix();
    if (row == rows.end() || !row->value.starts_with(number)) std::ignore = store::drop_branch(shard, mark.name);
  }
  for (const std::string_view prefix : {"i", "k"}) shard.remove_all(Database::meta, prefix);
  for (const auto& [key, value] : rows) shard.put(Database::meta, key, value);
  // The spaces of a store are numbered without gaps, so the others appear as dropped.
  const std::string tombstone = store::tombstone_row(0);
  for (std::uint32_t id = 0; id < space; ++id) shard.put(Database::meta, store::row_of_space('s', id), tombstone);
  shard.set_number("n/space", space + 1);
  shard.set_number(store::stamp_key(store::store_format), stamp);
  store::note_catalogue_change(shard);
}

CommandsWriter::CommandsWriter(const std::string& branch, const std::vector<store::Author>& authors)
    : payload_(codec::encode(branch) + codec::encode(authors)) {}

void CommandsWriter::add(std::string_view record_key, const store::Command& command, std::uint8_t author) {
  if (command.if_stamp || command.if_version) {
    store::Command plain = command;
    plain.if_stamp = plain.if_version = std::nullopt;
    return add(record_key, plain, author);
  }
  command_.assign(1, static_cast<char>(author));
  codec::write(command, command_);
  store::append_u32(CommandsReader::hash_of(record_key), payload_);
  data::write_sized(command_, payload_);
}

CommandsReader::CommandsReader(std::string_view payload)
    : rest_(payload), is_sound_(codec::read(rest_, branch) && codec::read(rest_, authors)) {}

std::uint32_t CommandsReader::hash_of(std::string_view record_key) {
  return static_cast<std::uint32_t>(XXH3_64bits(record_key.data(), record_key.size()));
}

bool CommandsReader::next() {
  if (rest_.empty() || !is_sound_) return false;
  is_sound_ = rest_.size() > sizeof hash_;
  if (!is_sound_) return false;
  hash_ = store::read_u32(rest_);
  rest_.remove_prefix(sizeof hash_);
  return is_sound_ = data::read_sized(rest_, command_) && !command_.empty();
}

void CommandsReader::decode(store::Command& command) {
  std::string_view bytes = command_.substr(1);
  command.author = static_cast<std::uint8_t>(command_[0]);
  is_sound_ = codec::read(bytes, command) && bytes.empty();
}

void append_to_queue(store::Tables& tables, ShardId shard, ShardRow& row, std::uint64_t stamp, QueueRow::Kind kind,
                     std::string_view payload) {
  ENSURE(stamp > row.last.stamp);
  std::string bytes(8, '\0');
  codec::write(row.last, bytes);
  codec::write(stamp, bytes);
  codec::write(kind, bytes);
  bytes += payload;
  row.last = {stamp, row.last.bytes + bytes.size(), XXH3_64bits(bytes.data() + 8, bytes.size() - 8)};
  bytes.replace(0, 8, store::number_bytes(row.last.checksum));
  std::string key = key_in_queue(shard, stamp);
  for (std::uint32_t piece = 0; piece * queue_piece_bytes < bytes.size(); ++piece) {
    key.resize(queue_key_bytes - sizeof piece);
    store::append_u32(piece, key);
    tables.put(Database::meta, key, std::string_view(bytes).substr(piece * queue_piece_bytes, queue_piece_bytes));
  }
}

void append_seed(store::Tables& tables, ShardId shard, ShardRow& row, std::uint64_t stamp) {
  append_to_queue(tables, shard, row, stamp, QueueRow::Kind::seed, codec::encode(Seed::of(tables, shard.space)));
  row.barrier = stamp;
}

void trim_queue(store::Tables& tables, ShardId shard, ShardRow& row, std::uint64_t stamp) {
  if (stamp <= row.trimmed.stamp) return;
  row.trimmed = row.last;
  read_queue(tables, shard, stamp, [&](const QueueRow& first_kept, std::string_view) {
    row.trimmed = first_kept.previous;
    return false;
  });
  const std::string prefix = row_of_shard(queue_rows, shard);
  std::size_t pieces = 0;
  tables.each(Database::meta, prefix, {}, [&](std::string_view key, std::string_view) {
    return key.size() == queue_key_bytes && store::read_u64(key.substr(queue_stamp_at)) <= stamp && ++pieces > 0;
  });
  tables.remove_all(Database::meta, prefix, pieces);
}

void read_queue(store::Tables& tables, ShardId shard, std::uint64_t after,
                const std::function<bool(const QueueRow&, std::string_view)>& visit) {
  std::string bytes;
  const auto end_row = [&] {
    const auto row = QueueRow::parse(bytes);
    if (!row) tables.damaged("a row in the queue of a shard cannot be read");
    const bool goes_on = row && visit(*row, bytes);
    bytes.clear();
    return goes_on;
  };
  tables.each(Database::meta, row_of_shard(queue_rows, shard), key_in_queue(shard, after + 1),
              [&](std::string_view key, std::string_view piece) {
                const bool begins_row = key.ends_with(std::string_view("\0\0\0\0", 4));
                if (begins_row && !bytes.empty() && !end_row()) return false;
                bytes += piece;
                return true;
              });
  if (!bytes.empty() && !tables.failure()) end_row();
}

bool queue_continues(store::Tables& tables, ShardId shard, const ShardRow& row, const QueuePosition& position) {
  bool continues = position == row.last;
  read_queue(tables, shard, position.stamp, [&](const QueueRow& next, std::string_view) {
    continues = next.previous == position;
    return false;
  });
  return continues;
}

}  // namespace m31::runtime::replication
