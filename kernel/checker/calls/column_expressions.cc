#include "kernel/checker/calls/column_expressions.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <ranges>
#include <set>

#include "kernel/checker/calls/arithmetic_steps.h"
#include "kernel/checker/calls/gap_passing.h"
#include "kernel/checker/flows/node_maker.h"
#include "kernel/checker/flows/packed_columns.h"
#include "kernel/checker/infer/visible_names.h"
#include "kernel/syntax/printer.h"

namespace m31::types {
namespace {

using syntax::Kind;
using syntax::Node;

constexpr std::string_view row_variable = "<row>", masked_name = "column_expressions._masked";

// In the expression for one row, a `spread` node with one of these numbers marks what is computed for all rows at once.
enum OperandMark : std::uint8_t { no_operand, column_operand, shared_operand };

bool is_written_function(const Node& node) { return node.is(Kind::lambda) || node.is(Kind::field_fn); }

bool is_compound(const Node& node) { return node.is(Kind::tuple) || node.is(Kind::record); }

// Such a node has the value of its only child.
bool is_wrapper(const Node& node) {
  constexpr Kind kinds[] = {Kind::block, Kind::expr_stmt, Kind::named_arg, Kind::compare_part, Kind::raise};
  return node.size() == 1 && std::ranges::contains(kinds, node.kind);
}

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
const Node& unwrapped(const Node& node) { return is_wrapper(node) ? unwrapped(node[0]) : node; }

// Evaluating it for each row costs no more than reading a variable would.
bool is_cheap(const Node& node) {
  if (is_written_function(node)) return true;
  const bool is_date = node.is(Kind::method_call) && node[0].is(Kind::name) && node[0].text == "time";
  constexpr Kind costly[] = {Kind::call, Kind::method_call, Kind::pipe, Kind::comprehension, Kind::slice};
  return (is_date || !std::ranges::contains(costly, node.kind)) &&
         std::ranges::all_of(node.kids, [](const Node* kid) { return is_cheap(*kid); });
}

class ColumnRewriter {
 public:
  ColumnRewriter(Inference& in, std::string_view table, TableForm form)
      : in_(in), arena_(in.checker.arena), table_(table), has_rows_(form == TableForm::list_of_rows) {}

  const Node* run(const Node& function) {
    std::multiset<std::string_view> bound;
    add_bound_names(*function.kids.back(), bound);
    if (bound.contains(table_) || (has_rows_ && !reads_column(*function.kids.back()))) return &function;
    const std::size_t scope = in_.push_scope();
    for (const std::string_view name : bound) declare(name, any_);
    declare(table_, has_rows_ ? cells_ : any_);
    derived_.emplace(table_, Shape::value);
    const Node* const made = with_changed_kids(
        arena_, function, [&](const Node& kid) { return &kid == function.kids.back() ? whole(part_for(kid)) : &kid; });
    in_.pop_scope(scope);
    return made;
  }

 private:
  enum class Shape : std::uint8_t {
    fixed,   // It does not depend on the table.
    value,   // It depends on the table, and is no list.
    column,  // It is a list that depends on the table.
    by_row,  // The node is the expression for one row, with marked operands.
  };
  struct Part {
    const Node* node;
    Shape shape;
    const Type* type = nullptr;       // This is only known for some values.
    TypeKind of_row = TypeKind::any;  // A call gives this for each row, such as a list after `split`.
    bool has_cells() const { return shape == Shape::column || shape == Shape::by_row; }
  };

  void declare(std::string_view name, const Type* type) { in_.declare(name, type, {}, Var::Origin::pattern); }
  bool is_table(const Node& node) const { return node.is(Kind::name) && node.text == table_; }
  bool is_field(const Node& node) const {
    return (node.is(Kind::member) || node.is(Kind::safe_member) ||
            (node.is(Kind::index) && node.size() == 2 && node[1].is(Kind::string_lit))) &&
           is_table(node[0]);
  }
  bool reads_column(const Node& node) const {
    if (is_field(node) || (node.is(Kind::member) && CallStep::of(node[0]) && is_chain_of_rows(node[0]))) return true;
    return uses_name(node, table_) &&
           std::ranges::any_of(node.kids, [&](const Node* kid) { return reads_column(*kid); });
  }
  bool is_chain_of_rows(const Node& node) const {
    constexpr std::string_view stages[] = {"filter", "sortBy", "topBy", "uniqBy", "dropMissing", "take", "drop"};
    const std::optional<CallStep> call = CallStep::of(node);
    return call ? std::ranges::contains(stages, call->name) && is_chain_of_rows(*call->input) : is_table(node);
  }
  bool is_derived(const Node& node) const {
    std::multiset<std::string_view> bound;
    if (!is_written_function(node)) add_bound_names(node, bound);
    return !bound.empty() ||
           std::ranges::any_of(derived_, [&](const auto& each) { return uses_name(node, each.first); });
  }

