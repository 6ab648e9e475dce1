#include "kernel/code/field_influence.h"

#include <algorithm>
#include <deque>
#include <set>
#include <unordered_map>

namespace m31::code {
namespace {

// What the cells so far leave to later ones.
struct Inherited {
  std::set<std::string_view> globals;  // that are influenced
  std::set<const core::FnInstance*> closures;
};

bool type_contains(const types::Type* type, const types::Type* part) {
  return type == part ||
         std::ranges::any_of(type->args, [&](const types::Type* arg) { return type_contains(arg, part); });
}

bool has_function_type(const types::Type* type) {
  return type->kind == types::TypeKind::fn || std::ranges::any_of(type->args, has_function_type);
}

bool mentions_global(const core::Expr& expr, std::string_view symbol) {
  if (expr.op == core::Op::global && expr.text == symbol) return true;
  if (expr.place && expr.place->symbol == symbol) return true;
  if (expr.callee && std::ranges::binary_search(expr.callee->globals, symbol)) return true;
  return std::ranges::any_of(expr.kids, [&](const core::Expr* kid) { return mentions_global(*kid, symbol); });
}

// Returns whether the cell gives the global a new value before it can read the old one.
bool replaces_global(const core::Expr& body, std::string_view symbol) {
  if (body.op == core::Op::set_global && body.text == symbol) return !mentions_global(*body.kids[0], symbol);
  if (body.op != core::Op::block) return false;
  for (const core::Expr* const statement : body.kids) {
    if (replaces_global(*statement, symbol)) return true;
    if (mentions_global(*statement, symbol)) return false;
  }
  return false;
}

// The analysis of one cell. Each function is walked as if its arguments were free of influence, and its callers account
// for theirs. Facts only ever become true, so the walks are repeated until none does.
class Influence {
 public:
  Influence(RecordField field, Inherited& inherited)
      : field_(field), globals_(inherited.globals), closures_(inherited.closures) {}

  bool reaches_write(const core::FnInstance& cell) {
    facts_of(cell);
    while (std::exchange(has_changed_, false))
      for (std::size_t i = 0; i < functions_.size(); ++i) {
        own_ = &functions_[i];
        if (const core::Expr* const body = own_->function->body) note(own_->returns, walk(*body, own_->is_steered));
      }
    return reaches_write_;
  }

 private:
  using Expr = core::Expr;
  using Op = core::Op;
  struct Facts {
    const core::FnInstance* function = nullptr;
    std::set<std::uint32_t> locals;
    std::set<const Expr*> steered_loops;  // Whether they go on is influenced.
    bool is_steered = false;              // Whether it returns or raises early is influenced.
    bool returns = false, writes = false;
  };

  void note(bool& fact, bool holds) {
    has_changed_ |= holds && !fact;
    fact |= holds;
  }
  template <class T>
  void note(std::set<T>& influenced, std::type_identity_t<T> item, bool holds) {
    has_changed_ |= holds && influenced.insert(item).second;
  }
  Facts& facts_of(const core::FnInstance& function) {
    const auto [found, is_new] = facts_.try_emplace(&function);
    if (is_new) found->second = &functions_.emplace_back(Facts{&function});
    has_changed_ |= is_new;
    return *found->second;
  }

  // `is_steered` says that the field decides whether the expression runs. It returns whether its value is influenced.
  bool walk(const Expr& expr, bool is_steered) {
    const bool is_influenced = walk_parts(expr, is_steered);
    return is_influenced && expr.type->kind != types::TypeKind::none && expr.type->kind != types::TypeKind::never;
  }
  bool walk_all(std::span<const Expr* const> exprs, bool is_steered) {
    bool any = false;
    for (const Expr* const each : exprs) any |= each && walk(*each, is_steered);
    return any;
  }
  bool has_whole_record(const Expr& expr) const {
    return std::ranges::any_of(expr.kids, [&](const Expr* kid) { return type_contains(kid->type, field_.record); });
  }

  bool walk_parts(const Expr& expr, bool is_steered) {
    switch (expr.op) {
      case Op::local:
        return own_->locals.contains(expr.index);
      case Op::global:
        // It may hold any closure that an earlier cell has made.
        if (has_function_type(expr.type))
          for (const core::FnInstance* const closure : closures_) note(closures_write_, facts_of(*closure).writes);
        return globals_.contains(expr.text);
      case Op::set_local:
        note(own_->locals, expr.index, walk_all(expr.kids, is_steered) || is_steered);
        return false;
      case Op::set_global:
        note(globals_, expr.text, walk_all(expr.kids, is_steered) || is_steered);
        return false;
      case Op::field:
        return walk_all(expr.kids, is_steered) || (expr.kids[0]->type == field_.record && expr.index == field_.index);
      case Op::box:
        return walk_all(expr.kids, is_steered) || (expr.type->kind == types::TypeKind::any && has_whole_record(expr));
      case Op::block:
        if (expr.kids.empty()) return false;
        walk_all(expr.kids.first(expr.kids.size() - 1), is_steered);
        return walk(*expr.kids.back(), is_steered);
      case Op::if_: {
        const bool condition = walk(*expr.kids[0], is_steered);
        return walk_all(expr.kids.subspan(1), is_steered || condition) || condition;
      }
      case Op::while_:
      case Op::for_range:
      case Op::for_list:
      case Op::for_map:
      case Op::for_stream:
      case Op::for_receiver:
        walk_loop(expr, is_steered);
        return false;
      case Op::break_:
      case Op::continue_:
        note(own_->steered_loops, loop_, is_steered);
        return false;
      case Op::return_:
      case Op::raise:
        note(own_->returns, walk_all(expr.kids, is_steered) || is_steered);
        note(own_->is_steered, is_steered);
        return false;
      case Op::place_set:
      case Op::place_modify:
        return walk_change_of_place(expr, is_steered);
      case Op::select:
        return walk_select(expr, is_steered);
      case Op::call:
      case Op::call_closure:
      case Op::closure:
      case Op::spawn:
      case Op::native:
      case Op::host:
        return walk_call(expr, is_steered);
      default:
        return walk_all(expr.kids, is_steered);
    }
  }

