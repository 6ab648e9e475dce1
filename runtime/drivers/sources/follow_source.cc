#include "runtime/drivers/sources/follow_source.h"

#include <fmt/format.h>
#include <sodium/utils.h>
#include <sys/epoll.h>

#include <utility>

#include "kernel/data/codec.h"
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

// A checkpoint has the lines of about two steps, so those are small if positions are kept.
constexpr std::size_t follow_step_bytes = std::size_t{256} << 10, kept_step_bytes = std::size_t{32} << 10;
constexpr std::size_t unmarked_bytes_max = std::size_t{4} << 20;

using Positions = FollowRequest::Positions;

// The lines are saved, and not read again, because their file may be gone and the files may interleave differently.
struct KeptPosition {
  std::string shown;
  FollowedFiles::Position files;
  std::string unmarked;  // These lines lie between the reader's last mark and the position of the files.
  auto fields() { return std::tie(shown, files, unmarked); }
};

std::string written_form_of(const FollowedFiles::Position& position) {
  return fmt::format("{:02x}", fmt::join(std::as_bytes(std::span<const char>(codec::encode(position))), ""));
}

std::optional<FollowedFiles::Position> position_written_as(std::string_view hex) {
  std::string bytes(hex.size() / 2, '\0');
  if (sodium_hex2bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), hex.data(), hex.size(), nullptr,
                     nullptr, nullptr) != 0)
    return std::nullopt;
  return codec::decode<FollowedFiles::Position>(bytes);
}

// A native fibril runs it, and owns all fields but the atomic and the guarded ones.
class Follower final : public ChunkProducer, public std::enable_shared_from_this<Follower> {
 public:
  Follower(IoThread& io, Positions positions, std::string shown)
      : io_(io),
        positions_(positions),
        files_(positions == Positions::kept ? kept_step_bytes : follow_step_bytes),
        kept_{std::move(shown)} {}

  OpenedFlow opened_flow() {
    auto flow = std::make_shared<Flow>();
    flow->paths = {kept_.shown};
    flow->is_followed = true;
    flow->is_saved = positions_ == Positions::kept;
    return {shared_from_this(), std::move(flow)};
  }

  std::optional<std::string> position() const override {
    const std::lock_guard lock(mutex_);
    return marked_offset_ == kept_offset_ ? std::optional(codec::encode(kept_)) : std::nullopt;
  }

  void mark(std::uint64_t offset) override {
    const std::lock_guard lock(mutex_);
    marked_offset_ = offset;
    if (offset <= kept_offset_) return;
    kept_.unmarked.erase(0, offset - kept_offset_);
    kept_offset_ = offset;
  }

  // It blocks.
  void resume(const FollowedFiles::Position& position, std::string lines, std::shared_ptr<Sandbox> sandbox,
              const std::function<void(std::string)>& warn) {
    files_.restrict_to(std::move(sandbox));
    raise_descriptor_limit(4 * position.paths.size());
    files_.resume(position, warn);
    begin_with(std::move(lines));
  }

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
    files_.restrict_to(request.sandbox);
    if (!request.written_position.empty()) {
      const auto position = position_written_as(request.written_position);
      if (!position) return std::unexpected(Failure{ErrorKind::value_error, "files: the position is malformed"});
      resume(*position, {}, request.sandbox, request.warn);
      return {};
    }
    std::vector<std::string> paths;
    for (const std::string& pattern : request.patterns) {
      const auto found = find_each_file(
          {&pattern, 1}, [](const std::string&) { return false; }, request.sandbox.get());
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
    begin_with({});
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
        note_position(lines);
      });
      if (wants_lines) lines.insert(0, std::exchange(first_lines_, {}));
      hand_over(lines);
      if (!has_more) {
        intake.fail(has_more.error().message);
        break;
      }
      if (wants_lines)
        has_claim_ = positions_ == Positions::kept && !lines.empty() ? intake.go_on_if_awaited() : intake.go_on();
      if (!*has_more) await_change(self);
    }
    fibril_ = nullptr;
  }

 private:
  void begin_with(std::string lines) {
    if (positions_ == Positions::written) lines = heading_of({});
    if (positions_ == Positions::kept) keep(lines);
    first_lines_ = std::move(lines);
  }

  void note_position(std::string& lines) {
    if (positions_ == Positions::kept) keep(lines);
    if (positions_ != Positions::written) return;
    long_line_ += std::exchange(lines, {});
    if (!long_line_.ends_with('\n')) return;
    lines = heading_of(long_line_) + long_line_;
    long_line_.clear();
  }

  std::string heading_of(std::string_view lines) const {
    return fmt::format("{} {}\n", std::ranges::count(lines, '\n'), written_form_of(files_.position()));
  }

  void keep(std::string_view lines) {
    FollowedFiles::Position position = files_.position();
    const std::lock_guard lock(mutex_);
    kept_.files = std::move(position);
    if (kept_.unmarked.size() > unmarked_bytes_max) {  // Some readers leave no marks.
      kept_offset_ += kept_.unmarked.size();
      kept_.unmarked.clear();
    }
    kept_.unmarked += lines;
  }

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
  const Positions positions_;
  FollowedFiles files_;
  std::string first_lines_;  // They precede those of the files.
  std::string long_line_;    // A written position has to follow a whole line.
  NativeFibril* fibril_ = nullptr;
  bool has_claim_ = false;
  std::atomic<bool> is_abandoned_{false};

  mutable std::mutex mutex_;  // guards:
  KeptPosition kept_;
  std::uint64_t kept_offset_ = 0, marked_offset_ = 0;  // in all the text that it has handed over
};

void follow(IoThread& io, NativeFibril& self, const FollowRequest& request, const FlowOpened& opened) {
  const std::string shown =
      request.patterns.empty()
          ? ""
          : request.patterns[0] + (request.patterns.size() > 1 ? " and others" : "") + ", followed";
  const auto follower = std::make_shared<Follower>(io, request.positions, shown);
  std::expected<void, Failure> is_open = std::unexpected(node_is_stopping());
  self.run_blocking(io.pool(), [&] { is_open = follower->open(request); });
  if (!is_open) return opened(std::unexpected(is_open.error()));
  opened(follower->opened_flow());
  follower->run(self);
}

}  // namespace

void open_followed_files(IoThread& io, FollowRequest request, const FlowOpened& opened) {
  const bool is_asked = io.post([&io, request = std::move(request), opened] {
    io.fibrils().start([&io, request, opened](NativeFibril& self) { follow(io, self, request, opened); });
  });
  if (!is_asked) opened(std::unexpected(node_is_stopping()));
}

std::optional<OpenedFlow> resume_followed_files(IoThread& io, std::string_view position,
                                                std::shared_ptr<Sandbox> sandbox,
                                                const std::function<void(std::string)>& warn) {
  auto kept = codec::decode<KeptPosition>(position);
  if (!kept) return std::nullopt;
  const auto follower = std::make_shared<Follower>(io, Positions::kept, std::move(kept->shown));
  follower->resume(kept->files, std::move(kept->unmarked), std::move(sandbox), warn);
  io.post([&io, follower] { io.fibrils().start([follower](NativeFibril& self) { follower->run(self); }); });
  return follower->opened_flow();
}

}  // namespace m31::runtime
