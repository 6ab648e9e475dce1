// What the hosts of all sessions share of `host.save`, `fs.save`, `http.save`, `host.write` and `parquet`.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "kernel/vm/column_source.h"
#include "runtime/drivers/saving/save_job.h"

#include "runtime/drivers/saving/save_log.h"

namespace m31::runtime {

class FlowSource;
class Journal;
class Sandbox;
struct FibrilRecord;
struct SessionState;

enum SaveArgument : std::uint8_t {
  saved_files,
  saved_path,
  saved_part,
  saved_job,
  save_step,
  saves_parts,
  rule_for_other_keys,
  first_bucket_option
};

constexpr bool is_save(std::string_view operation) {
  return operation == "host.save" || operation == "stored.save" || operation == "http.save";
}

// These are the arguments of `host.writePart`.
enum WrittenArgument : std::uint8_t { written_path, written_part, written_draft, is_last_written };

// `unfinished` is the list with the result of the last call, and `journal` may be null. Returns nothing if that save is
// still running. Otherwise a new one has to take its place in the list.
std::optional<LoggedParts> parts_to_begin_with(vm::Slot unfinished, FibrilRecord& fibril, Journal* journal);
vm::Slot list_with_handle(vm::Heap& heap, vm::HostObject* adopted);  // For null, the list is empty.

}  // namespace m31::runtime
