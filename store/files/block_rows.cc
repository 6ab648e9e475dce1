#include "store/files/block_rows.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "store/files/file_changes.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

constexpr std::size_t block_id_bytes = 20, copies_of_block_max = 64;

std::string with_upload(std::string prefix, const UploadId& upload) {
  prefix.append(upload.data(), upload.size());
  return prefix;
}

std::string with_block(std::string prefix, const BlockId& block) {
  std::string key = with_upload(std::move(prefix), block.upload);
  append_u32(block.first_chunk, key);
  return key;
}

std::string row_of_disk(char letter, DiskId disk) {
  std::string key{letter};
  append_u64(disk, key);
  return key;
}

template <class Value>
std::optional<Value> parse_block_row(Tables& tables, std::string_view bytes) {
  auto value = codec::decode<Value>(bytes);
  if (!value) tables.damaged("a row that describes a block is malformed");
  return value;
}

template <class Value, class Visit>
void each_row_of_blocks(Tables& tables, std::string_view prefix, std::string_view from, const Visit& visit) {
  tables.each(Database::meta, prefix, from, [&](std::string_view key, std::string_view bytes) {
    const auto value = parse_block_row<Value>(tables, key.size() > block_id_bytes ? bytes : std::string_view());
    if (!value) return false;
    BlockId block{.first_chunk = read_u32(key.substr(key.size() - 4))};
    key.copy(block.upload.data(), block.upload.size(), key.size() - block_id_bytes);
    return visit(block, *value);
  });
}

void write_copy(Tables& tables, const BlockId& block, const BlockCopy& copy) {
  const std::string key = with_block(row_of_disk('H', copy.disk), block);
  if (copy.state == CopyState::none)
    tables.remove(Database::meta, key);
  else
    tables.put(Database::meta, key, codec::encode(copy));
}

bool has_held_copy(const BlockRow& row) {
  return std::ranges::count(row.copies, CopyState::held, &BlockCopy::state) > 0;
}

void change_copy(Tables& tables, const CopyChange& change, std::uint64_t stamp) {
  auto row = find_block(tables, change.block);
  if (!row || change.disk == 0) return;
  const auto found = std::ranges::find(row->copies, change.disk, &BlockCopy::disk);
  const BlockCopy before = found == row->copies.end() ? BlockCopy{} : *found;
  if (before.stamp != change.stamp || before.state == change.to) return;
  if (found != row->copies.end()) row->copies.erase(found);
  const bool gives_up_bytes = before.state >= CopyState::held && change.to < CopyState::held;
  if ((gives_up_bytes && !has_held_copy(*row)) || row->copies.size() >= copies_of_block_max) return;
  const BlockCopy after{change.disk, change.to, stamp};
  if (after.state != CopyState::none) row->copies.push_back(after);
  tables.put(Database::meta, with_block("B", change.block), codec::encode(*row));
  write_copy(tables, change.block, after);
  tables.set_number(row_of_disk('D', change.disk), stamp);
}

}  // namespace

bool has_any_block(Tables& tables) { return tables.has_any(Database::meta, "B"); }

std::optional<BlockRow> find_block(Tables& tables, const BlockId& block) {
  const auto bytes = tables.get(Database::meta, with_block("B", block));
  return bytes ? parse_block_row<BlockRow>(tables, *bytes) : std::nullopt;
}

void each_block(Tables& tables, const VisitBlock& visit) { each_row_of_blocks<BlockRow>(tables, "B", {}, visit); }

void each_block_of(Tables& tables, const UploadId& upload, const VisitBlock& visit) {
  each_row_of_blocks<BlockRow>(tables, with_upload("B", upload), {}, visit);
}

void each_copy_on(Tables& tables, DiskId disk, const BlockId& from,
                  const std::function<bool(const BlockId&, const BlockCopy&)>& visit) {
  const std::string prefix = row_of_disk('H', disk);
  each_row_of_blocks<BlockCopy>(tables, prefix, with_block(prefix, from), visit);
}

