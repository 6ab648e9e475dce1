#include "kernel/checker/infer/pattern_checker.h"

#include <algorithm>

#include "kernel/checker/advice/pattern_advice.h"
#include "kernel/checker/infer/none_test.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

bool can_unpack(const Node& pattern, const Type* type) {
  const bool has_length =
      pattern.is(Kind::pat_tuple) ||
      (pattern.is(Kind::pat_list) && std::ranges::count(pattern.kids, Kind::pat_rest, &Node::kind) == 0);
  return has_length && pattern.size() > 0 && (type->kind == TypeKind::list || type->kind == TypeKind::any);
}

bool is_int_or_float(const Type* type) { return type->kind == TypeKind::int_ || type->kind == TypeKind::float_; }

}  // namespace

Expr* PatternChecker::test(const Node& pattern, const Access& subject, Binds& binds) {
  const Site site{pattern, subject, in_.vars.resolve(subject.type), binds};
  if (unpacks_ && can_unpack(pattern, site.type)) return unpacked_test(site);
  switch (pattern.kind) {
    case Kind::pat_wild:
      return nullptr;
    case Kind::pat_bind:
      return binding_test(site);
    case Kind::pat_lit:
      return literal_test(site);
    case Kind::pat_range:
      return range_test(site);
    case Kind::pat_const:
      return constant_test(site);
    case Kind::pat_ctor:
      return constructor_test(site);
    case Kind::pat_tuple:
    case Kind::pat_record:
      return record_test(site);
    case Kind::pat_list:
      return list_test(site);
    case Kind::pat_or:
      return alternatives_test(site);
    default:
      break;
  }
  in_.reporter.error(pattern.span, "this is not a valid pattern");
  return nullptr;
}

Expr* PatternChecker::bind_irrefutable(const Node& pattern, const Access& subject) {
  const Span span = pattern.span;
  const Type* type = in_.vars.resolve(subject.type);
  if (pattern.is(Kind::pat_bind) && !pattern[0]) {
    if (pattern.text == "_") return in_.none_const(span);
    Var* var = in_.declare(pattern.text, type, span, Var::Origin::loop);
    if (type->kind == TypeKind::never) return in_.unreachable(span);
    return in_.set_local(var->local, subject.make(), span);
  }
  Binds binds;
  const std::size_t errors = in_.reporter.error_count();
  unpacks_ = true;
  const bool may_fail = test(pattern, subject, binds) != nullptr;
  unpacks_ = false;
  if (may_fail && in_.reporter.error_count() == errors && type->kind != TypeKind::never) {
    if (type->kind == TypeKind::any && pattern.is(Kind::pat_bind)) {
      const Type* declared = in_.resolve_type(pattern[0], in_.context, in_.context.type_args);
      binds.insert(binds.begin(), in_.make(Op::cast, declared, span, {subject.make()}));
    } else if (type->kind != TypeKind::any || !pattern.is(Kind::pat_tuple)) {
      // A tuple in an Any is exempt, because it is checked when it is unpacked.
      in_.reporter.error(span, "this pattern does not match every value of type " + in_.show(type),
                         "use `match` to handle the other cases");
    }
  }
  binds.push_back(in_.none_const(span));
  return in_.block_of(binds, span);
}

Expr* PatternChecker::unpacked_test(const Site& site) {
  const Span span = site.pattern.span;
  std::uint32_t local = 0;
  Expr* whole = in_.unpack(site.subject.make(), site.pattern.size(), span);
  site.binds.push_back(in_.copy_to_temp(whole, local));
  Node as_tuple = site.pattern;
  as_tuple.kind = Kind::pat_tuple;
  return test(as_tuple, {whole->type, [=, &in = in_] { return in.read_local(local, whole->type, span); }}, site.binds);
}

