#include "store/sessions/session_rows.h"

#include <sodium/crypto_sign_ed25519.h>

#include <algorithm>

#include "kernel/data/codec.h"
#include "store/lmdb/formats.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

constexpr std::uint32_t head_version = 1;
constexpr char head_row = 'h', verdicts_row = 'v', committed_rows = 'r', staged_rows = 's';

struct HeadRow {
  std::uint32_t version = head_version;
  SessionHead head;
  auto fields() {
    return std::tie(version, head.public_key, head.owner.lease, head.owner.machine, head.owner.agent, head.build,
                    head.epoch, head.number, head.beats);
  }
};

struct KeptVerdict {
  std::optional<ErrorCode> refusal;
  std::string text;                   // This is the message of the refusal, or the record in compact form.
  const types::Type* type = nullptr;  // It is null unless there is a record.
  std::uint64_t version = 0, stamp = 0;
  auto fields() { return std::tie(refusal, text, type, version, stamp); }
};

std::string rows_of(const std::string& name) { return name + '\0'; }
std::string rows_of(const std::string& name, char kind) { return rows_of(name) + kind; }

std::unexpected<Error> session_refusal(ErrorCode code, const std::string& name, const std::string& what) {
  return std::unexpected(Error{code, "the session " + name + " " + what});
}

std::optional<SessionHead> read_head(Tables& tables, const std::string& name) {
  if (name.empty() || name.size() > session_name_bytes_max) return std::nullopt;
  const auto bytes = tables.get(Database::sessions, rows_of(name, head_row));
  if (!bytes) return std::nullopt;
  auto row = codec::decode<HeadRow>(*bytes);
  if (row && row->version == head_version) return std::move(row->head);
  tables.damaged("the head of the session " + name + " is malformed");
  return std::nullopt;
}

void write_head(Tables& tables, const std::string& name, SessionHead head) {
  ++head.beats;
  tables.put(Database::sessions, rows_of(name, head_row), codec::encode(HeadRow{.head = std::move(head)}));
}

Result<SessionHead> head_for(Tables& tables, const CheckpointId& checkpoint) {
  auto head = read_head(tables, checkpoint.session);
  if (!head) return session_refusal(ErrorCode::not_found, checkpoint.session, "was ended, or its store was restored");
  if (head->owner.lease != checkpoint.lease)
    return session_refusal(ErrorCode::conflict, checkpoint.session, "has moved to " + head->owner.agent);
  if (checkpoint.number != 0 && checkpoint.number != head->number && checkpoint.number != head->number + 1)
    return session_refusal(ErrorCode::outdated, checkpoint.session, "has another last checkpoint");
  return std::move(*head);
}

bool is_signed(const std::string& message, const std::string& signature, const std::string& public_key) {
  const auto bytes_of = [](const std::string& text) { return reinterpret_cast<const unsigned char*>(text.data()); };
  return public_key.size() == crypto_sign_ed25519_PUBLICKEYBYTES && signature.size() == crypto_sign_ed25519_BYTES &&
         crypto_sign_ed25519_verify_detached(bytes_of(signature), bytes_of(message), message.size(),
                                             bytes_of(public_key)) == 0;
}

bool has_usable_keys(std::span<const SessionPiece> pieces) {
  return std::ranges::all_of(pieces, [](const SessionPiece& piece) {
    return !piece.key.empty() && piece.key.size() <= session_key_bytes_max;
  });
}

// Returns the piece that a row of the database holds, without its bytes.
std::optional<SessionPiece> piece_at(Tables& tables, std::string_view key, const std::string& rows) {
  key.remove_prefix(rows.size());
  if (key.size() > sizeof(std::uint32_t)) {
    const std::size_t size = key.size() - sizeof(std::uint32_t);
    return SessionPiece{std::string(key.substr(0, size)), read_u32(key.substr(size))};
  }
  tables.damaged("a row of a session has a malformed key");
  return std::nullopt;
}

