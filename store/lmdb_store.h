// Store on one LMDB environment: it reads, keeps the index, and hands every other write to the state machine. format.md has
// the layout. Several LmdbStores, of one process or of many, may have the same directory.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "store/records/catalogue.h"
#include "store/records/index.h"
#include "store/records/index_runs.h"
#include "store/lmdb/lmdb.h"
#include "store/records/predicate.h"
#include "store/records/search.h"
#include "store/state_machine.h"
#include "store/store.h"

namespace m31::store {

struct OpenOptions {
  std::size_t map_bytes = std::size_t{4} << 30;   // address space, not disk; grows when full
  IndexLimits index;
};

// Makes the directory and those above it. Gives an errno.
int make_directory(const std::string& path);
// The environment of a directory, which is made when missing, with its format checked.
Result<std::shared_ptr<lmdb::Environment>> open_environment(const std::string& directory, const OpenOptions& options);
Result<std::unique_ptr<Store>> open_lmdb_store(const std::string& directory, const OpenOptions& options);

// True for file systems whose locks or memory maps other machines do not see. `magic` is statfs's f_type.
bool is_network_file_system(std::uint64_t magic);

class LmdbStore final : public Store {
 public:
  explicit LmdbStore(std::shared_ptr<lmdb::Environment> environment, IndexLimits limits = {}) : environment_(std::move(environment)), limits_(limits) {}

  Result<std::vector<Space>> spaces() override;
  using Store::add_space;
  Result<Space> add_space(const Space& wanted, const GivenOptions& options) override;
  Result<SpaceOptions> defaults() override;
  std::vector<Result<BatchResult>> apply(const std::vector<Batch>& batches) override;
  Result<Outcome> change(Change change) override;
  Result<std::optional<Record>> get(std::uint32_t space, const data::Datum& key, const View& view) override;
  Result<Preview> preview(std::uint32_t space, const data::Datum& key, const std::vector<const Command*>& commands, const View& view) override;
  Result<Records> search(std::uint32_t space, const std::vector<Condition>& conditions, std::size_t records_max, const View& view) override;
  Result<Page> page(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from, const View& view) override;
  Result<std::uint64_t> count(std::uint32_t space, const std::vector<Condition>& conditions, const View& view) override;
  Result<std::string> explain(std::uint32_t space, const std::vector<Condition>& conditions, Reading reading, const View& view) override;
  Result<Versions> history(std::uint32_t space, const data::Datum& key, const std::string& from, const View& view) override;
  Result<std::vector<Author>> authors(const KeyInView& record, const std::vector<std::uint64_t>& stamps) override;
  Result<std::vector<std::vector<Label>>> dropped_values(const std::vector<KeyInView>& records) override;
  Result<std::vector<Mark>> tags() override;
  Result<std::vector<Mark>> branches() override;
  Result<std::uint64_t> stamp_at(std::int64_t time_ns) override;
  Result<std::string> watch(std::uint32_t space, std::optional<std::uint64_t> since) override;
  Result<Versions> changes(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from) override;
  std::unique_ptr<CommitListener> listen_for_commits(std::function<void()> notify) override;
  Result<std::vector<Label>> labels(const Subject& subject) override;
  Result<std::vector<Subject>> labeled(const std::vector<Condition>& conditions) override;
  Result<SessionPage> session(const std::string& name, const std::optional<std::string>& from) override;
  Result<std::vector<NamedService>> services(const std::string& name) override;
  Result<std::uint64_t> count_unindexed(std::uint32_t space) override;
  bool is_behind() const override { return !catching_up_.empty(); }
  void catch_up() override;
  Result<bool> sweep() override;
  Result<void> retire(std::uint64_t incarnation_high, std::uint64_t incarnation_low) override;
  Result<bool> retire_killed() override;

  // A shard gives these parts of the answers for its space.
  Result<Page> short_page(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from, const View& view, PageSize size);
  Result<SearchFigures> figures(std::uint32_t space, const std::vector<Condition>& conditions, Reading reading, const View& view);

  // Returns the spaces that have an index which is nearly up to date.
  Result<std::vector<std::uint32_t>> indexed_spaces();
  // Makes catch_up work on the index of this space, if that is behind.
  void want_index(std::uint32_t space);
  // It is one of so many shards, which together should lag no more than the index of a whole space.
  void share_index_lag(std::size_t shards) { behind_max_ = behind_max / shards; }
  // The index only grows while all databases together stay within this size.
  void limit_index(std::uint64_t store_bytes_max) { store_bytes_max_ = store_bytes_max; }

 private:
  // These call `body` in a read transaction, with the catalogue up to date.
  template <class T, class Body>
  Result<T> reading(Body body);                            // body(tables)
  template <class T, class Body>
  Result<T> reading(std::uint32_t space, const View& view, Body body);   // body(tables, space, reader of the view or null)
  // Gives `body` a Search, after some work on the index if that is behind and could serve.
  template <class T, class Body>
  Result<T> searched(std::uint32_t space, const std::vector<Condition>& conditions, const View& view, bool may_catch_up, Body body);
  Result<void> write_index(const std::function<void(Tables&)>& body);
  bool may_have_room_for_slice(Tables& tables, std::uint32_t space) const;
  void write_slice(std::uint32_t space);
  Result<void> keep_watching(std::uint32_t space);
  std::vector<Result<BatchResult>> apply_some(std::span<const Batch> batches);

  std::shared_ptr<lmdb::Environment> environment_;
  const IndexLimits limits_;
  Catalogue catalogue_;
  StateMachine machine_{catalogue_};
  std::uint64_t state_read_ = 0;                           // the number of the last read transaction; 0: read the catalogue again
  std::map<std::uint32_t, std::uint32_t> run_counts_;      // by space, in that state
  Predicate predicate_;                                    // of the search being made
  std::map<std::uint32_t, std::string> catching_up_;       // by space: for index_step
  std::uint64_t store_bytes_max_ = UINT64_MAX;
  std::size_t behind_max_ = behind_max;
  std::map<std::uint32_t, std::uint64_t> refused_bytes_;   // by space: the size of the slice that did not fit
};

}  // namespace m31::store
