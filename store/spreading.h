// What the state machine asks about spread spaces. The store that it writes has their definitions but none of their
// records, so it can neither apply their commands nor judge them. Only the root of a shared store has such spaces, and
// runtime/shared_store/shards implements this.
#pragma once

#include <cstdint>
#include <optional>
#include <span>

#include "store/entry.h"
#include "store/lmdb/tables.h"
#include "store/records/catalogue.h"
#include "store/records/prepare.h"

namespace m31::store {

class Spreading {
 public:
  // It sees the batches of a change before any of them is applied. Those with a verdict have been refused already.
  virtual Result<void> foresee(Tables& tables, const Catalogue& catalogue, std::span<const Batch> batches,
                               std::span<const Verdict> verdicts) = 0;

  // The commands of one of those batches that concern spread spaces.
  struct Part {
    std::uint32_t number = 0;
    const Batch& batch;
    const Authorship* named = nullptr;
    const Prepared& prepared;
    std::span<const Step> steps;
    std::uint64_t stamp = 0;
  };
  // Accepts or refuses them. Returns the record that the batch wants back, if its last command is among them.
  virtual Result<std::optional<Record>> take(Tables& tables, const Part& part) = 0;

  // These surround every other change. The first returns what the spread spaces add to its outcome, and the second is
  // only called if the change was made.
  virtual Result<Outcome> judge(Tables& tables, const Catalogue& catalogue, const Change& change) = 0;
  virtual void follow(Tables& tables, const Catalogue& catalogue, const Change& change, std::uint64_t stamp) = 0;

 protected:
  ~Spreading() = default;
};

}  // namespace m31::store
