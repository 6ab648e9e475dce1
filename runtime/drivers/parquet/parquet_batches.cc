#include "runtime/drivers/parquet/parquet_batches.h"

#include <algorithm>
#include <utility>

#include "kernel/data/column_names.h"
#include "kernel/data/folder_names.h"
#include "kernel/data/varint.h"
#include "kernel/formats/parquet/file/table_types.h"

namespace m31::runtime {
namespace {

using parquet::OutputColumn;

constexpr std::size_t streamed_bytes_max = std::size_t{1} << 30, footers_ahead_max = 16, recent_footers_max = 4;

std::vector<OutputColumn> columns_of_file(const parquet::Footer& footer) {
  std::vector<OutputColumn> columns;
  columns.reserve(footer.root.parts.size());
  for (const parquet::Field& field : footer.root.parts) columns.push_back({field});
  return columns;
}

std::vector<OutputColumn> columns_of_table(std::span<const TableColumn> schema, const parquet::Footer& footer,
                                           std::span<const std::optional<std::string>> keys) {
  std::vector<OutputColumn> columns;
  for (const TableColumn& logged : schema) {
    OutputColumn& column = columns.emplace_back(parquet::parse_table_column(logged.name, logged.type));
    if (!logged.is_key) column.field = parquet::find_table_column(std::move(column.field), footer.root);
    if (!logged.is_key || keys.empty()) continue;
    if (const auto& key = keys.front()) column.constant = parquet::constant_of(column.field, *key);
    keys = keys.subspan(1);
  }
  return columns;
}

}  // namespace

std::shared_ptr<const parquet::Footer> RangeCache::find_footer(const std::string& name,
                                                               std::uint64_t file_bytes) const {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(entries_, name, &Entry::name);
  return found != entries_.end() && found->file_bytes == file_bytes ? found->footer : nullptr;
}

void RangeCache::add_footer(std::string name, std::uint64_t file_bytes, std::shared_ptr<const parquet::Footer> footer,
                            bool is_kept) {
  const std::lock_guard lock(mutex_);
  largest_group_bytes_ = std::max(largest_group_bytes_, footer->largest_group_bytes());
  if (is_kept) entries_.push_front({std::move(name), file_bytes, std::move(footer)});
  if (entries_.size() > recent_footers_max) entries_.pop_back();
}

std::uint64_t RangeCache::largest_group_bytes() const {
  const std::lock_guard lock(mutex_);
  return largest_group_bytes_;
}

data::Text ParquetBatches::take() {
  data::Buffer* const buffer = data::Buffer::adopt(std::move(batches_.front()));
  batches_.pop_front();
  return {buffer, {buffer->bytes, buffer->size_bytes}};
}

vm::SourceFailure ParquetBatches::failure() const {
  return failure_ ? vm::SourceFailure{failure_->message, failure_->kind, failure_->code} : vm::SourceFailure();
}

auto ParquetBatches::find_batch(vm::Fibril& fibril, bool may_wait) -> State {
  if (std::string why = setting_.refusal ? setting_.refusal(fibril, "host") : ""; !why.empty())
    failure_ = {ErrorKind::denied, std::move(why)};
  const auto fail_in_file = [&](ErrorKind kind, const std::string& cause) {
    const bool has_name = next_file_ < request_.files.size() && !order().name.empty();
    failure_ = {kind, "parquet: cannot read " + (has_name ? order().name : "the input") + ": " + cause};
  };
  try {
    if (request_.files.empty() && !request_.schemas.empty()) describe_table();
    while (batches_.empty() && !failure_ && next_file_ < request_.files.size())
      if (const State state = step(fibril, may_wait); state != State::ready) return state;
  } catch (const parquet::Unreadable& error) {
    const bool is_over_limit = error.reason == parquet::Unreadable::Reason::over_limit;
    fail_in_file(is_over_limit ? ErrorKind::limit_exceeded : ErrorKind::bad_data, error.cause);
  } catch (Failure& failure) {
    failure_ = std::move(failure);
  } catch (...) {
    // The scan was stopped in the middle of a page, and the stream may outlive the step that is ending.
    fail_in_file(ErrorKind::io_error, "reading it was interrupted; run the flow again");
    throw;
  }
  return failure_ ? State::failed : batches_.empty() ? State::end : State::ready;
}

// Returns `ready` if it can be called again at once.
auto ParquetBatches::step(vm::Fibril& fibril, bool may_wait) -> State {
  using Step = parquet::RowScan::Step;
  OpenFile& file = file_ ? *file_ : open_file(fibril);
  if (file.stream) return receive_file(file, fibril, may_wait);
  if (!file.scan) {
    auto footer = find_footer(file);
    if (!footer) return file.fetched->await(fibril, may_wait);
    begin_scan(file, std::move(footer));
    return State::ready;
  }
  const Step done = file.scan->next();
  if (done == Step::lacks_bytes) return file.fetched->await(fibril, may_wait);
  if (file.fetched) file.fetched->advance(fibril);
  if (done == Step::again) return State::again;
  // A batch without rows still describes the columns.
  if (!std::exchange(file.has_batch, true) || done == Step::rows) batches_.push_back(file.scan->batch(order().name));
  if (done == Step::rows) return State::ready;
  file_.reset();
  ++next_file_;
  return State::ready;
}

// It looks further ahead as the flow lasts, so that `take(3)` costs few requests.
auto ParquetBatches::open_file(vm::Fibril& fibril) -> OpenFile& {
  vm::ChunkSource& files = *setting_.files;
  OpenFile& file = file_.emplace(budget_);
  if (setting_.way != Way::fetched) {
    file.stream.reset(setting_.way == Way::streamed ? files.inputs().open({order().text, order().text + 1}, nullptr)
                                                    : words::retained(files).release());
    return file;
  }
  const auto* const source = dynamic_cast<const FlowSource*>(&files);
  const bool has_objects = source && source->flow()->from == Flow::From::objects;
  const std::size_t wanted = has_objects ? std::min(1 + 4 * next_file_, footers_ahead_max) : 1;
  while (later_files_.size() < std::min(wanted, request_.files.size() - next_file_)) {
    const FileOrder& next = request_.files[next_file_ + later_files_.size()];
    const bool is_whole = request_.selection.reader == ColumnSelection::Reader::only_one;
    FetchedFile& opened =
        *later_files_.emplace_back(std::make_unique<FetchedFile>(files, next.text, is_whole, setting_.wake));
    if (!setting_.cache->find_footer(next.name, opened.size())) opened.ask_for_footer();
    opened.advance(fibril);
  }
  file.fetched = later_files_.front().get();
  file.bytes = std::move(later_files_.front());
  later_files_.pop_front();
  return file;
}

auto ParquetBatches::receive_file(OpenFile& file, vm::Fibril& fibril, bool may_wait) -> State {
  const State state = may_wait ? file.stream->poll(fibril) : file.stream->look(fibril);
  if (state == State::failed) fail_like(*file.stream);
  if (state == State::end) {
    file.stream.reset();
    file.bytes = std::make_unique<parquet::BytesInMemory>(file.received.view());
    return State::ready;
  }
  if (state != State::ready) return state;
  const data::Text more = file.stream->take();
  if (file.received.size() + more.view().size() > streamed_bytes_max)
    throw parquet::Unreadable{
        "a file from a pipe, or from a server without ranges, can have 1 GiB at most; save it to a disk first"};
  std::ranges::copy(more.view(), file.received.extend(more.view().size()).begin());
  return State::again;
}

// Returns null while bytes are missing.
std::shared_ptr<const parquet::Footer> ParquetBatches::find_footer(OpenFile& file) {
  const std::uint64_t size = file.bytes->size();
  if (auto known = setting_.cache->find_footer(order().name, size)) return known;
  if (!file.footer_window) file.footer_window.emplace(*file.bytes, budget_);
  auto footer = parquet::read_footer(*file.footer_window);
  if (footer) setting_.cache->add_footer(order().name, size, footer, order().from > 0 || order().to > 0);
  return footer;
}

// The folders of a table with column mapping may have the former names of its keys.
bool ParquetBatches::has_folder_keys() const {
  const std::optional<std::uint64_t> schema = order().schema;
  return !schema || std::ranges::none_of(request_.schemas.at(*schema), &TableColumn::is_mapped);
}

void ParquetBatches::begin_scan(OpenFile& file, std::shared_ptr<const parquet::Footer> footer) {
  file.footer_window.reset();
  const FileOrder& ordered = order();
  parquet::RowScan::Order scan{
      select(ordered.schema ? columns_of_table(request_.schemas.at(*ordered.schema), *footer, ordered.keys)
                            : columns_of_file(*footer)),
      {},
      request_.selection.conditions,
      parquet::DeletedRows(ordered.deleted_rows)};
  if (!has_folder_keys()) scan.tag = data::BatchTag::rows_without_keys;
  if (ordered.from > 0) scan.rows.begin = footer->row_after(ordered.earlier_from, ordered.from);
  if (ordered.to > 0) scan.rows.end = footer->row_after(ordered.from, ordered.to);
  if (!request_.selection.has_rows) scan.rows.end = 0;
  file.scan.emplace(std::move(footer), *file.bytes, budget_, std::move(scan));
}

// Returns the wanted columns that this file lacks. If no file has one of them, it returns nothing: the rows are then
// read whole, so that the program's error can list the columns that there are.
std::optional<std::vector<std::string>> ParquetBatches::find_missing(const std::set<std::string_view>& present) {
  ColumnSelection& selection = request_.selection;
  if (selection.columns != ColumnSelection::Columns::named) return std::nullopt;
  std::vector<std::string> missing;
  for (const std::string& name : selection.names) {
    const bool was_found = std::ranges::contains(selection.found, name);
    if (present.contains(name)) {
      if (was_found) continue;
      selection.found.push_back(name);
      if (selection.reader != ColumnSelection::Reader::only_one)
        batches_.push_back(static_cast<char>(data::BatchTag::found_column) + name);
    } else if (was_found || !order().is_last) {
      missing.push_back(name);
    } else if (selection.reader == ColumnSelection::Reader::mapper) {
      throw parquet::Unreadable{"it is not known yet whether an earlier file has the column `" + name + "`"};
    } else {
      return std::nullopt;
    }
  }
  return missing;
}

std::vector<OutputColumn> ParquetBatches::select(std::vector<OutputColumn> columns) {
  const ColumnSelection& selection = request_.selection;
  const std::vector<data::FolderKey> keys = data::folder_keys_of(has_folder_keys() ? order().name : "");
  std::set<std::string_view> present;
  for (const OutputColumn& column : columns) present.insert(column.field.name);
  for (const data::FolderKey& key : keys) present.insert(key.name);
  const auto missing = find_missing(present);
  const bool is_sparse = selection.columns == ColumnSelection::Columns::sparse;
  // A survey compares the kinds of the columns of its files.
  const bool wants_all_kinds =
      !selection.has_rows && std::ranges::contains(selection.names, data::columns_with_warnings);
  for (OutputColumn& column : columns)
    column.is_blank = is_sparse ? !data::may_be_used(column.field.name, selection.names) && !wants_all_kinds
                                : missing && !std::ranges::contains(selection.names, column.field.name);
  // The stream checks whether only some files have a column for a key, so it needs that name even without the cells.
  std::erase_if(columns, [&](const OutputColumn& column) {
    return column.is_blank && !is_sparse && !std::ranges::contains(keys, column.field.name, &data::FolderKey::name);
  });
  for (const std::string& name : missing.value_or(std::vector<std::string>())) {
    warn_once("there is no column `" + name + "`, so its cells are None here, and in other files without it");
    columns.push_back({.field = {.name = name}, .is_blank = true});
  }
  return columns;
}

void ParquetBatches::warn_once(const std::string& message) {
  if (!warnings_.insert(message).second) return;
  std::string& batch = batches_.emplace_back(1, static_cast<char>(data::BatchTag::warning));
  data::write_sized(order().name, batch);
  batch += message;
}

void ParquetBatches::describe_table() {
  const auto footer = std::make_shared<const parquet::Footer>();
  parquet::BytesInMemory no_bytes({});
  const parquet::RowScan scan(footer, no_bytes, budget_, {columns_of_table(request_.schemas.front(), *footer, {})});
  batches_.push_back(scan.batch(""));
  request_.schemas.clear();
}

}  // namespace m31::runtime
