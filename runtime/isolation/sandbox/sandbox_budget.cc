#include "runtime/isolation/sandbox/sandbox_budget.h"

#include <algorithm>
#include <utility>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {
namespace {

// This is twice what the splits of one mapper take before the first of them is committed.
constexpr std::int64_t unsettled_ns_per_mapper = 120'000'000;

std::int64_t own_limit(const Sandbox& sandbox, Resource resource) {
  return sandbox.own_limits()[std::to_underlying(resource)];
}

}  // namespace

void SandboxBudget::add(std::atomic<std::int64_t> Sandbox::*counter, std::int64_t amount) {
  for (Sandbox* each = sandbox_.get(); each; each = each->parent()) each->*counter += amount;
}

std::int64_t SandboxBudget::spare_ns() const {
  std::int64_t least = INT64_MAX;
  for (const Sandbox* each = sandbox_.get(); each; each = each->parent())
    if (const std::int64_t limit = own_limit(*each, Resource::time); limit != no_limit)
      least = std::min(least, limit / 4 - each->guessed_ns);
  return least;
}

// Returns what is left if mappers may have this fraction of the unused memory.
std::int64_t SandboxBudget::spare_bytes(std::int64_t divisor) const {
  std::int64_t least = INT64_MAX;
  for (const Sandbox* each = sandbox_.get(); each; each = each->parent())
    if (const std::int64_t limit = own_limit(*each, Resource::memory); limit != no_limit)
      least = std::min(least, (limit - each->used(Resource::memory)) / divisor - each->lent_bytes);
  return least;
}

auto SandboxBudget::reserve() -> Limits {
  Limits limits;
  // The owner's stack is not empty when the flow begins, so a mapper must give up well before the owner would fail.
  if (const std::int64_t stack = sandbox_->least(Resource::stack); stack != INT64_MAX) limits.stack_bytes = stack / 2;
  const std::int64_t ns = spare_ns(), bytes = spare_bytes(2);
  if (ns <= 0 || bytes < 2 * bytes_per_mapper_min) return {.mappers = 0};
  if (ns != INT64_MAX) limits.mappers = std::max<std::int64_t>(ns / unsettled_ns_per_mapper, 2);
  if (bytes == INT64_MAX) return limits;
  limits.fit_into(bytes, cores_);
  add(&Sandbox::lent_bytes, reserved_bytes_ = bytes);
  if (spare_bytes(2) > -bytes / 2) return limits;
  release();  // Another flow has taken the same memory at the same moment.
  return {.mappers = 0};
}

void SandboxBudget::release() { add(&Sandbox::lent_bytes, -std::exchange(reserved_bytes_, 0)); }

void SandboxBudget::commit(std::uint64_t spent_ns, std::uint64_t used_ns) {
  sandbox_->charge(Resource::time, static_cast<std::int64_t>(used_ns));
  add(&Sandbox::guessed_ns, -static_cast<std::int64_t>(spent_ns));
}

std::string SandboxBudget::refusal() const { return sandbox_->is_revoked() ? sandbox_->refusal(capability_) : ""; }

bool SandboxBudget::spend(std::uint64_t ns) {
  add(&Sandbox::guessed_ns, static_cast<std::int64_t>(ns));
  return spare_ns() > 0 && spare_bytes(1) >= 0 && !sandbox_->exceeded(Resource::time) && !sandbox_->over() &&
         !sandbox_->is_revoked();
}

std::uint64_t SandboxBudget::thread_time_ns() const { return time_of(CLOCK_THREAD_CPUTIME_ID); }

std::uint64_t SandboxBudget::group() const {
  const Sandbox* outermost = sandbox_.get();
  while (outermost->parent()) outermost = outermost->parent();
  return outermost->identity();
}

}  // namespace m31::runtime
