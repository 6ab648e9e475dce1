#include "runtime/shared_store/replica/shards/held_shard.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <new>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/shared_store/replica/disk/durable_files.h"
#include "runtime/shared_store/replica/shards/shard_answers.h"

namespace m31::runtime::replication {
namespace {

using CopyHealth = CopyReport::Health;

// A commit costs two syncs, and rewrites each page that it touches, so rows are collected while nobody waits for them.
// But a look-up has to read all rows that the copy lacks, so there are never many.
constexpr std::uint64_t applies_after_ns = 400 * millisecond_ns;
constexpr std::size_t applies_at_rows = 64, applies_at_bytes = 4 << 20, applied_at_once_bytes = 16 << 20;
constexpr std::uint64_t rows_patience_ns = 3 * second_ns, shard_retry_ns = 2 * second_ns;
constexpr std::uint64_t closes_after_ns = 60 * second_ns, between_tendings_ns = 2 * second_ns;
constexpr std::uint64_t compacts_when_idle_ns = 3 * second_ns, between_compactions_ns = 10 * second_ns;
constexpr std::uint64_t worth_compacting_bytes = 256 << 10;

bool may_pass(const store::Error& error) {
  return error.code == store::ErrorCode::full || error.code == store::ErrorCode::io ||
         error.code == store::ErrorCode::no_memory || error.code == store::ErrorCode::not_writable;
}

// Writes to a file without a name would be reported as synced, and lost.
store::Result<void> check_presence(const std::string& path) {
  if (::access((path + "/data.mdb").c_str(), F_OK) == 0) return {};
  return std::unexpected(store::Error{store::ErrorCode::damaged, "its file has vanished"});
}

store::Result<void> write_compact_copy(ShardStore& shard, const std::string& path) {
  const auto txn = shard.read();
  if (!txn) return std::unexpected(txn.error());
  // One sync of a whole large file would stall the log's own, so each write is synced.
  const Fd file(::open(path.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_DSYNC | O_CLOEXEC, 0600));
  if (file.is_open() && shard.environment().copy_to(file.get()) == 0) return {};
  auto error = file_error("write", path);
  ::unlink(path.c_str());
  return error;
}

}  // namespace

HeldShard::HeldShard(const Parts& parts, ShardFolder::Place place, bool is_suspect, std::string former_path)
    : parts_(parts),
      place_(place),
      former_path_(std::move(former_path)),
      jobs_(parts.host),
      report_{place.shard, place.name, CopyHealth::opening},
      used_ns_(parts.host.now_ns()) {
  if (is_suspect) stop({store::ErrorCode::damaged, "an earlier process may have crashed on its files"});
  advance();
}

HeldShard::~HeldShard() {
  for (const Asked& asked : asked_) parts_.tickets.fail(asked.ticket, {store::ErrorCode::stale, "the copy has moved"});
}

bool HeldShard::retire() {
  is_retired_ = true;
  return !is_busy_ && look_ups_ == 0;
}

void HeldShard::take(std::vector<std::string> rows, bool is_urgent) {
  if (!report_.is_readable()) return;
  if (received_.empty()) received_ns_ = parts_.host.now_ns();
  for (std::string& bytes : rows) {
    const auto row = QueueRow::parse(bytes);
    if (!row || row->previous != report_.received) continue;
    report_.received = row->end;
    received_bytes_ += bytes.size();
    received_.push_back({std::move(bytes), row->end.stamp});
  }
  is_urgent_ |= is_urgent && !received_.empty();
  advance();
}

void HeldShard::ask(Ticket ticket, const AskShard& question) {
  auto ask = codec::decode<ShardAsk>(question.ask);
  if (!ask) return parts_.tickets.fail(ticket, {store::ErrorCode::bad_record, "a holder was asked something unknown"});
  used_ns_ = parts_.host.now_ns();
  asked_.push_back({ticket, question.stamp, used_ns_, question.is_exact, std::move(*ask)});
  advance();
}

void HeldShard::tick(const Room& room, bool has_too_many_open) {
  room_ = room;
  const std::uint64_t now_ns = parts_.host.now_ns();
  std::erase_if(asked_, [&](Asked& asked) {
    if (is_busy_) asked.since_ns = now_ns;
    if (now_ns < asked.since_ns + rows_patience_ns) return false;
    parts_.tickets.fail(asked.ticket, {store::ErrorCode::unavailable, "its copy has not caught up"});
    return true;
  });
  advance();
  const bool is_idle = !is_busy_ && look_ups_ == 0 && received_.empty() && asked_.empty() && !has_compacted_;
  if (is_idle && now_ns >= used_ns_ + (has_too_many_open ? second_ns : closes_after_ns)) store_.reset();
}

void HeldShard::advance() {
  if (is_retired_) return;
  if (failure_) {
    for (const Asked& asked : std::exchange(asked_, {})) parts_.tickets.fail(asked.ticket, *failure_);
    return;
  }
  if (has_compacted_) return look_ups_ == 0 && !is_busy_ ? install_compacted() : void();
  if (store_) answer_ready();
  const std::uint64_t now_ns = parts_.host.now_ns();
  if (is_busy_ || now_ns < retries_ns_) return;
  const bool applies = is_apply_due(), tends = needs_tending_ && now_ns >= tends_ns_;
  if (!store_) {
    if (applies || tends || !asked_.empty() || report_.health == CopyHealth::opening || is_worth_compacting()) open();
  } else if (applies) {
    apply();
  } else if (tends) {
    tend_index();
  } else if (is_worth_compacting()) {
    compact();
  }
}

void HeldShard::answer_ready() {
  for (auto next = asked_.begin(); next != asked_.end();) {
    const auto at = next++;
    if (at->stamp > report_.synced.stamp || (is_busy_ && !std::holds_alternative<asks::LookUp>(at->ask))) continue;
    if (at->is_exact && at->stamp != report_.synced.stamp)
      parts_.tickets.fail(at->ticket, {store::ErrorCode::stale, "its copy has gone past that moment"});
    else
      answer(std::move(*at));
    asked_.erase(at);
  }
}

void HeldShard::answer(Asked asked) {
  const auto* const opening = std::get_if<asks::OpenView>(&asked.ask);
  const std::optional<asks::OpenView> view = opening ? std::optional(*opening) : std::nullopt;
  const bool is_look_up = std::holds_alternative<asks::LookUp>(asked.ask);
  is_look_up ? void(++look_ups_) : void(is_busy_ = true);
  struct Answered {
    store::Result<std::string> bytes;
    std::shared_ptr<store::lmdb::Transaction> viewed;
    bool is_index_behind = false;
  };
  auto work = [shard = store_, space = place_.shard.space, ask = std::move(asked.ask), view, is_look_up]() mutable {
    const std::shared_ptr<ShardStore> own = std::move(shard);
    Answered answered{answer_ask(*own, space, ask), nullptr, !is_look_up && own->store().is_behind()};
    if (!view || !answered.bytes) return answered;
    if (auto txn = own->read())
      answered.viewed = std::make_shared<store::lmdb::Transaction>(std::move(*txn));
    else
      answered.bytes = std::unexpected(txn.error());
    return answered;
  };
  jobs_.run(is_look_up ? Host::Thread::blocks : Host::Thread::shards, std::move(work),
            [this, ticket = asked.ticket, view, is_look_up](Answered answered) {
              is_look_up ? void(--look_ups_) : void(is_busy_ = false);
              if (answered.viewed)
                parts_.views.add(view->view, std::move(answered.viewed),
                                 view->is_for_backup ? RowViews::Rows::of_shard_for_backup : RowViews::Rows::all);
              if (answered.is_index_behind) needs_tending_ = true, tends_ns_ = 0;
              end_answer(ticket, std::move(answered.bytes));
            });
}

// The other records of a damaged copy stay readable until it has been replaced.
void HeldShard::end_answer(Ticket ticket, store::Result<std::string> answer) {
  if (!answer && answer.error().code == store::ErrorCode::damaged && report_.health == CopyHealth::sound) {
    parts_.host.log("a copy of a shard is damaged: " + answer.error().message);
    report_.health = CopyHealth::damaged;
  }
  answer ? parts_.tickets.answer_at_length(ticket, std::move(*answer)) : parts_.tickets.fail(ticket, answer.error());
  advance();
}

void HeldShard::stop(const store::Error& why) {
  parts_.host.log(fmt::format("the copy in {} is given up: {}", parts_.folder.path_of(place_), why.message));
  failure_ = store::Error{store::ErrorCode::damaged, why.message};
  report_.health = CopyHealth::stopped;
  received_.clear();
  store_.reset();
}

void HeldShard::update(const store::Result<CopyReport>& now) {
  if (!now && !may_pass(now.error())) return stop(now.error());
  if (!now) {
    if (report_.health == CopyHealth::sound) parts_.host.log("a copy of a shard has to wait: " + now.error().message);
    if (report_.health == CopyHealth::sound) report_.health = CopyHealth::full;
    retries_ns_ = parts_.host.now_ns() + shard_retry_ns;
    return;
  }
  const CopyReport before = std::exchange(report_, *now);
  report_.name = before.name;
  if (before.health == CopyHealth::damaged) report_.health = before.health;
  for (; !received_.empty() && received_.front().stamp <= report_.synced.stamp; received_.pop_front())
    received_bytes_ -= received_.front().bytes.size();
  if (!received_.empty()) report_.received = before.received;
}

// A job lets go of the store before it reports, so that `install_compacted` can tell that nobody else has it open.
template <class Work>
void HeldShard::work_on_store(Work work) {
  is_busy_ = true;
  auto job = [shard = store_, work = std::move(work)]() mutable -> store::Result<CopyReport> {
    const std::shared_ptr<ShardStore> own = std::move(shard);
    try {
      return work(*own).and_then([&] { return own->report(); });
    } catch (const std::bad_alloc&) {
      return std::unexpected(store::Error{store::ErrorCode::no_memory, "there is not enough memory"});
    }
  };
  jobs_.run(Host::Thread::shards, std::move(job), [this](const store::Result<CopyReport>& now) {
    is_busy_ = false;
    update(now);
    advance();
  });
}

void HeldShard::open() {
  is_busy_ = true;
  using Opened = std::pair<std::shared_ptr<ShardStore>, store::Result<CopyReport>>;
  auto work = [folder = parts_.folder, place = place_, former = std::exchange(former_path_, {})]() -> Opened {
    const std::string path = folder.path_of(place);
    if (auto moved = former.empty() ? store::Result<void>() : folder.install(former, place); !moved)
      return {nullptr, std::unexpected(moved.error())};
    if (auto present = check_presence(path); !present) return {nullptr, std::unexpected(present.error())};
    ::unlink((path + "/compacted.mdb").c_str());
    const auto environment = store::open_environment(path, {});
    if (!environment) return {nullptr, std::unexpected(environment.error())};
    const auto shard = std::make_shared<ShardStore>(*environment, place.shard);
    return {shard, shard->report()};
  };
  jobs_.run(Host::Thread::shards, std::move(work), [this](Opened opened) {
    is_busy_ = false;
    used_ns_ = parts_.host.now_ns();
    const bool has_gone_back = opened.second && opened.second->synced.stamp < report_.synced.stamp;
    if (has_gone_back) received_.clear(), received_bytes_ = 0;
    if (opened.second) store_ = std::move(opened.first);
    update(opened.second);
    advance();
  });
}

bool HeldShard::is_apply_due() const {
  if (received_.empty()) return false;
  const auto waits = [&](const Asked& asked) { return asked.stamp > report_.synced.stamp; };
  return is_urgent_ || report_.synced.stamp == 0 || received_.size() >= applies_at_rows ||
         received_bytes_ >= applies_at_bytes || parts_.host.now_ns() >= received_ns_ + applies_after_ns ||
         std::ranges::any_of(asked_, waits);
}

// The rows stay in `received_` until they are synced, because a full disk may take them later.
void HeldShard::apply() {
  std::vector<std::string> rows;
  for (std::size_t bytes = 0; const Received& row : received_) {
    rows.push_back(row.bytes);
    bytes += row.bytes.size();
    if (bytes >= applied_at_once_bytes) break;
  }
  is_urgent_ = rows.size() < received_.size();
  received_ns_ = applied_ns_ = used_ns_ = parts_.host.now_ns();
  needs_tending_ |= wants_index_ || report_.has_index;
  work_on_store([rows = std::move(rows), path = parts_.folder.path_of(place_)](ShardStore& shard) {
    return check_presence(path).and_then([&] { return shard.apply(rows); });
  });
}

// As in a replica, the index leaves a quarter of the room to writes.
void HeldShard::tend_index() {
  is_busy_ = true;
  const std::uint64_t bytes_max = report_.used_bytes + room_.within_limit_bytes / 4 * 3;
  auto work = [shard = store_, space = place_.shard.space, wants = wants_index_, bytes_max]() mutable {
    const std::shared_ptr<ShardStore> own = std::move(shard);
    store::LmdbStore& opened = own->store();
    opened.limit_index(bytes_max);
    if (wants) opened.want_index(space);
    opened.catch_up();
    const bool has_more = opened.sweep().value_or(false) || opened.is_behind();
    return std::pair(has_more, own->report());
  };
  jobs_.run(Host::Thread::shards, std::move(work), [this](const std::pair<bool, store::Result<CopyReport>>& tended) {
    is_busy_ = false;
    needs_tending_ = tended.first;
    tends_ns_ = tended.first ? 0 : parts_.host.now_ns() + between_tendings_ns;
    update(tended.second);
    advance();
  });
}

// Queries wait for a compaction, so it is only done when the member needs the room.
bool HeldShard::is_worth_compacting() const {
  const std::uint64_t live_bytes = report_.used_bytes - report_.reusable_bytes, now_ns = parts_.host.now_ns();
  return report_.health == CopyHealth::sound && received_.empty() && room_.on_disk_bytes > 2 * live_bytes &&
         now_ns >= std::max(compacts_ns_, applied_ns_ + compacts_when_idle_ns) &&
         report_.reusable_bytes >= std::max({worth_compacting_bytes, live_bytes / 4, room_.within_limit_bytes / 16});
}

void HeldShard::compact() {
  is_busy_ = true;
  auto work = [shard = store_, path = parts_.folder.path_of(place_) + "/compacted.mdb"]() mutable {
    return write_compact_copy(*std::shared_ptr(std::move(shard)), path);
  };
  jobs_.run(Host::Thread::shards, std::move(work), [this](const store::Result<void>& written) {
    is_busy_ = false;
    has_compacted_ = written.has_value();
    compacts_ns_ = parts_.host.now_ns() + between_compactions_ns;
    advance();
  });
}

// The copy is left as it is if a view still has it open.
void HeldShard::install_compacted() {
  is_busy_ = true;
  auto work = [shard = std::move(store_), path = parts_.folder.path_of(place_)]() mutable -> store::Result<void> {
    const std::weak_ptr<store::lmdb::Environment> environment = shard->environment().weak_from_this();
    shard.reset();
    if (!environment.expired()) return {};
    ::unlink((path + "/lock.mdb").c_str());
    return rename_durably(path + "/compacted.mdb", path + "/data.mdb");
  };
  jobs_.run(Host::Thread::shards, std::move(work), [this](const store::Result<void>&) {
    is_busy_ = has_compacted_ = false;
    if (!is_retired_) open();
  });
}

}  // namespace m31::runtime::replication
