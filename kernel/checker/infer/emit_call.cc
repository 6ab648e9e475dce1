// The call of the function that was chosen: arguments, defaults, places of var parameters, the instance; one call for
// each member of a union.
#include <algorithm>
#include <utility>

#include "kernel/checker/infer/carried.h"
#include "kernel/checker/calls/code_arguments.h"
#include "kernel/checker/calls/excerpt_calls.h"
#include "kernel/checker/flows/flow_operators.h"
#include "kernel/checker/flows/group_fusion.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/narrowed_place.h"
#include "kernel/checker/calls/own_order.h"
#include "kernel/checker/flows/packed_calls.h"
#include "kernel/checker/infer/part_conversions.h"
#include "kernel/checker/advice/program_warnings.h"
#include "kernel/checker/infer/rounds.h"
#include "kernel/checker/calls/secret_calls.h"
#include "kernel/checker/infer/shown_functions.h"
#include "kernel/checker/calls/table_calls.h"
#include "kernel/checker/infer/var_arguments.h"
#include "kernel/checker/infer/widening.h"
#include "kernel/code/flows/flow_shape.h"
#include "kernel/code/purity.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// Returns the form of `step` for a range as it is written, or an empty name if this is another expression.
std::string_view step_for(const Node* node) {
  while (node && (node->is(Kind::block) || node->is(Kind::expr_stmt)) && node->size() == 1) node = node->kids[0];
  return !node || !node->is(Kind::range) ? "" : node->number == 1 ? "_stepThrough" : "_stepUntil";
}

// Records the declared parameter types in the call of a native or a host operation, for the check of the typed core.
void add_signature(Expr& call, const FnDef& def, std::vector<const Type*> types, const std::vector<Expr*>& values) {
  const bool is_direct = (call.op == Op::native && call.text == def.native) || (call.op == Op::host && call.text == def.host);
  if (!is_direct || call.tested || values.empty() || !std::ranges::equal(call.kids, values)) return;
  // A flow gives such a native the stream at its head, which has other items.
  if (code::only_asks_stream(def.native)) types[0] = nullptr;
  std::ranges::replace(types, nullptr, basic(TypeKind::never));
  call.tested = tuple_of(types);
}

}  // namespace

