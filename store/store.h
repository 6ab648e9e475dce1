// The embedded store: one LMDB environment in a directory, shared by processes. Layout and reasons: store/format.md.
//
// Space = key attribute + attributes + options. A record is a typed value in compact form with a
// version and a stamp. Commands change it: a batch of commands that one fibril flushes is applied
// whole, in one transaction, together with its exactly-once token, so a batch that is applied
// again after a crash or a restart changes nothing, as long as a process lives that applied one of the same session.
//
// Blocking: every function may block on the disk or on another process's write lock; call them on
// a store thread, never on a processor or the event loop. Thread safety: one Store may be used by
// one thread at a time; reads open and end their own read transaction.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "kernel/data/datum.h"
#include "store/sessions/session.h"

namespace m31::store {

enum class ErrorCode { cannot_open, not_writable, full, no_memory, io, damaged, newer_format, no_space, different_space, bad_record, conflict, network_file_system, too_large, stale,
                       outdated /* a record does not have the stamp that was read */, denied, not_found, older_format,
                       unavailable /* a shared store cannot be reached */, unknown_outcome /* a write may or may not have been made */,
                       last = unknown_outcome };

struct Error {
  ErrorCode code;
  std::string message;   // what, where and what to try: for a person
};

template <class T>
using Result = std::expected<T, Error>;

struct Attribute {
  std::string name;
  const types::Type* type = nullptr;
  bool queryable = true;                       // indexed
  std::optional<data::Datum> fallback;         // for writes that leave it out, instead of the zero of its type
  bool merges_by_adding = false;               // A merge adds the differences of both sides.
  std::uint32_t number = 0;                    // The store assigns it, and it is the same after every alteration.
  std::vector<std::string> former_names;
};

struct SpaceOptions {
  std::uint32_t partitions = 8;
  std::uint32_t failures = 0;
  bool versioning = false;
  bool strict = false;
  std::uint64_t keep_ns = 0;                   // how long a version is kept after it was replaced; 0: for ever
};

// The options that a program has written out. The others come from an existing space, or from the store's defaults.
struct GivenOptions {
  std::optional<std::uint32_t> partitions, failures;
  std::optional<bool> versioning, strict;
  std::optional<std::uint64_t> keep_ns;
  std::optional<bool> spread{};                // Only a shared store heeds it, and only for a new space.

