// The two jobs of m31-duck for Parquet files. Each follows the frames on its standard input (duck_frames.h) until they
// end, and reports the first failure on its standard output.
#pragma once

namespace m31::duck {

void read_parquet_files();
void write_parquet_files();

}  // namespace m31::duck
