// walk_fibrils is a census (census.h) in which each processor does its part in pieces of half a millisecond, so that
// even a million fibrils do not hold up the others.
#pragma once

#include <map>

#include "runtime/execution/inspect/census.h"

namespace m31::runtime {

template <class Answer>
class FibrilWalk : public std::enable_shared_from_this<FibrilWalk<Answer>> {
 public:
  // It may end or pause the fibril.
  using Visit = std::function<void(Answer&, Processor&, FibrilRecord&)>;
  using Done = std::function<void(std::vector<Answer>)>;

  FibrilWalk(Processor& asker, Scope scope, Visit visit, Done done)
      : asker_(asker),
        session_(*scope.session),
        census_(std::make_unique<Census>(std::move(scope))),
        visit_(std::move(visit)),
        done_(std::move(done)) {}

  void begin() {
    session_.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
    begin_round();
  }

 private:
  struct Part {
    Part(Processor& processor, Census& census, Answer& answer)
        : cursor(std::make_unique<FibrilCursor>(processor.cursors(), processor.first_of(*census.scope().session))),
          range(census.begin_part(processor)),
          answer(answer) {}
    std::unique_ptr<FibrilCursor> cursor;
    Census::Part range;
    Answer& answer;
  };

  void begin_round() {
    std::vector<Processor*> processors = processors_of(session_, asker_);
    processors.push_back(&asker_);
    missing_ = processors.size();
    for (Processor* processor : processors)
      processor->mailbox().post([self = this->shared_from_this(), processor, &answer = answers_[processor->index()]] {
        self->go_on(*processor, std::make_shared<Part>(*processor, *self->census_, answer));
      });
  }

  void go_on(Processor& processor, const std::shared_ptr<Part>& part) {
    constexpr unsigned visits_between_clocks = 256;
    const std::uint64_t until_ns = monotonic_ns() + poll_budget_ns;
    for (unsigned count = 1; part->range.left > 0 && part->cursor->get(); ++count) {
      if (count % visits_between_clocks == 0 && monotonic_ns() >= until_ns)
        return processor.mailbox().post(
            [self = this->shared_from_this(), &processor, part] { self->go_on(processor, part); });
      FibrilRecord& fibril = *part->cursor->get();
      part->cursor->advance();
      if (census_->take(fibril, part->range)) visit_(part->answer, processor, fibril);
    }
    part->cursor.reset();
    asker_.mailbox().post([self = this->shared_from_this()] { self->end_part(); });
  }

  void end_part() {
    if (--missing_ > 0) return;
    if (census_->needs_another_round()) return begin_round();
    // What these hold, such as a sandbox, must be released while the session still exists.
    visit_ = nullptr;
    census_.reset();
    std::vector<Answer> answers;
    answers.reserve(answers_.size());
    for (auto& [index, answer] : answers_) answers.push_back(std::move(answer));
    std::exchange(done_, nullptr)(std::move(answers));
    session_.messages_in_flight.fetch_sub(1, std::memory_order_release);
  }

  Processor& asker_;
  SessionState& session_;
  std::unique_ptr<Census> census_;
  Visit visit_;
  Done done_;
  std::map<std::uint16_t, Answer> answers_;  // Each processor adds to the same answer in every round.
  std::size_t missing_ = 0;
};

// `done` runs on the asker with an answer from each processor, and never before this returns.
template <class Answer>
void walk_fibrils(Processor& asker, Scope scope, typename FibrilWalk<Answer>::Visit visit,
                  typename FibrilWalk<Answer>::Done done) {
  std::make_shared<FibrilWalk<Answer>>(asker, std::move(scope), std::move(visit), std::move(done))->begin();
}

}  // namespace m31::runtime
