// Survey: one question about a session to every processor that may have fibrils of it, and all answers back to the one that asks. Each
// answers between two of its iterations, so what it tells was true of it at some moment, but not of all of them at the same one.
//
// A fibril that is on its way between two processors is seen by neither, or by both: census.h asks again until it has found them.
// Questions and answers count as messages of the session until they have been taken, so that it outlives them.
#pragma once

#include <functional>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {

// Those of them but `asker`.
std::vector<Processor*> processors_of(const SessionState& session, const Processor& asker);

// `ask` runs on each processor, `done` here when all have answered; never before this returns.
template <class Answer>
void survey(Processor& asker, SessionState& session, std::function<Answer(Processor&)> ask, std::function<void(std::vector<Answer>)> done) {
  struct Round {
    std::vector<Answer> answers;
    std::size_t missing;
    std::function<void(std::vector<Answer>)> done;
    void take(Answer answer) {
      answers.push_back(std::move(answer));
      if (--missing == 0) std::exchange(done, nullptr)(std::move(answers));
    }
  };
  const std::vector<Processor*> others = processors_of(session, asker);
  auto round = std::make_shared<Round>(std::vector<Answer>(), others.size() + 1, std::move(done));
  for (Processor* other : others) {
    session.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
    other->mailbox().post([&asker, &session, other, ask, round] {
      auto answer = std::make_shared<Answer>(ask(*other));
      asker.mailbox().post([&session, answer, round] {
        round->take(std::move(*answer));
        session.messages_in_flight.fetch_sub(1, std::memory_order_release);
      });
    });
  }
  session.messages_in_flight.fetch_add(1, std::memory_order_relaxed);
  asker.mailbox().post([&asker, &session, ask, round] {
    round->take(ask(asker));
    session.messages_in_flight.fetch_sub(1, std::memory_order_release);
  });
}

}  // namespace m31::runtime