std::uint64_t stamp_of_disk(Tables& tables, DiskId disk) { return tables.number(row_of_disk('D', disk)); }

std::vector<FileRecord> files_with_bytes(Tables& tables) {
  std::vector<FileRecord> files;
  tables.each(Database::objects, {}, {}, [&](std::string_view, std::string_view bytes) {
    if (FileRecord file; !read_file_record(bytes, file) && file.size_bytes > 0) files.push_back(std::move(file));
    return true;
  });
  return files;
}

bool is_upload_open(Tables& tables, const UploadId& upload) {
  return tables.get(Database::meta, begun_key(upload)).has_value();
}

std::optional<std::uint32_t> part_with_chunks(Tables& tables, const UploadId& upload) {
  for (std::uint32_t i = 0; i < file_parts; ++i)
    if (tables.get(Database::chunks, chunk_key(first_file_part + i, upload, 0))) return first_file_part + i;
  return std::nullopt;
}

bool blocks_cover(Tables& tables, const FileRecord& file, bool are_held) {
  std::uint64_t next = 0;
  bool fits = true;
  each_block_of(tables, file.upload, [&](const BlockId& block, const BlockRow& row) {
    fits = block.first_chunk == next && next < file.chunk_count() &&
           row.size_bytes == size_of_block(file.size_bytes, next, row.chunks) && (!are_held || has_held_copy(row));
    next += row.chunks;
    return fits;
  });
  return fits && next == file.chunk_count();
}

Result<void> add_block(Tables& tables, const AddBlock& change, std::uint64_t stamp) {
  std::vector<DiskId> disks = change.disks;
  std::ranges::sort(disks);
  if (change.chunks == 0 || change.chunks > block_chunks || change.size_bytes <= chunk_head_bytes ||
      change.size_bytes > block_bytes_max || disks.size() > copies_of_block_max || std::ranges::count(disks, 0) > 0 ||
      std::ranges::adjacent_find(disks) != disks.end())
    return std::unexpected(Error{ErrorCode::bad_record, "the shared store was sent a malformed block"});
  const bool is_open = renew_upload(tables, change.block.upload, stamp);
  if (!is_open && !disks.empty())
    return std::unexpected(Error{ErrorCode::stale, "the upload was interrupted for too long; store the file again"});
  // The file may have been removed since the leader planned to move it out of the state.
  if ((!is_open && !part_with_chunks(tables, change.block.upload)) || find_block(tables, change.block)) return {};
  write_block(tables, change, stamp);
  return {};
}

void write_block(Tables& tables, const AddBlock& change, std::uint64_t stamp) {
  BlockRow row{change.chunks, change.size_bytes};
  for (const DiskId disk : change.disks)
    write_copy(tables, change.block, row.copies.emplace_back(disk, CopyState::held, stamp));
  tables.put(Database::meta, with_block("B", change.block), codec::encode(row));
}

void change_copies(Tables& tables, const ChangeCopies& change, std::uint64_t stamp) {
  for (const CopyChange& each : change.changes) change_copy(tables, each, stamp);
}

std::size_t drop_blocks(Tables& tables, const UploadId& upload, std::size_t count_max, std::uint64_t stamp) {
  std::vector<std::pair<BlockId, BlockRow>> rows;
  each_block_of(tables, upload, [&](const BlockId& block, const BlockRow& row) {
    if (rows.size() < count_max) rows.emplace_back(block, row);
    return rows.size() < count_max;
  });
  for (const auto& [block, row] : rows) {
    tables.remove(Database::meta, with_block("B", block));
    for (const BlockCopy& copy : row.copies) {
      write_copy(tables, block, {.disk = copy.disk});
      tables.set_number(row_of_disk('D', copy.disk), stamp);
    }
  }
  return rows.size();
}

void forget_all_blocks(Tables& tables) {
  for (const std::string_view rows : {"B", "D", "H"}) tables.remove_all(Database::meta, rows);
}

}  // namespace m31::store
