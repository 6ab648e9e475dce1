// What parses, and is meant as Python, R or JavaScript mean it: what is written here, with the edit that writes it.
#include <algorithm>

#include "kernel/checker/advice/conversion_advice.h"
#include "kernel/checker/advice/foreign_calls.h"
#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/visible_names.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

// A copy of `node` in which its first operand of a kind has given way to its last part. Null: there is none.
const Node* without_first(Arena& arena, const Node& node, Kind kind, std::string_view op) {
  if (node.is(kind) && node.text == op) return node.kids.back();
  const Node* first = node.size() > 0 ? without_first(arena, node[0], kind, op) : nullptr;
  if (!first) return nullptr;
  std::vector<const Node*> kids(node.kids.begin(), node.kids.end());
  kids[0] = first;
  Node* copy = arena.make<Node>(node);
  copy->kids = arena.copy(kids);
  copy->span.begin = first->span.begin;
  return copy;
}

// NOLINTNEXTLINE(bugprone-return-const-ref-from-parameter): the tree owns all nodes
const Node& leftmost(const Node& node) { return node.size() > 0 ? leftmost(node[0]) : node; }

// Handles `xs.count(1)` and `xs.map((x, i) => ..)`. The parameters have no types, so the error would otherwise be found
// inside the library.
Expr* wrong_callback(Inference& in, const Callable& callable, std::vector<Arg>& args, const Node& node,
                     Span name_span) {
  constexpr std::string_view functions[] = {"map", "each", "flatMap", "filter",   "any",
                                            "all", "find", "count",   "partition"};
  if (args.size() != 2 || !args[0].node || !args[1].node || std::ranges::count(functions, callable.name) == 0 ||
      !callable.is_of_library() || !in.reporter.is_users_text())
    return nullptr;
  const auto is_scalar = [](const Type* type) {
    return type->kind == TypeKind::int_ || type->kind == TypeKind::float_ || type->kind == TypeKind::string ||
           type->kind == TypeKind::boolean;
  };
  const std::string name(callable.name);
  const Type* values = in.vars.resolve(in.value_of(args[0])->type);
  const Type* second = in.vars.resolve(in.value_of(args[1])->type);
  const Type* element = values->kind == TypeKind::list ? in.vars.resolve(values->args[0]) : nullptr;
  if (is_scalar(second) && (element || name == "partition"))
    return rewrite_call(
        in, {name, args, node, name_span, "`" + name + "` takes a function, not a value of type " + in.show(second)});
  const Node& lambda = *args[1].node;
  if (!element || (!is_scalar(element) && element->kind != TypeKind::record) || !lambda.is(Kind::lambda) ||
      lambda.size() != 3 || lambda[1][0])
    return nullptr;
  const std::string body = in.reporter.source_text(lambda[2].span), item(lambda[0].text), index(lambda[1].text);
  const std::string enumerated = "enumerate(" + in.reporter.source_text(args[0].node->span) + ")";
  const std::string call = name == "filter"
                               ? "[" + item + " for " + index + ", " + item + " in " + enumerated + " if " + body + "]"
                               : enumerated + "." + name + "((" + index + ", " + item + ") => " + body + ")";
  const std::string message = "`" + name + "` passes only the element to its function, not the index";
  if (call.contains('\n')) return in.error(lambda.span, message, "write `enumerate(xs)." + name + "((i, x) => ..)`");
  return in.error_rewrite(lambda.span, message, node.span, call);
}

