// Summary: a service as `m31sh sessions` and `top` show it. An agent of a later build may read it.
#pragma once

#include <algorithm>

#include "kernel/data/codec.h"
#include "store/sessions/session.h"

namespace m31::runtime::services {

struct Summary {
  store::ServiceOffer offer;
  std::uint64_t calls = 0, errors = 0, waiting = 0;  // The first two count from the start of the process.
  std::uint64_t busy_s = 0;                          // The present call has taken this long.
  auto fields() { return std::tie(offer, calls, errors, waiting); }
};

// The times follow the list, because a session of release 0.5.0 only writes the list.
struct Summaries {
  std::vector<Summary> all;

  void write_to(std::string& to) const {
    codec::write(all, to);
    for (const Summary& each : all) codec::write(each.busy_s, to);
  }
  bool read_from(std::string_view& bytes) {
    if (!codec::read(bytes, all)) return false;
    return bytes.empty() || std::ranges::all_of(all, [&](Summary& each) { return codec::read(bytes, each.busy_s); });
  }
};

}  // namespace m31::runtime::services
