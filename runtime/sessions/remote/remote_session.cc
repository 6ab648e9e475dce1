// RemoteSession: hands what a SessionClient receives to the front end, in order, and acknowledges what the front end
// has shown.
#include "runtime/sessions/remote/remote_session.h"

#include <fmt/format.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>

#include <set>

#include "kernel/base/cancel.h"
#include "kernel/data/codec.h"
#include "runtime/base/concurrency/guarded.h"
#include "runtime/cluster/constellation/constellation.h"
#include "runtime/cluster/wire/address_list.h"
#include "runtime/drivers/terminal_loan.h"
#include "runtime/execution/node/node.h"
#include "runtime/sessions/remote/face_terminal.h"
#include "runtime/sessions/remote/session_client.h"
#include "runtime/sessions/remote/ticket_sharing.h"
#include "runtime/sessions/session/module_files.h"

namespace m31::runtime {

namespace {

constexpr std::uint64_t acknowledge_every_ns = 20'000'000;
constexpr auto session_answer_wait = std::chrono::seconds(3);

class RemoteSession final : public Session, private Canceller {
 public:
  RemoteSession(std::shared_ptr<Node> node, const std::string& agent, const SessionRequest& request,
                SessionOptions options)
      : name_(request.name),
        options_(std::move(options)),
        node_(std::move(node)),
        client_(io_, *node_, agent, request, options_,
                {[this](attach::FromSession message) { came(std::move(message)); },
                 [this](const std::string& text) {
                   terminal_->lend(false);
                   push(note(text));
                 },
                 [this](const std::string& now) { agent_.set(now); },
                 [this](std::uint64_t last) {
                   push(note("the last cells had not been saved, and are lost: run them again"));
                   push(attach::CellEnded{last, static_cast<std::uint8_t>(Outcome::failed)});
                 }}) {
    agent_.set(agent);
  }

  ~RemoteSession() override {
    std::unique_lock lock(mutex_);
    is_face_reading_ = true;
    leave();
    changed_.wait_until(lock, std::chrono::system_clock::now() + session_answer_wait,
                        [this] { return goodbye_.has_value(); });
    lock.unlock();
    io_.stop();
  }

  std::expected<void, std::string> connect() {
    node_->constellation()->learn_members_behind(agent_.get());
    io_.post([this] {
      terminal_ =
          std::make_unique<FaceTerminal>(io_.loop(), [this](attach::Keys keys) { client_.send(std::move(keys)); });
      io_.loop().watch(interrupts_.get(), EPOLLIN, [this](std::uint32_t) {
        if (eventfd_t count = 0; ::eventfd_read(interrupts_.get(), &count) == 0) client_.interrupt();
      });
      client_.connect();
    });
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return welcome_.first > 0 || goodbye_; });
    if (welcome_.first == 0) return std::unexpected(location() + ": " + goodbye_.value_or(""));
    shown_ = acknowledged_ = welcome_.first;
    cells_ = welcome_.cells;
    ended_ = {.number = cells_ - welcome_.is_running, .place = welcome_.place};
    return {};
  }

  // Gives the key of a durable session to the members that may adopt it, and says which those are.
  void announce_durability(bool was_asked_for, bool uses_prompt) {
    std::unique_lock lock(mutex_);
    const std::optional<attach::Durable> durable = durable_;
    lock.unlock();
    if (!durable && was_asked_for)
      push(note_event(name_ + " is not durable, because it was created without --durable"));
    if (!durable) return;
    const SharedTicket shared = share_ticket(*node_->constellation(), *durable);
    io_.post([this, keepers = shared.keepers] {
      for (const std::string& agent : keepers) client_.add_keeper(agent);
    });
    if (welcome_.cells == 0 || uses_prompt) push(note_event(describe_durability(name_, *durable, shared)));
  }

  Outcome catch_up(const EventSink& sink) override {
    if (std::exchange(has_caught_up_, true)) return Outcome::ok;
    if (welcome_.is_running) sink(note("a cell is running (Ctrl-C stops it): " + printable(welcome_.cell)));
    if (shown_ < welcome_.unsent) {
      sink(note(fmt::format("events {} to {} may have been shown before", shown_, welcome_.unsent - 1)));
      read_until(sink, [this] { return shown_ >= welcome_.unsent; });
      sink(note(fmt::format("the output from event {} on is new", shown_)));
    }
    read_until(sink, [this] { return shown_ >= welcome_.end && ended_.number == cells_; });
    read_between_cells();
    return is_interrupted_ ? Outcome::interrupted : Outcome::ok;
  }