Expr* Inference::call_match(const Match& match, std::vector<Arg>& args, const Node& node, Span name_span) {
  const FnDef& def = *match.def;
  if (Expr* done = def.context.module->is_library ? call_with_secrets(*this, match, args, node, name_span) : nullptr)
    return done;
  if (!prepare_code_arguments(*this, match, args)) return poison(node.span);
  if (Expr* done = def.context.module->is_library ? call_with_own_order(*this, match, args, node.span) : nullptr)
    return done;
  if (def.name == "step" && def.context.module->is_library && args[0].node) {
    const std::vector<const Node*> written =
        args[0].node->is(Kind::name) ? values_assigned(args[0].node->text) : std::vector{args[0].node};
    const std::string_view form = written.empty() ? "" : step_for(written[0]);
    if (!form.empty() && std::ranges::all_of(written, [&](const Node* each) { return step_for(each) == form; }))
      return call_overloads(functions_named(form, context, def.context.module, args), args, node, name_span);
  }
  // Asking for the reader behind a stream does not use the stream up.
  if (const Var* var = code::only_asks_stream(def.native) && args[0].node && args[0].node->is(Kind::name)
                           ? lookup(args[0].node->text)
                           : nullptr)
    flow_.moved[var->number] = 0;
  TypeArgs type_args;
  std::vector<const Type*> types = param_types(def, type_args);
  if (!type_args.empty() && std::any_of(args.begin(), args.end(), [&](const Arg& arg) {
        return vars.resolve(arg.value->type)->kind == TypeKind::any;
      }))
    bind_dynamic(match, args, types);
  // Arguments are evaluated as they stand in the text, also where their names bring them into another order.
  std::vector<Expr*> before, after;
  bool in_order = true;
  for (std::size_t i = 0, last = 0; i < match.arg_of_param.size(); ++i) {
    if (match.arg_of_param[i] < 0) continue;
    auto at = static_cast<std::size_t>(match.arg_of_param[i]);
    if (code::is_constant(*args[at].value)) continue;
    in_order &= at >= last;
    last = at;
  }
  if (std::any_of(args.begin(), args.end(), [](const Arg& arg) { return !arg.name.empty(); })) {
    instance.named_calls += "(";
    for (int at : match.arg_of_param) instance.named_calls += std::to_string(at) + ",";
  }
  if (!in_order)
    for (std::size_t i = 0; i < args.size(); ++i) {
      bool changed = false;
      for (std::size_t p = 0; p < def.params.size(); ++p)
        changed |= def.params[p].is_var && match.arg_of_param[p] == static_cast<int>(i);
      Expr*& value = args[i].value;
      if (changed || is_int_literal(value) || is_template(vars.resolve(value->type))) continue;
      std::uint32_t local = 0;
      before.push_back(copy_to_temp(value, local));
      value = read_local(local, value->type, value->span);
    }
  separate_var_arguments(*this, match, args, before);
  // Values first, functions after them: what a function takes is known from the others.
  std::vector<Expr*> values(def.params.size(), nullptr);
  for (int pass = 0; pass < 3; ++pass)
    for (std::size_t i = 0; i < def.params.size(); ++i) {
      int at = match.arg_of_param[i];
      if (at < 0) continue;
      Arg& arg = args[static_cast<std::size_t>(at)];
      bool is_function = is_template(vars.resolve(arg.value->type));
      if ((is_function ? 2 : binds_last(match, arg.value, types[i]) ? 1 : 0) != pass) continue;
      // The library gets an example with its own type, from which the compiler learns the fields to read.
      const bool is_example = types[i] && !is_function && def.context.module->is_library &&
                              is_row_argument(vars.resolve(arg.value->type), types[i]);
      if (is_example) types[i] = nullptr;
      values[i] = types[i] ? coerce(arg.value, types[i], arg.span.end ? arg.span : arg.value->span,
                                    "argument `" + std::string(def.params[i].name) + "`")
                           : arg.value;
    }
  fill_defaults(def, types, values, before, node);
  pass_entry_of_any(*this, def, values, before);
  // A parameter marked var changes the place that is given.
  std::vector<std::pair<PlaceUse, std::uint32_t>> holes;
  std::vector<std::pair<std::size_t, PlaceUse>> changed_places;
  std::vector<std::function<Expr*()>> put_back;
  for (std::size_t i = 0; i < def.params.size(); ++i) {
    if (!def.params[i].is_var) continue;
    int at = match.arg_of_param[i];
    if (at < 0) continue;
    Arg& arg = args[static_cast<std::size_t>(at)];
    std::optional<PlaceUse> place;
    std::optional<NarrowedPlace> narrowed = arg.node ? narrowed_place(*this, *arg.node) : std::nullopt;
    if (narrowed) {
      before.push_back(narrowed->take);
      arg.node = narrowed->place;
      put_back.push_back(narrowed->put_back);
    }
    if (arg.node) place = place_of(*arg.node, true);
    const Type* held = place ? vars.resolve(place->type) : nullptr;
    const bool is_narrower = held && held->kind == TypeKind::union_ && vars.resolve(arg.value->type) != held;
    const bool is_found_out = held && held->kind == TypeKind::any &&
                              (vars.resolve(values[i]->type)->kind != TypeKind::any || !place->keys.empty());
    if (is_narrower || is_found_out) {
      // What is known of the place, or is seen when it runs, is narrower than what it holds: changed beside it, and put
      // back.
      Expr* value = is_found_out || is_subset(vars.resolve(values[i]->type), held) ? values[i] : arg.value;
      const Type* type = value->type;
      if (is_narrower && vars.resolve(type) != vars.resolve(arg.value->type)) forget_changed(*arg.node);
      std::uint32_t local = 0;
      before.push_back(copy_to_temp(value, local));
      values[i] = read_local(local, type, arg.span);
      Expr* changed = coerce(read_local(local, type, arg.span), held, arg.span);
      after.push_back(set_place(*place, changed, arg.span));
      continue;
    }
    if (place && arg.node) forget_changed(*arg.node);
    if (!place) {
      if (arg.node && arg.node->is(Kind::name)) return poison(node.span);
      return error(arg.span.end ? arg.span : node.span,
                   "`" + std::string(def.name) +
                       "` modifies its argument, but this argument is a temporary value, so the change would be lost",
                   def.name == "pop" && vars.resolve(arg.value->type)->kind == TypeKind::list
                       ? "to get the last element, write `last` instead of `pop`"
                       : "assign the value to a variable first: `x = ..`, then `x." + std::string(def.name) + "(..)`");
    }
    // The place itself is passed, and not what its value was converted to.
    if (is_vacant(vars.zonk(held)) && widen_place_now(*this, *place, values[i]->type, arg.span)) return poison(node.span);
    changed_places.emplace_back(i, *place);
    if (place->steps.empty() && !place->root->is_global) {
      values[i] = read_local(place->root->local, place->root->type, arg.span);
    } else {
      std::uint32_t hole = fresh_local(place->type);
      values[i] = read_local(hole, place->type, arg.span);
      holes.emplace_back(*place, hole);
    }
  }
  Expr* call = packing_call(*this, def, values, node.span);
  if (!call) call = projecting_call(*this, def, values, node.span);
  if (!call) call = emit_call(def, values, type_args, node, name_span);
  for (const auto& [parameter, place] : changed_places)
    if (widen_for_callee(*this, *call, parameter, place)) return poison(node.span);
  add_signature(*call, def, std::move(types), values);
  const bool may_change_and_raise = def.native.empty();
  if (def.context.module->is_library) warn_of_misleading_call(*this, def, *call, node, name_span);
  if (def.context.module->is_library) add_packed_form(*this, *call);
  call = as_reader_of_batches(*this, def, call);
  for (auto at = holes.rbegin(); at != holes.rend(); ++at) {
    Expr* modify = make(Op::place_modify, call->type, node.span, {call});
    modify->place = make_place(at->first);
    modify->index = at->second;
    call = modify;
  }
  for (const auto& each : put_back) after.push_back(each());
  if (may_change_and_raise && !after.empty())
    call = make(Op::finally_, call->type, node.span, {call, block_of(std::exchange(after, {}), node.span)});
  if (before.empty()) return call;
  before.push_back(call);
  if (vars.resolve(call->type)->kind == TypeKind::none || vars.resolve(call->type)->kind == TypeKind::never) {
    before.insert(before.end(), after.begin(), after.end());
    before.push_back(none_const(node.span));
    return block_of(before, node.span);
  }
  std::uint32_t result = 0;
  before.back() = copy_to_temp(call, result);
  before.insert(before.end(), after.begin(), after.end());
  before.push_back(read_local(result, call->type, node.span));
  return block_of(before, node.span);
}

