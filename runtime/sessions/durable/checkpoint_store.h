// CheckpointStore: the checkpoints of one session in a store (store/sessions). It seals the rows, cuts them into
// pieces, and keeps a manifest by which a missing or outdated row is noticed.
//
// Thread: one at a time. All functions but `seal` block.
#pragma once

#include <memory>
#include <set>

#include "runtime/sessions/durable/rows.h"
#include "runtime/sessions/durable/session_key.h"
#include "store/entry.h"

namespace m31::runtime {

struct Checkpoint {
  Rows rows;                  // It is empty for a new session.
  std::set<RowKind> damaged;  // These kinds may lack rows.
  std::vector<store::Result<store::BatchResult>> verdicts;
  std::string build;
  std::uint64_t epoch = 0;  // This is the epoch of the process that has read it.
};

class CheckpointStore {
 public:
  CheckpointStore(std::unique_ptr<store::Store> store, std::string name, std::string_view secret, std::string build)
      : store_(std::move(store)), name_(std::move(name)), key_(secret), build_(std::move(build)) {}

  store::Store& store() { return *store_; }
  store::Result<std::optional<store::SessionHead>> head();
  bool has_key_of(const store::SessionHead& head) const { return head.public_key == key_.public_key(); }
  // `seen` is the head that was read, or an empty one for a new session. It may be called again after a failure.
  store::Result<void> adopt(const store::SessionHead& seen, std::uint64_t machine, const std::string& agent);
  store::Result<void> end(const store::SessionHead& head);

  // ---- These require that it has adopted the session.
  store::Result<Checkpoint> read();
  // Adds changes to the next checkpoint, and takes their bytes. It may be called again after a commit that is known to
  // have written nothing.
  void seal(Rows& rows);
  // Commits that checkpoint with these batches. After a failure, it has to be called again with the same ones, unless
  // the failure shows that nothing was written.
  store::Result<std::vector<store::Result<store::BatchResult>>> commit(std::span<const store::Batch> batches);
  store::Result<void> show_life();
  std::uint64_t lease() const { return lease_; }
  store::Result<void> name_services(std::vector<store::ServiceOffer> offers);

 private:
  void take_row(std::string_view key, std::string_view sealed, Checkpoint& checkpoint);
  void check_manifest(Checkpoint& checkpoint);
  void add_pieces(const RowKey& key, std::string_view content);

  const std::unique_ptr<store::Store> store_;
  const std::string name_;
  const SessionKey key_;
  const std::string build_;
  std::uint64_t lease_ = 0, number_ = 0;
  std::map<RowKey, std::uint64_t> fingerprints_;
  std::map<RowKind, std::uint64_t> sums_;  // The fingerprints of each kind are combined by exclusive or.
  std::vector<store::SessionPiece> pieces_;
  std::size_t staged_ = 0;  // of pieces_
};

}  // namespace m31::runtime
