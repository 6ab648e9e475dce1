#include "runtime/sidecars/plugins/duck/parquet_file.h"

#include <fcntl.h>
#include <strings.h>

#include <cerrno>
#include <cstdlib>

#include "runtime/base/io/file_identity.h"
#include "runtime/sidecars/plugins/duck/virtual_path.h"

namespace m31::duck {
namespace {

using Way = runtime::FileOrder::Way;

// DuckDB would take a path with brackets or a star for a pattern, and its folders for keys.
std::string new_path() {
  static std::uint64_t count = 0;
  return std::getenv("HOME") + ("/" + std::to_string(++count)) + ".parquet";
}

// Reading ahead by itself, DuckDB 2.0 would hold whole row groups in fresh memory, and read the gaps between their
// columns too. Its cache has one footer for each path, so it only stays small with the virtual one.
void configure_duckdb(void* connection, bool is_fetched) {
  static std::optional<bool> was_fetched;
  if (std::exchange(was_fetched, is_fetched) == is_fetched) return;
  const Result set(connection, std::string("set read_ahead_depth = 0; set disable_parquet_prefetching = true; "
                                           "set parquet_metadata_cache = ") +
                                   (is_fetched ? "true" : "false"));
}

// DuckDB can read some files that it cannot describe, as when a text in the footer is not UTF-8.
bool is_about_footer(const Error& error) {
  const std::string_view message = error.what();
  return message.starts_with("Invalid Input Error") || message.starts_with("Conversion Error");
}

}  // namespace

ParquetFile::ParquetFile(runtime::FileOrder order)
    : order_(std::move(order)), path_(order_.way == Way::opened ? new_path() : virtual_path) {}

ParquetFile::~ParquetFile() {
  put_at_virtual_path(nullptr);
  if (file_.is_open()) ::unlink(path_.c_str());
}

void ParquetFile::link() {
  file_.reset(::open(order_.name.c_str(), O_RDONLY | O_CLOEXEC));
  const auto is_pinned_file = [&](bool may_grow) {
    return runtime::file_identity(file_.get(), "", may_grow) == order_.identity;
  };
  if (order_.identity != 0 && (file_.is_open() ? !is_pinned_file(false) && !is_pinned_file(true) : errno == ENOENT))
    throw Error(std::string(runtime::table_was_replaced));
  if (!file_.is_open() || ::symlink(("/dev/fd/" + std::to_string(file_.get())).c_str(), path_.c_str()) != 0)
    throw Error(runtime::system_message(errno));
}

void ParquetFile::open(void* connection) {
  if (order_.way == Way::opened) link();
  if (order_.way == Way::streamed) fetched_ = std::make_shared<FetchedFile>();
  if (order_.way == Way::fetched) fetched_ = std::make_shared<FetchedFile>(order_.text, order_.size_bytes);
  put_at_virtual_path(fetched_);
  configure_duckdb(connection, fetched_ != nullptr);
  columns_ = std::make_unique<Result>(connection, "select *" + from_clause() + " limit 0");
  schema_ = read_schema(connection, path_);
  for (std::uint64_t i = 0; i < columns_->column_count(); ++i)
    has_row_numbers_ &= ::strcasecmp(columns_->name(i).c_str(), "file_row_number") != 0;
  if (order_.way == Way::fetched) find_groups(connection);
}

// All readers of a file have to agree on whether its groups are known, so a passing failure must not count as that.
void ParquetFile::find_groups(void* connection) {
  try {
    groups_.emplace(connection, path_, order_.size_bytes);
  } catch (const Error& error) {
    if (!is_about_footer(error)) throw;
  }
}

std::uint64_t ParquetFile::row_count(void* connection) {
  if (row_count_) return *row_count_;
  Result count(connection, "select count(*)" + from_clause());
  count.require_type(0, TypeId::int64);
  const Owned chunk(count.next_chunk(), "duckdb_destroy_data_chunk");
  return row_count_.emplace(chunk.get() ? *value_in<std::uint64_t>(chunk.get(), 0, 0) : 0);
}

bool ParquetFile::has_group_outside(void* connection, std::uint64_t column, const std::string& low,
                                    const std::string& high) try {
  constexpr std::uint64_t bytes_min = std::uint64_t{1} << 20;  // A smaller file is read as quickly as its statistics.
  if (order_.size_bytes < bytes_min) return false;
  std::uint64_t leaf = 0;
  for (std::uint64_t i = 0; i < column; ++i) leaf += schema_.field(i, columns_->column_count()).leaves;
  Result rows(connection, "select 1 from parquet_metadata('" + path_ + "') where column_id = " + std::to_string(leaf) +
                              " and (try_cast(stats_max_value as bigint) < " + low +
                              " or try_cast(stats_min_value as bigint) > " + high + ") limit 1");
  return Owned(rows.next_chunk(), "duckdb_destroy_data_chunk").get() != nullptr;
} catch (const Error& error) {
  if (!is_about_footer(error)) throw;
  return false;
}

bool ParquetFile::has_old_statistics(void* connection) {
  if (has_old_statistics_) return *has_old_statistics_;
  try {
    Result rows(connection, "select 1 from parquet_metadata('" + path_ +
                                "') where stats_min is not null and stats_min_value is null limit 1");
    return has_old_statistics_.emplace(Owned(rows.next_chunk(), "duckdb_destroy_data_chunk").get() != nullptr);
  } catch (const Error& error) {
    if (!is_about_footer(error)) throw;
    return has_old_statistics_.emplace(true);
  }
}

bool ParquetFile::is_that_of(const runtime::FileOrder& order) const {
  return order_.way == Way::fetched && order.flow == order_.flow && order.name == order_.name &&
         order.size_bytes == order_.size_bytes;
}

// If the rows cannot be selected by their numbers, the first range of the file has all of them.
RowSpan ParquetFile::begin_reading(const runtime::FileOrder& order, const std::vector<bool>& is_wanted) {
  RowSpan rows;
  if (groups_ && has_row_numbers_) {
    if (order.from > 0) rows.begin = groups_->row_after(order.earlier_from, order.from);
    if (order.to > 0) rows.end = groups_->row_after(order.from, order.to);
  } else if (order.from > 0) {
    rows.begin = rows.end;
  }
  if (fetched_)
    fetched_->expect(order.text, groups_ ? groups_->reads_for(rows, is_wanted) : std::vector<ExpectedRead>());
  return rows;
}

void ParquetFile::end_reading() {
  if (fetched_ && !fetched_->await_replies()) throw Error("the request was stopped");
}

}  // namespace m31::duck
