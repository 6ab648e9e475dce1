#include "runtime/sessions/durable/checkpoint_store.h"

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/base/concurrency/random.h"
#include "store/lmdb/key.h"
#include "store/result.h"

namespace m31::runtime {
namespace {

constexpr char row_version = 1;
constexpr std::size_t row_key_bytes = 1 + sizeof(std::uint64_t);
constexpr std::size_t row_piece_bytes = std::size_t{1} << 20, pieces_at_once_bytes = std::size_t{8} << 20;
constexpr std::size_t piece_overhead_bytes = 32;
constexpr std::uint64_t life_while_reading_ns = 1'000'000'000;

struct Manifest {
  struct Sum {
    std::uint8_t kind = 0;
    std::uint64_t fingerprints = 0;
    auto fields() { return std::tie(kind, fingerprints); }
  };
  std::uint64_t number = 0;
  std::vector<Sum> sums;
  auto fields() { return std::tie(number, sums); }
};

std::string bytes_of_key(const RowKey& key) {
  std::string bytes(1, static_cast<char>(key.kind));
  store::append_u64(key.id, bytes);
  return bytes;
}

}  // namespace

store::Result<std::optional<store::SessionHead>> CheckpointStore::head() {
  return store_->session(name_, std::nullopt).transform([](const store::SessionPage& page) { return page.head; });
}

store::Result<void> CheckpointStore::adopt(const store::SessionHead& seen, std::uint64_t machine,
                                           const std::string& agent) {
  if (lease_ == 0) lease_ = random_word() | 1;
  store::AdoptSession change{name_, key_.public_key(), seen.epoch, seen.beats, {lease_, machine, agent}};
  change.signature = key_.sign(store::signed_bytes(change));
  return store::without_value(store_->change(std::move(change)));
}

store::Result<void> CheckpointStore::end(const store::SessionHead& head) {
  return store::without_value(store_->change(store::EndSession{name_, head.public_key}));
}

store::Result<void> CheckpointStore::name_services(std::vector<store::ServiceOffer> offers) {
  store::NameServices change{name_, lease_, std::move(offers)};
  change.signature = key_.sign(store::signed_bytes(change));
  return store::without_value(store_->change(std::move(change)));
}

store::Result<void> CheckpointStore::show_life() {
  return store::without_value(store_->change(store::CommitCheckpoint{{name_, lease_, 0}}));
}

// ------------------------------------------------------------------------------------------ reading

store::Result<Checkpoint> CheckpointStore::read() {
  Checkpoint checkpoint;
  fingerprints_.clear();
  sums_.clear();
  pieces_.clear();
  std::string from, key, sealed;
  std::uint64_t shown_life_ns = monotonic_ns();
  do {
    auto page = store_->session(name_, from);
    if (!page) return std::unexpected(page.error());
    const store::SessionHead head = page->head.value_or(store::SessionHead());
    if (head.owner.lease != lease_)
      return std::unexpected(store::Error{store::ErrorCode::conflict, "another process has adopted the session"});
    if (from.empty()) checkpoint = {{}, {}, std::move(page->verdicts), head.build, head.epoch};
    number_ = head.number;
    for (store::SessionPiece& piece : page->pieces) {
      if (piece.key != key && !key.empty()) take_row(key, std::exchange(sealed, {}), checkpoint);
      key = std::move(piece.key);
      sealed += piece.bytes;
    }
    from = std::move(page->next);
    if (monotonic_ns() - shown_life_ns < life_while_reading_ns) continue;
    [[maybe_unused]] const auto shown = show_life();  // The next page finds out if that has failed.
    shown_life_ns = monotonic_ns();
  } while (!from.empty());
  if (!key.empty()) take_row(key, sealed, checkpoint);
  if (number_ > 0) check_manifest(checkpoint);
  return checkpoint;
}

// A row ends with its key, so that it cannot take the place of another.
void CheckpointStore::take_row(std::string_view key, std::string_view sealed, Checkpoint& checkpoint) {
  std::optional<std::string> plain = sealed.starts_with(row_version) ? key_.open(sealed.substr(1)) : std::nullopt;
  if (!plain || key.size() != row_key_bytes || !plain->ends_with(key)) {
    checkpoint.damaged.insert(RowKind{key[0]});
    pieces_.push_back({std::string(key)});  // The next checkpoint removes it.
    return;
  }
  const RowKey row{RowKind{key[0]}, store::read_u64(key.substr(1))};
  plain->resize(plain->size() - key.size());
  checkpoint.rows[row] = std::move(*plain);
  if (row.kind != RowKind::manifest)
    sums_[row.kind] ^= fingerprints_[row] = SessionKey::fingerprint_of(sealed.substr(1));
}

void CheckpointStore::check_manifest(Checkpoint& checkpoint) {
  const auto row = checkpoint.rows.extract({RowKind::manifest});
  const auto manifest = row ? codec::decode<Manifest>(row.mapped()) : std::nullopt;
  if (!manifest || manifest->number != number_) {
    checkpoint.damaged.insert(RowKind::manifest);
    return;
  }
  std::map<RowKind, std::uint64_t> differences = sums_;
  for (const Manifest::Sum& sum : manifest->sums) differences[static_cast<RowKind>(sum.kind)] ^= sum.fingerprints;
  for (const auto& [kind, difference] : differences)
    if (difference != 0) checkpoint.damaged.insert(kind);
}

// ------------------------------------------------------------------------------------------ writing

void CheckpointStore::add_pieces(const RowKey& key, std::string_view content) {
  std::uint32_t number = 0;
  do {
    pieces_.push_back({bytes_of_key(key), number++, std::string(content.substr(0, row_piece_bytes))});
    content.remove_prefix(pieces_.back().bytes.size());
  } while (!content.empty());
}

void CheckpointStore::seal(Rows& rows) {
  const auto sealed = [this](const RowKey& key, std::string plain) { return key_.seal(plain += bytes_of_key(key)); };
  for (auto& [key, content] : rows) {
    const auto before = fingerprints_.extract(key);
    if (before) sums_[key.kind] ^= before.mapped();
    if (content.empty() && before) add_pieces(key, {});
    if (content.empty()) continue;
    const std::string bytes = sealed(key, std::move(content));
    sums_[key.kind] ^= fingerprints_[key] = SessionKey::fingerprint_of(bytes);
    add_pieces(key, row_version + bytes);
  }
  Manifest manifest{number_ + 1};
  for (const auto& [kind, sum] : sums_) manifest.sums.push_back({static_cast<std::uint8_t>(kind), sum});
  add_pieces({RowKind::manifest}, row_version + sealed({RowKind::manifest}, codec::encode(manifest)));
}

store::Result<std::vector<store::Result<store::BatchResult>>> CheckpointStore::commit(
    std::span<const store::Batch> batches) {
  const store::CheckpointId id{name_, lease_, number_ + 1};
  const std::span<const store::SessionPiece> all = pieces_;
  for (std::size_t end = staged_, bytes = 0; end < all.size(); ++end) {
    bytes += all[end].bytes.size() + piece_overhead_bytes;
    if (bytes <= pieces_at_once_bytes) continue;
    const auto staged = store_->change(store::StagePieces{id, all.subspan(staged_, end - staged_)});
    if (!staged) return std::unexpected(staged.error());
    staged_ = end;
    bytes = all[end].bytes.size();
  }
  auto outcome = store_->change(store::CommitCheckpoint{id, build_, all.subspan(staged_), {batches}});
  if (!outcome) return std::unexpected(outcome.error());
  if (outcome->batches.size() != batches.size())
    return std::unexpected(store::Error{store::ErrorCode::io, "the store sent a malformed answer"});
  pieces_.clear();
  staged_ = 0;
  ++number_;
  return std::move(outcome->batches);
}

}  // namespace m31::runtime
