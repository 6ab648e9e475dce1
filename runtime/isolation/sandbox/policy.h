// Policy: what a sandbox allows, as data: the value of `sandbox.Policy` in programs. What a sandbox and all around it allow together, so that a
// sandbox that is made of it elsewhere gives no more than the one it was read from.
#pragma once

#include <array>
#include <expected>
#include <string>
#include <vector>

#include "kernel/data/datum.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {

struct Policy {
  std::vector<Grant> grants;                             // sorted by name
  std::array<std::int64_t, resource_count> limits{};
};

data::Datum policy_of(const Sandbox& sandbox);
// `type`: sandbox.Policy. The error names what cannot be.
std::expected<Policy, std::string> read_policy(const types::Type* type, const data::Datum& value);

}  // namespace m31::runtime
