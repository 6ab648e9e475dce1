// What parses, and is meant as Python, R or JavaScript mean it: what is written here, with the edit that writes it.
#include <algorithm>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

using Spellings = std::initializer_list<std::pair<std::string_view, std::string_view>>;

std::string ours_for(std::string_view theirs, Spellings all) {
  const auto* found = std::ranges::find(all, theirs, &Spellings::value_type::first);
  return std::string(found == all.end() ? "" : found->second);
}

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

}  // namespace

// map(f, xs): words take the values first.
Expr* Inference::function_first(const Callable& callable, std::vector<Arg>& args, const Node& node, Span name_span) {
  constexpr std::string_view words[] = {"map", "filter", "each",  "fold",   "flatMap", "any",
                                        "all", "find",   "count", "sortBy", "groupBy", "partition"};
  if (!node.is(Kind::call) || args.size() != 2 || !args[0].node || !args[1].node ||
      std::find(std::begin(words), std::end(words), callable.name) == std::end(words))
    return nullptr;
  const auto is_fn = [&](Arg& arg) {
    const Type* type = vars.resolve(value_of(arg)->type);
    return is_template(type) || type->kind == TypeKind::fn;
  };
  const bool is_library = std::all_of(callable.levels.begin(), callable.levels.end(), [](const auto& level) {
    return std::all_of(level.begin(), level.end(), [](const FnDef* def) { return def->context.module->is_library; });
  });
  if (!is_library || !is_fn(args[0]) || is_fn(args[1])) return nullptr;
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
  if ((name == "sort" || name == "max" || name == "min") && args.size() == 2 && args[1].node &&
      (is_template(type_of(1)) || type_of(1)->kind == TypeKind::fn)) {
    const std::string by = std::string(name) + "By";
    std::vector<syntax::Edit> edits{{name_span, by}};
    if (!args[1].name.empty())
      edits.push_back({{reporter.name_before(args[1].span, args[1].name).begin, args[1].span.begin}, ""});
    return error(name_span, "`" + std::string(name) + "` does not take a function, but `" + by + "` does",
                 "write `" + by + "(.., " + reporter.source_text(args[1].span) + ")`", edits);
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
  if (!plain) return nullptr;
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
  return nullptr;
}

bool Inference::is_unknown(const Node& node) {
  const std::string_view name = node.text;
  ConstructorDef constructor;
  Module* module = nullptr;
  return node.is(Kind::name) && !lookup(name) && !checker.globals.contains(name) &&
         !context.module->constants.contains(name) && !is_capability(name) && !qualifier_of(node) &&
         functions_named(name, context, nullptr, {}).empty() && !find_constructor(name, context, constructor, module) &&
         !environment_function(name);
}

// Of a function that is not known. REQUIRES: the arguments were read.
Expr* Inference::foreign_function(std::string_view name, std::vector<Arg>& args, const Node& node, Span name_span) {
  const std::string message = "the function `" + std::string(name) + "` is not known";
  if (args.empty()) return nullptr;
  const Type* first = vars.resolve(args[0].value->type);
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
  const std::string unit = ours_for(name, {{"days", "1d"},
                                           {"hours", "1h"},
                                           {"minutes", "1min"},
                                           {"total_seconds", "1s"},
                                           {"millis", "1ms"},
                                           {"milliseconds", "1ms"}});
  if (!unit.empty() && args.size() == 1 && first->kind == TypeKind::duration)
    return error_rewrite(
        name_span, message, node.span,
        "(" + (args[0].node && args[0].node->is(Kind::binary) ? "(" + all + ")" : all) + " / " + unit + ")");
  const std::string word = ours_for(name, {{"parseInt", "Int.parse"},
                                           {"atoi", "Int.parse"},
                                           {"parseFloat", "Float.parse"},
                                           {"atof", "Float.parse"},
                                           {"basename", "path.base"},
                                           {"dirname", "path.dir"}});
  return word.empty() || node.is(Kind::method_call) ? nullptr : error_rewrite(name_span, message, name_span, word);
}

// console.log(x), Math.sqrt(x), JSON.parse(text)
Expr* Inference::foreign_namespace(const Node& call, Span name_span) {
  constexpr std::string_view spaces[] = {"console", "JSON", "Math", "math", "np", "Object"};
  const std::string_view space = call[0].text;
  if (std::ranges::find(spaces, space) == std::end(spaces) || !is_unknown(call[0])) return nullptr;
  std::string word = ours_for(
      std::string(space) + "." + std::string(call.text),
      {{"console.log", "print"}, {"JSON.parse", "json"}, {"JSON.stringify", "toJson"}, {"Object.entries", "pairs"}});
  if (word.empty() && !functions_named(call.text, context, nullptr, {}).empty()) word = call.text;
  if (word.empty()) return nullptr;
  error(call[0].span, "the name `" + std::string(space) + "` is not known", "write `" + word + "(..)`",
        {{{call.span.begin, name_span.end}, word}});
  return call_name(checker.arena.copy(std::string_view(word)), args_of(call, 1), call, name_span);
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