Expr* Inference::emit_call(const FnDef& def, const std::vector<Expr*>& values, const TypeArgs& type_args,
                           const Node& node, Span name_span) {
  if (Expr* length = length_of_any(*this, def, values, node.span)) return length;
  const Type* result = nullptr;
  if (def.result) {
    TypeArgs all = def.context.type_args;
    all.insert(all.end(), type_args.begin(), type_args.end());
    Context before = context;
    context = def.context;
    result = resolve_type(*def.result, def.context, all);
    context = before;
  }
  if (def.uses && def.context.module->is_library)
    for (const Node* field : def.uses->kids) {
      std::string_view effect = field->text;
      if (effect == "chan" || effect == "any")
        instance.effects.insert(std::string(effect));
      else if (!use_capability(effect, name_span))
        return poison(node.span);
    }
  if (def.native == "plan.aggregate")
    return call_of_plan(*this, GroupPlan::of_one(values[3]->text, true), values[4]->text,
                        {values[0], values[1], values[2], values[5]}, node.span);
  if (!def.native.empty()) {
    Expr* call = make_with(Op::native, result ? result : basic(TypeKind::none), node.span, values);
    call->text = def.native;
    if (def.native == "display" || (def.native == "show" && is_template(vars.resolve(values[0]->type))))
      return display(values[0], node.span);
    const bool exports = def.native == "json.write" || def.native == "csv.write" || def.native == "tsv.write";
    if (exports || def.native == "show" || def.native == "table" || def.native == "table.grid") {
      std::vector<Expr*> shown = values;
      shown[0] = exports ? with_functions_as_none(*this, values[0]) : with_shown_functions(*this, values[0]);
      call->kids = checker.arena.copy(std::vector<const Expr*>(shown.begin(), shown.end()));
    }
    if (def.native.starts_with("prim.")) {
      call->op = Op::prim;
      call->index = static_cast<std::uint32_t>(core::prim_named(std::string_view(def.native).substr(5)));
      call->text = {};
      return call;
    }
    if (def.native == "data.read") return read_data(values[0], call->type, node.span);
    // The reader makes dates and times, whose types are declared in the library.
    if (def.native == "parquet.stream")
      return native(def.native, call->type, node.span, {values[0], call_word("_noMoments", {}, node.span)});
    if (def.native == "stream.give") return give(values[0], node.span);
    return fuse(call);
  }
  if (!def.host.empty()) {
    if (def.host == "chan.make" && !check_sent(*this, result->args[0]->args[0], name_span)) return poison(node.span);
    if (def.host == "chan.send" && !check_sent(*this, values[1]->type, name_span)) return poison(node.span);
    Expr* call = make_with(Op::host, result ? result : basic(TypeKind::none), node.span, values);
    call->text = def.host;
    call->integer = call_statement_ == &node;
    return call;
  }
  TypeArgs settled;
  std::vector<const Type*> params;
  bool open = false;
  for (const auto& [name, type] : type_args) {
    settled.emplace_back(name, vars.zonk(type));
    open |= vars.is_open(type);
  }
  for (std::size_t i = 0; i < values.size(); ++i) {
    params.push_back(vars.zonk(values[i]->type));
    if (!vars.is_open(params.back())) continue;
    open = true;
    unknown_.push_back({values[i]->span,
                        "cannot infer the element type of this value, which `" + std::string(def.name) + "` needs",
                        advice_for_empty(params.back())});
  }
  if (open) {
    if (std::none_of(params.begin(), params.end(), [&](const Type* type) { return vars.is_open(type); }))
      unknown_.push_back({node.span, "cannot infer a type parameter of `" + std::string(def.name) + "`",
                          "declare the type of the result: `x: T = ..`"});
    Expr* probed = probe_call(*this, node.span, [&]() -> Instance* {
      if (result && def.context.module->is_library) return nullptr;
      for (const Capture& capture : def.captures) params.push_back(capture.type);
      return checker.instantiate(def, params, settled, nullptr, {&instance, context.source, name_span});
    });
    // What is done with an unknown `V?`, as `get` returns it, is only a guess about V.
    const Effort needed = !result || !vars.is_open(result)   ? Effort::plain
                          : result->kind == TypeKind::union_ ? Effort::operands
                                                             : Effort::patient;
    return result && instance.effort >= needed ? make(Op::none, result, node.span) : probed;
  }
  std::vector<Expr*> all = values;
  for (const Capture& capture : def.captures) {
    Var* var = lookup(capture.name);
    if (!var)
      return error(name_span, "`" + std::string(def.name) +
                                  "` cannot be called here: it captures a local variable that is not in scope");
    all.push_back(read_var(*var, node.span));
    params.push_back(capture.type);
  }
  const Checker::Use use{&instance, context.source, name_span};
  Instance* callee = checker.instantiate(def, params, settled, nullptr, use);
  const bool needs_result = callee && needs_dropped_result(*callee, node);
  if (needs_result) callee = checker.with_result(callee, use);
  if (!callee && checker.has_too_many) return too_many_functions(name_span, "`" + std::string(def.name) + "`");
  if (!callee) {
    std::string chain;
    std::vector<std::string> deep = checker.too_deep;
    auto name_in = [](const std::string& shown) { return shown.substr(0, shown.find('(')); };
    std::size_t begin = 0;  // where the repetition begins
    while (begin < deep.size() && name_in(deep[begin]) != name_in(deep.back())) ++begin;
    for (std::size_t i = begin; i < deep.size() && i < begin + 4; ++i)
      chain += (chain.empty() ? "" : " calls ") + deep[i];
    chain += " calls ..";
    std::string first = deep.empty() ? "" : deep.back().substr(0, deep.back().find('('));
    bool itself = deep.size() < 2 || first == deep[deep.size() - 2].substr(0, deep[deep.size() - 2].find('(')) ||
                  first == def.name;
    if (!itself)
      return error(name_span,
                   "calls of functions without declared types are nested more than " + std::to_string(deep.size()) +
                       " levels deep",
                   "the call chain is: " + chain);
    return error(name_span,
                 "`" + std::string(def.name) +
                     "` calls itself with new types each time, so it would need infinitely many instances",
                 "the call chain is: " + chain);
  }
  use_parent_of(callee, name_span);
  Expr* call = call_instance(callee, all, node.span);
  if (callee->uses_parent)
    parent_calls_.push_back({call, callee, [this, &def, params, settled, use, needs_result](const Type* out) {
                               Instance* const wider = checker.instantiate(def, params, settled, out, use);
                               return needs_result ? checker.with_result(wider, use) : wider;
                             }});
  if (result && !def.context.module->is_library)
    call->type = result;
  else if (result)
    call->type = vars.zonk(result);
  if (!context.module->is_library) describe_written_call(*this, *call);
  return call;
}

