#include "runtime/sidecars/plugins/duck/parquet_files.h"

#include <fcntl.h>

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <numeric>
#include <optional>
#include <set>
#include <thread>
#include <vector>

#include "kernel/base/error_kind.h"
#include "kernel/data/column_names.h"
#include "kernel/data/folder_names.h"
#include "kernel/data/varint.h"
#include "runtime/base/io/fd.h"
#include "runtime/sidecars/plugins/duck/batch_writer.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::duck {
namespace {

using runtime::DuckFrame;
using runtime::Fd;

constexpr std::size_t batch_bytes_max = std::size_t{1} << 20;
constexpr int input_fd = 100, output_fd = 101;
static_assert(runtime::duck_input_path.ends_with("/100"));

struct Frame {
  DuckFrame tag;
  std::string contents;
};

std::optional<Frame> next_frame() {
  char head[runtime::duck_frame_head_bytes];
  if (std::fread(head, sizeof head, 1, stdin) != 1) return std::nullopt;
  Frame frame{static_cast<DuckFrame>(head[0]), std::string(runtime::duck_frame_size(head), '\0')};
  if (std::fread(frame.contents.data(), 1, frame.contents.size(), stdin) != frame.contents.size()) return std::nullopt;
  return frame;
}

void send(std::string_view bytes) {
  if (!runtime::write_all(STDOUT_FILENO, bytes)) ::_exit(1);
}

// Writes the frames of one file. Returns 0 or an errno.
int copy_data_to(const Fd& file) {
  for (std::optional<Frame> frame; (frame = next_frame()) && frame->tag == DuckFrame::data;)
    if (!runtime::write_all(file.get(), frame->contents)) return errno;
  return 0;
}

void send_failure_line(ErrorKind kind, const std::string& message) {
  std::string line;
  data::append_batch_line(data::batch_failure_tag, static_cast<char>(kind) + with_version_advice(message), line);
  send(line);
}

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
  explicit FileReader(void* connection) : connection_(connection), folder_(std::getenv("HOME")) {
    // The cache would keep what has been read, and more threads would only hold more row groups.
    const Result settings(connection_, "set enable_external_file_cache = false; set threads = " +
                                           std::to_string(std::clamp(std::thread::hardware_concurrency() / 2, 1U, 4U)));
  }

  void follow(const Frame& frame) {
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
    // DuckDB would take a path with brackets or a star for a pattern, and its folders for keys.
    name_ = frame.contents;
    path_ = folder_ + "/" + std::to_string(++files_) + ".parquet";
    frame.tag == DuckFrame::path ? link_file() : receive_file();
    send_rows();
    ::unlink(path_.c_str());
  }

  std::string failure(const std::string& message) const {
    return "parquet: cannot read " + (name_.empty() ? "the input" : name_) + ": " + cause_in(message, path_);
  }

