// Predicate pushdown for `fs.space("word") | filter(r => r.freq > 100 and ..)`: comparisons of a field with a constant
// become conditions of fs.records. The filter stays, so they must only never drop what it would keep, or act on.
#include <algorithm>

#include "kernel/checker/infer/inference.h"
#include "kernel/data/moment.h"
#include "kernel/data/shape.h"
#include "kernel/types/local_read.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

// Reads a filter's function from the left, up to the first part that might raise or have an effect.
struct ConditionReader {
  Inference& in;
  std::string_view parameter;
  const Type* record;
  std::vector<Expr*>& conditions;

  const Type* field_type(const Node& node) const {
    const bool is_field = node.is(Kind::member) && node[0].is(Kind::name) && node[0].text == parameter;
    const int index = is_field ? field_index(record, node.text) : -1;
    return index < 0 ? nullptr : record->args[static_cast<std::size_t>(index)];
  }

  // Of a variable, or of a field of one.
  const Type* variable_type(const Node& node) const {
    if (node.is(Kind::member)) {
      const Type* whole = variable_type(node[0]);
      const int index = whole && whole->kind == TypeKind::record ? field_index(whole, node.text) : -1;
      return index < 0 ? nullptr : whole->args[static_cast<std::size_t>(index)];
    }
    if (!node.is(Kind::name) || node.text == parameter) return nullptr;
    if (const Var* var = in.lookup(node.text)) return in.vars.resolve(var->type);
    const auto global = in.checker.globals.find(node.text);
    return global == in.checker.globals.end() || !in.context.module->name.empty() ? nullptr : global->second.type;
  }

  bool is_constant(const Node& node, const Type* type) const {
    constexpr std::int64_t exact_max = std::int64_t{1} << 53;
    switch (node.kind) {
      case Kind::int_lit:
        return type->kind == TypeKind::int_ ||
               (type->kind == TypeKind::float_ && node.number < exact_max && node.number > -exact_max);
      case Kind::float_lit:
        return type->kind == TypeKind::float_;
      case Kind::duration_lit:
        return type->kind == TypeKind::duration;
      case Kind::string_lit:
        return type->kind == TypeKind::string;
      case Kind::bool_lit:
        return type->kind == TypeKind::boolean;
      case Kind::unary:
        return node.text == "-" && (node[0].is(Kind::int_lit) || node[0].is(Kind::float_lit)) &&
               is_constant(node[0], type);
      default:
        return variable_type(node) == type;
    }
  }

  bool is_redefined(std::string_view sign) const {
    std::vector<Arg> none;
    return std::ranges::any_of(in.functions_named(sign, in.context, nullptr, none).levels, [](const auto& level) {
      return std::ranges::any_of(level, [](const FnDef* def) { return !def->context.module->is_library; });
    });
  }

  bool read_comparison(const Node& left, std::string_view sign, const Node& right) {
    constexpr std::pair<std::string_view, std::string_view> mirrored[] = {{"==", "=="}, {"!=", "!="}, {"<", ">"},
                                                                          {"<=", ">="}, {">", "<"},   {">=", "<="}};
    const auto* const known = std::ranges::find_if(mirrored, [&](const auto& each) { return each.first == sign; });
    const bool is_mirrored = !field_type(left);
    const Node &field = is_mirrored ? right : left, &value = is_mirrored ? left : right;
    const Type* const type = field_type(field);
    if (known == std::end(mirrored) || !type || !Inference::has_store_ranges(type) || !is_constant(value, type) ||
        is_redefined(sign))
      return false;
    // `<` takes the 13th month of a Date for January; the store goes by its fields.
    if (sign == "!=" || (sign != "==" && field_index(type, "month") >= 0)) return true;
    in.add_store_condition(conditions, field.text, is_mirrored ? known->second : sign, in.infer_as(value, type));
    return true;
  }

