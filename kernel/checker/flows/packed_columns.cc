#include "kernel/checker/flows/packed_columns.h"

#include <algorithm>
#include <set>

#include "kernel/checker/flows/column_steps.h"
#include "kernel/checker/flows/node_maker.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

// Each method returns an expression for a packed table or column, or null if there is none.
class PackedColumns {
 public:
  PackedColumns(Inference& in, const Node& lambda)
      : in_(in), arena_(in.checker.arena), make_(arena_, lambda), parameter_(lambda[0].text) {}

  const Node* function_for(const Node& record) {
    const Node* const table = table_for(record);
    return table ? make_.lambda({table_name, borders_name}, table) : nullptr;
  }

 private:
  static constexpr std::string_view table_name = "<table>", borders_name = "<borders>", cells_name = "<cells>";

  const Node* call(std::string_view function, const NodeMaker::Nodes& arguments) const {
    return make_.call("kept_columns." + std::string(function), arguments);
  }
  bool is_parameter(const Node& node) const { return node.is(Kind::name) && node.text == parameter_; }
  bool is_field(const Node& node) const { return node.is(Kind::member) && is_parameter(node[0]); }
  static bool is_by_rows(const Node& node) { return node.is(Kind::call) && node[0].text == by_rows_name; }

  const Node* table_for(const Node& record) {
    const Node* table = make_.call("sums._noCells", {});
    for (const Node* part : record.kids) {
      const bool is_spread = part->is(Kind::spread);
      const Node* const cells = !is_spread                 ? column_for((*part)[0])
                                : is_parameter((*part)[0]) ? make_.name(table_name)
                                                           : nullptr;
      if (!cells) return nullptr;
      table = is_spread ? call("_plusColumns", {table, cells})
                        : call("_plusColumn", {table, make_.string(part->text), cells});
    }
    return table;
  }

  const Node* column_for(const Node& node) {
    if (is_field(node)) return call("_columnOf", {make_.name(table_name), make_.string(node.text)});
    if (is_by_rows(node) && !uses_name(node[2], parameter_)) {
      const Node* const operands = table_for(node[1]);
      const Node* const steps = node.size() > 3 ? node.kids[3] : make_(Kind::list);
      return operands ? call("_computed", {operands, steps, node.kids[2]}) : nullptr;
    }
    if (const Node* const input = only_input(node)) {
      const Node* const cells = column_for(*input);
      if (!cells) return nullptr;
      // Unlike a parameter, a variable gets the packed forms of functions.
      const Node* const body = make_.block(replaced(node, *input), {make_.assign(cells_name, make_.name("<part>"))});
      const auto [window, count] = window_of(node, *input);
      return call("_windowed", {cells, make_.name(borders_name), make_.string(window),
                                make_(Kind::int_lit, {}, {}, count), make_.lambda({"<part>"}, body)});
    }
    std::set<std::string_view> used;
    if (!add_used_columns(node, used)) return nullptr;
    NodeMaker::Nodes names;
    for (const std::string_view name : used) names.push_back(make_.string(name));
    return call("_calledOnGroups", {make_.name(table_name), make_.name(borders_name), make_(Kind::list, {}, names),
                                    make_.lambda({parameter_}, &node)});
  }

  static bool is_arithmetic(const Node& node) {
    return node.is(Kind::binary) && node.text.size() == 1 && std::string_view("+-*/").contains(node.text);
  }

  // Returns the column that a chain of calls begins with, if its other arguments do not read the table. Several chains
  // may be combined if they have the same column, as in `max(t.x) - min(t.x)`.
  const Node* only_input(const Node& wrapped) {
    const Node& node = without_block(wrapped);
    if (is_arithmetic(node)) {
      const Node *const left = only_input(node[0]), *const right = only_input(node[1]);
      if (!uses_name(node[0], parameter_) || !uses_name(node[1], parameter_)) return left ? left : right;
      return left && right && is_field(*left) && is_field(*right) && left->text == right->text ? left : nullptr;
    }
    const std::optional<CallStep> step = CallStep::of(node);
    const auto reads_table = [&](const Node* argument) { return uses_name(*argument, parameter_); };
    if (!step || std::ranges::any_of(step->arguments, reads_table)) return nullptr;
    const Node& input = *step->input;
    const Node* const inner = only_input(input);
    return is_field(input) || is_by_rows(input) || (inner && !window_of(input, *inner).first.empty()) ? &input : inner;
  }

  const Node* replaced(const Node& wrapped, const Node& input) {
    const Node& chain = without_block(wrapped);
    if (is_arithmetic(chain))
      return with_changed_kids(arena_, chain, [&](const Node& kid) {
        return uses_name(kid, parameter_) ? replaced(kid, *only_input(kid)) : &kid;
      });
    const std::optional<CallStep> step = &chain == &input ? std::nullopt : CallStep::of(chain);
    return step ? step->with(arena_, replaced(*step->input, input)) : make_.name(cells_name);
  }

  // Returns the name and the argument of the native function that computes this call for all groups at once.
  std::pair<std::string_view, std::int64_t> window_of(const Node& node, const Node& input) {
    const std::optional<CallStep> step = CallStep::of(node);
    if (!step || step->input != &input || !means_library_function(in_, step->name)) return {};
    std::string_view name = step->name;
    if (name == "moving" && step->arguments.size() == 2 && step->arguments[1]->is(Kind::tuple)) {
      const std::string_view function = (*step->arguments[1])[0].text;
      name = function == "sum" ? "movingSum" : function == "mean" ? "movingMean" : "";
    } else if (step->arguments.size() > 1) {
      return {};
    }
    const bool shifts = name == "lag" || name == "lead";
    constexpr std::string_view plain[] = {"cumulative", "deltas", "fill", "interpolate", "rank"};
    if (step->arguments.empty()) return {shifts || std::ranges::contains(plain, name) ? name : "", shifts ? 1 : 0};
    const Node& written = *step->arguments[0];
    const Node& argument =
        name == "ewm" && written.is(Kind::named_arg) && written.text == "span" ? written[0] : written;
    if (argument.is(Kind::int_lit) && (shifts || name == "movingSum" || name == "movingMean" || name == "ewm"))
      return {name, argument.number};
    if (name == "rank" && argument.is(Kind::named_arg) && argument.text == "descending" &&
        argument[0].is(Kind::bool_lit))
      return {name, argument[0].number};
    return {};
  }

  // Returns false if the table is used in another way.
  bool add_used_columns(const Node& node, std::set<std::string_view>& used) const {
    if (is_field(node)) used.insert(node.text);
    return is_field(node) || (node.is(Kind::call) && node[0].text == height_name) ||
           (!is_parameter(node) &&
            std::ranges::all_of(node.kids, [&](const Node* kid) { return add_used_columns(*kid, used); }));
  }

  Inference& in_;
  Arena& arena_;
  const NodeMaker make_;
  const std::string_view parameter_;
};

}  // namespace

const Node* packed_columns_function(Inference& in, const Expr& function) {
  const Template* const written = record_function(in, function);
  if (!written) return nullptr;
  // Elsewhere, its names may mean other variables.
  const bool is_written_here =
      written->context.root == in.context.root && function.span.begin == written->node->span.begin;
  if (!is_written_here) return nullptr;
  return PackedColumns(in, *written->node).function_for(without_block((*written->node)[1]));
}

}  // namespace m31::types
