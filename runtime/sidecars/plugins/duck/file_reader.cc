#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "kernel/data/column_names.h"
#include "kernel/data/folder_names.h"
#include "kernel/data/varint.h"
#include "runtime/base/io/fd.h"
#include "runtime/sidecars/plugins/duck/batch_writer.h"
#include "runtime/sidecars/plugins/duck/frame_io.h"
#include "runtime/sidecars/plugins/duck/parquet_files.h"
#include "runtime/sidecars/plugins/duck/row_filter.h"

namespace m31::duck {
namespace {

constexpr std::size_t usual_batch_bytes_max = std::size_t{1} << 20;
constexpr std::size_t sent_bytes_min = std::size_t{256} << 10;  // Each write wakes two threads of the shell.

// DuckDB's message names its own path for the file, and may go on with the query.
std::string cause_in(std::string message, const std::string& path) {
  message = message.substr(0, message.find('\n'));
  if (message.contains("No magic bytes") || message.contains("too small to be a Parquet"))
    return "it is not a Parquet file, or its end is missing";
  if (const std::size_t at = message.find(path); at != std::string::npos) message.replace(at, path.size(), "the file");
  return message;
}

class FileReader {
 public:
  explicit FileReader(void* connection) : connection_(connection), folder_(std::getenv("HOME")) {}

  // Returns false at the end of the input.
  bool serve_request() {
    while (const std::optional<Frame> frame = next_frame()) {
      if (frame->tag == DuckFrame::end_of_request) return true;
      follow(*frame);
    }
    return false;
  }

  void fail(const std::string& message) {
    flush();
    send(runtime::duck_frame(DuckFrame::failure, with_version_advice(cause_in(message, path_))));
  }

 private:
  void flush() {
    send(unsent_);
    unsent_.clear();
  }

  void add_batch(std::string_view batch) {
    if (batch.size() > data::batch_bytes_max) return runtime::append_duck_frame(DuckFrame::too_large, {}, unsent_);
    runtime::append_duck_frame(DuckFrame::data, batch, unsent_);
    if (unsent_.size() >= sent_bytes_min) flush();
  }

  void follow(const Frame& frame) {
    if (frame.tag == DuckFrame::condition) return conditions_.push_back(data::RowCondition::decode(frame.contents));
    is_sparse_ |= frame.tag == DuckFrame::sparse_columns;
    if (frame.tag == DuckFrame::only_columns || frame.tag == DuckFrame::sparse_columns ||
        frame.tag == DuckFrame::column) {
      if (!wanted_) wanted_.emplace();
      if (frame.tag == DuckFrame::column) wanted_->push_back(frame.contents);
      return;
    }
    if (frame.tag == DuckFrame::last_file) {
      is_last_file_ = true;
      return;
    }
    name_ = frame.contents;
    send(runtime::duck_frame(DuckFrame::name, name_));
    // DuckDB would take a path with brackets or a star for a pattern, and its folders for keys.
    path_ = folder_ + "/" + std::to_string(++files_) + ".parquet";
    frame.tag == DuckFrame::path ? link_file() : receive_file();
    send_rows();
    flush();
    ::unlink(path_.c_str());
  }

  void link_file() {
    file_.reset(::open(name_.c_str(), O_RDONLY | O_CLOEXEC));
    if (!file_.is_open() || ::symlink(("/dev/fd/" + std::to_string(file_.get())).c_str(), path_.c_str()) != 0)
      throw Error(runtime::system_message(errno));
  }

  void receive_file() {
    file_.reset(::open(path_.c_str(), O_WRONLY | O_CREAT | O_CLOEXEC, 0600));
    const int error = file_.is_open() ? copy_data_to(file_) : errno;
    if (error == ENOSPC || error == EFBIG)
      throw Error("a file that is not on this machine's disks can have 1 GiB at most; copy it here first");
    if (error != 0) throw Error(runtime::system_message(error));
  }

  // Returns the wanted columns that this file lacks. If no file has one of them, it returns nothing: the rows are then
  // sent whole, so that the program's error can list the columns that there are.
  std::optional<std::vector<std::string>> find_missing(const std::vector<std::string>& names) {
    if (!wanted_ || is_sparse_) return std::nullopt;
    std::vector<std::string> missing;
    const std::vector<data::FolderKey> keys = data::folder_keys_of(name_);
    for (const std::string& name : *wanted_) {
      if (std::ranges::count(names, name) > 0 || std::ranges::count(keys, name, &data::FolderKey::name) > 0)
        found_.insert(name);
      else if (is_last_file_ && !found_.contains(name))
        return std::nullopt;
      else
        missing.push_back(name);
    }
    return missing;
  }

  void warn_once(const std::string& message) {
    if (warnings_.insert(message).second)
      add_batch(static_cast<char>(data::BatchTag::warning) + ("parquet: " + (name_.empty() ? "" : name_ + ": ")) +
                message);
  }