std::string key_of_piece(const std::string& rows, const SessionPiece& piece) {
  std::string key = rows + piece.key;
  append_u32(piece.number, key);
  return key;
}

void put_piece(Tables& tables, const std::string& rows, const SessionPiece& piece) {
  if (piece.number == 0) tables.remove_all(Database::sessions, rows + piece.key);
  if (!piece.bytes.empty()) tables.put(Database::sessions, key_of_piece(rows, piece), piece.bytes);
}

void commit_staged_pieces(Tables& tables, const std::string& name) {
  const std::string staged = rows_of(name, staged_rows), committed = rows_of(name, committed_rows);
  for (;;) {
    std::optional<SessionPiece> first;
    tables.each(Database::sessions, staged, {}, [&](std::string_view key, std::string_view bytes) {
      first = piece_at(tables, key, staged);
      if (first) first->bytes = bytes;
      return false;
    });
    if (!first) return;
    tables.remove(Database::sessions, key_of_piece(staged, *first));
    put_piece(tables, committed, *first);
  }
}

// The digest of a replica leaves them out, because builds may word an error differently.
void keep_verdicts(Tables& tables, const std::string& name, const std::vector<Result<BatchResult>>& verdicts) {
  std::vector<KeptVerdict> all(verdicts.size());
  for (std::size_t i = 0; i < all.size(); ++i) {
    if (!verdicts[i]) {
      all[i] = {verdicts[i].error().code, verdicts[i].error().message};
    } else if (const std::optional<Record>& last = verdicts[i]->last) {
      all[i] = {.type = last->type, .version = last->version, .stamp = last->stamp};
      data::encode(last->type, last->value, all[i].text);
    }
  }
  if (!tables.failure())
    tables.found(tables.txn().put(Database::sessions, rows_of(name, verdicts_row), codec::encode(all)));
}

std::vector<Result<BatchResult>> kept_verdicts(Tables& tables, const std::string& name) {
  const auto bytes = tables.get(Database::sessions, rows_of(name, verdicts_row));
  const auto all = bytes ? codec::decode<std::vector<KeptVerdict>>(*bytes) : std::vector<KeptVerdict>();
  std::vector<Result<BatchResult>> verdicts;
  bool is_whole = all.has_value();
  for (const KeptVerdict& kept : all.value_or(std::vector<KeptVerdict>())) {
    Result<BatchResult>& verdict = verdicts.emplace_back();
    if (kept.refusal) verdict = std::unexpected(Error{*kept.refusal, kept.text});
    if (kept.refusal || !kept.type) continue;
    std::string_view body = kept.text;
    auto value = data::decode(kept.type, body, SIZE_MAX);
    is_whole = is_whole && value;
    if (value) verdict->last = Record{std::move(*value), kept.version, kept.stamp, kept.type};
  }
  if (!is_whole) tables.damaged("the results of the last writes of the session " + name + " are malformed");
  return verdicts;
}

}  // namespace

std::string signed_bytes(const AdoptSession& change) {
  std::string bytes = "m31 adoption";
  const auto write_all = [&](const auto&... field) { (codec::write(field, bytes), ...); };
  write_all(change.name, change.epoch, change.beats, change.owner.lease, change.owner.machine, change.owner.agent);
  return bytes;
}

