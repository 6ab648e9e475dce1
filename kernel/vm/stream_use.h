// StreamUse: how far a stream has been read. A stream hands out each item once, so a second reader silently gets only
// the rest. That is sometimes intended, and therefore causes a warning. If there is no rest, it is an error.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace m31::vm {

class Fibril;

struct StreamUse {
  // A loop or another reader starts. This warns, once for each cell, if items are gone. `name` is that of a file, or
  // empty, and `noun` is what one item is called. It sets `refusal` instead if all of them are gone.
  void begin(Fibril& fibril, std::string_view name, std::string_view noun);
  // The reader has received an item, or the end.
  void note(bool is_item) {
    taken += is_item;
    is_at_item = is_item;
    has_ended = !is_item;
  }

  std::uint64_t taken = 0;
  std::uint64_t begun_at = 0;     // A stream whose reader has started later has a larger number.
  bool is_at_item = false;        // The reader is working on the last item that was taken.
  bool has_ended = false;         // The reader has received the end.
  bool is_continued = false;      // The next reader to start is the same as the last.
  std::uint32_t reported_in = 0;  // This is the number of a cell.
  bool was_reported = false;
  std::string refusal;  // Unless it is empty, a loop over the stream raises an error with this message.
};

}  // namespace m31::vm