// `name` or `name: Type`.
Expr* PatternChecker::binding_test(const Site& site) {
  const auto& [pattern, subject, type, binds] = site;
  const Span span = pattern.span;
  Access part = subject;
  Expr* has_type = nullptr;
  if (pattern[0]) {
    const Type* to = in_.resolve_type(pattern[0], in_.context, in_.context.type_args);
    if (to->kind == TypeKind::never || site.is_never()) {
      part = {to, poisoned(span).make};
    } else if (type == to || (!site.is_boxed() && in_.vars.unify(type, to))) {
      part.type = to;
    } else if (site.is_boxed() && (type->kind == TypeKind::any || is_subset(to, type) || is_subset(type, to))) {
      has_type = in_.narrowed(subject, to, part, span);
    } else if (type->kind == TypeKind::float_ && to->kind == TypeKind::int_) {
      in_.reporter.warn(
          span, "this arm is unreachable: the value is a Float",
          "Ints that are mixed with Floats are converted to Float; to keep both types, declare `x: Int | Float = ..`");
      const Type* const number = union_of(std::vector<const Type*>{to, type});
      const Access boxed{number, [&in = in_, whole = subject.make, number, span] {
                           return in.make(Op::box, number, span, {whole()});
                         }};
      has_type = in_.narrowed(boxed, to, part, span);
    } else {
      return mismatch(site, quoted(pattern), site.is_boxed() ? "its possible types are " + in_.show(type) : "");
    }
  }
  if (pattern.text == "_") return has_type;
  Var* var = bind_name(pattern.text, part.type, span);
  const bool has_values = in_.vars.resolve(part.type)->kind != TypeKind::never;
  binds.push_back(has_values ? in_.set_local(var->local, part.make(), span) : in_.unreachable(span));
  return has_type;
}

Expr* PatternChecker::literal_test(const Site& site) {
  if (site.is_never()) return nullptr;
  const auto& [pattern, subject, type, binds] = site;
  const Span span = pattern.span;
  const Type* boolean = basic(TypeKind::boolean);
  const Node& literal = pattern[0];
  if (literal.is(Kind::none_lit)) {
    if (type->kind == TypeKind::none) return nullptr;
    if (type->kind == TypeKind::any || (type->kind == TypeKind::union_ && is_subset(basic(TypeKind::none), type)))
      return test_for_none(in_, subject.make(), span);
    return mismatch(site, "None");
  }
  Expr* value = in_.infer(literal, site.is_boxed() ? nullptr : type);
  if (site.is_boxed()) {
    const Type* of = value->type;
    if (type->kind == TypeKind::union_ && !is_subset(of, type)) return mismatch(site, quoted(pattern));
    Access part;
    Expr* has_type = in_.narrowed(subject, of, part, span);
    Expr* same = in_.equality(true, part.make(), value, span);
    if (!is_int_or_float(of) && (of->kind != TypeKind::string || type->kind != TypeKind::any))
      return both(has_type, same, span);
    // The literal 1 also matches 1.0 and the cell "1".
    return in_.if_expr(has_type, same, in_.equality(true, subject.make(), in_.infer(literal), span), boolean, span);
  }
  if (!in_.converts(value, type) ||
      (value->type->kind != type->kind && !(Inference::is_int_literal(value) && type->kind == TypeKind::float_)))
    return mismatch(site, quoted(pattern) + ", which has type " + in_.show(value->type) + ",");
  return in_.equality(true, subject.make(), value, span);
}

Expr* PatternChecker::range_test(const Site& site) {
  if (site.is_never()) return nullptr;
  const auto& [pattern, subject, type, binds] = site;
  const Span span = pattern.span;
  const Type* bound = in_.infer(pattern[pattern[0] ? 0 : 1])->type;
  Expr* in_range = nullptr;
  for (const TypeKind each :
       is_int_or_float(bound) ? std::vector{TypeKind::int_, TypeKind::float_} : std::vector{bound->kind}) {
    if (type->kind != TypeKind::any && !is_subset(basic(each), type)) continue;
    Access part;
    Expr* holds = in_.narrowed(subject, basic(each), part, span);
    for (const std::size_t end : {0, 1}) {
      if (!pattern[end]) continue;
      const char* comparison = end == 0 ? ">=" : pattern.number ? "<=" : "<";
      holds = both(holds, in_.binary(comparison, part.make(), in_.infer(pattern[end]), pattern, span), span);
    }
    in_range = either(in_range, holds, span);
  }
  return in_range ? in_range : mismatch(site, quoted(pattern));
}

