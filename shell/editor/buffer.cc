#include "shell/editor/buffer.h"

#include <cctype>

#include "kernel/data/width.h"

namespace m31::shell {

void Buffer::replace(std::size_t from, std::size_t to, std::string_view with) {
  if (std::string removed = text_.substr(from, to - from); removed != with) {
    done_.push_back({from, with.size(), cursor, std::move(removed), group_});
    undone_.clear();
    text_.replace(from, to - from, with);
    ++revision_;
  }
  cursor = from + with.size();
}

void Buffer::reset() {
  const std::uint64_t next = revision_ + 1;
  *this = {};
  revision_ = next;
}

void Buffer::revert(std::vector<Change>& from, std::vector<Change>& to) {
  if (from.empty()) return;
  for (const std::uint64_t group = from.back().group; !from.empty() && from.back().group == group; from.pop_back()) {
    const Change& change = from.back();
    to.push_back({change.at, change.removed.size(), cursor, text_.substr(change.at, change.inserted_bytes), group});
    text_.replace(change.at, change.inserted_bytes, change.removed);
    cursor = change.cursor;
  }
  ++revision_;
}

std::size_t Buffer::before(std::size_t at) const {
  std::size_t from = at - (at > 0);
  while (from > 0 && (text_[from] & 0x80)) --from;  // an ASCII byte begins a character
  return from + data::previous_character(std::string_view(text_).substr(from), at - from);
}

std::size_t Buffer::after(std::size_t at) const { return data::next_character(text_, at); }

std::size_t Buffer::column(std::size_t at) const {
  return data::display_width(std::string_view(text_).substr(0, at).substr(line_start(at)));
}

std::size_t Buffer::at_column(std::size_t in_line, std::size_t column) const {
  std::size_t at = line_start(in_line);
  for (std::size_t used = 0, end = line_end(at); at < end; at = after(at)) {
    used += data::display_width(std::string_view(text_).substr(at, after(at) - at));
    if (used > column) break;
  }
  return at;
}

Buffer::Class Buffer::class_of(char byte) {
  const auto code = static_cast<unsigned char>(byte);
  return code <= ' ' ? blank : code >= 0x80 || code == '_' || std::isalnum(code) ? word : sign;
}

std::size_t Buffer::skip(std::size_t at, unsigned classes) const {
  while (at < text_.size() && (class_of(text_[at]) & classes)) ++at;
  return at;
}

std::size_t Buffer::skip_back(std::size_t at, unsigned classes) const {
  while (at > 0 && (class_of(text_[at - 1]) & classes)) --at;
  return at;
}

}  // namespace m31::shell
