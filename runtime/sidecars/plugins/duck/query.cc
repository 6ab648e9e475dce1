#include "runtime/sidecars/plugins/duck/query.h"

#include <fcntl.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <iostream>
#include <memory>
#include <numeric>
#include <thread>

#include "kernel/data/batch_table.h"
#include "kernel/data/column_names.h"
#include "kernel/data/varint.h"
#include "runtime/base/io/fd.h"
#include "runtime/sidecars/plugins/duck/arrow_table.h"
#include "runtime/sidecars/plugins/duck/batch_writer.h"
#include "runtime/sidecars/plugins/duck/changed_columns.h"
#include "runtime/sidecars/plugins/duck/virtual_path.h"

namespace m31::duck {
namespace {

// DuckDB spills into $TMPDIR, which is only private in the jail. This puts a folder of its own there, and removes it
// again, also after a signal.
class ScratchFolder {
 public:
  ScratchFolder() : path_(std::filesystem::temp_directory_path() / "m31-duck-XXXXXX") {
    if (!::mkdtemp(path_.data())) throw Error("cannot create a folder in $TMPDIR: " + runtime::system_message(errno));
    ::setenv("TMPDIR", path_.c_str(), 1);
    std::signal(SIGPIPE, SIG_IGN);
    sigset_t signals{};
    for (const int each : {SIGHUP, SIGINT, SIGTERM}) ::sigaddset(&signals, each);
    ::pthread_sigmask(SIG_BLOCK, &signals, nullptr);
    std::thread([signals, path = path_] {
      int signal = 0;
      ::sigwait(&signals, &signal);
      remove(path);
      ::_exit(128 + signal);
    }).detach();
  }
  ScratchFolder(const ScratchFolder&) = delete;
  ~ScratchFolder() { remove(path_); }

 private:
  static void remove(const std::string& path) {
    std::error_code ignored;
    std::filesystem::remove_all(path, ignored);
  }

  std::string path_;
};

// A query may read the rows several times, so they are copied. `rows` is a view of that copy, because a table
// would turn a column of nulls into integers, which cannot be compared with strings.
void load_rows(void* connection) {
  ArrowTable table;
  table.create_view(connection);
  const std::string sent = ArrowTable::view_name;
  const Result loaded(connection, "create schema m31; create table m31.copied as from " + sent + "; drop view " + sent +
                                      "; create view rows as " + table.query_of("m31.copied"));
}

std::optional<std::vector<std::string>> read_used_columns() {
  if (std::cin.get() != '+') return std::nullopt;
  std::vector<std::string> names;
  for (std::string name; std::getline(std::cin, name, '\0');) names.push_back(name);
  return names;
}

const char* cast_for(const std::set<TypeId>& leaves) {
  if (std::ranges::all_of(leaves, can_write_leaf)) return "";
  return leaves.contains(TypeId::variant) ? "::json" : "::varchar";
}

class ResultWriter {
 public:
  ResultWriter(void* connection, const std::string& query, const std::optional<std::vector<std::string>>& used)
      : query_(query) {
    const std::string source = " from (" + query + "\n)";
    Result all(connection, "select *" + source + " limit 0");
    std::string selected;
    for (std::uint64_t i = 0; i < all.column_count(); ++i) {
      const bool is_used = !used || data::may_be_used(all.name(i), *used);
      columns_.push_back({all.name(i), is_used});
      if (!is_used) continue;
      const std::set<TypeId>& leaves = used_types_[all.name(i)] = leaf_types(all.type(i).get());
      selected += "#" + std::to_string(i + 1) + cast_for(leaves) + ", ";
    }
    result_ = std::make_unique<Result>(connection, "select " + (selected.empty() ? "null" : selected) + source,
                                       Result::Rows::streamed);
  }

  // It ends early if nobody reads the rows any more.
  void write_all() {
    bool is_read = true;
    for (void* next = nullptr; is_read && (next = result_->next_chunk());) {
      const Owned chunk(next, "duckdb_destroy_data_chunk");
      check_new_files();
      std::vector<std::uint64_t> rows(call<std::uint64_t>("duckdb_data_chunk_get_size", next));
      std::ranges::iota(rows, 0);
      add_batches(next, rows);
      is_read = runtime::write_all(STDOUT_FILENO, std::exchange(unsent_, {}));
    }
    if (earlier_rows_ > 0) return;
    add_batches(result_->empty_chunk().get(), {});  // A batch without rows still describes the columns.
    runtime::write_all(STDOUT_FILENO, unsent_);
  }

 private:
  void check_new_files() {
    for (const std::string& path : take_read_paths())
      if (checked_paths_.insert(path).second) refuse_changed_columns(path, query_, used_types_);
  }

  void add_batches(void* chunk, std::span<const std::uint64_t> rows) {
    std::string batch(1, static_cast<char>(data::BatchTag::rows));
    data::write_sized("", batch);
    data::write_varint(earlier_rows_, batch);
    data::write_varint(rows.size(), batch);
    write_chunk(chunk, columns_, rows, batch);
    if (batch.size() <= data::batch_bytes_max && rows.size() <= data::batch_rows_max) {
      data::append_with_size(batch, unsent_);
      earlier_rows_ += rows.size();
      return;
    }
    if (rows.size() == 1) throw Error("a row has more than 64 MiB");
    batch = {};
    add_batches(chunk, rows.first(rows.size() / 2));
    add_batches(chunk, rows.subspan(rows.size() / 2));
  }

  const std::string query_;
  std::unique_ptr<Result> result_;
  std::vector<SentColumn> columns_;
  ColumnTypes used_types_;
  std::set<std::string> checked_paths_;
  std::uint64_t earlier_rows_ = 0;
  std::string unsent_;
};

}  // namespace

void run_query(const std::optional<std::string>& query, bool has_rows) {
  const ScratchFolder scratch;
  ::fcntl(STDOUT_FILENO, F_SETPIPE_SZ, 1 << 20);  // Each time that it runs full, both processes have to be woken.
  void* const connection = connect();
  if (has_rows) load_rows(connection);
  if (query) return ResultWriter(connection, *query, has_rows ? std::nullopt : read_used_columns()).write_all();
  const Result copied(connection, "copy (from rows) to '/dev/stdout' (format parquet, use_tmp_file false)");
}

}  // namespace m31::duck
