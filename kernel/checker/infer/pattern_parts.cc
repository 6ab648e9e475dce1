// The patterns that take a value apart: constructors, tuples, records and lists.
//
// Each first finds the members of the subject's type that it fits (pattern_views.cc), and then matches its
// sub-patterns against their parts. After an error there are no views, and the parts have the type Never.
#include <algorithm>

#include "kernel/checker/infer/pattern_checker.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

using Whole = std::function<Expr*()>;

const Type* always_int(const Type*) { return basic(TypeKind::int_); }

bool has_named_fields(const Type* type) {
  return type->kind == TypeKind::record || (type->kind == TypeKind::named && !type->decl->is_sum);
}

// Returns the first field of a record pattern that the type lacks, or null.
const Node* field_missing_from(const Type* type, const Node& pattern) {
  for (const Node* field : pattern.kids)
    if (field->is(Kind::pat_field) && field_index(type, field->text) < 0) return field;
  return nullptr;
}

bool has_shape_of(const Node& pattern, const Type* type) {
  if (pattern.is(Kind::pat_tuple)) return type->kind == TypeKind::tuple && type->args.size() == pattern.size();
  return !field_missing_from(type, pattern) && has_named_fields(type);
}

template <class Predicate>
std::vector<const Type*> members_where(const Type* of_union, const Predicate& fits) {
  std::vector<const Type*> members;
  std::ranges::copy_if(of_union->args, std::back_inserter(members), fits);
  return members;
}

// Returns the view of an Any that is tested, when the program runs, for holding a value of `type`.
Views view_of_any(Inference& in, const Access& subject, const Type* type, Span span) {
  Views views;
  Access part;
  views.test = in.fits_any(subject, type, part, span);
  views.all = {{type, part, nullptr}};
  return views;
}

void report_bound_rest(Reporter& reporter, const Node& rest) {
  reporter.error(rest.span, "the rest of a record cannot be bound to a name", "write `...` alone, or name the fields");
}

void check_field_count(Reporter& reporter, Span span, const Constructor& shape, std::size_t positional,
                       std::size_t all) {
  const std::size_t fields = shape.fields.size();
  const std::string has =
      "`" + std::string(shape.name) + "` has " + std::to_string(fields) + (fields == 1 ? " field" : " fields");
  if (positional > fields)
    reporter.error(span, has + ", found " + std::to_string(positional) + " patterns", "delete the extra patterns");
  else if (positional > 0 && all < fields)
    reporter.error(span, has + ", found " + std::to_string(all) + " patterns",
                   "write `_` for each field that you do not need, or match fields by name: `" +
                       std::string(shape.fields.back()) + ": p`");
}

}  // namespace

// A part is read only after the tests before it have succeeded.
Expr* PatternChecker::parts_test(Expr* test_of_whole, const Parts& parts, Binds& binds, Span span) {
  Expr* all = test_of_whole;
  for (const auto& [node, part] : parts) all = both(all, test(*node, part, binds), span);
  return all;
}

Expr* PatternChecker::constructor_test(const Site& site) {
  const auto& [pattern, subject, type, binds] = site;
  const Span span = pattern.span;
  ConstructorDef found;
  const Type* of = constructor_type(pattern[0], type, found);
  if (!of) in_.reporter.unknown_name(pattern[0].text, pattern[0].span, "the constructor", constructor_names());
  const bool misfits = of && !site.is_never() && !site.is_boxed() && type != of;
  if (misfits) mismatch(site, quoted(pattern));
  if (!of || site.is_never() || misfits)
    return parts_test(nullptr, constructor_parts(pattern, {}, nullptr, 0), binds, span);

  std::vector<const Type*> members{of};
  if (type->kind == TypeKind::union_) {
    members =
        members_where(type, [of](const Type* each) { return each->kind == TypeKind::named && each->decl == of->decl; });
    if (members.empty()) return mismatch(site, quoted(pattern));
    of = members[0];
  }
  const Views views = in_.views_of(subject, members, span);
  Expr* matches = views.test;
  if (of->decl->is_sum && of->constructors.size() > 1) {
    const auto read_tag = [&in = in_, span](const Whole& whole, const Type*, const Type* part) {
      return in.make(Op::variant_tag, part, span, {whole()});
    };
    Expr* tag = in_.part_of(views, always_int, read_tag, span).make();
    matches = both(
        matches, in_.prim(Prim::int_eq, basic(TypeKind::boolean), span, {tag, in_.int_const(found.index, span)}), span);
  }
  return parts_test(matches, constructor_parts(pattern, views, of, found.index), binds, span);
}

