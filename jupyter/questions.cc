#include "jupyter/questions.h"

#include <algorithm>

namespace m31::jupyter {

using runtime::Answer;
using runtime::Call;
using runtime::Failure;

namespace {
// An answer is for a fibril, and no fibril wants more.
constexpr std::size_t answer_bytes_max = std::size_t{16} << 20;
}  // namespace

class Questions::StdinDriver final : public runtime::Driver {
 public:
  explicit StdinDriver(Questions& questions) : questions_(questions) {}
  std::string_view name() const override { return "stdin"; }
  void call(Call call, Answer answer) override {
    if (call.args.size() != 1 || call.args[0].kind != data::DatumKind::text)
      return answer(std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not a stdin operation, or its arguments are wrong"}));
    questions_.ask({.fibril = call.fibril, .text = std::string(call.args[0].text.view()), .is_secret = call.operation == "stdin.secret", .answer = std::move(answer)});
  }
  void cancel(std::uint64_t fibril) override { questions_.cancel(fibril); }

 private:
  Questions& questions_;
};

std::unique_ptr<runtime::Driver> Questions::make_driver() { return std::make_unique<StdinDriver>(*this); }

void Questions::begin(const Request& cell) {
  const std::lock_guard lock(mutex_);
  cell_ = cell.with_content({});
  may_ask_ = cell.content().value("allow_stdin", false);
}

void Questions::end() {
  std::deque<Question> left;
  {
    const std::lock_guard lock(mutex_);
    may_ask_ = false;
    left.swap(open_);
  }
  for (Question& each : left) each.answer(std::unexpected(Failure{ErrorKind::ended, "ask: the cell ended before the question was answered"}));
}

void Questions::send_first() {
  Question& first = open_.front();
  first.id = wire_.ask(cell_, "input_request", {{"prompt", first.text}, {"password", first.is_secret}});
}

void Questions::ask(Question question) {
  {
    const std::lock_guard lock(mutex_);
    if (may_ask_) {
      open_.push_back(std::move(question));
      if (open_.size() == 1) send_first();
      return;
    }
  }
  question.answer(std::unexpected(Failure{ErrorKind::ended, "ask: this front end does not accept input while the cell runs"}));
}

void Questions::cancel(std::uint64_t fibril) {
  std::deque<Question> gone;
  {
    const std::lock_guard lock(mutex_);
    const bool is_first = !open_.empty() && open_.front().fibril == fibril;
    for (auto each = open_.begin(); each != open_.end();) {
      if (each->fibril != fibril) {
        ++each;
        continue;
      }
      gone.push_back(std::move(*each));
      each = open_.erase(each);
    }
    if (is_first && !open_.empty()) send_first();
  }
  for (Question& each : gone) each.answer(std::unexpected(Failure{ErrorKind::unknown, "ask: cancelled"}));
}

void Questions::on_reply(const Request& reply) {
  Question answered;
  {
    const std::lock_guard lock(mutex_);
    if (open_.empty()) return;                   // to a question that nobody asks any more
    const std::string about = reply.parent_header().value("msg_id", std::string());
    if (!about.empty() && about != open_.front().id) return;
    answered = std::move(open_.front());
    open_.pop_front();
    if (!open_.empty()) send_first();
  }
  const Json value = reply.content().value("value", Json());
  if (!value.is_string()) return answered.answer(std::unexpected(Failure{ErrorKind::io_error, "ask: the reply from the front end is not a string"}));
  const auto& text = value.get_ref<const std::string&>();
  if (text.size() > answer_bytes_max) return answered.answer(std::unexpected(Failure{ErrorKind::limit_exceeded, "ask: the answer is larger than 16 MB"}));
  answered.answer(data::Datum::of_text(std::string_view(text)));
}

}  // namespace m31::jupyter
