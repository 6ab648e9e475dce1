#include "runtime/execution/lineage/cell_reads.h"

#include <algorithm>
#include <ranges>

#include "kernel/code/backward_slice.h"
#include "runtime/execution/lineage/write_plan.h"

namespace m31::runtime::lineage {
namespace {

constexpr std::size_t sites_max = 20'000, events_max = 64;
constexpr unsigned ancestors_max = 32;
// Once a cell holds very many inputs, each site only keeps a few.
constexpr std::size_t entries_max = 1024, held_inputs_max = 100'000, crowded_entries_max = 4;

}  // namespace

CellReads::~CellReads() { forget_fibrils(); }

// A site holds its readers, and those hold the sites of their spawns, which may be a cycle.
void CellReads::forget_fibrils() {
  for (const std::shared_ptr<Site>& site : std::views::values(sites_)) {
    site->plan.reset();
    for (Site::Entry& entry : site->entries) entry.reader.reset();
  }
  sites_.clear();
}

std::shared_ptr<Site> CellReads::site_for(const Trail& trail, const CallPath& own) {
  CallPath whole;
  if (trail.spawn_site) {
    whole = trail.spawn_site->path;
    whole.insert(whole.end(), own.begin(), own.end());
  }
  const CallPath& path = trail.spawn_site ? whole : own;
  if (const auto known = sites_.find(path); known != sites_.end()) return known->second;
  if (sites_.size() < sites_max) return sites_[path] = std::make_shared<Site>(Site{.path = path});
  has_lost_sites_ = true;
  return nullptr;
}

void CellReads::add(const std::shared_ptr<Trail>& reader, const CallPath& path, Read read) {
  const std::lock_guard lock(mutex_);
  const std::shared_ptr<Site> site = site_for(*reader, path);
  if (!site) return;
  std::deque<Site::Entry>& entries = site->entries;
  ++now_;
  if (entries.empty()) read_sites_.push_back(site);
  const bool is_same = !entries.empty() && *entries.back().read == read;
  if (is_same && entries.back().reader == reader) {
    entries.back().last = now_;
    return;
  }
  input_count_ += read.inputs.size();
  entries.push_back(
      {now_, now_, reader, is_same ? entries.back().read : std::make_shared<const Read>(std::move(read))});
  while (entries.size() > (input_count_ > held_inputs_max ? crowded_entries_max : entries_max)) {
    input_count_ -= entries.front().read->inputs.size();
    site->dropped_until = entries.front().last;
    entries.pop_front();
  }
}

void CellReads::note_event(Trail::Events& events, const Site& site) const {
  std::vector<Moment>& moments = events[&site];
  if (moments.empty() || moments.back() != now_) moments.push_back(now_);
  if (moments.size() > events_max) moments.erase(moments.begin());
}

std::shared_ptr<Trail> CellReads::spawn(const std::shared_ptr<Trail>& parent, const CallPath& path) {
  auto child = std::make_shared<Trail>();
  const std::lock_guard lock(mutex_);
  child->born = now_;
  if (parent->depth < ancestors_max) child->spawn_site = site_for(*parent, path);
  if (!child->spawn_site) return child;
  child->parent = parent;
  child->depth = parent->depth + 1;
  note_event(parent->spawns, *child->spawn_site);
  return child;
}

Origin CellReads::write(const std::shared_ptr<Trail>& writer, const CallPath& path, std::string_view file) {
  const std::lock_guard lock(mutex_);
  const std::shared_ptr<Site> site = site_for(*writer, path);
  if (!site) return {.reads = {std::make_shared<const Read>(Read{.inputs = {more_inputs()}})}};
  if (!site->plan) site->plan = std::make_shared<WritePlan>(*this, *site);
  Origin origin = site->plan->origin_of(*writer, file);
  note_event(writer->writes, *site);
  return origin;
}

void CellReads::end(bool has_failed) {
  const std::lock_guard lock(mutex_);
  facts_.has_ended = true;
  facts_.has_failed = has_failed;
}

void CellReads::keep_only(const std::vector<std::string_view>& symbols) {
  const std::lock_guard lock(mutex_);
  const auto slice = code::backward_slice(
      *facts_.function, {.globals = {symbols.begin(), symbols.end()}, .may_have_stopped = facts_.has_failed});
  if (!slice) return;
  std::erase_if(facts_.earlier, [&](const auto& each) { return !slice->globals.contains(each.first); });
  facts_.depth = 0;
  for (const VariableOrigin& origin : std::views::values(facts_.earlier))
    if (origin.cell) facts_.depth = std::max(facts_.depth, origin.cell->depth() + 1);
  std::erase_if(read_sites_, [&](const auto& site) { return !is_in_slice(*site, *facts_.function, *slice); });
  forget_fibrils();
}

unsigned CellReads::depth() const {
  const std::lock_guard lock(mutex_);
  return facts_.depth;
}

}  // namespace m31::runtime::lineage
