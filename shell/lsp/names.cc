#include "shell/lsp/names.h"

#include <algorithm>
#include <map>

#include "kernel/assist/bindings.h"
#include "kernel/syntax/dotted_name.h"
#include "kernel/syntax/targets.h"
#include "kernel/syntax/imports.h"

namespace m31::shell {

namespace {

using syntax::Kind;
using syntax::Node;
using syntax::Span;

class Reader {
 public:
  Reader(Names& to, std::string_view text) : to_(to), text_(text) {}

  void program(const Node& root) {
    for (const syntax::Import& import : syntax::imports_in(root)) to_.imports.emplace(import.name, import.path);
    assist::each_binding(root, [&](std::string_view name, const Node&, assist::Bound::Kind) { bound_.insert(name); });
    walk(root);
  }

 private:
  using Scope = std::map<std::string_view, std::string>;

  // ---- scopes
  std::string key_of(std::string_view name) const {
    for (auto scope = scopes_.rbegin(); scope != scopes_.rend(); ++scope)
      if (const auto found = scope->find(name); found != scope->end()) return found->second;
    return std::string(name);
  }
  bool is_local(std::string_view name) const {
    return std::any_of(scopes_.begin(), scopes_.end(), [&](const Scope& scope) { return scope.contains(name); });
  }
  void declare(std::string_view name) {
    if (!name.empty() && name != "_") scopes_.back().try_emplace(name, "#" + std::to_string(++locals_));
  }
  void declare_pattern(const Node& node) {
    if (node.is(Kind::pat_bind) || node.is(Kind::pat_rest)) declare(node.text);
    for (const Node* kid : node.kids) declare_pattern(*kid);
  }
  // Names assigned in a function belong to it; in a lambda, to the function around it if that has them.
  void declare_assigned(const Node& node, bool in_lambda) {
    const auto target = [&](const Node& place) {
      if (place.is(Kind::name) && !(in_lambda && is_local(place.text))) declare(place.text);
    };
    if (node.is(Kind::fn)) return declare(node.text);
    if (node.is(Kind::lambda)) return;
    if (node.is(Kind::typed_assign)) target(node[0]);
    if (node.is(Kind::assign) || node.is(Kind::multi_assign)) syntax::each_assigned_place(node, target);
    for (const Node* kid : node.kids) declare_assigned(*kid, in_lambda);
  }

  // ---- places
  void add(std::string key, std::string_view name, std::uint32_t begin, Named more = {}) {
    if (name.empty() || name == "_" || begin + name.size() > text_.size() || text_.substr(begin, name.size()) != name) return;
    more.key = std::move(key);
    more.span = {begin, begin + static_cast<std::uint32_t>(name.size())};
    to_.all.push_back(std::move(more));
  }
  void add_in(std::string key, std::string_view name, const Node& node) { add(std::move(key), name, assist::name_in(node, name, text_).begin, {.is_definition = true}); }
  std::uint32_t behind(const Node& node, std::string_view name) const {     // of x.name(..)
    const std::size_t at = text_.find(name, node.span.end);
    return at == std::string_view::npos ? static_cast<std::uint32_t>(text_.size()) : static_cast<std::uint32_t>(at);
  }
  // `geo` in geo.area: no value of this text.
  bool is_module(const Node& node) const {
    if (const auto import = to_.imports.find(node.text); node.is(Kind::member) && import != to_.imports.end()) return import->second == syntax::dotted_name(node);
    return node.is(Kind::name) && !is_local(node.text) && (to_.imports.contains(node.text) || !bound_.contains(node.text));
  }

