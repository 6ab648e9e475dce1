#include "runtime/shared_store/replica/disk/state.h"

#include <algorithm>

#include "runtime/shared_store/protocol/levels.h"
#include "runtime/shared_store/protocol/store_formats.h"
#include "runtime/shared_store/shards/spreader.h"
#include "store/files/block_rows.h"
#include "store/files/files.h"
#include "store/files/placements.h"
#include "store/history/watch_feed.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"
#include "store/sessions/session_rows.h"

namespace m31::runtime::replication {
namespace {

using store::Database;
using store::ErrorCode;
using store::Tables;

constexpr std::size_t transaction_bytes = std::size_t{16} << 20, transaction_entries = 1024;
constexpr std::size_t expired_at_once_max = 1000, tokens_at_once_max = 20'000, sessions_of_client_max = 64;
constexpr std::uint64_t kept_for_backup_ns = 120 * second_ns;

struct ClientRow {
  std::uint64_t seen_ns = 0, number = 0;
  std::vector<store::Incarnation> sessions;  // whose tokens expire with it
  std::vector<std::string> uploads;          // the notes of those that it has begun and not ended, below blocks_level
  std::string answer;
  auto fields() { return std::tie(seen_ns, number, sessions, uploads, answer); }
};

std::string row_of_client(ClientId client) { return std::string(store::client_rows) + store::number_bytes(client); }

template <class T>
std::optional<T> parse_row(Tables& tables, std::optional<std::string_view> bytes) {
  auto row = bytes ? codec::decode<T>(*bytes) : std::nullopt;
  if (bytes && !row) tables.damaged("a row of the replica is malformed");
  return row;
}

Applied read_applied(Tables& tables) {
  const auto applied = parse_row<Applied>(tables, tables.get(Database::meta, store::applied_row));
  if (!applied || applied->generation.id == 0 || applied->seats.size() > seats_max)
    tables.damaged("it does not say how far the log was applied");
  return applied.value_or(Applied{});
}

void check_level(Tables& tables, const Applied& applied, std::uint32_t known) {
  if (applied.level > known)
    tables.fail({ErrorCode::newer_format, "the shared store has level " + std::to_string(applied.level) +
                                              ", but this build only knows level " + std::to_string(known) +
                                              ": upgrade m31 on this machine"});
}

// The digest leaves the answer out, because builds may word an error differently.
void write_client(Tables& tables, ClientId client, const ClientRow& row) {
  tables.txn().add_to_digest(Database::meta, row_of_client(client), store::number_bytes(row.number));
  if (!tables.failure()) tables.found(tables.txn().put(Database::meta, row_of_client(client), codec::encode(row)));
}

void write_grant(Tables& tables, const Grant& grant) {
  const std::string row = std::string(store::grant_rows) + grant.key.substr(0, store::component_bytes_max);
  if (grant.rights == Rights::none)
    tables.remove(Database::meta, row);
  else
    tables.put(Database::meta, row, codec::encode(grant));
}

std::optional<Fence> read_fence(Tables& tables) {
  return parse_row<Fence>(tables, tables.get(Database::meta, store::fence_row));
}

Verdict change_fence(Tables& tables, const Fence& wanted) {
  const std::optional<Fence> present = read_fence(tables);
  if (present && (present->founder != wanted.founder || present->attempt > wanted.attempt))
    return {Response::Status::failed, codec::encode(store::Error{ErrorCode::conflict, refusal_behind(*present)})};
  if (wanted.lifts)
    tables.remove(Database::meta, store::fence_row);
  else
    tables.put(Database::meta, store::fence_row, codec::encode(wanted));
  return {};
}

// These depend on the machine, so another replica might succeed. They must never be the answer to a client.
bool is_local_failure(const store::Error& error) {
  return error.code == ErrorCode::damaged || error.code == ErrorCode::io || error.code == ErrorCode::full ||
         error.code == ErrorCode::no_memory;
}

bool has_chunk(Tables& tables, const store::PutFile& put, const std::vector<store::Change>& changes) {
  const std::string first = store::chunk_key(store::file_part(put.record.path()), put.record.upload, 0);
  return tables.get(Database::chunks, first) || std::ranges::any_of(changes, [&](const store::Change& change) {
           const auto* const more = std::get_if<store::PutChunks>(&change);
           return more && std::ranges::count(more->chunks, first, &store::Chunk::key) > 0;
         });
}

std::optional<store::Error> refusal_of(Tables& tables, const std::vector<store::Change>& changes) {
  for (const store::Change& change : changes) {
    if (std::holds_alternative<store::DropUploads>(change))
      return store::Error{ErrorCode::denied, "only the shared store itself drops uploads"};
    const auto* const put = std::get_if<store::PutFile>(&change);
    if (!put) continue;
    std::string bytes;
    store::FileRecord read_back;
    store::write_file_record(put->record, bytes);
    if (const char* fault = store::read_file_record(bytes, read_back))
      return store::Error{ErrorCode::bad_record, fault};
    // Chunks are dropped from the first one on.
    const bool has_blocks =
        store::is_upload_open(tables, put->record.upload) && store::blocks_cover(tables, put->record, false);
    if (put->record.size_bytes > 0 && !has_blocks && !has_chunk(tables, *put, changes))
      return store::Error{ErrorCode::stale, "the upload of " + std::string(put->record.path()) +
                                                " was interrupted for too long; store the file again"};
  }
  return std::nullopt;
}

void note_sessions(const std::vector<store::Change>& changes, ClientRow& row) {
  const auto note_session = [&](const store::Token& token) {
    const bool is_known = std::ranges::any_of(row.sessions, [&](const store::Incarnation& each) {
      return each.high == token.incarnation_high && each.low == token.incarnation_low;
    });
    if (!is_known && row.sessions.size() < sessions_of_client_max)
      row.sessions.push_back({token.incarnation_high, token.incarnation_low});
  };
  for (const store::Change& change : changes)
    if (const auto* const writes = std::get_if<store::Writes>(&change))
      for (const store::Batch& batch : writes->batches) note_session(batch.token);
}

void note_uploads(const std::vector<store::Change>& changes, std::uint32_t level, ClientRow& row) {
  // The blocks of one upload come from several clients, so from that level on an upload expires by its own stamp.
  if (level >= blocks_level) return row.uploads.clear();
  for (const store::Change& change : changes) {
    if (const auto* const begun = std::get_if<store::BeginUpload>(&change))
      row.uploads.push_back(store::begun_key(begun->upload));
    if (const auto* const put = std::get_if<store::PutFile>(&change))
      std::erase(row.uploads, store::begun_key(put->record.upload));
  }
}

// Returns whether the change may give the leader or a holder of blocks something to do.
bool concerns_files(const store::Change& change) {
  const auto concerns = []<class T>(const T& held) {
    if constexpr (requires { held.subject; }) return !held.subject.path.empty();
    return std::is_same_v<T, store::PutFile> || std::is_same_v<T, store::RemoveFiles> ||
           std::is_same_v<T, store::DropUploads> || std::is_same_v<T, store::Place> ||
           std::is_same_v<T, store::Unplace> || std::is_same_v<T, store::AddBlock> ||
           std::is_same_v<T, store::ChangeCopies> || std::is_same_v<T, store::DropChunks> ||
           std::is_same_v<T, store::AbandonUploads>;
  };
  return std::visit(concerns, static_cast<const store::Change::variant&>(change));
}

// Adds the notes of this kind whose stamps are older than that.
void collect_notes(Tables& tables, std::string_view kind, std::uint64_t kept_ns, std::uint64_t clock_ns,
                   std::vector<std::string>& notes) {
  tables.each(Database::meta, kind, {}, [&](std::string_view note, std::string_view value) {
    if (value.size() >= 8 && (kept_ns == 0 || store::read_u64(value) + kept_ns < clock_ns)) notes.emplace_back(note);
    return notes.size() < expired_at_once_max;
  });
}

void change_seats(const SeatChange& change, std::vector<Seat>& seats) {
  std::erase_if(seats, [&](const Seat& each) { return each.id == change.seat.id; });
  if (!change.removes) seats.push_back(change.seat);
}

// Returns the code for lmdb::write_whole, and keeps a failure that is not one of LMDB.
int code_of(Tables& tables, std::optional<store::Error>& failure) {
  failure = tables.code() == 0 ? tables.failure() : std::nullopt;
  return failure ? ECANCELED : tables.code();
}

}  // namespace

std::string refusal_behind(const Fence& fence) {
  return "the shared store is being restored at " + fence.name + "; if that does not end, see `m31d store status`";
}

store::Result<StateSummary> State::summary() {
  auto txn = environment_->read();
  if (!txn) return std::unexpected(txn.error());
  if (auto refreshed = catalogue_.refresh(*txn); !refreshed) return std::unexpected(refreshed.error());
  Tables tables(*txn);
  StateSummary summary{read_applied(tables), tables.number(store::version_key(store::store_format)),
                       environment_->used_bytes()};
  check_level(tables, summary.applied, level_);
  if (files_index_ == 0 && (tables.has_any(Database::objects, {}) || store::has_any_block(tables)))
    files_index_ = summary.applied.index;
  summary.files_index = files_index_;
  summary.fence = read_fence(tables);
  summary.spreads_by_default = tables.get(Database::meta, store::spread_default_row).has_value();
  if (!shards_) shards_ = std::make_shared<ShardMap>(read_shard_map(tables, catalogue_));
  summary.shards = shards_;
  for (const auto& known : catalogue_.spaces())
    summary.failures_wanted = std::max(summary.failures_wanted, known->space.options.failures);
  for (const store::Placement& rule : store::read_placements(tables))
    summary.failures_wanted = std::max(summary.failures_wanted, rule.failures);
  summary.reusable_bytes = summary.used_bytes;
  for (unsigned i = 0; i < store::lmdb::database_count; ++i)
    summary.reusable_bytes -= std::min(summary.reusable_bytes, txn->used_bytes(static_cast<Database>(i)));
  tables.each(Database::meta, store::grant_rows, {}, [&](std::string_view, std::string_view row) {
    summary.grants.push_back(parse_row<Grant>(tables, row).value_or(Grant{}));
    return true;
  });
  return tables.checked<StateSummary>(std::move(summary));
}

store::Result<store::Outcome> State::apply_changes(Tables& tables, std::vector<store::Change> changes,
                                                   const Proposals& context, const Evidence& evidence,
                                                   std::optional<Wants>* lacking) {
  has_touched_files_ |= std::ranges::any_of(changes, concerns_files);
  const store::Rules rules = context.level >= fences_level ? store::Rules::present : store::Rules::released;
  Spreader spreader(evidence, changes.size() == 1);
  auto outcomes =
      machine_.apply(tables, {context.clock_ns, std::move(changes), context.failures_max, rules, &spreader});
  if (spreader.has_written()) shards_.reset();
  if (lacking) *lacking = std::move(spreader.lacking());
  if (!outcomes && is_local_failure(outcomes.error())) tables.fail(outcomes.error());
  if (!outcomes) return std::unexpected(outcomes.error());
  for (const store::Outcome& outcome : *outcomes)
    for (const auto& batch : outcome.batches)
      if (!batch && is_local_failure(batch.error())) tables.fail(batch.error());
  return outcomes->empty() ? store::Outcome{} : std::move(outcomes->back());
}

Verdict State::apply_write(Tables& tables, const Write& write, const Evidence& evidence, const Proposals& context) {
  auto row = parse_row<ClientRow>(tables, tables.get(Database::meta, row_of_client(write.client)));
  if (!row) return {Response::Status::unknown_client};
  if (write.number < row->number) return {Response::Status::not_taken, "a later request has been applied"};
  if (write.number == row->number) return {.body = std::move(row->answer)};
  if (const auto fence = read_fence(tables)) return {Response::Status::not_taken, refusal_behind(*fence)};
  auto changes = codec::decode<std::vector<store::Change>>(write.changes);
  // An older replica could not decode such changes, and all replicas have to decide alike.
  if (changes && level_needed_by(*changes) > context.level) changes.reset();
  auto refusal = changes ? refusal_of(tables, *changes)
                         : store::Error{ErrorCode::bad_record, "the shared store was sent a malformed change"};
  store::Result<store::Outcome> outcome;
  if (refusal) {
    outcome = std::unexpected(std::move(*refusal));
  } else if (changes) {
    note_sessions(*changes, *row);
    note_uploads(*changes, context.level, *row);
    std::optional<Wants> lacking;
    outcome = apply_changes(tables, std::move(*changes), context, evidence, &lacking);
    if (lacking) return {Response::Status::not_taken, "the shards have not been asked", std::move(lacking)};
  }
  row->seen_ns = context.clock_ns;
  row->number = write.number;
  row->answer = codec::encode(outcome);
  if (row->answer.size() > response_bytes_max / 2)
    row->answer = codec::encode(store::Result<store::Outcome>(std::unexpected(store::Error{
        ErrorCode::unknown_outcome, "the answer of the shared store is too large to be sent; read what was written"})));
  write_client(tables, write.client, *row);
  return {.body = std::move(row->answer)};
}

// A client's row goes after all that it has left behind, so that the next Expire goes on where this one stops.
Verdict State::expire(Tables& tables, const ExpireUploads* limits, const Proposals& context) {
  store::RetireSessions sessions{.tokens_max = tokens_at_once_max};
  std::vector<std::string> clients, notes;
  tables.each(Database::meta, store::client_rows, {}, [&](std::string_view key, std::string_view bytes) {
    const ClientRow row = parse_row<ClientRow>(tables, bytes).value_or(ClientRow{});
    if (row.seen_ns + client_lifetime_ns >= context.clock_ns) return true;
    clients.emplace_back(key);
    std::ranges::copy(row.sessions, std::back_inserter(sessions.sessions));
    std::ranges::copy(row.uploads, std::back_inserter(notes));
    return clients.size() < expired_at_once_max;
  });
  if (limits) collect_notes(tables, "u", limits->idle_kept_ns, context.clock_ns, notes);
  if (tables.number(store::keep_dead_row) + kept_for_backup_ns < context.clock_ns)
    collect_notes(tables, "g", limits ? limits->dead_kept_ns : store::dead_bytes_kept_s * second_ns, context.clock_ns,
                  notes);
  const auto count_of = [&](store::Change change) {
    return apply_changes(tables, {std::move(change)}, context).value_or(store::Outcome{}).number;
  };
  const bool has_left = (!clients.empty() && count_of(std::move(sessions)) == tokens_at_once_max) ||
                        (!notes.empty() && count_of(store::DropUploads{notes}) < notes.size());
  if (!has_left)
    for (const std::string& client : clients) tables.remove(Database::meta, client);
  const bool has_more =
      count_of(store::Sweep{}) > 0 || has_left || std::max(clients.size(), notes.size()) >= expired_at_once_max;
  return {.body = codec::encode(has_more)};
}

Verdict State::tend_shards(Tables& tables, const TendShards& tending, std::uint64_t index, std::uint64_t clock_ns) {
  shards_.reset();
  std::uint64_t made = 0;
  for (const ShardUpdate& update : tending.updates) made += update_shard(tables, catalogue_, update, index, clock_ns);
  return {.body = tending.is_counted ? codec::encode(made) : ""};
}

std::vector<Verdict> State::apply_entry(Tables& tables, const LogEntry& entry, Applied& applied) {
  if (entry.data.empty()) return {};  // Each leader begins with such an entry.
  if (entry.is_change) {
    const auto change = SeatChange::parse(entry.data);
    change ? change_seats(*change, applied.seats) : tables.damaged("a change of its replicas is malformed");
    return {};
  }
  std::string_view head = entry.data;
  if (std::uint32_t level = 0; codec::read(head, level)) applied.level = std::max(applied.level, level);
  check_level(tables, applied, level_);
  auto context = codec::decode<Proposals>(entry.data);
  if (!context || context->proposals.size() > proposals_max) tables.damaged("an entry of its log is malformed");
  if (!context || tables.failure()) return {};
  applied.clock_ns = context->clock_ns = std::max(applied.clock_ns, context->clock_ns);
  context->level = applied.level;
  std::vector<Verdict> verdicts(context->proposals.size());
  has_touched_files_ = false;
  for (std::size_t i = 0; i < verdicts.size() && !tables.failure(); ++i) {
    const Proposal& proposal = context->proposals[i];
    if (const auto* const write = std::get_if<Write>(&proposal)) {
      verdicts[i] = apply_write(tables, *write, {}, *context);
    } else if (const auto* const backed = std::get_if<BackedWrite>(&proposal)) {
      verdicts[i] = apply_write(tables, backed->write, backed->evidence, *context);
    } else if (const auto* const tending = std::get_if<TendShards>(&proposal)) {
      verdicts[i] = tend_shards(tables, *tending, entry.index, context->clock_ns);
    } else if (const auto* const grant = std::get_if<Grant>(&proposal)) {
      write_grant(tables, *grant);
    } else if (const auto* const fence = std::get_if<Fence>(&proposal)) {
      verdicts[i] = change_fence(tables, *fence);
    } else if (const auto* const limits = std::get_if<ExpireUploads>(&proposal);
               limits || std::holds_alternative<Expire>(proposal)) {
      verdicts[i] = expire(tables, limits, *context);
    } else {
      const ClientId client = entry.index * proposals_max + i;
      write_client(tables, client, {.seen_ns = context->clock_ns});
      verdicts[i].body = codec::encode(client);
    }
  }
  if (has_touched_files_) files_index_ = entry.index;
  return verdicts;
}

store::Result<StateSummary> State::apply(const RaftLog& log, std::uint64_t last, const Decided& decided) try {
  std::optional<store::Error> failure;
  const auto written = store::lmdb::write_whole(*environment_, [&](store::lmdb::Transaction& txn) {
    Tables tables(txn);
    Applied applied = read_applied(tables);
    txn.begin_digest(applied.digest);
    std::vector<EntryResult> results;
    for (std::size_t bytes = 0; applied.index < last && !tables.failure() && bytes < transaction_bytes &&
                                results.size() < transaction_entries;) {
      const auto entry = log.read(applied.index + 1);
      if (!entry) {
        tables.fail(entry.error());
        break;
      }
      std::vector<Verdict> verdicts = apply_entry(tables, *entry, applied);
      bytes += entry->data.size();
      applied.index = entry->index;
      applied.term = entry->term;
      applied.digest = txn.digest();
      results.push_back({applied.index, applied.term, applied.digest,
                         tables.number(store::version_key(store::store_format)), std::move(verdicts)});
    }
    tables.put(Database::meta, store::applied_row, codec::encode(applied));
    if (tables.failure())
      catalogue_.forget();
    else
      decided(std::move(results));
    return code_of(tables, failure);
  });
  if (written) return summary();
  catalogue_.forget();
  return std::unexpected(failure.value_or(written.error()));
} catch (const std::bad_alloc&) {
  return std::unexpected(store::Error{ErrorCode::no_memory, "there is not enough memory to apply the log"});
}

store::Result<Applied> State::begin_generation(const BeginGeneration& order, const Seat& founder,
                                               const StateSummary& before, std::uint64_t clock_ns) {
  Applied applied{.generation = order.generation, .index = 1, .term = 1, .clock_ns = clock_ns, .seats = {founder}};
  std::optional<store::Error> failure;
  const auto written = store::lmdb::write_whole(*environment_, [&](store::lmdb::Transaction& txn) {
    Tables tables(txn);
    store::raise_format(tables);
    store::remove_replica_rows(tables);
    store::end_all_sessions(tables);
    for (const std::string_view tokens : {"t", "e"}) tables.remove_all(Database::meta, tokens);
    // No client is left to end an upload, and no watcher may take this feed for the continuation of another.
    std::vector<std::pair<std::string, std::string>> begun;
    tables.each(Database::meta, "u", {}, [&](std::string_view note, std::string_view value) {
      begun.emplace_back("g" + std::string(note.substr(1)), value);
      return true;
    });
    tables.remove_all(Database::meta, "u");
    for (const auto& [note, value] : begun) tables.put(Database::meta, note, value);
    store::reset_feed(tables);
    tables.set_number(store::stamp_key(store::store_format), std::max(store::last_stamp(tables), clock_ns) + 1);
    applied.level = required_level;
    if (auto refreshed = catalogue_.refresh(txn); !refreshed) tables.fail(refreshed.error());
    if (order.from == BeginGeneration::From::own_log)
      begin_recovery_of_shards(tables, catalogue_, before.applied.generation.id);
    if (before.spreads_by_default || order.generation.replaces.empty())
      tables.put(Database::meta, store::spread_default_row, "");
    for (const Grant& grant : before.grants) write_grant(tables, grant);
    tables.put(Database::meta, store::applied_row, codec::encode(applied));
    return code_of(tables, failure);
  });
  if (!written) return std::unexpected(failure.value_or(written.error()));
  return applied;
}

}  // namespace m31::runtime::replication