  Part part_for(const Node& node) {
    if (!is_derived(node)) return {&node, Shape::fixed};
    if (node.is(Kind::name)) return {&node, derived_.at(node.text), in_.lookup(node.text)->type};
    if (is_written_function(node) || node.is(Kind::comprehension) || node.is(Kind::fn))
      return {with_plain_columns(node),
              node.is(Kind::comprehension) && !node[0].is(Kind::map_entry) ? Shape::column : Shape::value};
    if (is_wrapper(node)) {
      Part inner = part_for(node[0]);
      inner.node = with_changed_kids(arena_, node, [&](const Node&) { return inner.node; });
      return inner;
    }
    if (node.is(Kind::assign) && node[0].is(Kind::name) && node.text == "=") return assignment(node);
    if (is_field(node) || is_computed_field(node)) return column_of_table(node);
    if (node.is(Kind::record_field) && !has_rows_) return new_column(node);
    if (node.is(Kind::match))
      if (const Part subject = part_for(node[0]); subject.has_cells()) return match_by_row(node, subject);
    const Node& plain = node.is(Kind::pipe) ? as_call(node) : node;
    if (const std::optional<Part> special = special_call(plain)) return *special;
    std::vector<Part> parts;
    for (const Node* kid : plain.kids) parts.push_back(part_for(*kid));
    if (plain.is(Kind::index) && parts.size() == 2 && parts[1].has_cells() &&
        (parts[0].has_cells() || is_table(plain[0])))
      return {NodeMaker(arena_, plain).call(masked_name, {whole(parts[0]), whole(parts[1])}), Shape::column};
    if (const std::vector<bool> spread = spread_operands(plain, parts); !spread.empty()) {
      NodeMaker::Nodes kids;
      for (std::size_t i = 0; i < parts.size(); ++i) kids.push_back(operand(parts[i], spread[i]));
      const bool is_call = plain.is(Kind::call) || plain.is(Kind::method_call);
      return {node_with_kids(arena_, plain, kids), Shape::by_row, nullptr,
              is_call ? usable(tried(plain, parts, basic(TypeKind::string)))->kind : TypeKind::any};
    }
    NodeMaker::Nodes kids;
    for (const Part& part : parts) kids.push_back(whole(part));
    // If no row meets the condition of an index, the result is that of a gap.
    if (const std::size_t first = plain.is(Kind::call) ? 1 : 0;
        needs_items(library_function(plain)) && kids[first]->is(Kind::call) && (*kids[first])[0].text == masked_name)
      kids[first] = NodeMaker(arena_, plain).call("column_expressions._orGap", {kids[first]});
    Part made = result_of(plain, parts);
    made.node = std::ranges::equal(kids, plain.kids) ? &node : node_with_kids(arena_, plain, kids);
    return made;
  }

  // Sets `has_cells` if any part of a tuple or record reads a column.
  const Node* of_row(const Node& node, bool& has_cells) {
    if (is_compound(node) || node.is(Kind::record_field))
      return with_changed_kids(arena_, node, [&](const Node& kid) { return of_row(kid, has_cells); });
    const Part part = part_for(node);
    has_cells |= part.has_cells();
    return operand(part, part.has_cells());
  }