  // What is called: its parameters are `key(`.
  std::string callee(const Node& node) {
    if (node.is(Kind::name)) {
      add(key_of(node.text), node.text, node.span.begin, {.is_called = true});
      return key_of(node.text);
    }
    walk(node);
    return node.is(Kind::member) && is_module(node[0]) ? std::string(node[0].text) + "." + std::string(node.text) : std::string();
  }
  void arguments(const Node& node, std::size_t first, const std::string& key) {
    for (std::size_t i = first; i < node.size(); ++i) {
      if (node[i].is(Kind::named_arg)) add(key + "(" + std::string(node[i].text), node[i].text, node[i].span.begin);
      walk(node[i]);
    }
  }
  // {name: value}, and {name} for {name: name}.
  void field(const Node& node, const Node& value, const std::string& owner) {
    const bool is_short = (value.is(Kind::name) || value.is(Kind::pat_bind)) && value.text == node.text && value.span.begin == node.span.begin;
    add(owner + std::string(node.text), node.text, node.span.begin, {.is_short = is_short});
    const std::size_t from = to_.all.size();
    walk(value);
    if (is_short && from < to_.all.size()) to_.all[from].is_short = true;
  }

  void params(const Node& list, std::size_t count, const std::string& owner) {
    for (std::size_t i = 0; i < count; ++i) {
      const Node& param = list[i];
      if (param[0]) walk(param[0]);
      if (param[1]) walk(param[1]);
      if (!owner.empty() && !param.text.empty()) scopes_.back().try_emplace(param.text, owner + "(" + std::string(param.text));
      else declare(param.text);
      add_in(key_of(param.text), param.text, param);
      declare_pattern(param[2]);
      walk(param[2]);
    }
  }
  void function(const Node& node) {
    const std::string key = key_of(node.text);
    add_in(key, node.text, node);
    const bool is_top = scopes_.empty();
    scopes_.emplace_back();
    for (const Node* name : node[0].kids) declare(name->text);
    walk(node[0]);
    params(node[1], node[1].size(), is_top ? key : std::string());
    declare_assigned(node[4], false);
    for (std::size_t i = 2; i < node.size(); ++i) walk(node[i]);
    scopes_.pop_back();
  }
  void scoped(const Node& pattern, std::initializer_list<const Node*> inside) {
    scopes_.emplace_back();
    declare_pattern(pattern);
    for (const Node* each : inside) walk(*each);
    scopes_.pop_back();
  }
  void fields_of_type(const Node& shape, std::string_view owner) {
    for (const Node* each : shape.kids) {
      if (each->is(Kind::type_field)) add_in(std::string(owner) + "(" + std::string(each->text), each->text, *each);
      for (const Node* type : each->kids) walk(*type);
    }
  }