  bool read(const Node& node) {
    if (node.is(Kind::block) || node.is(Kind::expr_stmt)) return node.size() == 1 && read(node[0]);
    if (node.is(Kind::compare_chain))
      return read_comparison(node[0], node[1].text, node[1][0]) && node.size() == 3 &&
             read_comparison(node[1][0], node[2].text, node[2][0]);
    if (node.is(Kind::binary)) {
      if (node.text == "and") return read(node[0]) && read(node[1]);
      if (node.text != "in" || !node[1].is(Kind::range)) return read_comparison(node[0], node.text, node[1]);
      const Type* const integer = basic(TypeKind::int_);
      return field_type(node[0]) == integer && is_constant(node[1][1], integer) &&
             read_comparison(node[0], ">=", node[1][0]) &&
             read_comparison(node[0], node[1].number == 1 ? "<=" : "<", node[1][1]);
    }
    const bool is_negated = node.is(Kind::unary) && node.text == "not";
    const Node& flag = is_negated ? node[0] : node;
    if (field_type(flag) != basic(TypeKind::boolean)) return false;
    in.add_store_condition(conditions, flag.text, "==", in.bool_const(!is_negated, node.span));
    return true;
  }
};

const Expr* root_variable(const Expr* value) { return value->kids.empty() ? value : root_variable(value->kids[0]); }

bool sets_global(const Expr& code, std::string_view symbol) {
  if (code.op == Op::set_global && code.text == symbol) return true;
  if (code.place && code.place->is_global && code.place->symbol == symbol) return true;
  return std::ranges::any_of(code.kids, [&](const Expr* each) { return each && sets_global(*each, symbol); });
}

bool is_downstream(const Node& node, const Node* stage) {
  if (&node == stage) return true;
  if (node.is(Kind::for_)) return is_downstream(node[1], stage);
  return (node.is(Kind::pipe) || node.is(Kind::method_call)) && is_downstream(node[0], stage);
}

}  // namespace

bool Inference::has_store_ranges(const Type* type) {
  constexpr TypeKind scalars[] = {TypeKind::boolean,  TypeKind::int_,   TypeKind::float_,
                                  TypeKind::duration, TypeKind::string, TypeKind::bytes};
  return std::ranges::find(scalars, type->kind) != std::end(scalars) || data::is_moment(type);
}

void Inference::add_store_condition(std::vector<Expr*>& kids, std::string_view attribute, std::string_view sign,
                                    Expr* value) {
  const Type* const pair[] = {basic(TypeKind::string), basic(TypeKind::string)};
  kids.push_back(make(Op::make_tuple, tuple_of(pair), value->span,
                      {string_const(attribute, value->span), string_const(sign, value->span)}));
  kids.push_back(value);
}

void Inference::note_space_filter(const std::vector<Arg>& args, const Node& call) {
  if (args.size() != 2 || !args[1].node) return;
  Expr* const source = args[0].value;
  if (source->op == Op::host && core::without_consistency(source->text) == "fs.records" &&
      source->type->args[0]->kind == TypeKind::record)
    space_filters_.push_back({&call, source, {string_const(source->kids[0]->text, source->span)}});
  else if (space_filters_.empty() || space_filters_.back().call != args[0].node || !space_filters_.back().is_whole)
    return;
  SpaceFilter filter = std::move(space_filters_.back());
  space_filters_.pop_back();
  const Node& test = *args[1].node;
  const bool is_lambda = test.is(Kind::lambda) && test.size() == 2 && !test[0][1] && !test[0][2];
  ConditionReader reader{*this, is_lambda ? test[0].text : "it", filter.records->type->args[0], filter.arguments};
  filter.call = &call;
  filter.is_whole = (is_lambda || test.is(Kind::field_fn)) && reader.read(*test.kids.back());
  space_filters_.push_back(std::move(filter));
}

// A function reads a top-level name when it runs. So that is constant only to a flow that is used up before it is set.
void Inference::narrow_spaces(const Node& consumer, const Expr& value) {
  for (const SpaceFilter& filter : space_filters_) {
    if (!is_downstream(consumer, filter.call)) continue;
    const Node* const last = context.root && context.root->is(Kind::program) ? context.root->kids.back() : nullptr;
    const bool is_shown = last && last->is(Kind::expr_stmt) && last->kids[0] == &consumer;
    const bool is_used_up = is_shown || data::is_storable(vars.zonk(value.type));
    std::vector<const Expr*> kids{filter.arguments[0]};
    for (std::size_t i = 1; i < filter.arguments.size(); i += 2) {
      const Expr& root = *root_variable(filter.arguments[i + 1]);
      if (root.op == Op::global && (!is_used_up || sets_global(value, root.text))) continue;
      kids.insert(kids.end(), {filter.arguments[i], filter.arguments[i + 1]});
    }
    if (kids.size() > filter.records->kids.size()) filter.records->kids = checker.arena.copy(kids);
  }
}

}  // namespace m31::types
