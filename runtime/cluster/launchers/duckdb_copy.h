// DuckDB is several times as large as all other files of an agent. So a launched agent only gets it when a flow first
// needs it there, and keeps it with the files that bootstrap.h has copied.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace m31::runtime {

inline constexpr std::uint64_t duckdb_piece_bytes = std::uint64_t{2} << 20;

// ---- in the shell
std::uint64_t own_duckdb_bytes();  // Returns 0 unless the shell uses the library that comes with it.
std::string piece_of_own_duckdb(std::uint64_t offset);

// ---- on an agent
// Does nothing unless this program is a launcher's copy that lacks the library. A copy that was interrupted is
// continued. Returns the reason for a failure, or an empty string.
std::string complete_copy_with_duckdb(std::uint64_t size_bytes,
                                      const std::function<std::string(std::uint64_t offset)>& fetch_piece);

}  // namespace m31::runtime