// Handles `xs.sort((a, b) => b.n - a.n)`.
Expr* sort_by_comparison(Inference& in, const Node& lambda, Span name_span) {
  const std::string message = "`sort` does not take a comparison, but `sortBy` takes a key";
  const Node* expression = lambda.kids[2];
  while ((expression->is(Kind::block) || expression->is(Kind::expr_stmt)) && expression->size() == 1)
    expression = expression->kids[0];
  const Node& body = *expression;
  const bool has_key =
      (body.is(Kind::binary) && body.text == "-") || (body.is(Kind::method_call) && body.text == "localeCompare");
  const std::string_view parameter = has_key ? leftmost(body).text : "";
  if (!has_key || (parameter != lambda[0].text && parameter != lambda[1].text))
    return in.error(name_span, message,
                    "write `sortBy(x => key)`; the key can be a tuple, as in `x => (-x.count, x.name)`");
  const std::string key = std::string(parameter) + " => " + in.reporter.source_text(body[0].span) +
                          (parameter == lambda[1].text ? ", descending: True" : "");
  return in.error(name_span, message, "write `sortBy(.., " + key + ")`", {{name_span, "sortBy"}, {lambda.span, key}});
}

// Handles `s.startsWith(("a", "b"))`.
Expr* several_affixes(Inference& in, std::string_view name, const std::vector<Arg>& args, const Node& node,
                      Span name_span) {
  if ((name != "startsWith" && name != "endsWith") || args.size() != 2 || !args[0].node || !args[1].node ||
      in.vars.resolve(args[0].value->type)->kind != TypeKind::string)
    return nullptr;
  const Node& affixes = *args[1].node;
  const bool is_tuple = affixes.is(Kind::tuple) && affixes.size() > 0;
  if (!is_tuple && in.vars.resolve(args[1].value->type)->kind != TypeKind::list) return nullptr;
  const std::string list =
      is_tuple ? "[" + in.reporter.source_text({affixes[0].span.begin, affixes.kids.back()->span.end}) + "]"
               : in.reporter.source_text(affixes.span);
  const std::string text = as_operand(in.reporter.source_text(args[0].node->span));
  return in.error_rewrite(name_span, "`" + std::string(name) + "` tests for only one string", node.span,
                          "any(" + list + ", affix => " + text + "." + std::string(name) + "(affix))");
}

// Handles `durations.get(key, 0)`, where a list of the overloads would not say what is wrong.
Expr* wrong_default(Inference& in, std::string_view name, const std::vector<Arg>& args) {
  if (name != "get" || args.size() != 3) return nullptr;
  const Type* collection = in.vars.resolve(args[0].value->type);
  if (collection->kind != TypeKind::map && collection->kind != TypeKind::list) return nullptr;
  const Type* element = collection->args.back();
  if (in.vars.is_open(element) || in.converts(args[2].value, element)) return nullptr;
  return in.coerce(args[2].value, element, args[2].span, "the default of `get`");
}

// Uses the table of habits or a conversion for a call that no overload takes.
Expr* advise_on_arguments(Inference& in, std::string_view name, const std::vector<Arg>& args, const Node& node,
                          Span name_span) {
  if (!node.is(Kind::call) && !node.is(Kind::method_call) && !node.is(Kind::pipe)) return nullptr;
  // A made-up call has no children.
  const Node& callee = node.is(Kind::pipe) ? node[1] : node;
  if (node.size() == 0 || in.reporter.source_text(name_span) != name) return nullptr;
  Module* module =
      callee.is(Kind::method_call) || callee.is(Kind::member) ? in.qualifier_of(callee[0]).module : nullptr;
  const Callable callable = visible_functions(in, name, module, args);
  std::string types;
  for (const Arg& arg : args) types += (types.empty() ? "" : ", ") + in.show(arg.value->type);
  const std::string message = "no overload of `" + std::string(name) + "` takes (" + types + ")";
  if (!module && callable.is_of_library()) {
    if (Expr* said = several_affixes(in, name, args, node, name_span)) return said;
    if (Expr* said = wrong_default(in, name, args)) return said;
    const Type* first = args.size() == 1 ? in.vars.zonk(args[0].value->type) : nullptr;
    if (name == "toMap" && first && first->kind == TypeKind::list && first->args[0]->kind == TypeKind::list)
      return in.error(name_span, message, "write each pair as a tuple, as in `[(\"a\", 1)]`");
    // Other languages give `split` and `replace` a count.
    if (const std::string_view advice = advice_for_call(name);
        !advice.empty() && args.size() == (name == "split" ? 3u : 4u))
      return in.error(name_span, message, std::string(advice));
    if (!in.reporter.is_wrong_below(0) ||
        std::ranges::none_of(args, [&](const Arg& arg) { return in.vars.is_open(arg.value->type); }))
      if (Expr* said = rewrite_call(in, {std::string(name), args, node, name_span, message})) return said;
  }
  // Whoever passes these something other than a string means `toJson`, `toCsv` or `toTsv`.
  if (name == "json" || name == "csv" || name == "tsv") return nullptr;
  return suggest_conversion(in, callable, args, node, name_span, message);
}

}  // namespace

