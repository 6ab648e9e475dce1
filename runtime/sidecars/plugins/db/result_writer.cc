#include "runtime/sidecars/plugins/db/result_writer.h"

#include <unistd.h>

#include <string>
#include <utility>

#include "kernel/data/batch_table.h"
#include "runtime/base/io/fd.h"

namespace m31::db {
namespace {

using data::ColumnKind;

// A column without values still has its type, so that a copy of the table gets that too.
void append_null_column(Kind kind, std::size_t rows, words::GrowingBytes& to) {
  struct Layout {
    Kind kind;
    ColumnKind written;
    std::string_view head;
    std::size_t row_bytes;
  };
  using namespace std::string_view_literals;
  constexpr Layout layouts[] = {
      {Kind::boolean, ColumnKind::boolean, "", 0},     {Kind::integer, ColumnKind::integer, "\1", 1},
      {Kind::decimal, ColumnKind::decimal, "\1\1", 1}, {Kind::real, ColumnKind::real, "", 8},
      {Kind::date, ColumnKind::date, "\1", 1},         {Kind::clock, ColumnKind::time, "\1\1", 1},
      {Kind::time, ColumnKind::time, "\1\1", 1},       {Kind::time_of_day, ColumnKind::duration, "\1", 1},
      {Kind::duration, ColumnKind::duration, "\1", 1}, {Kind::bytes, ColumnKind::bytes, "\0\0\0\0"sv, 4}};
  const auto* const layout = std::ranges::find(layouts, kind, &Layout::kind);
  if (layout == std::end(layouts)) return to.append("\0\0"sv);
  const std::string bits((rows + 7) / 8, '\0');
  to.append(std::string{static_cast<char>(layout->written), true} + bits);
  to.append(layout->head);
  to.append(kind == Kind::boolean ? bits : std::string(rows * layout->row_bytes, '\0'));
}

}  // namespace

void ResultWriter::begin(std::vector<Column> columns) {
  columns_ = std::move(columns);
  Strings names;
  for (const Column& column : columns_) names.push_back(column.name);
  data::make_names_distinct(names);
  for (const std::string& name : names)
    cells_.push_back(is_used(name) ? std::optional(formats::ColumnBuilder()) : std::nullopt);
}

void ResultWriter::end_row(std::size_t size_bytes) {
  constexpr std::size_t usual_bytes = std::size_t{1} << 20;
  size_bytes_ += size_bytes;
  if (++rows_ == data::batch_rows_max || size_bytes_ >= usual_bytes) write_batch();
}

void ResultWriter::finish() {
  if (rows_ > 0 || earlier_rows_ == 0) write_batch();  // A batch without rows still describes the columns.
}

void ResultWriter::write_batch() {
  words::GrowingBytes batch;
  batch.append(std::string{static_cast<char>(data::BatchTag::rows), 0});
  formats::append_count(earlier_rows_, batch);
  formats::append_count(rows_, batch);
  batch.append(std::string{static_cast<char>(ColumnKind::record), false});
  formats::append_count(columns_.size(), batch);
  for (std::size_t i = 0; i < columns_.size(); ++i) {
    formats::append_count(columns_[i].name.size(), batch);
    batch.append(columns_[i].name);
    formats::ColumnBuilder* const cells = cells_of(i);
    if (cells && cells->has_values())
      cells->write(batch);
    else
      append_null_column(cells ? columns_[i].kind : Kind::null, rows_, batch);
    if (cells) *cells = {};
  }
  if (batch.size() > data::batch_bytes_max)
    throw Error{ErrorKind::limit_exceeded, "a row has more than 63 MiB; select a part of its largest value"};
  std::string frame;
  data::append_with_size(batch.view(), frame);
  // If nobody reads any more, another thread cancels the query and ends the process.
  while (!runtime::write_all(STDOUT_FILENO, frame)) ::pause();
  earlier_rows_ += std::exchange(rows_, 0);
  size_bytes_ = 0;
}

}  // namespace m31::db