  // Sets `columns_`, and returns the expressions that select them.
  std::string select_columns(Result& all, RowFilter& filter) {
    std::vector<std::string> names(all.column_count());
    for (std::uint64_t i = 0; i < names.size(); ++i) names[i] = schema_.name_of_field(i, names.size(), all.name(i));
    const auto missing = find_missing(names);
    std::string selected;
    columns_.clear();
    for (std::uint64_t i = 0; i < names.size(); ++i) {
      if (missing && wanted_ && std::ranges::count(*wanted_, names[i]) == 0) continue;
      if (is_sparse_ && wanted_ && !data::may_be_used(names[i], *wanted_)) {
        columns_.push_back({names[i]});
        continue;
      }
      if (columns_.emplace_back(names[i], &schema_.field(i, names.size())).schema->has_misread_decimal)
        throw Error("the column `" + names[i] +
                    "` has a DECIMAL of more than 38 digits, which DuckDB reads wrongly before version 2.0; " +
                    advice_to_upgrade());
      if (columns_.back().schema->loses_nanoseconds)
        warn_once("the column `" + names[i] + "` has nanoseconds, which DuckDB drops before version 2.0; " +
                  advice_to_upgrade());
      filter.add_column(names[i], i, *columns_.back().schema);
      selected += "#" + std::to_string(i + 1) + (can_write_column(all.type(i).get()) ? ", " : "::varchar, ");
    }
    for (const std::string& name : missing.value_or(std::vector<std::string>())) {
      warn_once("there is no column `" + name + "`, so its cells are None here, and in other files without it");
      columns_.push_back({name, &schema_});
      selected += "null, ";
    }
    return selected.empty() ? "null" : selected;
  }

  void send_rows() {
    const std::string from = " from read_parquet('" + path_ + "', hive_partitioning = false)";
    Result all(connection_, "select *" + from + " limit 0");
    schema_ = read_schema(connection_, path_);
    RowFilter filter(connection_, from, all);
    const std::string selected = select_columns(all, filter), where = filter.where(conditions_);
    is_filtered_ = !where.empty();
    Result rows(connection_, "select " + selected + (is_filtered_ ? "file_row_number" : "") + from + where,
                Result::Rows::streamed);
    earlier_rows_ = 0;
    std::vector<std::uint64_t> numbers;
    while (void* const next = rows.next_chunk()) {
      const Owned chunk(next, "duckdb_destroy_data_chunk");
      const auto count = call<std::uint64_t>("duckdb_data_chunk_get_size", next);
      while (numbers.size() < count) numbers.push_back(numbers.size());
      for (std::uint64_t at = 0; at < count; at += data::batch_rows_max)
        send_batch(next, std::span(numbers).subspan(at, std::min(count - at, data::batch_rows_max)));
    }
    if (earlier_rows_ == 0) send_batch(rows.empty_chunk().get(), {});  // It still says the columns.
  }

  void send_batch(void* chunk, std::span<const std::uint64_t> rows) {
    batch_ = static_cast<char>(data::BatchTag::rows);
    data::write_sized(name_, batch_);
    data::write_varint(earlier_rows_, batch_);
    data::write_varint(rows.size(), batch_);
    write_chunk(chunk, columns_, rows, batch_);
    if (is_filtered_) write_row_numbers(chunk, rows, batch_);
    for (const SentColumn& column : columns_)
      if (column.has_lost_digits)
        warn_once("the column `" + column.name + "` has a DECIMAL of more than 38 digits, which is rounded to a Float");
    if (batch_.size() > usual_batch_bytes_max && rows.size() > 1) {
      const std::size_t step = std::max<std::size_t>(rows.size() * (usual_batch_bytes_max / 2) / batch_.size(), 1);
      for (std::size_t at = 0; at < rows.size(); at += step)
        send_batch(chunk, rows.subspan(at, std::min(step, rows.size() - at)));
      return;
    }
    add_batch(batch_);
    earlier_rows_ += rows.size();
  }

  void* const connection_;
  const std::string folder_;
  std::optional<std::vector<std::string>> wanted_;
  std::set<std::string> found_;  // These wanted columns were in one of the files so far.
  std::set<std::string> warnings_;
  std::vector<data::RowCondition> conditions_;
  bool is_sparse_ = false, is_last_file_ = false, is_filtered_ = false;
  static inline std::uint64_t files_ = 0;
  std::uint64_t earlier_rows_ = 0;
  Fd file_;
  std::string name_, path_, batch_, unsent_;
  SchemaNode schema_;
  std::vector<SentColumn> columns_;
};

}  // namespace

void read_parquet_files() {
  std::optional<FileReader> reader;
  std::signal(SIGXFSZ, SIG_IGN);
  try {
    void* const connection = connect();
    // The cache would keep what has been read, and more threads would only hold more row groups.
    const Result settings(connection, "set enable_external_file_cache = false; set threads = " +
                                          std::to_string(std::clamp(std::thread::hardware_concurrency() / 2, 1U, 4U)));
    while (reader.emplace(connection).serve_request()) send(runtime::duck_frame(DuckFrame::end_of_request));
  } catch (const Error& error) {
    if (reader) return reader->fail(error.what());
    send(runtime::duck_frame(DuckFrame::no_library, with_version_advice(error.what())));
  }
}

}  // namespace m31::duck
