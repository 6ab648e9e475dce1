#include "runtime/sessions/remote/session_claim.h"

#include <poll.h>

#include <thread>
#include <vector>

#include "kernel/data/codec.h"
#include "runtime/base/io/frame_stream.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/drivers/store/store_source.h"
#include "runtime/execution/node/node.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t owner_silence_ns = 10'000'000'000;
// While the store has no quorum the owner cannot be heard either, so it gets this long to be heard again.
constexpr std::uint64_t readable_ns_min = 4'000'000'000, read_gap_ns_max = 2'000'000'000;
// A member with the owner's build gets the first chance, because it can also restore the fibrils.
constexpr std::uint64_t other_build_waits_ns = 3'000'000'000;
constexpr std::uint64_t services_read_every_ns = 1'000'000'000;
constexpr int watch_every_ms = 250, face_speaks_within_ms = 1000;

store::Result<std::unique_ptr<CheckpointStore>> open_checkpoints(Node& node, const SessionTicket& ticket) {
  return node.store_source()->open().transform([&](std::unique_ptr<store::Store> opened) {
    return std::make_unique<CheckpointStore>(std::move(opened), ticket.name, ticket.secret, std::string(build_id()));
  });
}

// Front ends may have connected while the session was being restored.
void turn_all_away(const SessionClaim::Sockets& sockets, const attach::FromSession& answer) {
  turn_face_away(std::move(sockets.first_face), answer);
  pollfd waiting{sockets.listener.get(), POLLIN};
  while (::poll(&waiting, 1, 0) == 1) {
    Fd face(::accept4(waiting.fd, nullptr, nullptr, SOCK_CLOEXEC));
    if (!face.is_open()) return;
    turn_face_away(std::move(face), answer);
  }
}

}  // namespace

void OwnerWatch::saw(const store::SessionHead& head, std::uint64_t now_ns) {
  has_seen_life_ |= read_ns_ != 0 && head.beats != beats_;
  if (read_ns_ == 0) read_ns_ = readable_since_ns_ = now_ns;
  if (now_ns - read_ns_ > read_gap_ns_max) readable_since_ns_ = now_ns;
  if (head.epoch != epoch_ || head.beats != beats_) changed_ns_ = read_ns_;
  epoch_ = head.epoch;
  beats_ = head.beats;
  read_ns_ = now_ns;
}

bool OwnerWatch::is_silent(std::uint64_t now_ns, std::uint64_t extra_ns) const {
  return read_ns_ != 0 && now_ns - changed_ns_ >= owner_silence_ns + extra_ns &&
         now_ns - readable_since_ns_ >= readable_ns_min + extra_ns;
}

// A socket that is closed before its peer has written may lose the answer.
void turn_face_away(Fd face, const attach::FromSession& answer) {
  pollfd asked{face.get(), POLLIN};
  if (!face.is_open() || ::poll(&asked, 1, face_speaks_within_ms) != 1) return;
  if (FrameReader(session_message_bytes_max).read_some(face.get())) write_frame(face.get(), codec::encode(answer));
}

std::optional<DurableStart> SessionClaim::run() {
  auto opened = node_.store_source()->open();
  if (!opened) {
    fail(opened.error().message);
    return std::nullopt;
  }
  store::Store& registry = **opened;
  auto store =
      std::make_unique<CheckpointStore>(std::move(*opened), ticket_.name, ticket_.secret, std::string(build_id()));
  if (cause_ == Cause::creation) {
    const auto written = files_.write_ticket(ticket_);
    if (!written || machine_ == 0) {
      fail(written ? "the state folder cannot be written to" : written.error());
      return std::nullopt;
    }
  }
  for (;;) {
    Step step = consider(*store);
    if (step == Step::adopted) {
      auto checkpoint = store->read();
      if (checkpoint)
        return DurableStart{std::move(store), std::move(*checkpoint), machine_,
                            ticket_.name,     node_.options().name,   files_.folder_of_saves()};
      step = on_store_error(checkpoint.error());
    }
    if (step == Step::again) note_services(registry);
    if (step == Step::stop || !stand_by()) return std::nullopt;
  }
}

bool SessionClaim::may_restore(const std::string& build) const {
  return build.empty() || cause_ == Cause::attaching || files_.may_start_unattended(build);
}

// After an upgrade, the agent has to know without the store whether the session has services.
void SessionClaim::note_services(store::Store& store) {
  if (monotonic_ns() < next_services_ns_) return;
  next_services_ns_ = monotonic_ns() + services_read_every_ns;
  const auto all = store.services("");
  if (!all) return;
  std::vector<services::Summary> own;
  for (const store::NamedService& each : *all)
    if (each.session == ticket_.name && each.lease != 0) own.push_back({each.offer});
  files_.write_services(own);
}