 private:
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
    if (!warnings_.insert(message).second) return;
    line_.clear();
    data::append_batch_line(data::batch_warning_tag, "parquet: " + (name_.empty() ? "" : name_ + ": ") + message,
                            line_);
    send(line_);
  }

  // Sets `columns_`, and returns the expressions that select them.
  std::string select_columns(Result& all) {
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
    Result rows(connection_, "select " + select_columns(all) + from, Result::Rows::streamed);
    earlier_rows_ = 0;
    while (void* const next = rows.next_chunk()) {
      const Owned chunk(next, "duckdb_destroy_data_chunk");
      std::vector<std::uint64_t> numbers(call<std::uint64_t>("duckdb_data_chunk_get_size", next));
      std::iota(numbers.begin(), numbers.end(), 0);
      send_batch(next, numbers);
    }
    if (earlier_rows_ == 0) send_batch(rows.empty_chunk().get(), {});  // It still says the columns.
  }

  void send_batch(void* chunk, std::span<const std::uint64_t> rows) {
    batch_.clear();
    data::write_sized(name_, batch_);
    data::write_varint(earlier_rows_, batch_);
    data::write_varint(rows.size(), batch_);
    write_chunk(chunk, columns_, rows, batch_);
    for (const SentColumn& column : columns_)
      if (column.has_lost_digits)
        warn_once("the column `" + column.name + "` has a DECIMAL of more than 38 digits, which is rounded to a Float");
    if (batch_.size() > batch_bytes_max && rows.size() > 1) {
      const std::size_t step = std::max<std::size_t>(rows.size() * (batch_bytes_max / 2) / batch_.size(), 1);
      for (std::size_t at = 0; at < rows.size(); at += step)
        send_batch(chunk, rows.subspan(at, std::min(step, rows.size() - at)));
      return;
    }
    line_.clear();
    data::append_batch_line(data::batch_rows_tag, batch_, line_);
    send(line_);
    earlier_rows_ += rows.size();
  }

  void* const connection_;
  const std::string folder_;
  std::optional<std::vector<std::string>> wanted_;
  std::set<std::string> found_;  // These wanted columns were in one of the files so far.
  std::set<std::string> warnings_;
  bool is_sparse_ = false, is_last_file_ = false;
  std::uint64_t files_ = 0, earlier_rows_ = 0;
  Fd file_;
  std::string name_, path_, batch_, line_;
  SchemaNode schema_;
  std::vector<SentColumn> columns_;
};

// Puts one end of a new pipe at `number`, where DuckDB opens it by its name, and returns the other end.
Fd pipe_at(int number, bool does_duckdb_read) {
  int ends[2];
  if (::pipe(ends) != 0) throw Error(runtime::system_message(errno));
  const Fd theirs(ends[does_duckdb_read ? 0 : 1]);
  ::dup2(theirs.get(), number);
  return Fd(ends[does_duckdb_read ? 1 : 0]);
}

void send_data_from(const Fd& pipe) {
  std::string part(batch_bytes_max, '\0');
  for (ssize_t got = 0; (got = ::read(pipe.get(), part.data(), part.size())) > 0;)
    send(runtime::duck_frame(DuckFrame::data, {part.data(), static_cast<std::size_t>(got)}));
}

// The data pass through pipes, because $TMPDIR is small. Returns the error, or an empty string.
std::string write_file(void* connection, const std::string& query) {
  std::thread input([pipe = pipe_at(input_fd, true)]() mutable {
    copy_data_to(pipe);
    pipe.reset();
  });
  std::thread output([pipe = pipe_at(output_fd, false)] { send_data_from(pipe); });
  std::string error;
  try {
    const Result copied(connection, "copy (" + query + ") to '/dev/fd/" + std::to_string(output_fd) +
                                        "' (format parquet, use_tmp_file false)");
  } catch (const Error& failure) {
    error = failure.what();
  }
  ::close(input_fd);
  ::close(output_fd);
  output.join();
  error.empty() ? input.join() : input.detach();
  return error;
}

}  // namespace

void read_parquet_files() {
  std::optional<FileReader> reader;
  std::signal(SIGXFSZ, SIG_IGN);
  try {
    reader.emplace(connect());
    while (const std::optional<Frame> frame = next_frame()) reader->follow(*frame);
  } catch (const Error& error) {
    reader ? send_failure_line(ErrorKind::bad_data, reader->failure(error.what()))
           : send_failure_line(ErrorKind::not_found, std::string("parquet: ") + error.what());
  }
}

void write_parquet_files() {
  std::signal(SIGPIPE, SIG_IGN);
  ::setenv("TZ", "UTC", 1);  // A date among times means its midnight in UTC.
  try {
    void* const connection = connect();
    send(runtime::duck_frame(DuckFrame::ready));
    while (const std::optional<Frame> query = next_frame()) {
      if (const std::string error = write_file(connection, query->contents); !error.empty()) throw Error(error);
      send(runtime::duck_frame(DuckFrame::end_of_data));
    }
  } catch (const Error& error) {
    send(runtime::duck_frame(DuckFrame::failure, with_version_advice(error.what())));
  }
}

}  // namespace m31::duck
