#include "runtime/fibrils/program_arguments.h"

#include "runtime/fibrils/fibril_record.h"

namespace m31::runtime {

ProgramOptions program_options_of(const vm::HostCall& call) {
  const FibrilRecord& fibril = record_of(call.fibril);
  return {.cell = fibril.cell, .may_clean_up = !fibril.sandbox};
}

}  // namespace m31::runtime
