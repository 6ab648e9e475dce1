#include "kernel/checker/type_identity.h"

#include <map>
#include <mutex>
#include <set>
#include <unordered_map>

namespace m31::types {
namespace {

using syntax::Fingerprint;

bool is_first_meaning(const TypeDef& def, Fingerprint own, Fingerprint meaning) {
  static std::mutex mutex;
  static std::map<std::pair<std::string, Fingerprint>, Fingerprint> first_meanings;
  const std::lock_guard lock(mutex);
  return first_meanings.try_emplace({def.module->name, own}, meaning).first->second == meaning;
}

class TypeGraph {
 public:
  explicit TypeGraph(Library& library) : library_(library) {}

  Fingerprint identity_of(const TypeDef& def) {
    std::set<const TypeDef*> seen{&def};
    std::set<Fingerprint> texts;
    for (std::vector<const TypeDef*> pending{&def}; !pending.empty();) {
      const Vertex& next = vertex_of(*pending.back());
      pending.pop_back();
      texts.insert(next.text);
      for (const TypeDef* named : next.named)
        if (seen.insert(named).second) pending.push_back(named);
    }
    const Fingerprint own = vertex_of(def).text;
    std::string all = own.hex();
    for (const Fingerprint& text : texts) all += text.hex();
    const Fingerprint meaning = syntax::hash_bytes(all);
    return is_first_meaning(def, own, meaning) ? own : meaning;
  }

 private:
  struct Vertex {
    Fingerprint text;
    std::vector<const TypeDef*> named;  // The types of the library are left out, because they never change.
  };

  const Vertex& vertex_of(const TypeDef& def) {
    const auto [at, is_new] = vertices_.try_emplace(&def);
    if (is_new) {
      at->second.text = syntax::fingerprint(*def.node);
      add_named(*def.module, *def.node, at->second.named);
    }
    return at->second;
  }

  void add_named(const Module& scope, const syntax::Node& node, std::vector<const TypeDef*>& named) {
    for (const syntax::Node* kid : node.kids) add_named(scope, *kid, named);
    if (!node.is(syntax::Kind::type_name)) return;
    const std::size_t dot = node.text.rfind('.');
    const Module* const module =
        dot == std::string_view::npos ? &scope : library_.named(scope, node.text.substr(0, dot));
    if (!module || module->is_library) return;
    if (const auto found = module->types.find(node.text.substr(dot + 1)); found != module->types.end())
      named.push_back(found->second);
  }

  Library& library_;
  std::unordered_map<const TypeDef*, Vertex> vertices_;
};

}  // namespace

void identify_types(Library& library, Module& session) {
  TypeGraph graph(library);
  const auto identify = [&](Module& module) {
    for (const auto& [name, def] : module.types)
      if (def->decl) set_identity(*def, graph.identity_of(*def));
  };
  identify(session);
  for (const auto& [name, module] : library.user_modules()) identify(*module);
}

void set_identity(TypeDef& def, Fingerprint identity) {
  if (!def.decl || def.decl->fingerprint == identity) return;
  TypeDecl decl = *def.decl;
  decl.fingerprint = identity;
  def.decl = declare(decl);
}

}  // namespace m31::types