  void walk(const Node& node) {
    switch (node.kind) {
      case Kind::name: return add(key_of(node.text), node.text, node.span.begin);
      case Kind::type_name: {
        const std::size_t dot = node.text.rfind('.');
        if (dot == std::string_view::npos) add(key_of(node.text), node.text, node.span.begin);
        else add(std::string(node.text), node.text.substr(dot + 1), node.span.begin + static_cast<std::uint32_t>(dot + 1));
        break;
      }
      case Kind::member:
      case Kind::safe_member: {
        walk(node[0]);
        const auto begin = node.span.end - std::min(node.span.end, static_cast<std::uint32_t>(node.text.size()));
        return add((is_module(node[0]) ? std::string(node[0].text) : std::string()) + "." + std::string(node.text), node.text, begin);
      }
      case Kind::call: return arguments(node, 1, callee(node[0]));
      case Kind::pipe:
        walk(node[0]);
        callee(node[1]);
        return;
      case Kind::method_call: {
        walk(node[0]);
        const std::string key = is_module(node[0]) ? std::string(node[0].text) + "." + std::string(node.text) : key_of(node.text);
        add(key, node.text, behind(node[0], node.text), {.is_called = true});
        return arguments(node, 1, key);
      }
      case Kind::assign:
      case Kind::typed_assign:
      case Kind::multi_assign: {
        const std::size_t targets = node.is(Kind::multi_assign) ? node.size() - 1 : 1;
        for (std::size_t i = 0; i < node.size(); ++i) {
          if (i < targets && node[i].is(Kind::name)) add(key_of(node[i].text), node[i].text, node[i].span.begin, {.is_definition = true});
          else walk(node[i]);
        }
        return;
      }
      case Kind::record_field: return field(node, node[0], "{");
      case Kind::pat_bind:
      case Kind::pat_rest: add_in(key_of(node.text), node.text, node); break;
      case Kind::pat_ctor: {
        const std::string key = callee(node[0]);
        for (std::size_t i = 1; i < node.size(); ++i)
          if (node[i].is(Kind::pat_field)) field(node[i], node[i][0], key + "(");
          else walk(node[i]);
        return;
      }
      case Kind::pat_field: return field(node, node[0], "{");
      case Kind::type_field: add("{" + std::string(node.text), node.text, node.span.begin); break;
      case Kind::type_decl:
        add_in(key_of(node.text), node.text, node);
        scopes_.emplace_back();
        for (const Node* name : node[0].kids) declare(name->text);
        walk(node[0]);
        for (std::size_t i = 1; i < node.size(); ++i) {
          if (node[i].is(Kind::type_ctor)) add_in(key_of(node[i].text), node[i].text, node[i]);
          if (node[i].is(Kind::type_ctor)) fields_of_type(node[i], node[i].text);
          else if (node[i].is(Kind::type_record)) fields_of_type(node[i], node.text);
          else walk(node[i]);
        }
        scopes_.pop_back();
        return;
      case Kind::fn: return function(node);
      case Kind::field_fn:                   // .x is it => it.x
        scopes_.emplace_back();
        declare("it");
        walk(node[0]);
        scopes_.pop_back();
        return;
      case Kind::lambda:
        scopes_.emplace_back();
        params(node, node.size() - 1, {});
        declare_assigned(*node.kids.back(), true);
        walk(*node.kids.back());
        scopes_.pop_back();
        return;
      case Kind::test:
        scopes_.emplace_back();
        declare_assigned(node[0], false);
        walk(node[0]);
        scopes_.pop_back();
        return;
      case Kind::import: return;
      case Kind::for_:
        walk(node[1]);
        return scoped(node[0], {&node[0], &node[2]});
      case Kind::arm:
      case Kind::catch_: return scoped(node[0], {&node[0], &node[1], &node[2]});
      case Kind::select_arm:
        walk(node[1]);
        return scoped(node[0], {&node[0], &node[2]});
      case Kind::comprehension: {
        const std::size_t outer = scopes_.size();
        for (std::size_t i = 1; i < node.size(); ++i) {
          if (node[i].is(Kind::if_clause)) {
            walk(node[i][0]);
            continue;
          }
          walk(node[i][1]);
          scopes_.emplace_back();
          declare_pattern(node[i][0]);
          walk(node[i][0]);
        }
        walk(node[0]);
        scopes_.resize(outer);
        return;
      }
      default: break;
    }
    for (const Node* kid : node.kids) walk(*kid);
  }

  Names& to_;
  std::string_view text_;
  std::vector<Scope> scopes_;
  std::set<std::string_view> bound_;       // anywhere in the text
  std::size_t locals_ = 0;
};

}  // namespace

Names::Names(const syntax::Tree& tree) {
  if (tree.source) Reader(*this, tree.source->text()).program(*tree.root);
}

const Named* Names::at(std::uint32_t offset) const {
  const Named* found = nullptr;            // of {name}, the variable
  for (const Named& each : all)
    if (each.span.begin <= offset && offset <= each.span.end && (!found || found->key[0] == '{')) found = &each;
  return found;
}

const Named* Names::definition(std::string_view key) const {
  const auto found = std::find_if(all.begin(), all.end(), [&](const Named& each) { return each.is_definition && each.key == key; });
  return found == all.end() ? nullptr : &*found;
}

}  // namespace m31::shell
