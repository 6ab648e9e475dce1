#include "kernel/data/size_text.h"

#include <iterator>

namespace m31::data {
namespace {

constexpr const char* size_units[] = {" bytes", " kB", " MB", " GB", " TB", " PB"};

std::size_t size_unit_of(std::uint64_t bytes) {
  std::size_t unit = 0;
  for (; bytes >= 1000 && unit + 1 < std::size(size_units); ++unit) bytes /= 1000;
  return unit;
}

std::string number_in_size_unit(std::size_t unit, std::uint64_t bytes) {
  std::uint64_t one = 1;
  for (std::size_t i = 0; i < unit; ++i) one *= 1000;
  const std::string whole = std::to_string(bytes / one);
  return unit == 0 ? whole : whole + "." + std::to_string(bytes % one / (one / 10));
}

}  // namespace

std::string size_text(std::uint64_t bytes) {
  const std::size_t unit = size_unit_of(bytes);
  return number_in_size_unit(unit, bytes) + (bytes == 1 ? " byte" : size_units[unit]);
}

std::string part_of_size_text(std::uint64_t part, std::uint64_t whole) {
  return number_in_size_unit(size_unit_of(whole), part) + " of " + size_text(whole);
}

}  // namespace m31::data
