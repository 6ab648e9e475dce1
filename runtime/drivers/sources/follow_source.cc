#include "runtime/drivers/sources/follow_source.h"

#include <fmt/format.h>
#include <sys/epoll.h>

#include <utility>

#include "runtime/base/io/descriptor_limit.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/sources/file_search.h"
#include "runtime/drivers/sources/followed_files.h"

namespace m31::runtime {
namespace {

constexpr std::size_t followed_paths_max = 1000;
// The first is for changes that inotify does not report. The second bounds the cost of a busy folder.
constexpr std::chrono::milliseconds follow_look_every{50}, follow_rest{2};

// A native fibril runs it, and owns all fields but the atomic ones.
class Follower final : public ChunkProducer, public std::enable_shared_from_this<Follower> {
 public:
  explicit Follower(IoThread& io) : io_(io) {}

  void start() override {
    if (!intake.claim()) return;
    io_.post([self = shared_from_this()] {
      self->has_claim_ = true;
      if (self->fibril_) self->fibril_->wake();
    });
  }

  void abandon() override {
    intake.close();
    is_abandoned_ = true;
  }

  bool is_all_there() const override { return false; }

  // It blocks, so it runs on the pool.
  std::expected<void, Failure> open(const FollowRequest& request) {
    std::vector<std::string> paths;
    for (const std::string& pattern : request.patterns) {
      const auto found = find_each_file({&pattern, 1}, [](const std::string&) { return false; });
      const bool is_path =
          !pattern.empty() && pattern.find_first_of(std::string_view("*?[{\0", 5)) == std::string::npos;
      if (!found && !is_path) return std::unexpected(found.error());
      std::ranges::copy(found ? found->paths : std::vector{with_home(pattern)}, std::back_inserter(paths));
    }
    if (paths.empty() || paths.size() > followed_paths_max)
      return std::unexpected(Failure{
          ErrorKind::value_error,
          fmt::format("files: 1 to {} files can be followed, and there are {}", followed_paths_max, paths.size())});
    raise_descriptor_limit(4 * paths.size());
    for (const std::string& path : paths) {
      const auto exists = files_.add(path, request.last_lines);
      if (!exists) return std::unexpected(exists.error());
      if (!*exists) request.warn(path + " does not exist yet, so `files` waits for it");
    }
    return {};
  }

  void run(NativeFibril& self) {
    fibril_ = &self;
    while (!self.cancelled() && !is_abandoned_) {
      std::expected<bool, Failure> has_more = false;
      std::string lines;
      const bool wants_lines = has_claim_;
      self.run_blocking(io_.pool(), [&] {
        files_.open_new();
        if (wants_lines) has_more = files_.read(lines);
      });
      hand_over(lines);
      if (!has_more) {
        intake.fail(has_more.error().message);
        break;
      }
      if (wants_lines) has_claim_ = intake.go_on();
      if (!*has_more) await_change(self);
    }
    fibril_ = nullptr;
  }

 private:
  void hand_over(std::string_view lines) {
    while (!lines.empty()) {
      const std::span<char> room = intake.room();
      const std::size_t copied = lines.copy(room.data(), room.size());
      intake.commit(copied);
      lines.remove_prefix(copied);
    }
  }

  void await_change(NativeFibril& self) {
    if (self.park(deadline_after(follow_rest)) != Wake::timed_out) return;
    const bool is_watched = files_.events() >= 0 &&
                            self.loop().watch(files_.events(), EPOLLIN, [&self](std::uint32_t) { self.wake(); }) == 0;
    self.park(deadline_after(follow_look_every));
    if (is_watched) self.loop().unwatch(files_.events());
  }

  IoThread& io_;
  FollowedFiles files_;
  NativeFibril* fibril_ = nullptr;
  bool has_claim_ = false;
  std::atomic<bool> is_abandoned_{false};
};

void follow(IoThread& io, NativeFibril& self, const FollowRequest& request, const FlowOpened& opened) {
  const auto follower = std::make_shared<Follower>(io);
  std::expected<void, Failure> is_open = std::unexpected(node_is_stopping());
  self.run_blocking(io.pool(), [&] { is_open = follower->open(request); });
  if (!is_open) return opened(std::unexpected(is_open.error()));
  auto flow = std::make_shared<Flow>();
  flow->paths = {request.patterns[0] + (request.patterns.size() > 1 ? " and others" : "") + ", followed"};
  opened(OpenedFlow{follower, std::move(flow)});
  follower->run(self);
}

}  // namespace

void open_followed_files(IoThread& io, FollowRequest request, const FlowOpened& opened) {
  const bool is_asked = io.post([&io, request = std::move(request), opened] {
    io.fibrils().start([&io, request, opened](NativeFibril& self) { follow(io, self, request, opened); });
  });
  if (!is_asked) opened(std::unexpected(node_is_stopping()));
}

}  // namespace m31::runtime