  Outcome eval(std::string name, std::string source, const EventSink& sink, std::string_view cell_id) override {
    is_interrupted_ = false;
    on_loop([&] {
      const std::lock_guard lock(mutex_);
      is_face_reading_ = true;
      own_cells_.insert(last_cell_ = name);
    });
    const Outcome before = catch_up([&](Event event) {  // as output of this cell, not as its result
      if (event.kind == Event::Kind::value) event.kind = Event::Kind::view;
      if (event.kind == Event::Kind::error) event.kind = Event::Kind::note;
      event.cell = name;
      event.ok = true;
      if (event.kind != Event::Kind::done) sink(std::move(event));
    });
    if (before != Outcome::ok || ended_.exits) {
      sink({.kind = Event::Kind::done, .ok = false});
      return ended_.exits ? Outcome::failed : before;
    }
    ModuleFiles files(nullptr);
    auto modules = types::modules_reached({name, source}, files);
    read_until(sink, [this] { return ended_.number == cells_; },
               {{++cells_, std::move(name), std::move(source), std::string(cell_id)}, std::move(modules)});
    read_between_cells();
    return std::exchange(was_cut_short_, false) ? Outcome::interrupted : static_cast<Outcome>(ended_.outcome);
  }

  void leave() override {
    io_.post([this] { client_.detach(); });
  }

  void interrupt() noexcept override {
    // A front end may repeat this call, which the session must not mistake for a second Ctrl-C.
    const bool is_new = sent_ctrl_c_.exchange(last_ctrl_c()) != last_ctrl_c();
    if (is_interrupted_.exchange(true) && !is_new) return;
    ::eventfd_write(interrupts_.get(), 1);
  }

  std::vector<std::string> names() const override {
    return const_cast<RemoteSession*>(this)->ask({attach::Query::Kind::names}).texts;
  }

  assist::Suggestions complete(std::string_view text, std::uint32_t offset) override {
    const auto [id, begin, end, texts] = ask({attach::Query::Kind::complete, std::string(text), offset});
    assist::Suggestions found{begin, end};
    for (std::size_t i = 0; i + 4 <= texts.size(); i += 4)
      found.items.push_back({texts[i], texts[i + 1], texts[i + 2], texts[i + 3]});
    return found;
  }

  std::optional<std::string> inspect(std::string_view text, std::uint32_t offset, int detail_level) override {
    const auto texts =
        ask({attach::Query::Kind::inspect, std::string(text), offset, static_cast<std::uint8_t>(detail_level)}).texts;
    return texts.empty() ? std::nullopt : std::optional(texts[0]);
  }

  std::optional<syntax::Diagnostic> first_problem(std::string_view text) override {
    const auto [id, begin, end, texts] =
        ask({attach::Query::Kind::inspect, std::string(text), 0, attach::Query::problem});
    return texts.size() == 2
               ? std::optional(syntax::Diagnostic{.span = {begin, end}, .message = texts[0], .advice = texts[1]})
               : std::nullopt;
  }

  std::string place() const override { return ended_.place; }
  std::string location() const override { return name_.empty() ? agent_.get() : agent_.get() + ":" + name_; }
  std::optional<int> exit_status() const override {
    return ended_.exits ? std::optional<int>(ended_.exit_status) : std::nullopt;
  }

 private:
  struct Jump {  // The next entry has this number, because the session was restarted.
    std::uint64_t number = 0;
  };
  // This is an entry, a call, or something that this side has to say.
  using Item = std::variant<std::string, attach::DriverCall, Event, attach::CellEnded, Jump>;

  bool is_cancelled(std::size_t) override { return is_interrupted_; }
  Event note(const std::string& text) const { return note_event(location() + ": " + text); }

  void on_loop(const std::function<void()>& task) {
    if (io_.is_current()) return task();
    std::packaged_task<void()> packaged(task);
    const auto done = packaged.get_future();
    io_.post(std::move(packaged));
    done.wait();
  }

  attach::QueryAnswer ask(attach::Query query) {
    std::unique_lock lock(mutex_);
    query.id = ++last_query_;
    io_.post([this, query] { client_.send(query); });
    changed_.wait_until(lock, std::chrono::system_clock::now() + session_answer_wait,
                        [&] { return answer_.id >= query.id; });
    return answer_.id == query.id ? answer_ : attach::QueryAnswer{0, query.offset, query.offset};
  }

  // ---- on the loop
  void came(attach::FromSession message) {
    std::unique_lock lock(mutex_);
    if (auto* welcome = std::get_if<attach::Welcome>(&message)) {
      welcome_ = *welcome;
      received_ = welcome->first;
    }
    if (auto* durable = std::get_if<attach::Durable>(&message)) durable_ = std::move(*durable);
    if (auto* answer = std::get_if<attach::QueryAnswer>(&message)) answer_ = std::move(*answer);
    if (auto* call = std::get_if<attach::DriverCall>(&message)) items_.emplace_back(std::move(*call));
    if (auto* some = std::get_if<attach::Entries>(&message)) {
      if (some->first != received_) items_.emplace_back(Jump{some->first});
      received_ = some->first + some->entries.size();
      std::ranges::move(some->entries, std::back_inserter(items_));
    }
    if (auto* goodbye = std::get_if<attach::Goodbye>(&message)) {
      goodbye_ = goodbye->why;
      if (!is_face_reading_) items_.emplace_back(note(goodbye->why));
    }
    lock.unlock();
    hand_over();
  }

