#include "kernel/data/json_extent.h"

#include "kernel/data/json_events.h"

namespace m31::data {
namespace {

bool ends_scalar(char c) {
  return c == ',' || c == ':' || c == '[' || c == ']' || c == '{' || c == '}' || c == '"' || c == ' ' || c == '\t' ||
         c == '\r';
}

}  // namespace

std::size_t json_scalar_end(std::string_view line, std::size_t at) {
  std::size_t i = at + 1;
  if (line[at] == '"') {
    while (i < line.size() && line[i] != '"') i += line[i] == '\\' ? 2 : 1;
    return i < line.size() ? i + 1 : 0;
  }
  while (i < line.size() && !ends_scalar(line[i])) ++i;
  return i;
}

void JsonExtent::begin() {
  open_.clear();
  next_ = Next::value;
}

JsonExtent::Found JsonExtent::follow(std::string_view line, std::size_t& used) {
  for (std::size_t i = 0; i < line.size();) {
    const char c = line[i];
    if (c == ' ' || c == '\t' || c == '\r') {
      ++i;
      continue;
    }
    if (next_ == Next::colon) {
      if (c != ':') return Found::malformed;
      next_ = Next::value;
      ++i;
      continue;
    }
    if (c == ']' || c == '}') {
      const Next if_empty = c == ']' ? Next::first_value : Next::first_name;
      if (open_.empty() || open_.back() != (c == ']' ? '[' : '{') || (next_ != Next::comma && next_ != if_empty))
        return Found::malformed;
      open_.pop_back();
      next_ = Next::comma;
      ++i;
      if (!open_.empty()) continue;
      used = i;
      return Found::whole;
    }
    if (next_ == Next::comma) {
      if (c != ',') return Found::malformed;
      next_ = open_.back() == '[' ? Next::value : Next::name;
      ++i;
      continue;
    }
    const bool is_name = next_ == Next::name || next_ == Next::first_name;
    if (!is_name && (c == '[' || c == '{')) {
      if (open_.size() == json_levels_max) return Found::malformed;
      open_.push_back(c);
      next_ = c == '[' ? Next::first_value : Next::first_name;
      ++i;
      continue;
    }
    // A scalar alone is a line's business.
    if (open_.empty() || (is_name && c != '"') || c == ',' || c == ':') return Found::malformed;
    i = json_scalar_end(line, i);
    if (i == 0) return Found::malformed;
    next_ = is_name ? Next::colon : Next::comma;
  }
  return Found::open;
}

}  // namespace m31::data
