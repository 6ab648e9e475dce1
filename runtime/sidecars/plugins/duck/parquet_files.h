// The two jobs of m31-duck for Parquet files. Each follows the frames on its standard input (duck_frames.h) until they
// end, and reports failures on its standard output.
#pragma once

#include <cstddef>
#include <optional>

namespace m31::duck {

// A decoder that confines itself can open no file, so it needs no jail.
struct DecoderConfinement {
  int parent_pid = 0;
  std::size_t memory_bytes_max = 0;
};

void read_parquet_files(const std::optional<DecoderConfinement>& confinement);
void write_parquet_files();

}  // namespace m31::duck