  static GivenOptions all_of(const SpaceOptions& all) { return {all.partitions, all.failures, all.versioning, all.strict, all.keep_ns}; }
  SpaceOptions over(const SpaceOptions& others) const {
    return {partitions.value_or(others.partitions), failures.value_or(others.failures), versioning.value_or(others.versioning),
            strict.value_or(others.strict), keep_ns.value_or(others.keep_ns)};
  }
};

struct Space {
  std::uint32_t id = 0;                        // given by the store
  std::string name;                            // its key's name unless told otherwise
  Attribute key;
  std::vector<Attribute> attributes;           // without the key, in the order declared
  SpaceOptions options;
  std::vector<std::string> dropped;            // names of attributes that it has had
  const types::Type* record_type() const;      // {key, attributes...}
};

enum class Operation : std::uint8_t {          // built-in, applied to one attribute of one record
  assign,                                      // any type
  add,                                         // Int: merges by addition; Int.incr is add 1
  last = add,
};

struct AttributeChange {
  std::uint32_t attribute = 0;                 // Attribute::number
  Operation operation = Operation::assign;
  data::Datum operand;
};

// Who wrote a version of a record. All of it is empty if that is not known.
struct Author {
  std::string node, function;
  std::uint64_t fingerprint_high = 0, fingerprint_low = 0;   // of the function's source
  bool operator==(const Author&) const = default;
  auto fields() { return std::tie(node, function, fingerprint_high, fingerprint_low); }
};
inline constexpr std::uint8_t no_author = UINT8_MAX;
// Returns the place of the author in the list, to which it may be added. That is `no_author` if the list is full.
std::uint8_t place_among(std::vector<Author>& authors, Author author);

struct Command {                               // on one record; missing records start from the types' zeros
  std::uint32_t space = 0;
  data::Datum key;
  std::vector<AttributeChange> changes;
  bool replace = false;                        // put: attributes not named get their zero
  bool deletes = false;                        // instead of any change
  bool only_checks = false;                    // It changes nothing, and does not create the record.
  bool forgets_labels = false;                 // It stands for a delete and a later write.
  std::uint8_t author = no_author;             // its place in Batch::authors
  std::uint16_t writes = 1;                    // It is the sum of the increments of so many flushes, and the version grows by that.
  std::optional<std::uint64_t> if_version;     // refused with conflict otherwise; 0 = must not exist
  std::optional<std::uint64_t> if_stamp;       // refused as outdated otherwise; 0 = must not exist
};

// Identifies one flush of one fibril for ever: incarnation of the process that made the fibril, its number, the epoch of its
// latest start and the flush's sequence number.
struct Token {
  std::uint64_t incarnation_high = 0, incarnation_low = 0, fibril = 0;
  std::uint32_t epoch = 0;
  std::uint32_t sequence = 0;
  std::uint64_t hash = 0;                      // of the batch's bytes: a re-run that differs is reported, not applied
};

struct Batch {
  Token token;
  std::vector<Command> commands;               // increments of one key already added up
  bool wants_last = false;                     // BatchResult::last is asked for
  std::string branch;                          // empty: the trunk
  std::vector<Author> authors{};               // They are only kept for spaces with versioning.
  // A local store also takes the sum of several flushes as one batch. It refuses that if it knows one of their tokens,
  // or if it would have to record each flush of a record, for its history or for a watcher.
  std::vector<Token> other_tokens{};
};

// What a read sees: a branch, the trunk as it was at a stamp, or by default the trunk as it is.
struct View {
  std::string branch;
  std::uint64_t at = 0;
  bool may_be_stale = false;                   // Any replica of a shared store may answer, even without a quorum.
  bool operator==(const View&) const = default;
  bool is_present() const { return at == 0 && branch.empty(); }
};

struct Record {
  data::Datum value;                           // of the space's record_type
  std::uint64_t version = 0;
  std::uint64_t stamp = 0;
  const types::Type* type = nullptr;           // that type when the record was read
};

struct BatchResult {
  bool applied_before = false;                 // the token was known: nothing was done now
  std::optional<Record> last;                  // the last command's record right after the batch (of a delete: before it); as it is now if applied_before
};

enum class Comparison : std::uint8_t { equal, less, less_equal, greater, greater_equal, last = greater_equal };
inline constexpr std::string_view comparison_signs[] = {"==", "<", "<=", ">", ">="};

struct Condition {                             // attribute (or key), comparison, value. None and NaN are neither less nor greater
  std::string attribute;
  data::Datum value;
  Comparison comparison = Comparison::equal;
};

// What a search found, as it was stored: a fibril makes its values from that, with no Datum between.
struct Records {
  const types::Type* type = nullptr;           // the space's record_type
  std::size_t count = 0;
  std::string bodies;                          // one after the other, in compact form that has been checked
  std::vector<data::Datum> decoded() const;
};

inline constexpr std::size_t page_records_max = 1000;
inline constexpr std::size_t page_bytes_max = std::size_t{4} << 20;   // the record that passes it is a page's last
enum class Reading : std::uint8_t { at_once, in_pages, last = in_pages };

// Some records in key order, perhaps none, and where those after them begin: empty at the end.
struct Page {
  Records records;
  std::string next;
};

// A record as it would be after commands that have not been applied.
struct Preview {
  std::optional<Record> record;
  std::uint64_t stamp_read = 0;                // of the stored record; 0: there is none
  std::optional<Error> refusal;                // why the commands cannot be applied to it
};

// What one flush made of a record.
struct Version {
  std::uint64_t version = 0, stamp = 0;
  std::optional<data::Datum> record;           // none: it was deleted
  std::optional<data::Datum> before;           // only in the feed of changes
};

struct Versions {
  const types::Type* type = nullptr;           // of the records
  std::vector<Version> versions;
  std::string next;                            // where the following page begins
};

// A tag, or a branch and its base.
struct Mark {
  std::string name;
  std::uint64_t stamp = 0;
};

// An attribute that the trunk and a branch have changed in different ways. If one of them has deleted the record, `attribute` is
// empty and the values are whole records. All values are boxed, or None.
struct MergeConflict {
  std::string space, attribute;
  data::Datum key, base, trunk, branch;
};

// What carries labels: a stored file, or else a record.
struct Subject {
  std::string path;
  std::uint32_t space = 0;
  data::Datum key;
};

struct Label {
  std::string name;
  data::Datum value;                           // boxed: a String, an Int, a Float, a Bool or a time
};

// What a change gives back. Each kind of change uses its own fields.
struct Outcome {
  std::vector<Result<BatchResult>> batches;
  std::uint64_t number = 0;
  std::vector<MergeConflict> conflicts;
};

// How well a store is protected against the loss of machines.
struct Redundancy {
  std::uint32_t copies = 1, failures_tolerated = 0;
  std::string advice;                          // how to make it tolerate more, if that is not obvious
};

// One part of a spread space.
struct ShardStatus {
  std::uint32_t number = 0;
  std::optional<std::uint64_t> records;        // It is unknown while no holder answers.
  std::uint64_t used_bytes = 0;                // of one copy
  std::uint64_t behind_bytes = 0;              // of the writes that some copy still lacks
  std::vector<std::string> nodes;              // the members that have a sound copy and answer
  auto fields() { return std::tie(number, records, used_bytes, behind_bytes, nodes); }
};

struct KeyInView {
  std::uint32_t space = 0;
  data::Datum key;
  View view;
};

// Some of what the last checkpoint of a durable session has.
struct SessionPage {
  std::optional<SessionHead> head;             // none: there is no such session
  std::vector<Result<BatchResult>> verdicts;   // on the checkpoint's batches; only in the first page
  std::vector<SessionPiece> pieces;
  std::string next;                            // where the following page begins; empty at the end
};

// Calls a function, on a thread of its own, after another process may have committed to a store. It can be early, or miss a commit.
class CommitListener {
 public:
  virtual ~CommitListener() = default;
};

struct Change;                                 // store/entry.h

class Store {
 public:
  // Makes the directory when missing. Two processes may hold the same one.
  static Result<std::unique_ptr<Store>> open(const std::string& directory);
  virtual ~Store() = default;

