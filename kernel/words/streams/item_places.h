// ItemPlaces: the file and the line of each item that a mapper has passed on. The owner's reader has not seen those
// rows, but an error in a later stage has to name them.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

namespace m31::words {

class RowStream;

class ItemPlaces {
 public:
  struct Place {
    std::string file;
    std::int64_t line = 0;
    bool is_from_start = true;  // Otherwise a mapper has counted the line from the start of its split.
  };
  void add(RowStream& rows, std::int64_t line);  // The next item comes from this line of the file at hand.
  void add_row_at_hand(RowStream& rows);
  // A mapper has read all rows first. Its next item comes from the one with this number among those that were added.
  void add_derived(std::uint64_t added) { derived_.push_back(added); }
  // `lines_before` precede the split in its first file. Returns nothing if an agent has sent too few places.
  std::optional<Place> find(std::uint64_t item, std::int64_t lines_before) const;
  void for_each(std::int64_t lines_before, const std::function<void(std::string_view, std::int64_t)>& visit) const;
  auto fields() { return std::tie(files_, derived_); }

 private:
  struct File {
    std::string name;
    bool is_from_start = false;
    std::string steps;  // Each item has a varint, which is the number of lines since the item before it.
    auto fields() { return std::tie(name, is_from_start, steps); }
  };
  std::vector<File> files_;
  std::vector<std::uint64_t> derived_;
  std::size_t last_text_ = 0;
  std::int64_t last_line_ = 0;
};

}  // namespace m31::words
