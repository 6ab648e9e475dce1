#include "runtime/sessions/remote/call_answers.h"

#include <ranges>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/execution/fibrils/told_warnings.h"

namespace m31::runtime {
namespace {

constexpr std::size_t call_batch_bytes = std::size_t{64} << 10;
constexpr std::uint64_t call_batch_ns = 10'000'000, resident_batch_ns = 200'000;
// The other calls of a slice draw on the same time, so a silent call also reports when it has used this much.
constexpr std::int64_t unreported_time_ns_max = 100'000'000;
constexpr Resource spent_resources[] = {Resource::time, Resource::messages, Resource::store, Resource::output};

}  // namespace

CallAnswers::CallAnswers(int socket, CallKind kind, ResidentInbox* inbox, const Sandbox* sandbox)
    : socket_(socket), kind_(kind), inbox_(inbox), sandbox_(sandbox) {
  note_spending();
  batch_.spent.clear();  // The shell has counted that.
  batch_.is_first = inbox_ != nullptr;
  if (batch_.is_first) send();
}

void CallAnswers::add(const Event& event) {
  using Kind = Event::Kind;
  if (event.kind == Kind::value) items_.write(event.value);
  if (event.kind == Kind::diagnostics)
    for (const syntax::Diagnostic& warning : event.diagnostics) batch_.warnings.push_back(warning.message);
  if (kind_ != CallKind::library) {
    if (event.kind == Kind::output || event.kind == Kind::page) batch_.output += event.text;
    if (event.kind == Kind::view) batch_.output += data::display(event.type, event.value) + "\n";
    if (event.kind == Kind::note || event.kind == Kind::lost_error) batch_.errors += event.text;
  } else if (event.kind == Kind::note) {  // This is the standard error of a program.
    for (const auto line : std::views::split(event.text, '\n') | std::views::take(ToldWarnings::told_max + 1))
      if (!line.empty()) batch_.warnings.emplace_back(line.begin(), line.end());
  }
  if (due_ns_ == 0) due_ns_ = monotonic_ns() + (inbox_ ? resident_batch_ns : call_batch_ns);
  if (items_.size() + batch_.output.size() + batch_.errors.size() >= call_batch_bytes) send();
}

void CallAnswers::send_if_due(std::uint64_t now_ns, bool is_idle) {
  const std::int64_t reported_ns = reported_[std::to_underlying(Resource::time)];
  if (sandbox_ && sandbox_->used(Resource::time) - reported_ns > unreported_time_ns_max) return send();
  if ((due_ns_ != 0 && (now_ns >= due_ns_ || (inbox_ && is_idle))) || (inbox_ && inbox_->has_backlog())) send();
}

void CallAnswers::send_last(std::string raised, std::string raised_at, std::string exceeded) {
  batch_.raised_at = std::move(raised_at);
  batch_.exceeded = std::move(exceeded);
  batch_.raised = std::move(raised);
  batch_.is_last = true;
  send();
}

void CallAnswers::note_spending() {
  if (!sandbox_) return;
  batch_.spent.resize(resource_count);
  for (const Resource resource : spent_resources) {
    const std::int64_t used = sandbox_->used(resource);
    batch_.spent[std::to_underlying(resource)] = used - std::exchange(reported_[std::to_underlying(resource)], used);
  }
}

void CallAnswers::send() {
  note_spending();
  batch_.items = items_.take();
  if (inbox_) batch_.taken = inbox_->report_taken();
  write_frame(socket_, codec::encode(std::exchange(batch_, {})));
  due_ns_ = 0;
}

}  // namespace m31::runtime
