#include "store/lmdb/formats.h"

namespace m31::store {

std::uint64_t format_of(Tables& tables) {
  const std::uint64_t format = tables.number("f");
  const std::string& directory = tables.txn().directory();
  if (format > spread_format)
    tables.fail({ErrorCode::newer_format, "the store in " + directory + " has format " + std::to_string(format) +
                                              ", but this program supports formats up to " +
                                              std::to_string(spread_format) + ": use the newer program that wrote it"});
  if (format >= store_format && !tables.txn().has(Database::labeled))
    tables.fail({ErrorCode::newer_format,
                 "the store in " + directory + " was upgraded after this program opened it: start the program again"});
  return format;
}

void raise_format(Tables& tables) {
  if (format_of(tables) >= store_format) return;
  // Older programs read the format only when they start. They do read these two numbers before every write, and fail if
  // they are too short.
  for (const auto key : {stamp_key, version_key}) {
    tables.set_number(key(store_format), tables.number(key(1)));
    tables.put(Database::meta, key(1), "2");
  }
  tables.set_number("f", store_format);
}

void note_catalogue_change(Tables& tables) {
  const std::string_view key = version_key(format_of(tables));
  tables.set_number(key, tables.number(key) + 1);
}

bool is_replica(const lmdb::Transaction& txn) {
  std::string_view row;
  return txn.get(Database::meta, applied_row, row) == 0;
}

void remove_replica_rows(Tables& tables) {
  for (const std::string_view rows :
       {applied_row, client_rows, grant_rows, keep_dead_row, fence_row, spread_default_row})
    tables.remove_all(Database::meta, rows);
}

}  // namespace m31::store
