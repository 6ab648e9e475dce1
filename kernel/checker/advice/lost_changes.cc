#include "kernel/checker/advice/lost_changes.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <utility>

namespace m31::types {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

namespace {

bool span_holds(Span outer, std::uint32_t offset) { return outer.begin <= offset && offset < outer.end; }
bool is_function_node(const Node& node) { return node.is(Kind::fn) || node.is(Kind::lambda); }

// Returns `a` for `a`, `a.b` or `a[i].c`, and null for anything that cannot be assigned to.
const Node* variable_of_place(const Node& place) {
  const Node* at = &place;
  while (at->is(Kind::member) || at->is(Kind::index)) at = at->kids[0];
  return at->is(Kind::name) ? at : nullptr;
}

// A call in any of its three forms: `xs.f(a)`, `f(xs, a)` or `xs | f(a)`.
struct CallOnPlace {
  std::string_view name;
  const Node* place = nullptr;  // Null unless the first argument could be assigned to.
};

CallOnPlace call_on_place(const Node& node) {
  CallOnPlace call;
  if (node.is(Kind::method_call)) call = {node.text, node.kids[0]};
  if (node.is(Kind::call) && node.size() > 1) call = {node[0].text, node.kids[1]};
  if (node.is(Kind::pipe)) call = {node[1].is(Kind::call) ? node[1][0].text : node[1].text, node.kids[0]};
  return call.place && variable_of_place(*call.place) ? call : CallOnPlace{};
}

// Returns the part of `value` that takes an existing value out of a variable, or null if it makes a new one.
const Node* copied_by(const Node& value) {
  if (value.is(Kind::binary) && value.text == "??") return copied_by(value[0]);
  constexpr std::string_view lookups[] = {"find", "first", "get", "last", "maxBy", "minBy"};
  return variable_of_place(value) || std::ranges::count(lookups, call_on_place(value).name) > 0 ? &value : nullptr;
}

// Follows the names through the syntax tree in the order of the text. Scopes are ignored: a read of any variable with
// the same name counts, so that a doubtful case causes no warning.
class ChangedCopies {
 public:
  ChangedCopies(Reporter& reporter, std::vector<std::uint32_t> written)
      : reporter_(reporter), written_(std::move(written)) {
    std::ranges::sort(written_);
  }

  void check(const Node& code) {
    for (const Node* kid : code.kids) visit(*kid, code.span);
    for (const auto& [name, uses] : names_) {
      const auto lost =
          std::ranges::find_if(uses.changes, [&, &uses = uses](const Change& each) { return is_lost(each, uses); });
      if (lost == uses.changes.end()) continue;
      reporter_.warn(lost->statement, fmt::format("this change is lost: `{}` is a copy, and is never read again", name),
                     advice(std::string(name), *lost->origin.node));
    }
  }

 private:
  struct Origin {
    const Node* node = nullptr;  // A parameter, a loop, or the expression that was copied. Null if it is not a copy.
    Span valid;                  // Where the variable is certain to have come from there.
    std::size_t loops = 0;       // The number of loops around that range.
  };
  struct Change {
    Span statement;
    Origin origin;
    std::vector<Span> loops;
  };
  struct Uses {
    Origin origin;  // At the place that is being visited.
    std::vector<std::uint32_t> reads;
    std::vector<Change> changes;
    bool escapes = false;  // It is a `var` parameter, or a nested function may read it at any time.
  };

  void visit(const Node& node, Span block) {
    switch (node.kind) {
      case Kind::name:
        return names_[node.text].reads.push_back(node.span.begin);
      case Kind::fn:
      case Kind::lambda:
      case Kind::test:
        return visit_nested(node, {});
      case Kind::param:
        names_[node.text].origin = {&node, block};
        names_[node.text].escapes |= node.number == 1;
        break;
      case Kind::pat_bind:
        names_[node.text].origin = {};
        break;
      case Kind::assign:
      case Kind::multi_assign:
      case Kind::typed_assign:
        return visit_assignment(node, block);
      case Kind::for_:
      case Kind::while_:
      case Kind::comprehension:
        return visit_loop(node, block);
      case Kind::expr_stmt:
        if (visit_changing_call(node[0], block)) return;
        break;
      default:
        break;
    }
    for (const Node* kid : node.kids) visit(*kid, node.is(Kind::block) ? node.span : block);
  }

  void visit_nested(const Node& node, std::vector<std::string_view> parameters) {
    if (node.is(Kind::name) && std::ranges::count(parameters, node.text) == 0) names_[node.text].escapes = true;
    if (node.is(Kind::lambda))
      for (const Node* kid : node.kids)
        if (kid->is(Kind::param) && !(*kid)[0]) parameters.push_back(kid->text);
    for (const Node* kid : node.kids) visit_nested(*kid, parameters);
  }

  void visit_loop(const Node& loop, Span block) {
    loops_.push_back(loop.span);
    for (const Node* kid : loop.kids) {
      if (loop.is(Kind::for_) && kid == loop.kids.back())
        for (const Node* part : loop[0].is(Kind::pat_tuple) ? loop[0].kids : loop.kids.first(1))
          if (part->is(Kind::pat_bind)) names_[part->text].origin = {&loop, kid->span, loops_.size()};
      visit(*kid, block);
    }
    loops_.pop_back();
  }