// A capitalised or qualified name, which is a constant or a constructor without fields.
Expr* PatternChecker::constant_test(const Site& site) {
  const auto& [pattern, subject, type, binds] = site;
  const Span span = pattern.span;
  const Node& name = pattern[0];
  ConstructorDef found;
  const bool is_constant = name.is(Kind::name) && (in_.lookup(name.text) || in_.checker.globals.count(name.text) ||
                                                   in_.context.module->constants.count(name.text));
  if (const Type* of = constructor_type(name, type, found); of && !(is_constant && found.type->module->is_library))
    return bare_constructor_test(site, of, found);
  if (name.is(Kind::name) && !is_constant) {
    report_unknown_constant(pattern);
    return nullptr;
  }
  Expr* value = in_.infer(name);
  const Type* of = in_.vars.resolve(value->type);
  if (site.is_never() || of->kind == TypeKind::never) return nullptr;
  if (site.is_boxed()) {
    if (type->kind == TypeKind::union_ && !is_subset(of, type)) return mismatch(site, quoted(pattern));
    if (is_int_or_float(of) || of->kind == TypeKind::string) return in_.equality(true, subject.make(), value, span);
    Access part;
    Expr* has_type = in_.narrowed(subject, of, part, span);
    return both(has_type, in_.equality(true, part.make(), value, span), span);
  }
  if (!in_.converts(value, type))
    return mismatch(site, quoted(pattern) + ", which has type " + in_.show(value->type) + ",");
  return in_.equality(true, subject.make(), value, span);
}

Expr* PatternChecker::bare_constructor_test(const Site& site, const Type* of, const ConstructorDef& found) {
  const Span span = site.pattern.span;
  const Node& name = site.pattern[0];
  if (!found.type->decl || (name.is(Kind::name) && !found.type->decl->is_sum)) {
    std::string_view before =
        in_.context.source ? std::string_view(in_.context.source->text()).substr(0, span.begin) : "";
    before = before.substr(0, before.find_last_not_of(' ') + 1);
    const std::string type(name.text);
    if (before.ends_with("catch"))
      in_.reporter.error_rewrite(span, "`" + type + "` is a type", span, "(e: " + type + ")", " to catch its values");
    else
      report_type_as_pattern(site.pattern);
    return nullptr;
  }
  if (const std::size_t fields = (*found.type->node)[found.index + 1].size(); fields > 0) {
    std::string call = in_.reporter.source_text(name.span) + "(";
    for (std::size_t i = 0; i < fields; ++i) call += i ? ", _" : "_";
    in_.reporter.error_rewrite(span, "`" + std::string(name.text) + "` has fields", span, call + ")");
    return nullptr;
  }
  if (site.is_never()) return nullptr;
  if (!site.is_boxed() && site.type != of) return mismatch(site, quoted(site.pattern));
  Access part = site.subject;
  Expr* has_type = site.is_boxed() ? in_.narrowed(site.subject, of, part, span) : nullptr;
  Expr* tag = in_.make(Op::variant_tag, basic(TypeKind::int_), span, {part.make()});
  return both(has_type, in_.prim(Prim::int_eq, basic(TypeKind::boolean), span, {tag, in_.int_const(found.index, span)}),
              span);
}

void PatternChecker::report_unknown_constant(const Node& pattern) {
  const Node& name = pattern[0];
  if (in_.type_of_expr(name)) return report_type_as_pattern(pattern);
  std::string lower(name.text);
  lower[0] = static_cast<char>(lower[0] | 0x20);
  const std::string near = nearest(name.text, constructor_names());
  in_.reporter.error(pattern.span,
                     "a capitalised name in a pattern must be a constant or constructor, but `" +
                         std::string(name.text) + "` is not known",
                     near.empty() ? "to bind a variable, start its name with a lower-case letter: `" + lower + "`"
                                  : "did you mean `" + near + "`?",
                     {{pattern.span, near.empty() ? lower : near}});
}

void PatternChecker::report_type_as_pattern(const Node& pattern) {
  const std::string type(pattern[0].text);
  in_.reporter.error_rewrite(pattern.span, "`" + type + "` is a type", pattern.span, "_: " + type,
                             " to match its values");
}

