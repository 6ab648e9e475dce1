// An entry: the changes of one transaction, with the time at which they were asked for. Everything but the index is
// written by applying entries (store/state_machine.h), so stores that apply the same entries have the same contents.
//
// The replicas of a shared store keep changes in their logs by their position in `Change`, so a new one goes last.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "store/files/block.h"
#include "store/files/file_record.h"
#include "store/store.h"

namespace m31::store {

// The larger parts of a change. They are either borrowed, and must live until the entry has been applied, or owned.
template <class T>
struct Items : std::span<const T> {
  using std::span<const T>::span;
  Items(std::span<const T> borrowed) : std::span<const T>(borrowed) {}
  explicit Items(std::shared_ptr<const std::vector<T>> owned) : std::span<const T>(*owned), owner(std::move(owned)) {}
  std::shared_ptr<const std::vector<T>> owner;
};

struct Incarnation {
  std::uint64_t high = 0, low = 0;
};

// Each batch has its own stamp, and its own verdict in Outcome::batches.
struct Writes {
  Items<Batch> batches;
};
// Outcome::number is the number of tokens removed.
struct RetireSessions {
  std::vector<Incarnation> sessions;
  std::size_t tokens_max = SIZE_MAX;
};

struct AddSpace {
  Space space;
  GivenOptions options;
};
struct AlterSpace {
  std::string name;
  std::vector<Attribute> add;
  std::vector<std::pair<std::string, std::string>> rename;
  std::vector<std::string> drop;
  std::vector<Label> fallbacks;                    // Each is the name of an attribute with a boxed value of its type.
  std::optional<std::vector<std::string>> adding;  // Only these attributes merge by adding from now on.
  GivenOptions options;
};
// Outcome::number is 1 if there was such a space.
struct DropSpace {
  std::string name;
  auto fields() { return std::tie(name); }
};
// Store::spaces() is indexed by id, and ids are never reused. So a dropped space leaves a tombstone without a name.
inline bool is_dropped(const Space& space) { return space.name.empty(); }
struct SetDefaults {
  GivenOptions options;
};

struct AddTag {
  std::string name;
};
struct RemoveTag {
  std::string name;
};
struct AddBranch {
  std::string name;
};
struct DropBranch {
  std::string name;
};
enum class Side : std::uint8_t { neither, trunk, branch, last = branch };
// If Outcome::conflicts is not empty, nothing has changed.
struct MergeBranch {
  std::string name;
  Side preferred = Side::neither;
};

// Writers record the changes of the space for the next ten minutes.
struct Watch {
  std::uint32_t space = 0;
};
// Removes a bounded part of what has expired. Outcome::number is 1 if there is more.
struct Sweep {};

struct SetLabels {
  Subject subject;
  std::vector<Label> labels;
};
// Outcome::number is 1 if there was such a label.
struct RemoveLabel {
  Subject subject;
  std::string name;
};

struct Chunk {
  std::string key, bytes;  // The bytes begin with their checksum.
};
struct PutChunks {
  Items<Chunk> chunks;
};
// Notes an upload that takes several entries, so that its chunks can be removed if it never ends.
struct BeginUpload {
  UploadId upload{};
  std::uint32_t part = 0;
};
struct PutFile {
  FileRecord record;
  Items<Label> labels;
};
// Outcome::number is the number of files that existed.
struct RemoveFiles {
  Items<std::string> paths;
};
// Removes a bounded number of chunks. Each note is the key of a row `u` or `g`. Outcome::number is how many are done.
struct DropUploads {
  Items<std::string> notes;
};

// Raises a store of format 1 to format 2. Outcome::number is the format that it had.
struct Upgrade {};

// Adds a rule after all others, in place of one for the same files.
struct Place {
  Placement rule;
};
// Removes the rule for the same files. Outcome::number is 1 if there was one.
struct Unplace {
  Placement rule;
};

// Only a shared store takes the following changes.
// Records a block that is durable on these disks. Its upload must be open, or have its chunks in the state.
struct AddBlock {
  BlockId block;
  std::uint32_t chunks = 0;
  std::uint64_t size_bytes = 0;
  std::vector<DiskId> disks;
};
// A copy that is not `arriving` is only dropped while another one is held.
struct ChangeCopies {
  std::vector<CopyChange> changes;
};
// Removes a bounded number of a file's chunks from the state, if its blocks are held.
struct DropChunks {
  std::string path;
};
// Those of the uploads that are still open count as dead, and are not kept for any reader.
struct AbandonUploads {
  std::vector<UploadId> uploads;
};
// A backup repeats this, so that the bytes of the files that are removed meanwhile stay.
struct KeepDeadUploads {};

// Adds a space whose records are kept in shards (store/spreading.h). One that exists stays as it is.
struct AddSpreadSpace {
  AddSpace add;
  auto fields() { return std::tie(add); }
};

// Gives attributes types with further cases (kernel/data/related_types.h). Only their names and types are used.
struct WidenSpace {
  std::string name;
  std::vector<Attribute> attributes;
  auto fields() { return std::tie(name, attributes); }
};

// Durable sessions have these changes, and those in store/sessions/session.h.
// Sends pieces ahead of a checkpoint that is too large for one entry. They only count once it is committed.
struct StagePieces {
  CheckpointId checkpoint;
  Items<SessionPiece> pieces;
};
// Applies the staged pieces, these pieces and the batches together. Repeating it returns the same verdicts and changes
// nothing. The number 0 only shows that the owner lives.
struct CommitCheckpoint {
  CheckpointId checkpoint;
  std::string build;
  Items<SessionPiece> pieces;
  Writes writes;
};

// The authors of one batch. The released bytes of a batch have no room for them.
struct Authorship {
  std::vector<Author> authors;
  std::string places;  // It has one byte for each command, or is empty if all have the first author.
  auto fields() { return std::tie(authors, places); }
};
// Names the authors of the batches of the next change (store/history/authors.h).
struct NameAuthors {
  std::vector<Authorship> of_batches;
  auto fields() { return std::tie(of_batches); }
};

struct Change : std::variant<Writes, RetireSessions, AddSpace, AlterSpace, SetDefaults, AddTag, RemoveTag, AddBranch,
                             DropBranch, MergeBranch, Watch, Sweep, SetLabels, RemoveLabel, PutChunks, BeginUpload,
                             PutFile, RemoveFiles, DropUploads, Upgrade, Place, Unplace, AddBlock, ChangeCopies,
                             DropChunks, AbandonUploads, KeepDeadUploads, AdoptSession, StagePieces, CommitCheckpoint,
                             EndSession, NameAuthors, NameServices, DropSpace, AddSpreadSpace, WidenSpace> {
  using variant::variant;
  // These are compiled once, in entry.cc, because each has a branch for every alternative.
  Change();
  Change(const Change& other);
  Change(Change&& other) noexcept;
  Change& operator=(const Change& other);
  Change& operator=(Change&& other) noexcept;
  ~Change();
};

// A shared store applies merges and alterations as release 551ca8e did until all its replicas know better, because they
// have to agree.
enum class Rules : std::uint8_t { released, present };

class Spreading;

struct Entry {
  std::uint64_t clock_ns = 0;  // since 1970
  std::vector<Change> changes;
  std::uint32_t failures_max = 0;  // that the available machines could tolerate. A strict space may not ask for more.
  Rules rules = Rules::present;
  Spreading* spreading = nullptr;  // The root of a shared store has one.
};

}  // namespace m31::store
