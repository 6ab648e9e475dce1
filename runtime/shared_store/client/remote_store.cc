#include "runtime/shared_store/client/remote_store.h"

#include <algorithm>
#include <cstdlib>
#include <map>
#include <thread>

#include "runtime/base/io/blocking_pool.h"
#include "runtime/shared_store/client/connection.h"
#include "store/history/authors.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

using data::Datum;
using store::Condition;
using store::Result;
using store::View;

// Tokens that stay do no harm, and the store drops them an hour later, so a shell does not wait long to end.
constexpr std::uint64_t retiring_patience_ns = second_ns / 2;
constexpr std::size_t gets_at_once_max = 1000;

template <class T>
bool has_failed_as(const Result<T>& result, store::ErrorCode code) {
  return !result && result.error().code == code;
}

class RemoteCommitListener final : public store::CommitListener {
 public:
  RemoteCommitListener(Routes& routes, std::function<void()> notify)
      : connection_(routes), thread_(start_quiet_thread([this, notify = std::move(notify)] { listen(notify); })) {}
  ~RemoteCommitListener() override {
    is_stopping_ = true;
    connection_.close();
    thread_.join();
  }

 private:
  void listen(const std::function<void()>& notify) {
    for (std::uint64_t seen = 0; !is_stopping_;) {
      const auto applied = decode_answer<std::uint64_t>(connection_.ask(AwaitCommit{seen}));
      if (!applied && !has_failed_as(applied, store::ErrorCode::unavailable)) return;
      if (applied && std::exchange(seen, *applied) != *applied) notify();
    }
  }

  Connection connection_;
  std::atomic<bool> is_stopping_ = false;
  std::thread thread_;
};

class RemoteStore final : public store::Store {
 public:
  RemoteStore(Routes& routes, bool reads_stale) : routes_(routes), connection_(routes), reads_stale_(reads_stale) {}

  Result<std::vector<store::Space>> spaces() override;
  Result<std::vector<store::Space>> cached_spaces() override { return is_cache_current() ? spaces_ : spaces(); }
  Result<store::Space> add_space(const store::Space& wanted, const store::GivenOptions& options) override;
  Result<store::SpaceOptions> defaults() override { return ask(queries::Defaults{}); }
  std::vector<Result<store::BatchResult>> apply(const std::vector<store::Batch>& batches) override;
  Result<store::Outcome> change(store::Change change) override;

  Result<std::optional<store::Record>> get(std::uint32_t space, const Datum& key, const View& view) override;
  void expect_gets(const std::vector<store::KeyInView>& gets) override;
  bool is_remote() const override { return true; }
  Result<store::Preview> preview(std::uint32_t space, const Datum& key,
                                 const std::vector<const store::Command*>& commands, const View& view) override {
    std::vector<store::Command> copies(commands.size());
    std::ranges::transform(commands, copies.begin(), [](const store::Command* command) { return *command; });
    return ask(queries::Preview{space, key, std::move(copies), view});
  }
  Result<store::Records> search(std::uint32_t space, const std::vector<Condition>& conditions, std::size_t records_max,
                                const View& view) override {
    return ask(queries::Search{space, conditions, records_max, view}, view);
  }
  Result<store::Page> page(std::uint32_t space, const std::vector<Condition>& conditions, const std::string& from,
                           const View& view) override {
    return ask(queries::Page{space, conditions, from, view}, view);
  }
  Result<std::uint64_t> count(std::uint32_t space, const std::vector<Condition>& conditions,
                              const View& view) override {
    return ask(queries::Count{space, conditions, view}, view);
  }
  Result<std::string> explain(std::uint32_t space, const std::vector<Condition>& conditions, store::Reading reading,
                              const View& view) override {
    return ask(queries::Explain{space, conditions, reading, view}, view);
  }
  Result<store::Versions> history(std::uint32_t space, const Datum& key, const std::string& from,
                                  const View& view) override {
    return ask(queries::History{space, key, from, view}, view);
  }
  Result<std::vector<std::vector<store::Label>>> dropped_values(const std::vector<store::KeyInView>& records) override {
    return ask(queries::DroppedValues{records}, records.empty() ? View{} : records.front().view);
  }
  Result<std::vector<store::Author>> authors(const store::KeyInView& record,
                                             const std::vector<std::uint64_t>& stamps) override {
    return ask(queries::Authors{record, stamps}, record.view);
  }
  Result<std::vector<store::Mark>> tags() override { return ask(queries::Tags{}); }
  Result<std::vector<store::Mark>> branches() override { return ask(queries::Branches{}); }
  Result<std::uint64_t> stamp_at(std::int64_t time_ns) override { return ask(queries::StampAt{time_ns}); }

