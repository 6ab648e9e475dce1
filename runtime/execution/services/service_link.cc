#include "runtime/execution/services/service_link.h"

#include <fmt/format.h>

#include <cstring>
#include <ranges>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/constellation/key_files.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/execution/services/messages.h"

namespace m31::runtime::services {
namespace {

constexpr std::chrono::milliseconds watch_every{100}, silence_max{500}, idle_max{20'000};
// The session has to keep reading, or else a withdrawal would only arrive after its question has been handled.
constexpr std::size_t under_way_bytes_max = held_by_caller_bytes_max / 4 * 3;

// This clock goes on while the machine sleeps, as does that of the service.
std::uint64_t boot_ns() { return time_of(CLOCK_BOOTTIME); }
std::chrono::nanoseconds time_since(std::uint64_t then_ns) { return std::chrono::nanoseconds(boot_ns() - then_ns); }

std::uint64_t secret_lane() {
  std::uint64_t lane = 0;
  std::memcpy(&lane, random_key().data(), sizeof lane);
  return lane;
}

// A later build may have more types of errors.
ErrorKind kind_named(std::string_view name) {
  const auto* const found = std::ranges::find(error_kind_names, name);
  return found == std::end(error_kind_names) ? ErrorKind::value_error : ErrorKind(found - error_kind_names);
}

}  // namespace

void ServiceLink::call(Order order) {
  if (free_lanes_.empty()) free_lanes_.push_back(secret_lane());
  const std::uint64_t lane = lane_of_fibril_[order.fibril] = free_lanes_.back();
  free_lanes_.pop_back();
  if (calls_.empty()) heard_ns_ = boot_ns();
  OpenCall& call = calls_[lane];
  call.question = {lane, ++last_number_, name_, hash_of_types(order.expected), std::move(order.body)};
  call.timer = io_.loop().add_timer(deadline_after(std::chrono::ceil<std::chrono::milliseconds>(order.timeout)),
                                    [this, lane] { time_out(lane); });
  call.order = std::move(order);
  if (stream_) backlog_[call.question.number] = lane;
  stream_ ? send_backlog() : look_up();
  if (!is_watching_) watch();
}

void ServiceLink::cancel(std::uint64_t fibril) {
  if (const auto found = lane_of_fibril_.find(fibril); found != lane_of_fibril_.end())
    give_up(found->second, call_was_cancelled());
}

void ServiceLink::send_backlog() {
  while (stream_ && !backlog_.empty()) {
    OpenCall& call = calls_.at(backlog_.begin()->second);
    if (under_way_bytes_ + call.question.counted_bytes() > under_way_bytes_max) return;
    backlog_.erase(backlog_.begin());
    if (call.first_sent_ns == 0) call.first_sent_ns = boot_ns();
    call.is_under_way = true;
    under_way_bytes_ += call.question.counted_bytes();
    stream_->send(codec::encode(call.question));
  }
}

void ServiceLink::take_back(OpenCall& call) {
  backlog_.erase(call.question.number);
  if (std::exchange(call.is_under_way, false)) under_way_bytes_ -= call.question.counted_bytes();
}

void ServiceLink::finish(std::uint64_t lane, Reply reply) {
  const auto ended = calls_.extract(lane);
  take_back(ended.mapped());
  io_.loop().cancel_timer(ended.mapped().timer);
  lane_of_fibril_.erase(ended.mapped().order.fibril);
  ended.mapped().order.answer(std::move(reply));
}

// The lane is not used again, because the service may still be working on its question.
void ServiceLink::give_up(std::uint64_t lane, Failure failure) {
  const OpenCall& call = calls_.at(lane);
  if (call.is_under_way) stream_->send(codec::encode(Question{lane, call.question.number}));
  if (call.first_sent_ns != 0)
    failure = {ErrorKind::unknown, "the call may or may not take effect: " + failure.message};
  finish(lane, std::unexpected(std::move(failure)));
}

void ServiceLink::time_out(std::uint64_t lane) {
  const std::string limit =
      data::show(types::basic(types::TypeKind::duration), data::Datum::of_int(calls_.at(lane).order.timeout.count()));
  give_up(lane, {ErrorKind::timeout, fmt::format("{}{} did not answer within {}{}{}", uri_prefix, name_, limit,
                                                 trouble_.empty() ? "" : ": ", trouble_)});
}

std::vector<std::uint64_t> ServiceLink::open_lanes() const {
  const auto lanes = calls_ | std::views::keys;
  return {lanes.begin(), lanes.end()};
}

void ServiceLink::watch() {
  is_watching_ = !calls_.empty();
  io_.loop().cancel_timer(idle_timer_);
  if (!is_watching_) return disconnect_when_idle();
  send_backlog();
  if (!stream_ || has_unsent_ || time_since(heard_ns_) > silence_max) look_up();
  io_.after(watch_every, [this] { watch(); });
}

// An open tunnel keeps a link on its relay.
void ServiceLink::disconnect_when_idle() {
  idle_timer_ = io_.loop().add_timer(deadline_after(idle_max), [this] { stream_.reset(); });
}

void ServiceLink::look_up() {
  if (std::exchange(is_looking_, true)) return;
  finder_.submit([this, connected_lease = stream_ ? service_.lease : 0] {
    Found found = registry_.find(name_);
    auto end = found && found->lease != connected_lease ? std::optional(registry_.connect(*found)) : std::nullopt;
    io_.post([this, found = std::move(found), end = std::move(end)]() mutable { on_found(found, std::move(end)); });
  });
}

void ServiceLink::on_found(const Found& found, std::optional<TunnelEnd> end) {
  is_looking_ = has_unsent_ = false;
  heard_ns_ = boot_ns();
  if (!found && found.error().kind == ErrorKind::store_error) {
    trouble_ = found.error().message;
    return;
  }
  if (end) switch_to(*found, std::move(*end));
  for (const std::uint64_t lane : open_lanes()) {
    OpenCall& call = calls_.at(lane);
    if (call.is_under_way) continue;
    if (!found)
      give_up(lane, found.error());
    else if (call.first_sent_ns == 0 && call.question.types != hash_of_types(found->offer))
      give_up(lane, wrong_types(found->offer, call.order.expected));
    else if (call.first_sent_ns != 0 && time_since(call.first_sent_ns) > repeated_for)
      give_up(lane, {ErrorKind::unknown, "it was made over 10 minutes ago, and its connection was lost"});
    else if (stream_)
      backlog_[call.question.number] = lane;
  }
  send_backlog();
}

void ServiceLink::switch_to(const store::NamedService& service, TunnelEnd end) {
  if (stream_) disconnect("its session has moved");
  if (std::exchange(service_, service).public_key != service.public_key)
    for (const std::uint64_t lane : open_lanes())
      if (calls_.at(lane).first_sent_ns != 0)
        give_up(lane, {ErrorKind::unknown, fmt::format("{}{} now belongs to another session", uri_prefix, name_)});
  closing_ = end.closing;
  if (!end.socket.is_open()) return disconnect("it cannot be reached");
  FrameStream::Handlers handlers{[this](std::string_view frame) { on_frame(frame); },
                                 [this](const std::string& why) { disconnect(why); }};
  stream_ =
      std::make_unique<FrameStream>(io_.loop(), std::move(end.socket), Fd(), frame_bytes_max, std::move(handlers));
}

void ServiceLink::disconnect(const std::string& why) {
  const std::string reason = closing_.valid() ? closing_or(closing_, why).text : why;
  trouble_ = fmt::format("the session {} at {} is not connected ({})", service_.session, service_.agent,
                         reason.empty() ? why : reason);
  stream_.reset();
  for (auto& [lane, call] : calls_) take_back(call);
}

void ServiceLink::on_frame(std::string_view frame) {
  const auto response = codec::decode<Response>(frame);
  if (!response) return disconnect("it sent a malformed response");
  heard_ns_ = boot_ns();
  trouble_.clear();
  const auto found = calls_.find(response->lane);
  if (found == calls_.end() || found->second.question.number != response->number) return;
  OpenCall& call = found->second;
  if (response->kind == Response::Kind::outdated) {
    call.first_sent_ns = 0;
    take_back(call);
    has_unsent_ = true;
    return;
  }
  free_lanes_.push_back(response->lane);
  finish(response->lane,
         response->kind == Response::Kind::value
             ? decode_body("answer", call.order.answer_type, response->body)
             : std::unexpected(Failure{kind_named(response->error_type),
                                       fmt::format("{}{}: {}", uri_prefix, name_, response->body), response->code}));
  send_backlog();
}

}  // namespace m31::runtime::services
