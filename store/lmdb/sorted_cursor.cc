#include "store/lmdb/sorted_cursor.h"

#include <cstdint>

namespace m31::store {
namespace {

constexpr int near_rows_max = 3;
constexpr std::size_t run_bytes_max = std::size_t{16} << 10;  // buffered
constexpr std::string_view after_all_keys = "\xff";

}  // namespace

void SortedCursor::Rows::add(std::string_view key, std::string_view value) {
  rows_.push_back({bytes_.size(), key.size(), value.size()});
  bytes_ += key;
  if (!value.empty()) bytes_ += value;
}

void SortedCursor::Rows::clear() {
  bytes_.clear();
  rows_.clear();
}

int SortedCursor::seek(std::string_view key) {
  int code = flush(), order = -1;
  for (int step = 0; code == 0 && order < 0; ++step) {
    code = is_near_ && step < near_rows_max ? cursor_.next() : cursor_.seek_at_least(key);
    if (code == 0) order = cursor_.key().compare(key);
  }
  is_near_ = order == 0;
  if (is_near_ || (code != 0 && code != lmdb::not_found)) return code;
  gap_end_ = code == 0 ? cursor_.key() : after_all_keys;
  return lmdb::not_found;
}

int SortedCursor::insert(std::string_view key, std::string_view value) {
  if (value.size() > page_bytes_) {  // it gets pages of its own, and is not worth a copy
    const int code = write_run();
    room_ = 0;
    return code ? code : cursor_.put(key, value);
  }
  run_.add(key, value);
  return run_.bytes() < run_bytes_max ? 0 : write_run();
}

int SortedCursor::remove() {
  is_near_ = false;
  return cursor_.remove();
}

int SortedCursor::flush() {
  if (run_.count() == 0 && !is_loading_) return 0;
  int code = write_run();
  if (code == 0) code = put(followers_, 0, followers_.count());
  is_near_ = !std::exchange(is_loading_, false);
  followers_.clear();
  room_ = 0;
  return code;
}

int SortedCursor::put(const Rows& rows, std::size_t from, std::size_t to) {
  int code = 0;
  for (std::size_t i = from; code == 0 && i < to; ++i) code = cursor_.put(rows.key(i), rows.value(i));
  return code;
}

int SortedCursor::write_run() {
  int code = 0;
  if (gap_end_ == after_all_keys) {
    for (std::size_t i = 0; code == 0 && i < run_.count(); ++i) code = cursor_.append(run_.key(i), run_.value(i));
  } else if (!is_loading_ && run_.bytes() < page_bytes_ / 4) {
    code = put(run_, 0, run_.count());
  } else {
    if (!std::exchange(is_loading_, true)) code = take_out_followers();
    if (code == 0) code = load_pages();
  }
  run_.clear();
  return code;
}

// Pages are told by the addresses of their keys. That is exact for those in the map, and a guess for those that this
// transaction has changed.
int SortedCursor::take_out_followers() {
  const auto page = [this] { return reinterpret_cast<std::uintptr_t>(cursor_.key().data()) / page_bytes_; };
  int code = cursor_.seek_at_least(run_.key(0));
  if (code == 0) code = cursor_.previous();
  const std::uintptr_t page_of_run = page();
  while (code == 0 && (code = cursor_.next()) == 0 && page() == page_of_run) {
    if (followers_.bytes() + cursor_.value().size() > page_bytes_) {
      followers_.clear();
      return 0;
    }
    followers_.add(cursor_.key(), cursor_.value());
  }
  if (code == lmdb::not_found) code = 0;
  for (std::size_t i = 0; code == 0 && i < followers_.count(); ++i) {
    code = cursor_.seek(followers_.key(i));
    if (code == 0) code = cursor_.remove();
  }
  return code;
}

int SortedCursor::load_pages() {
  int code = 0;
  for (std::size_t next = 0, end = 0; code == 0 && next < run_.count(); next = end) {
    for (; end < run_.count() && run_.node_bytes(end) <= room_; ++end) room_ -= run_.node_bytes(end);
    if (end > next) {
      code = put(run_, end - 1, end);
      if (code == 0) code = put(run_, next, end - 1);
    } else {
      const std::size_t pages = cursor_.leaf_pages();
      code = put(run_, next, ++end);
      // A split at the end moves one old row: the new page has the last two.
      const std::size_t used = lmdb::page_header_bytes + last_node_bytes_ + run_.node_bytes(next);
      room_ = cursor_.leaf_pages() > pages && used < page_bytes_ ? page_bytes_ - used : 0;
    }
    last_node_bytes_ = run_.node_bytes(end - 1);
  }
  return code;
}

}  // namespace m31::store
