#include "runtime/sessions/session/durable_session.h"

#include <fmt/format.h>
#include <unistd.h>
#include <ranges>

#include <ctime>
#include <future>

#include "kernel/data/codec.h"
#include "runtime/cluster/launchers/build_id.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/environment_variables.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/sessions/durable/server_rows.h"
#include "runtime/sessions/session/processor_scope.h"

namespace m31::runtime {
namespace {

// A session that keeps dying is probably killed by its own fibrils, or by the size of its names. It has got somewhere
// once it has ended a cell, written, made a call, or lived for a while.
constexpr std::uint64_t restarts_with_fibrils_max = 3, restarts_max = 6, good_life_ns = 20'000'000'000;
constexpr std::chrono::milliseconds cell_waits_for_store{10'000}, cell_waits_in_trouble{200}, stop_waits{8000};
constexpr std::size_t listed_losses_max = 20;

struct SurroundingsRow {
  struct Entered {
    std::uint64_t sandbox = 0;
    std::string names;  // The name of the sandbox is followed by those that it hides, each after a zero byte.
    auto fields() { return std::tie(sandbox, names); }

    static Entered of(std::uint64_t sandbox, const SessionState::Entered& entered) {
      Entered row{sandbox, entered.name};
      for (const std::string& name : entered.hidden) (row.names += '\0') += name;
      return row;
    }
    SessionState::Entered restored(Sandbox& box) const {
      SessionState::Entered entered{hold(box), names.substr(0, names.find('\0'))};
      for (const auto name : std::views::split(names, '\0') | std::views::drop(1))
        entered.hidden.emplace_back(name.begin(), name.end());
      return entered;
    }
  };
  struct DroppedField {
    std::string space;
    const types::Type* record = nullptr;
    std::uint32_t index = 0;
    auto fields() { return std::tie(space, record, index); }
  };
  std::uint64_t next_channel = 1, next_sandbox = 1;
  std::vector<Entered> entered;
  Entered entering;
  std::vector<DroppedField> unused;  // Only checkpoints of release 0.6.0 and earlier have any.
  auto fields() { return std::tie(next_channel, next_sandbox, entered, entering, unused); }
};

struct SavedVariable {
  std::string name;
  std::optional<std::string> value;
  auto fields() { return std::tie(name, value); }
};
using SavedVariables = std::vector<SavedVariable>;

template <class Row>
std::optional<Row> only_row(const Rows& rows, RowKind kind) {
  const auto found = rows.find({kind});
  return found == rows.end() ? std::nullopt : codec::decode<Row>(found->second);
}

std::string listed_losses(std::span<const std::string> all) {
  const std::size_t shown = std::min(all.size(), listed_losses_max);
  return fmt::format("{}{}", fmt::join(all.first(shown), ", "),
                     shown < all.size() ? fmt::format(", and {} more", all.size() - shown) : "");
}

std::string time_of_day(std::uint64_t time_ns) {
  const auto seconds = static_cast<std::time_t>(time_ns / 1'000'000'000);
  std::tm parts{};
  char text[32] = "";
  const bool is_recent = std::time(nullptr) - seconds < std::time_t{12} * 3600;
  if (::localtime_r(&seconds, &parts)) std::strftime(text, sizeof text, is_recent ? "%T" : "%F %T", &parts);
  return text;
}

// With M31_RESTARTS=N, a session ends its process after the first, second, ... call of its first N epochs, as soon as
// all of it is saved. A program should print the same nevertheless.
std::uint64_t restarts_for_tests() {
  const char* const set = std::getenv("M31_RESTARTS");
  return set ? std::strtoull(set, nullptr, 10) : 0;
}

}  // namespace

// This is a stored format.
struct DurableSession::StateRow {
  CellProgress progress;
  std::string agent;
  std::uint64_t machine = 0, good_epoch = 0, time_ns = 0, ticks_ns = 0;
  std::vector<std::string> arguments;
  std::string folder, last_folder;
  auto fields() {
    return std::tie(progress, agent, machine, good_epoch, time_ns, ticks_ns, arguments, folder, last_folder);
  }
};

DurableSession::DurableSession(const Parts& parts, DurableStart& start)
    : parts_(parts),
      name_(start.name),
      agent_(start.agent),
      epoch_(start.checkpoint.epoch),
      began_ns_(monotonic_ns()),
      tell_(start.handlers.tell),
      write_output_(std::move(start.write_output)),
      writer_(std::move(start.store), std::move(start.handlers)),
      cells_(parts.state),
      names_(parts.globals),
      checkpoints_(parts.state, *this, writer_, start.machine, start.folder_of_saves),
      services_(parts.state, checkpoints_, writer_, {name_, agent_, writer_.lease()}),
      host_(parts.state.home->host(), checkpoints_,
            [this](vm::HostCall& call, std::string_view name) { return services_.operation(call, name); }) {
  parts_.state.is_durable = true;
  parts_.state.home->set_journal(&checkpoints_, &host_);
}

DurableSession::~DurableSession() {
  // The next process makes or commits these writes, starting from the last checkpoint.
  for (FibrilRecord* fibril = parts_.state.home->first_of(parts_.state); fibril; fibril = fibril->next)
    if (fibril->extra_) fibril->extra_->writes.reset();
  parts_.state.home->set_journal(nullptr, nullptr);
  parts_.state.is_durable = false;
}

// ---------------------------------------------------------------------------------------- restoring

std::expected<std::optional<types::Checked>, std::string> DurableSession::restore(Checkpoint checkpoint,
                                                                                  SessionCode& code) {
  if (checkpoint.rows.empty() && checkpoint.damaged.empty()) {
    good_epoch_ = epoch_;
    begin();
    return std::nullopt;
  }
  const auto state = only_row<StateRow>(checkpoint.rows, RowKind::state);
  if (!state || checkpoint.damaged.contains(RowKind::manifest) || checkpoint.damaged.contains(RowKind::source) ||
      checkpoint.damaged.contains(RowKind::unfinished))
    return std::unexpected("its checkpoint is damaged, but the records that it wrote are not affected");
  if (epoch_ - state->good_epoch > restarts_max)
    return std::unexpected("it has died each time that it was restored, perhaps for lack of memory");
  auto cells = cells_.restore(checkpoint.rows, code, state->progress.is_running);
  const bool is_same_build = checkpoint.build == build_id();
  if (!cells)
    return std::unexpected(is_same_build ? cells.error() : "it needs m31 " + checkpoint.build + ": " + cells.error());
  for (auto& [name, value] : only_row<SavedVariables>(checkpoint.rows, RowKind::environment).value_or(SavedVariables()))
    change_variable(std::move(name), std::move(value));
  restore_state(*state);

  const bool had_fibrils = !rows_of_kind(checkpoint.rows, RowKind::fibril).empty();
  const std::string why_ended = reason_to_end_fibrils(checkpoint, *state);
  const bool keeps_handles = is_same_build && std::ranges::all_of(checkpoint.damaged, is_portable);
  services_.restore_states(checkpoint.rows, cells->that_ran);
  drop_rows(checkpoint, [&](RowKind kind) {
    return kind == RowKind::fibril || kind == RowKind::server
               ? !why_ended.empty()
               : !keeps_handles && !is_portable(kind) && kind != RowKind::cell;
  });
  report_restart(*state, had_fibrils && why_ended.empty());
  if (!why_ended.empty() && (had_fibrils || !checkpoint.damaged.empty()))
    tell_(fmt::format("{}its fibrils have ended, because {}", progress_.is_running ? "the running cell and " : "",
                      why_ended));

  code.plugins().restore(checkpoint.rows);
  code.share_cells();
  restore_servers(parts_.state, checkpoint.rows, epoch_, tell_);
  auto unrestored = services_.restore(checkpoint.rows, !is_same_build);
  if (!unrestored) return std::unexpected(unrestored.error());
  unrestored_services_ = std::move(*unrestored);
  StateReader& reader = checkpoints_.restore_shared(checkpoint.rows);
  restore_surroundings(checkpoint.rows, reader);
  const auto lost_names = names_.restore(checkpoint.rows, is_same_build ? &reader : nullptr, cells->retyped);
  if (!lost_names.empty()) tell_("these names were not restored: " + listed_losses(lost_names));
  reader.find_variables_with([this](std::string_view name) { return parts_.globals.lend_to_restored(name); });
  const auto lost_fibrils = checkpoints_.restore_fibrils(checkpoint, [&](const Cell& cell) {
    vm::Fibril* const root = vm::make_fibril(parts_.state.code->find(cells->last.cell->identity), {});
    parts_.globals.lend_to(*root, cells->last, cell.generation);
    return root;
  });
  if (parts_.state.root) parts_.globals.resume(*parts_.state.root->vm);
  if (!lost_fibrils.empty()) tell_("these could not be saved, and end with `Unknown`: " + listed_losses(lost_fibrils));
  if (progress_.is_running && !parts_.state.root) {
    const types::Unfinished unfinished{parts_.globals.unassigned(cells->last, nullptr), true};
    code.take_back(unfinished);
    cells_.note_unfinished(unfinished);
    progress_.is_running = false;
    progress_.outcome = static_cast<std::uint8_t>(Outcome::failed);
  }
  next_cell_ = restored_progress_ = progress_;
  checkpoints_.fibrils().set_saves_root(progress_.is_running);
  has_new_names_ = true;
  begin();
  return progress_.is_running ? std::optional(std::move(cells->last)) : std::nullopt;
}

void DurableSession::begin() {
  checkpoints_.begin();
  if (epoch_ > restarts_for_tests()) return;
  good_epoch_ = epoch_;
  host_.stop_after(epoch_ + 1, [] { ::_exit(0); });
}

void DurableSession::restore_state(const StateRow& state) {
  SessionState& session = parts_.state;
  progress_ = state.progress;
  good_epoch_ = state.good_epoch;
  const std::uint64_t down_ns = std::max(time_of(CLOCK_REALTIME), state.time_ns) - state.time_ns;
  session.ticks_offset_ns = state.ticks_ns + down_ns - monotonic_ns();
  const std::lock_guard lock(session.face_mutex);
  session.arguments = state.arguments;
  if (state.machine != checkpoints_.machine()) return;
  session.last_folder = state.last_folder;
  if (::chdir(state.folder.c_str()) != 0)
    tell_("the working directory " + state.folder + " cannot be entered any more");
}

std::string DurableSession::reason_to_end_fibrils(const Checkpoint& checkpoint, const StateRow& state) const {
  if (checkpoint.build != build_id()) return "they were started by m31 " + checkpoint.build;
  if (!std::ranges::all_of(checkpoint.damaged, is_portable)) return "a part of the checkpoint is damaged";
  // The running cell would get no value for a name that it has read.
  if (checkpoint.damaged.contains(RowKind::name) && state.progress.is_running) return "a saved name is damaged";
  if (epoch_ - state.good_epoch > restarts_with_fibrils_max)
    return "the session has died three times in a row, soon after it was restarted";
  return {};
}

void DurableSession::report_restart(const StateRow& state, bool has_fibrils) const {
  const std::string what = state.machine == checkpoints_.machine()
                               ? name_ + " was restarted"
                               : fmt::format("{} was lost: {} goes on at {}", state.agent, name_, agent_);
  tell_(fmt::format("{} from its checkpoint of {}{}", what, time_of_day(state.time_ns),
                    has_fibrils ? "; output since then may come again" : ""));
}

void DurableSession::drop_rows(Checkpoint& checkpoint, const std::function<bool(RowKind)>& is_dropped) {
  std::erase_if(checkpoint.rows, [&](const auto& row) {
    if (is_dropped(row.first.kind)) checkpoints_.remove(row.first);
    return is_dropped(row.first.kind);
  });
}

void DurableSession::restore_surroundings(const Rows& rows, StateReader& reader) {
  const auto row = only_row<SurroundingsRow>(rows, RowKind::surroundings);
  if (!row) {
    // A name may still refer to a channel or a sandbox, whose id must not be given to a new one.
    parts_.state.home->set_next_channel(epoch_ << 32);
    Sandbox::skip_ids_below(epoch_ << 32);
    return;
  }
  parts_.state.home->set_next_channel(row->next_channel);
  Sandbox::skip_ids_below(row->next_sandbox);
  for (const auto& each : row->entered) entered_.push_back(each.restored(*reader.sandbox(each.sandbox)));
  parts_.entered = entered_;
  if (row->entering.sandbox && !rows_of_kind(rows, RowKind::fibril).empty())
    parts_.state.entering = row->entering.restored(*reader.sandbox(row->entering.sandbox));
}

std::string DurableSession::restart_services(const std::function<Outcome(const std::string&)>& run) {
  std::string failure;
  for (const services::Restart& service : std::exchange(unrestored_services_, {})) {
    if (!service.cell.empty() && run(service.cell) == Outcome::ok) {
      tell_(fmt::format("the service {} was started again from its function", service.name));
    } else {
      failure = fmt::format("the service {} has ended, because {}: {}", service.name,
                            service.cell.empty() ? "its function has no name" : "it could not be started again",
                            service.advice);
      tell_(failure);
    }
    checkpoints_.guarded([this, fibril = service.fibril] { services_.fibril_ended(fibril); })();
    // The front ends have not sent this cell, so they still hear how their last one has ended.
    std::ignore = finish_cell(static_cast<Outcome>(restored_progress_.outcome), restored_progress_.exit_status);
  }
  return failure;
}

// -------------------------------------------------------------------------------------------- cells

void DurableSession::expect_cell(std::uint64_t number, std::string label) { next_cell_ = {number, std::move(label)}; }

void DurableSession::note_checked(std::string exported, const types::Checked& checked) {
  next_source_ = SavedCells::row_of(std::move(exported), checked);
}

// Until now, a restart would have made the front end send the cell again.
void DurableSession::take_next_cell(std::uint32_t generation) {
  if (!next_source_.empty()) cells_.add(std::exchange(next_source_, {}), generation);
  progress_ = next_cell_;
  has_new_names_ = true;
}

void DurableSession::begin_root(vm::Fibril& root) {
  parts_.globals.note_saved_variables(root);
  take_next_cell(parts_.state.cells.back()->generation);
  progress_.is_running = true;
  checkpoints_.fibrils().set_saves_root(true);
}

void DurableSession::note_unfinished(const types::Unfinished& unfinished) {
  if (!next_source_.empty()) take_next_cell(0);  // It has not even started.
  cells_.note_unfinished(unfinished);
}

std::expected<void, std::string> DurableSession::finish_cell(Outcome outcome, std::optional<int> exit_status) {
  const auto saved = std::make_shared<std::promise<void>>();
  {
    const ProcessorScope scope(parts_.state, parts_.driver, parts_.state.between_cells, true);
    take_next_cell(0);
    progress_ = {progress_.number, progress_.label, false, static_cast<std::uint8_t>(outcome), exit_status};
    entered_ = parts_.entered;
    good_epoch_ = epoch_;
    checkpoints_.fibrils().set_saves_root(false);
    checkpoints_.request([saved] { saved->set_value(); });
  }
  const auto until =
      std::chrono::system_clock::now() + (writer_.trouble().empty() ? cell_waits_for_store : cell_waits_in_trouble);
  if (saved->get_future().wait_until(until) == std::future_status::ready) return {};
  const std::string trouble = writer_.trouble();
  return std::unexpected(trouble.empty() ? "the checkpoint is still being written" : trouble);
}

void DurableSession::save_soon(std::function<void()> then) {
  checkpoints_.guarded([this, then = std::move(then)] { checkpoints_.request(then); })();
}

void DurableSession::save_before_stop() {
  const auto saved = std::make_shared<std::promise<void>>();
  const auto is_saved = saved->get_future();
  checkpoints_.guarded([this, saved] {
    good_epoch_ = epoch_;
    checkpoints_.request_full_save([saved] { saved->set_value(); });
  })();
  is_saved.wait_until(std::chrono::system_clock::now() + stop_waits);
}

// -------------------------------------------------------------------------------------- checkpoints

// From the end of its root until finish_cell, the names of a cell are neither in a fibril nor in their rows.
bool DurableSession::may_take_checkpoint() {
  const SessionState& session = parts_.state;
  return !progress_.is_running || (session.root_state == SessionState::Root::running && !session.trouble &&
                                   !session.next_trouble && !session.root->cell->is_stopped.load());
}

void DurableSession::write_changes(StateWriter& writer, Rows& rows) {
  cells_.write_changes(rows);
  parts_.plugins.write_changes(rows);
  if (std::exchange(has_new_names_, false))
    for (const std::string& warning : names_.write_changes(writer, rows)) tell_(warning);
  write_output_(rows);
  write_changed_servers(parts_.state, rows);
  if (services_.write_changes(rows)) good_epoch_ = epoch_;
  if (good_epoch_ != epoch_ && monotonic_ns() - began_ns_ > good_life_ns) {
    good_epoch_ = epoch_;
    write_state(writer, rows, false);
  }
}

void DurableSession::write_state(StateWriter& writer, Rows& rows, bool has_effects) {
  SessionState& session = parts_.state;
  if (has_effects) good_epoch_ = epoch_;
  services_.write_repeatable(rows, has_effects);
  StateRow state{progress_,
                 agent_,
                 checkpoints_.machine(),
                 good_epoch_,
                 time_of(CLOCK_REALTIME),
                 monotonic_ns() + session.ticks_offset_ns};
  {
    const std::lock_guard lock(session.face_mutex);
    state.arguments = session.arguments;
    state.folder = working_folder().value_or(".");
    state.last_folder = session.last_folder;
  }
  rows[{RowKind::state}] = codec::encode(state);
  if (const ChangedVariables changed = changed_variables(); !changed.empty()) {
    SavedVariables saved;
    for (const auto& [name, value] : changed)
      if (!is_hidden_variable(name)) saved.push_back({name, value});
    rows[{RowKind::environment}] = codec::encode(saved);
  }
  SurroundingsRow row{session.home->next_channel(), Sandbox::next_id()};
  for (const auto& each : entered_)
    row.entered.push_back(SurroundingsRow::Entered::of(writer.refer_to(each.sandbox.get()), each));
  row.entering = SurroundingsRow::Entered::of(writer.refer_to(session.entering.sandbox.get()), session.entering);
  rows[{RowKind::surroundings}] = codec::encode(row);
}

}  // namespace m31::runtime