  // A tuple, a record or a length would be a single value, and so fill the column with what was meant for each row.
  Part new_column(const Node& field) {
    const std::optional<CallStep> call = CallStep::of(field[0]);
    if (call && library_function(field[0]) == "len" && is_field(*call->input) && in_.reporter.error_count() == 0)
      in_.error(field[0].span, "`len` of a column could mean the number of rows, or the length of each cell",
                fmt::format("write `len({})`, or `{}.map(len)`", table_, syntax::print(*call->input)));
    bool has_cells = false;
    const Node* const row = is_compound(field[0]) ? of_row(field[0], has_cells) : nullptr;
    const Node* const value = has_cells ? for_all_rows(*row) : whole(part_for(field[0]));
    return {with_changed_kids(arena_, field, [&](const Node&) { return value; }), Shape::value};
  }

  // What does not depend on the table stays in its arm, where it may read the names of the pattern.
  Part match_by_row(const Node& match, const Part& subject) {
    const auto of_row = [&](const Node& kid) {
      const Part part = part_for(kid);
      return part.shape == Shape::fixed ? &kid : operand(part, part.has_cells());
    };
    const auto of_arm = [&](const Node& arm) {
      return with_changed_kids(arena_, arm, [&](const Node& kid) { return &kid == &arm[0] ? &kid : of_row(kid); });
    };
    return {
        with_changed_kids(arena_, match,
                          [&](const Node& kid) { return &kid == &match[0] ? operand(subject, true) : of_arm(kid); }),
        Shape::by_row};
  }

  // For a table, these calls mean something else than they would for its record of columns, or for lists.
  std::optional<Part> special_call(const Node& node) {
    const std::optional<CallStep> call = CallStep::of(node);
    if (!call || !call->arguments.empty() || library_function(node).empty()) return std::nullopt;
    const NodeMaker make(arena_, node);
    const Node& input = *call->input;
    if (!has_rows_ && is_table(input) && (call->name == "len" || call->name == "count"))
      return Part{make.call(height_name, {&input}), Shape::value, basic(TypeKind::int_)};
    constexpr std::string_view of_cells[] = {"max", "mean", "median", "min", "stdev", "sum"};
    if (input.is(Kind::list) && std::ranges::contains(of_cells, call->name)) {
      std::vector<Part> parts;
      for (const Node* item : input.kids) parts.push_back(part_for(*item));
      if (!std::ranges::any_of(parts, &Part::has_cells)) return std::nullopt;
      NodeMaker::Nodes cells;
      for (const Part& part : parts) cells.push_back(operand(part, part.has_cells()));
      return Part{call->with(arena_, node_with_kids(arena_, input, cells)), Shape::by_row};
    }
    // As in SQL, `count` of a column, or of its distinct values, leaves out gaps.
    if (!has_rows_ || call->name != "count") return std::nullopt;
    const std::optional<CallStep> inner = CallStep::of(input);
    const bool is_distinct = inner && inner->arguments.empty() && (inner->name == "uniq" || inner->name == "distinct");
    const Part column = part_for(is_distinct ? *inner->input : input);
    if (column.shape != Shape::by_row) return std::nullopt;
    const Node* const is_present =
        make(Kind::unary, "not", {make.call("missing_values.isMissing", {make.name(row_variable)})});
    const Node* const present = make.call("filter", {whole(column), make.lambda({row_variable}, is_present)});
    return Part{call->with(arena_, is_distinct ? inner->with(arena_, present) : present), Shape::value,
                basic(TypeKind::int_)};
  }

  Part assignment(const Node& node) {
    const Part value = part_for(node[1]);
    const std::string_view name = node[0].text;
    declare(name, type_of(value));
    derived_.erase(name);
    // A list in brackets, such as the edges of bands, is no column.
    if (value.shape != Shape::fixed) derived_.emplace(name, value.has_cells() ? Shape::column : Shape::value);
    return {with_changed_kids(arena_, node, [&](const Node& kid) { return &kid == &node[1] ? whole(value) : &kid; }),
            Shape::value};
  }

  bool is_computed_field(const Node& node) {
    return node.is(Kind::index) && node.size() == 2 && is_table(node[0]) && !is_derived(node[1]) &&
           (!has_rows_ || type_of({&node[1], Shape::fixed})->kind == TypeKind::string);
  }

  Part column_of_table(const Node& field) {
    if (!has_rows_) return {&field, Shape::column};
    const auto of_row = [&](const Node& kid) { return &kid == &field[0] ? marked(kid, column_operand) : &kid; };
    return {with_changed_kids(arena_, field, of_row), Shape::by_row};
  }

