#include "kernel/checker/calls/table_spellings.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/calls/column_expressions.h"
#include "kernel/checker/calls/gap_passing.h"
#include "kernel/checker/flows/node_maker.h"
#include "kernel/checker/infer/none_test.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

constexpr std::string_view take_keys[] = {"changes", "columnsBy",   "countBy", "dropMissing", "groupBy",  "joinBy",
                                          "maxBy",   "meanBy",      "minBy",   "pivot",       "resample", "sortBy",
                                          "sumBy",   "summarizeBy", "topBy",   "uniqBy",      "fit",      "logistic",
                                          "bar",     "line",        "scatter"};
constexpr std::string_view take_names[] = {"dropColumns", "keepColumns", "unpivot"};
constexpr std::string_view take_others[] = {"columns", "csv",       "max", "min",   "moving",
                                            "parquet", "summarize", "tsv", "typed", "xlsx"};

bool is_plain_column(const Node* node) {
  return node->is(Kind::field_fn) && (*node)[0].is(Kind::member) && (*node)[0][0].is(Kind::name);
}

// Returns the last field that the expression reads: `weekday` for `.at.weekday`, and `at` for `.at.floor("week")`.
std::string_view column_name(const Node& part) {
  return part.is(Kind::member) || part.is(Kind::safe_member) ? part.text
         : part.is(Kind::method_call)                        ? column_name(part[0])
                                                             : "";
}

class TableCall {
 public:
  TableCall(Inference& in, const CallStep& step, const Node* input)
      : in_(in),
        arena_(in.checker.arena),
        make_(arena_, *step.node),
        step_(step),
        input_(input),
        arguments_(step.arguments.begin(), step.arguments.end()) {}

  const Node* rewritten() {
    const std::string_view name = step_.name;
    if (name == "max" || name == "min") refuse_extreme_of_summary();
    if (std::ranges::contains(take_names, name)) name_columns();
    const Node* const header = name == "csv" || name == "tsv" ? take_header() : nullptr;
    const Node* const zone = take_zone();
    if (name == "moving") name_window_function();
    if (name == "joinBy") mark_two_columns();
    if (name == "bar" || name == "line" || name == "scatter") choose_grouped_chart();
    if (std::ranges::contains(take_keys, name))
      for (const Node*& argument : arguments_) argument = inside_name(*argument, &TableCall::key_function);
    if (name == "dropMissing" && arguments_.size() == 1) arguments_[0] = tolerant_function(*arguments_[0]);
    if (name == "columns" || name == "columnsBy")
      rewrite_function(name == "columns" ? 0 : 1, TableForm::record_of_columns);
    if (name.starts_with("summarize")) rewrite_function(name == "summarize" ? 0 : 1, TableForm::list_of_rows);
    if (name == "resample") rewrite_function(2, TableForm::list_of_rows);
    if (const Node* const planned = name == "resample" ? as_summary() : nullptr) return planned;
    if (std::ranges::equal(arguments_, step_.arguments))
      return input_ == step_.input ? step_.node : step_.with(arena_, input_);
    const Node& callee = step_.node->is(Kind::pipe) ? (*step_.node)[1] : *step_.node;
    arguments_.insert(arguments_.begin(), callee.is(Kind::call) ? callee.kids[0] : make_.name(name));
    const Node* call = make_(Kind::pipe, {}, {input_, make_(Kind::call, {}, arguments_)});
    if (header)
      call = make_(Kind::pipe, {},
                   {call, make_.call("renameColumns", {make_.call("table_columns._headerNames", {header})})});
    return zone ? make_(Kind::pipe, {}, {call, make_.call("table_columns._withZone", {zone})}) : call;
  }

 private:
  const Node* inside_name(const Node& argument, const Node* (TableCall::*change)(const Node&)) {
    if (!argument.is(Kind::named_arg)) return (this->*change)(argument);
    return with_changed_kids(arena_, argument, [&](const Node& value) { return (this->*change)(value); });
  }