Result<void> adopt_session(Tables& tables, const AdoptSession& change) {
  const std::string& name = change.name;
  if (name.empty() || name.size() > session_name_bytes_max || name.contains('\0') ||
      change.owner.agent.size() > session_name_bytes_max)
    return std::unexpected(Error{ErrorCode::bad_record, "the name of the session or of its agent is malformed"});
  const std::optional<SessionHead> found = read_head(tables, name);
  if (!found && change.epoch > 0)
    return session_refusal(ErrorCode::not_found, name, "was ended, or its store was restored");
  if (!is_signed(signed_bytes(change), change.signature, change.public_key) ||
      (found && found->public_key != change.public_key))
    return session_refusal(ErrorCode::denied, name, "can only be adopted with its key");
  SessionHead head = found.value_or(SessionHead{change.public_key});
  if (found && head.owner.lease == change.owner.lease) return {};
  if (head.epoch != change.epoch || head.beats != change.beats)
    return session_refusal(ErrorCode::conflict, name, "is running at " + head.owner.agent);
  tables.remove_all(Database::sessions, rows_of(name, staged_rows));
  head.owner = change.owner;
  ++head.epoch;
  write_head(tables, name, std::move(head));
  return {};
}

Result<SessionHead> head_of_signer(Tables& tables, const NameServices& change) {
  auto head = head_for(tables, {change.session, change.lease});
  if (head && !is_signed(signed_bytes(change), change.signature, head->public_key))
    return session_refusal(ErrorCode::denied, change.session, "has not signed the names of its services");
  return head;
}

Result<void> stage_pieces(Tables& tables, const StagePieces& change) {
  const std::string& name = change.checkpoint.session;
  if (!has_usable_keys(change.pieces)) return session_refusal(ErrorCode::bad_record, name, "sent a malformed row");
  return head_for(tables, change.checkpoint).transform([&](SessionHead head) {
    if (change.checkpoint.number <= head.number) return;
    for (const SessionPiece& piece : change.pieces)
      tables.put(Database::sessions, key_of_piece(rows_of(name, staged_rows), piece), piece.bytes);
    write_head(tables, name, std::move(head));
  });
}

Result<Outcome> commit_checkpoint(Tables& tables, const CommitCheckpoint& change,
                                  const std::function<Result<Outcome>()>& apply_writes) {
  const std::string& name = change.checkpoint.session;
  if (!has_usable_keys(change.pieces) || change.build.size() > session_name_bytes_max)
    return session_refusal(ErrorCode::bad_record, name, "sent a malformed row");
  auto head = head_for(tables, change.checkpoint);
  if (!head) return std::unexpected(head.error());
  Result<Outcome> outcome;
  if (change.checkpoint.number > head->number) {
    if (!change.writes.batches.empty()) outcome = apply_writes();
    if (!outcome) return outcome;
    commit_staged_pieces(tables, name);
    for (const SessionPiece& piece : change.pieces) put_piece(tables, rows_of(name, committed_rows), piece);
    keep_verdicts(tables, name, outcome->batches);
    head->number = change.checkpoint.number;
    head->build = change.build;
  } else if (change.checkpoint.number != 0) {
    outcome->batches = kept_verdicts(tables, name);
  }
  write_head(tables, name, std::move(*head));
  return outcome;
}

void end_session(Tables& tables, const EndSession& change) {
  if (const auto head = read_head(tables, change.name); head && head->public_key == change.public_key)
    tables.remove_all(Database::sessions, rows_of(change.name));
}

void end_all_sessions(Tables& tables) { tables.remove_all(Database::sessions, {}); }

Result<SessionPage> read_session(Tables& tables, const std::string& name, const std::optional<std::string>& from) {
  SessionPage page{read_head(tables, name)};
  if (!page.head || !from || from->size() > 2 * session_key_bytes_max) return page;
  if (from->empty()) page.verdicts = kept_verdicts(tables, name);
  const std::string rows = rows_of(name, committed_rows);
  std::size_t bytes = 0;
  tables.each(Database::sessions, rows, rows + *from, [&](std::string_view key, std::string_view value) {
    if (bytes >= page_bytes_max) {
      page.next = key.substr(rows.size());
      return false;
    }
    auto piece = piece_at(tables, key, rows);
    if (!piece) return false;
    piece->bytes = value;
    bytes += key.size() + value.size();
    page.pieces.push_back(std::move(*piece));
    return true;
  });
  return page;
}

}  // namespace m31::store
