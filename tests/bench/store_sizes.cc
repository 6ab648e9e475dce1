// One engine and one size: durable puts of new records in batches, an index over one attribute, look-ups by it.
// Usage: store_sizes m31|lmdb|sqlite DIRECTORY RECORDS BATCH
// Prints the three times in seconds, and a sum of what it found.
#include <lmdb.h>
#include <sqlite3.h>

#include <algorithm>
#include <bit>
#include <chrono>
#include <cstdio>
#include <cstring>
#include <span>
#include <stdexcept>

#include "kernel/data/varint.h"
#include "store/store.h"

namespace {

using namespace m31::data;
namespace store = m31::store;

constexpr std::int64_t lookups = 20'000, rows_of_a_group = 10;

struct Row {
  std::int64_t id, group;
  std::string text;
};

void need(int code) {
  if (code != 0) throw std::runtime_error("error " + std::to_string(code));
}

class Ours {
 public:
  explicit Ours(const std::string& directory) : store_(store::Store::open(directory).value()) {
    using namespace m31::types;
    store_
        ->add_space({.key = {"id", basic(TypeKind::int_)},
                     .attributes = {{"group", basic(TypeKind::int_)}, {"text", basic(TypeKind::string), false}}})
        .value();
  }
  void prepare(const std::vector<Row>& rows) {
    batches_[0].commands.clear();
    for (const Row& row : rows)
      batches_[0].commands.push_back({.key = Datum::of_int(row.id),
                                      .changes = {{.attribute = 0, .operand = Datum::of_int(row.group)},
                                                  {.attribute = 1, .operand = Datum::of_text(row.text)}},
                                      .replace = true});
  }
  void put(const std::vector<Row>& /*rows*/) { store_->apply(batches_)[0].value(); }
  void index() {
    for (find(0); store_->is_behind();) store_->catch_up();
  }
  std::int64_t find(std::int64_t group) {
    conditions_[0].value.integer = group;
    const auto found = store_->search(0, conditions_, SIZE_MAX);
    std::int64_t sum = 0;
    std::string_view bodies = found.value().bodies, text;
    for (std::uint64_t id = 0, in_group = 0;
         read_varint(bodies, id) && read_varint(bodies, in_group) && read_sized(bodies, text);)
      sum += unzigzag(id) + text.back();
    return sum;
  }

 private:
  std::unique_ptr<store::Store> store_;
  std::vector<store::Batch> batches_{1};
  std::vector<store::Condition> conditions_{{"group", Datum::of_int(0)}};
};

class Lmdb {
 public:
  explicit Lmdb(const std::string& directory) {
    need(mdb_env_create(&env_));
    need(mdb_env_set_maxdbs(env_, 2) | mdb_env_set_mapsize(env_, std::size_t{16} << 30));
    need(mdb_env_open(env_, directory.c_str(), MDB_NOTLS, 0600));
    need(mdb_txn_begin(env_, nullptr, 0, &txn_));
    need(mdb_dbi_open(txn_, "rows", MDB_CREATE, &rows_) | mdb_dbi_open(txn_, "index", MDB_CREATE, &index_));
    need(mdb_txn_commit(txn_));
  }
  void put(const std::vector<Row>& rows) {
    need(mdb_txn_begin(env_, nullptr, 0, &txn_));
    std::string bytes;
    for (const Row& row : rows) {
      std::int64_t id = std::byteswap(row.id);
      bytes.assign(reinterpret_cast<const char*>(&row.group), 8).append(row.text);
      MDB_val key{8, &id}, value{bytes.size(), bytes.data()};
      need(mdb_put(txn_, rows_, &key, &value, 0));
    }
    need(mdb_txn_commit(txn_));
  }
  void index() {
    std::vector<Entry> entries;
    MDB_cursor* const cursor = begin(rows_, 0);
    for (MDB_val key, value; mdb_cursor_get(cursor, &key, &value, MDB_NEXT) == 0;)
      entries.push_back({word(value, 0), std::byteswap(word(key, 0))});
    std::ranges::sort(entries);
    for (Entry& entry : entries) {
      entry = {std::byteswap(entry[0]), std::byteswap(entry[1])};
      MDB_val key{sizeof entry, &entry}, nothing{};
      need(mdb_put(txn_, index_, &key, &nothing, MDB_APPEND));
    }
    need(mdb_txn_commit(txn_));
  }
  std::int64_t find(std::int64_t group) {
    std::int64_t wanted = std::byteswap(group), sum = 0;
    MDB_cursor* const cursor = begin(index_, MDB_RDONLY);
    MDB_val entry{8, &wanted}, value{};
    for (auto step = MDB_SET_RANGE; mdb_cursor_get(cursor, &entry, &value, step) == 0 && word(entry, 0) == wanted;
         step = MDB_NEXT) {
      MDB_val key{8, static_cast<char*>(entry.mv_data) + 8};
      need(mdb_get(txn_, rows_, &key, &value));
      sum += std::byteswap(word(key, 0)) + static_cast<const char*>(value.mv_data)[value.mv_size - 1];
    }
    mdb_cursor_close(cursor);
    mdb_txn_abort(txn_);
    return sum;
  }

