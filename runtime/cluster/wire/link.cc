#include "runtime/cluster/wire/link.h"

#include <algorithm>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/cluster/launchers/build_id.h"

namespace m31::runtime {

struct Link::Hello {
  std::string_view magic, build;
  std::uint64_t incarnation = 0;
  std::string_view name;
  std::uint64_t yours = 0, seen = 0;
  auto fields() { return std::tie(magic, build, incarnation, name, yours, seen); }
};
struct Link::Bye {
  std::string_view reason;
  auto fields() { return std::tie(reason); }
};
struct Link::Data {
  std::uint64_t number = 0;
  bool is_last = false;
  std::uint64_t seen = 0;
  std::string_view bytes;
  auto fields() { return std::tie(number, is_last, seen, bytes); }
};
struct Link::Seen {
  std::uint64_t count = 0;
  auto fields() { return std::tie(count); }
};
struct Link::Frame {
  std::variant<Hello, Bye, Data, Seen> body;
  auto fields() { return std::tie(body); }
};

namespace {
constexpr std::string_view hello_magic = "m31";
constexpr std::size_t timed_message_bytes_min = std::size_t{1} << 20;

std::unexpected<LinkEnd> refuse_frame(std::string why) {
  return std::unexpected(LinkEnd{LinkEnd::Kind::refused, std::move(why)});
}

std::string wire_suffix() { return "+" + std::to_string(wire_version); }

std::string_view build_in_hello() {
  static const std::string text = std::string(build_id()) + wire_suffix();
  return text;
}
}  // namespace

std::string build_mismatch(std::string_view name, std::string_view build, std::string_view peer_name,
                           std::string_view peer_build) {
  return std::string(name) + " has m31 " + std::string(build) + ", " + std::string(peer_name) + " has " +
         printable(peer_build) + std::string(install_same_build);
}

std::optional<std::uint64_t> Link::incarnation_in(std::string_view hello) {
  const auto frame = codec::decode<Frame>(hello);
  if (!frame || !std::holds_alternative<Hello>(frame->body)) return std::nullopt;
  return std::get<Hello>(frame->body).incarnation;
}

std::string Link::bye(std::string_view reason) { return codec::encode(Frame{Bye{reason}}); }

void Link::opened(std::uint64_t now_ns) {
  must_greet_ = true;
  is_greeted_ = false;
  in_flight_ = in_flight_bytes_ = 0;
  if (peer_incarnation_ == 0) reset_silence(now_ns);
}

std::expected<void, LinkEnd> Link::came(std::string_view bytes, std::uint64_t now_ns) {
  const auto frame = codec::decode<Frame>(bytes);
  if (!frame) return refuse_frame("a malformed frame");
  if (!std::holds_alternative<Bye>(frame->body) && std::holds_alternative<Hello>(frame->body) == is_greeted_)
    return refuse_frame(is_greeted_ ? "a second hello" : "a frame before hello");
  heard_ns_ = now_ns;
  return std::visit([this](const auto& body) { return on(body); }, frame->body);
}

std::expected<void, LinkEnd> Link::on(const Hello& hello) {
  if (hello.magic != hello_magic || hello.incarnation == 0 || !is_agent_name(hello.name))
    return refuse_frame("a malformed hello");
  const std::string suffix = wire_suffix();
  if (hello.build.size() <= suffix.size() || !hello.build.ends_with(suffix))
    return refuse_frame(build_mismatch(name_, build_in_hello(), hello.name, hello.build));
  const std::string_view build = hello.build.substr(0, hello.build.size() - suffix.size());
  if (build != build_id() && !accepts_other_builds_)
    return refuse_frame(build_mismatch(name_, build_id(), hello.name, build));
  std::string other_build = build == build_id() ? "" : printable(build);
  if (peer_incarnation_ != 0 && (hello.incarnation != peer_incarnation_ || other_build != other_build_))
    return std::unexpected(LinkEnd{LinkEnd::Kind::replaced, "it was restarted"});
  peer_incarnation_ = hello.incarnation;
  peer_name_ = hello.name;
  other_build_ = std::move(other_build);
  is_greeted_ = true;
  return on(Seen{hello.yours == incarnation_ ? hello.seen : 0});
}

std::expected<void, LinkEnd> Link::on(const Bye& bye) {
  return std::unexpected(LinkEnd{LinkEnd::Kind::bye, printable(bye.reason)});
}

std::expected<void, LinkEnd> Link::on(const Data& data) {
  if (data.number > received_) return refuse_frame("a part out of order");
  unacknowledged_bytes_ += data.bytes.size();
  progress_ns_ = heard_ns_;  // on a slow line, what it has seen comes behind a window of these
  if (data.number == received_) {
    if (partial_.size() + data.bytes.size() > limits_.message_bytes) return refuse_frame("an oversized message");
    if (partial_.empty()) partial_began_ns_ = heard_ns_;
    // The first part had arrived when the time began, so one part does not count.
    if (data.is_last && partial_.size() >= timed_message_bytes_min && heard_ns_ > partial_began_ns_)
      receive_rate_ = partial_.size() * 1'000'000'000 / (heard_ns_ - partial_began_ns_);
    partial_ += data.bytes;
    if (data.is_last) messages_.push_back(std::exchange(partial_, {}));
    ++received_;
  }
  return on(Seen{data.seen});
}

std::expected<void, LinkEnd> Link::on(const Seen& seen) {
  if (seen.count > first_unseen_ + unseen_.size()) return refuse_frame("an acknowledgement of data that was not sent");
  for (; first_unseen_ < seen.count; ++first_unseen_) {
    if (in_flight_ > 0) {
      --in_flight_;
      in_flight_bytes_ -= unseen_.front().bytes.size();
    }
    unseen_bytes_ -= unseen_.front().cost_bytes();
    unseen_.pop_front();
    progress_ns_ = heard_ns_;
  }
  return {};
}

std::optional<std::string> Link::next_frame(std::uint64_t now_ns) {
  Frame frame;
  if (std::exchange(must_greet_, false)) {
    frame.body = Hello{hello_magic, build_in_hello(), incarnation_, name_, peer_incarnation_, received_};
  } else if (is_greeted_ && in_flight_ < unseen_.size() && in_flight_bytes_ < limits_.window_bytes) {
    if (in_flight_ == 0) progress_ns_ = now_ns;
    const Part& part = unseen_[in_flight_];
    frame.body = Data{first_unseen_ + in_flight_++, part.is_last, received_, part.bytes};
    in_flight_bytes_ += part.bytes.size();
  } else if (is_greeted_ &&
             (now_ns >= next_heartbeat_ns(said_ns_) || unacknowledged_bytes_ >= limits_.window_bytes / 4)) {
    frame.body = Seen{received_};
  } else {
    return std::nullopt;
  }
  said_ns_ = now_ns;
  unacknowledged_bytes_ = 0;
  return codec::encode(frame);
}

void Link::send(std::string_view message) {
  do {
    const std::string_view bytes = message.substr(0, limits_.part_bytes);
    message.remove_prefix(bytes.size());
    unseen_.push_back({std::string(bytes), message.empty()});
    unseen_bytes_ += unseen_.back().cost_bytes();
  } while (!message.empty());
}

std::optional<std::string> Link::next_message() {
  if (messages_.empty()) return std::nullopt;
  std::string message = std::move(messages_.front());
  messages_.pop_front();
  return message;
}

std::uint64_t Link::silence_ns(std::uint64_t now_ns) const {
  return now_ns - (in_flight_ > 0 ? std::min(heard_ns_, progress_ns_) : heard_ns_);
}

}  // namespace m31::runtime