  void walk_loop(const Expr& loop, bool is_steered) {
    const bool source = walk(*loop.kids[0], is_steered) || (loop.op == Op::for_receiver && has_messages_);
    if (loop.op != Op::while_) note(own_->locals, loop.index, source);
    if (loop.op == Op::for_map && loop.integer >= 0)
      note(own_->locals, static_cast<std::uint32_t>(loop.integer), source);
    const Expr* const outer = std::exchange(loop_, &loop);
    walk(*loop.kids[1], is_steered || source || own_->steered_loops.contains(&loop));
    loop_ = outer;
  }

  bool walk_change_of_place(const Expr& expr, bool is_steered) {
    const core::Place& place = *expr.place;
    const bool was_influenced = place.is_global ? globals_.contains(place.symbol) : own_->locals.contains(place.local);
    if (expr.op == Op::place_modify) note(own_->locals, expr.index, was_influenced);
    const bool value = walk_all(expr.kids, is_steered);
    bool changes = value || is_steered || (expr.op == Op::place_modify && own_->locals.contains(expr.index));
    for (const core::Step& step : place.steps) changes |= step.key && walk(*step.key, is_steered);
    place.is_global ? note(globals_, place.symbol, changes) : note(own_->locals, place.local, changes);
    return value;
  }

  bool walk_select(const Expr& expr, bool is_steered) {
    for (const core::SelectArm& arm : expr.arms) {
      note(has_messages_, walk_all(std::array{arm.channel, arm.value}, is_steered));
      if (arm.kind == core::SelectArm::Kind::receive) note(own_->locals, arm.local, has_messages_);
    }
    return walk_all(expr.kids, is_steered);
  }

  bool walk_call(const Expr& call, bool is_steered) {
    const bool arguments = walk_all(call.kids, is_steered), acts_on_field = arguments || is_steered;
    const bool is_of_value = !call.callee && (call.op == Op::call_closure || call.op == Op::spawn);
    const Facts* const callee = call.callee ? &facts_of(*call.callee) : nullptr;
    const bool is_write = call.op == Op::host && changes_stored_data(call.text);
    const bool writes = is_write || (callee && callee->writes) || (is_of_value && closures_write_);
    if (call.op == Op::closure) {
      note(closures_, call.callee, true);
      note(closures_write_, writes);
    }
    note(own_->writes, writes);
    note(reaches_write_, (writes && acts_on_field) || (is_write && has_whole_record(call)));

    const auto has_argument = [&](types::TypeKind kind) {
      return std::ranges::any_of(call.kids, [&](const Expr* kid) { return kid->type->kind == kind; });
    };
    const bool is_text = call.type->kind == types::TypeKind::string || call.type->kind == types::TypeKind::bytes;
    const bool result = arguments || (callee && callee->returns) ||
                        (call.op == Op::native && is_text && has_whole_record(call)) ||
                        (has_messages_ && has_argument(types::TypeKind::receiver));
    note(has_messages_, (call.op == Op::spawn && result) || (acts_on_field && has_argument(types::TypeKind::sender)));
    // A function may change the variable that is passed to it as `var`. Native words do that to their first argument.
    for (std::size_t i = 0; i < call.kids.size(); ++i) {
      const bool is_var = call.op == Op::call
                              ? i < call.callee->is_var.size() && call.callee->is_var[i]
                              : call.op == Op::native && i == 0 && call.type->kind == types::TypeKind::none;
      if (is_var && call.kids[i]->op == Op::local)
        note(own_->locals, call.kids[i]->index,
             acts_on_field || (callee && callee->locals.contains(static_cast<std::uint32_t>(i))));
    }
    // A stream gives its items through a native word.
    if (own_->function->gives_items && call.op == Op::native) note(own_->returns, acts_on_field);
    return result;
  }

  const RecordField field_;
  std::set<std::string_view>& globals_;
  std::set<const core::FnInstance*>& closures_;
  std::deque<Facts> functions_;
  std::unordered_map<const core::FnInstance*, Facts*> facts_;
  Facts* own_ = nullptr;  // of the function that is being walked
  const Expr* loop_ = nullptr;
  bool has_changed_ = false, reaches_write_ = false;
  bool has_messages_ = false;    // Some message is influenced, and so any may be.
  bool closures_write_ = false;  // Some closure writes, and so any may.
};

}  // namespace

bool changes_stored_data(std::string_view operation) {
  constexpr std::string_view beginnings[] = {"fs.put",       "fs.invoke",     "fs.delete",  "fs.unlabel",
                                             "stored.write", "stored.remove", "stored.save"};
  return operation == "fs.label" || operation == "fs.labelAny" || operation == "fs.labelFile" ||
         operation == "fs.dropSpace" ||
         std::ranges::any_of(beginnings, [&](std::string_view each) { return operation.starts_with(each); });
}

bool can_influence_write(std::span<const core::FnInstance* const> cells, RecordField field) {
  Inherited inherited;
  bool reaches_write = false;
  for (const core::FnInstance* const cell : cells) {
    std::erase_if(inherited.globals, [&](std::string_view symbol) { return replaces_global(*cell->body, symbol); });
    reaches_write = Influence(field, inherited).reaches_write(*cell);
  }
  return reaches_write;
}

}  // namespace m31::code
