#include "runtime/drivers/sh/program_charges.h"

#include <algorithm>

#include "runtime/isolation/sandbox/sandbox.h"
#include "runtime/sidecars/jail/jail_report.h"

namespace m31::runtime {
namespace {
constexpr std::uint64_t free_bytes = std::uint64_t{16} << 20;
}  // namespace

ProgramCharges::~ProgramCharges() {
  if (sandbox_) sandbox_->refund(Resource::memory, held_bytes_);
}

std::uint64_t ProgramCharges::memory_bytes_max() const {
  if (!sandbox_) return 0;
  const std::int64_t left = sandbox_->left(Resource::memory);
  if (!limits_memory()) return sandbox_->least(Resource::time) == INT64_MAX ? 0 : jail_memory_unlimited;
  return std::min(jail_memory_unlimited, static_cast<std::uint64_t>(std::max<std::int64_t>(left, 0)) + free_bytes);
}

bool ProgramCharges::limits_memory() const { return sandbox_ && sandbox_->least(Resource::memory) != INT64_MAX; }

bool ProgramCharges::note_use(std::uint64_t time_ns, std::uint64_t memory_bytes) {
  if (!sandbox_) return true;
  if (time_ns > time_ns_) {
    sandbox_->charge(Resource::time, static_cast<std::int64_t>(time_ns - time_ns_));
    time_ns_ = time_ns;
    if (Sandbox* used_up = sandbox_->exceeded(Resource::time); used_up && !used_up->over() && end_sandbox_)
      end_sandbox_(*used_up);
  }
  const std::uint64_t counted = std::max(memory_bytes, free_bytes) - free_bytes;
  const auto more = static_cast<std::int64_t>(counted) - static_cast<std::int64_t>(programs_bytes_);
  if (!hold(more)) return false;
  programs_bytes_ = counted;
  return true;
}

void ProgramCharges::end_programs() { note_use(0, 0); }

bool ProgramCharges::keep(std::size_t bytes) { return !sandbox_ || hold(static_cast<std::int64_t>(bytes)); }

bool ProgramCharges::hold(std::int64_t more_bytes) {
  if (more_bytes > 0 && sandbox_->try_charge(Resource::memory, more_bytes)) return false;
  if (more_bytes < 0) sandbox_->refund(Resource::memory, -more_bytes);
  held_bytes_ += more_bytes;
  return true;
}

Failure ProgramCharges::over_memory() const {
  return {.kind = ErrorKind::limit_exceeded, .message = sandbox_->memory_message(), .ends_caller = true};
}

}  // namespace m31::runtime