  // Nested functions and comprehensions keep their meaning, but they too can name a column of a group.
  const Node* with_plain_columns(const Node& node) {
    if (!has_rows_ || !uses_name(node, table_)) return &node;
    if (is_field(node)) return whole(column_of_table(node));
    return with_changed_kids(arena_, node, [&](const Node& kid) { return with_plain_columns(kid); });
  }

  const Node& as_call(const Node& pipe) {
    const Node& callee = pipe[1];
    const bool is_method = callee.is(Kind::method_call) || callee.is(Kind::member);
    // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
    if (!is_method && !callee.is(Kind::call) && !callee.is(Kind::name)) return pipe;
    NodeMaker::Nodes kids(callee.kids.begin(), callee.kids.end());
    if (kids.empty()) kids.push_back(&callee);
    kids.insert(kids.begin() + 1, &pipe[0]);
    return *NodeMaker(arena_, pipe)(is_method ? Kind::method_call : Kind::call, is_method ? callee.text : "", kids);
  }

  // Returns which children give one cell to each row, or nothing if the node is not evaluated by row.
  std::vector<bool> spread_operands(const Node& node, const std::vector<Part>& parts) {
    auto spread = parts | std::views::transform(&Part::has_cells) | std::ranges::to<std::vector>();
    if (!std::ranges::contains(spread, true)) return {};
    const auto is_in_brackets = [](const Node* kid) { return kid->is(Kind::list) || kid->is(Kind::comprehension); };
    const auto with_other_lists = [&] {
      for (std::size_t i = 0; i < parts.size(); ++i) spread[i] = type_of(parts[i])->kind == TypeKind::list;
      return spread;
    };
    const auto only = [&](std::size_t i) {
      std::vector<bool> one(spread[i] ? parts.size() : 0);
      if (!one.empty()) one[i] = true;
      return one;
    };
    switch (node.kind) {
      case Kind::binary:
        if (node.text == "in" || node.text == "not in") return only(0);
        return node.text == "+" && std::ranges::any_of(node.kids, is_in_brackets) ? std::vector<bool>()
                                                                                  : with_other_lists();
      case Kind::if_:
        return spread[0] ? with_other_lists() : std::vector<bool>();
      case Kind::unary:
      case Kind::compare_chain:
      case Kind::interpolation:
      case Kind::member:
      case Kind::safe_member:
        return spread;
      case Kind::slice:
        return has_parts(parts[0]) ? spread : std::vector<bool>();
      case Kind::index:
        return node[1].is(Kind::string_lit) || has_parts(parts[0]) ? spread : only(parts.size() - 1);
      case Kind::call:
      case Kind::method_call: {
        const std::size_t first = node.is(Kind::call) ? 1 : 0;
        if (takes_one_cell(node, parts)) return library_function(node) == "bands" ? only(first) : spread;
        if (is_extreme_of_two(node, parts)) return with_other_lists();
        return takes_cells(node, parts) ? spread : std::vector<bool>();
      }
      default:
        return {};
    }
  }

  std::string_view library_function(const Node& node) {
    const std::optional<CallStep> call = CallStep::of(node);
    return call && means_library_function(in_, call->name) ? call->name : "";
  }

  // An index then refers to each cell. In a summary, that of a column of strings more likely picks a row.
  bool has_parts(const Part& part) const {
    return part.of_row == TypeKind::list || (part.of_row == TypeKind::string && !has_rows_);
  }

  // These would accept the whole column as their first argument.
  bool takes_one_cell(const Node& call, const std::vector<Part>& parts) {
    const std::string_view name = library_function(call);
    constexpr std::string_view always[] = {"bands",   "desc",    "findAll", "floor", "isMissing", "lower",
                                           "matches", "replace", "split",   "trim",  "upper"};
    constexpr std::string_view to_text[] = {"String", "display", "show", "toJson"};
    constexpr std::string_view of_lists[] = {"contains", "count", "first", "get", "join", "last", "len"};
    constexpr std::string_view of_text[] = {"isEmpty", "len", "reverse"};
    if (name.empty()) return false;
    const Part& input = parts[call.is(Kind::call) ? 1 : 0];
    const bool searches_text = name == "contains" && type_of(parts.back())->kind == TypeKind::string;
    return input.has_cells() && (std::ranges::contains(always, name) || searches_text ||
                                 (!has_rows_ && std::ranges::contains(to_text, name)) ||
                                 (input.of_row == TypeKind::list && std::ranges::contains(of_lists, name)) ||
                                 (has_parts(input) && std::ranges::contains(of_text, name)));
  }