  void push(Item item) {
    std::unique_lock lock(mutex_);
    items_.push_back(std::move(item));
    lock.unlock();
    hand_over();
  }

  void hand_over() {
    changed_.notify_all();
    const EventSink& sink = options_.between_cells ? options_.between_cells : options_.lost_errors;
    std::unique_lock lock(mutex_);
    if (is_face_reading_ || !sink) return;
    std::deque<Item> items = std::exchange(items_, {});
    lock.unlock();
    const auto has_backlog = [this] { return options_.has_backlog && options_.has_backlog(); };
    if (!has_backlog()) acknowledge(sink);
    for (Item& item : items) show(item, sink);
    needs_flush_ = false;
    if (!has_backlog()) return acknowledge(sink);
    io_.loop().cancel_timer(backlog_timer_);
    backlog_timer_ = io_.loop().add_timer(deadline_after(std::chrono::milliseconds(10)), [this] { hand_over(); });
  }

  // ---- on the front end's thread
  template <class Done>
  void read_until(const EventSink& sink, Done is_done, attach::EvalWithModules cell = {}) {
    on_loop([&] {
      const std::lock_guard lock(mutex_);
      is_face_reading_ = true;
    });
    io_.post([this, cell = std::move(cell)]() mutable {
      client_.set_in_cell(true);
      terminal_->send_size();
      if (cell.number > 0) client_.eval(std::move(cell));
      if (is_interrupted_) client_.interrupt();
    });
    while (!is_done() && !ended_.exits) {
      std::unique_lock lock(mutex_);
      changed_.wait(lock, [this] { return !items_.empty() || goodbye_; });
      if (items_.empty()) {
        ended_ = {cells_, static_cast<std::uint8_t>(Outcome::failed), {}, true, 1};
        const std::string text = "error: " + location() + ": " + goodbye_.value_or("") + "\n";
        lock.unlock();
        sink({.kind = Event::Kind::error, .text = text, .ok = false});
        return sink({.kind = Event::Kind::done, .ok = false});
      }
      Item item = std::move(items_.front());
      items_.pop_front();
      const bool is_last = items_.empty();
      lock.unlock();
      show(item, sink);
      if (is_last || monotonic_ns() >= acknowledged_ns_ + acknowledge_every_ns) acknowledge(sink);
    }
    acknowledge(sink);
  }

  void read_between_cells() {
    on_loop([this] {
      client_.set_in_cell(false);
      terminal_->lend(false);
      std::unique_lock lock(mutex_);
      is_face_reading_ = ended_.exits;
      lock.unlock();
      hand_over();
    });
  }

  // ---- on whichever of the two reads
  void show(Item& item, const EventSink& sink) {
    if (auto* own = std::get_if<Event>(&item)) return show_event(std::move(*own), sink);
    if (const auto* call = std::get_if<attach::DriverCall>(&item)) return on_loop([&] { client_.serve(*call); });
    if (const auto* ended = std::get_if<attach::CellEnded>(&item)) return end_cell(*ended, sink);
    if (const auto* jump = std::get_if<Jump>(&item)) {
      shown_ = jump->number;
      return;
    }
    const auto entry = codec::decode<attach::Entry>(std::get<std::string>(item)).value_or(attach::Said{});
    ++shown_;
    if (const auto* said = std::get_if<attach::Said>(&entry)) return show_said(*said, sink);
    if (const auto* ended = std::get_if<attach::CellEnded>(&entry)) return end_cell(*ended, sink);
    if (const auto* output = std::get_if<attach::TerminalOutput>(&entry); output && !io_.is_current()) {
      sink({.kind = Event::Kind::pause});
      is_terminal_lent_ = output->is_lent;
      on_loop([&] {
        client_.set_terminal_lent(output->is_lent);
        terminal_->show(*output);
      });
    }
  }

  void end_cell(const attach::CellEnded& ended, const EventSink& sink) {
    if (io_.is_current() || ended.number <= last_done_) return;
    ended_ = ended;
    if (!durable_) return;
    last_done_ = ended.number;
    show_event({.kind = Event::Kind::done, .ok = static_cast<Outcome>(ended.outcome) == Outcome::ok}, sink);
  }

