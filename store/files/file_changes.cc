#include "store/files/file_changes.h"

#include "store/files/block_rows.h"
#include "store/lmdb/key.h"
#include "store/records/labels.h"

namespace m31::store {
namespace {

constexpr std::size_t chunks_dropped_max = 4096;

std::string upload_key(char kind, const UploadId& upload) {
  return std::string{kind}.append(upload.data(), upload.size());
}

void note_upload(Tables& tables, const std::string& key, std::uint64_t stamp, std::uint32_t part) {
  std::string value;
  append_u64(stamp, value);
  append_u32(part, value);
  tables.put(Database::meta, key, value);
}

void note_dead(Tables& tables, const FileRecord& file, std::uint64_t stamp) {
  if (file.size_bytes > 0) note_upload(tables, dead_key(file.upload), stamp, file_part(file.path()));
}

}  // namespace

std::string begun_key(const UploadId& upload) { return upload_key('u', upload); }
std::string dead_key(const UploadId& upload) { return upload_key('g', upload); }

void begin_upload(Tables& tables, const BeginUpload& change, std::uint64_t stamp) {
  note_upload(tables, begun_key(change.upload), stamp, change.part);
}

bool renew_upload(Tables& tables, const UploadId& upload, std::uint64_t stamp) {
  const auto note = tables.get(Database::meta, begun_key(upload));
  if (!note || note->size() != 12) return false;
  note_upload(tables, begun_key(upload), stamp, read_u32(note->substr(8)));
  return true;
}

void abandon_uploads(Tables& tables, const AbandonUploads& change) {
  for (const UploadId& upload : change.uploads) {
    const auto note = tables.get(Database::meta, begun_key(upload));
    if (!note || note->size() != 12) continue;
    note_upload(tables, dead_key(upload), 0, read_u32(note->substr(8)));
    tables.remove(Database::meta, begun_key(upload));
  }
}

Result<void> put_file(Tables& tables, const PutFile& change, std::uint64_t stamp) {
  FileRecord record = change.record, before;
  const std::string key = file_key(record.path());
  if (const auto stored = tables.get(Database::objects, key); stored && read_file_record(*stored, before)) before = {};
  note_dead(tables, before, stamp);
  record.version = before.version + 1;
  record.stamp = stamp;
  std::string bytes;
  write_file_record(record, bytes);
  tables.put(Database::objects, key, bytes);
  tables.remove(Database::meta, begun_key(record.upload));
  return set_labels(tables, key, change.labels);
}

std::size_t remove_files(Tables& tables, const RemoveFiles& change, std::uint64_t stamp) {
  std::size_t removed = 0;
  for (const std::string& path : change.paths) {
    const std::string key = file_key(path);
    const auto stored = tables.get(Database::objects, key);
    FileRecord record;
    // A damaged record can be removed too, but its chunks stay.
    const bool is_sound = stored && !read_file_record(*stored, record);
    if (!stored || (is_sound && record.path() != path)) continue;
    tables.remove(Database::objects, key);
    remove_labels(tables, key);
    if (is_sound) note_dead(tables, record, stamp);
    ++removed;
  }
  return removed;
}

// A note is removed together with the last chunks, so a kill in between leaves it for the next sweep.
std::size_t drop_uploads(Tables& tables, const DropUploads& change, std::uint64_t stamp) {
  std::size_t done = 0, left = chunks_dropped_max;
  for (const std::string& note : change.notes) {
    UploadId upload{};
    if (const auto value = tables.get(Database::meta, note);
        value && value->size() == 12 && note.size() == 1 + upload.size()) {
      note.copy(upload.data(), upload.size(), 1);
      left -= drop_blocks(tables, upload, left, stamp);
      left -= tables.remove_all(Database::chunks, chunk_range(read_u32(value->substr(8)), upload), left);
      if (left == 0) break;
      tables.remove(Database::meta, note);
    }
    ++done;
  }
  return done;
}

void drop_chunks(Tables& tables, const DropChunks& change) {
  const auto stored = tables.get(Database::objects, file_key(change.path));
  if (FileRecord file; stored && !read_file_record(*stored, file) && blocks_cover(tables, file, true))
    tables.remove_all(Database::chunks, chunk_range(file_part(file.path()), file.upload), chunks_dropped_max);
}

}  // namespace m31::store
