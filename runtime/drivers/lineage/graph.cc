#include "runtime/drivers/lineage/graph.h"

#include <algorithm>
#include <deque>
#include <map>
#include <set>

#include "runtime/drivers/lineage/step_pool.h"

namespace m31::runtime::lineage {
namespace {

using data::Datum;

constexpr std::size_t rows_max = 100'000;

std::string_view name_of_kind(Input::Kind kind) {
  switch (kind) {
    case Input::Kind::stored:
      return "stored";
    case Input::Kind::local:
    case Input::Kind::of_task:
      return "local";
    case Input::Kind::url:
      return "url";
    case Input::Kind::space:
      return "space";
    case Input::Kind::program:
      return "program";
    case Input::Kind::standard_input:
      return "stdin";
    case Input::Kind::node:
      return "node";
    case Input::Kind::unknown:
      break;
  }
  return "unknown";
}

Datum list_of_ids(const std::set<std::int64_t>& ids) {
  std::vector<Datum> items(ids.size());
  std::ranges::transform(ids, items.begin(), Datum::of_int);
  return Datum::of_items(std::move(items));
}

class Graph {
 public:
  Graph(store::FileStore& files, const FindStored& find_stored, const Rights& rights)
      : files_(files), find_stored_(find_stored), rights_(rights), pool_(files) {}

  store::Result<Datum> rows_for(const std::string& path, std::span<const store::FileRecord> made) {
    const Read read = read_of_stored(path, made);
    Input first = read.inputs[0];
    if (read.inputs.size() > 1) {
      first = {.kind = Input::Kind::stored, .name = path, .version = std::to_string(made.size()) + " files"};
      for (const Input& each : read.inputs) first.steps.insert(first.steps.end(), each.steps.begin(), each.steps.end());
    }
    number_of(first);
    for (const std::string& record : read.records) pool_.add(record);
    std::vector<Datum> rows;
    for (std::size_t number = 0; number < nodes_.size(); ++number) {
      auto row = row_of(number);
      if (!row) return row;
      rows.push_back(std::move(*row));
    }
    return Datum::of_items(std::move(rows));
  }

 private:
  // All that is hidden shares one row, so that not even its number shows.
  std::int64_t number_of(std::optional<Input> input) {
    if (input) input->is_possible = false;  // This is a property of the edge.
    const bool has_room = nodes_.size() < rows_max || numbers_.contains(input);
    const auto [known, is_new] = numbers_.try_emplace(has_room ? input : more_inputs(), nodes_.size());
    if (is_new) nodes_.push_back(known->first);
    return static_cast<std::int64_t>(known->second);
  }

  // An input that has not changed also supplies the steps for which its readers had no room.
  store::Result<std::optional<bool>> has_changed(const Input& input) {
    if (input.contents.empty()) return std::nullopt;
    if (input.kind != Input::Kind::stored) return has_local_input_changed(input);
    std::vector<store::FileRecord> present;
    if (input.is_pattern) {
      present = find_stored_(input.name);
    } else {
      auto found = files_.find(input.name);
      if (!found) return std::unexpected(found.error());
      if (std::optional<store::FileRecord>& file = *found) present.push_back(std::move(*file));
    }
    const Read read = read_of_stored(input.name, present);
    if (std::ranges::any_of(input.steps, [&](StepId id) { return !pool_.find(id); }))
      for (const std::string& record : read.records) pool_.add(record);
    return read.inputs.size() != 1 || read.inputs[0].contents != input.contents;
  }

  store::Result<Datum> row_of(std::size_t number) {
    const std::optional<Input>& node = nodes_[number];
    const Input input = node.value_or(Input());
    const auto changed = number == 0 ? std::optional(false) : has_changed(input);
    if (!changed) return std::unexpected(changed.error());
    Step shown;
    std::set<std::int64_t> inputs, possible;
    for (const StepId id : input.steps) {
      const Step* const step = pool_.find(id);
      if (!step) {
        inputs.insert(number_of(Input{.name = "steps that were not recorded"}));
        continue;
      }
      bool is_all_visible = true;
      for (const Input& each : step->inputs) {
        const bool is_visible = rights_.may_read(each);
        (each.is_possible ? possible : inputs).insert(number_of(is_visible ? std::optional(each) : std::nullopt));
        is_all_visible = is_all_visible && is_visible;
      }
      // The code names its inputs.
      if (step->time_ns >= shown.time_ns)
        shown = {.code = is_all_visible ? step->code : "",
                 .source = is_all_visible ? step->source : "",
                 .fingerprint = is_all_visible ? step->fingerprint : "",
                 .author = step->author,
                 .time_ns = step->time_ns};
    }
    std::erase_if(possible, [&](std::int64_t id) { return inputs.contains(id); });
    inputs.insert(possible.begin(), possible.end());
    const auto text = [](std::string_view of) { return Datum::of_text(of); };
    const std::optional<bool> answer = *changed;
    return Datum::of_items({text(node ? name_of_kind(input.kind) : "hidden"), text(input.name), text(input.version),
                            Datum::of_int(answer ? (*answer ? 1 : 0) : -1), list_of_ids(inputs), list_of_ids(possible),
                            text(shown.author), Datum::of_int(shown.time_ns), text(shown.source), text(shown.code),
                            text(shown.fingerprint)});
  }

  store::FileStore& files_;
  const FindStored& find_stored_;
  const Rights& rights_;
  StepPool pool_;
  std::deque<std::optional<Input>> nodes_;
  std::map<std::optional<Input>, std::size_t> numbers_;
};

}  // namespace

store::Result<Datum> graph_of(const std::string& path, std::span<const store::FileRecord> made, store::FileStore& files,
                              const FindStored& find_stored, const Rights& rights) {
  return Graph(files, find_stored, rights).rows_for(path, made);
}

}  // namespace m31::runtime::lineage
