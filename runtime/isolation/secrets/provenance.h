// What `reflect` reports about a secret. None of it depends on the value.
#pragma once

#include "runtime/isolation/secrets/secret.h"

namespace m31::runtime {

// Returns whether code in this sandbox, which may be null, can read the real clock. Other code gets no timestamps,
// because sealing a value would give it a clock.
bool has_real_clock(const Sandbox* sandbox);

// Returns the origins and the steps in the order in which they are computed, as the keys and values of a Map.
Secret::Labels provenance_of(const Secret& secret, bool with_times);

}  // namespace m31::runtime
