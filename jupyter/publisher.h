// Publisher: what a cell shows, on its way to the front end: which cell it belongs under, how much of it, and how often.
//
//   text      is gathered for flush_ms and goes out in a few messages; before anything else of its cell goes out, so does its text
//   places    what replaces what is shown at a place waits for flush_ms, too, and only the last of it goes out
//   bounds    a cell shows text_bytes_max of text and views_bytes_max of the rest; of the text behind it the end is shown when the cell
//             ends, and how much was left out is said. Who shows thousands of things a second waits
//
// A cell is known by the name that eval was given, so that what its fibrils say after it has ended goes under it; the cells_max newest are,
// and those that show a widget.
//
// Thread: any; all but flush_due is called by the session's threads, flush_due on the wire's.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <set>
#include <string>

#include "jupyter/pending_text.h"
#include "jupyter/token_files.h"
#include "jupyter/wire.h"

namespace m31::jupyter {

class Publisher {
 public:
  static constexpr std::size_t cells_max = 256, views_bytes_max = std::size_t{32} << 20, tail_bytes_max = std::size_t{16} << 10;
  static constexpr std::chrono::milliseconds flush_ms{40};

  Publisher(Wire& wire, std::size_t text_bytes_max, std::filesystem::path token_folder)
      : wire_(wire), text_bytes_max_(text_bytes_max), tokens_(std::move(token_folder)) {}

  // A silent cell shows nothing at all.
  void begin(const std::string& cell, Json parent_header, bool silent);
  void text(const std::string& cell, const char* stream, std::string_view text);          // "stdout", "stderr"
  void view(const std::string& cell, Json bundle, const std::string& place);              // place: where to; may be empty
  void badge(const std::string& cell, Json bundle);                                       // It is shown again after each `clear`.
  void result(const std::string& cell, int execution_count, Json bundle);
  void error(const std::string& cell, const Json& content);
  void clear(const std::string& cell, bool wait);
  void progress(const std::string& cell, std::uint64_t done, std::uint64_t total, const std::string& text);
  // Sends a message of a comm. If `parent` is null, the latest cell is its parent.
  void message(const Json& parent, Published message);
  // Sends the latest updates of the cells that show a widget again, because a reloaded page only has the outputs that were saved.
  void repeat_widget_outputs();
  void end(const std::string& cell);                                                      // it may go on saying things
  void status(const Json& parent_header, const char* state);

  // What has waited long enough goes out. Gives how long the rest may wait yet.
  std::chrono::milliseconds flush_due();

 private:
  using Clock = std::chrono::steady_clock;
  struct Cell {
    Json parent, badge;
    bool silent = false, shows_progress = false, shows_widget = false;
    PendingText pending;
    Clock::time_point flushed_at{}, pending_since{};
    std::size_t shown_bytes = 0, views_bytes = 0, left_out_bytes = 0, views_left_out = 0;
    std::string tail;
    std::set<std::string> places;                 // shown by this cell
    std::map<std::string, Json> waiting;          // place: what it is to show
    std::map<std::string, Json> updated;          // place: its latest update; only kept if the cell shows a widget
  };

  Cell* find(const std::string& cell);            // null: silent, or too old
  void flush(Cell& cell);
  void flush_text(Cell& cell);
  void look_soon();                               // at what waits in the cells
  void end_progress(Cell& cell);                  // it goes
  void add_text(Cell& cell, const char* stream, std::string_view text);
  bool has_room(Cell& cell, const Json& bundle);
  void send(const Cell& cell, Published message);
  void slow_down(std::unique_lock<std::mutex>& lock);

  Wire& wire_;
  const std::size_t text_bytes_max_;
  mutable std::mutex mutex_;                      // guards all below
  TokenFiles tokens_;
  std::map<std::string, Cell> cells_;
  std::deque<std::string> order_;                 // oldest first
  std::string running_;
  bool has_something_due_ = false;                // in some cell text or a place may wait
  double budget_ = 500;                           // of messages that are no text, filled with time
  Clock::time_point filled_at_ = Clock::now();
};

}  // namespace m31::jupyter