SessionClaim::Step SessionClaim::consider(CheckpointStore& store) {
  const auto found = store.head();
  if (!found) return on_store_error(found.error());
  const store::SessionHead head = found->value_or(store::SessionHead{.owner = {.machine = machine_}});
  if (!store.has_key_of(head)) {
    if (cause_ != Cause::creation) return give_up(attach::Goodbye{"it was ended, or its store was restored"});
    if (found->has_value()) return consider_foreign(store, head);
  }
  const bool is_own = head.owner.machine == machine_;
  const bool is_restorable = may_restore(head.build);
  if (is_own && !is_restorable) {
    fail("it was saved by m31 " + head.build + ": attach to it to restore its names");
    return Step::stop;
  }
  if (!is_own) {
    files_.remove_info();
    watch_.saw(head, monotonic_ns());
    answer_ = {head.owner.agent, "it belongs to " + head.owner.agent + ", which does not answer", is_restorable};
    const bool gives_way = head.build != build_id() && cause_ != Cause::attaching;
    if (!is_restorable || !watch_.is_silent(monotonic_ns(), gives_way ? other_build_waits_ns : 0)) return Step::again;
  }
  if (ticket_.uses_shared_store && is_handing_over_sessions()) {
    if (is_own) answer_ = {"", "its machine is leaving, so it is moving to another member", true};
    if (cause_ != Cause::creation) return Step::again;
    fail("its machine is leaving the constellation");
    return Step::stop;
  }
  const auto adopted = store.adopt(head, machine_, node_.options().name);
  return adopted ? Step::adopted : on_store_error(adopted.error());
}

SessionClaim::Step SessionClaim::consider_foreign(CheckpointStore& store, const store::SessionHead& head) {
  if (head.owner.machine != machine_)
    return give_up(attach::Elsewhere{
        head.owner.agent, "the store has a durable session of this name, which belongs to " + head.owner.agent +
                              ", and this machine does not have its key: attach there, or choose another name; if that "
                              "machine is gone, run `m31sh sessions --end " +
                              ticket_.name + "`"});
  // This machine has lost the key of an earlier session, so nobody could restart that.
  const auto ended = store.end(head);
  return ended ? consider(store) : on_store_error(ended.error());
}

SessionClaim::Step SessionClaim::on_store_error(const store::Error& error) {
  using enum store::ErrorCode;
  const bool may_pass = error.code == conflict || error.code == full ||
                        (ticket_.uses_shared_store && error.code != damaged && error.code != denied);
  if (cause_ == Cause::creation || !may_pass) {
    fail(error.message);
    return Step::stop;
  }
  if (error.code != conflict) answer_ = {"", "it cannot be restored yet: " + error.message, true};
  return Step::again;
}

SessionClaim::Step SessionClaim::give_up(const attach::FromSession& answer) {
  if (const auto present = files_.read_ticket(); present && present->secret == ticket_.secret) files_.remove_ticket();
  files_.remove();
  turn_all_away(sockets_, answer);
  return Step::stop;
}

void SessionClaim::fail(const std::string& why) {
  if (cause_ == Cause::creation) {
    give_up(attach::Goodbye{"it cannot be made durable: " + why});
    return;
  }
  files_.set_failure(why);
  files_.remove();
  files_.write_info({.name = ticket_.name, .since_s = static_cast<std::uint64_t>(std::time(nullptr))});
  turn_all_away(sockets_, attach::Goodbye{restore_failure(ticket_.name, why)});
}

bool SessionClaim::stand_by() {
  turn_face_away(std::move(sockets_.first_face), answer_);
  pollfd waited[] = {{sockets_.listener.get(), POLLIN}, {sockets_.signals.get(), POLLIN}};
  ::poll(waited, std::size(waited), watch_every_ms);
  // The front end is answered after the next look, by which this process may have become the owner.
  if (waited[0].revents) sockets_.first_face.reset(::accept4(sockets_.listener.get(), nullptr, nullptr, SOCK_CLOEXEC));
  const auto present = files_.read_ticket();
  return !waited[1].revents && !files_.is_ending() && present && present->secret == ticket_.secret &&
         present->build == ticket_.build && may_restore(ticket_.build);
}

bool remove_stranded_session(const std::string& name) {
  const auto node = make_node({.uses_shared_store = true});
  const auto store = node->store_source()->open();
  for (OwnerWatch watch; store; std::this_thread::sleep_for(std::chrono::milliseconds(watch_every_ms))) {
    const auto page = (*store)->session(name, std::nullopt);
    const auto head = page ? page->head : std::nullopt;
    if (!head) break;
    watch.saw(*head, monotonic_ns());
    if (watch.has_seen_life()) break;
    if (watch.is_silent(monotonic_ns())) return (*store)->change(store::EndSession{name, head->public_key}).has_value();
  }
  return false;
}

std::expected<void, std::string> remove_durable_session(Node& node, const SessionFiles& files,
                                                        const SessionTicket& ticket) {
  const auto remove = [](const std::unique_ptr<CheckpointStore>& store) {
    return store->head().and_then([&](const std::optional<store::SessionHead>& head) {
      return head && store->has_key_of(*head) ? store->end(*head) : store::Result<void>();
    });
  };
  const auto removed =
      node.store_source()->may_exist() ? open_checkpoints(node, ticket).and_then(remove) : store::Result<void>();
  // A local store that cannot be written to must not block the name. A new session of that name removes the rows.
  if (!removed && ticket.uses_shared_store) return std::unexpected(removed.error().message);
  files.remove_ticket();
  return {};
}

}  // namespace m31::runtime
