// A census is a survey that visits each fibril of a scope once, even if fibrils move between processors meanwhile.
// It repeats the survey for those that may have been on their way.
#pragma once

#include <algorithm>
#include <array>
#include <bitset>
#include <functional>
#include <iterator>
#include <memory>
#include <mutex>
#include <unordered_set>
#include <utility>
#include <vector>

#include "runtime/execution/channels/processor_queues.h"
#include "runtime/execution/inspect/inspect.h"
#include "runtime/execution/inspect/survey.h"

namespace m31::runtime {

class Census {
 public:
  // The part of one processor in one round.
  struct Part {
    std::uint64_t left = 0;    // At most this many fibrils can still be new.
    std::uint64_t recent = 0;  // At most this many came after the census began, and may have been seen elsewhere.
  };

  explicit Census(Scope scope);

  const Scope& scope() const { return scope_; }
  // Returns the fibrils of this processor that have not been returned before. Any processor may call it.
  std::vector<FibrilRecord*> new_fibrils_of(Processor& processor);
  // These are the steps of `new_fibrils_of`, for a caller that works in pieces. It goes through the processor's list
  // from the front while the part has any left. `take` returns true once for each fibril.
  Part begin_part(const Processor& processor);
  bool take(const FibrilRecord& fibril, Part& part);
  // Ends a survey, and returns whether another one is needed.
  bool needs_another_round();

 private:
  // A fibril that moves in every round would keep the census from ending. It is missed only if it is on its way in
  // each of this many.
  static constexpr unsigned arrivals_max = 64;

  // The ids of one counter. They need no index unless a fibril may be met for the second time, which is rare.
  struct Seen {
    std::mutex mutex;
    std::uint32_t first_mark = 0;
    std::vector<std::uint64_t> unindexed;
    std::unordered_set<std::uint64_t> indexed;
  };

  struct Progress {
    std::uint64_t adoptions = 0;  // when the census began, and then when the last part of the processor did
    bool has_begun = false;
  };

  Scope scope_;
  // These are the counters of FibrilMoves that have not yet stayed still for a whole round.
  std::bitset<FibrilMoves::counters> unsettled_;
  std::array<std::uint32_t, FibrilMoves::counters> marks_{};
  unsigned rounds_with_arrivals_ = 0;
  std::array<Seen, FibrilMoves::counters> seen_;
  std::array<Progress, processors_max> progress_;
};

// `ask` runs on each processor in each round. `done` runs on `asker`, and gets the answers of all rounds.
template <class Answer>
void take_census(Processor& asker, const std::shared_ptr<Census>& census,
                 const std::function<Answer(Processor&, Census&)>& ask,
                 const std::function<void(std::vector<Answer>)>& done,
                 const std::shared_ptr<std::vector<Answer>>& all = std::make_shared<std::vector<Answer>>()) {
  survey<Answer>(
      asker, *census->scope().session, [census, ask](Processor& processor) { return ask(processor, *census); },
      [&asker, census, ask, done, all](std::vector<Answer> answers) {
        std::ranges::move(answers, std::back_inserter(*all));
        if (census->needs_another_round()) return take_census(asker, census, ask, done, all);
        done(std::move(*all));
      });
}

}  // namespace m31::runtime
