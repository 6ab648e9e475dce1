#include "runtime/execution/lineage/write_plan.h"

#include <fmt/format.h>

#include <algorithm>
#include <filesystem>
#include <ranges>

#include "kernel/code/code.h"
#include "runtime/isolation/recording/function_names.h"

namespace m31::runtime::lineage {
namespace {

// The code generator may have made a variant of a function.
bool is_same(const core::FnInstance& a, const core::FnInstance& b) { return &a == &b || a.identity == b.identity; }

const Trail* owner_of(const Trail* trail, std::size_t frame) {
  while (trail && trail->inherited_frames() > frame) trail = trail->parent.get();
  return trail;
}

// `parallel` saves its results here, and computes one again if an input has changed (share/m31/resumed_calls.m31).
constexpr std::string_view folder_of_resumed = "/parallel/";

// Returns whether the worker, or a fibril that it has spawned, has read this for a call.
bool is_read_by_call(const Site::Entry& entry, const Trail& worker) {
  const Trail* reader = entry.reader.get();
  while (reader && reader != &worker) reader = reader->parent.get();
  return reader && !entry.read->asked.starts_with(folder_of_resumed);
}

std::shared_ptr<const Read> read_of_marker(Input marker) {
  return std::make_shared<const Read>(Read{.inputs = {std::move(marker)}});
}

// Appends the reads that `counts` accepts among those after `start`, in their order.
template <class Counts>
void add_entries(const Site& site, Moment start, const Counts& counts,
                 std::vector<std::shared_ptr<const Read>>& reads) {
  const auto first = std::ranges::upper_bound(site.entries, start, {}, &Site::Entry::last);
  for (const Site::Entry& entry : std::ranges::subrange(first, site.entries.end()))
    if (counts(entry) && (reads.empty() || reads.back() != entry.read)) reads.push_back(entry.read);
  if (site.dropped_until > start) reads.push_back(read_of_marker(more_inputs()));
}

bool has_several_inputs(std::span<const std::shared_ptr<const Read>> reads) {
  const Input* first = nullptr;
  for (const std::shared_ptr<const Read>& read : reads)
    for (const Input& input : read->inputs) {
      if (input.kind == Input::Kind::unknown) continue;
      if (first && *first != input) return true;
      first = &input;
    }
  return false;
}

}  // namespace

bool is_in_slice(const Site& site, const core::FnInstance& cell, const code::BackwardSlice& slice) {
  return site.path.empty() || !is_same(*site.path[0].function, cell) || slice.marks.contains(site.path[0].offset);
}

WritePlan::WritePlan(const CellReads& cell, const Site& site)
    : cell_(cell), site_(site), slices_(site.path.size()), is_fed_back_(site.path.size()) {
  const core::FnInstance* const top = cell.facts_.function;
  has_unknown_inputs_ = !top || site.path.empty() || !is_same(*site.path[0].function, *top);
  slice_frames();
  record_code();
}

// Each frame tells its caller which arguments and variables matter.
void WritePlan::slice_frames() {
  code::SliceCriterion criterion;
  for (std::size_t i = slices_.size(); i-- > 0;) {
    const Frame& frame = site_.path[i];
    criterion.offset = frame.offset;
    criterion.includes_sends = receives_;
    const bool is_innermost = i + 1 == slices_.size();
    criterion.callee = is_innermost ? nullptr : site_.path[i + 1].function;
    const std::optional<code::BackwardSlice>& slice = slices_[i] = code::backward_slice(*frame.function, criterion);
    if (slice && slice->is_chained) is_fed_back_[i + 1] = is_repeated_ = true;
    const bool uses_total = frame.is_fed_back && slice && !slice->parameters.empty() && slice->parameters[0];
    is_fed_back_[i] = uses_total || may_reuse_its_frame(*frame.function);
    if (slice && !is_fed_back_[i])
      criterion = {.globals = slice->globals, .arguments = slice->parameters};
    else
      criterion = {.globals = {frame.function->globals.begin(), frame.function->globals.end()}};
    receives_ |= !slice || slice->receives;
    is_repeated_ |= frame.is_called_back || frame.writes_many || is_fed_back_[i] || !slice || slice->is_in_loop;
  }
  follow_variables(criterion.globals);
}

void WritePlan::follow_variables(const std::set<std::string_view>& symbols) {
  struct Wanted {
    std::shared_ptr<CellReads> cell;
    std::set<std::string_view> symbols;
  };
  std::map<std::uint32_t, Wanted, std::greater<>> by_generation;
  const auto want = [&](const CellReads& reader, const auto& names) {
    for (const std::string_view name : names) {
      const auto origin = reader.facts_.earlier.find(name);
      if (origin == reader.facts_.earlier.end()) continue;
      has_unknown_inputs_ |= !origin->second.cell;
      if (!origin->second.cell) continue;
      Wanted& wanted = by_generation[origin->second.cell->facts_.generation];
      wanted.cell = origin->second.cell;
      wanted.symbols.insert(origin->second.symbol);
    }
  };
  want(cell_, symbols);
  while (!by_generation.empty()) {
    Wanted next = std::move(by_generation.extract(by_generation.begin()).mapped());
    const std::lock_guard lock(next.cell->mutex_);
    const CellReads::Facts& facts = next.cell->facts_;
    auto slice = code::backward_slice(*facts.function,
                                      {.globals = std::move(next.symbols), .may_have_stopped = facts.has_failed});
    if (slice)
      want(*next.cell, slice->globals);
    else
      want(*next.cell, std::views::keys(facts.earlier));
    earlier_.push_back({next.cell, std::move(slice)});
  }
}

void WritePlan::record_code() {
  std::vector<std::pair<syntax::SourcePtr, std::set<std::uint32_t>>> sources;  // The write's own comes first.
  std::map<const syntax::Source*, std::size_t> places;
  const auto offsets_of = [&](const core::FnInstance& function) -> std::set<std::uint32_t>& {
    const auto [place, is_new] = places.try_emplace(function.source.get(), sources.size());
    if (is_new) sources.emplace_back(function.source, std::set<std::uint32_t>());
    return sources[place->second].second;
  };
  std::vector<const core::FnInstance*> called;
  const auto add = [&](const core::FnInstance& function, const std::optional<code::BackwardSlice>& slice) {
    if (!slice) return;
    for (const std::uint32_t offset : std::views::keys(slice->marks)) offsets_of(function).insert(offset);
    called.insert(called.end(), slice->functions.begin(), slice->functions.end());
  };
  for (std::size_t i = 0; i < slices_.size(); ++i) {
    const Frame& frame = site_.path[i];
    if (i == 0) offsets_of(*frame.function).insert(frame.offset);
    if (i == 0)
      add(*frame.function, slices_[i]);
    else
      called.push_back(frame.function);
  }
  for (const EarlierCell& earlier : earlier_) add(*earlier.cell->facts_.function, earlier.slice);
  std::set<const core::FnInstance*> seen;
  for (std::size_t i = 0; i < called.size(); ++i) {
    const core::FnInstance& function = *called[i];
    if (!seen.insert(&function).second) continue;
    if (is_users(function) && function.node) offsets_of(function).insert(function.span.begin);
    called.insert(called.end(), function.callees.begin(), function.callees.end());
  }
  for (const auto& [source, offsets] : std::views::reverse(sources)) code_.add(source, offsets);
}

auto WritePlan::relation_to(const Site& read) const -> std::optional<Relation> {
  const CallPath &own = site_.path, &other = read.path;
  Relation relation{.site = &read};
  for (std::size_t i = 0; i < std::min(own.size(), other.size()); ++i) {
    const std::optional<code::BackwardSlice>& slice = slices_[i];
    if (!slice || is_fed_back_[i] || !is_same(*own[i].function, *other[i].function)) return relation;
    const auto mark = slice->marks.find(other[i].offset);
    if (mark == slice->marks.end()) return std::nullopt;
    if (mark->second.is_carried) return relation;
    relation.shared_frame = i;
    relation.may_follow_spawn = own[i].offset == other[i].offset;
    if (own[i].offset == other[i].offset && i + 1 < std::min(own.size(), other.size())) continue;
    bool is_repeated = mark->second.is_outside || own.back().writes_many;
    for (std::size_t inner = i + 1; inner < own.size(); ++inner) {
      const std::optional<code::BackwardSlice>& of_inner = slices_[inner];
      is_repeated |= own[inner].is_called_back || is_fed_back_[inner] || !of_inner || of_inner->is_in_loop;
    }
    // A stage of a stream may run ahead of the write, or hold on to what it has read.
    const bool is_lazy = std::ranges::any_of(std::span(other).subspan(i + 1), &Frame::is_called_back);
    relation.span = !is_repeated ? Relation::Span::since_last_write
                    : is_lazy    ? Relation::Span::all
                                 : Relation::Span::latest_run;
    break;
  }
  return relation;
}

void WritePlan::add_reads(const Relation& relation, const Trail& writer, Reads& reads) const {
  const Site& site = *relation.site;
  if (!relation.shared_frame)
    return add_entries(
        site, 0, [](const Site::Entry&) { return true; }, reads);
  const std::size_t frame = *relation.shared_frame;
  // If an ancestor has that frame, its spawn takes the place of the write.
  const Trail* owner = &writer;
  const Site* event = &site_;
  Moment until = cell_.now_;
  for (; owner->inherited_frames() > frame; owner = owner->parent.get()) {
    event = owner->spawn_site.get();
    if (!relation.may_follow_spawn) until = owner->born;
  }
  const auto is_below = [&](const Site::Entry& entry) { return owner_of(entry.reader.get(), frame) == owner; };
  const auto counts = [&](const Site::Entry& entry) {
    return is_below(entry) && (entry.reader.get() != owner || entry.first <= until);
  };
  const Trail::Events& of_owner = owner == &writer ? owner->writes : owner->spawns;
  const auto known = of_owner.find(event);
  const std::span<const Moment> events = known == of_owner.end() ? std::span<const Moment>() : known->second;
  Moment start = owner->born;
  if (relation.span == Relation::Span::since_last_write && owner == &writer) {
    if (!events.empty()) start = events.back();
  } else if (relation.span != Relation::Span::all && !(relation.may_follow_spawn && owner != &writer)) {
    const auto newest = std::find_if(site.entries.rbegin(), site.entries.rend(), counts);
    // Another fibril may also run ahead.
    if (newest != site.entries.rend() && newest->reader.get() == owner)
      for (const Moment moment : events)
        if (moment < std::min(newest->last, until)) start = moment;
  }
  add_entries(site, start, counts, reads);
}

void WritePlan::add_earlier_reads(Reads& reads) const {
  for (const auto& [cell, slice] : earlier_) {
    const std::lock_guard lock(cell->mutex_);
    for (const std::shared_ptr<Site>& site : cell->read_sites_)
      // NOLINTNEXTLINE(bugprone-unchecked-optional-access): the check does not follow structured bindings
      if (!slice || is_in_slice(*site, *cell->facts_.function, *slice))
        add_entries(
            *site, 0, [](const Site::Entry&) { return true; }, reads);
    if (cell->has_lost_sites_) reads.push_back(read_of_marker(more_inputs()));
  }
}

Origin WritePlan::origin_of(const Trail& writer, std::string_view file) {
  for (; related_sites_ < cell_.read_sites_.size(); ++related_sites_)
    if (const auto relation = relation_to(*cell_.read_sites_[related_sites_])) relations_.push_back(*relation);
  Origin origin;
  // Later cells may send to a fibril that is still running.
  if (has_unknown_inputs_ || (receives_ && cell_.facts_.has_ended))
    origin.reads.push_back(read_of_marker({.name = "values whose origin is not known"}));
  if (cell_.has_lost_sites_) origin.reads.push_back(read_of_marker(more_inputs()));
  Reads shared;  // Other writes at this site have these too.
  if (file.starts_with(folder_of_resumed)) {
    // The item and the variables are compared by value, so the reads that led to them do not count.
    const auto written = writer.writes.find(&site_);
    const Moment start = written == writer.writes.end() ? writer.born : written->second.back();
    const auto counts = [&](const Site::Entry& entry) { return is_read_by_call(entry, writer); };
    for (const std::shared_ptr<Site>& site : cell_.read_sites_) add_entries(*site, start, counts, origin.reads);
  } else {
    for (const Relation& relation : relations_)
      add_reads(relation, writer, relation.span == Relation::Span::since_last_write ? origin.reads : shared);
    add_earlier_reads(shared);
  }
  if (is_repeated_ && has_several_inputs(shared)) origin.possible_count = shared.size();
  origin.reads.insert(origin.reads.end(), shared.begin(), shared.end());

  std::set<std::string_view> names{file};
  if (const std::size_t slash = file.rfind('/'); file.contains('*') && slash != std::string_view::npos)
    names.insert({file.substr(0, slash), file.substr(0, slash + 1)});  // The program names the folder of the parts.
  for (const std::shared_ptr<const Read>& read : origin.reads | std::views::take(listed_files_max))
    names.insert(read->asked);
  origin.step.code = code_.text(names);
  if (site_.path.empty()) return origin;
  const Frame& frame = site_.path.back();
  const syntax::Source& source = *frame.function->source;
  origin.step.fingerprint = frame.function->fingerprint.hex();
  origin.step.source = fmt::format("{:.200}:{}", std::filesystem::path(source.name()).filename().string(),
                                   code::line_of(*frame.function, frame.offset));
  return origin;
}

}  // namespace m31::runtime::lineage