  Result<std::string> watch(std::uint32_t space, std::optional<std::uint64_t> since) override {
    return ask_watching(queries::WatchFrom{space, since});
  }
  Result<store::Versions> changes(std::uint32_t space, const std::vector<Condition>& conditions,
                                  const std::string& from) override {
    return ask_watching(queries::Changes{space, conditions, from});
  }
  std::unique_ptr<store::CommitListener> listen_for_commits(std::function<void()> notify) override {
    return std::make_unique<RemoteCommitListener>(routes_, std::move(notify));
  }

  Result<std::vector<store::Label>> labels(const store::Subject& subject) override {
    return ask(queries::Labels{subject});
  }
  Result<std::vector<store::Subject>> labeled(const std::vector<Condition>& conditions) override {
    return ask(queries::Labeled{conditions});
  }
  Result<store::SessionPage> session(const std::string& name, const std::optional<std::string>& from) override {
    return connection_.read(queries::Session{name, from}, Consistency::linearizable);
  }
  Result<std::vector<store::NamedService>> services(const std::string& name) override {
    return connection_.read(queries::Services{name}, Consistency::linearizable);
  }
  Result<store::Redundancy> redundancy() override { return ask(queries::Redundancy{}); }
  Result<std::uint64_t> count_unindexed(std::uint32_t space) override { return ask(queries::Unindexed{space}); }
  Result<std::vector<store::ShardStatus>> shards(std::uint32_t space) override { return ask(queries::Shards{space}); }
  void interrupt() override { connection_.interrupt(); }
  Result<void> retire(std::uint64_t incarnation_high, std::uint64_t incarnation_low) override;

  // The replicas do all of this by themselves.
  bool is_behind() const override { return false; }
  void catch_up() override {}
  Result<bool> sweep() override { return false; }
  Result<bool> retire_killed() override { return false; }

 private:
  bool is_cache_current() const {
    const Client& client = connection_.client();
    return cached_from_ == std::pair(client.generation(), client.catalogue_version());
  }
  Consistency consistency_of(const View& view) const {
    return reads_stale_ || view.may_be_stale ? Consistency::local : Consistency::linearizable;
  }
  // Requests name spaces and attributes by their numbers. So one is only repeated in a new generation, and `send`
  // called again, if that has the same spaces.
  template <class Send>
  auto in_same_catalogue(Send send) -> decltype(send()) {
    const GenerationId generation = connection_.client().generation();
    auto result = send();
    const auto is_replaced = [&] {
      return has_failed_as(result, store::ErrorCode::outdated) && connection_.client().generation() != generation;
    };
    if (!is_replaced()) return result;
    const std::string before = codec::encode(spaces_);
    if (const auto now = spaces(); now && codec::encode(*now) == before) result = send();
    if (!is_replaced()) return result;
    return std::unexpected(
        store::Error{store::ErrorCode::stale, "the shared store was replaced by one with other spaces; try again"});
  }
  template <class Query>
  ResultOf<Query> ask(const Query& query, const View& view = {}) {
    return in_same_catalogue([&] { return connection_.read(query, consistency_of(view), true); });
  }
  template <class Query>
  ResultOf<Query> ask_watching(const Query& query) {
    const auto send = [&] {
      return in_same_catalogue([&] { return connection_.read(query, Consistency::linearizable, true); });
    };
    auto result = send();
    if (!has_failed_as(result, store::ErrorCode::not_writable)) return result;
    return change(store::Watch{query.space}).and_then([&](const store::Outcome&) { return send(); });
  }
  Result<store::Outcome> write(const Write& request) {
    expected_.clear();
    return in_same_catalogue([&] { return connection_.write(request, usual_patience_ns, true); });
  }
  Result<store::Outcome> write_new_space(const store::AddSpace& asked);
  Result<store::Space> check_spread(store::Space found, bool wanted);
  Result<store::Outcome> write_with_authors(const Write& request, std::span<const store::Batch> batches);
  void apply_some(std::span<const store::Batch> batches, std::string_view encoded,
                  std::vector<Result<store::BatchResult>>& results);

