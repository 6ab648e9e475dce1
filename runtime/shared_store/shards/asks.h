// What the leader can ask of one copy of a shard, in AskShard. Each comment says what the answer is.
#pragma once

#include <cstdint>
#include <string>
#include <variant>
#include <vector>

#include "runtime/shared_store/shards/evidence.h"
#include "store/records/search.h"

namespace m31::runtime::replication {

// What a recovered root has to know about a copy that has come further than its queue.
struct Adoption {
  QueuePosition position;
  Growth growth;
  std::uint64_t definition_count = 0;
  std::string definitions;  // the space's row `i`
  auto fields() { return std::tie(position, growth, definition_count, definitions); }
};

namespace asks {

struct LookUp {
  std::vector<WantedBase> wanted;
  struct Answer {
    std::uint64_t stamp = 0;
    std::vector<std::string> stored;
    auto fields() { return std::tie(stamp, stored); }
  };
  auto fields() { return std::tie(wanted); }
};

struct RunQuery {  // the result of that query (../queries/queries.h)
  std::string query;
  auto fields() { return std::tie(query); }
};

struct ShortPage {  // a store::Result<store::Page>
  std::vector<store::Condition> conditions;
  std::string position;
  store::View view;
  store::PageSize size;
  auto fields() { return std::tie(conditions, position, view, size); }
};

struct Figures {  // a store::Result<store::SearchFigures>
  std::vector<store::Condition> conditions;
  store::Reading reading{};
  store::View view;
  auto fields() { return std::tie(conditions, reading, view); }
};

struct ChangesFrom {  // a store::Result<store::Versions>
  std::vector<store::Condition> conditions;
  std::string position;
  bool only_checks = false;  // whether the feed still has that position
  auto fields() { return std::tie(conditions, position, only_checks); }
};

struct Try {  // a Trial
  store::Change change;
  auto fields() { return std::tie(change); }
};

struct Describe {  // a CopyReport
  auto fields() { return std::tie(); }
};

struct Measure {  // an Adoption
  auto fields() { return std::tie(); }
};

struct OpenView {  // a CopyReport. FetchRows then reads the view.
  std::uint64_t view = 0;
  bool is_for_backup = false;  // It leaves out the index and the feed.
  auto fields() { return std::tie(view, is_for_backup); }
};

}  // namespace asks

using ShardAsk = std::variant<asks::LookUp, asks::RunQuery, asks::ShortPage, asks::Figures, asks::ChangesFrom,
                              asks::Try, asks::Describe, asks::Measure, asks::OpenView>;

}  // namespace m31::runtime::replication
