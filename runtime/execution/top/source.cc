#include "runtime/execution/top/source.h"

#include <poll.h>

#include <future>

#include "kernel/data/codec.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/top/overview.h"
#include "runtime/execution/top/sockets.h"

namespace m31::runtime::top {
namespace {

constexpr int page_within_ms = 2200, late_page_within_ms = 20;

class SessionSource final : public Source {
 public:
  // The node keeps the tunnel open, if the socket is the end of one.
  explicit SessionSource(Fd socket, std::shared_ptr<Node> node = nullptr)
      : node_(std::move(node)), socket_(std::move(socket)) {}

  std::expected<Page, std::string> ask(const Request& request) override {
    const auto ended = std::unexpected("the session has ended");
    // A session that was stopped still owes the last answer, and would close the connection at a second question.
    if (is_answer_due_ && !await_page(late_page_within_ms)) return is_over_ ? Answer(ended) : stopped_page();
    std::string frame;
    append_frame(codec::encode(request), frame);
    if (::send(socket_.get(), frame.data(), frame.size(), MSG_NOSIGNAL) != static_cast<ssize_t>(frame.size()))
      return ended;
    is_answer_due_ = true;
    if (std::optional<Page> page = await_page(page_within_ms)) return std::move(*page);
    return is_over_ ? Answer(ended) : stopped_page();
  }
  bool is_silent() const override { return is_answer_due_; }

 private:
  using Answer = std::expected<Page, std::string>;

  Answer stopped_page() const {
    ucred peer{};
    socklen_t size = sizeof peer;
    const bool has_pid = !node_ && ::getsockopt(socket_.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0;
    return Page{(has_pid ? "pid " + std::to_string(peer.pid) : "the session") + " does not answer; it may be stopped"};
  }

  std::optional<Page> await_page(int within_ms) {
    for (;;) {
      if (const auto frame = reader_.next()) {
        std::optional<Page> page = codec::decode<Page>(*frame);
        is_answer_due_ = false;
        is_over_ = !page;
        return page;
      }
      pollfd readable{socket_.get(), POLLIN, 0};
      const int ready = ::poll(&readable, 1, within_ms);
      if (ready == 0) return std::nullopt;
      is_over_ = reader_.is_oversized() || (ready > 0 && !reader_.read_some(socket_.get()));
      if (is_over_) return std::nullopt;
    }
  }

  const std::shared_ptr<Node> node_;
  const Fd socket_;
  FrameReader reader_{page_bytes_max};
  bool is_answer_due_ = false, is_over_ = false;
};

class MachinesSource final : public Source {
 public:
  explicit MachinesSource(std::shared_ptr<Node> node) : node_(std::move(node)) {}
  std::expected<Page, std::string> ask(const Request&) override { return machines_page(*node_); }
  std::shared_ptr<Constellation> agents() const override { return {node_, node_->constellation()}; }

 private:
  const std::shared_ptr<Node> node_;
};

std::expected<std::shared_ptr<Node>, std::string> node_connected_to(const std::string& connect) {
  NodeOptions options;
  if (const auto chosen = choose_agents(connect, {}, options); !chosen) return std::unexpected(chosen.error());
  std::shared_ptr<Node> node = make_node(std::move(options));
  const Connected connected = await_agents(*node, true);
  if (connected.has_agents) return node;
  return std::unexpected(connected.problems.empty() ? "no agent is ready" : connected.problems.front());
}

}  // namespace

std::expected<Sources, std::string> local_sessions(const std::string& which) {
  auto sockets = connect_to_sessions(which);
  if (!sockets) return std::unexpected(sockets.error());
  Sources sources;
  for (Fd& socket : *sockets) sources.push_back(std::make_unique<SessionSource>(std::move(socket)));
  if (!sources.empty() || which.empty()) return sources;
  auto all = local_sessions("");
  if (all)
    std::erase_if(*all, [&](const std::unique_ptr<Source>& source) {
      const auto page = source->ask({Request::Kind::headline, {}});
      const std::string title = page ? "/" + page->headline.substr(0, page->headline.rfind(" (pid ")) : "";
      return !title.ends_with("/" + which);
    });
  return all;
}

std::expected<std::unique_ptr<Source>, std::string> machines_of(const std::string& connect) {
  const auto node = node_connected_to(connect);
  if (!node) return std::unexpected(node.error());
  return std::make_unique<MachinesSource>(*node);
}

std::expected<std::unique_ptr<Source>, std::string> session_at(const std::string& connect, const std::string& name) {
  const auto node = node_connected_to(connect);
  if (!node) return std::unexpected(node.error());
  // This is the agent at which `--attach` would open the session.
  TunnelEnd end = (*node)->constellation()->open("", Service::top, name);
  auto source = std::make_unique<SessionSource>(std::move(end.socket), *node);
  if (source->ask({Request::Kind::headline, {}})) return source;
  const bool has_reason = end.closing.wait_for(std::chrono::seconds(1)) == std::future_status::ready;
  return std::unexpected(has_reason ? printable(end.closing.get().text) : "the session has ended");
}

}  // namespace m31::runtime::top