  // Returns the place in `arguments_` of the parameter, or null if it has no argument.
  const Node** argument_for(std::size_t position, std::string_view name) {
    if (position < arguments_.size() && !arguments_[position]->is(Kind::named_arg)) return &arguments_[position];
    const auto found = std::ranges::find_if(
        arguments_, [&](const Node* each) { return each->is(Kind::named_arg) && each->text == name; });
    return found == arguments_.end() ? nullptr : &*found;
  }
  const Node* value_for(std::size_t position, std::string_view name) {
    const Node** const argument = argument_for(position, name);
    return !argument ? nullptr : (*argument)->is(Kind::named_arg) ? (*argument)->kids[0] : *argument;
  }

  // Returns the body of `.a`, `desc(.a)` or `r => r.a` as an expression of `it`, or null for anything else.
  const Node* key_part(const Node& key) {
    if (key.is(Kind::field_fn)) return key.kids[0];
    if (key.is(Kind::lambda)) return NodeMaker(arena_, key)(Kind::call, {}, {&key, make_.name("it")});
    const bool is_descending = key.is(Kind::call) && key.size() == 2 && key[0].is(Kind::name) && key[0].text == "desc";
    const Node* const inner = is_descending ? key_part(key[1]) : nullptr;
    return inner ? node_with_kids(arena_, key, {key.kids[0], inner}) : nullptr;
  }

  const Node* key_function(const Node& key) {
    const NodeMaker make(arena_, key);
    if (key.is(Kind::call) && step_.name != "sortBy")
      if (const Node* const part = key_part(key)) return make.lambda({"it"}, part);
    if (!key.is(Kind::list) || key.kids.empty()) return &key;
    NodeMaker::Nodes parts;
    for (const Node* each : key.kids) parts.push_back(key_part(*each));
    if (std::ranges::contains(parts, nullptr)) return &key;
    NodeMaker::Nodes fields;
    for (const Node* part : parts) {
      const std::string_view name = column_name(*part);
      if (!name.empty() && !std::ranges::contains(fields, name, &Node::text))
        fields.push_back(make(Kind::record_field, name, {part}));
    }
    const bool makes_columns = step_.name == "summarizeBy" || step_.name == "pivot" || step_.name == "resample" ||
                               step_.name == "fit" || step_.name == "logistic";
    if (makes_columns && fields.size() == parts.size() && !std::ranges::all_of(key.kids, is_plain_column))
      return make.lambda({"it"}, make(Kind::record, {}, fields));
    return make.lambda({"it"}, parts.size() == 1 ? parts[0] : make(Kind::tuple, {}, parts));
  }

  void name_columns() {
    if (arguments_.empty()) return;
    const bool is_list = arguments_[0]->is(Kind::list);
    const std::span<const Node* const> columns = is_list ? arguments_[0]->kids : std::span(arguments_).first(1);
    if (columns.empty() || !std::ranges::all_of(columns, is_plain_column)) return;
    NodeMaker::Nodes names;
    for (const Node* each : columns) names.push_back(NodeMaker(arena_, *each).string(each->text));
    arguments_[0] = NodeMaker(arena_, *arguments_[0])(Kind::list, {}, names);
  }

  // Replaces a list of names with `header: False`, and returns it. Declared types already need the new names.
  const Node* take_header() {
    const auto is_named = [](const Node* each) {
      return each->is(Kind::named_arg) && each->text != "types" && each->text != "row";
    };
    const Node* const header = std::ranges::all_of(arguments_, is_named) ? value_for(0, "header") : nullptr;
    if (!header || in_.try_inferring([&] { return in_.infer(*header); }).type->kind != TypeKind::list) return nullptr;
    *argument_for(0, "header") = make_(Kind::named_arg, "header", {make_(Kind::bool_lit)});
    return header;
  }

  // Removes `zone:` from the call of a reader, and returns its value. Declared rows have lost how a time was written.
  const Node* take_zone() {
    constexpr std::string_view readers[] = {"csv", "parquet", "tsv", "typed", "xlsx"};
    const Node** const zone =
        std::ranges::contains(readers, step_.name) ? argument_for(arguments_.size(), "zone") : nullptr;
    if (!zone || (step_.name != "typed" && step_.name != "xlsx" && !arguments_[0]->is(Kind::named_arg))) return nullptr;
    const Node* const value = (*zone)->kids[0];
    std::erase(arguments_, auto(*zone));
    return value;
  }

