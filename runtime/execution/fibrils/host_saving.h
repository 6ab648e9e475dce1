// The arguments of the host operations behind `host.save`, `fs.save` and `http.save`.
#pragma once

#include <cstdint>
#include <string_view>

#include "runtime/drivers/saving/save_job.h"

namespace m31::runtime {

enum SaveArgument : std::uint8_t {
  saved_files,
  saved_path,
  saved_part,
  saved_job,
  save_step,
  saves_parts,
  replaces_parts,
  first_bucket_option
};

constexpr bool is_save(std::string_view operation) {
  return operation == "host.save" || operation == "stored.save" || operation == "http.save";
}

}  // namespace m31::runtime
