// The part of SessionServer that starts and stops a durable session.
#include <csignal>
#include "kernel/data/codec.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/execution/node/node.h"
#include "runtime/sessions/remote/session_server.h"

namespace m31::runtime {
namespace {

constexpr unsigned epoch_shift = 40;  // Each epoch numbers its entries from its own number, shifted by this.

}  // namespace

void SessionServer::make_durable(SessionTicket ticket, SessionClaim::Cause cause) {
  durable_ = std::make_unique<DurablePart>(std::move(ticket), cause);
  is_standing_by_ = true;
}

std::unique_ptr<LocalSession> SessionServer::claim(const std::shared_ptr<Node>& node, Fd& first_face) {
  SessionTicket& ticket = durable_->ticket;
  SessionClaim claim(*node, *files_, ticket, durable_->cause, {first_face, listener_, signals_});
  std::optional<DurableStart> start = claim.run();
  if (!start) return nullptr;
  restore_output(start->checkpoint);
  start->handlers = {
      [this](const std::string& text) { append(attach::Said{attach::encode_event(note_event(text))}, false); },
      [this](bool has_ended, const std::string& why) { on_session_lost(has_ended, why); }};
  start->write_output = [this](Rows& rows) { durable_->output.write_changes(rows); };
  durable_->greeting.machine = start->machine;
  auto session = Session::make(node, session_options());
  const auto restored = session->make_durable(std::move(*start));
  if (!restored) {
    claim.fail(restored.error());
    return nullptr;
  }
  durable_->session = *restored;
  files_->set_failure({});
  if (std::exchange(ticket.build, build_id()) != build_id())
    if (const auto written = files_->write_ticket(ticket); !written) say(note_event("warning: " + written.error()));
  if (ticket.uses_shared_store) durable_->greeting.ticket = codec::encode(ticket);
  restore_progress(*session);
  return session;
}

void SessionServer::restore_output(const Checkpoint& checkpoint) {
  const std::uint64_t first = checkpoint.epoch << epoch_shift;
  SavedOutput::Restored saved = durable_->output.restore(checkpoint.rows, first);
  durable_->greeting.origins = std::move(saved.origins);
  log_.begin_durably(first, durable_->output);
  for (std::string& entry : saved.entries) log_.append(std::move(entry), false);
  is_standing_by_ = false;
  if (saved.has_gap || checkpoint.damaged.contains(RowKind::output))
    append(attach::Said{attach::encode_event(note_event("some earlier output was not saved"))}, false);
}

// The front end may not have heard that the last cell has ended.
void SessionServer::restore_progress(const Session& session) {
  const CellProgress& progress = durable_->session->restored_progress();
  io_.post([this, progress, place = session.place()] {
    cells_ = progress.number;
    info_.cell = progress.label;
    is_running_ = progress.is_running;
    place_ = place;
    if (const auto before = files_->read_info(); before && before->state == "failed" && !is_running_)
      failure_ = "it failed before the last restart";
    if (!is_running_ && cells_ > 0)
      on_cell_ended({cells_, progress.outcome, place, progress.exit_status.has_value(),
                     static_cast<std::uint8_t>(progress.exit_status.value_or(0))});
    if (durable_->ticket.uses_shared_store) show_life();
  });
}

void SessionServer::show_life() {
  send(attach::Alive{});
  io_.after(std::chrono::seconds(1), [this] { show_life(); });
}

// The process exits at once, which also ends its programs. If the session has moved, the front end finds it by itself.
void SessionServer::on_session_lost(bool has_ended, const std::string& why) {
  files_->remove_info();
  if (!has_ended) signal_jobs_and_exit(SIGTERM);
  files_->remove_ticket();
  io_.post([this, why] {
    send(attach::Goodbye{why});
    signal_jobs_and_exit(SIGTERM);
  });
}

// Otherwise a restart could make the next shell show the output of this one.
void SessionServer::close_face_when_saved() {
  durable_->session->save_soon([this, face = face_id_] {
    io_.post([this, face] {
      if (face_ && face_id_ == face) close(*face_);
    });
  });
}

// The I/O thread has to go on meanwhile, because the session may be waiting for its front end.
void SessionServer::save_and_stop() {
  start_quiet_thread([session = durable_->session] {
    session->save_before_stop();
    signal_jobs_and_exit(SIGTERM);
  }).detach();
}

}  // namespace m31::runtime
