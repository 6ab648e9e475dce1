#include "store/backup/export.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include "kernel/data/exchange.h"
#include "store/files/block_rows.h"
#include "store/files/file_record.h"
#include "store/history/history.h"
#include "store/history/tags_and_branches.h"
#include "store/records/labels.h"
#include "store/records/search.h"

namespace m31::store {
namespace {

std::string json_text(std::string_view text, types::TypeKind kind = types::TypeKind::string) {
  return data::to_json(types::basic(kind), data::Datum::of_text(text)).value_or("null");
}

// A field that JSON cannot say, NaN for one, is the text of the expression that makes it.
std::string json_record(const types::Type* type, const data::Datum& record) {
  if (auto whole = data::to_json(type, record)) return std::move(*whole);
  std::string text;
  for (std::size_t i = 0; i < type->args.size(); ++i) {
    const auto field = data::to_json(type->args[i], record.items[i]);
    text += fmt::format("{}{}:{}", i ? ',' : '{', json_text(type->names[i]),
                        field ? *field : json_text(data::show(type->args[i], record.items[i])));
  }
  return text + "}";
}

// Returns the field `labels` with its comma, or nothing if there are none.
std::string json_labels(Snapshot& snapshot, std::string_view key) {
  Tables tables(snapshot.txn);
  std::string text;
  for (const Label& label : read_labels(tables, key)) {
    const data::Datum& value = label.value.items[0];
    text +=
        fmt::format("{}{}:{}", text.empty() ? R"(,"labels":{)" : ",", json_text(label.name),
                    data::to_json(label.value.type, value).value_or(json_text(data::show(label.value.type, value))));
  }
  return text.empty() ? text : text + "}";
}

// Calls `visit` for each record of a space, in the order of keys.
Result<void> each_record(Snapshot& snapshot, const KnownSpace& space,
                         const std::function<void(const data::Datum&)>& visit) {
  for (std::string from;;) {
    auto page = Search(snapshot.txn, space, {}).page(from);
    if (!page) return std::unexpected(page.error());
    for (const data::Datum& record : page->records.decoded()) visit(record);
    if (page->next.empty()) return {};
    from = std::move(page->next);
  }
}

// Writes the rows of one space in `h` or in a branch, whose keys begin with `prefix` and then the partition.
void export_versions(Tables& tables, Database database, const std::string& prefix, const KnownSpace& space,
                     const std::string& head, const LineWriter& write) {
  tables.each(
      database, prefix, prefix + partition_prefix(space.first_partition),
      [&](std::string_view row, std::string_view stored) {
        row.remove_prefix(prefix.size());
        if (row.size() < 4 + (prefix.empty() ? 12 : 0) || !space.has_partition(read_u32(row))) return false;
        const Version version = version_of(tables, space, stored);
        if (tables.failure()) return false;
        std::string what;
        if (version.record) {
          what = fmt::format(R"("value":{})", json_record(space.record_type, *version.record));
        } else {  // A tombstone has no key of its own, so the key is taken from any version that the record has had.
          const std::string key = prefix.empty() ? std::string(row.substr(0, row.size() - 8)) : long_key(row);
          std::optional<data::Datum> record;
          if (const auto present = tables.get(Database::records, key))
            record = version_of(tables, space, *present).record;
          tables.each(Database::history, key, {}, [&](std::string_view, std::string_view other) {
            if (!record) record = version_of(tables, space, other).record;
            return !record;
          });
          if (!record || tables.failure()) return true;
          const types::Type* const type =
              types::record_of(std::array{std::string_view(space.space.key.name)}, std::array{space.space.key.type});
          what = fmt::format(R"("deleted":{})", json_record(type, data::Datum::of_items({record->items[0]})));
        }
        write(fmt::format(R"({{{},"version":{},"stamp":{},{}}})", head, version.version, version.stamp, what));
        return true;
      });
}

Result<void> export_past_and_branches(Snapshot& snapshot, const LineWriter& write) {
  Tables tables(snapshot.txn);
  for (const auto& space : snapshot.catalogue.spaces())
    export_versions(tables, Database::history, {}, *space, fmt::format(R"("history":{})", json_text(space->space.name)),
                    write);
  for (const Mark& tag : all_tags(tables))
    write(fmt::format(R"({{"tag":{},"stamp":{}}})", json_text(tag.name), tag.stamp));
  for (const Mark& mark : all_branches(tables)) {
    const std::string name = json_text(mark.name), prefix = find_branch(tables, mark.name).value_or(Branch{}).prefix();
    write(fmt::format(R"({{"branch":{},"base":{}}})", name, mark.stamp));
    for (const auto& space : snapshot.catalogue.spaces())
      export_versions(tables, Database::branches, prefix, *space,
                      fmt::format(R"("branch":{},"of":{})", name, json_text(space->space.name)), write);
  }
  return tables.checked<void>({});
}

Result<void> export_file(Snapshot& snapshot, std::string_view stored, const LineWriter& write) {
  FileRecord file;
  if (const char* fault = read_file_record(stored, file)) return std::unexpected(Error{ErrorCode::damaged, fault});
  const std::string path = json_text(file.path());
  if (Tables tables(snapshot.txn);
      file.size_bytes > 0 && !part_with_chunks(tables, file.upload) && blocks_cover(tables, file, false))
    return std::unexpected(
        Error{ErrorCode::not_found, fmt::format("file {} lies in the blocks of a shared store, and not in this copy; "
                                                "export with `--store shared`, or name one space",
                                                path)});
  write(
      fmt::format(R"({{"file":{},"size":{}{}}})", path, file.size_bytes, json_labels(snapshot, file_key(file.path()))));
  for (std::uint32_t number = 0; number < file.chunk_count(); ++number) {
    std::string_view chunk;
    snapshot.txn.get(lmdb::Database::chunks, chunk_key(file_part(file.path()), file.upload, number), chunk);
    const std::string_view bytes = chunk.substr(std::min(chunk.size(), chunk_head_bytes));
    const std::uint64_t sum = chunk_sum(bytes);
    if (bytes.empty() || std::memcmp(&sum, chunk.data(), sizeof sum) != 0)
      return std::unexpected(Error{ErrorCode::damaged, fmt::format("file {}: chunk {} is damaged", path, number)});
    write(fmt::format(R"({{"file":{},"at":{},"base64":{}}})", path, number * chunk_bytes_max,
                      json_text(bytes, types::TypeKind::bytes)));
  }
  return {};
}

}  // namespace

Result<void> export_space(Snapshot& snapshot, const KnownSpace& space, const LineWriter& write) {
  if (space.is_spread) return std::unexpected(spread_elsewhere(space));
  return each_record(snapshot, space,
                     [&](const data::Datum& record) { write(json_record(space.record_type, record)); });
}

Result<void> export_all(Snapshot& snapshot, const LineWriter& write) {
  Result<void> done = snapshot.catalogue.refuse_if_spread();
  if (!done) return done;
  for (const auto& known : snapshot.catalogue.spaces()) {
    const std::string name = json_text(known->space.name);
    write(fmt::format(R"({{"space":{},"type":{}}})", name, json_text(types::show(known->record_type))));
    const bool has_labels = snapshot.txn.entry_count(Database::labels) > 0;
    done = each_record(snapshot, *known, [&](const data::Datum& record) {
      write(fmt::format(R"({{"space":{},"record":{}{}}})", name, json_record(known->record_type, record),
                        has_labels ? json_labels(snapshot, known->key_of(record.items[0])) : ""));
    });
    if (!done) return done;
  }
  const int code =
      lmdb::for_each(snapshot.txn, lmdb::Database::objects, {}, [&](std::string_view, std::string_view file) {
        done = export_file(snapshot, file, write);
        return done ? 0 : ECANCELED;
      });
  if (done && code) return std::unexpected(lmdb::error_of(code, "cannot read", snapshot.environment->directory()));
  return done ? export_past_and_branches(snapshot, write) : done;
}

}  // namespace m31::store