  const Node* tolerant_function(const Node& function) {
    if (!function.is(Kind::field_fn) && !function.is(Kind::lambda)) return &function;
    const Node& body = without_block(*function.kids.back());
    if (body.is(Kind::call) && body[0].text == if_present_name) return &function;
    const NodeMaker make(arena_, function);
    const Node* const tolerant = make.call(if_present_name, {&body});
    if (function.is(Kind::field_fn)) return make.lambda({"it"}, tolerant);
    return with_changed_kids(
        arena_, function, [&](const Node& kid) { return &kid == function.kids.back() ? make.block(tolerant) : &kid; });
  }

  void rewrite_function(std::size_t position, TableForm form) {
    const Node** const argument = argument_for(position, "f");
    if (!argument) return;
    const auto rewrite = [&](const Node& function) { return &with_column_expressions(in_, function, form); };
    *argument = (*argument)->is(Kind::named_arg) ? with_changed_kids(arena_, **argument, rewrite) : rewrite(**argument);
  }

  // The library computes the windows of some of its own functions from each other (share/m31/table_series.m31).
  void name_window_function() {
    const Node** const function = argument_for(1, "f");
    if (function && (*function)->is(Kind::name) && means_library_function(in_, (*function)->text) &&
        !variable_type(in_, (*function)->text))
      *function = make_(Kind::tuple, {}, {make_.string((*function)->text), *function});
  }

  // Only the overloads with `color` draw several series of rows (share/m31/group_charts.m31).
  void choose_grouped_chart() {
    const Node* const y = value_for(1, "");
    const bool has_several = y && y->is(Kind::list) && y->size() > 1 && key_part(*y->kids[0]);
    const bool has_layout = argument_for(SIZE_MAX, "facet") || argument_for(SIZE_MAX, "stacked");
    if (y && (has_several || has_layout) && !argument_for(2, "color"))
      arguments_.push_back(make_(Kind::named_arg, "color", {make_(Kind::none_lit)}));
  }

  // Only the tables show whether `joinBy(u, .a, .b)` could also mean a key of two columns (share/m31/table_joins.m31).
  void mark_two_columns() {
    if (arguments_.size() < 3 || !is_plain_column(arguments_[1]) || !is_plain_column(arguments_[2]) ||
        arguments_[1]->text == arguments_[2]->text || in_.checker.environment.is_stored ||
        (input_->is(Kind::name) && arguments_[0]->is(Kind::name) && input_->text == arguments_[0]->text))
      return;
    const Node* suffix = value_for(arguments_.size(), "suffix");
    if (suffix && suffix->is(Kind::tuple)) return;
    std::erase_if(arguments_, [](const Node* each) { return each->is(Kind::named_arg) && each->text == "suffix"; });
    const Node* const marked = make_(
        Kind::tuple, {},
        {suffix ? suffix : make_.string(""), make_.string(arguments_[1]->text), make_.string(arguments_[2]->text)});
    arguments_.push_back(make_(Kind::named_arg, "suffix", {marked}));
  }

  void refuse_extreme_of_summary() {
    const std::optional<CallStep> summary = CallStep::of(*step_.input);
    if (!arguments_.empty() || !summary || in_.checker.environment.is_stored) return;
    const bool has_keys = summary->name == "countBy" || summary->name == "freq" ||
                          ((summary->name == "sumBy" || summary->name == "meanBy") && summary->arguments.size() == 2);
    if (!has_keys || !means_library_function(in_, summary->name) || in_.reporter.error_count() > 0) return;
    in_.error(step_.name_span(), fmt::format("`{}` of a summary could mean its keys or its values", step_.name),
              fmt::format("write `{0}By(.value)` for the entry with that value, or `keys | {0}`", step_.name));
  }

