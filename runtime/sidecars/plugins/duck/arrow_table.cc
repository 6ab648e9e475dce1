#include "runtime/sidecars/plugins/duck/arrow_table.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/sidecars/plugins/duck/arrow_column.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"
#include "runtime/sidecars/plugins/duck/file_writer.h"

namespace m31::duck {
namespace {

// DuckDB has to copy the rows of an array once more unless they fill one row group.
constexpr std::uint64_t row_group_rows = 122'880;
constexpr std::size_t array_bytes_max = std::size_t{64} << 20;
constexpr std::uint64_t sent_rows_max = 1 << 24;

template <class Structure>
void mark_released(Structure* structure) {
  structure->release = nullptr;
}

}  // namespace

// This is the memory of an array. It is used again, because fresh pages would cost more than filling them.
struct ArrowTable::Chunk {
  ArrowTable& table;
  std::vector<ArrowColumn> columns;
  std::vector<ArrowArray> children;
  std::vector<ArrowArray*> child_pointers;
  const void* no_nulls = nullptr;

  std::size_t size_bytes() const {
    std::size_t size = 0;
    for (const ArrowColumn& column : columns) size += column.size_bytes();
    return size;
  }
};

ArrowTable::ArrowTable() {
  table_ = codec::decode<data::BatchTable>(next_item().value_or("")).value_or(data::BatchTable());
  if (table_.columns.empty()) refuse_sent_rows();
  for (const data::BatchTable::Column& column : table_.columns) {
    numbers_[column.name] = names_.size();
    names_.push_back("c" + std::to_string(names_.size()));
    formats_.push_back(ArrowColumn::format_of(column));
  }
  batch_.resize(names_.size());
  fields_.resize(names_.size());
  for (ArrowSchema& field : fields_) field_pointers_.push_back(&field);
}

ArrowTable::~ArrowTable() = default;

// The result is valid until the next call. The buffer only grows with the bytes that really arrive.
std::optional<std::string_view> ArrowTable::next_item() {
  constexpr std::size_t step_bytes = std::size_t{1} << 20;
  std::uint32_t size = end_of_table;
  const std::size_t head_bytes = has_ended_ ? 0 : std::fread(&size, 1, sizeof size, stdin);
  if (head_bytes % sizeof size != 0) refuse_sent_rows();
  has_ended_ = size == end_of_table;
  if (has_ended_) return std::nullopt;
  for (std::size_t at = 0; at < size; at += step_bytes) {
    const std::size_t count = std::min(size - at, step_bytes);
    item_.resize(std::max(item_.size(), at + count));
    if (std::fread(&item_[at], count, 1, stdin) != 1) refuse_sent_rows();
  }
  return std::string_view(item_).substr(0, size);
}

bool ArrowTable::next_batch() {
  for (std::vector<SentCells>& cells : batch_) cells.clear();
  next_row_ = batch_rows_ = 0;
  const std::optional<std::string_view> item = next_item();
  if (!item) return false;
  std::string_view bytes = *item;
  std::uint64_t kind = 0, has_nulls = 0, count = 0;
  for (std::uint64_t* const number : {&batch_rows_, &kind, &has_nulls, &count})
    if (!data::read_varint(bytes, *number)) refuse_sent_rows();
  if (batch_rows_ > sent_rows_max || kind != std::to_underlying(data::ColumnKind::record) || has_nulls != 0)
    refuse_sent_rows();
  for (std::string_view name; count > 0; --count) {
    const auto column = data::read_sized(bytes, name) ? numbers_.find(name) : numbers_.end();
    if (column == numbers_.end()) refuse_sent_rows();
    batch_[column->second].emplace_back(bytes, batch_rows_);
  }
  return true;
}

void ArrowTable::describe(ArrowSchema& schema) {
  for (std::size_t i = 0; i < fields_.size(); ++i)
    fields_[i] = {.format = formats_[i].c_str(),
                  .name = names_[i].c_str(),
                  .flags = ArrowSchema::is_nullable,
                  .release = mark_released<ArrowSchema>};
  schema = {.format = "+s",
            .name = "",
            .child_count = std::ssize(fields_),
            .children = field_pointers_.data(),
            .release = mark_released<ArrowSchema>};
}

auto ArrowTable::idle_chunk() -> std::unique_ptr<Chunk> {
  std::unique_ptr<Chunk> chunk;
  if (const std::lock_guard lock(mutex_); !idle_chunks_.empty()) {
    chunk = std::move(idle_chunks_.back());
    idle_chunks_.pop_back();
    return chunk;
  }
  chunk = std::make_unique<Chunk>(*this);
  for (const data::BatchTable::Column& column : table_.columns) chunk->columns.emplace_back(column);
  chunk->children.resize(table_.columns.size());
  for (ArrowArray& child : chunk->children) chunk->child_pointers.push_back(&child);
  return chunk;
}

void ArrowTable::fill(ArrowArray& array) {
  std::unique_ptr<Chunk> chunk = idle_chunk();
  for (ArrowColumn& column : chunk->columns) column.clear();
  std::uint64_t rows = 0;
  while (rows < row_group_rows && chunk->size_bytes() < array_bytes_max && (next_row_ < batch_rows_ || next_batch())) {
    // A batch of a few bytes may stand for many rows of nulls, so it is taken in steps.
    const std::uint64_t count = std::min({batch_rows_ - next_row_, row_group_rows - rows, data::batch_rows_max});
    for (std::size_t i = 0; i < batch_.size(); ++i) chunk->columns[i].add(batch_[i], next_row_, count);
    next_row_ += count;
    rows += count;
  }
  array = {.length = static_cast<std::int64_t>(rows)};
  if (rows == 0) return;
  for (std::size_t i = 0; i < batch_.size(); ++i) {
    const std::span<const void*> buffers = chunk->columns[i].buffers();
    chunk->children[i] = {.length = array.length,
                          .null_count = chunk->columns[i].null_count(),
                          .buffer_count = std::ssize(buffers),
                          .buffers = buffers.data(),
                          .release = mark_released<ArrowArray>};
  }
  array.buffer_count = 1;
  array.buffers = &chunk->no_nulls;
  array.child_count = std::ssize(batch_);
  array.children = chunk->child_pointers.data();
  array.owner = chunk.release();
  array.release = [](ArrowArray* released) {
    auto* const used = static_cast<Chunk*>(released->owner);
    mark_released(released);
    const std::lock_guard lock(used->table.mutex_);
    used->table.idle_chunks_.emplace_back(used);
  };
}

void ArrowTable::create_view(void* connection) {
  stream_.owner = this;
  stream_.release = mark_released<ArrowArrayStream>;
  stream_.get_schema = [](ArrowArrayStream* stream, ArrowSchema* schema) {
    static_cast<ArrowTable*>(stream->owner)->describe(*schema);
    return 0;
  };
  stream_.get_next = [](ArrowArrayStream* stream, ArrowArray* array) {
    auto& table = *static_cast<ArrowTable*>(stream->owner);
    try {
      if (table.failure_.empty()) table.fill(*array);
    } catch (const std::exception& error) {
      table.failure_ = error.what();
    }
    return table.failure_.empty() ? 0 : EIO;
  };
  stream_.get_last_error = [](ArrowArrayStream* stream) {
    return static_cast<ArrowTable*>(stream->owner)->failure_.c_str();
  };
  if (call<int>("duckdb_arrow_scan", connection, view_name, &stream_) != 0) throw Error("DuckDB refuses the columns");
}

}  // namespace m31::duck