  Routes& routes_;
  Connection connection_;
  const bool reads_stale_;
  std::vector<store::Space> spaces_;
  std::pair<GenerationId, std::uint64_t> cached_from_{0, UINT64_MAX};  // the generation and its catalogue's version
  std::map<std::string, std::string> expected_;                        // results by query
};

// Programs are checked against the spaces, and that should not need a quorum.
Result<std::vector<store::Space>> RemoteStore::spaces() {
  auto found = connection_.read(queries::Spaces{}, reads_stale_ ? Consistency::local : Consistency::preferred);
  if (!found) return found;
  spaces_ = *found;
  cached_from_ = {connection_.client().generation(), connection_.client().catalogue_version()};
  return found;
}

Result<store::Space> RemoteStore::add_space(const store::Space& wanted, const store::GivenOptions& options) {
  const queries::ExistingSpace query{wanted, options};
  auto found = connection_.read(query, Consistency::preferred);
  if (has_failed_as(found, store::ErrorCode::not_writable)) {
    store::AddSpace asked{wanted, options};
    if (wanted.name.empty()) asked.space.name = wanted.key.name;
    found = write_new_space(asked).and_then(
        [&](const store::Outcome&) { return connection_.read(query, Consistency::linearizable); });
  }
  return found && options.spread ? check_spread(std::move(*found), *options.spread) : found;
}

Result<store::Outcome> RemoteStore::write_new_space(const store::AddSpace& asked) {
  static const bool spreads_all = std::getenv("M31_SPREAD_ALL") != nullptr;  // It is for tests.
  const std::optional<bool> is_given = asked.options.spread;
  Result<bool> spreads = is_given.value_or(spreads_all);
  if (!is_given && !spreads_all && asked.options.partitions.value_or(1) > 1)
    spreads = connection_.read(queries::IsSpread{asked.space.name}, Consistency::linearizable);
  if (!spreads) return std::unexpected(spreads.error());
  return connection_.write(*spreads ? write_of({store::AddSpreadSpace{asked}}) : write_of({asked}));
}

Result<store::Space> RemoteStore::check_spread(store::Space found, bool wanted) {
  const auto is_spread = connection_.read(queries::IsSpread{found.name}, Consistency::preferred);
  if (!is_spread) return std::unexpected(is_spread.error());
  if (*is_spread == wanted) return found;
  return std::unexpected(store::Error{store::ErrorCode::different_space,
                                      "space " + found.name + " already exists, and is " +
                                          (wanted ? "whole" : "spread") +
                                          "; to convert it, restore a backup with `m31sh store restore " +
                                          (wanted ? "--spread " : "--whole ") + found.name + "`"});
}

Result<store::Outcome> RemoteStore::change(store::Change change) {
  // Scripts repeat these at each run, also where they may only read.
  if (std::holds_alternative<store::AddBranch>(change) || std::holds_alternative<store::AlterSpace>(change))
    if (auto made = connection_.read(queries::Repeated{change}, Consistency::linearizable);
        !has_failed_as(made, store::ErrorCode::not_writable))
      return made;
  const auto* const checkpoint = std::get_if<store::CommitCheckpoint>(&change);
  return write_with_authors(write_of({change}), checkpoint ? checkpoint->writes.batches : store::Items<store::Batch>());
}

// `request` has one change.
Result<store::Outcome> RemoteStore::write_with_authors(const Write& request, std::span<const store::Batch> batches) {
  auto named = store::authors_change_for(batches);
  if (!named) return write(request);
  Write both = write_of({std::move(*named)});
  both.changes[0] = 2;  // It is the number of changes.
  both.changes.append(request.changes, 1);
  return write(both);
}

