#include "runtime/shared_store/shards/row_pages.h"

#include <cerrno>

#include "kernel/data/varint.h"

namespace m31::runtime::replication {
namespace {

static_assert(static_cast<unsigned>(store::Database::authors) + 1 == store::lmdb::database_count);

store::Database database_at(std::uint32_t step) {
  return step == 0 ? store::Database::authors : static_cast<store::Database>(step - 1);
}

}  // namespace

void add_to_page(std::string_view key, std::string_view value, RowPage& page) {
  data::write_sized(key, page.rows);
  data::write_sized(value, page.rows);
}

RowPage read_row_page(store::Tables& tables, const RowCursor& from, std::size_t bytes_max, const RowFilter& wants) {
  RowPage page;
  for (std::uint32_t step = from.step; step < store::lmdb::database_count && !page.next; ++step) {
    const store::Database database = database_at(step);
    if (!page.rows.empty()) return page.next = {step}, page;
    page.database = static_cast<std::uint32_t>(database);
    tables.each(database, {}, step == from.step ? from.key : std::string_view(), [&](auto key, auto value) {
      if (!wants(database, key, value)) return true;
      if (page.rows.size() >= bytes_max)
        page.next = {step, std::string(key)};
      else
        add_to_page(key, value, page);
      return !page.next;
    });
  }
  return page;
}

store::Result<void> write_row_page(store::lmdb::Environment& environment, const RowPage& page, const RowWriter& visit) {
  if (page.rows.empty()) return {};
  return store::lmdb::write_whole(environment, [&](store::lmdb::Transaction& txn) {
    store::Tables tables(txn);
    for (std::string_view rest = page.rows, key, value; !rest.empty();) {
      if (page.database >= store::lmdb::database_count || !data::read_sized(rest, key) ||
          !data::read_sized(rest, value))
        return EBADMSG;
      if (const int code = visit(tables, static_cast<store::Database>(page.database), key, value)) return code;
    }
    return tables.code();
  });
}

store::Result<void> append_row_page(store::lmdb::Environment& environment, const RowPage& page) {
  return write_row_page(environment, page, [](store::Tables& tables, store::Database database, auto key, auto value) {
    return tables.txn().append(database, key, value);
  });
}

}  // namespace m31::runtime::replication
