// walk_fibrils is a survey (survey.h) that visits each fibril of a session. Each processor does its part in pieces of
// half a millisecond, so that even a million fibrils do not hold up the others.
#pragma once

#include "runtime/execution/inspect/survey.h"

namespace m31::runtime {

template <class Answer>
class FibrilWalk : public std::enable_shared_from_this<FibrilWalk<Answer>> {
 public:
  // It may end or pause the fibril.
  using Visit = std::function<void(Answer&, Processor&, FibrilRecord&)>;
  using Done = std::function<void(std::vector<Answer>)>;

  FibrilWalk(Processor& asker, SessionState& session, Visit visit, Done done)
      : asker_(asker), session_(session), visit_(std::move(visit)), done_(std::move(done)) {}

  void begin() {
    std::vector<Processor*> processors = processors_of(session_, asker_);
    processors.push_back(&asker_);
    missing_ = processors.size();
    session_.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
    for (Processor* processor : processors)
      processor->mailbox().post([self = this->shared_from_this(), processor] {
        self->go_on(*processor, std::make_shared<Part>(*processor, self->session_));
      });
  }

 private:
  struct Part {
    Part(Processor& processor, SessionState& session)
        : cursor(std::make_unique<FibrilCursor>(processor.cursors(), processor.first_of(session))) {}
    std::unique_ptr<FibrilCursor> cursor;
    Answer answer{};
  };

  void go_on(Processor& processor, const std::shared_ptr<Part>& part) {
    constexpr unsigned visits_between_clocks = 256;
    const std::uint64_t until_ns = monotonic_ns() + poll_budget_ns;
    for (unsigned count = 1; FibrilRecord* const fibril = part->cursor->get(); ++count) {
      if (count % visits_between_clocks == 0 && monotonic_ns() >= until_ns)
        return processor.mailbox().post(
            [self = this->shared_from_this(), &processor, part] { self->go_on(processor, part); });
      part->cursor->advance();
      visit_(part->answer, processor, *fibril);
    }
    part->cursor.reset();
    asker_.mailbox().post([self = this->shared_from_this(), part] { self->take(std::move(part->answer)); });
  }

  void take(Answer answer) {
    answers_.push_back(std::move(answer));
    if (--missing_ > 0) return;
    // What these hold, such as a sandbox, must be released while the session still exists.
    visit_ = nullptr;
    std::exchange(done_, nullptr)(std::move(answers_));
    session_.messages_in_flight.fetch_sub(1, std::memory_order_release);
  }

  Processor& asker_;
  SessionState& session_;
  Visit visit_;
  Done done_;
  std::vector<Answer> answers_;
  std::size_t missing_ = 0;
};

// `done` runs on the asker with an answer from each processor, and never before this returns.
template <class Answer>
void walk_fibrils(Processor& asker, SessionState& session, typename FibrilWalk<Answer>::Visit visit,
                  typename FibrilWalk<Answer>::Done done) {
  std::make_shared<FibrilWalk<Answer>>(asker, session, std::move(visit), std::move(done))->begin();
}

}  // namespace m31::runtime
