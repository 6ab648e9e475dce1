// The job with which m31-duck writes Parquet files. Its standard input has one table after another
// (kernel/data/batch_table.h), each of which ends with `end_of_table`. It answers on its standard output, in the frames
// of runtime/base/io/frame_stream.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "runtime/sidecars/plugins/duck/duck_library.h"

namespace m31::duck {

inline constexpr std::uint32_t end_of_table = UINT32_MAX;  // It takes the place of the size of a batch.

// This is the first byte of a frame.
enum class Answer : std::uint8_t {
  ready,  // DuckDB has been loaded.
  data,   // Some bytes of the file follow.
  end_of_file,
  failure,  // The message follows.
};

void write_parquet_files(const std::optional<SelfConfinement>& confinement);
void send_answer(Answer answer, std::string_view contents = {});  // Exits if nobody reads it. Thread: any.

}  // namespace m31::duck
