#include "kernel/words/streams/item_places.h"

#include <utility>

#include "kernel/data/codec.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::words {

void ItemPlaces::add(RowStream& rows, std::int64_t line) {
  // One text holds the batches of many Parquet files, so the name counts too.
  const std::size_t text = rows.texts().number();
  if (std::exchange(last_text_, text) != text || files_.empty() || files_.back().name != rows.file_name()) {
    files_.push_back({std::string(rows.file_name()), rows.counts().are_absolute});
    last_line_ = 0;
  }
  data::write_varint(static_cast<std::uint64_t>(line - std::exchange(last_line_, line)), files_.back().steps);
}

void ItemPlaces::add_row_at_hand(RowStream& rows) {
  const Place& place = rows.replayed_place;
  if (place.line == 0) return add(rows, rows.line());
  if (files_.empty() || files_.back().name != place.file || files_.back().is_from_start != place.is_from_start) {
    files_.push_back({place.file, place.is_from_start});
    last_line_ = 0;
  }
  data::write_varint(static_cast<std::uint64_t>(place.line - std::exchange(last_line_, place.line)),
                     files_.back().steps);
}

std::optional<ItemPlaces::Place> ItemPlaces::find(std::uint64_t item, std::int64_t lines_before) const {
  if (item < derived_.size()) item = derived_[item];
  for (const File& file : files_) {
    std::uint64_t line = file.is_from_start ? 0 : lines_before, step = 0;
    for (std::string_view steps = file.steps; data::read_varint(steps, step); --item) {
      line += step;
      if (item == 0) return Place{file.name, static_cast<std::int64_t>(line)};
    }
  }
  return std::nullopt;
}

void ItemPlaces::for_each(std::int64_t lines_before,
                          const std::function<void(std::string_view, std::int64_t)>& visit) const {
  for (const File& file : files_) {
    std::uint64_t line = file.is_from_start ? 0 : lines_before, step = 0;
    for (std::string_view steps = file.steps; data::read_varint(steps, step);)
      visit(file.name, static_cast<std::int64_t>(line += step));
  }
}

}  // namespace m31::words
