#include "jupyter/publisher.h"

#include <algorithm>
#include <thread>
#include <utility>

#include <fmt/format.h>

#include "kernel/data/html_table.h"

namespace m31::jupyter {

namespace {

constexpr std::size_t flush_bytes = std::size_t{64} << 10;
constexpr double budget_max = 500, budget_per_second = 1000;

std::string place_id(const Json& parent, const std::string& place) { return parent.value("msg_id", std::string()) + " " + place; }

Json display(Json bundle, const std::string& id) {
  Json content = {{"data", std::move(bundle)}, {"metadata", Json::object()}, {"transient", Json::object()}};
  // Front ends do not save `transient`, so the JupyterLab extension finds the outputs of a reloaded page by their metadata.
  if (!id.empty()) content["transient"]["display_id"] = content["metadata"]["m31"]["display_id"] = id;
  return content;
}

// Not in the middle of a character.
std::size_t whole_characters(std::string_view text, std::size_t bytes) {
  while (bytes > 0 && bytes < text.size() && (static_cast<unsigned char>(text[bytes]) & 0xC0) == 0x80) --bytes;
  return std::min(bytes, text.size());
}

}  // namespace

Publisher::Cell* Publisher::find(const std::string& name) {
  const auto found = cells_.find(!name.empty() ? name : !running_.empty() || order_.empty() ? running_ : order_.back());
  return found == cells_.end() || found->second.silent ? nullptr : &found->second;
}

void Publisher::send(const Cell& cell, Published message) {
  tokens_.replace_tokens(message.content);
  wire_.publish(cell.parent, std::move(message));
}

void Publisher::begin(const std::string& name, Json parent_header, bool silent) {
  const std::lock_guard lock(mutex_);
  if (!cells_.contains(name)) order_.push_back(name);
  Cell& cell = cells_[name] = Cell{};
  cell.parent = std::move(parent_header);
  cell.silent = silent;
  running_ = name;
  while (order_.size() > cells_max) {
    Cell* old = find(order_.front());
    if (old) flush(*old);
    if (!old || !old->shows_widget) cells_.erase(order_.front());
    order_.pop_front();
  }
}

void Publisher::flush_text(Cell& cell) {
  if (cell.pending.empty()) return;
  for (auto& [stream, text] : cell.pending.take()) send(cell, {.type = "stream", .content = {{"name", stream}, {"text", std::move(text)}}});
  cell.flushed_at = Clock::now();
}

void Publisher::flush(Cell& cell) {
  flush_text(cell);
  for (auto& [place, bundle] : cell.waiting) {
    if (cell.shows_widget) cell.updated[place] = bundle;
    send(cell, {.type = "update_display_data", .content = display(std::move(bundle), place_id(cell.parent, place))});
  }
  cell.waiting.clear();
}

void Publisher::end_progress(Cell& cell) {
  if (std::exchange(cell.shows_progress, false)) cell.waiting["progress"] = {{"text/plain", ""}, {"text/html", ""}};
}

void Publisher::add_text(Cell& cell, const char* stream, std::string_view text) {
  const auto now = Clock::now();
  if (cell.pending.empty()) cell.pending_since = now;
  cell.pending.add(stream, text);
  // The first after a while is shown at once.
  if (cell.pending.bytes() >= flush_bytes || now - cell.flushed_at >= flush_ms) flush_text(cell);
  else look_soon();
}

void Publisher::text(const std::string& name, const char* stream, std::string_view text) {
  const std::lock_guard lock(mutex_);
  Cell* cell = find(name);
  if (!cell || text.empty()) return;
  const std::size_t fits = whole_characters(text, std::min(text.size(), text_bytes_max_ - std::min(text_bytes_max_, cell->shown_bytes)));
  if (fits > 0) add_text(*cell, stream, text.substr(0, fits));
  cell->shown_bytes += fits;
  if (fits == text.size()) return;
  if (cell->left_out_bytes == 0) {
    flush_text(*cell);
    add_text(*cell, "stderr", fmt::format("\n[a cell shows at most {} bytes of text: further output is dropped, except for its end]\n", text_bytes_max_));
    flush_text(*cell);
  }
  cell->left_out_bytes += text.size() - fits;
  cell->tail += text.substr(fits);
  if (cell->tail.size() > 4 * tail_bytes_max) cell->tail.erase(0, whole_characters(cell->tail, cell->tail.size() - tail_bytes_max));
}

bool Publisher::has_room(Cell& cell, const Json& bundle) {
  for (const auto& [type, data] : bundle.items()) cell.views_bytes += data.is_string() ? data.get_ref<const std::string&>().size() : 1024;
  if (cell.views_bytes <= views_bytes_max) return true;
  if (cell.views_left_out++ == 0)
    add_text(cell, "stderr", fmt::format("[a cell shows at most {} MB of rich output: further output is dropped]\n", views_bytes_max >> 20));
  return false;
}

// A front end cannot draw thousands of things a second, and must not be sent them.
void Publisher::slow_down(std::unique_lock<std::mutex>& lock) {
  const auto now = Clock::now();
  budget_ = std::min(budget_max, budget_ + budget_per_second * std::chrono::duration<double>(now - filled_at_).count());
  filled_at_ = now;
  budget_ -= 1;
  if (budget_ >= 0) return;
  lock.unlock();
  std::this_thread::sleep_for(std::chrono::milliseconds(1));
  lock.lock();
}

void Publisher::view(const std::string& name, Json bundle, const std::string& place) {
  std::unique_lock lock(mutex_);
  Cell* cell = find(name);
  if (cell && (place.empty() || !cell->places.contains(place))) {
    slow_down(lock);
    cell = find(name);
  }
  if (!cell) return;
  if (!place.empty() && cell->places.contains(place)) {
    if (cell->waiting.empty() && cell->pending.empty()) cell->pending_since = Clock::now();
    cell->waiting[place] = std::move(bundle);
    return look_soon();
  }
  if (!has_room(*cell, bundle)) return;
  flush(*cell);
  if (!place.empty()) cell->places.insert(place);
  cell->shows_widget |= bundle.contains("application/vnd.jupyter.widget-view+json");
  send(*cell, {.type = "display_data", .content = display(std::move(bundle), place.empty() ? "" : place_id(cell->parent, place))});
}

void Publisher::badge(const std::string& name, Json bundle) {
  const std::lock_guard lock(mutex_);
  Cell* cell = find(name);
  if (!cell) return;
  flush(*cell);
  cell->badge = std::move(bundle);
  send(*cell, {.type = "display_data", .content = display(cell->badge, "")});
}

void Publisher::progress(const std::string& name, std::uint64_t done, std::uint64_t total, const std::string& text) {
  const std::string bar = total == 0 ? std::string() : fmt::format(R"(<progress value="{}" max="{}"></progress> )", done, total);
  std::string escaped;
  for (char c : text) {
    if (c == '<') escaped += "&lt;";
    else if (c == '&') escaped += "&amp;";
    else escaped += c;
  }
  {
    const std::lock_guard lock(mutex_);
    if (Cell* cell = find(name)) cell->shows_progress = true;
  }
  view(name, {{"text/plain", text}, {"text/html", bar + "<span class=\"m31-progress " + data::no_formulas + "\">" + escaped + "</span>"}}, "progress");
}

void Publisher::result(const std::string& name, int execution_count, Json bundle) {
  const std::lock_guard lock(mutex_);
  Cell* cell = find(name);
  if (!cell || !has_room(*cell, bundle)) return;
  end_progress(*cell);
  flush(*cell);
  send(*cell, {.type = "execute_result", .content = {{"execution_count", execution_count}, {"data", std::move(bundle)}, {"metadata", Json::object()}}});
}

void Publisher::error(const std::string& name, const Json& content) {
  const std::lock_guard lock(mutex_);
  Cell* cell = find(name);
  if (!cell) return;
  flush(*cell);
  send(*cell, {.type = "error", .content = content});
}

void Publisher::clear(const std::string& name, bool wait) {
  std::unique_lock lock(mutex_);
  slow_down(lock);
  Cell* cell = find(name);
  if (!cell) return;
  flush_text(*cell);
  cell->waiting.clear();
  cell->updated.clear();
  cell->places.clear();
  cell->shows_progress = false;
  cell->shown_bytes = cell->views_bytes = cell->left_out_bytes = cell->views_left_out = 0;
  cell->tail.clear();
  send(*cell, {.type = "clear_output", .content = {{"wait", wait}}});
  if (!cell->badge.is_null()) send(*cell, {.type = "display_data", .content = display(cell->badge, "")});
}

void Publisher::message(const Json& parent, Published message) {
  const std::lock_guard lock(mutex_);
  Cell* cell = find({});
  if (cell) flush(*cell);
  wire_.publish(!parent.is_null() ? parent : cell ? cell->parent : Json::object(), std::move(message));
}

void Publisher::repeat_widget_outputs() {
  const std::lock_guard lock(mutex_);
  for (auto& [name, cell] : cells_) {
    if (cell.waiting.empty() && cell.pending.empty()) cell.pending_since = Clock::now();
    cell.waiting.insert(cell.updated.begin(), cell.updated.end());
  }
  look_soon();
}

void Publisher::end(const std::string& name) {
  const std::lock_guard lock(mutex_);
  if (name == running_) running_.clear();
  Cell* cell = find(name);
  if (!cell) return;
  end_progress(*cell);
  flush(*cell);
  if (cell->left_out_bytes == 0) return;
  if (cell->tail.size() > tail_bytes_max) cell->tail.erase(0, whole_characters(cell->tail, cell->tail.size() - tail_bytes_max));
  add_text(*cell, "stderr", fmt::format("[{} bytes were dropped; set M31_CELL_TEXT_BYTES to raise the limit]\n", cell->left_out_bytes - cell->tail.size()));
  add_text(*cell, "stdout", cell->tail);
  cell->tail.clear();
  flush_text(*cell);
}

void Publisher::status(const Json& parent_header, const char* state) {
  wire_.publish(parent_header, {.type = "status", .content = {{"execution_state", state}}});
}

void Publisher::look_soon() {
  has_something_due_ = true;
  wire_.wake();
}

std::chrono::milliseconds Publisher::flush_due() {
  const std::lock_guard lock(mutex_);
  const auto now = Clock::now();
  std::chrono::milliseconds rest{1000};
  if (!std::exchange(has_something_due_, false)) return rest;
  for (auto& [name, cell] : cells_) {
    if (cell.pending.empty() && cell.waiting.empty()) continue;
    const auto waited = std::chrono::duration_cast<std::chrono::milliseconds>(now - cell.pending_since);
    if (waited >= flush_ms) {
      flush(cell);
      continue;
    }
    rest = std::min(rest, flush_ms - waited);
    has_something_due_ = true;
  }
  return rest;
}

}  // namespace m31::jupyter