  bool takes_cells(const Node& call, const std::vector<Part>& parts) {
    const bool is_of_library = !library_function(call).empty();
    const auto is_function = [](const Node* kid) { return is_written_function(unwrapped(*kid)); };
    if (is_of_library && std::ranges::any_of(call.kids.subspan(1), is_function)) return false;
    if (tried(call, parts).has_errors) return !tried(call, parts, any_).has_errors;
    if (is_of_library) return false;
    // A function of the program that takes numbers too, such as `a + b`, is not meant for lists.
    const TypeKind of_numbers = usable(tried(call, parts, basic(TypeKind::float_)))->kind;
    return of_numbers != TypeKind::any && of_numbers != TypeKind::list;
  }

  bool is_extreme_of_two(const Node& call, const std::vector<Part>& parts) {
    const std::string_view name = library_function(call);
    return (name == "min" || name == "max") && parts.size() == (call.is(Kind::call) ? 3 : 2);
  }

  const Type* type_of(const Part& part) {
    if (part.type) return part.type;
    if (part.has_cells()) return cells_;
    const Node& node = unwrapped(*part.node);
    if (part.shape != Shape::fixed || !node) return any_;
    return usable(in_.try_inferring([&] { return in_.infer(node); }));
  }

  const Type* usable(const Inference::Trial& trial) const {
    return trial.has_errors || trial.type->kind == TypeKind::never || in_.vars.is_open(trial.type) ? any_ : trial.type;
  }

  // Checks the node with variables in place of its children, so that each part is only checked once. With
  // `cell`, each column is a value of that type.
  Inference::Trial tried(const Node& node, const std::vector<Part>& parts, const Type* cell = nullptr) {
    const std::size_t scope = in_.push_scope();
    NodeMaker::Nodes kids;
    for (const Part& part : parts) {
      const Node& inner = unwrapped(*part.node);
      const bool stays = part.shape == Shape::fixed || is_written_function(inner);
      const Node* const variable = NodeMaker(arena_, inner).name("<part " + std::to_string(kids.size()) + ">");
      if (!stays) declare(variable->text, part.has_cells() && cell ? cell : type_of(part));
      kids.push_back(stays ? part.node : inside_wrappers(*part.node, [&](const Node&) { return variable; }));
    }
    Inference::Trial trial = in_.try_inferring([&] { return in_.infer(*node_with_kids(arena_, node, kids)); });
    in_.pop_scope(scope);
    return trial;
  }

  Part result_of(const Node& node, const std::vector<Part>& parts) {
    const auto column_if = [](bool is_column) { return Part{nullptr, is_column ? Shape::column : Shape::value}; };
    switch (node.kind) {
      case Kind::block:
        return column_if(parts.back().has_cells());
      case Kind::range:
        return column_if(!has_rows_);
      case Kind::if_:
        return column_if(parts[1].has_cells() || parts[2].has_cells());
      case Kind::binary:
        if (node.text == "+" && (parts[0].has_cells() || parts[1].has_cells())) return column_if(true);
        [[fallthrough]];
      case Kind::call:
      case Kind::method_call:
      case Kind::index:
      case Kind::slice:
      case Kind::list: {
        const Type* const type = usable(tried(node, parts));
        return {nullptr, column_if(type->kind == TypeKind::list && !node.is(Kind::list)).shape, type};
      }
      default:
        return column_if(false);
    }
  }

  const Node* inside_wrappers(const Node& node, const std::function<const Node*(const Node&)>& change) {
    if (!is_wrapper(node)) return change(node);
    return with_changed_kids(arena_, node, [&](const Node& kid) { return inside_wrappers(kid, change); });
  }

  const Node* marked(const Node& node, OperandMark mark) {
    return NodeMaker(arena_, node)(Kind::spread, {}, {&node}, mark);
  }

