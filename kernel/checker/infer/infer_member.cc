// Parts of values: fields, members of modules, indices, slices.
#include <algorithm>
#include <utility>

#include "kernel/base/strings.h"
#include "kernel/checker/infer/code_values.h"
#include "kernel/checker/advice/column_advice.h"
#include "kernel/checker/advice/foreign_calls.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/calls/secret_calls.h"
#include "kernel/checker/infer/none_test.h"
#include "kernel/checker/infer/visible_names.h"
#include "kernel/checker/store_words.h"
#include "kernel/data/http_reply.h"
#include "kernel/data/moment.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

Qualifier Inference::qualifier_of(const Node& node) {
  Qualifier found;
  if (node.is(Kind::name)) {
    std::string_view name = node.text;
    if (lookup(name)) return found;
    if (context.module->name.empty() && checker.globals.count(name)) return found;
    if (name == "PARENT") {
      found.is_parent = true;
      return found;
    }
    std::vector<Arg> none;
    if (may_be_hidden(name) && context.module->constants.contains(name)) return found;
    const bool is_imported = may_be_hidden(name) && checker.library.named(*context.module, name) != checker.library.find(name);
    if (is_capability(name) && name != "stdin" && name != "print" && !is_imported) {
      found.capability = name;
      if (checker.library.has(name)) found.module = checker.library.find(name);
      return found;
    }
    found.module = checker.library.named(*context.module, name);
    if (found.module) return found;
  }
  if (node.is(Kind::member)) found.module = module_at_path(*this, node);
  if (node.is(Kind::name) || node.is(Kind::index) || node.is(Kind::optional)) {
    if (const Type* type = type_of_expr(node)) {
      found.type = type;
      switch (type->kind) {
        case TypeKind::int_: found.module = checker.library.find("int"); break;
        case TypeKind::float_: found.module = checker.library.find("float"); break;
        case TypeKind::string: found.module = checker.library.find("string"); break;
        case TypeKind::duration: found.module = checker.library.find("duration"); break;
        default: break;
      }
    }
  }
  return found;
}

Expr* Inference::qualified(const Qualifier& qualifier, std::string_view name, const Node& node, Span name_span) {
  if (!qualifier.capability.empty() && !use_capability(qualifier.capability, node[0].span)) return poison(node.span);
  if (qualifier.is_parent)
    return error(node.span, "PARENT has no field `" + std::string(name) + "`", "use `PARENT.send(x)` or `PARENT.recv()`");
  Module* module = qualifier.module;
  if (module) {
    auto constant_there = module->constants.find(name);
    if (constant_there != module->constants.end()) {
      Expr* value = constant(*module, constant_there->second, node.span);
      value->span = node.span;
      return value;
    }
    if (has_visible_function(*this, *module, name)) {
      Template made;
  made.kind = Template::Kind::named;
      made.name = name;
      made.qualifier = module;
      made.identity = "fn " + module->name + "." + std::string(name);
      made.context = context;
      return template_value(std::move(made), node.span);
    }
    auto type = module->types.find(name);
    auto constructor = module->constructors.find(name);
    if (constructor != module->constructors.end() && type == module->types.end()) {
      const auto [def, index] = constructor->second;
      if ((*def->node)[index + 1].size() == 0) return apply_constructor(*def, index, *module, {}, node, name_span);
      Template made;
  made.kind = Template::Kind::constructor;
      made.constructor = constructor->second;
      made.qualifier = module;
      made.name = name;
      made.identity = "constructor " + module->name + "." + std::string(name);
      made.context = context;
      return template_value(std::move(made), node.span);
    }
    if (const Type* found = type_of_expr(node)) return make(Op::type_const, unary_of(TypeKind::type_value, found), node.span);
  }
  if (Expr* said = rewrite_constant(*this, node)) return said;
  if ((qualifier.capability == "sys" && (name == "spawn" || name == "quota" || name == "slice")) || (qualifier.capability == "net" && name == "serve") ||
      (qualifier.capability == "fs" && std::ranges::count(store_words, name, &StoreWord::name)))
    return error(name_span, "`" + qualifier.capability + "." + std::string(name) + "` can only be called, not used as a value",
                 "write `" + qualifier.capability + "." + std::string(name) + "(..)`");
  std::vector<std::string> names;
  std::string of = qualifier.type ? show(qualifier.type) : module ? module->name : qualifier.capability;
  if (module) {
    names = suggested_functions(*module);
    for (const auto& [each, def] : module->constants) names.emplace_back(each);
    for (const auto& [each, def] : module->types)
      if (!each.starts_with('_')) names.emplace_back(each);
  }
  std::string near = nearest(name, names);
  return error(name_span, "`" + of + "` has no member `" + std::string(name) + "`", !near.empty() ? "did you mean `" + near + "`?" : module ? "`help(" + of + ")` lists its members" : "",
               near.empty() ? std::vector<syntax::Edit>{} : std::vector<syntax::Edit>{{name_span, near}});
}

