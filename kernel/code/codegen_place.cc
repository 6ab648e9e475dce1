// Places: changing a part of a variable. Every container on the way is unshared first, so that nobody else sees it.
#include <algorithm>

#include "kernel/code/codegen.h"

namespace m31::code {

using core::Step;

namespace {

// A slice of a list may leave that list shared (vm::view_list).
bool may_slice(const core::Expr& expr) {
  if (expr.op == core::Op::list_slice || expr.op == core::Op::call || expr.op == core::Op::call_closure || expr.op == core::Op::select) return true;
  if (expr.op == core::Op::native && !expr.text.starts_with("list.")) return true;
  return std::ranges::any_of(expr.kids, [](const core::Expr* kid) { return may_slice(*kid); });
}

// Returns whether a function gets the variable as a var argument. It may change that and then raise an error.
bool is_changed_by_call(const core::Expr& expr, std::uint32_t variable) {
  for (std::size_t i = 0; i < expr.kids.size(); ++i) {
    const core::Expr& kid = *expr.kids[i];
    const bool is_var = expr.op == core::Op::call && i < expr.callee->is_var.size() && expr.callee->is_var[i];
    if (is_var ? kid.op == core::Op::local && kid.index == variable : is_changed_by_call(kid, variable)) return true;
  }
  return false;
}

}  // namespace

// `until` is what runs before the last use of the keys: a key whose variable is assigned there is copied.
Codegen::Path Codegen::gen_keys(const core::Place& place, const Expr& until) {
  Path path;
  for (std::size_t i = 0; i < place.steps.size(); ++i) {
    const Step& step = place.steps[i];
    Reg key = 0;
    if (step.key && step.key->op == core::Op::local && !is_mutable(step.key->type) &&
        !facts_.is_disturbed({Root::Kind::local, step.key->index, {}},
                             {facts_.range_of(*step.key).end, facts_.range_of(until).end})) {
      key = local(step.key->index);
    } else if (step.key) {
      key = gen_temp(*step.key, step.kind == Step::Kind::map_key ? Use::own : Use::borrow);
    }
    path.keys.push_back(key);
  }
  return path;
}

// Leaves the container of the last step in path.container, reached by unshared ones only; whoever changes it makes it unshared,
// and whoever looks at what is in it first must (`own_root`), where it is the variable itself.
void Codegen::reach(const core::Place& place, Path& path, bool own_root) {
  if (place.is_global) {
    path.root = temp();
    emit_number(Op::get_global, path.root, symbol_index(place.symbol));
    set_type(path.root, place.type);
    if (is_mutable(place.type)) {
      emit(Op::own, path.root);
      emit_number(Op::set_global, path.root, symbol_index(place.symbol)).extra = type_index(place.type);
    }
  } else {
    path.root = local(place.local);
    if (own_root && place.steps.size() == 1) emit(Op::own, path.root);
  }
  path.container = path.root;
  for (std::size_t i = 0; i + 1 < place.steps.size(); ++i) {
    const Step& step = place.steps[i];
    Reg part = temp();
    switch (step.kind) {
      case Step::Kind::field:
        define(Op::own_field, part, step.part, path.container, field_slot_number(step.container, step.index));
        break;
      case Step::Kind::list_index: define(Op::own_item, part, step.part, path.container, path.keys[i]); break;
      case Step::Kind::map_key:
        define(Op::own_entry, part, step.part, path.container, path.keys[i]).extra =
            type_index(step.container->args[0]);
        break;
    }
    path.container = part;
  }
}

void Codegen::put(const core::Place& place, const Path& path, Reg value) {
  if (place.steps.empty()) {
    emit_number(Op::set_global, value, symbol_index(place.symbol)).extra = type_index(place.type);
    return;
  }
  const Step& last = place.steps.back();
  Reg key = path.keys.back();
  switch (last.kind) {
    case Step::Kind::field:
      emit(Op::set_field, path.container, field_slot_number(last.container, last.index), value);
      break;
    case Step::Kind::list_index: emit(Op::list_set, path.container, key, value); break;
    case Step::Kind::map_key:
      emit(Op::map_set, path.container, key, value).extra = type_index(last.container->args[0]);
      break;
  }
}

void Codegen::gen_place_set(const Expr& expr) {
  const core::Place& place = *expr.place;
  auto constant = constant_register(*expr.kids[0]);
  Reg value = constant ? *constant : gen_temp(*expr.kids[0], Use::own);
  Path path = gen_keys(place, expr);
  if (!place.steps.empty()) reach(place, path, false);
  put(place, path, value);
}

void Codegen::gen_place_modify(const Expr& expr, Reg dst, Use use, bool dropped) {
  const core::Place& place = *expr.place;
  Path path = gen_keys(place, expr);
  Reg hole = local(expr.index);
  const types::Type* part = place.steps.empty() ? place.type : place.steps.back().part;
  if (place.steps.empty()) {
    emit_number(Op::get_global, hole, symbol_index(place.symbol));
  } else {
    reach(place, path, is_mutable(part) || (!place.is_global && packed_.may_hold_packed(place.local)));
    const Step& last = place.steps.back();
    switch (last.kind) {
      case Step::Kind::field:
        define(Op::field, hole, part, path.container, field_slot_number(last.container, last.index));
        break;
      case Step::Kind::list_index: define(Op::list_get, hole, part, path.container, path.keys.back()); break;
      case Step::Kind::map_key:
        define(Op::map_get, hole, part, path.container, path.keys.back()).extra = type_index(last.container->args[0]);
        break;
    }
  }
  bool value = expr.type->kind != types::TypeKind::none;
  // In `x = f(x.part)`, the result is assigned after the part has been put back.
  const Reg result = value && !place.is_global && !is_temp(dst) ? temp() : dst;
  const auto change = [&] {
    if (value) gen_to(*expr.kids[0], result, use);
    else effect(*expr.kids[0]);
  };
  const auto put_back = [&] {
    Temps scope(*this);
    Path again = path;
    if (!place.steps.empty()) {
      if (packed_.may_hold_packed(expr.index)) unpack(hole, part);
      // If the body may have given the variable a second owner, or another value, go there again.
      Root root{place.is_global ? Root::Kind::global : Root::Kind::local, place.local, place.symbol};
      const bool is_touched = !place.is_global && facts_.is_touched(root, facts_.range_of(*expr.kids[0]));
      if (is_touched || (place.steps.back().kind == Step::Kind::list_index && may_slice(*expr.kids[0]))) reach(place, again, false);
    }
    put(place, again, hole);
  };
  if ((place.is_global || outlives_error(place.local)) && is_changed_by_call(*expr.kids[0], expr.index)) {
    gen_with_cleanup(temp(), change, put_back);
  } else {
    change();
    put_back();
  }
  if (result != dst) define(Op::move, dst, expr.type, result);
  if (!value && !dropped) load_word(dst, 0, expr.type);
}

}  // namespace m31::code
