// Days, times of day and times in the forms of ISO 8601, for any year. The time has no zone. Pure.
#pragma once

#include <cstdint>
#include <string>

namespace m31::data {

std::string day_text(std::int64_t days);
std::string clock_text(std::uint64_t ns);  // The hours may exceed 24.
std::string moment_text(__int128 ns, char separator = 'T');

}  // namespace m31::data
