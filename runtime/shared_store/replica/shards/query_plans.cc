#include "runtime/shared_store/replica/shards/query_plans.h"

#include <algorithm>
#include <numeric>
#include <type_traits>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/data/order.h"
#include "runtime/shared_store/shards/bases.h"
#include "runtime/shared_store/shards/merged_answers.h"
#include "store/history/dropped_values.h"
#include "store/history/watch_feed.h"
#include "store/history/watch_feed_reader.h"
#include "store/lmdb/formats.h"
#include "store/records/labels.h"
#include "store/records/preview.h"

namespace m31::runtime::replication {
namespace {

using store::Result;

constexpr std::size_t least_page_of_shard = 16, least_page_of_shard_bytes = 64 << 10;

auto failing_with(const store::Error& error) {
  return [result = encode_failure(error)](std::span<const ShardAnswer>) { return result; };
}

// Returns what gives the first failure among the answers, or else the result of `merge` for their values.
template <class Part, class Merge>
auto merging(Merge merge) {
  return [merge = std::move(merge)](std::span<const ShardAnswer> answers) {
    std::vector<Part> parts;
    for (const ShardAnswer& answer : answers) {
      auto part = decode_result<Result<Part>>(answer.bytes);
      if (!part) return encode_failure(std::move(part.error()));
      parts.push_back(std::move(*part));
    }
    return within_limit(codec::encode(merge(std::move(parts))));
  };
}

auto adding() {
  return merging<std::uint64_t>([](const std::vector<std::uint64_t>& counts) {
    return Result<std::uint64_t>(std::reduce(counts.begin(), counts.end()));
  });
}

// Any shard refuses a key of the wrong type with the usual message.
ShardId shard_for(const store::KnownSpace& space, const data::Datum& key) {
  return store::fault_of_key(space, key) ? ShardId{space.space.id} : shard_of_key(space, space.key_of(key));
}

Result<std::optional<store::Record>> result_on(const queries::Get& get, const store::KnownSpace& space,
                                               std::string_view stored) {
  store::RecordEdit edit;
  const auto fault = begin_edit(edit, space, stored, get.key);
  if (fault && fault->code == store::ErrorCode::damaged) return std::unexpected(*fault);
  return fault || !edit.exists() ? std::nullopt : std::optional(edit.decoded());
}

Result<store::Preview> result_on(const queries::Preview& preview, const store::KnownSpace& space,
                                 std::string_view stored) {
  store::RecordEdit edit;
  if (auto fault = begin_edit(edit, space, stored, preview.key)) return std::unexpected(std::move(*fault));
  return store::preview_from(edit, space, preview.each_command());
}

}  // namespace

bool concerns_shards(const queries::Query& query, const ShardMap& map) {
  const auto is_spread = [&](const auto& named) { return map.find(named.space) != nullptr; };
  const auto concerns = [&]<class Query>(const Query& held) {
    if constexpr (requires { std::uint32_t{held.space}; }) return is_spread(held);
    if constexpr (std::is_same_v<Query, queries::Labels>) return held.subject.path.empty() && is_spread(held.subject);
    if constexpr (std::is_same_v<Query, queries::Authors>) return is_spread(held.record);
    if constexpr (std::is_same_v<Query, queries::DroppedValues>) return std::ranges::any_of(held.records, is_spread);
    return std::is_same_v<Query, queries::Labeled>;
  };
  return std::visit(concerns, query);
}

Result<std::shared_ptr<RootMoment>> RootMoment::open(store::lmdb::Environment& root, store::Catalogue& cached) {
  auto txn = root.read();
  if (!txn) return std::unexpected(txn.error());
  if (auto refreshed = cached.refresh(*txn); !refreshed) return std::unexpected(refreshed.error());
  auto moment = std::make_shared<RootMoment>(std::move(*txn), cached);
  store::Tables tables(moment->txn);
  moment->map = read_shard_map(tables, cached);
  return tables.checked<std::shared_ptr<RootMoment>>(moment);
}

ReadPlan::ReadPlan(const RootAccess& root, const ShardView& view, store::Catalogue& cached,
                   std::span<const std::optional<queries::Query>> all)
    : environment_(root.environment), wall_ns_(root.host.wall_ns()), view_(&view), results_(all.size()) {
  for (std::size_t number = 0; number < all.size(); ++number) {
    const std::optional<queries::Query>& query = all[number];
    if (!query || add_look_up(root.map(), number, *query)) continue;
    auto opened = moment_ ? moment_ : RootMoment::open(*environment_, cached);
    const std::size_t first_call = calls_.size();
    if (opened) moment_ = *opened;
    Combine combine = opened ? plan(*query) : failing_with(opened.error());
    gathered_.push_back({number, first_call, calls_.size(), std::move(combine)});
  }
  view_ = nullptr;
}

std::optional<SpreadResults> ReadPlan::finish(Answers answers) {
  for (const Gathered& each : gathered_)
    results_[each.query] = each.combine(answers.subspan(each.first_call, each.end_call - each.first_call));
  moment_.reset();
  if (look_ups_.empty()) return std::move(results_);
  auto txn = environment_->read();
  if (!txn) return std::nullopt;
  store::Tables root(*txn);
  for (const auto& [shard, look_ups] : look_ups_)
    if (!finish_look_ups(root, shard, look_ups, answers[look_ups.call])) return std::nullopt;
  return std::move(results_);
}

// ----------------------------------------------------------------------------------- single records

bool ReadPlan::add_look_up(const ShardMap& map, std::size_t number, const queries::Query& query) {
  const auto add = [&](const auto* held) {
    const SpreadSpace* const space = held && held->view.is_present() ? map.find(held->space) : nullptr;
    if (!space || store::fault_of_key(*space->known, held->key)) return false;
    std::string key = space->known->key_of(held->key);
    const ShardId shard = shard_of_key(*space->known, key);
    const auto [at, is_new] = look_ups_.try_emplace(shard, space->known, map.find(shard)->barrier, calls_.size());
    if (is_new) calls_.push_back({shard, asks::LookUp{}});
    std::get<asks::LookUp>(calls_[at->second.call].ask).wanted.push_back({shard, {}, std::move(key), true});
    at->second.queries.emplace_back(number, query);
    return true;
  };
  return add(std::get_if<queries::Get>(&query)) || add(std::get_if<queries::Preview>(&query));
}

bool ReadPlan::finish_look_ups(store::Tables& root, ShardId shard, const LookUps& look_ups, const ShardAnswer& answer) {
  auto bases = bases_in(answer.bytes, std::get<asks::LookUp>(calls_[look_ups.call].ask).wanted);
  if (bases) {
    const ShardRow row = read_shard_row(root, shard);
    if (row.barrier != look_ups.barrier || !can_roll_forward(row, bases->front()) ||
        !roll_forward(root, *look_ups.space, *bases))
      return false;
  }
  for (std::size_t i = 0; const auto& [number, query] : look_ups.queries) {
    const auto* const get = std::get_if<queries::Get>(&query);
    const std::string_view stored = bases ? std::string_view((*bases)[i++].stored) : "";
    results_[number] = !bases ? encode_failure(bases.error())
                       : get  ? codec::encode(result_on(*get, *look_ups.space, stored))
                              : codec::encode(result_on(std::get<queries::Preview>(query), *look_ups.space, stored));
  }
  return true;
}

// ------------------------------------------------------------------------------------ other queries

void ReadPlan::call(ShardId shard, ShardAsk ask, bool is_optional) {
  calls_.push_back({shard, std::move(ask), moment_->map.find(shard)->last.stamp, is_optional});
}

void ReadPlan::call_all(const SpreadSpace& space, const ShardAsk& ask) {
  for (ShardId shard{space.known->space.id}; shard.number < space.shards.size(); ++shard.number) call(shard, ask);
}

// Only the root knows how late it is, and so which versions have expired.
Result<const SpreadSpace*> ReadPlan::find(std::uint32_t space, const store::View* view) {
  const SpreadSpace* const found = moment_->map.find(space);
  if (!found) return std::unexpected(store::no_such_space(space));
  if (!view || view->is_present() || !found->known->space.options.versioning) return found;
  store::Tables tables(moment_->txn);
  return store::ViewReader::open(tables, *found->known, *view).transform([&](const auto&) { return found; });
}

template <class Query>
ReadPlan::Combine ReadPlan::plan_for_key(const Query& query, std::uint32_t space, const data::Datum& key,
                                         const store::View* view) {
  const auto found = find(space, view);
  if (!found) return failing_with(found.error());
  call(shard_for(*(*found)->known, key), asks::RunQuery{encode_query(query)});
  return
      [](Answers answers) { return answers[0].bytes ? *answers[0].bytes : encode_failure(answers[0].bytes.error()); };
}

template <class Query>
Result<const SpreadSpace*> ReadPlan::ask_matching(const Query& query, const ShardAsk& ask) {
  auto found = find(query.space, &query.view);
  if (!found) return found;
  const store::KnownSpace& space = *(*found)->known;
  store::Predicate predicate;
  if (!predicate.assign(space, query.conditions))
    call({query.space}, ask);
  else if (const data::Datum* const key = predicate.keys().point)
    call(shard_for(space, *key), ask);
  else
    call_all(**found, ask);
  return found;
}

ReadPlan::Combine ReadPlan::plan(const queries::Query& query) {
  const auto plan_held = [this]<class Query>(const Query& held) -> Combine {
    if constexpr (requires { this->plan_for(held); })
      return plan_for(held);
    else if constexpr (requires { held.key, held.view; })
      return plan_for_key(held, held.space, held.key, &held.view);
    else if constexpr (std::is_same_v<Query, queries::Labels>)
      return plan_for_key(held, held.subject.space, held.subject.key, nullptr);
    else if constexpr (std::is_same_v<Query, queries::Authors>)
      return plan_for_key(held, held.record.space, held.record.key, nullptr);
    else
      return failing_with({store::ErrorCode::bad_record, "this query cannot be asked of a spread space"});
  };
  return std::visit(plan_held, query);
}

ReadPlan::Combine ReadPlan::plan_for(const queries::Search& query) {
  if (const auto asked = ask_matching(query, asks::RunQuery{encode_query(query)}); !asked)
    return failing_with(asked.error());
  return merging<store::Records>([most = query.records_max](const auto& parts) { return merge_records(parts, most); });
}

// The first page is as short as that of a whole space, because many readers want no more. Each later one has a page of
// every shard, which saves round trips.
ReadPlan::Combine ReadPlan::plan_for(const queries::Page& query) {
  const SpreadSpace* const space = moment_->map.find(query.space);
  const std::size_t shards = space ? space->shards.size() : 1;
  const bool is_first = query.position.empty();
  store::PageSize size{.bytes_max = std::max(store::page_bytes_max / shards, least_page_of_shard_bytes)};
  // Keys are dealt out by their hashes, so a shard hardly ever has twice its share of them.
  if (is_first) size.records_max = std::min(size.records_max, 2 * size.records_max / shards + least_page_of_shard);
  if (const auto asked = ask_matching(query, asks::ShortPage{query.conditions, query.position, query.view, size});
      !asked)
    return failing_with(asked.error());
  return merging<store::Page>([most = is_first ? store::page_records_max : SIZE_MAX](std::vector<store::Page> parts) {
    return merge_pages(std::move(parts), most);
  });
}

ReadPlan::Combine ReadPlan::plan_for(const queries::Count& query) {
  if (const auto asked = ask_matching(query, asks::RunQuery{encode_query(query)}); !asked)
    return failing_with(asked.error());
  return adding();
}

ReadPlan::Combine ReadPlan::plan_for(const queries::Unindexed& query) {
  const auto space = find(query.space, nullptr);
  if (!space) return failing_with(space.error());
  call_all(**space, asks::RunQuery{encode_query(query)});
  return adding();
}

ReadPlan::Combine ReadPlan::plan_for(const queries::Explain& query) {
  const auto asked = ask_matching(query, asks::Figures{query.conditions, query.reading, query.view});
  if (!asked) return failing_with(asked.error());
  return merging<store::SearchFigures>([query, space = (*asked)->known](const auto& parts) {
    store::Predicate predicate;
    return predicate.assign(*space, query.conditions).transform([&] {
      return store::explain_search(*space, predicate, !query.view.is_present(), merge_figures(parts));
    });
  });
}

// Returns the stamps of the shards that it has asked. One that has had no row since the position has no changes.
Result<std::vector<std::uint64_t>> ReadPlan::ask_for_changes(std::uint32_t space, const asks::ChangesFrom& ask) {
  const auto found = find(space, nullptr);
  if (!found) return std::unexpected(found.error());
  store::Tables tables(moment_->txn);
  if (store::is_watch_due(tables, space, wall_ns_))
    return std::unexpected(store::Error{store::ErrorCode::not_writable, "the watch has to be renewed"});
  store::Predicate predicate;
  const auto is_valid = predicate.assign(*(*found)->known, ask.conditions).and_then([&] {
    return store::check_position(tables, *(*found)->known, ask.position);
  });
  if (!is_valid) return std::unexpected(is_valid.error());
  std::vector<std::uint64_t> stamps;
  for (ShardId shard{space}; shard.number < (*found)->shards.size(); ++shard.number) {
    const std::uint64_t stamp = (*found)->shards[shard.number].last.stamp;
    if (stamp < store::place_of_position(ask.position).stamp) continue;
    call(shard, ask);
    stamps.push_back(stamp);
  }
  return stamps;
}

ReadPlan::Combine ReadPlan::plan_for(const queries::WatchFrom& query) {
  store::Tables tables(moment_->txn);
  const std::string position = store::position_after(query.since.value_or(store::last_stamp(tables)));
  if (const auto asked = ask_for_changes(query.space, {{}, position, true}); !asked) return failing_with(asked.error());
  return merging<store::Versions>([position](const auto&) { return Result<std::string>(position); });
}

ReadPlan::Combine ReadPlan::plan_for(const queries::Changes& query) {
  auto stamps = ask_for_changes(query.space, {query.conditions, query.position});
  if (!stamps) return failing_with(stamps.error());
  store::Tables tables(moment_->txn);
  return [space = moment_->map.find(query.space)->known, stamps = std::move(*stamps),
          now = store::last_stamp(tables)](Answers answers) {
    return merging<store::Versions>([&](std::vector<store::Versions> all) {
      std::vector<ShardChanges> parts;
      parts.reserve(all.size());
      for (std::size_t i = 0; i < all.size(); ++i)
        parts.push_back({std::move(all[i]), stamps[i], answers[i].bytes.value_or("").size()});
      return Result<store::Versions>(merge_changes(*space, std::move(parts), now));
    })(answers);
  };
}

ReadPlan::Combine ReadPlan::plan_for(const queries::Labeled& query) {
  for (const auto& [id, space] : moment_->map.spaces) call_all(space, asks::RunQuery{encode_query(query)});
  return merging<std::vector<store::Subject>>([this, query](std::vector<std::vector<store::Subject>> parts) {
    store::Tables tables(moment_->txn);
    auto all = tables.checked(store::find_labeled(tables, moment_->catalogue, query.conditions));
    if (!all) return all;
    for (auto& part : parts) std::ranges::move(part, std::back_inserter(*all));
    sort_subjects(*all);
    return all;
  });
}

ReadPlan::Combine ReadPlan::plan_for(const queries::DroppedValues& query) {
  using Values = std::vector<std::vector<store::Label>>;
  std::map<ShardId, std::vector<std::size_t>> numbers;
  for (std::size_t i = 0; i < query.records.size(); ++i)
    if (const SpreadSpace* const space = moment_->map.find(query.records[i].space))
      numbers[shard_for(*space->known, query.records[i].key)].push_back(i);
  for (const auto& [shard, its_numbers] : numbers) {
    queries::DroppedValues part;
    for (const std::size_t i : its_numbers) part.records.push_back(query.records[i]);
    call(shard, asks::RunQuery{encode_query(part)});
  }
  // The root has no versions of the spread records, and so finds nothing for them.
  return merging<Values>([this, query, numbers](std::vector<Values> parts) {
    store::Tables tables(moment_->txn);
    auto all = tables.checked(store::read_dropped_values(tables, moment_->catalogue, query.records));
    for (auto part = parts.begin(); const auto& [shard, its_numbers] : numbers) {
      for (std::size_t i = 0; all && i < std::min(its_numbers.size(), part->size()); ++i)
        (*all)[its_numbers[i]] = std::move((*part)[i]);
      ++part;
    }
    return all;
  });
}

// While the queue still has all rows, a copy that is being created is as good as one that is held.
ReadPlan::Combine ReadPlan::plan_for(const queries::Shards& query) {
  const auto space = find(query.space, nullptr);
  if (!space) return failing_with(space.error());
  std::vector<store::ShardStatus> all;
  for (ShardId shard{query.space}; shard.number < (*space)->shards.size(); ++shard.number) {
    const ShardRow& row = (*space)->shards[shard.number];
    const bool is_new = row.trimmed.stamp == 0;
    store::ShardStatus& status = all.emplace_back(shard.number);
    for (const ShardCopy& copy : row.copies) {
      const Sighting* const seen = view_->sighting_of(shard, copy);
      const std::uint64_t synced_bytes = std::max(row.trimmed.bytes, seen ? seen->report.synced.bytes : 0);
      status.behind_bytes = std::max(status.behind_bytes, row.last.bytes - std::min(row.last.bytes, synced_bytes));
      const bool is_sound = !seen || (seen->report.is_readable() && seen->report.health != CopyReport::Health::damaged);
      if (view_->answering_disk(copy) && !row.is_recovering() && (copy.is_held ? is_sound : is_new))
        status.nodes.push_back(copy.holder.name);
    }
    std::ranges::sort(status.nodes);
    call(shard, asks::Describe{}, status.nodes.empty() && !is_new);
  }
  return [all = std::move(all)](Answers answers) mutable {
    for (std::size_t i = 0; i < all.size(); ++i)
      if (const auto report = decode_answer<CopyReport>(answers[i].bytes)) {
        all[i].records = report->records;
        all[i].used_bytes = report->used_bytes;
      }
    return codec::encode(Result<std::vector<store::ShardStatus>>(all));
  };
}

}  // namespace m31::runtime::replication
