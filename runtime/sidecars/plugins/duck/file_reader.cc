#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "kernel/data/codec.h"
#include "kernel/data/column_names.h"
#include "kernel/data/folder_names.h"
#include "kernel/data/varint.h"
#include "runtime/sidecars/plugins/duck/batch_writer.h"
#include "runtime/sidecars/plugins/duck/chunk_scan.h"
#include "runtime/sidecars/plugins/duck/column_sources.h"
#include "runtime/sidecars/plugins/duck/frame_io.h"
#include "runtime/sidecars/plugins/duck/parquet_files.h"
#include "runtime/sidecars/plugins/duck/row_filter.h"

namespace m31::duck {
namespace {

using runtime::ColumnSelection;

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

template <class Message>
Message contents_of(const Frame& frame) {
  auto message = codec::decode<Message>(frame.contents);
  if (!message) throw Error("the request is malformed");
  return std::move(*message);
}

class FileReader {
 public:
  FileReader(void* connection, bool opens_files) : connection_(connection), opens_files_(opens_files) {}

  void serve() {
    bool has_failed = false;
    while (const std::optional<Frame> frame = next_frame()) {
      if (frame->tag == DuckFrame::end_of_request) {
        has_failed = false;
        runtime::append_duck_frame(DuckFrame::end_of_request, {}, unsent_);
      }
      has_failed = has_failed || !follow(*frame);
      flush();
    }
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

  // It ignores the replies for a request that has failed.
  bool follow(const Frame& frame) {
    try {
      if (frame.tag == DuckFrame::selection) {
        selection_ = contents_of<ColumnSelection>(frame);
        warnings_.clear();
        is_filtered_ = false;
      }
      if (frame.tag == DuckFrame::file) read_file(contents_of<runtime::FileOrder>(frame));
      return true;
    } catch (const Error& error) {
      const std::string cause = file_ ? cause_in(error.what(), file_->path()) : error.what();
      runtime::append_duck_frame(DuckFrame::failure, cause, unsent_);
      file_.reset();
      return false;
    }
  }

  bool is_in_ranges() const { return selection_.reader != ColumnSelection::Reader::only_one; }
  bool is_key(const std::string& name) const { return std::ranges::count(keys_, name, &data::FolderKey::name) > 0; }

  void read_file(runtime::FileOrder order) {
    if (!order.table_columns.empty()) table_columns_ = std::exchange(order.table_columns, {});
    order_ = std::move(order);
    if (order_.way == runtime::FileOrder::Way::absent) return describe_table();
    keys_ = data::folder_keys_of(order_.name);
    if (!opens_files_ && order_.way == runtime::FileOrder::Way::opened) order_.way = runtime::FileOrder::Way::fetched;
    send(runtime::duck_frame(DuckFrame::file, order_.name));
    if (!file_ || !file_->is_that_of(order_)) {
      file_ = std::make_unique<ParquetFile>(order_);
      file_->open(connection_);
    }
    if (is_in_ranges()) runtime::append_duck_frame(DuckFrame::layout, codec::encode(file_->layout()), unsent_);
    send_rows();
    file_->end_reading();
    if (order_.to == 0) file_.reset();
  }

  // Returns the wanted columns that this file lacks. If no file has one of them, it returns nothing: the rows are then
  // sent whole, so that the program's error can list the columns that there are.
  std::optional<std::vector<std::string>> find_missing(const std::vector<std::string>& names) {
    if (selection_.columns != ColumnSelection::Columns::named) return std::nullopt;
    std::vector<std::string> missing;
    for (const std::string& name : selection_.names) {
      const bool was_found = std::ranges::count(selection_.found, name) > 0;
      if (std::ranges::count(names, name) > 0 || is_key(name)) {
        if (!was_found) note_found(name);
      } else if (was_found || !order_.is_last) {
        missing.push_back(name);
      } else if (selection_.reader == ColumnSelection::Reader::mapper) {
        throw Error("it is not known yet whether an earlier file has the column `" + name + "`");
      } else {
        return std::nullopt;
      }
    }
    return missing;
  }

  void note_found(const std::string& name) {
    selection_.found.push_back(name);
    if (is_in_ranges()) add_batch(static_cast<char>(data::BatchTag::found_column) + name);
  }

  void warn_once(const std::string& message) {
    if (!warnings_.insert(message).second) return;
    std::string batch(1, static_cast<char>(data::BatchTag::warning));
    data::write_sized(order_.name, batch);
    add_batch(batch + message);
  }

  bool keeps_warnings() const { return std::ranges::count(selection_.names, data::columns_with_warnings) > 0; }

  // Sets `columns_` and `wanted_leaves_`, and returns the expressions that select them.
  std::string select_columns(RowFilter& filter) {
    const std::vector<ColumnOrigin> origins =
        order_.table_keys ? columns_in_table(*file_, table_columns_, *order_.table_keys) : columns_of_file(*file_);
    std::vector<std::string> names(origins.size());
    std::ranges::transform(origins, names.begin(), &ColumnOrigin::name);
    const auto missing = find_missing(names);
    const bool is_sparse = selection_.columns == ColumnSelection::Columns::sparse;
    const bool wants_all_kinds = keeps_warnings() && !selection_.has_rows;  // A survey compares those of its files.
    std::string selected;
    columns_.clear();
    std::vector<bool> is_read(file_->columns().column_count());
    for (const ColumnOrigin& origin : origins) {
      const bool is_wanted = is_sparse ? data::may_be_used(origin.name, selection_.names) || wants_all_kinds
                                       : !missing || std::ranges::count(selection_.names, origin.name) > 0;
      // The reader warns if only some files have a column for a key, so it needs that name even without the cells.
      if (!is_wanted && (is_sparse || is_key(origin.name))) columns_.push_back({origin.name});
      if (!is_wanted) continue;
      columns_.emplace_back(origin.name, origin.schema);
      selected += (selected.empty() ? "" : ", ") + origin.sql;
      if (!origin.number) continue;
      is_read[*origin.number] = true;
      filter.add_column(origin.name, *origin.number, *origin.schema);
    }
    wanted_leaves_.clear();
    for (std::size_t i = 0; i < is_read.size(); ++i)
      wanted_leaves_.insert(wanted_leaves_.end(), file_->schema().field(i, is_read.size()).leaves, is_read[i]);
    for (const std::string& name : missing.value_or(std::vector<std::string>())) {
      warn_once("there is no column `" + name + "`, so its cells are None here, and in other files without it");
      columns_.push_back({name});
    }
    return selected.empty() ? "null" : selected;
  }

  void send_rows() {
    RowFilter filter(connection_, *file_);
    const std::string selected = select_columns(filter);
    if (!selection_.has_rows)
      return keeps_warnings() ? send_kinds(selected + file_->from_clause()) : send_batch(nullptr, {});
    const RowSpan span = file_->begin_reading(order_, wanted_leaves_);
    if (std::ranges::none_of(columns_, &SentColumn::schema)) return send_blank_rows(span);
    filter.keep_only(span);
    is_filtered_ = filter.add(selection_.conditions);
    earlier_rows_ = span.begin;
    scan_chunks(connection_, selected + (is_filtered_ ? ", file_row_number" : ""),
                file_->from_clause() + filter.where(), [this](void* chunk) { send_chunk(chunk); });
    if (earlier_rows_ == span.begin) send_kinds(selected + file_->from_clause());
  }

  void send_chunk(void* chunk) {
    const auto count = call<std::uint64_t>("duckdb_data_chunk_get_size", chunk);
    for (std::uint64_t at = 0; at < count; at += data::batch_rows_max)
      send_batch(chunk, first_numbers(count).subspan(at, std::min(count - at, data::batch_rows_max)));
  }

  // A batch without rows still describes the columns.
  void send_kinds(const std::string& selected) {
    is_filtered_ = false;
    Result kinds(connection_, "select " + selected + " limit 0", Result::Rows::streamed);
    send_batch(kinds.empty_chunk().get(), {});
  }

  void describe_table() {
    static const SchemaNode computed;
    std::string selected;
    columns_.clear();
    for (const runtime::TableColumn& column : table_columns_) {
      columns_.push_back({column.name, &computed});
      selected += "null::" + column.type + ", ";
    }
    send_kinds(selected);
  }

  // The footer says how many rows there are.
  void send_blank_rows(RowSpan span) {
    is_filtered_ = false;
    const std::uint64_t end = std::min(span.end, file_->row_count(connection_));
    earlier_rows_ = span.begin;
    do {
      send_batch(nullptr, first_numbers(std::min(end - std::min(end, earlier_rows_), data::batch_rows_max)));
    } while (earlier_rows_ < end);
  }

  std::span<const std::uint64_t> first_numbers(std::size_t count) {
    while (numbers_.size() < count) numbers_.push_back(numbers_.size());
    return {numbers_.data(), count};
  }

  void send_batch(void* chunk, std::span<const std::uint64_t> rows) {
    batch_ = static_cast<char>(data::BatchTag::rows);
    data::write_sized(order_.name, batch_);
    data::write_varint(earlier_rows_, batch_);
    data::write_varint(rows.size(), batch_);
    write_chunk(chunk, columns_, rows, batch_);
    if (is_filtered_) write_row_numbers(chunk, rows, batch_);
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
  const bool opens_files_;
  ColumnSelection selection_;
  std::set<std::string> warnings_;
  runtime::FileOrder order_;
  std::vector<data::FolderKey> keys_;
  std::vector<runtime::TableColumn> table_columns_;
  std::unique_ptr<ParquetFile> file_;  // It stays open until its last range has been read.
  std::vector<SentColumn> columns_;
  std::vector<bool> wanted_leaves_;
  bool is_filtered_ = false;
  std::uint64_t earlier_rows_ = 0;
  std::vector<std::uint64_t> numbers_;
  std::string batch_, unsent_;
};

}  // namespace

void read_parquet_files(const std::optional<SelfConfinement>& confinement) {
  try {
    void* const connection = connect(confinement);
    // The cache would keep what has been read. With more cores, a flow starts more decoders.
    const Result settings(connection, "set enable_external_file_cache = false; set threads = 1");
    send(runtime::duck_frame(DuckFrame::ready, call<const char*>("duckdb_library_version")));
    FileReader(connection, !confinement).serve();
  } catch (const Error& error) {
    send(runtime::duck_frame(DuckFrame::no_library, error.what()));
  }
}

}  // namespace m31::duck