 private:
  using Entry = std::array<std::int64_t, 2>;
  static std::int64_t word(const MDB_val& bytes, std::size_t at) {
    std::int64_t number = 0;
    std::memcpy(&number, static_cast<const char*>(bytes.mv_data) + at, 8);
    return number;
  }
  MDB_cursor* begin(MDB_dbi database, unsigned flags) {
    MDB_cursor* cursor = nullptr;
    need(mdb_txn_begin(env_, nullptr, flags, &txn_));
    need(mdb_cursor_open(txn_, database, &cursor));
    return cursor;
  }

  MDB_env* env_ = nullptr;
  MDB_txn* txn_ = nullptr;
  MDB_dbi rows_ = 0, index_ = 0;
};

class Sqlite {
 public:
  explicit Sqlite(const std::string& directory) {
    need(sqlite3_open((directory + "/db").c_str(), &db_));
    run("pragma journal_mode=wal; pragma synchronous=full; pragma cache_size=-262144; pragma mmap_size=2000000000;"
        "create table t(id integer primary key, g integer, text text)");
    need(sqlite3_prepare_v2(db_, "insert into t values(?, ?, ?)", -1, &insert_, nullptr));
    need(sqlite3_prepare_v2(db_, "select id, text from t where g = ?", -1, &select_, nullptr));
  }
  void put(const std::vector<Row>& rows) {
    run("begin");
    for (const Row& row : rows) {
      need(sqlite3_bind_int64(insert_, 1, row.id) | sqlite3_bind_int64(insert_, 2, row.group) |
           sqlite3_bind_text(insert_, 3, row.text.c_str(), -1, nullptr));
      sqlite3_step(insert_);
      need(sqlite3_reset(insert_));
    }
    run("commit");
  }
  void index() { run("create index by_group on t(g); pragma wal_checkpoint(truncate)"); }
  std::int64_t find(std::int64_t group) {
    std::int64_t sum = 0;
    need(sqlite3_bind_int64(select_, 1, group));
    while (sqlite3_step(select_) == SQLITE_ROW)
      sum += sqlite3_column_int64(select_, 0) + sqlite3_column_text(select_, 1)[sqlite3_column_bytes(select_, 1) - 1];
    need(sqlite3_reset(select_));
    return sum;
  }

 private:
  void run(const char* sql) { need(sqlite3_exec(db_, sql, nullptr, nullptr, nullptr)); }

  sqlite3* db_ = nullptr;
  sqlite3_stmt *insert_ = nullptr, *select_ = nullptr;
};

double seconds_of(const auto& work) {
  const auto began = std::chrono::steady_clock::now();
  work();
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - began).count();
}

// Ids ascend, as those of events do; the records of a group are spread over all.
void measure(auto engine, std::int64_t count, std::int64_t batch_rows) {
  const std::int64_t groups = std::max<std::int64_t>(1, count / rows_of_a_group);
  double writing = 0;
  for (std::int64_t id = 0; id < count;) {
    std::vector<Row> rows;
    for (; id < count && std::ssize(rows) < batch_rows; ++id)
      rows.push_back({id, id * 2'654'435'761 % groups, "a line of text that belongs to record " + std::to_string(id)});
    if constexpr (requires { engine.prepare(rows); }) engine.prepare(rows);
    writing += seconds_of([&] { engine.put(rows); });
  }
  const double indexing = seconds_of([&] { engine.index(); });
  std::int64_t sum = 0;
  const double finding = seconds_of([&] {
    for (std::int64_t i = 0; i < lookups; ++i) sum += engine.find(i * 40'503 % groups);
  });
  std::printf("%g %g %g %ld\n", writing, indexing, finding / lookups, sum);
}

}  // namespace

int main(int argc, char** argv) try {
  const std::vector<std::string> arguments(argv + 1, argv + argc);
  const std::int64_t count = std::stoll(arguments.at(2)), batch_rows = std::stoll(arguments.at(3));
  if (arguments[0] == "m31") measure(Ours(arguments[1]), count, batch_rows);
  if (arguments[0] == "lmdb") measure(Lmdb(arguments[1]), count, batch_rows);
  if (arguments[0] == "sqlite") measure(Sqlite(arguments[1]), count, batch_rows);
} catch (const std::exception& error) {
  std::fprintf(stderr, "store_sizes: %s\n", error.what());
  return 1;
}
