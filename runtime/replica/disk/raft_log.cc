#include "runtime/replica/disk/raft_log.h"

#include "kernel/data/codec.h"
#include "store/catalogue.h"
#include "store/file_record.h"
#include "store/key.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

using store::Database;
using store::Tables;

constexpr std::string_view head_row = "head";
constexpr std::size_t sum_bytes = 8, entry_head_bytes = sum_bytes + 8 + 1, looked_at_max = 4096;

std::string row_of_entry(std::uint64_t index) { return store::number_bytes(index); }

std::string with_checksum(std::string row) {
  row.replace(0, sum_bytes, store::number_bytes(store::chunk_sum(std::string_view(row).substr(sum_bytes))));
  return row;
}

bool has_right_checksum(std::string_view row) {
  return row.size() >= sum_bytes && store::read_u64(row) == store::chunk_sum(row.substr(sum_bytes));
}

store::Error damaged_log(const std::string& directory, const std::string& what) {
  return {store::ErrorCode::damaged, "the log in " + directory + " is damaged: " + what + " cannot be read"};
}

void remove_entries(Tables& tables, std::uint64_t from, std::uint64_t end) {
  auto cursor = tables.txn().cursor(Database::records);
  if (!cursor) return tables.fail(cursor.error());
  while (tables.found(cursor->seek_at_least(row_of_entry(from))) && cursor->key() < row_of_entry(end))
    tables.found(cursor->remove());
}

}  // namespace

store::Result<RaftLog> RaftLog::open(const std::string& directory) {
  return store::map_value(store::open_environment(directory, {}),
                          [](auto environment) { return RaftLog(std::move(environment)); });
}

store::Result<LogHead> RaftLog::read_head() const {
  return store::and_then(environment_->read(), [&](store::lmdb::Transaction txn) -> store::Result<LogHead> {
    Tables tables(txn);
    const auto row = tables.get(Database::meta, head_row);
    if (!row) return tables.checked<LogHead>({});
    const auto head = has_right_checksum(*row) ? codec::decode<LogHead>(row->substr(sum_bytes)) : std::nullopt;
    if (!head) return std::unexpected(damaged_log(txn.directory(), "its head"));
    return *head;
  });
}

store::Result<LogEntry> RaftLog::read(std::uint64_t index) const {
  return store::and_then(environment_->read(), [&](store::lmdb::Transaction txn) -> store::Result<LogEntry> {
    const auto row = Tables(txn).get(Database::records, row_of_entry(index));
    if (!row || row->size() < entry_head_bytes || !has_right_checksum(*row))
      return std::unexpected(damaged_log(txn.directory(), "entry " + std::to_string(index)));
    return LogEntry{index, store::read_u64(row->substr(sum_bytes)), (*row)[entry_head_bytes - 1] != 0,
                    std::string(row->substr(entry_head_bytes))};
  });
}

std::uint64_t RaftLog::term_at(std::uint64_t index) const {
  auto txn = environment_->read();
  const auto row = txn ? Tables(*txn).get(Database::records, row_of_entry(index)) : std::nullopt;
  return row && row->size() >= entry_head_bytes ? store::read_u64(row->substr(sum_bytes)) : 0;
}

std::uint64_t RaftLog::base_for(std::uint64_t bytes_max) const {
  auto txn = environment_->read();
  if (!txn || txn->used_bytes(Database::records) <= bytes_max) return 0;
  // It takes an eighth more than it must, so that most writes have nothing to remove.
  const std::uint64_t excess = txn->used_bytes(Database::records) - bytes_max + bytes_max / 8;
  std::uint64_t base = 0, bytes = 0, count = 0;
  Tables(*txn).each(Database::records, {}, {}, [&](std::string_view key, std::string_view row) {
    if (key.size() == 8) base = store::read_u64(key);
    bytes += store::lmdb::node_bytes(key.size() + row.size());
    return bytes < excess && ++count < looked_at_max;
  });
  return base;
}

store::Result<void> RaftLog::write(const LogHead& head, const std::vector<LogEntry>& entries) const {
  return store::lmdb::write_whole(*environment_, [&](store::lmdb::Transaction& txn) {
    Tables tables(txn);
    remove_entries(tables, 0, head.base_index + 1);
    remove_entries(tables, entries.empty() ? head.last_index + 1 : entries.front().index, UINT64_MAX);
    for (const LogEntry& entry : entries) {
      std::string row(sum_bytes, '\0');
      store::append_u64(entry.term, row);
      row += static_cast<char>(entry.is_change);
      row += entry.data;
      tables.found(txn.append(Database::records, row_of_entry(entry.index), with_checksum(std::move(row))));
    }
    tables.put(Database::meta, head_row, with_checksum(std::string(sum_bytes, '\0') + codec::encode(head)));
    return tables.code() != 0 || !tables.failure() ? tables.code() : store::lmdb::unreadable;
  });
}

}  // namespace m31::runtime::replication
