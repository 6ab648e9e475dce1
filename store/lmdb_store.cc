#include "store/lmdb_store.h"

#include <sys/stat.h>
#include <sys/vfs.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>

#include "store/history/authors.h"
#include "store/lmdb/commit_signal.h"
#include "store/history/dropped_values.h"
#include "store/history/expiry.h"
#include "store/history/watch_feed_reader.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"
#include "store/history/history.h"
#include "store/records/index.h"
#include "store/records/labels.h"
#include "store/records/preview.h"
#include "store/result.h"
#include "store/records/search.h"
#include "store/records/space_changes.h"
#include "store/records/tokens.h"
#include "store/sessions/service_rows.h"
#include "store/sessions/session_rows.h"

namespace m31::store {
namespace {

constexpr std::size_t commands_max = 1'000'000;  // of one transaction

std::uint64_t bytes_of_databases(const lmdb::Transaction& txn) {
  std::uint64_t bytes = 0;
  for (unsigned i = 0; i < lmdb::database_count; ++i) bytes += txn.used_bytes(static_cast<Database>(i));
  return bytes;
}

}  // namespace

int make_directory(const std::string& path) {
  for (std::size_t slash = path.find('/', 1);; slash = path.find('/', slash + 1)) {
    std::string part = path.substr(0, slash);
    if (mkdir(part.c_str(), 0700) != 0 && errno != EEXIST) {
      struct stat status;   // a parent that exists may refuse mkdir with EACCES or EROFS
      int code = errno;
      if (stat(part.c_str(), &status) != 0 || !S_ISDIR(status.st_mode)) return code;
    }
    if (slash == std::string::npos) break;
  }
  struct stat status;
  if (stat(path.c_str(), &status) != 0) return errno;
  return S_ISDIR(status.st_mode) ? 0 : ENOTDIR;
}

bool is_network_file_system(std::uint64_t magic) {
  constexpr std::uint64_t known[] = {
      0x6969 /* NFS */, 0x517b /* SMB */, 0xff534d42 /* CIFS */, 0xfe534d42 /* SMB2 */, 0x5346414f /* AFS */, 0x6b414653 /* kAFS */,
      0x00c36400 /* Ceph */, 0x73757245 /* Coda */, 0x564c /* NCP */, 0x0bd00bd0 /* Lustre */, 0x47504653 /* GPFS */};
  return std::find(std::begin(known), std::end(known), magic) != std::end(known);
}

Result<std::unique_ptr<Store>> Store::open(const std::string& directory) { return open_lmdb_store(directory, {}); }

Result<std::shared_ptr<lmdb::Environment>> open_environment(const std::string& directory, const OpenOptions& options) {
  if (directory.empty()) return std::unexpected(Error{ErrorCode::cannot_open, "cannot open a store: no directory is named"});
  if (int code = make_directory(directory)) {
    if (code == ENOTDIR || code == ELOOP || code == ENAMETOOLONG || code == EEXIST || code == ENOENT)
      return std::unexpected(Error{ErrorCode::cannot_open, "cannot make a store in " + directory + ": " + std::strerror(code)});
    return std::unexpected(lmdb::error_of(code, "cannot make", directory));
  }
  struct statfs file_system;
  if (statfs(directory.c_str(), &file_system) == 0 &&
      is_network_file_system(static_cast<std::uint32_t>(file_system.f_type)))
    return std::unexpected(Error{ErrorCode::network_file_system,
                                 "the store in " + directory + " would be on a network file system, where processes do not see each other's locks; choose a local directory"});
  auto environment = lmdb::Environment::open(directory, options.map_bytes);
  if (!environment) return std::unexpected(environment.error());
  std::uint64_t format = 0;
  {
    auto txn = (*environment)->read();
    if (!txn) return std::unexpected(txn.error());
    Tables tables(*txn);
    format = format_of(tables);
    if (format >= store_format || tables.failure()) return tables.checked(std::move(environment));
  }
  const auto formatted = lmdb::write_whole(**environment, [](lmdb::Transaction& txn) {
    Tables tables(txn);
    raise_format(tables);
    return tables.code();
  });
  // A store of format 1 can still be read if it is write-protected, or if its disk is full.
  if (!formatted && format == 0) return std::unexpected(formatted.error());
  return environment;
}

Result<std::unique_ptr<Store>> open_lmdb_store(const std::string& directory, const OpenOptions& options) {
  auto environment = open_environment(directory, options);
  if (!environment) return std::unexpected(environment.error());
  return std::make_unique<LmdbStore>(std::move(*environment), options.index);
}

template <class T, class Body>
Result<T> LmdbStore::reading(Body body) {
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  if (txn->number() != state_read_) {
    state_read_ = 0;
    run_counts_.clear();
    if (auto refreshed = catalogue_.refresh(*txn); !refreshed) return std::unexpected(refreshed.error());
    state_read_ = txn->number();
  }
  Tables tables(*txn);
  Result<T> result = body(tables);
  if (tables.failure()) result = std::unexpected(*tables.failure());
  return result;
}

template <class T, class Body>
Result<T> LmdbStore::reading(std::uint32_t space, const View& view, Body body) {
  return reading<T>([&](Tables& tables) -> Result<T> {
    const KnownSpace* const known = catalogue_.find(space);
    if (!known) return std::unexpected(no_such_space(space));
    if (known->is_spread) return std::unexpected(spread_elsewhere(*known));
    std::optional<ViewReader> reader;
    if (!view.is_present()) {
      const auto opened = ViewReader::open(tables, *known, view);
      if (!opened) return std::unexpected(opened.error());
      reader = *opened;
    }
    return body(tables, *known, reader ? &*reader : nullptr);
  });
}

Result<std::vector<Space>> LmdbStore::spaces() {
  return reading<std::vector<Space>>([&](Tables&) {
    std::vector<Space> all;
    for (const auto& each : catalogue_.slots()) all.push_back(each->space);
    return all;
  });
}

Result<Space> LmdbStore::add_space(const Space& wanted, const GivenOptions& options) {
  AddSpace asked{wanted, options};
  if (wanted.name.empty()) asked.space.name = wanted.key.name;
  asked.space.options = options.over({});
  if (std::string fault = fault_of(asked.space); !fault.empty())
    return std::unexpected(Error{ErrorCode::bad_record, "space " + asked.space.name + ": " + fault});
  for (;;) {   // A space that exists needs no write, so its script also runs on a store that is read-only.
    auto found = reading<std::optional<Result<Space>>>([&](Tables&) { return existing_space(catalogue_, asked); });
    if (!found) return std::unexpected(found.error());
    if (*found) return std::move(**found);
    if (const auto added = change(asked); !added) return std::unexpected(added.error());
  }
}

Result<SpaceOptions> LmdbStore::defaults() { return reading<SpaceOptions>(read_defaults); }

Result<Outcome> LmdbStore::change(Change change) {
  // Checkpoints are as frequent as other writes, so they use the catalogue that has been read.
  if (std::holds_alternative<CommitCheckpoint>(change)) {
    state_read_ = 0;
    return machine_.commit(*environment_, {wall_clock_ns(), with_authors(std::move(change))}).transform([](std::vector<Outcome> all) { return std::move(all.back()); });
  }
  // Scripts repeat these at each run, also where they may only read.
  const auto is_made = reading<bool>([&](Tables& tables) {
    if (const auto* const branch = std::get_if<AddBranch>(&change)) return find_branch(tables, branch->name).has_value();
    const auto* const alteration = std::get_if<AlterSpace>(&change);
    return alteration && altered_space(catalogue_, *alteration, 0).transform([](const auto& space) { return !space; }).value_or(false);
  });
  if (is_made.value_or(false)) return {};
  return commit_changes(*environment_, {std::move(change)});
}

std::vector<Result<BatchResult>> LmdbStore::apply_some(std::span<const Batch> batches) {
  Result<void> done = reading<void>([](Tables&) { return Result<void>(); });
  const std::vector<Verdict>& refusals = machine_.prepare_writes(batches);
  const auto hold_session = [&](const Token& token) {
    if (done && is_named(token) && !environment_->is_read_only())
      if (int code = environment_->process_locks().hold_session(token.incarnation_high, token.incarnation_low))
        done = std::unexpected(lmdb::error_of(code, "cannot write to", environment_->directory()));
  };
  for (const Batch& batch : batches) {
    hold_session(batch.token);
    std::ranges::for_each(batch.other_tokens, hold_session);
  }
  if (done && !std::ranges::all_of(refusals, &Verdict::has_value)) {
    state_read_ = 0;
    auto outcomes = machine_.commit(*environment_, {wall_clock_ns(), with_authors(Writes{batches})});
    if (outcomes) return std::move(outcomes->back().batches);
    done = std::unexpected(outcomes.error());
  }
  std::vector<Result<BatchResult>> results;
  for (const Verdict& refusal : refusals) results.push_back(done ? *refusal : std::unexpected(done.error()));
  return results;
}

std::vector<Result<BatchResult>> LmdbStore::apply(const std::vector<Batch>& batches) {
  std::vector<Result<BatchResult>> results;
  for (std::size_t from = 0, to = 0; from < batches.size(); from = to) {
    for (std::size_t size = 0; to < batches.size() && (to == from || size + batches[to].commands.size() <= commands_max); ++to)
      size += batches[to].commands.size();
    std::ranges::move(apply_some(std::span(batches).subspan(from, to - from)), std::back_inserter(results));
  }
  for (std::size_t i = 0; i < batches.size(); ++i) {
    if (!batches[i].wants_last || !results[i] || !results[i]->applied_before || batches[i].commands.empty()) continue;
    auto now = get(batches[i].commands.back().space, batches[i].commands.back().key, {.branch = batches[i].branch});
    if (now)
      results[i]->last = std::move(*now);
    else
      results[i] = std::unexpected(now.error());
  }
  return results;
}

Result<std::optional<Record>> LmdbStore::get(std::uint32_t space, const data::Datum& key, const View& view) {
  return reading<std::optional<Record>>(space, view, [&](Tables& tables, const KnownSpace& known, const ViewReader* reader) {
    return get_record(tables.txn(), known, key, reader);
  });
}

Result<Preview> LmdbStore::preview(std::uint32_t space, const data::Datum& key, const std::vector<const Command*>& commands, const View& view) {
  return reading<Preview>(space, view, [&](Tables& tables, const KnownSpace& known, const ViewReader* reader) {
    return preview_commands(tables, known, key, commands, reader);
  });
}

Result<void> LmdbStore::write_index(const std::function<void(Tables&)>& body) {
  state_read_ = 0;
  return lmdb::write_whole(*environment_, [&](lmdb::Transaction& txn) {
    Tables tables(txn);
    if (!catalogue_.refresh(txn)) return ECANCELED;
    body(tables);
    return tables.code() ? tables.code() : tables.failure() ? ECANCELED : 0;
  });
}

bool LmdbStore::may_have_room_for_slice(Tables& tables, std::uint32_t space) const {
  const auto refused = refused_bytes_.find(space);
  return refused == refused_bytes_.end() || bytes_of_databases(tables.txn()) + refused->second <= store_bytes_max_;
}

void LmdbStore::write_slice(std::uint32_t space) {
  // LMDB's lock is not fair: who takes it again at once is quicker than who was woken.
  if (catching_up_.contains(space)) std::this_thread::sleep_for(std::chrono::milliseconds(1));
  std::string next;
  bool has_more = false;
  const auto written = write_index([&](Tables& tables) {
    next = catching_up_[space];
    const std::uint64_t before_bytes = bytes_of_databases(tables.txn());
    has_more = catalogue_.find(space) && index_step(tables, *catalogue_.find(space), limits_, next);
    refused_bytes_.erase(space);
    const std::uint64_t after_bytes = tables.failure() ? 0 : bytes_of_databases(tables.txn());
    if (after_bytes <= std::max(before_bytes, store_bytes_max_)) return;
    refused_bytes_[space] = after_bytes - before_bytes;
    tables.fail({ErrorCode::full, "there is no room for the index"});
  });
  // Where nothing can be written (a full disk), searches are slower and as right.
  if (written && has_more) catching_up_[space] = next;
  else catching_up_.erase(space);
}

Result<std::vector<std::uint32_t>> LmdbStore::indexed_spaces() {
  return reading<std::vector<std::uint32_t>>([&](Tables& tables) {
    std::vector<std::uint32_t> ids;
    for (const auto& known : catalogue_.spaces()) {
      std::string prefix;
      append_u32(known->space.id, prefix);
      if (tables.has_any(Database::index, prefix) && count_behind(tables.txn(), *known, behind_max_ + 1) <= behind_max_)
        ids.push_back(known->space.id);
    }
    return ids;
  });
}

void LmdbStore::want_index(std::uint32_t space) {
  const auto has_work = reading<bool>(space, {}, [&](Tables& tables, const KnownSpace& known, const ViewReader*) {
    return may_have_room_for_slice(tables, space) &&
           (run_count(tables, known) > 0 || count_behind(tables.txn(), known, behind_max_ + 1) > behind_max_);
  });
  if (has_work.value_or(false)) catching_up_.try_emplace(space);
}

void LmdbStore::catch_up() {
  if (is_behind()) write_slice(catching_up_.begin()->first);
}

template <class T, class Body>
Result<T> LmdbStore::searched(std::uint32_t space, const std::vector<Condition>& conditions, const View& view, bool may_catch_up, Body body) {
  bool catches_up = false;
  Result<T> result = reading<T>(space, view, [&](Tables& tables, const KnownSpace& known, const ViewReader* reader) -> Result<T> {
    if (auto fits = predicate_.assign(known, conditions); !fits) return std::unexpected(fits.error());
    if (reader || !predicate_.can_use_index()) return body(Search(tables.txn(), known, predicate_, 0, reader));
    const auto [runs, is_new] = run_counts_.try_emplace(space);
    if (is_new) runs->second = run_count(tables, known);
    const std::size_t few = std::min(behind_max_, limits_.slice_records);
    // Runs that this process is working on are merged while it is idle.
    catches_up = may_catch_up && may_have_room_for_slice(tables, space) &&
                 (count_behind(tables.txn(), known, few + 1) > few || (runs->second > 0 && !catching_up_.contains(space)));
    return catches_up ? Result<T>() : body(Search(tables.txn(), known, predicate_, runs->second));
  });
  if (!catches_up) return result;
  // One slice for each search: so the index gets written also where no process lives long enough to be idle.
  if (!environment_->is_read_only()) write_slice(space);
  return searched<T>(space, conditions, view, false, body);
}

Result<Records> LmdbStore::search(std::uint32_t space, const std::vector<Condition>& conditions, std::size_t records_max, const View& view) {
  return searched<Records>(space, conditions, view, true, [&](Search search) { return search.records(records_max); });
}

Result<Page> LmdbStore::page(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from, const View& view) {
  return short_page(space, conditions, from, view, {});
}

Result<Page> LmdbStore::short_page(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from, const View& view, PageSize size) {
  return searched<Page>(space, conditions, view, from.empty(), [&](Search search) { return search.page(from, size); });
}

Result<SearchFigures> LmdbStore::figures(std::uint32_t space, const std::vector<Condition>& conditions, Reading reading, const View& view) {
  return searched<SearchFigures>(space, conditions, view, true, [&](Search search) { return search.figures(reading); });
}

Result<std::uint64_t> LmdbStore::count(std::uint32_t space, const std::vector<Condition>& conditions, const View& view) {
  return searched<std::uint64_t>(space, conditions, view, true, [&](Search search) { return search.count(); });
}

Result<std::string> LmdbStore::explain(std::uint32_t space, const std::vector<Condition>& conditions, Reading reading, const View& view) {
  return searched<std::string>(space, conditions, view, true, [&](Search search) { return search.explain(reading); });
}

Result<Versions> LmdbStore::history(std::uint32_t space, const data::Datum& key, const std::string& from, const View& view) {
  return reading<Versions>(space, {}, [&](Tables& tables, const KnownSpace& known, const ViewReader*) -> Result<Versions> {
    if (auto fault = fault_of_key(known, key)) return std::unexpected(std::move(*fault));
    return read_history(tables, known, key, from, view);
  });
}

Result<std::vector<Author>> LmdbStore::authors(const KeyInView& record, const std::vector<std::uint64_t>& stamps) {
  return reading<std::vector<Author>>(record.space, {}, [&](Tables& tables, const KnownSpace& known, const ViewReader*) -> Result<std::vector<Author>> {
    if (auto fault = fault_of_key(known, record.key)) return std::unexpected(std::move(*fault));
    return read_authors(tables, known, record, stamps);
  });
}

Result<std::vector<std::vector<Label>>> LmdbStore::dropped_values(const std::vector<KeyInView>& records) {
  return reading<std::vector<std::vector<Label>>>([&](Tables& tables) { return read_dropped_values(tables, catalogue_, records); });
}

Result<std::vector<Mark>> LmdbStore::tags() { return reading<std::vector<Mark>>(all_tags); }
Result<std::vector<Mark>> LmdbStore::branches() { return reading<std::vector<Mark>>(all_branches); }

Result<std::uint64_t> LmdbStore::stamp_at(std::int64_t time_ns) {
  return reading<std::uint64_t>([&](Tables& tables) {   // 0 would mean the present.
    return std::max<std::uint64_t>(1, std::min<std::uint64_t>(std::max<std::int64_t>(time_ns, 0), last_stamp(tables)));
  });
}

Result<void> LmdbStore::keep_watching(std::uint32_t space) {
  const auto is_due = reading<bool>(space, {}, [&](Tables& tables, const KnownSpace&, const ViewReader*) { return is_watch_due(tables, space, wall_clock_ns()); });
  if (!is_due.value_or(false)) return without_value(is_due);
  return without_value(change(Watch{space}));
}

Result<std::string> LmdbStore::watch(std::uint32_t space, std::optional<std::uint64_t> since) {
  if (const auto kept = keep_watching(space); !kept) return std::unexpected(kept.error());
  return reading<std::string>(space, {}, [&](Tables& tables, const KnownSpace& known, const ViewReader*) {
    const std::string position = position_after(since.value_or(last_stamp(tables)));
    return check_position(tables, known, position).transform([&] { return position; });
  });
}

Result<Versions> LmdbStore::changes(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from) {
  if (const auto kept = keep_watching(space); !kept) return std::unexpected(kept.error());
  return reading<Versions>(space, {}, [&](Tables& tables, const KnownSpace& known, const ViewReader*) {
    return predicate_.assign(known, conditions).and_then([&] { return read_feed(tables, known, predicate_, from); });
  });
}

std::unique_ptr<CommitListener> LmdbStore::listen_for_commits(std::function<void()> notify) {
  return std::make_unique<CommitSignal>(environment_->directory(), std::move(notify));
}

Result<std::vector<Label>> LmdbStore::labels(const Subject& subject) {
  return reading<std::vector<Label>>([&](Tables& tables) {
    return key_of_subject(tables, catalogue_, subject).transform([&](const std::string& key) { return read_labels(tables, key); });
  });
}

Result<std::vector<Subject>> LmdbStore::labeled(const std::vector<Condition>& conditions) {
  return reading<std::vector<Subject>>([&](Tables& tables) {
    return catalogue_.refuse_if_spread().and_then([&] { return find_labeled(tables, catalogue_, conditions); });
  });
}

Result<SessionPage> LmdbStore::session(const std::string& name, const std::optional<std::string>& from) {
  return reading<SessionPage>([&](Tables& tables) { return read_session(tables, name, from); });
}

Result<std::vector<NamedService>> LmdbStore::services(const std::string& name) {
  return reading<std::vector<NamedService>>([&](Tables& tables) { return read_services(tables, name); });
}

Result<std::uint64_t> LmdbStore::count_unindexed(std::uint32_t space) {
  return reading<std::uint64_t>(space, {}, [](Tables& tables, const KnownSpace& known, const ViewReader*) { return count_behind(tables.txn(), known, SIZE_MAX); });
}

Result<bool> LmdbStore::sweep() {
  constexpr std::size_t dropped_entries_max = 50'000;
  bool has_expired = false;
  std::optional<std::uint32_t> with_dropped;
  const auto looked = reading<void>([&](Tables& tables) {
    const std::uint64_t now = std::max(wall_clock_ns(), last_stamp(tables));
    has_expired = has_feed_to_trim(tables, now);
    for (const auto& space : catalogue_.spaces()) {
      has_expired = has_expired || has_versions_to_expire(tables, *space, now);
      if (count_dropped_entries(tables, *space, 1) > 0) with_dropped = space->space.id;
    }
    return Result<void>();
  });
  if (!looked || (!has_expired && !with_dropped)) return looked.transform([] { return false; });
  if (!with_dropped) return change(Sweep{}).transform([](const Outcome& outcome) { return outcome.number > 0; });
  return write_index([&](Tables& tables) {
           if (const KnownSpace* const space = catalogue_.find(*with_dropped)) remove_dropped_entries(tables, *space, dropped_entries_max);
         }).transform([] { return true; });
}

Result<void> LmdbStore::retire(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  const Incarnation session{incarnation_high, incarnation_low};
  Result<bool> any = false;
  {
    auto txn = environment_->read();
    if (!txn) return std::unexpected(txn.error());
    any = has_tokens(*txn, session);
  }
  if (!any) return std::unexpected(any.error());
  Result<void> retired;
  if (*any)   // who wrote nothing does not wait for those who write
    retired = without_value(change(RetireSessions{{session}}));
  environment_->process_locks().release_session(session.high, session.low);   // what stays is for others to remove
  return retired;
}

Result<bool> LmdbStore::retire_killed() {
  constexpr std::size_t sessions_max = 1000, rows_max = 10'000;
  Result<std::vector<Incarnation>> dead;
  {
    auto txn = environment_->read();
    if (!txn) return std::unexpected(txn.error());
    dead = dead_sessions(*txn, environment_->process_locks(), sessions_max);
  }
  if (!dead) return std::unexpected(dead.error());
  if (dead->empty()) return false;
  return change(RetireSessions{*dead, rows_max}).transform([&](const Outcome& outcome) { return outcome.number == rows_max || dead->size() >= sessions_max; });
}

}  // namespace m31::store
