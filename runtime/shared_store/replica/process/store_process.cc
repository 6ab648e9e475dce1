#include "runtime/shared_store/replica/process/store_process.h"

#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/file.h>

#include <algorithm>
#include <charconv>
#include <filesystem>

#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/shared_store/replica/disk/watermark.h"

namespace m31::runtime::replication {
namespace {

constexpr unsigned unordered_threads_max = 4;
constexpr std::uint32_t grace_s_max = 30 * 86'400;
constexpr std::uint64_t handover_patience_ns = second_ns;
constexpr std::size_t log_line_bytes_max = 1000, guests_max = 1000, guest_bytes_max = 2 * response_bytes_max;

// The agents of one machine keep their replicas side by side. One of them creates the store, if none has it.
Fd claim_local_creation(const std::filesystem::path& directory) {
  Fd lock(::open(directory.parent_path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!lock.is_open() || ::flock(lock.get(), LOCK_EX | LOCK_NB) != 0) return {};
  std::error_code error;
  for (const auto& sibling : std::filesystem::directory_iterator(directory.parent_path(), error))
    if (Folder::has_state(sibling.path())) return {};
  return lock;
}

Tuning tuning_from_environment() {
  Tuning tuning;
  const char* const given = std::getenv("M31_STORE_GRACE");
  if (!given) return tuning;
  const std::string_view text = given;
  std::uint32_t seconds = 0;
  if (const auto [end, error] = std::from_chars(text.begin(), text.end(), seconds);
      end != text.end() || seconds == 0 || seconds > grace_s_max) {
    send_packet(helper_control_fd, "M31_STORE_GRACE is ignored, because it is not a number of seconds from 1 to " +
                                       std::to_string(grace_s_max));
    return tuning;
  }
  tuning.grace_ns = seconds * second_ns;
  tuning.expire_every_ns = std::min(tuning.expire_every_ns, tuning.grace_ns / 2);
  return tuning;
}

ReplicaOptions replica_options(const HelperStart& start) {
  ReplicaOptions options{start.directory, start.member, start.name, start.disk_bytes_max, start.is_suspect};
  options.tuning = tuning_from_environment();
  options.labels = start.labels;
  options.boot = current_boot();
  options.keeps_ballast = true;
  if (start.is_local)
    options.claim_creation = [directory = start.directory] { return claim_local_creation(directory); };
  return options;
}

}  // namespace

StoreProcess::StoreProcess(const HelperStart& start)
    : tunnels_(loop_, start), replica_(*this, replica_options(start)) {}

std::uint64_t StoreProcess::now_ns() { return monotonic_ns(); }
std::uint64_t StoreProcess::wall_ns() { return store::wall_clock_ns(); }
std::uint64_t StoreProcess::random() { return random_word(); }
void StoreProcess::log(const std::string& line) { send_packet(helper_control_fd, line.substr(0, log_line_bytes_max)); }

DiskSpace StoreProcess::disk_space(const std::string& directory) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(directory, error);
  return error ? DiskSpace{} : DiskSpace{space.capacity, space.available};
}

void StoreProcess::run(Thread thread, Task job) {
  pools_.try_emplace(thread, thread >= Thread::reads ? unordered_threads_max : 1).first->second.submit(std::move(job));
}

void StoreProcess::respond(ConnectionNumber to, std::string frame) {
  const auto found = connections_.find(to);
  if (found == connections_.end()) return;
  if (found->second->unsent_bytes() < response_bytes_max) return found->second->send(frame);
  log("refused a client that does not read its answers");
  loop_.defer([this, to] { drop(to); });
}

void StoreProcess::drop(ConnectionNumber connection) {
  replica_.closed(connection);
  connections_.erase(connection);
  guests_.erase(connection);
}

// Their rights are only known once a whole request has come, so until then they must not take all memory.
void StoreProcess::bound_guests() {
  const auto held_by = [this](ConnectionNumber guest) { return connections_.at(guest)->held_bytes(); };
  std::size_t bytes = 0;
  for (const ConnectionNumber guest : guests_) bytes += held_by(guest);
  if (bytes <= guest_bytes_max) return;
  log("refused a client whose messages take too much memory");
  drop(*std::ranges::max_element(guests_, {}, held_by));
}

void StoreProcess::admit(const Visitor& visitor, Fd socket) {
  const bool is_guest = !visitor.caller.guests.empty();
  if (is_guest && guests_.size() >= guests_max) return log("refused a client, because too many are connected");
  const ConnectionNumber number = ++last_connection_;
  if (is_guest) guests_.insert(number);
  const bool is_client = visitor.replica.empty();
  const auto came = [this, number, visitor, is_client](std::string_view frame) {
    if (!(is_client ? replica_.came(number, visitor.caller, frame) : replica_.came_from(visitor.replica, frame)))
      drop(number);
  };
  const auto ended = [this, number](const std::string& why) {
    if (why.contains("oversized")) log("refused an oversized message");
    drop(number);
  };
  connections_[number] = std::make_unique<FrameStream>(loop_, std::move(socket), Fd(),
                                                       is_client ? request_bytes_max : peer_message_bytes_max,
                                                       FrameStream::Handlers{came, ended});
}

// A mapper that cannot be answered is dropped, so that it does not wait for ever.
void StoreProcess::admit_mapper(const Caller& caller, Fd socket) {
  const int fd = socket.get();
  mappers_[fd] = std::move(socket);
  loop_.watch(fd, EPOLLIN, [this, fd, caller](std::uint32_t) {
    const auto packet = receive_packet(fd);
    if (!packet) return;
    if (const auto wanted = codec::decode<WantedChunk>(packet->bytes)) {
      const auto [lent, file] = replica_.lend(caller, *wanted);
      if (wanted->is_damaged || send_packet(fd, codec::encode(lent), file)) return;
    }
    loop_.unwatch(fd);
    mappers_.erase(fd);
  });
}

void StoreProcess::hear_agent() {
  while (auto packet = receive_packet(helper_control_fd)) {
    if (packet->bytes.empty()) {
      loop_.unwatch(helper_control_fd);
      ends_ns_ = replica_.hand_over() ? now_ns() + handover_patience_ns : 0;
      return;
    }
    const auto visitor = codec::decode<Visitor>(packet->bytes);
    if (!visitor || !packet->passed.is_open()) continue;
    visitor->is_mapper ? admit_mapper(visitor->caller, std::move(packet->passed))
                       : admit(*visitor, std::move(packet->passed));
  }
}

void StoreProcess::tick() {
  tunnels_.refresh();
  replica_.set_members(tunnels_.members(), tunnels_.has_port());
  replica_.tick();
  loop_.add_timer(std::chrono::steady_clock::now() + std::chrono::nanoseconds(replica_tick_ns), [this] { tick(); });
}

void StoreProcess::run() {
  loop_.watch(helper_control_fd, EPOLLIN, [this](std::uint32_t) { hear_agent(); });
  tick();
  loop_.run_until([this] {
    bound_guests();
    replica_.settle();
    return ends_ns_ != UINT64_MAX && (now_ns() >= ends_ns_ || (!replica_.leads() && replica_.known_leader()));
  });
}

}  // namespace m31::runtime::replication