Expr* Inference::infer_member(const Node& node) {
  last_member_ = &node;
  Span name_span{node.span.end - static_cast<std::uint32_t>(std::min<std::size_t>(node.text.size(), node.span.end)), node.span.end};
  if (Qualifier qualifier = qualifier_of(node[0])) return qualified(qualifier, node.text, node, name_span);
  if (Qualifier hidden = hidden_module_unless_field(*this, node[0], node.text)) return qualified(hidden, node.text, node, name_span);
  if (is_unknown(node[0]))
    if (Expr* said = rewrite_constant(*this, node)) return said;
  bool whole = std::exchange(reads_whole_, false);
  Expr* object = infer(node[0]);
  reads_whole_ = whole;
  Expr* value = member_of(object, node.text, node, name_span);
  if (flow_.facts.empty()) return value;
  std::optional<Path> path = path_of(node);
  return path ? as_known(value, path->key, node.span) : value;
}

namespace {

// Null: a record without it.
const Type* type_of_field(const Type* record, std::string_view name) {
  const int index = field_index(record, name);
  if (index < 0) return nullptr;
  return record->kind == TypeKind::named ? record->constructors[0].types[static_cast<std::size_t>(index)] : record->args[static_cast<std::size_t>(index)];
}

}  // namespace

// The type of a field of records that differ: that of either, None where one lacks it. Null: none has it, or they are not all records.
const Type* Inference::field_of_either(const Type* type, std::string_view name) {
  std::vector<const Type*> types;
  bool is_there = false;
  for (const Type* member : type->args) {
    const Type* field = member->kind == TypeKind::record || !field_names(member).empty() ? type_of_field(member, name) : nullptr;
    if (!field && member->kind != TypeKind::record) return nullptr;
    is_there |= field != nullptr;
    types.push_back(field ? field : basic(TypeKind::none));
  }
  return is_there ? join_types(types) : nullptr;
}

Expr* Inference::part_of_either(Expr* object, std::string_view name, Span span) {
  const Type* type = vars.resolve(object->type);
  std::uint32_t local = 0;
  Expr* keep = copy_to_temp(object, local);
  const Views views = views_of({type, [=, this] { return read_local(local, type, span); }}, {type->args.begin(), type->args.end()}, span);
  const auto type_of = [name](const Type* of) {
    const Type* field = type_of_field(of, name);
    return field ? field : basic(TypeKind::none);
  };
  const auto make_part = [=, this](const std::function<Expr*()>& whole, const Type* of, const Type* part) {
    const int index = field_index(of, name);
    if (index < 0) return none_const(span);
    Expr* expr = make(Op::field, part, span, {whole()});
    expr->index = static_cast<std::uint32_t>(index);
    return expr;
  };
  return block_of({keep, part_of(views, type_of, make_part, span, true).make()}, span);
}

