// The reads of a shared store. A client sends a Query, and a replica runs it on its own copy. That copy cannot be
// written to, so a query that would have to write fails as `not_writable`, and the client sends the change instead.
#pragma once

#include "runtime/shared_store/protocol/store_formats.h"
#include "runtime/shared_store/queries/block_queries.h"
#include "store/files/file_store.h"

namespace m31::runtime::replication {

struct Sources {
  store::Store& store;
  store::FileStore& files;
  store::lmdb::Environment& environment;
  const store::Redundancy& redundancy;
  const Disks& disks;
};

namespace queries {

struct Defaults {
  auto fields() { return std::tie(); }
  auto run(const Sources& from) const { return from.store.defaults(); }
};
struct ExistingSpace {
  store::Space space;
  store::GivenOptions options;
  auto fields() { return std::tie(space, options); }
  auto run(const Sources& from) const { return from.store.add_space(space, options); }
};
struct Repeated {
  store::Change change;
  auto fields() { return std::tie(change); }
  auto run(const Sources& from) const { return from.store.change(change); }
};
struct Get {
  std::uint32_t space = 0;
  data::Datum key;
  store::View view;
  auto fields() { return std::tie(space, key, view); }
  auto run(const Sources& from) const { return from.store.get(space, key, view); }
};
struct Search {
  std::uint32_t space = 0;
  std::vector<store::Condition> conditions;
  std::size_t records_max = 0;
  store::View view;
  auto fields() { return std::tie(space, conditions, records_max, view); }
  auto run(const Sources& from) const { return from.store.search(space, conditions, records_max, view); }
};
struct Page {
  std::uint32_t space = 0;
  std::vector<store::Condition> conditions;
  std::string position;
  store::View view;
  auto fields() { return std::tie(space, conditions, position, view); }
  auto run(const Sources& from) const { return from.store.page(space, conditions, position, view); }
};
struct Count {
  std::uint32_t space = 0;
  std::vector<store::Condition> conditions;
  store::View view;
  auto fields() { return std::tie(space, conditions, view); }
  auto run(const Sources& from) const { return from.store.count(space, conditions, view); }
};
struct Explain {
  std::uint32_t space = 0;
  std::vector<store::Condition> conditions;
  store::Reading reading{};
  store::View view;
  auto fields() { return std::tie(space, conditions, reading, view); }
  auto run(const Sources& from) const { return from.store.explain(space, conditions, reading, view); }
};
struct History {
  std::uint32_t space = 0;
  data::Datum key;
  std::string position;
  store::View view;
  auto fields() { return std::tie(space, key, position, view); }
  auto run(const Sources& from) const { return from.store.history(space, key, position, view); }
};
struct Tags {
  auto fields() { return std::tie(); }
  auto run(const Sources& from) const { return from.store.tags(); }
};
struct Branches {
  auto fields() { return std::tie(); }
  auto run(const Sources& from) const { return from.store.branches(); }
};
struct StampAt {
  std::int64_t time_ns = 0;
  auto fields() { return std::tie(time_ns); }
  auto run(const Sources& from) const { return from.store.stamp_at(time_ns); }
};
struct WatchFrom {
  std::uint32_t space = 0;
  std::optional<std::uint64_t> since;
  auto fields() { return std::tie(space, since); }
  auto run(const Sources& from) const { return from.store.watch(space, since); }
};
struct Changes {
  std::uint32_t space = 0;
  std::vector<store::Condition> conditions;
  std::string position;
  auto fields() { return std::tie(space, conditions, position); }
  auto run(const Sources& from) const { return from.store.changes(space, conditions, position); }
};
struct Labels {
  store::Subject subject;
  auto fields() { return std::tie(subject); }
  auto run(const Sources& from) const { return from.store.labels(subject); }
};
struct Labeled {
  std::vector<store::Condition> conditions;
  auto fields() { return std::tie(conditions); }
  auto run(const Sources& from) const { return from.store.labeled(conditions); }
};
struct Unindexed {
  std::uint32_t space = 0;
  auto fields() { return std::tie(space); }
  auto run(const Sources& from) const { return from.store.count_unindexed(space); }
};
struct Spaces {
  auto fields() { return std::tie(); }
  auto run(const Sources& from) const { return from.store.spaces(); }
};
struct Redundancy {
  auto fields() { return std::tie(); }
  auto run(const Sources& from) const { return store::Result<store::Redundancy>(from.redundancy); }
};
struct FindFile {
  std::string path;
  auto fields() { return std::tie(path); }
  auto run(const Sources& from) const { return from.files.find(path); }
};
struct ListFiles {
  std::string prefix;
  auto fields() { return std::tie(prefix); }
  auto run(const Sources& from) const {
    auto files = from.files.list(prefix, [](std::string_view) { return true; });
    if (!files) return files;
    // The answer has a limit. A lineage of one zero byte says that the client has to ask for the file itself.
    constexpr std::size_t lineage_bytes_max = std::size_t{4} << 20;
    std::size_t bytes = 0;
    for (store::FileRecord& file : *files) {
      bytes += file.lineage().size();
      if (bytes > lineage_bytes_max && !file.lineage().empty()) file.set_lineage({'\0'});
    }
    return files;
  }
};
struct Preview {
  std::uint32_t space = 0;
  data::Datum key;
  std::vector<store::Command> commands;
  store::View view;
  auto fields() { return std::tie(space, key, commands, view); }
  std::vector<const store::Command*> each_command() const;
  auto run(const Sources& from) const { return from.store.preview(space, key, each_command(), view); }
};
// No member sends this any more. It keeps the positions of the later queries.
struct ReadFile {
  store::FileRecord file;
  std::uint64_t at = 0, size_bytes = 0;
  auto fields() { return std::tie(file, at, size_bytes); }
  store::Result<std::string> run(const Sources& from) const;
};
struct Placements {
  auto fields() { return std::tie(); }
  auto run(const Sources& from) const { return from.files.placements(); }
};
struct DroppedValues {
  std::vector<store::KeyInView> records;
  auto fields() { return std::tie(records); }
  auto run(const Sources& from) const { return from.store.dropped_values(records); }
};
struct Session {
  std::string name;
  std::optional<std::string> position;
  auto fields() { return std::tie(name, position); }
  auto run(const Sources& from) const { return from.store.session(name, position); }
};
struct Authors {
  store::KeyInView record;
  std::vector<std::uint64_t> stamps;
  auto fields() { return std::tie(record, stamps); }
  auto run(const Sources& from) const { return from.store.authors(record, stamps); }
};
struct Services {
  std::string name;
  auto fields() { return std::tie(name); }
  auto run(const Sources& from) const { return from.store.services(name); }
};

struct Shards {
  std::uint32_t space = 0;
  auto fields() { return std::tie(space); }
  auto run(const Sources& from) const { return from.store.shards(space); }
};

// Returns whether the space of this name is spread. If there is none, it returns whether a new one would be because it
// has several partitions.
struct IsSpread {
  std::string name;
  auto fields() { return std::tie(name); }
  store::Result<bool> run(const Sources& from) const;
};

// A new one goes last.
using Query =
    std::variant<Defaults, ExistingSpace, Repeated, Get, Search, Page, Count, Explain, History, Tags, Branches, StampAt,
                 WatchFrom, Changes, Labels, Labeled, Unindexed, Spaces, Redundancy, FindFile, ListFiles, Preview,
                 ReadFile, Placements, ChooseHolders, IsConfined, Locate, ReadChunks, CopiesOn, FactsOf, PlanBlocks,
                 DroppedValues, Session, Authors, Services, Shards, IsSpread>;

}  // namespace queries

template <class Query>
using ResultOf = decltype(std::declval<Query>().run(std::declval<Sources>()));

std::string encode_query(const queries::Query& query);
// Returns the encoded result, which is an error if the query is malformed or its result is too large.
std::string run_query(std::string_view query, const Sources& from);
// Returns an encoded result as it is, or a failure if it is too large.
std::string within_limit(std::string result);
std::string encode_failure(store::Error error);  // as the result of any query or write

template <class T>
T decode_result(const store::Result<std::string>& bytes) {
  if (!bytes) return std::unexpected(bytes.error());
  if (auto result = codec::decode<T>(*bytes)) return std::move(*result);
  return std::unexpected(store::Error{store::ErrorCode::io, "the shared store sent a malformed answer"});
}

// Returns the value that a question was answered with.
template <class T>
store::Result<T> decode_answer(const store::Result<std::string>& bytes) {
  return decode_result<store::Result<T>>(bytes ? store::Result<std::string>(codec::encode(true) + *bytes) : bytes);
}

// Returns the result in the answer to a Read of this one query.
template <class Query>
ResultOf<Query> result_in(const store::Result<std::string>& answer) {
  if (!answer) return std::unexpected(answer.error());
  auto results = codec::decode<std::vector<std::string>>(*answer);
  return decode_result<ResultOf<Query>>(results && results->size() == 1 ? std::move(results->front()) : "");
}

}  // namespace m31::runtime::replication