  void visit_assignment(const Node& node, Span block) {
    const Node& value = *node.kids.back();
    visit(value, block);
    for (const Node* target : node.kids.first(node.is(Kind::multi_assign) ? node.size() - 1 : 1)) {
      if (!target->is(Kind::name))
        visit_change(*target, node.span, block);
      else if (node.is(Kind::assign) && node.text != "=")
        visit(*target, block);
      else
        names_[target->text].origin = {
            node.is(Kind::multi_assign) ? nullptr : copied_by(value), {node.span.end, block.end}, loops_.size()};
    }
  }

  // The result of the last statement of a block may be what the call is for, as in `rest.pop()`.
  bool visit_changing_call(const Node& node, Span block) {
    constexpr std::string_view without_result[] = {"add", "append", "clear", "extend", "insert", "push", "remove"};
    const CallOnPlace call = call_on_place(node);
    if (!call.place || !std::ranges::binary_search(written_, call.place->span.begin) ||
        (node.span.end == block.end && std::ranges::count(without_result, call.name) == 0))
      return false;
    for (const Node* kid : node.kids)
      if (kid != call.place) visit(*kid, block);
    visit_change(*call.place, node.span, block);
    return true;
  }

  void visit_change(const Node& place, Span statement, Span block) {
    const Node* at = &place;
    for (; at->is(Kind::member) || at->is(Kind::index); at = at->kids[0])
      for (const Node* key : at->kids.subspan(1)) visit(*key, block);
    Uses& uses = names_[at->text];
    if (uses.origin.node && span_holds(uses.origin.valid, statement.begin))
      uses.changes.push_back({statement, uses.origin, loops_});
  }

  static bool is_lost(const Change& change, const Uses& uses) {
    const Origin& origin = change.origin;
    const auto sees_it = [&](std::uint32_t read) {
      if (read >= change.statement.end) return true;
      // In the next iteration of a loop, only a new copy hides the change.
      if (change.loops.size() > origin.loops && span_holds(change.loops[origin.loops], read)) return true;
      return origin.loops > 0 && span_holds(change.loops[0], read) && !span_holds(origin.valid, read);
    };
    return !uses.escapes && std::none_of(uses.reads.rbegin(), uses.reads.rend(), sees_it);
  }

  std::string advice(const std::string& name, const Node& origin) const {
    const auto text = [&](const Node& node) { return reporter_.source_text(node.span); };
    if (origin.is(Kind::param)) return "declare the parameter as `var " + name + "`, or return the new value";
    if (origin.is(Kind::for_)) return advice_for_loop_variable(name, origin);
    const auto store = [&](const std::string& place) {
      return fmt::format("after the change, store it with `{} = {}`", place, name);
    };
    if (variable_of_place(origin)) return store(text(origin));
    const CallOnPlace call = call_on_place(origin);
    const std::string collection = text(*call.place);
    if (call.name == "first" || call.name == "last") return store(collection + (call.name == "first" ? "[0]" : "[-1]"));
    const std::size_t key = origin.is(Kind::call) ? 2 : 1;
    if (call.name == "get")
      return store(collection + "[" + (origin.is(Kind::pipe) || key >= origin.size() ? "key" : text(origin[key])) +
                   "]");
    return fmt::format("before the change, write `{0}Index = {1}.indexOf({0}) ?? 0`; {2}", name, collection,
                       store(collection + "[" + name + "Index]"));
  }

  std::string advice_for_loop_variable(const std::string& name, const Node& loop) const {
    const CallOnPlace call = call_on_place(loop[1]);
    const bool yields_keys = call.name == "enumerate" || call.name == "pairs";
    const Node* place = variable_of_place(loop[1]) ? loop.kids[1] : yields_keys ? call.place : nullptr;
    const std::string collection = place ? reporter_.source_text(place->span) : "";
    if (place && loop[0].is(Kind::pat_bind) && !yields_keys)
      return fmt::format("write `for i, {0} in enumerate({1}):`, and after the change, store it with `{1}[i] = {0}`",
                         name, collection);
    if (place && loop[0].size() == 2 && loop[0][0].is(Kind::pat_bind) && loop[0][0].text != "_" &&
        loop[0][1].text == name)
      return fmt::format("after the change, store it with `{}[{}] = {}`", collection, loop[0][0].text, name);
    return "iterate over the indices or keys of the collection, and change `xs[i]` instead";
  }

  Reporter& reporter_;
  std::vector<std::uint32_t> written_;
  std::map<std::string_view, Uses> names_;
  std::vector<Span> loops_;
};

}  // namespace

void warn_of_changed_copies(Reporter& reporter, const Node& code, std::vector<std::uint32_t> written) {
  if (!written.empty()) ChangedCopies(reporter, std::move(written)).check(code);
}

void warn_of_decrements(Reporter& reporter, const Node& code) {
  const auto is_negation = [](const Node& node) { return node.is(Kind::unary) && node.text == "-"; };
  for (const Node* kid : code.kids) {
    if (is_function_node(*kid)) continue;
    const Node& node = *kid;
    if (is_negation(node) && is_negation(node[0]) && variable_of_place(node[0][0]) &&
        reporter.source_text(node.span).starts_with("--")) {
      const std::string place = reporter.source_text(node[0][0].span);
      reporter.warn(node.span, "`--` negates twice, and does not change `" + place + "`",
                    "write `" + place + " -= 1` as a statement of its own");
    }
    warn_of_decrements(reporter, node);
  }
}

}  // namespace m31::types