// map(f, xs): words take the values first.
Expr* Inference::function_first(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span) {
  constexpr std::string_view words[] = {"map", "filter", "each",  "fold",   "flatMap", "any",
                                        "all", "find",   "count", "sortBy", "groupBy", "partition"};
  if (Expr* said = wrong_callback(*this, callable, args, node, name_span)) return said;
  if (!node.is(Kind::call) || args.size() != 2 || !args[0].node || !args[1].node ||
      std::find(std::begin(words), std::end(words), callable.name) == std::end(words))
    return nullptr;
  const auto is_fn = [&](Arg& arg) {
    const Type* type = vars.resolve(value_of(arg)->type);
    return is_template(type) || type->kind == TypeKind::fn;
  };
  if (!callable.is_of_library() || !is_fn(args[0]) || is_fn(args[1])) return nullptr;
  const std::string first = reporter.source_text(args[0].span), second = reporter.source_text(args[1].span);
  return error(name_span, "`" + std::string(callable.name) + "` takes the values first, then the function",
               "write `" + second + " | " + std::string(callable.name) + "(" + first + ")`",
               {{args[0].span, second}, {args[1].span, first}});
}

// Calls as other languages have them: what is meant, and the edit that writes it. Null: none of those.
Expr* Inference::habit_of_others(std::string_view name, const std::vector<Arg>& args, const Node& node,
                                 Span name_span) {
  const auto type_of = [&](std::size_t i) { return vars.resolve(args[i].value->type); };
  if (name == "join" && args.size() == 2 && type_of(0)->kind == TypeKind::string &&
      type_of(1)->kind == TypeKind::list && args[0].node && args[1].node) {
    const bool is_one = args[1].node->is(Kind::name) || args[1].node->is(Kind::list) ||
                        args[1].node->is(Kind::comprehension) || args[1].node->is(Kind::call) ||
                        args[1].node->is(Kind::method_call) || args[1].node->is(Kind::member);
    const std::string values = reporter.source_text(args[1].span);
    return error_rewrite(name_span, "`join` takes the values first, then the separator", node.span,
                         (is_one ? values : "(" + values + ")") + ".join(" + reporter.source_text(args[0].span) + ")");
  }
  if ((name == "sort" || name == "max" || name == "min") && args.size() >= 2 && args[1].node &&
      (is_template(type_of(1)) || type_of(1)->kind == TypeKind::fn)) {
    if (name == "sort" && args[1].node->is(Kind::lambda) && args[1].node->size() == 3)
      return sort_by_comparison(*this, *args[1].node, name_span);
    const std::string by = std::string(name) + "By";
    std::vector<syntax::Edit> edits{{name_span, by}};
    if (!args[1].name.empty())
      edits.push_back({{reporter.name_before(args[1].span, args[1].name).begin, args[1].span.begin}, ""});
    std::string first = "..", rest = reporter.source_text(args[1].span);
    if (type_of(0)->kind == TypeKind::map && args[1].name == "key") {  // Python passes the keys of a map
      first = "keys(" + reporter.source_text(args[0].span) + ")";
      edits.push_back({args[0].span, first});
    }
    if (args.size() == 3 && (args[2].name == "reverse" || args[2].name == "descending")) {
      rest += ", descending: " + reporter.source_text(args[2].span);
      edits.push_back({reporter.name_before(args[2].span, args[2].name), "descending"});
    }
    return error(name_span, "`" + std::string(name) + "` does not take a function, but `" + by + "` does",
                 "write `" + by + "(" + first + ", " + rest + ")`", edits);
  }
  constexpr std::pair<std::string_view, std::string_view> by_function[] = {
      {"freq", "countBy"}, {"uniq", "uniqBy"}, {"distinct", "uniqBy"}, {"sum", "sumBy"}};
  for (const auto& [word, by] : by_function)
    if (name == word && args.size() == 2 && args[1].node &&
        (is_template(type_of(1)) || type_of(1)->kind == TypeKind::fn))
      return error(name_span,
                   "`" + std::string(word) + "` does not take a function, but `" + std::string(by) + "` does",
                   "write `" + std::string(by) + "(" + reporter.source_text(args[1].span) + ")`",
                   {{name_span, std::string(by)}});
  if ((name == "append" || name == "insert") && args.size() == 2 && is_set(type_of(0)))
    return error_rewrite(name_span, "a Set is not a list and has no positions", name_span, "add");
  if (name == "pop" && args.size() == 2) {
    const bool is_map = type_of(0)->kind == TypeKind::map;
    return error_rewrite(name_span, "`pop` only removes the last element of a list", name_span,
                         is_map ? "remove" : "removeAt");
  }
  const bool plain = node.is(Kind::call) &&
                     std::all_of(args.begin(), args.end(), [](const Arg& arg) { return arg.node && arg.name.empty(); });
  if (!plain) return advise_on_arguments(*this, name, args, node, name_span);
  const auto text_of = [&](std::size_t i) { return reporter.source_text(args[i].span); };
  if ((name == "int" || name == "toInt" || name == "toFloat") && args.size() == 1 &&
      type_of(0)->kind == TypeKind::string)
    return error_rewrite(name_span, "`" + std::string(name) + "` takes a number and does not parse strings", node.span,
                         (name == "toFloat" ? "Float.parse(" : "Int.parse(") + text_of(0) + ")");
  if (name == "range" && args.size() == 1) {
    const std::string after = reporter.source_text({node.span.end, node.span.end + 1});
    const std::string numbers = "0.." + text_of(0);
    return error_rewrite(name_span, "`range` needs both a start and an end", node.span,
                         after == "." || after == "[" ? "(" + numbers + ")" : numbers);
  }
  if ((name == "max" || name == "min") && args.size() > 2) {
    const std::string all = reporter.source_text({args[0].span.begin, args.back().span.end});
    return error_rewrite(name_span, "`" + std::string(name) + "` takes two values, or a list", node.span,
                         std::string(name) + "([" + all + "])");
  }
  return advise_on_arguments(*this, name, args, node, name_span);
}