Expr* Inference::member_of(Expr* object, std::string_view name, const Node& node, Span name_span) {
  const Type* type = known(object->type, object->span);
  if (type->kind == TypeKind::never) return poison(node.span);
  if (type->kind == TypeKind::any) {
    if (name == "date") library_type("time", "Date");   // vm::WallTime may have to make one.
    Expr* part = any_word("any.field", basic(TypeKind::any), node.span, {object, string_const(name, name_span)});
    if (name == "message" && node.size() > 0 && node[0].is(Kind::name))
      if (Var* var = lookup(node[0].text); var && var->is_caught) {
        return make(Op::cast, basic(TypeKind::string), node.span, {part});
      }
    return part;
  }
  int index = field_index(type, name);
  if (index >= 0) {
    Expr* expr = make(Op::field, type_of_field(type, name), node.span, {object});
    expr->index = static_cast<std::uint32_t>(index);
    return expr;
  }
  std::vector<std::string> names;
  if (type->kind == TypeKind::record) {
    for (std::string_view each : type->names) names.emplace_back(each);
  } else if (type->kind == TypeKind::named && !type->decl->is_sum && !type->constructors.empty()) {
    for (std::string_view each : type->constructors[0].fields) names.emplace_back(each);
  } else if (type->kind == TypeKind::union_) {
    if (field_of_either(type, name)) return part_of_either(object, name, node.span);
    std::string advice = "use `match` with arms such as `x: Type => ..` to handle each of its possible types";
    if (is_subset(basic(TypeKind::none), type)) {
      Span dot{name_span.begin - 1, name_span.begin};
      bool plain = name_span.begin > 0 && reporter.source_text(dot) == ".";
      return error(name_span, "`" + std::string(name) + "` cannot be accessed on a value that may be None: its type is " + show(type), "write `?." + std::string(name) + "`, or test the value first: `if .. != None:`",
                   plain ? std::vector<syntax::Edit>{{dot, "?."}} : std::vector<syntax::Edit>{});
    }
    return error(name_span, "`" + std::string(name) + "` cannot be accessed on a value of type " + show(type), advice);
  }
  if (const Type* part = data::reply_part_type(type, name)) return native("reply.part", part, node.span, {object});
  // The parts of a date or a time need no brackets. For an Any, vm::WallTime does this.
  constexpr std::string_view date_parts[] = {"year", "quarter", "month", "monthName", "week", "day", "weekday", "weekdayName", "yearDay"};
  const bool is_time_part = name == "hour" || name == "minute" || name == "second" || name == "date";
  if (data::is_moment(type) && name == "date" && !data::is_time(type)) return object;
  if (data::is_moment(type) && (std::ranges::contains(date_parts, name) || (is_time_part && data::is_time(type))))
    return call_word(name, {object}, node.span, "time");
  // An entry of a Map is a pair.
  if (type->kind == TypeKind::tuple && type->args.size() == 2 && (name == "key" || name == "value"))
    return read_field(object, name == "key" ? 0 : 1, type->args[name == "key" ? 0 : 1]);
  // A function without arguments, written as if it were a field.
  std::vector<Arg> args{{.value = object}};
  Callable callable = visible_functions(*this, name, nullptr, args);
  std::string message = "a value of type " + show(type) + " has no field `" + std::string(name) + "`";
  if (std::string old = about_old_type(type); !old.empty()) return error(name_span, message, std::move(old));
  if (type->kind == TypeKind::secret) return error(name_span, message, advice_for_secret(*this, {object}));
  if (name == "days" && type->kind == TypeKind::int_) return error(name_span, message, "delete `.days`: the difference of two dates is a number of days");
  if (type->kind == TypeKind::duration && node.is(Kind::member)) {
    args[0].node = &node[0];
    if (Expr* said = rewrite_call(*this, {std::string(name), args, node, name_span, message})) return said;
  }
  // A column may well have the name of a function, or one like it.
  const std::string column = advice_for_column(*this, type, name), or_column = column.empty() ? "" : ", or " + column;
  if (const std::string_view habit = advice_for_call(std::string(name) + ":field"); !habit.empty() && type->kind == TypeKind::list)
    return error(name_span, message, std::string(habit) + (column.empty() ? "" : "; if it is a column, " + column));
  if (!column.empty() && vars.resolve(type->args[0])->kind != TypeKind::any) return error(name_span, message, column);
  if (!callable.empty()) {
    std::string text(name);
    const auto takes_it_alone = [&](const auto& level) {
      return std::ranges::any_of(level, [](const FnDef* def) { return def->params.size() < 2 || def->params[1].fallback; });
    };
    if (node.is(Kind::member) && std::ranges::none_of(callable.levels, takes_it_alone))
      return error(name_span, message, "call the function with its other arguments, or pass it on as `x => " + reporter.source_text(node.span) + "(x)`" + or_column);
    return error(name_span, message, "to call the function, write `." + text + "()`" + or_column, {{name_span, text + "()"}});
  }
  if (type->kind == TypeKind::record && names.empty())
    return error(name_span, message, "`{}` is a record without fields; to add keys, create a map with `[:]` and read it with `[\"" + std::string(name) + "\"]`");
  const bool has_string_keys = type->kind == TypeKind::map && vars.resolve(type->args[0])->kind == TypeKind::string;
  const std::string key = "[\"" + std::string(name) + "\"]";
  std::string near = nearest(name, names);
  if (near.empty()) {
    // The word of another language, written as a field: `xs.length`.
    const std::string word = known_name_like(name, names_in_scope());
    if (!word.empty() && word != name && !functions_named(word, context, nullptr, args).empty())
      return error(name_span, message, "write `." + word + "()`" + (has_string_keys ? ", or `" + key + "` to look up that key" : or_column), {{name_span, word + "()"}});
  }
  if (!column.empty()) return error(name_span, message, column);
  if (near.empty() && !names.empty()) return error(name_span, message, "its fields are " + listed(names));
  if (near.empty() && has_string_keys && object->span.begin < object->span.end && object->span.end + 1 == name_span.begin) {
    return error(name_span, message, "look up a value in a map by its key: write `" + key + "`", {{{object->span.end, name_span.end}, key}});
  }
  return error(name_span, message, near.empty() ? "only records and values of declared types have fields" : "did you mean `" + near + "`?",
               near.empty() ? std::vector<syntax::Edit>{} : std::vector<syntax::Edit>{{name_span, near}});
}