// `of` is null after an error.
PatternChecker::Parts PatternChecker::constructor_parts(const Node& pattern, const Views& views, const Type* of,
                                                        std::uint32_t index) {
  const Span span = pattern.span;
  const Constructor* shape = of && index < of->constructors.size() ? &of->constructors[index] : nullptr;
  Parts parts;
  std::size_t positional = 0;
  for (std::size_t i = 1; i < pattern.size(); ++i) {
    const Node& each = pattern[i];
    const bool is_named = each.is(Kind::pat_field);
    const std::size_t field = !is_named ? positional++ : shape ? named_field(each, *shape) : SIZE_MAX;
    Access part = poisoned(span);
    if (shape && field < shape->types.size()) {
      const auto type_of_field = [index, field](const Type* type) { return type->constructors[index].types[field]; };
      const auto read = [&in = in_, op = of->decl->is_sum ? Op::variant_field : Op::field, index, field, span](
                            const Whole& whole, const Type*, const Type* type) {
        Expr* expr = in.make(op, type, span, {whole()});
        expr->index = static_cast<std::uint32_t>(field);
        if (op == Op::variant_field) expr->integer = index;
        return expr;
      };
      part = in_.part_of(views, type_of_field, read, span);
    }
    parts.emplace_back(is_named ? each.kids[0] : &each, part);
  }
  if (shape) check_field_count(in_.reporter, span, *shape, positional, parts.size());
  return parts;
}

// Returns the index of the field, or reports that there is none and returns SIZE_MAX.
std::size_t PatternChecker::named_field(const Node& field, const Constructor& shape) {
  if (const auto at = std::ranges::find(shape.fields, field.text); at != shape.fields.end())
    return static_cast<std::size_t>(at - shape.fields.begin());
  const std::string near = nearest(field.text, std::vector<std::string>(shape.fields.begin(), shape.fields.end()));
  std::vector<syntax::Edit> edits;
  if (!near.empty())
    edits.push_back({{field.span.begin, field.span.begin + static_cast<std::uint32_t>(field.text.size())}, near});
  in_.reporter.error(field.span, "`" + std::string(shape.name) + "` has no field `" + std::string(field.text) + "`",
                     near.empty() ? "" : "did you mean `" + near + "`?", std::move(edits));
  return SIZE_MAX;
}

// A tuple is matched as a record whose fields have positions instead of names.
Expr* PatternChecker::record_test(const Site& site) {
  const Node& pattern = site.pattern;
  const Type* type = site.type;
  const Span span = pattern.span;
  const bool is_tuple = pattern.is(Kind::pat_tuple);
  Views views;
  if (type->kind == TypeKind::union_) {
    const auto members = members_where(type, [&](const Type* each) { return has_shape_of(pattern, each); });
    if (members.empty())
      return mismatch(site, is_tuple ? "a tuple of " + std::to_string(pattern.size()) : "this record");
    views = in_.views_of(site.subject, members, span);
  } else if (type->kind == TypeKind::any) {
    if (!is_tuple) return any_record_test(site);
    views = view_of_any(in_, site.subject, tuple_of(std::vector<const Type*>(pattern.size(), type)), span);
  } else if (!site.is_never() && has_shape_of(pattern, type)) {
    views = in_.views_of(site.subject, {type}, span);
  } else if (!site.is_never()) {
    report_misfit(site);
  }
  return parts_test(views.test, record_parts(pattern, views), site.binds, span);
}

// `{name: p}` matches an Any that has such a field or key, if its value matches p.
Expr* PatternChecker::any_record_test(const Site& site) {
  const Type* any = basic(TypeKind::any);
  Expr* all = nullptr;
  for (const Node* each : site.pattern.kids) {
    if (each->is(Kind::pat_rest)) {
      if (!each->text.empty()) report_bound_rest(in_.reporter, *each);
      continue;
    }
    const Span span = each->span;
    const std::string_view name = each->text;
    // Unpacking needs no test, because reading a missing field raises an error that names it.
    Expr* has_field = unpacks_ ? nullptr
                               : in_.any_word("any.has", basic(TypeKind::boolean), span,
                                              {site.subject.make(), in_.string_const(name, span)});
    all = both(all, has_field, site.pattern.span);
    const auto read = [&in = in_, whole = site.subject.make, name, any, span] {
      return in.any_word("any.field", any, span, {whole(), in.string_const(name, span)});
    };
    all = both(all, test((*each)[0], {any, read}, site.binds), site.pattern.span);
  }
  return all || unpacks_ ? all : in_.bool_const(true, site.pattern.span);
}

void PatternChecker::report_misfit(const Site& site) {
  const Type* type = site.type;
  if (site.pattern.is(Kind::pat_tuple)) {
    mismatch(site, type->kind == TypeKind::tuple ? "a tuple of " + std::to_string(site.pattern.size()) : "a tuple");
  } else if (!has_named_fields(type)) {
    mismatch(site, "a record");
  } else {
    const Node& field = *field_missing_from(type, site.pattern);
    const std::span<const std::string_view> fields =
        type->kind == TypeKind::record ? type->names : type->constructors[0].fields;
    const std::string near = nearest(field.text, std::vector<std::string>(fields.begin(), fields.end()));
    in_.reporter.error(field.span,
                       "a value of type " + in_.show(type) + " has no field `" + std::string(field.text) + "`",
                       near.empty() ? "" : "did you mean `" + near + "`?");
  }
}

