#include "store/history/history.h"

#include "store/history/view_reader.h"
#include "store/lmdb/key.h"

namespace m31::store {

Version version_of(Tables& tables, const KnownSpace& space, std::string_view stored) {
  RecordView record;
  const char* fault = read_record(stored, record);
  Version version{record.version, record.stamp};
  if (!fault && !record.is_tombstone) fault = space.decode(record, version.record.emplace());
  if (fault) tables.damaged("space " + space.space.name + ": " + fault);
  return version;
}

Result<Versions> read_history(Tables& tables, const KnownSpace& space, const data::Datum& key, const std::string& from,
                              const View& view) {
  if (!space.space.options.versioning)
    return std::unexpected(not_versioned(space, view.is_present() ? ErrorCode::bad_record : ErrorCode::denied));
  const std::string record_key = space.key_of(key);
  Versions page{space.record_type};
  std::uint64_t newest = from.size() == 8 ? read_u64(from) : UINT64_MAX;
  std::size_t bytes = 0;
  const auto take = [&](std::string_view stored) {
    Version version = version_of(tables, space, stored);
    if (version.stamp > newest) return true;
    if (page.versions.size() == page_records_max || bytes >= page_bytes_max) {
      append_u64(version.stamp, page.next);
      return false;
    }
    bytes += stored.size();
    page.versions.push_back(std::move(version));
    return true;
  };
  if (!view.is_present()) {
    const auto reader = ViewReader::open(tables, space, view);
    if (!reader) return std::unexpected(reader.error());
    if (const auto own = tables.get(Database::branches, reader->branch().row_of(record_key))) take(*own);
    newest = std::min(newest, reader->stamp());
  }
  if (const auto present = tables.get(Database::records, record_key); present && !take(*present)) return page;
  tables.each(Database::history, record_key, version_row(record_key, newest),
              [&](std::string_view, std::string_view stored) { return take(stored); });
  return page;
}

}  // namespace m31::store