  // Returns what stands for the part in the expression for one row.
  const Node* operand(const Part& part, bool is_spread) {
    if (part.shape == Shape::by_row && is_spread) return part.node;
    // A single value is a column too, so that kept_columns.m31 can give each group its own.
    const TypeKind kind = part.shape == Shape::value ? type_of(part)->kind : TypeKind::list;
    const bool is_column = is_spread || (!has_rows_ && (kind == TypeKind::any || !type_of(part)->is_ref));
    return inside_wrappers(*whole(part), [&](const Node& inner) {
      const bool stays = is_written_function(inner) || (part.shape == Shape::fixed && !is_spread &&
                                                        (is_cheap(inner) || without_block(*part.node).is(Kind::raise)));
      return stays ? &inner : marked(inner, is_column ? column_operand : shared_operand);
    });
  }

  // Returns an expression for the whole value of the part.
  const Node* whole(const Part& part) {
    if (part.shape != Shape::by_row) return part.node;
    return inside_wrappers(*part.node, [&](const Node& inner) { return for_all_rows(inner); });
  }

  struct Operands {
    NodeMaker::Nodes columns;  // These are the fields of a record.
    NodeMaker::Nodes shared;   // These are assignments.
  };

  const Node* reading_operands(const Node& node, Operands& all, bool is_row_the_cell) {
    if (!node.is(Kind::spread) || node.number == no_operand)
      return with_changed_kids(arena_, node,
                               [&](const Node& kid) { return reading_operands(kid, all, is_row_the_cell); });
    const Node& value = node[0];
    const NodeMaker make(arena_, value);
    if (node.number == shared_operand) {
      all.shared.push_back(make.assign("<shared " + std::to_string(++shared_count_) + ">", &value));
      return all.shared.back()->kids[0];
    }
    const std::string name = is_table(value) ? "<rows>"
                             : is_field(value) && value.is(Kind::member)
                                 ? std::string(value.text)
                                 : "<operand " + std::to_string(all.columns.size() + 1) + ">";
    if (!std::ranges::contains(all.columns, name, &Node::text))
      all.columns.push_back(make(Kind::record_field, name, {&value}));
    return is_row_the_cell ? make.name(row_variable) : make(Kind::member, name, {make.name(row_variable)});
  }

  const Node* for_all_rows(const Node& expression) {
    const NodeMaker make(arena_, expression);
    Operands all;
    const Node* of_row = reading_operands(expression, all, false);
    const Node& first = (*all.columns[0])[0];
    const bool maps_rows =
        has_rows_ && all.columns.size() == 1 && is_chain_of_rows(first) && means_library_function(in_, "map");
    if (maps_rows) of_row = reading_operands(expression, all = {}, true);
    const Node* const function = make.lambda({row_variable}, make.call(as_cell_name, {passing_gaps(in_, *of_row)}));
    NodeMaker::Nodes arguments{maps_rows ? &first : make(Kind::record, {}, all.columns), function};
    if (const Node* const steps = maps_rows ? nullptr : arithmetic_steps(in_, *of_row, row_variable))
      arguments.push_back(steps);
    const Node* const call = make.call(maps_rows ? "map" : by_rows_name, arguments);
    return all.shared.empty() ? call : make.block(call, all.shared);
  }

  Inference& in_;
  Arena& arena_;
  const std::string_view table_;
  const bool has_rows_;
  const Type *const any_ = basic(TypeKind::any), *const cells_ = list_of(any_);
  std::map<std::string_view, Shape> derived_;  // These variables depend on the table.
  unsigned shared_count_ = 0;
};

}  // namespace

bool needs_items(std::string_view function) {
  constexpr std::string_view all[] = {"first", "last", "max", "mean", "median", "min", "quantile", "stdev", "variance"};
  return std::ranges::contains(all, function);
}

const Node& with_column_expressions(Inference& in, const Node& function, TableForm form) {
  const bool has_one_parameter = function.is(Kind::lambda) && function.size() == 2 && !function[0].text.empty();
  // NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the arena owns all nodes
  if (!has_one_parameter && !function.is(Kind::field_fn)) return function;
  return *ColumnRewriter(in, has_one_parameter ? function[0].text : "it", form).run(function);
}

}  // namespace m31::types