// a?.b: None when a is None.
Expr* Inference::infer_safe(const Node& node) {
  Expr* object = infer(node[0]);
  const Type* type = known(object->type, object->span);
  if (type->kind == TypeKind::never) return poison(node.span);
  Span name_span{node.span.end - static_cast<std::uint32_t>(node.text.size()), node.span.end};
  if (type->kind == TypeKind::any) return if_present(*this, member_of(object, node.text, node, name_span));
  if (type->kind == TypeKind::none) return object;
  if (!is_subset(basic(TypeKind::none), type)) {
    reporter.warn(name_span, "unnecessary `?.`: this value is never None", "write `.`");
    return member_of(object, node.text, node, name_span);
  }
  std::uint32_t local = 0;
  Expr* keep = copy_to_temp(object, local);
  Access subject{type, [=, this] { return read_local(local, type, node.span); }};
  Access part;
  narrowed(subject, without_none(type), part, node.span);
  Expr* value = member_of(part.make(), node.text, node, name_span);
  const Type* whole = optional_of(vars.zonk(value->type));
  Expr* test = prim(Prim::is_none, basic(TypeKind::boolean), node.span, {subject.make()});
  return block_of({keep, if_expr(test, coerce(none_const(node.span), whole, node.span), coerce(value, whole, node.span), whole, node.span)},
                  node.span);
}