PatternChecker::Parts PatternChecker::record_parts(const Node& pattern, const Views& views) {
  const Span span = pattern.span;
  const bool is_tuple = pattern.is(Kind::pat_tuple);
  Parts parts;
  for (const Node* each : pattern.kids) {
    if (each->is(Kind::pat_rest)) {
      if (is_tuple || !each->text.empty()) report_bound_rest(in_.reporter, *each);
      continue;
    }
    const auto index = [name = each->text, position = parts.size(), is_tuple](const Type* of) {
      return is_tuple ? position : static_cast<std::size_t>(field_index(of, name));
    };
    const auto type_of_field = [index](const Type* of) {
      return of->kind == TypeKind::named ? of->constructors[0].types[index(of)] : of->args[index(of)];
    };
    const auto read = [&in = in_, index, span](const Whole& whole, const Type* of, const Type* type) {
      Expr* expr = in.make(Op::field, type, span, {whole()});
      expr->index = static_cast<std::uint32_t>(index(of));
      return expr;
    };
    parts.emplace_back(is_tuple ? each : each->kids[0],
                       views.all.empty() ? poisoned(span) : in_.part_of(views, type_of_field, read, span));
  }
  return parts;
}

Expr* PatternChecker::list_test(const Site& site) {
  const auto& [pattern, subject, type, binds] = site;
  const Span span = pattern.span;
  Views views;
  if (type->kind == TypeKind::any) {
    views = view_of_any(in_, subject, list_of(type), span);
  } else if (type->kind == TypeKind::union_) {
    const auto lists = members_where(type, [](const Type* each) { return each->kind == TypeKind::list; });
    if (lists.empty()) return mismatch(site, "a list");
    views = in_.views_of(subject, lists, span);
  } else if (type->kind == TypeKind::list) {
    views = in_.views_of(subject, {type}, span);
  } else if (!site.is_never()) {
    mismatch(site, "a list");
  }
  std::int64_t items = 0;
  std::size_t rest_at = SIZE_MAX;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (pattern[i].is(Kind::pat_rest))
      rest_at = i;
    else
      ++items;
  }
  const bool has_rest = rest_at != SIZE_MAX;
  Expr* matches = views.test;
  if (!views.all.empty() && (!has_rest || items > 0)) {
    const auto read_length = [&in = in_, span](const Whole& whole, const Type*, const Type* part) {
      return in.make(Op::list_len, part, span, {whole()});
    };
    Expr* length = in_.part_of(views, always_int, read_length, span).make();
    matches = both(matches,
                   in_.prim(has_rest ? Prim::int_ge : Prim::int_eq, basic(TypeKind::boolean), span,
                            {length, in_.int_const(items, span)}),
                   span);
  }
  return parts_test(matches, list_parts(site, views, rest_at), binds, span);
}

PatternChecker::Parts PatternChecker::list_parts(const Site& site, const Views& views, std::size_t rest_at) {
  const Node& pattern = site.pattern;
  const Span span = pattern.span;
  Parts parts;
  for (std::size_t i = 0; i < pattern.size(); ++i) {
    if (i == rest_at) {
      bind_list_rest(site, views, i);
      continue;
    }
    // The items after the rest are counted from the end, with negative indices.
    const std::int64_t index =
        static_cast<std::int64_t>(i) - static_cast<std::int64_t>(i > rest_at ? pattern.size() : 0);
    const auto type_of_item = [](const Type* of) { return of->args[0]; };
    const auto read = [&in = in_, index, span](const Whole& whole, const Type*, const Type* type) {
      return in.vars.resolve(type)->kind == TypeKind::never
                 ? in.poison(span)
                 : in.make(Op::list_get, type, span, {whole(), in.int_const(index, span)});
    };
    parts.emplace_back(&pattern[i], views.all.empty() ? poisoned(span) : in_.part_of(views, type_of_item, read, span));
  }
  return parts;
}

void PatternChecker::bind_list_rest(const Site& site, const Views& views, std::size_t at) {
  const Node& rest = site.pattern[at];
  if (rest.text.empty()) return;
  if (views.all.empty()) return bind_none_of(rest);
  const auto before = static_cast<std::int64_t>(at), after = static_cast<std::int64_t>(site.pattern.size() - 1 - at);
  const auto same_type = [](const Type* of) { return of; };
  const auto read = [&in = in_, before, after, span = site.pattern.span](const Whole& whole, const Type* of,
                                                                         const Type*) {
    const Type* integer = basic(TypeKind::int_);
    Expr* end = in.make(Op::list_len, integer, span, {whole()});
    if (after > 0) end = in.prim(Prim::int_sub, integer, span, {end, in.int_const(after, span)});
    return in.make(Op::list_slice, of, span, {whole(), in.int_const(before, span), end});
  };
  const Access slice = in_.part_of(views, same_type, read, rest.span);
  Var* var = bind_name(rest.text, slice.type, rest.span);
  site.binds.push_back(in_.set_local(var->local, slice.make(), rest.span));
}

}  // namespace m31::types
