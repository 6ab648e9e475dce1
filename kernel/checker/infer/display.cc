// Values as texts for people: `print(x)`, `"\(x)"`. A declared type may say by a `fn display` how it is read, also
// where it stands in a list, map, tuple or record.
#include <algorithm>

#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/shown_functions.h"

namespace m31::types {
namespace {

class Displayer {
 public:
  Displayer(Inference& in, syntax::Span span) : in_(in), span_(span) {}

  Expr* whole(Expr* value) {
    // Nothing else can determine the type parameter of a case without fields that is written here.
    if (value->op == Op::make_variant && value->kids.empty())
      for (const Type* part : value->type->args)
        if (const Type* open = in_.vars.resolve(part); is_variable(open)) in_.vars.bind(open, basic(TypeKind::never));
    const Type* type = in_.vars.zonk(value->type);
    if (TypeArgs type_args; const FnDef* def = declared_for(type, type_args))
      return in_.emit_call(*def, {value}, type_args, {.span = span_}, span_);
    if (!holds_declared(type)) return in_.native("display", string_, span_, {value});
    std::uint32_t local = 0;
    Expr* keep = in_.copy_to_temp(value, local);
    const Access kept{type, [=, this] { return in_.read_local(local, type, span_); }};
    const bool has_items = type->kind == TypeKind::list || type->kind == TypeKind::map;
    return in_.block_of({keep, type->kind == TypeKind::union_ ? member(kept)
                               : has_items                    ? items(kept)
                                                              : fields(kept)},
                        span_);
  }

 private:
  // A function for exactly this type is preferred to a generic one, whose type parameters are bound in `type_args`.
  const FnDef* declared_for(const Type* type, TypeArgs& type_args) {
    Module* module = type->kind == TypeKind::named ? in_.module_of(type) : nullptr;
    if (!module) return nullptr;
    const FnDef* generic = nullptr;
    for (const FnDef* def : in_.checker.library.fns_of(*module, "display")) {
      TypeArgs own;
      const Type* param = def->params.size() == 1 ? in_.param_types(*def, own)[0] : nullptr;
      if (param == type) {
        type_args.clear();
        return def;
      }
      if (!param || own.empty() || param->decl != type->decl || in_.vars.is_open(type)) continue;
      if (!in_.vars.unify(param, type) || (generic && generic->type_params.size() < own.size())) continue;
      if (!def->context.module->is_library && !checks_for(*def, type, own)) continue;
      generic = def;
      type_args = own;
    }
    return generic;
  }

  // A generic function may be meant for only some type arguments, and the other values must still be printable.
  bool checks_for(const FnDef& def, const Type* type, const TypeArgs& type_args) {
    const Inference::Trial trial = in_.try_inferring(
        [&] { return in_.emit_call(def, {in_.make(Op::none, type, span_)}, type_args, {.span = span_}, span_); });
    if (!trial.has_errors && (trial.type == string_ || trial.type->kind == TypeKind::never)) return true;
    if (in_.reporter.is_users_text())
      in_.reporter.warn(span_, "the generic `display` is not used, because it does not work for " + in_.show(type),
                        "it must return a String; call `display(..)` on such a value to see what is wrong");
    return false;
  }

  // Of the program's own. Days and times are known to the native word.
  bool holds_declared(const Type* type) {
    if (TypeArgs type_args; const FnDef* def = declared_for(type, type_args))
      return !def->context.module->is_library || is_code(type);
    constexpr TypeKind opened[] = {TypeKind::list, TypeKind::map, TypeKind::tuple, TypeKind::record, TypeKind::union_};
    return std::ranges::count(opened, type->kind) &&
           std::ranges::any_of(type->args, [&](const Type* each) { return holds_declared(each); });
  }

  Expr* text(std::string_view written) { return in_.string_const(written, span_); }
  Expr* joined(const std::vector<Expr*>& parts) { return in_.make_with(Op::concat, string_, span_, parts); }

  // As it stands between brackets, where a text has quotes.
  Expr* part(Expr* value) {
    const Type* type = in_.vars.zonk(value->type);
    if (!holds_declared(type)) {
      const bool may_be_text = type->kind == TypeKind::any || is_subset(string_, type);
      return in_.native(may_be_text ? "show" : "display", string_, span_, {value});
    }
    ++depth_;
    Expr* made = in_.coerce(whole(value), string_, span_, "the result of `display`");
    --depth_;
    return made;
  }

  Expr* member(const Access& of) {
    Expr* chain = nullptr;
    for (const Type* each : of.type->args) {
      Access held;
      Expr* test = in_.narrowed(of, each, held, span_);
      Expr* shown = each == string_ && depth_ == 0 ? held.make() : part(held.make());
      chain = chain ? in_.if_expr(test, shown, chain, string_, span_) : shown;
    }
    return chain;
  }

  Expr* fields(const Access& of) {
    const bool is_tuple = of.type->kind == TypeKind::tuple;
    std::vector<Expr*> parts{text(is_tuple ? "(" : "{")};
    for (std::size_t i = 0; i < of.type->args.size(); ++i) {
      parts.push_back(text((i ? ", " : "") + (is_tuple ? "" : std::string(of.type->names[i]) + ": ")));
      parts.push_back(part(in_.read_field(of.make(), i, of.type->args[i])));
    }
    parts.push_back(text(!is_tuple ? "}" : of.type->args.size() == 1 ? ",)" : ")"));
    return joined(parts);
  }

  Expr* items(const Access& of) {
    const bool is_map = of.type->kind == TypeKind::map;
    std::vector<std::uint32_t> locals;
    std::vector<Expr*> parts;
    for (const Type* each : of.type->args) {
      if (!parts.empty()) parts.push_back(text(": "));
      parts.push_back(part(in_.read_local(locals.emplace_back(in_.fresh_local(each)), each, span_)));
    }
    std::uint32_t list = 0;
    Expr* begin = in_.copy_to_temp(in_.empty_of(list_of(string_), span_), list);
    const auto texts = [&] { return in_.read_local(list, list_of(string_), span_); };
    const Type* none = basic(TypeKind::none);
    Expr* loop = in_.make(is_map ? Op::for_map : Op::for_list, none, span_,
                          {of.make(), in_.native("list.append", none, span_, {texts(), joined(parts)})});
    loop->index = locals[0];
    if (is_map) loop->integer = locals[1];
    return in_.block_of(
        {begin, loop, in_.call_word("_bracketed", {texts(), text(is_map ? "[:]" : "[]")}, span_, "text")}, span_);
  }

  Inference& in_;
  const syntax::Span span_;
  const Type* const string_ = basic(TypeKind::string);
  unsigned depth_ = 0;  // of brackets around
};

}  // namespace

Expr* Inference::display(Expr* value, Span span) {
  const Type* type = vars.resolve(value->type);
  if (type->kind == TypeKind::string || type->kind == TypeKind::never) return value;
  if (is_template(type)) {
    const Template& shown = *template_of(type);
    return block_of({value, string_const(shown.name.empty() ? "<fn>" : "<fn " + shown.name + ">", span)}, span);
  }
  if (type->kind == TypeKind::stream || is_steps(type)) return display(call_word("list", {value}, value->span), span);
  return Displayer(*this, span).whole(with_shown_functions(*this, value));
}

}  // namespace m31::types
