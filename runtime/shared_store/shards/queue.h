// A shard's queue: the rows that the root has accepted, and that some copy of the shard may not have synced yet.
// store/format.md has their layout.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/shared_store/shards/shard_map.h"
#include "store/entry.h"

namespace m31::runtime::replication {

struct QueueRow {
  enum class Kind : std::uint8_t {
    seed,      // The payload is a Seed.
    commands,  // It was made by a CommandsWriter.
    change,    // It is a store::Change.
    last = change
  };
  // Returns nothing if the bytes are damaged. The payload points into them.
  static std::optional<QueueRow> parse(std::string_view bytes);

  QueuePosition previous, end;
  Kind kind{};
  std::string_view payload;
};

// The rows of the root's database `m` that a shard needs to know its space, the tags and the branches.
struct Seed {
  static Seed of(store::Tables& root, std::uint32_t space);
  // Makes a shard agree with them, whatever it had before.
  void plant(store::Tables& shard, std::uint64_t stamp) const;

  struct Row {
    std::string key, value;
    auto fields() { return std::tie(key, value); }
  };
  std::uint32_t space = 0;
  std::vector<Row> rows;
  auto fields() { return std::tie(space, rows); }
};

// Makes the payload for the commands of one batch on one shard.
class CommandsWriter {
 public:
  CommandsWriter(const std::string& branch, const std::vector<store::Author>& authors);
  // The conditions of the command are left out, because the root has checked them.
  void add(std::string_view record_key, const store::Command& command, std::uint8_t author);
  const std::string& payload() const { return payload_; }

 private:
  std::string payload_, command_;
};

// Reads such a payload. Each command is preceded by a hash of its key, so that one can be found without decoding all.
class CommandsReader {
 public:
  explicit CommandsReader(std::string_view payload);
  static std::uint32_t hash_of(std::string_view record_key);

  bool next();  // It returns false at the end.
  std::uint32_t hash() const { return hash_; }
  void decode(store::Command& command);
  bool is_sound() const { return is_sound_; }

  std::string branch;
  std::vector<store::Author> authors;

 private:
  std::string_view rest_, command_;
  std::uint32_t hash_ = 0;
  bool is_sound_;
};

// The caller has to write `row` afterwards. REQUIRES: the stamp is later than the shard's last one.
void append_to_queue(store::Tables& tables, ShardId shard, ShardRow& row, std::uint64_t stamp, QueueRow::Kind kind,
                     std::string_view payload);
void append_seed(store::Tables& tables, ShardId shard, ShardRow& row, std::uint64_t stamp);
void trim_queue(store::Tables& tables, ShardId shard, ShardRow& row, std::uint64_t stamp);

// Calls `visit(row, bytes)` for the rows after a stamp, until it returns false. Damage is a failure of `tables`.
void read_queue(store::Tables& tables, ShardId shard, std::uint64_t after,
                const std::function<bool(const QueueRow&, std::string_view)>& visit);
// Returns whether a copy at this position can be brought up to date from the queue.
bool queue_continues(store::Tables& tables, ShardId shard, const ShardRow& row, const QueuePosition& position);

}  // namespace m31::runtime::replication