  virtual Result<std::vector<Space>> spaces() = 0;
  // Returns the spaces without a round trip to another machine, so a recent change may be missing. A caller that fails with these asks again.
  virtual Result<std::vector<Space>> cached_spaces() { return spaces(); }
  // An equal one is opened, and so is one that was equal before it was altered; a different one is an error that shows the difference.
  virtual Result<Space> add_space(const Space& wanted, const GivenOptions& options) = 0;
  Result<Space> add_space(const Space& wanted) { return add_space(wanted, GivenOptions::all_of(wanted.options)); }
  virtual Result<SpaceOptions> defaults() = 0;
  // Applies several fibrils' batches in one transaction with one fsync; each has its own verdict.
  virtual std::vector<Result<BatchResult>> apply(const std::vector<Batch>& batches) = 0;
  // Applies any other change in a transaction of its own.
  virtual Result<Outcome> change(Change change) = 0;

  virtual Result<std::optional<Record>> get(std::uint32_t space, const data::Datum& key, const View& view = {}) = 0;
  // Announces the gets that come next, so that they can share one round trip. It discards what an earlier call has fetched.
  virtual void expect_gets(const std::vector<KeyInView>& /*gets*/) {}
  virtual bool is_remote() const { return false; }
  // Returns what `commands`, which all have this key, would make of the record.
  virtual Result<Preview> preview(std::uint32_t space, const data::Datum& key, const std::vector<const Command*>& commands, const View& view) = 0;
  // Records for which all conditions hold, in key order; visits only the index ranges that can match.
  virtual Result<Records> search(std::uint32_t space, const std::vector<Condition>& conditions, std::size_t records_max, const View& view = {}) = 0;
  // The same page by page, each as it is when its page is read; `from` is the `next` of the page before, or empty. (Keys over
  // 224 bytes that begin alike come in the order of their hashes.)
  virtual Result<Page> page(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from, const View& view = {}) = 0;
  virtual Result<std::uint64_t> count(std::uint32_t space, const std::vector<Condition>& conditions, const View& view = {}) = 0;
  virtual Result<std::string> explain(std::uint32_t space, const std::vector<Condition>& conditions, Reading reading, const View& view = {}) = 0;