bool Inference::is_unknown(const Node& node) {
  const std::string_view name = node.text;
  ConstructorDef constructor;
  Module* module = nullptr;
  return node.is(Kind::name) && !lookup(name) && !checker.globals.contains(name) &&
         !context.module->constants.contains(name) && !is_capability(name) && !qualifier_of(node) &&
         visible_functions(*this, name, nullptr, {}).empty() && !find_constructor(name, context, constructor, module) &&
         !environment_function(name);
}

// Of a function that is not known. REQUIRES: the arguments were read.
Expr* Inference::foreign_function(std::string_view name, std::vector<Arg>& args, const Node& node, Span name_span) {
  const std::string message = "the function `" + std::string(name) + "` is not known";
  const ForeignCall call{std::string(name), args, node, name_span, message};
  if (args.empty()) return advise_on_call(*this, call);
  const std::string all = reporter.source_text({args[0].span.begin, args.back().span.end});
  if (name == "c" && node.is(Kind::call)) {
    error(name_span, message, "a list is written `[" + all + "]`",
          {{{node.span.begin, args[0].span.begin}, "["}, {{args.back().span.end, node.span.end}, "]"}});
    Node* list = checker.arena.make<Node>(Node{.kind = Kind::list, .span = node.span, .kids = node.kids.subspan(1)});
    const bool is_flat = std::ranges::all_of(list->kids, [](const Node* each) { return each->size() == 0; });
    return is_flat ? infer(*list) : poison(node.span);  // what is done with it is checked, too
  }
  if ((name == "paste" || name == "paste0") && node.is(Kind::call)) {
    std::string text;
    for (const Arg& arg : args) {
      const std::string part = reporter.source_text(arg.span);
      text += text.empty() || name == "paste0" ? "" : " ";
      text += arg.node->is(Kind::string_lit) && part.starts_with('"') ? part.substr(1, part.size() - 2)
                                                                      : "\\(" + part + ")";
    }
    if (args.back().name.empty()) return error_rewrite(name_span, message, node.span, '"' + text + '"');
  }
  if (name == "reduce" && args.size() == 3 && is_callable(args[1].value->type))
    return error_rewrite(
        name_span, message, {name_span.begin, node.span.end},
        "fold(" + reporter.source_text(args[2].span) + ", " + reporter.source_text(args[1].span) + ")");
  return advise_on_call(*this, call);
}

