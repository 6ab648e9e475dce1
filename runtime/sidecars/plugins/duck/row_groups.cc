#include "runtime/sidecars/plugins/duck/row_groups.h"

#include <algorithm>

#include "runtime/sidecars/plugins/duck/decoder_messages.h"
#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {
namespace {

constexpr std::uint64_t page_head_bytes = 256;  // DuckDB reads so much at the start of a page, however short that is.
constexpr std::uint64_t bridged_gap_bytes = 4096, read_bytes_min = std::uint64_t{64} << 10;
constexpr std::uint64_t bytes_of_all_columns = std::uint64_t{8} << 20;  // One read of each column has to fit in this.

void add_read(const ExpectedRead& read, std::uint64_t size_max, std::vector<ExpectedRead>& reads) {
  ExpectedRead* const last = reads.empty() ? nullptr : &reads.back();
  if (last && last->progress == 0 && read.offset > last->offset &&
      read.offset <= last->offset + last->size + bridged_gap_bytes &&
      read.offset + read.size <= last->offset + (read.group == last->group ? size_max : read_bytes_min))
    last->size = read.offset + read.size - last->offset;
  else
    reads.push_back(read);
}

}  // namespace

RowGroups::RowGroups(void* connection, const std::string& path, std::uint64_t file_bytes) {
  enum Column : std::uint8_t { leaf, row_count, dictionary_offset, data_offset, size };
  Result rows(connection,
              "select column_id, row_group_num_rows, dictionary_page_offset, data_page_offset, total_compressed_size "
              "from parquet_metadata('" +
                  path + "')",
              Result::Rows::streamed);
  for (std::uint64_t i = 0; i < rows.column_count(); ++i) rows.require_type(i, TypeId::int64);
  Group next;
  rows.each_row([&](void* chunk, std::uint64_t row) {
    const auto number = [&](Column column, std::uint64_t most) {
      return std::min(*value_in<std::uint64_t>(chunk, column, row), most);
    };
    if (groups_.empty() || number(leaf, 1) == 0) {
      next.rows = number(row_count, RowSpan::no_end - next.first_row);
      groups_.push_back(next);
      next.first_row += next.rows;
    }
    const std::uint64_t data = number(data_offset, file_bytes), dictionary = number(dictionary_offset, data);
    // In a damaged footer, the chunks may add up to more than the file.
    const Chunk found{dictionary > 0 ? dictionary : data, number(size, file_bytes - next.offset)};
    groups_.back().chunks.push_back(found);
    groups_.back().size += found.size;
    next.offset += found.size;
  });
}

std::uint64_t RowGroups::largest_bytes() const {
  return groups_.empty() ? 0 : std::ranges::max_element(groups_, {}, &Group::size)->size;
}

std::uint64_t RowGroups::row_after(std::uint64_t from, std::uint64_t to) const {
  const auto group = std::ranges::upper_bound(groups_, to, {}, [](const Group& it) { return it.offset + it.size; });
  if (group == groups_.end()) return RowSpan::no_end;
  if (group->offset > from) return group->first_row;
  return group->first_row + static_cast<std::uint64_t>(__uint128_t{group->rows} * (to - group->offset) / group->size);
}

// DuckDB reads the columns of a group side by side. To find a row inside of a group, it walks over the earlier pages.
std::vector<ExpectedRead> RowGroups::reads_for(RowSpan rows, const std::vector<bool>& is_wanted) const {
  const std::uint64_t step = std::clamp<std::uint64_t>(bytes_of_all_columns / (std::ranges::count(is_wanted, true) + 1),
                                                       read_bytes_min, runtime::WantedBytes::size_max);
  const auto share = [](std::uint64_t part, std::uint64_t whole) {
    return static_cast<double>(part) / static_cast<double>(whole);
  };
  std::vector<ExpectedRead> reads;
  for (std::size_t number = 0; number < groups_.size() && groups_[number].first_row < rows.end; ++number) {
    const Group& group = groups_[number];
    if (group.rows == 0 || group.first_row + group.rows <= rows.begin) continue;
    const double last_progress = std::min(share(rows.end - group.first_row, group.rows), 1.0);
    for (std::size_t leaf = 0; leaf < std::min(is_wanted.size(), group.chunks.size()); ++leaf) {
      const std::uint64_t size = group.chunks[leaf].size + page_head_bytes;
      for (std::uint64_t at = 0; is_wanted[leaf] && share(at, size) < last_progress; at += step)
        add_read({group.chunks[leaf].offset + at, std::min(step, size - at), number, share(at, size)}, step, reads);
    }
  }
  std::ranges::stable_sort(reads, {}, [](const ExpectedRead& read) { return std::pair(read.group, read.progress); });
  return reads;
}

}  // namespace m31::duck