  void show_said(const attach::Said& said, const EventSink& sink) try {
    constexpr std::size_t long_bytes = std::size_t{64} << 10;
    const CancelScope cancels(said.event.size() > long_bytes && !io_.is_current() ? this : nullptr);
    auto event = attach::decode_event(said.event);
    show_event(event ? std::move(*event) : note("an event is unreadable"), sink);
  } catch (const Cancelled&) {
    was_cut_short_ = true;
  } catch (const std::bad_alloc&) {
    sink(note("there is not enough memory here to show a value"));
  }

  void show_event(Event event, const EventSink& sink) {
    using Kind = Event::Kind;
    if (event.kind == Kind::progress && (is_terminal_lent_ || client_.reads_terminal())) return;
    if (event.kind != Kind::progress) needs_flush_ = event.kind != Kind::done && event.kind != Kind::pause;
    if (!own_cells_.contains(event.cell)) event.cell = last_cell_;
    sink(std::move(event));
  }

  void acknowledge(const EventSink& sink) {
    if (std::exchange(needs_flush_, false)) sink({.kind = Event::Kind::pause});
    acknowledged_ns_ = monotonic_ns();
    if (std::exchange(acknowledged_, shown_) != shown_) io_.post([this, next = shown_] { client_.heard(next); });
  }

  const std::string name_;
  Guarded<std::string> agent_;
  const SessionOptions options_;
  IoThread io_;  // outlives the node, whose drivers post their last answers to it
  const std::shared_ptr<Node> node_;
  SessionClient client_;
  std::unique_ptr<FaceTerminal> terminal_;
  EventLoop::TimerId backlog_timer_;
  const Fd interrupts_{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::atomic<bool> is_interrupted_{false};
  std::atomic<SteadyTime> sent_ctrl_c_{};

  std::mutex mutex_;  // guards:
  std::condition_variable changed_;
  std::deque<Item> items_;
  bool is_face_reading_ = true;  // else the loop does
  attach::Welcome welcome_;
  std::optional<attach::Durable> durable_;  // It does not change after the Welcome.
  std::uint64_t received_ = 0;
  std::optional<std::string> goodbye_;
  attach::QueryAnswer answer_;
  std::uint64_t last_query_ = 0;

  std::uint64_t shown_ = 0, acknowledged_ = 0, acknowledged_ns_ = 0, cells_ = 0, last_done_ = 0;
  attach::CellEnded ended_;
  std::set<std::string> own_cells_;
  std::string last_cell_;
  bool has_caught_up_ = false, needs_flush_ = false, was_cut_short_ = false, is_terminal_lent_ = false;
};

SessionRequest request_for(const std::string& name, const NodeOptions& node, std::span<const Address> agents,
                           const SessionOptions& options) {
  const char* terminal_type = std::getenv("TERM");
  return {.name = name,
          .is_interactive = !name.empty() || options.interactive,
          .hears_between_cells = !name.empty() || options.between_cells,
          .has_terminal = !name.empty() || TerminalLoan::is_possible(),
          .terminal_type = terminal_type ? terminal_type : "",
          .connect = list_of(agents),
          .place = node.place,
          .processors = static_cast<std::uint16_t>(node.processors),
          .fibrils_max = node.fibrils_max,
          .memory_bytes_max = node.memory_bytes_max,
          .trace = node.trace,
          .store_directory = node.store_directory,
          .uses_shared_store = node.uses_shared_store,
          .reads_stale = node.reads_stale,
          .is_durable = node.is_durable,
          .fetches_on_agents = node.fetches_on_agents};
}

}  // namespace

std::expected<std::unique_ptr<Session>, std::string> attach_session(NodeOptions node_options, const std::string& name,
                                                                    SessionOptions options) {
  const std::vector<Address> named = parse_addresses(node_options.connect).value_or(std::vector<Address>());
  const Address first = named.empty() ? Address{} : named[0];
  // The session computes on the other agents. `local` stands for several, so the session needs it too.
  const SessionRequest request =
      request_for(name, node_options, std::span(named).subspan(first == Address{} ? 0 : 1), options);
  auto node = make_node({.connect = list_of({&first, 1}),
                         .make_driver = std::move(node_options.make_driver),
                         .tell = std::move(node_options.tell)});
  const std::vector<std::string> problems = node->constellation()->await_agents(std::chrono::milliseconds(0));
  const std::vector<AgentInfo> agents = node->constellation()->agents();
  if (agents.empty() || !agents[0].is_requested || agents[0].status.state == WorkerStatus::State::unreachable)
    return std::unexpected(problems.empty() ? "that agent is not a member any more: see `m31d status`" : problems[0]);
  const bool uses_prompt = options.interactive;
  auto session = std::make_unique<RemoteSession>(std::move(node), agents[0].status.name, request, std::move(options));
  if (const auto connected = session->connect(); !connected) return std::unexpected(connected.error());
  session->announce_durability(request.is_durable, uses_prompt);
  return session;
}

}  // namespace m31::runtime