  // In a period without rows, a field that cannot be computed is None. So is each mean, so that `??` can replace it.
  const Node* with_optional_results(const Node& node, bool is_outermost) {
    if (node.is(Kind::field_fn) || (node.is(Kind::lambda) && !is_outermost)) return &node;
    const NodeMaker make(arena_, node);
    const auto optional = [&](const Node* value) {
      const Node* const handler = make(Kind::catch_, {}, {make.none(), make.none(), make.block(make(Kind::none_lit))});
      return make(Kind::try_, {}, {make.block(make.call(as_cell_name, {value})), handler, make.none()});
    };
    const std::optional<CallStep> call = CallStep::of(node);
    if (call && needs_items(call->name) && (call->arguments.empty() || call->name == "quantile"))
      return optional(&node);
    if (call && node.is(Kind::pipe)) return call->with(arena_, with_optional_results(*call->input, false));
    const Node* const made =
        with_changed_kids(arena_, node, [&](const Node& kid) { return with_optional_results(kid, false); });
    return node.is(Kind::record_field) ? node_with_kids(arena_, node, {optional(made->kids[0])}) : made;
  }

  // This is the body of `resample` (share/m31/table_series.m31). Mistakes in the arguments are left to that function.
  const Node* as_summary() {
    constexpr std::string_view parameters[] = {"time", "unit", "f", "by", "from", "to"};
    NodeMaker::Nodes values;
    for (const std::string_view name : parameters) values.push_back(value_for(values.size(), name));
    if (std::ranges::contains(std::span(values).first(3), nullptr) || !means_library_function(in_, "summarizeBy") ||
        arguments_.size() + std::ranges::count(values, nullptr) != values.size())
      return nullptr;
    std::ranges::replace(values, nullptr, make_(Kind::none_lit));
    const Node *const time = values[0], *const unit = values[1], *const function = values[2], *const by = values[3];
    const auto is_function = [&](const Node* key) {
      return in_.is_callable(in_.try_inferring([&] { return in_.infer(*key); }).type);
    };
    if (!is_function(time) || (!by->is(Kind::none_lit) && !is_function(by))) return nullptr;
    const auto of_row = [&](const Node* key) { return make_(Kind::call, {}, {key, make_.name("<row>")}); };
    const Node* const period = make_.call("table_operations.floor", {make_.call(as_cell_name, {of_row(time)}), unit});
    NodeMaker::Nodes key{make_(Kind::record_field, "_period", {period})};
    if (!by->is(Kind::none_lit)) key.insert(key.begin(), make_(Kind::record_field, "_by", {of_row(by)}));
    const Node* const summary =
        make_(Kind::pipe, {},
              {input_, make_.call("summarizeBy", {make_.lambda({"<row>"}, make_(Kind::record, {}, key)), function})});
    // A function that declares the type of its rows converts an Any, but not a List[Any].
    const bool takes_any_list = function->is(Kind::lambda) && !(*function)[0][1];
    const Node* const optional = with_optional_results(*function, true);
    const Node* const of_no_rows =
        takes_any_list ? optional
                       : make_.lambda({"<rows>"}, make_(Kind::call, {},
                                                        {optional, make_.call(as_cell_name, {make_.name("<rows>")})}));
    return make_(
        Kind::pipe, {},
        {summary, make_.call("table_series._withAllPeriods", {time, unit, by, values[4], values[5], of_no_rows})});
  }

  Inference& in_;
  Arena& arena_;
  const NodeMaker make_;
  const CallStep& step_;
  const Node* const input_;
  NodeMaker::Nodes arguments_;
};

}  // namespace

const Node& with_table_spellings(Inference& in, const Node& node) {
  const std::optional<CallStep> step = CallStep::of(node);
  // `explain` shows its argument as it was written.
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
  if (!step || in.context.module->is_library || step->name == "explain") return node;
  const Node* const input = &with_table_spellings(in, *step->input);
  const bool is_for_tables = std::ranges::contains(take_keys, step->name) ||
                             std::ranges::contains(take_names, step->name) ||
                             std::ranges::contains(take_others, step->name);
  if (is_for_tables && means_library_function(in, step->name) && !in.qualifier_of(*input))
    return *TableCall(in, *step, input).rewritten();
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
  return input == step->input ? node : *step->with(in.checker.arena, input);
}

}  // namespace m31::types
