#include "runtime/shared_store/replica/host/loopback.h"

#include "runtime/shared_store/protocol/levels.h"

namespace m31::runtime::replication {

Loopback::Line::Line(Loopback& loopback) : loopback_(loopback), number_(++loopback.last_number_) {
  loopback_.lines_[number_] = this;
}

Loopback::Line::~Line() {
  loopback_.tickets_.forget(number_);
  loopback_.lines_.erase(number_);
}

void Loopback::Line::ask(Question question, Answered answered) {
  answered_ = std::move(answered);
  client_.begin(std::move(question), loopback_.host_.now_ns());
}

void Loopback::Line::write(const std::vector<store::Change>& changes, const std::function<void(bool)>& done) {
  ask(write_of(changes), [done](const store::Result<std::string>& answer) {
    done(decode_result<store::Result<store::Outcome>>(answer).has_value());
  });
}

// The line may be gone when this returns.
bool Loopback::advance(Line& line) {
  const auto sending = line.client_.next_sending(host_.now_ns());
  if (auto request = sending ? codec::decode<Request>(sending->frame) : std::nullopt) {
    tickets_.forget(line.number_);
    const Ticket ticket = tickets_.admit({{}, line.number_, request->attempt});
    serve_(ticket, std::move(*request));
    return true;
  }
  auto answer = line.client_.take_answer();
  if (answer) std::exchange(line.answered_, nullptr)(std::move(*answer));
  return answer.has_value();
}

bool Loopback::settle() {
  for (const auto& [number, frame] : tickets_.take_own_responses())
    if (const auto found = lines_.find(number); found != lines_.end())
      found->second->client_.came(frame, host_.now_ns());
  bool has_worked = false;
  for (auto next = lines_.begin(); next != lines_.end();) {
    const auto [number, line] = *next;
    if (line->is_busy()) has_worked |= advance(*line);
    next = lines_.upper_bound(number);
  }
  return has_worked;
}

}  // namespace m31::runtime::replication