  // Returns a page of a record's versions, the newest first. `from` is as for page().
  virtual Result<Versions> history(std::uint32_t space, const data::Datum& key, const std::string& from, const View& view = {}) = 0;
  // Returns the author of each of these versions of a record.
  virtual Result<std::vector<Author>> authors(const KeyInView& record, const std::vector<std::uint64_t>& stamps) = 0;
  // Returns for each record the values that it had at `view.at` of attributes that have been dropped, under each of their names.
  virtual Result<std::vector<std::vector<Label>>> dropped_values(const std::vector<KeyInView>& records) = 0;
  virtual Result<std::vector<Mark>> tags() = 0;
  virtual Result<std::vector<Mark>> branches() = 0;
  // Returns the stamp that shows the store as it was at this time, or as it is now if the time has not come yet.
  virtual Result<std::uint64_t> stamp_at(std::int64_t time_ns) = 0;

  // Has writers record the changes of a space, and returns the position after the stamp `since`, or else the present one.
  virtual Result<std::string> watch(std::uint32_t space, std::optional<std::uint64_t> since) = 0;
  // Returns changes after a position in which the record matches before or after. If `next` equals `from`, there are none yet.
  // A watcher has to call it at least once in ten minutes.
  virtual Result<Versions> changes(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from) = 0;
  virtual std::unique_ptr<CommitListener> listen_for_commits(std::function<void()> notify) = 0;

  virtual Result<std::vector<Label>> labels(const Subject& subject) = 0;
  // Returns what has labels for which all conditions hold, files first, each in the order of their keys. The values are boxed.
  virtual Result<std::vector<Subject>> labeled(const std::vector<Condition>& conditions) = 0;

  // Returns only the head, unless there is a `from`, which is as for page().
  virtual Result<SessionPage> session(const std::string& name, const std::optional<std::string>& from) = 0;
  // Returns the service of this name, if there has been one. An empty name stands for all.
  virtual Result<std::vector<NamedService>> services(const std::string& name) = 0;

  virtual Result<Redundancy> redundancy() { return Redundancy{}; }
  // Returns nothing for a space that is whole.
  virtual Result<std::vector<ShardStatus>> shards(std::uint32_t /*space*/) { return {}; }
  // Any thread: makes a read that waits for another machine give up.
  virtual void interrupt() {}
  virtual Result<std::uint64_t> count_unindexed(std::uint32_t space) = 0;
  // Whether a search has found an index behind and left it so; catch_up() writes the next slice of it.
  virtual bool is_behind() const = 0;
  virtual void catch_up() = 0;
  // Removes some of the versions and changes that have expired: true while there may be more.
  virtual Result<bool> sweep() = 0;
  // Forgets tokens of `incarnation` once its session's results are in.
  virtual Result<void> retire(std::uint64_t incarnation_high, std::uint64_t incarnation_low) = 0;
  // Forgets tokens of sessions that were killed, some thousand at a time: true while there may be more.
  virtual Result<bool> retire_killed() = 0;
};

}  // namespace m31::store
