#include "kernel/formats/parquet/file/deleted_rows.h"

#include <algorithm>

namespace m31::parquet {
namespace {

constexpr std::uint64_t container_rows = 1 << 16;

}  // namespace

DeletedRows::DeletedRows(std::string_view bitmap) {
  Cursor in(bitmap);
  for (std::uint64_t parts = bitmap.empty() ? 0 : in.fixed<std::uint64_t>(); parts > 0; --parts)
    read_containers(in, std::uint64_t{in.fixed<std::uint32_t>() & INT32_MAX} << 32);
}

void DeletedRows::read_containers(Cursor& in, std::uint64_t first_row) {
  constexpr std::uint32_t cookie_without_runs = 12346, cookie_with_runs = 12347, numbers_max = 4096;
  const auto cookie = in.fixed<std::uint32_t>();
  const bool has_runs = (cookie & 0xffff) == cookie_with_runs;
  if (!has_runs && cookie != cookie_without_runs) fail_damaged("its deletion vector has an unknown form");
  const std::uint64_t count = has_runs ? (cookie >> 16) + 1 : in.fixed<std::uint32_t>();
  const std::string_view are_runs = in.take(has_runs ? (count + 7) / 8 : 0);
  Cursor heads(in.take(4 * count));
  if (!has_runs || count >= 4) in.take(4 * count);  // These are the offsets of the containers.
  for (std::uint64_t i = 0; i < count; ++i) {
    const std::uint64_t first = first_row + heads.fixed<std::uint16_t>() * container_rows;
    const std::size_t size = heads.fixed<std::uint16_t>() + 1;
    if (!empty() && first <= containers_.back().first_row) fail_damaged("its deletion vector is out of order");
    if (has_runs && (are_runs[i / 8] >> i % 8 & 1) != 0)
      containers_.push_back({Container::Form::runs, first, in.take(4UZ * in.fixed<std::uint16_t>())});
    else if (size <= numbers_max)
      containers_.push_back({Container::Form::numbers, first, in.take(2 * size)});
    else
      containers_.push_back({Container::Form::bits, first, in.take(container_rows / 8)});
  }
}

// It calls `visit` with the first row and the end of each run.
template <class Visit>
void DeletedRows::Container::for_each_run(Visit visit) const {
  Cursor in(bytes);
  for (std::uint64_t row = first_row; form == Form::bits && in.size() > 0; row += 64)
    for (auto bits = in.fixed<std::uint64_t>(); bits != 0; bits &= bits - 1)
      visit(row + std::countr_zero(bits), row + std::countr_zero(bits) + 1);
  while (in.size() > 0) {
    const std::uint64_t first = first_row + in.fixed<std::uint16_t>();
    visit(first, first + 1 + (form == Form::runs ? in.fixed<std::uint16_t>() : 0));
  }
}

std::uint64_t DeletedRows::count() const {
  std::uint64_t count = 0;
  for (const Container& container : containers_)
    container.for_each_run([&](std::uint64_t first, std::uint64_t end) { count += end - first; });
  return count;
}

void DeletedRows::apply(std::uint64_t first_row, std::span<std::uint8_t> is_kept) const {
  const std::uint64_t end_row = first_row + is_kept.size();
  auto container =
      std::ranges::lower_bound(containers_, first_row - first_row % container_rows, {}, &Container::first_row);
  for (; container != containers_.end() && container->first_row < end_row; ++container) {
    Container part = *container;
    if (part.form == Container::Form::bits) {
      const std::uint64_t skipped_words = (std::max(first_row, part.first_row) - part.first_row) / 64;
      part.bytes = part.bytes.substr(8 * skipped_words, 8 * (is_kept.size() / 64 + 2));
      part.first_row += 64 * skipped_words;
    }
    part.for_each_run([&](std::uint64_t first, std::uint64_t end) {
      for (std::uint64_t row = std::max(first, first_row); row < std::min(end, end_row); ++row)
        is_kept[row - first_row] = 0;
    });
  }
}

}  // namespace m31::parquet
