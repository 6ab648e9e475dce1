#include "kernel/formats/parquet/file/leaf_reader.h"

#include <algorithm>
#include <bit>

#include "kernel/base/ensure.h"
#include "kernel/data/column_batch.h"
#include "kernel/formats/parquet/file/page_codecs.h"
#include "kernel/formats/parquet/file/thrift.h"

namespace m31::parquet {
namespace {

constexpr std::size_t usual_header_bytes = 128, header_bytes_max = std::size_t{16} << 20;
constexpr std::size_t small_read_bytes = std::size_t{16} << 10, entries_per_step = data::batch_rows_max;
constexpr unsigned skipping_steps_max = 256;

std::size_t count_of(std::span<const std::uint8_t> levels, std::uint8_t level) {
  std::size_t count = 0;
  // Sums of single bytes take the fewest vector instructions.
  for (std::size_t first = 0; first < levels.size(); first += 240) {
    std::uint8_t some = 0;
    for (const std::uint8_t each : levels.subspan(first, std::min(240UZ, levels.size() - first)))
      some += each == level ? 1 : 0;
    count += some;
  }
  return count;
}

std::span<const std::uint8_t> read_levels(RunDecoder& runs, std::span<std::uint8_t> to, std::uint8_t greatest) {
  runs.read(to);
  std::uint8_t found = 0;
  for (const std::uint8_t level : to) found = std::max(found, level);
  if (found > greatest) fail_damaged("a value is nested more deeply than its column");
  return to;
}

}  // namespace

LeafReader::LeafReader(const Field& leaf, FileBytes& file, Budget& budget)
    : leaf_(leaf),
      window_(file, budget),
      page_(budget),
      decoder_(leaf, budget),
      repetitions_(budget),
      definitions_(budget),
      values_(budget) {}

void LeafReader::begin(const Chunk& chunk) {
  if (chunk.is_encrypted)
    throw Unreadable{"the column `" + leaf_.name + "` is encrypted; leave it out with `dropColumns`"};
  drop(first(row_starts_), row_starts_);
  chunk_ = &chunk;
  window_.move_to(chunk.offset);
  header_.reset();
  header_bytes_wanted_ = 0;
  entries_read_ = entries_in_page_ = rows_to_skip_ = 0;
  decoder_.forget_dictionary();
}

// ---- pages

auto LeafReader::parse_header(std::string_view bytes, std::size_t& size) -> PageHeader {
  PageHeader header;
  Thrift in(bytes);
  const auto encoding = [&] { return static_cast<Encoding>(in.natural(UINT8_MAX)); };
  in.fields([&](std::int64_t outer) {
    if (outer == 1) header.type = static_cast<PageHeader::Type>(in.natural(UINT8_MAX));
    if (outer == 2) header.bytes = in.natural(INT32_MAX);
    if (outer == 3) header.stored_bytes = in.natural(INT32_MAX);
    if (outer == 4) header.checksum = static_cast<std::uint32_t>(in.integer());
    if (outer != 5 && outer != 7 && outer != 8) return;
    in.fields([&, is_v2 = outer == 8](std::int64_t id) {
      if (id == 1) header.entries = in.natural(INT32_MAX);
      if (id == (is_v2 ? 4 : 2)) header.encoding = encoding();
      if (outer == 5 && id == 3) header.definition_encoding = encoding();
      if (outer == 5 && id == 4) header.repetition_encoding = encoding();
      if (is_v2 && id == 5) header.definition_bytes = in.natural(INT32_MAX);
      if (is_v2 && id == 6) header.repetition_bytes = in.natural(INT32_MAX);
      if (is_v2 && id == 7) header.is_compressed = in.boolean();
    });
  });
  if (std::max(header.bytes, header.stored_bytes) > page_bytes_max) refuse_large_page();
  size = bytes.size() - in.bytes_left();
  return header;
}

// Returns how many of the wanted bytes after the needed ones belong to the chunk.
std::uint64_t LeafReader::bytes_ahead(std::uint64_t needed, std::uint64_t wanted) const {
  const std::uint64_t end = chunk_->offset + chunk_->size;
  return std::min(wanted, end - std::min(end, window_.offset() + needed));
}

// The size of a header is only known once it has been parsed. Old writers did not count the header of the dictionary
// in the size of a chunk, so a page may end after its chunk.
bool LeafReader::read_header() {
  const std::uint64_t own = bytes_ahead(0, UINT64_MAX);
  const std::uint64_t end = std::min(chunk_->offset + chunk_->size + usual_header_bytes, window_.file_bytes());
  if (window_.offset() >= end || (own == 0 && entries_read_ >= chunk_->entries))
    fail_damaged("the column `" + leaf_.name + "` has too few values");
  const std::uint64_t left = end - window_.offset();
  for (std::size_t size = 0;; header_bytes_wanted_ = 2 * window_.view().size()) {
    const std::uint64_t needed =
        std::min(left, header_bytes_wanted_ > 0 ? header_bytes_wanted_ : std::clamp(own, 1UL, usual_header_bytes));
    if (!window_.hold(needed, bytes_ahead(needed, small_read_bytes))) return false;
    try {
      header_ = parse_header(window_.view(), size);
      window_.move_to(window_.offset() + size);
      header_bytes_wanted_ = 0;
      return true;
    } catch (const Unreadable& error) {
      if (error.reason != Unreadable::Reason::cut_short || window_.view().size() >= std::min(left, header_bytes_max))
        throw;
    }
  }
}

// Returns false if bytes are missing. The page may have no entries.
bool LeafReader::read_page() {
  if (!header_ && !read_header()) return false;
  const PageHeader header = header_.value_or(PageHeader());
  const bool has_data = header.type == PageHeader::Type::data || header.type == PageHeader::Type::data_v2;
  if (has_data && leaf_.repetition == 0 && header.entries <= rows_to_skip_) {
    rows_to_skip_ -= header.entries;
  } else if (has_data || header.type == PageHeader::Type::dictionary) {
    if (!window_.hold(header.stored_bytes, bytes_ahead(header.stored_bytes, usual_header_bytes))) return false;
    const std::string_view stored = Cursor(window_.view()).take(header.stored_bytes);
    // Some writers store 0 instead of leaving the checksum out.
    if (header.checksum != 0 && checksum_of_page(stored) != header.checksum)
      fail_damaged("a page of the column `" + leaf_.name + "` does not match its checksum");
    if (values_.strings.size() > 0) {
      held_page_bytes_ += page_.size();
      held_pages_.push_back({std::move(page_), dropped_values_ + values_.size()});
    }
    page_.truncate(0);
    if (has_data) {
      begin_data_page(header, stored);
    } else {
      decompress_page(chunk_->codec, stored, header.bytes, page_);
      decoder_.set_dictionary(page_, header.entries);
    }
  }
  entries_read_ += has_data ? header.entries : 0;
  window_.move_to(window_.offset() + header.stored_bytes);
  header_.reset();
  return true;
}

// The deprecated encoding has the most significant bit first.
RunDecoder LeafReader::take_levels(Cursor& page, Encoding encoding, std::size_t entries, unsigned greatest) const {
  const unsigned bit_width = std::bit_width(greatest);
  if (greatest == 0) return {};
  if (encoding == Encoding::runs) return {page.sized(), bit_width};
  if (encoding != Encoding::bit_packed) fail_damaged("the levels of a page have an unknown encoding");
  const std::string_view packed = page.take((entries * bit_width + 7) / 8);
  char* const bits = page_.items().data() + (packed.data() - page_.items().data());
  for (std::size_t first = 0; first < packed.size(); first += bit_width) {
    const std::size_t size = std::min<std::size_t>(bit_width, packed.size() - first);
    std::uint64_t stored = std::byteswap(load<std::uint64_t>(bits + first)), reordered = 0;
    for (unsigned i = 0; i < 8; ++i, stored <<= bit_width) reordered |= stored >> (64 - bit_width) << i * bit_width;
    std::memcpy(bits + first, &reordered, size);
  }
  return RunDecoder::of_packed(packed, bit_width);
}

void LeafReader::begin_data_page(const PageHeader& header, std::string_view stored) {
  Cursor rest(stored);
  // In the second version, the levels are not compressed.
  const std::string_view levels = rest.take(header.repetition_bytes + header.definition_bytes);
  if (levels.size() > header.bytes) fail_damaged("the levels of a page are larger than the page");
  decompress_page(no_codec, levels, levels.size(), page_);
  decompress_page(header.is_compressed ? chunk_->codec : no_codec, rest.rest(), header.bytes - levels.size(), page_);
  Cursor page(page_.view());
  if (header.type == PageHeader::Type::data_v2) {
    repetition_runs_ = {page.take(header.repetition_bytes), static_cast<unsigned>(std::bit_width(leaf_.repetition))};
    definition_runs_ = {page.take(header.definition_bytes), static_cast<unsigned>(std::bit_width(leaf_.definition))};
  } else if (header.entries > 0) {
    repetition_runs_ = take_levels(page, header.repetition_encoding, header.entries, leaf_.repetition);
    definition_runs_ = take_levels(page, header.definition_encoding, header.entries, leaf_.definition);
  }
  if (header.entries > 0) decoder_.begin_page(header.encoding, page_, page_.size() - page.size(), header.entries);
  entries_in_page_ = header.entries;
}

// ---- rows

void LeafReader::decode(std::size_t entries) {
  std::size_t starts = entries, values = entries;
  if (leaf_.repetition > 0) {
    starts = count_of(read_levels(repetition_runs_, repetitions_.extend(entries), leaf_.repetition), 0);
    if (repetitions_.items().front() != 0) fail_damaged("a column begins in the middle of a list");
  }
  if (leaf_.definition > 0)
    values = count_of(read_levels(definition_runs_, definitions_.extend(entries), leaf_.definition), leaf_.definition);
  decoder_.read(values, values_);
  entries_in_page_ -= entries;
  entries_ += entries;
  row_starts_ += starts;
}

// A list may go on in the next page.
std::size_t LeafReader::row_count() const {
  return leaf_.repetition == 0 || row_starts_ == 0 || is_at_end() ? row_starts_ : row_starts_ - 1;
}

auto LeafReader::fill(std::size_t rows, std::size_t usual_bytes) -> Progress {
  for (unsigned steps = 0;; ++steps) {
    if (rows_to_skip_ > 0) skip(std::exchange(rows_to_skip_, 0));
    const std::size_t entry_bytes = entries_ * sizeof(std::int64_t), held = row_count();
    if (held >= rows || (held > 0 && entry_bytes + held_page_bytes_ > usual_bytes)) return Progress::done;
    if (held == 0 && entry_bytes > data::batch_bytes_max) refuse_large_row();
    if (steps == skipping_steps_max) return Progress::again;
    if (entries_in_page_ == 0) {
      if (!read_page()) return Progress::lacks_bytes;
      continue;
    }
    const std::uint64_t wanted = leaf_.repetition > 0 ? entries_per_step
                                 : rows_to_skip_ > 0  ? rows_to_skip_
                                                      : rows - held;
    decode(std::min({wanted, entries_in_page_, entries_per_step}));
  }
}

LeafCells LeafReader::first(std::size_t rows) const {
  ENSURE(rows <= row_starts_, rows, row_starts_);
  LeafCells cells{rows, repetitions_.items(), definitions_.items(), values_.numbers.items(), values_.strings.items()};
  if (rows == row_starts_) {
    cells.entries = entries_;
    return cells;
  }
  if (leaf_.repetition > 0) {
    cells.entries = 0;
    for (std::size_t starts = 0; (starts += cells.repetitions[cells.entries] == 0 ? 1 : 0) <= rows;) ++cells.entries;
    cells.repetitions = cells.repetitions.first(cells.entries);
  }
  if (leaf_.definition > 0) cells.definitions = cells.definitions.first(cells.entries);
  const std::size_t values = leaf_.definition > 0 ? count_of(cells.definitions, leaf_.definition) : cells.entries;
  cells.numbers = cells.numbers.first(leaf_.has_numbers() ? values : 0);
  cells.strings = cells.strings.first(leaf_.has_numbers() ? 0 : values);
  return cells;
}

void LeafReader::drop(const LeafCells& cells, std::size_t rows) {
  repetitions_.drop_first(cells.repetitions.size());
  definitions_.drop_first(cells.definitions.size());
  values_.numbers.drop_first(cells.numbers.size());
  values_.strings.drop_first(cells.strings.size());
  entries_ -= cells.entries;
  row_starts_ -= rows;
  dropped_values_ += cells.value_count();
  for (; !held_pages_.empty() && held_pages_.front().values_end <= dropped_values_; held_pages_.pop_front())
    held_page_bytes_ -= held_pages_.front().bytes.size();
}

void LeafReader::skip(std::uint64_t rows) {
  const std::size_t held = std::min(rows, row_count());
  if (held > 0) drop(first(held), held);
  rows_to_skip_ += rows - held;
  if (leaf_.repetition == 0 && rows_to_skip_ >= entries_in_page_) rows_to_skip_ -= std::exchange(entries_in_page_, 0);
}

}  // namespace m31::parquet