// console.log(x), Math.sqrt(x), os.path.join(a, b), json.loads(text)
Expr* Inference::foreign_namespace(const Node& call, Span name_span) {
  const std::string prefix = foreign_prefix(*this, call[0]);
  if (prefix.empty() || qualifier_of(call[0])) return nullptr;
  const Node& root = leftmost(call[0]);
  const std::string name = prefix + "." + std::string(call.text);
  const bool has_entry = !rewrites_of(name).empty() || !synonyms_of(name).empty() || !advice_for_call(name).empty();
  const std::string_view general = advice_for_prefix(root.text);
  if (!has_entry && general.empty()) return nullptr;
  const bool is_root_unknown = is_unknown(root);
  const std::vector<std::string> own = own_names(*this);
  // `json` is a function, so `json.f()` can be a correct call of `f`. `requests` can be a misspelt variable.
  if (is_root_unknown ? !has_entry && root.text.size() > 4 && !nearest(root.text, own).empty()
                      : std::ranges::count(own, root.text) || std::ranges::count(own, call.text) ||
                            (!has_entry && !visible_functions(*this, call.text, nullptr, {}).empty()))
    return is_root_unknown
               ? error(root.span, "the name `" + std::string(root.text) + "` is not known",
                       "did you mean `" + nearest(root.text, own) + "`?", {{root.span, nearest(root.text, own)}})
               : nullptr;
  const std::string message =
      is_root_unknown ? "the name `" + std::string(root.text) + "` is not known" : "`" + name + "` is not known";
  std::vector<Arg> args = args_of(call, 1);
  for (Arg& arg : args) value_of(arg);
  std::string word = library_function_for(*this, name);
  if (word.empty()) {
    if (Expr* said = advise_on_call(*this, {name, args, call, root.span, message})) return said;
    word = library_function_for(*this, call.text);
  }
  if (word.empty()) return error(root.span, message, std::string(general));
  error(root.span, message, "write `" + word + "(..)`", {{{call.span.begin, name_span.end}, word}});
  return call_name(checker.arena.copy(std::string_view(word)), std::move(args), call, name_span);
}