// The first one says what the stream is one of.
Expr* Inference::give(Expr* value, Span span) {
  if (given_)
    value = coerce(value, given_, span, "the item");
  else
    given_ = vars.resolve(value->type);
  return native("stream.give", basic(TypeKind::none), span, {value});
}

Expr* Inference::call_instance(Instance* callee, const std::vector<Expr*>& args, Span span) {
  // The elements of what a function that is still being checked gives may not be known yet.
  const Type* result = callee->state == Instance::State::done ? callee->result : vars.with_unknowns(callee->result);
  Expr* call = make_with(Op::call, result, span, args);
  call->callee = callee->core;
  return call;
}

// A union argument: one call for each of its members.
Expr* Inference::call_per_member(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span) {
  std::size_t which = 0;
  while (vars.resolve(args[which].value->type)->kind != TypeKind::union_) ++which;
  const Type* type = vars.resolve(args[which].value->type);
  // Every argument is evaluated once, before the choice.
  std::vector<Expr*> before;
  std::vector<std::uint32_t> locals(args.size());
  for (std::size_t i = 0; i < args.size(); ++i) {
    if (is_int_literal(args[i].value) || is_template(vars.resolve(args[i].value->type))) continue;
    before.push_back(copy_to_temp(args[i].value, locals[i]));
  }
  std::vector<Expr*> calls, tests;
  std::vector<std::string> missing;
  const std::size_t errors = reporter.error_count(), unknowns = unknown_.size();
  for (const Type* member : type->args) {
    const std::size_t told = instance.diagnostics.size();
    std::vector<Arg> mine = args;
    for (std::size_t i = 0; i < args.size(); ++i) {
      mine[i].span = args[i].span.end ? args[i].span : args[i].value->span;
      if (is_int_literal(args[i].value) || is_template(vars.resolve(args[i].value->type))) continue;
      mine[i].value = read_local(locals[i], args[i].value->type, mine[i].span);
      if (mine[i].node && !mine[i].node->is(Kind::name)) mine[i].node = nullptr;
    }
    Access whole{type, [=, this] { return read_local(locals[which], type, node.span); }};
    Access part;
    tests.push_back(narrowed(whole, member, part, node.span));
    mine[which].value = part.make();
    mine[which].node = nullptr;
    calls.push_back(call_overloads(callable, mine, node, name_span));
    if (reporter.error_count() == errors) continue;
    instance.diagnostics.resize(told);
    missing.push_back(show(member));
  }
  // None alone does not determine the T of a parameter `Tree[T]?`, but the whole union does.
  const bool lacks_type = unknown_.size() > unknowns && callable.levels.size() == 1 && callable.levels[0].size() == 1 &&
                          std::ranges::none_of(args, [&](const Arg& arg) { return vars.is_open(arg.value->type); });
  const std::size_t unknowns_of_members = unknown_.size();
  if (Expr* whole = lacks_type || !missing.empty() ? call_with_converted_parts(*this, callable, args, node, name_span)
                                                   : nullptr) {
    unknown_.erase(unknown_.begin() + unknowns, unknown_.begin() + unknowns_of_members);
    return whole;
  }
  if (!missing.empty()) {
    std::string all, there;
    for (std::size_t i = 0; i < missing.size(); ++i)
      all += std::string(i == 0 ? "" : i + 1 == missing.size() ? " and " : ", ") + "`" + missing[i] + "`";
    std::size_t shown = 0;
    for (const auto& level : callable.levels)
      for (const FnDef* def : level)
        if (++shown <= 4) there += (shown > 1 ? ", " : "") + describe(*def);
    if (shown > 4) there += ", ..";
    bool none_only = missing.size() == 1 && missing[0] == "None";
    return error(name_span,
                 "`" + std::string(callable.name) + "` does not accept " + all + ", but the argument has type " +
                     show(type) + ": each member of the union needs an overload",
                 none_only ? "skip None with `?.`, or test for it first: `if x != None:`"
                           : "use `match` to handle each type; the overloads are " + there);
  }
  const Type* result = join_all(calls, node.span, false);
  Expr* chain = calls.back();
  for (std::size_t i = calls.size() - 1; i-- > 0;) chain = if_expr(tests[i], calls[i], chain, result, node.span);
  before.push_back(chain);
  return block_of(before, node.span);
}

}  // namespace m31::types