// `encoded` has the bytes of the batches, which were needed to know how many fit into a request.
void RemoteStore::apply_some(std::span<const store::Batch> batches, std::string_view encoded,
                             std::vector<Result<store::BatchResult>>& results) {
  std::string changes = codec::encode(std::vector<store::Change>{store::Writes{}});
  changes.pop_back();  // It is the number of batches.
  codec::write(batches.size(), changes);
  changes += encoded;
  auto outcome = write_with_authors({.changes = std::move(changes)}, batches);
  if (outcome && outcome->batches.size() != batches.size()) outcome = decode_result<Result<store::Outcome>>("");
  for (std::size_t i = 0; i < batches.size(); ++i) {
    results.push_back(outcome ? std::move(outcome->batches[i]) : std::unexpected(outcome.error()));
    const store::Batch& batch = batches[i];
    Result<store::BatchResult>& result = results.back();
    if (!batch.wants_last || !result || !result->applied_before || batch.commands.empty()) continue;
    result = get(batch.commands.back().space, batch.commands.back().key, {.branch = batch.branch})
                 .transform([](std::optional<store::Record> now) {
                   return store::BatchResult{true, std::move(now)};
                 });
  }
}

std::vector<Result<store::BatchResult>> RemoteStore::apply(const std::vector<store::Batch>& batches) {
  std::vector<Result<store::BatchResult>> results;
  std::string encoded;
  for (std::size_t i = 0; i < batches.size(); ++i) {
    const std::size_t before = encoded.size();
    codec::write(batches[i], encoded);
    if (before == 0 || encoded.size() <= usual_request_bytes_max) continue;
    apply_some({&batches[results.size()], &batches[i]}, std::string_view(encoded).substr(0, before), results);
    encoded.erase(0, before);
  }
  if (!encoded.empty()) apply_some(std::span(batches).subspan(results.size()), encoded, results);
  return results;
}

void RemoteStore::expect_gets(const std::vector<store::KeyInView>& gets) {
  expected_.clear();
  for (std::size_t from = 0; from + 1 < gets.size(); from += gets_at_once_max) {
    Read read{consistency_of({})};
    for (std::size_t i = from; i < std::min(from + gets_at_once_max, gets.size()); ++i)
      if (consistency_of(gets[i].view) == read.consistency)
        read.queries.push_back(encode_query(queries::Get{gets[i].space, gets[i].key, gets[i].view}));
    if (read.queries.empty()) continue;
    auto results = in_same_catalogue([&] { return connection_.read(read, true); });
    if (has_failed_as(results, store::ErrorCode::too_large)) continue;
    for (std::size_t i = 0; i < read.queries.size(); ++i)
      expected_[std::move(read.queries[i])] = results ? std::move((*results)[i]) : encode_failure(results.error());
    if (!results) return;
  }
}

Result<std::optional<store::Record>> RemoteStore::get(std::uint32_t space, const Datum& key, const View& view) {
  const queries::Get query{space, key, view};
  const auto fetched = expected_.empty() ? expected_.end() : expected_.find(encode_query(query));
  return fetched == expected_.end() ? ask(query, view) : decode_result<ResultOf<queries::Get>>(fetched->second);
}

Result<void> RemoteStore::retire(std::uint64_t incarnation_high, std::uint64_t incarnation_low) {
  if (!connection_.client().has_written()) return {};
  const std::vector<store::Change> changes{store::RetireSessions{{{incarnation_high, incarnation_low}}}};
  return store::without_value(connection_.write(write_of(changes), retiring_patience_ns));
}

class SharedStoreSource final : public StoreSource {
 public:
  SharedStoreSource(std::unique_ptr<Routes> routes, bool reads_stale)
      : routes_(std::move(routes)), reads_stale_(reads_stale) {}
  std::string name() const override { return "the shared store"; }
  bool may_exist() const override { return true; }
  Result<std::unique_ptr<store::Store>> open() override {
    return std::make_unique<RemoteStore>(*routes_, reads_stale_);
  }
  Result<std::unique_ptr<store::FileStore>> open_files() override { return open_remote_files(*routes_, reads_stale_); }

 private:
  const std::unique_ptr<Routes> routes_;
  const bool reads_stale_;
};

}  // namespace

std::shared_ptr<StoreSource> shared_store_source(std::unique_ptr<Routes> routes, bool reads_stale) {
  return std::make_shared<SharedStoreSource>(std::move(routes), reads_stale);
}

}  // namespace m31::runtime::replication
