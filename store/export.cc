#include "store/export.h"

#include <fmt/format.h>

#include <cerrno>
#include <cstring>

#include "kernel/data/exchange.h"
#include "store/file_record.h"
#include "store/search.h"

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

Result<void> export_file(const Snapshot& snapshot, std::string_view stored, const LineWriter& write) {
  FileRecord file;
  if (const char* fault = read_file_record(stored, file)) return std::unexpected(Error{ErrorCode::damaged, fault});
  const std::string path = json_text(file.path());
  write(fmt::format(R"({{"file":{},"size":{}}})", path, file.size_bytes));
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
  for (std::string from;;) {
    auto page = Search(snapshot.txn, space, {}, snapshot.environment->directory()).page(from);
    if (!page) return std::unexpected(page.error());
    for (const data::Datum& record : page->records.decoded()) write(json_record(space.record_type, record));
    if (page->next.empty()) return {};
    from = std::move(page->next);
  }
}

Result<void> export_all(Snapshot& snapshot, const LineWriter& write) {
  Result<void> done;
  for (const auto& known : snapshot.catalogue.spaces()) {
    const std::string name = json_text(known->space.name);
    write(fmt::format(R"({{"space":{},"type":{}}})", name, json_text(types::show(known->record_type))));
    done = export_space(snapshot, *known, [&](std::string_view record) {
      write(fmt::format(R"({{"space":{},"record":{}}})", name, record));
    });
    if (!done) return done;
  }
  const int code =
      lmdb::for_each(snapshot.txn, lmdb::Database::objects, {}, [&](std::string_view, std::string_view file) {
        done = export_file(snapshot, file, write);
        return done ? 0 : ECANCELED;
      });
  if (done && code) return std::unexpected(lmdb::error_of(code, "cannot read", snapshot.environment->directory()));
  return done;
}

}  // namespace m31::store
