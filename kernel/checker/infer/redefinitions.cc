// Names that are defined again: twice in one text, or by a later cell of a session.
#include <fmt/format.h>

#include <algorithm>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

Span heading_of(const Node& definition) {
  return definition.is(Kind::fn) ? Span{definition.span.begin, definition[1].span.end} : definition.span;
}

std::size_t required_count(const FnDef& def) {
  return static_cast<std::size_t>(std::ranges::count(def.params, nullptr, &ParamDef::fallback));
}

// May one argument fit parameters of both types? Null is one without a type.
bool types_overlap(const Type* a, const Type* b) {
  if (!a || !b || is_variable(a) || is_variable(b) || a->kind == TypeKind::any || b->kind == TypeKind::any) return true;
  const auto is_numeric = [](const Type* type) {
    return type->kind == TypeKind::int_ || type->kind == TypeKind::float_;
  };
  if (is_subset(a, b) || is_subset(b, a) || (is_numeric(a) && is_numeric(b))) return true;
  return a->kind == b->kind && a->decl == b->decl && !a->args.empty() &&
         std::ranges::equal(a->args, b->args, types_overlap);
}

}  // namespace

void Inference::check_defined_twice(const std::vector<const Node*>& definitions) {
  if (!reporter.is_users_text()) return;
  std::unordered_map<std::string_view, std::vector<const Node*>> earlier;
  const auto read = [&](const Node* fn) {
    FnDef def{.node = fn, .context = context};
    read_fn(def);
    return def;
  };
  for (const Node* each : definitions) {
    std::vector<const Node*>& of_name = earlier[each->text];
    const auto same = std::ranges::find_if(of_name, [&](const Node* old) {
      return old->kind == each->kind && (!old->is(Kind::fn) || same_signature(read(old), read(each)));
    });
    if (same == of_name.end()) {
      of_name.push_back(each);
      continue;
    }
    reporter
        .warn(
            heading_of(*each),
            fmt::format("`{}` is defined twice: the last definition is used, even by the lines before it", each->text),
            "delete one of them, or give it another name")
        .notes.push_back({context.source, heading_of(**same), "this one is never used"});
    *same = each;
  }
}

// Functions for other types are overloads. One that takes the same arguments, as far as both go, is more likely what
// the cell said before it was edited.
void Inference::check_older_overloads(const FnDef& def) {
  if (!reporter.is_users_text()) return;
  const auto advice = [&] {
    return fmt::format("to replace the old definition, write `:forget {}` on a line before this one", def.name);
  };
  if (const auto value = checker.globals_before_.find(def.name);
      value != checker.globals_before_.end() && is_callable(value->second.type))
    reporter.warn(
        heading_of(*def.node),
        fmt::format("the variable `{}` still holds a function, which calls will use instead of this one", def.name),
        advice());
  for (const FnDef* old : context.module->fns[def.name]) {
    if (!old->context.source || old->context.source == context.source) continue;
    TypeArgs own_args, old_args;
    const std::vector<const Type*> own = param_types(def, own_args), other = param_types(*old, old_args);
    const std::size_t compared =
        std::min({own.size(), other.size(), std::max(required_count(def), required_count(*old))});
    if (!std::ranges::equal(std::span(own).first(compared), std::span(other).first(compared), types_overlap)) continue;
    reporter.warn(heading_of(*def.node),
                  fmt::format("`{}` from {} is still defined, and is used for the calls that match it better",
                              describe(*old), old->context.source->name()),
                  advice());
  }
}

// SessionChange has done it before the cell was checked.
Expr* Inference::infer_forget(const Node& node) {
  if (!is_cell_ || std::ranges::find(context.root->kids, &node) == context.root->kids.end())
    return error(node.span, "`:forget` can only be used at the top level of a cell",
                 "move it to the beginning of the cell");
  if (node.size() == 0 || !std::ranges::all_of(node.kids, [](const Node* each) { return each->is(Kind::name); }))
    return error(node.span, "`:forget` takes one or more names", "write `:forget area, total`");
  // Before a definition it is harmless when the notebook runs from its top.
  for (const Node* name : node.kids)
    if (context.root->size() == 1 && std::ranges::find(checker.forgotten, name->text) == checker.forgotten.end())
      reporter.warn(name->span, fmt::format("no cell has defined `{}`", name->text),
                    "library functions cannot be forgotten");
  return none_const(node.span);
}

std::string Inference::about_old_type(const Type* type) const {
  const TypeDef* now = replaced_type_in(type);
  if (!now || !now->source) return {};
  return fmt::format(
      "the type `{}` was redefined in {}, but this value has the old type: rerun the cell that created it", now->shown,
      now->source->name());
}

const TypeDef* Inference::replaced_type_in(const Type* type) const {
  type = vars.resolve(type);
  if (is_template(type)) return nullptr;
  if (type->kind == TypeKind::named && type->decl->module.empty())
    if (const auto now = checker.session.types.find(type->decl->name);
        now != checker.session.types.end() && now->second->decl != type->decl)
      return now->second;
  for (const Type* part : type->args)
    if (const TypeDef* found = replaced_type_in(part)) return found;
  return nullptr;
}

}  // namespace m31::types
