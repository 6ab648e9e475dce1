#include "kernel/formats/parquet/file/row_scan.h"

#include <algorithm>

#include "kernel/data/varint.h"

namespace m31::parquet {
namespace {

constexpr std::size_t usual_batch_bytes = std::size_t{2} << 20, usual_decoded_bytes = std::size_t{16} << 20;
constexpr unsigned empty_batches_per_step = 16;

constexpr std::uint64_t bridged_gap_bytes = 4096, expected_bytes_min = std::uint64_t{64} << 10;
constexpr std::uint64_t bytes_of_all_leaves = std::uint64_t{8} << 20;  // One read of each leaf has to fit in this.

void mark_leaves(const Field& field, std::vector<bool>& is_used) {
  if (field.leaf) is_used[*field.leaf] = true;
  for (const Field& part : field.parts) mark_leaves(part, is_used);
}

// Small chunks that lie close together are read at once.
void add_read(const ExpectedRead& read, std::uint64_t size_max, std::vector<ExpectedRead>& reads) {
  ExpectedRead* const last = reads.empty() ? nullptr : &reads.back();
  if (last && last->progress == 0 && read.offset >= last->offset + last->size &&
      read.offset <= last->offset + last->size + bridged_gap_bytes &&
      read.offset + read.size <= last->offset + (read.group == last->group ? size_max : expected_bytes_min))
    last->size = read.offset + read.size - last->offset;
  else
    reads.push_back(read);
}

}  // namespace

RowScan::RowScan(std::shared_ptr<const Footer> footer, FileBytes& file, Budget& budget, Order order)
    : footer_(std::move(footer)),
      columns_(std::move(order.columns)),
      span_(order.rows),
      filter_(order.conditions, columns_),
      deleted_(std::move(order.deleted)),
      tag_(order.tag),
      row_(std::min(span_.begin, footer_->row_count())),
      group_end_(row_),
      cells_(footer_->leaves.size()) {
  std::vector<bool> is_used(cells_.size()), is_tested(cells_.size());
  for (const OutputColumn& column : columns_)
    if (!column.is_blank) mark_leaves(column.field, is_used);
  filter_.mark_leaves(is_tested);
  tested_count_ = std::ranges::count(is_tested, true);
  leaves_.reserve(std::ranges::count(is_used, true));
  for (const bool wants_tested : {true, false})
    for (std::size_t i = 0; i < cells_.size(); ++i)
      if (is_used[i] && is_tested[i] == wants_tested) leaves_.push_back({i, {footer_->leaves[i], file, budget}});
  for (const RowGroup& group : footer_->groups)
    if (std::max(group.first_row, span_.begin) < std::min(group.first_row + group.rows, span_.end) &&
        filter_.may_pass(group))
      groups_.push_back(&group);
  expect_reads(file);
}

// The leaves of a group are read side by side. To find a row inside of a group, they pass over the earlier pages.
void RowScan::expect_reads(FileBytes& file) const {
  const std::uint64_t step =
      std::clamp(bytes_of_all_leaves / (leaves_.size() + 1), expected_bytes_min, FileBytes::expected_bytes_max);
  const auto share = [](std::uint64_t part, std::uint64_t whole) {
    return static_cast<double>(part) / static_cast<double>(whole);
  };
  std::vector<std::size_t> numbers;
  numbers.reserve(leaves_.size());
  for (const Leaf& leaf : leaves_) numbers.push_back(leaf.number);
  std::ranges::sort(numbers);
  std::vector<ExpectedRead> reads;
  std::uint64_t bytes_left = file.size();  // The chunks of a damaged footer may overlap.
  for (std::size_t group = 0; group < groups_.size(); ++group) {
    const double last_progress = std::min(share(span_.end - groups_[group]->first_row, groups_[group]->rows), 1.0);
    for (const std::size_t number : numbers) {
      const Chunk& chunk = groups_[group]->chunks[number];
      const std::uint64_t size = std::min(chunk.size, bytes_left);
      bytes_left -= size;
      for (std::uint64_t at = 0; at < size && share(at, size) < last_progress; at += step)
        add_read({chunk.offset + at, std::min(step, size - at), group, share(at, size)}, step, reads);
    }
  }
  std::ranges::stable_sort(reads, {}, [](const ExpectedRead& read) { return std::pair(read.group, read.progress); });
  file.expect(reads);
}

void RowScan::begin_group() {
  const RowGroup& group = *groups_.front();
  row_ = std::max(group.first_row, span_.begin);
  for (Leaf& leaf : leaves_) {
    leaf.reader.begin(group.chunks[leaf.number]);
    leaf.reader.skip(row_ - group.first_row);
  }
  group_end_ = std::min(group.first_row + group.rows, span_.end);
  groups_.pop_front();
}

// It lowers `rows` to what all of these leaves hold.
auto RowScan::fill(std::span<Leaf> leaves, std::size_t& rows) -> Step {
  for (Leaf& leaf : leaves) {
    const LeafReader::Progress progress = leaf.reader.fill(rows, usual_decoded_bytes / leaves_.size());
    if (progress != LeafReader::Progress::done)
      return progress == LeafReader::Progress::again ? Step::again : Step::lacks_bytes;
    rows = std::min(rows, leaf.reader.row_count());
  }
  return Step::rows;
}

void RowScan::take_cells(std::span<Leaf> leaves, std::size_t rows) {
  for (Leaf& leaf : leaves) cells_[leaf.number] = leaf.taken = leaf.reader.first(rows);
}

// Leaving out a few rows would cost more than the flow's own filter does.
void RowScan::select_rows(std::size_t rows) {
  is_filtered_ = false;
  if (tested_count_ == 0 && deleted_.empty()) return;
  std::array<std::uint8_t, data::batch_rows_max> passes{};
  passes.fill(1);
  take_cells(std::span(leaves_).first(tested_count_), rows);
  filter_.apply(cells_, std::span(passes).first(rows));
  deleted_.apply(row_, std::span(passes).first(rows));
  std::size_t count = 0;
  for (std::size_t row = 0; row < rows; ++row) {
    kept_[count] = static_cast<std::uint16_t>(row);
    count += passes[row];
  }
  kept_count_ = count;
  is_filtered_ = count < (deleted_.empty() ? rows - rows / 8 : rows);
}

void RowScan::take_batch(std::size_t rows) {
  for (;; rows = std::max(1UZ, rows * (usual_batch_bytes * 3 / 4) / batch_bytes_)) {
    take_cells(leaves_, rows);
    batch_bytes_ = 0;
    for (const Leaf& leaf : leaves_) batch_bytes_ += leaf.taken.batch_bytes();
    if (batch_bytes_ <= usual_batch_bytes || rows == 1) break;
  }
  if (batch_bytes_ > data::batch_bytes_max) refuse_large_row();
  held_rows_ = rows;
  if (!is_filtered_) return;
  kept_count_ = std::ranges::lower_bound(std::span(kept_).first(kept_count_), rows).base() - kept_.data();
  batch_bytes_ = batch_bytes_ / rows * kept_count_;
  for (const Leaf& leaf : leaves_)
    cells_[leaf.number].keep_only(std::span(kept_).first(kept_count_), footer_->leaves[leaf.number]);
}

auto RowScan::next() -> Step {
  for (unsigned empty_batches = 0; empty_batches < empty_batches_per_step; ++empty_batches) {
    for (Leaf& leaf : std::span(leaves_).first(held_rows_ > 0 ? leaves_.size() : 0))
      leaf.reader.drop(leaf.taken, held_rows_);
    row_ += std::exchange(held_rows_, 0);
    is_filtered_ = false;
    if (row_ == group_end_ && groups_.empty()) {
      std::ranges::fill(cells_, LeafCells());
      return Step::end;
    }
    if (row_ == group_end_) begin_group();
    // Rows that are decoded, but do not fit into the batch, have to be moved for the next one.
    const std::size_t fitting_rows = usual_batch_bytes / sizeof(std::int64_t) / (leaves_.size() + 1) + 1;
    std::size_t rows = std::min({group_end_ - row_, data::batch_rows_max, fitting_rows});
    if (const Step step = fill(std::span(leaves_).first(tested_count_), rows); step != Step::rows) return step;
    select_rows(rows);
    if (is_filtered_ && kept_count_ == 0) {
      for (Leaf& leaf : leaves_) leaf.reader.skip(rows);
      row_ += rows;
      continue;
    }
    if (const Step step = fill(std::span(leaves_).subspan(tested_count_), rows); step != Step::rows) return step;
    take_batch(rows);
    if (row_count() > 0) return Step::rows;
  }
  return Step::again;
}

std::string RowScan::batch(std::string_view file_name) const {
  std::string bytes;
  bytes.reserve(file_name.size() + columns_.size() * 320 + (row_count() > 0 ? batch_bytes_ + 8 * kept_count_ : 0));
  bytes += static_cast<char>(tag_);
  data::write_sized(file_name, bytes);
  data::write_varint(row_, bytes);
  data::write_varint(row_count(), bytes);
  write_rows(columns_, cells_, row_count(), bytes);
  if (is_filtered_) write_row_numbers(row_, std::span(kept_).first(kept_count_), bytes);
  if (bytes.size() > data::batch_bytes_max) refuse_large_row();
  return bytes;
}

}  // namespace m31::parquet
