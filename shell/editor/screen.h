// Screen: the bytes that turn one frame on a terminal into the next. All moves are relative, so that what stands above
// scrolls as ever. The terminal wraps a long line itself, so that it can wrap the line again when its width changes.
// Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace m31::shell {

enum class Color : std::uint8_t { plain, red, green, yellow, blue, magenta, cyan };
struct Style {
  Color color;
  bool bold : 1, dim : 1, underline : 1, reverse : 1;
  bool operator==(const Style&) const = default;
};

struct Row {
  struct Run {
    std::string text;
    Style style;
    bool operator==(const Run&) const = default;
  };
  std::vector<Run> runs;
  std::size_t width = 0;
  bool continues = false;  // The row is full, and its line goes on in the next one.

  // As many characters as fit into a row of `columns`; gives their bytes. Control characters are made visible.
  std::size_t add(std::string_view text, Style style, std::size_t columns = SIZE_MAX);
  bool operator==(const Row&) const = default;
};

struct Frame {
  std::vector<Row> rows;
  std::size_t cursor_row = 0, cursor_column = 0;
};

struct Position {  // on the terminal, counted from 0
  std::size_t row = 0, column = 0;
};

class Screen {
 public:
  explicit Screen(bool has_color) : has_color_(has_color) {}
  std::string draw(Frame next, std::size_t columns);
  // The cursor goes to where the frame began. `cursor` is where the terminal has reported it after a resize.
  std::string erase(std::size_t columns, std::optional<Position> cursor = {});
  // Takes a report that came too late for the last erase.
  void note_erased_at(Position cursor);
  bool is_empty() const { return shown_.rows.empty(); }
  std::string bytes_of(const Row& row) const;

 private:
  std::string move_to(std::size_t row, std::size_t column);

  bool has_color_;
  Frame shown_;
  std::size_t columns_ = 0;  // when it was drawn
  bool rewraps_ = true;      // Some terminals, such as xterm, cut their rows instead.
  // Rows of earlier frames that a resize has pushed into the scrollback. They are erased if another one brings them
  // back.
  std::vector<Row> scrolled_away_;
  std::vector<Row> erased_;  // the rows above the cursor at the last erase
};

}  // namespace m31::shell
