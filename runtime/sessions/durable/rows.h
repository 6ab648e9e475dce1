// The rows of a checkpoint, as the session sees them. README.md lists what each kind holds.
#pragma once

#include <cstdint>
#include <map>
#include <ranges>
#include <string>

namespace m31::runtime {

// The kinds with capital letters have a stored format, which later builds read. The others are only read by the build
// that wrote them.
enum class RowKind : char {
  manifest = 'M',
  state = 'S',
  source = 'C',
  unfinished = 'E',
  name = 'N',
  index = 'I',
  output = 'O',
  services = 'V',
  lane = 'L',
  service_state = 'T',
  repeatable_questions = 'R',
  environment = 'X',
  surroundings = 'e',
  cell = 'c',
  fibril = 'f',
  publication = 'p',
  channel = 'h',
  sandbox = 's',
  usage = 'u',
  aliases = 'a',
  writes = 'w',
  server = 'n',
  plugin = 'l',
};
inline bool is_portable(RowKind kind) { return static_cast<char>(kind) < 'a'; }

struct RowKey {
  RowKind kind = RowKind::manifest;
  std::uint64_t id = 0;
  auto operator<=>(const RowKey&) const = default;
};

// Among the changes of a checkpoint, an empty row is one that is to be removed.
using Rows = std::map<RowKey, std::string>;

inline auto rows_of_kind(const Rows& rows, RowKind kind) {
  return std::ranges::subrange(rows.lower_bound({kind, 0}), rows.upper_bound({kind, UINT64_MAX}));
}

inline constexpr std::size_t saved_bytes_max = std::size_t{256} << 20;  // of one fibril, name or channel

}  // namespace m31::runtime