// filter(x > 3): the one name in it that is not known is meant as the parameter.
Expr* Inference::missing_lambda(std::string_view word, const std::vector<Arg>& args) {
  constexpr std::string_view words[] = {"map",   "filter", "flatMap", "each",  "any",   "all",  "find",
                                        "count", "sortBy", "groupBy", "sumBy", "minBy", "maxBy"};
  if (args.size() != 2 || !args[1].node || args[1].node->is(Kind::name) || !reporter.is_users_text() ||
      std::ranges::find(words, word) == std::end(words))
    return nullptr;
  std::set<std::string_view> unknown;
  const std::function<bool(const Node&)> binds_nothing = [&](const Node& node) {
    constexpr Kind plain[] = {Kind::binary, Kind::unary, Kind::compare_chain, Kind::compare_part,
                              Kind::member, Kind::index, Kind::method_call,   Kind::call};
    if (is_unknown(node) && node.text[0] >= 'a') unknown.insert(node.text);
    return node.size() == 0 || (std::ranges::count(plain, node.kind) &&
                                std::ranges::all_of(node.kids.subspan(node.is(Kind::call)),
                                                    [&](const Node* kid) { return binds_nothing(*kid); }));
  };
  if (!binds_nothing(*args[1].node) || unknown.size() != 1) return nullptr;
  const std::string name(*unknown.begin());
  return error_rewrite(args[1].span,
                       "the name `" + name + "` is not known; `" + std::string(word) + "` expects a function here",
                       args[1].span, name + " => " + reporter.source_text(args[1].span));
}

// `x <- 1` is `x < -1`, and `const [a, b] = xs` assigns to an element of `const`: where there is no such variable, they
// are not.
const Node* Inference::foreign_assignment(const Node& statement) {
  if (!reporter.is_users_text() || (!statement.is(Kind::expr_stmt) && !statement.is(Kind::assign))) return nullptr;
  const Node* name = &statement;
  while (name->size() > 0) name = name->kids[0];
  if (!name->is(Kind::name) || name->span.begin != statement.span.begin) return nullptr;
  Arena& arena = checker.arena;
  const auto made = [&](Kind kind, std::vector<const Node*> kids, const Node* value) {
    kids.push_back(value);
    return arena.make<Node>(Node{.kind = kind, .span = statement.span, .text = "=", .kids = arena.copy(kids)});
  };
  if (statement.is(Kind::assign)) {
    const Node& target = statement[0];
    if ((name->text != "const" && name->text != "let") || !target.is(Kind::index) || target.size() < 3 ||
        !is_unknown(target[0]))
      return nullptr;
    error_rewrite(name->span, "`" + std::string(name->text) + "` is not a keyword", target.span,
                  reporter.source_text({target[1].span.begin, target.kids.back()->span.end}), " before the `=`");
    return made(Kind::multi_assign, {target.kids.begin() + 1, target.kids.end()}, &statement[1]);
  }
  const std::string_view text = context.source->text();
  const auto arrow = static_cast<std::uint32_t>(std::min(text.find_first_not_of(' ', name->span.end), text.size()));
  if (text.substr(arrow, 2) != "<-") return nullptr;
  if (const Type* type = variable_type(*this, name->text); type && type->kind == TypeKind::sender) {
    const std::string_view value = text.substr(arrow + 2, statement.span.end - arrow - 2);
    error_rewrite({arrow, arrow + 2}, "`<-` does not send a value", statement.span,
                  std::string(name->text) + ".send(" + std::string(value.substr(value.starts_with(' '))) + ")");
    return arena.make<Node>(Node{.kind = Kind::none_lit, .span = statement.span});
  }
  const bool is_variable =
      lookup(name->text) || checker.globals.contains(name->text) || context.module->constants.contains(name->text);
  if (is_variable && reporter.error_count() == 0) return nullptr;
  error_rewrite({arrow, arrow + 2}, "`<-` is not an assignment operator", {arrow, arrow + 2}, "=");
  const Node* negated = without_first(arena, statement[0], Kind::binary, "<");
  const Node* value = negated ? without_first(arena, *negated, Kind::unary, "-") : nullptr;
  return made(Kind::assign, {name},
              value     ? value
              : negated ? negated
                        : arena.make<Node>(Node{.kind = Kind::bool_lit}));  // else of a chain of comparisons
}

}  // namespace m31::types