// `a | b`. Each alternative assigns the names inside its own test, because only one of them matches.
Expr* PatternChecker::alternatives_test(const Site& site) {
  const Node& pattern = site.pattern;
  const Span span = pattern.span;
  Expr* any_matches = nullptr;
  const std::size_t names_before = in_.innermost_scope().vars.size();
  std::size_t names = 0;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    Binds binds;
    Expr* matches = test(pattern[i], site.subject, binds);
    const std::size_t bound = in_.innermost_scope().vars.size() - names_before;
    if (i == 0)
      names = bound;
    else if (bound != names || (names > 0 && binds.empty()))
      in_.reporter.error(pattern[i].span, "all alternatives of a pattern must bind the same names",
                         "bind the same names in each alternative");
    if (!binds.empty()) {
      binds.push_back(in_.bool_const(true, span));
      matches = both(matches, in_.block_of(binds, span), span);
    }
    any_matches = either(any_matches, matches ? matches : in_.bool_const(true, span), span);
  }
  return any_matches;
}

// Returns null if `name` is not a constructor. The constructors of the subject's type hide all others.
const Type* PatternChecker::constructor_type(const Node& name, const Type* subject, ConstructorDef& found) {
  subject = in_.vars.resolve(subject);
  std::vector<const Type*> members{subject};
  if (subject->kind == TypeKind::union_) members.assign(subject->args.begin(), subject->args.end());
  if (name.is(Kind::member)) {
    const Qualifier qualifier = in_.qualifier_of(name[0]);
    if (!qualifier.module) return nullptr;
    const auto at = qualifier.module->constructors.find(name.text);
    if (at == qualifier.module->constructors.end()) return nullptr;
    found = at->second;
  } else {
    bool is_of_subject = false;
    for (const Type* member : members) {
      TypeDef* def = member->kind == TypeKind::named ? in_.checker.type_def_of(member->decl) : nullptr;
      if (!def) continue;
      const auto at = def->module->constructors.find(name.text);
      if (at != def->module->constructors.end() && at->second.type == def) {
        found = at->second;
        is_of_subject = true;
      }
    }
    Module* module = nullptr;
    if (!is_of_subject && !in_.find_constructor(name.text, in_.context, found, module)) return nullptr;
  }
  for (const Type* member : members)
    if (member->kind == TypeKind::named && member->decl == found.type->decl) return member;
  return in_.instance_of(*found.type, std::vector<const Type*>(found.type->params.size(), basic(TypeKind::any)));
}

std::vector<std::string> PatternChecker::constructor_names() const {
  std::vector<std::string> names;
  names.reserve(in_.context.module->constructors.size());
  for (const auto& [name, def] : in_.context.module->constructors) names.emplace_back(name);
  return names;
}

Var* PatternChecker::bind_name(std::string_view name, const Type* type, Span span) {
  for (Var* each : in_.innermost_scope().vars)
    if (each->name == name) return each;
  return in_.declare(name, type, span, Var::Origin::pattern);
}

// Declares the names of a wrong pattern, so that their uses cause no further errors.
void PatternChecker::bind_none_of(const Node& pattern) {
  if ((pattern.is(Kind::pat_bind) && pattern.text != "_") || (pattern.is(Kind::pat_rest) && !pattern.text.empty()))
    bind_name(pattern.text, basic(TypeKind::never), pattern.span);
  for (const Node* each : pattern.kids) bind_none_of(*each);
}

Expr* PatternChecker::mismatch(const Site& site, const std::string& what, const std::string& advice) {
  in_.reporter.error(site.pattern.span, what + " never matches a value of type " + in_.show(site.type),
                     advice.empty() ? advice_for_pattern(in_, site.pattern, site.type) : advice);
  bind_none_of(site.pattern);
  return in_.bool_const(false, site.pattern.span);
}

std::string PatternChecker::quoted(const Node& pattern) const {
  return "`" + in_.reporter.source_text(pattern.span) + "`";
}

Expr* PatternChecker::both(Expr* first, Expr* second, Span span) {
  if (!first || !second) return first ? first : second;
  return in_.if_expr(first, second, in_.bool_const(false, span), basic(TypeKind::boolean), span);
}

// Here a null `first` means that there is no earlier alternative.
Expr* PatternChecker::either(Expr* first, Expr* second, Span span) {
  return first ? in_.if_expr(first, in_.bool_const(true, span), second, basic(TypeKind::boolean), span) : second;
}

Access PatternChecker::poisoned(Span span) {
  return {basic(TypeKind::never), [&in = in_, span] { return in.poison(span); }};
}

}  // namespace m31::types