Expr* Inference::infer_index(const Node& node) {
  if (const Type* type = type_of_expr(node)) return make(Op::type_const, unary_of(TypeKind::type_value, type), node.span);
  if (report_unknown_type(node)) return poison(node.span);
  Expr* object = as_string(*this, infer(node[0]));
  const Type* type = known(object->type, object->span);
  if (type->kind == TypeKind::never) {
    for (std::size_t i = 1; i < node.size(); ++i) infer(node[i]);
    return poison(node.span);
  }
  Expr* value = object;
  for (std::size_t i = 1; i < node.size(); ++i) {
    type = known(value->type, value->span);
    Span at = node[i].span;
    if (Expr* said = refuse_column_index(*this, type, node[i])) return said;
    switch (type->kind) {
      case TypeKind::list:
        value = make(Op::list_get, type->args[0], node.span, {value, infer_as(node[i], basic(TypeKind::int_), "the index")});
        break;
      case TypeKind::map:
        value = make(Op::map_get, type->args[1], node.span, {value, infer_as(node[i], type->args[0], "the key")});
        break;
      case TypeKind::string:
        value = native("index.string", type, node.span, {value, infer_as(node[i], basic(TypeKind::int_), "the index")});
        break;
      case TypeKind::bytes:
        value = native("index.bytes", basic(TypeKind::int_), node.span, {value, infer_as(node[i], basic(TypeKind::int_), "the index")});
        break;
      case TypeKind::any:
        value = any_word("any.index", type, node.span, {value, coerce(infer(node[i]), type, at)});
        break;
      case TypeKind::tuple: {
        Expr* index = infer(node[i]);
        if (!is_int_literal(index) || index->integer < -static_cast<std::int64_t>(type->args.size()) ||
            index->integer >= static_cast<std::int64_t>(type->args.size()))
          return error(at, "a tuple of " + std::to_string(type->args.size()) + " elements can only be indexed by an integer literal that is in range",
                       "unpack it instead: `a, b = ..`");
        std::int64_t place = index->integer < 0 ? index->integer + static_cast<std::int64_t>(type->args.size()) : index->integer;
        value = make(Op::field, type->args[static_cast<std::size_t>(place)], node.span, {value});
        value->index = static_cast<std::uint32_t>(place);
        break;
      }
      case TypeKind::record:
      case TypeKind::named:
        if (node[i].is(Kind::string_lit)) {
          value = member_of(value, node[i].text, node, at);
          break;
        }
        [[fallthrough]];
      case TypeKind::never:
        if (type->kind == TypeKind::never) return poison(node.span);
        [[fallthrough]];
      default:
        infer(node[i]);
        if (is_template(type) && node[0].is(Kind::name))
          return error_rewrite(node[0].span, "a function cannot be indexed; call it with parentheses", node.span,
                               std::string(node[0].text) + "([" + reporter.source_text({node[1].span.begin, node.kids.back()->span.end}) + "])");
        if (type->kind == TypeKind::record)
          return error(node[0].span, "a record cannot be indexed by a key; this value has type " + show(type),
                       "to look up keys, use a map, which is written in square brackets: `[\"" + std::string(type->names.empty() ? "key" : type->names[0]) + "\": ..]`");
        return error(node[0].span, "a value of type " + show(type) + " cannot be indexed",
                     type->kind == TypeKind::union_    ? "use `match` to handle each of its possible types"
                     : type->kind == TypeKind::stream ? "a stream can only be read once, in order; use `list(..)` to collect its items"
                                                      : "the types that can be indexed include List, Map, String, Bytes and tuples");
    }
  }
  return value;
}

Expr* Inference::infer_slice(const Node& node) {
  Expr* object = as_string(*this, infer(node[0]));
  const Type* type = known(object->type, object->span);
  const Type* integer = basic(TypeKind::int_);
  if (type->kind == TypeKind::never) return poison(node.span);
  if (type->kind == TypeKind::any) {
    // Which of those it is, is seen when it runs.
    std::vector<Arg> args(node[2] ? 3 : 2);
    args[0].value = object;
    args[1].value = node[1] ? infer_as(node[1], integer, "the start of the slice") : int_const(0, node.span);
    if (node[2]) args[2].value = infer_as(node[2], integer, "the end of the slice");
    if (node[2] && node.number == 1) args[2].value = prim(Prim::int_add, integer, node.span, {args[2].value, int_const(1, node.span)});
    return call_overloads(functions_named("slice", context, checker.library.find("any"), args), args, node, node.span);
  }
  if (type->kind != TypeKind::list && type->kind != TypeKind::string && type->kind != TypeKind::bytes)
    return error(node[0].span, "a value of type " + show(type) + " cannot be sliced", "only a List, String or Bytes can be sliced");
  std::uint32_t local = 0;
  Expr* keep = copy_to_temp(object, local);
  auto whole = [&] { return read_local(local, type, node.span); };
  Expr* from = node[1] ? infer_as(node[1], integer, "the start of the slice") : int_const(0, node.span);
  Expr* to = nullptr;
  if (node[2]) {
    to = infer_as(node[2], integer, "the end of the slice");
    if (node.number == 1) to = is_int_literal(to) ? int_const(to->integer + 1, to->span) : prim(Prim::int_add, integer, node.span, {to, int_const(1, node.span)});
  } else if (type->kind == TypeKind::list) {
    to = make(Op::list_len, integer, node.span, {whole()});
  } else {
    to = native(type->kind == TypeKind::string ? "len.string" : "len.bytes", integer, node.span, {whole()});
  }
  // Negative positions count from the end: the operation knows the length.
  Expr* slice = type->kind == TypeKind::list
                    ? make(Op::list_slice, type, node.span, {whole(), from, to})
                    : native(type->kind == TypeKind::string ? "slice.string" : "slice.bytes", type, node.span, {whole(), from, to});
  return block_of({keep, slice}, node.span);
}

}  // namespace m31::types
