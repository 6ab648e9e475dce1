// Modules of users: loading what a cell imports, and what that imports, depth first. A module that has changed since it was loaded takes the
// place of the one before; code that runs keeps what it was made from. Nothing stays when anything is wrong.
#include <algorithm>

#include "kernel/checker/infer/inference.h"
#include "kernel/checker/infer/own_operators.h"
#include "kernel/checker/module_loader.h"
#include "kernel/checker/program_state.h"

namespace m31::types {

using syntax::Diagnostic;
using syntax::Kind;
using syntax::Node;

namespace {

constexpr std::size_t modules_max = 1'000, imports_nesting_max = 100;

bool is_definition(const Node& statement) {
  const Node* inner = &statement;
  while (inner->is(Kind::expr_stmt) && inner->size() == 1) inner = inner->kids[0];
  if (inner->is(Kind::fn) || inner->is(Kind::type_decl) || inner->is(Kind::import) || inner->is(Kind::test)) return true;
  return defines_constant(statement);
}

// The name of a module in a subfolder is relative to the same folder as the names of its neighbours.
std::string base_inside(const std::string& name, const std::string& base, const ModuleText& module) {
  return name.find('.', 1) != name.npos ? base : module.path;
}

class Loading {
 public:
  Loading(Program::Implementation& program, ModuleLoader& loader, ModuleChanges& changes) : program_(program), loader_(loader), changes_(changes) {}

  // `base` is the file next to which modules are looked for.
  void imports_of(const Node& node, const syntax::SourcePtr& source, const std::string& base) {
    std::map<std::string_view, std::string_view> paths;
    for (const syntax::Import& import : syntax::imports_in(node)) {
      if (const auto first = paths.emplace(import.name, import.path).first; first->second != import.path)
        say(source, import.span, "`" + std::string(import.name) + "` is already the name of the module " + std::string(first->second), "choose another name for it: `import " + std::string(import.path) + " as NAME`");
      load(import, source, base);
    }
  }

 private:
  struct Loaded {
    syntax::Fingerprint hash;
    std::vector<std::string> paths;        // The first is the file that was loaded, and the others are copies of it.
    std::set<std::string> importers;
  };

  void say(const syntax::SourcePtr& source, syntax::Span span, std::string message, std::string advice) {
    Diagnostic& made = changes_.diagnostics.emplace_back();
    made.source = source;
    made.span = span;
    made.message = std::move(message);
    made.advice = std::move(advice);
  }


  void load(const syntax::Import& import, const syntax::SourcePtr& from, const std::string& base) {
    const std::string path(import.path);
    const auto is_reserved = [](std::string_view name) { return Inference::is_capability(name) && !Inference::may_be_hidden(name); };
    if (is_reserved(path) || is_reserved(import.name)) {
      if (import.name != path) say(from, import.span, "a capability cannot be renamed, and a module cannot have the name of one", "");
      return;
    }
    const std::vector<std::string> names = Library::user_names_for(under_way_.empty() ? "" : under_way_.back(), import);
    if (std::ranges::any_of(names, [&](const std::string& name) { return load_as(name, import, from, base); })) return;
    std::string file = path;
    std::ranges::replace(file, '.', '/');
    // The cell's own import is looked at where it is checked.
    if (!program_.library.has(path) && !under_way_.empty())
      say(from, import.span, "the module `" + path + "` is not known", "create `" + file + ".m31` next to this file, in the current directory or in M31_PATH, or store it as /m31/" + file + ".m31");
  }

  // Returns false if there is no module of this name.
  bool load_as(const std::string& name, const syntax::Import& import, const syntax::SourcePtr& from, const std::string& base) {
    // A file that imports its own name means the library's module.
    if (const auto file = from && Library::is_standard(import.path) ? loader_.load(name, base) : std::nullopt; file && file->text == from->text()) return false;
    if (auto at = std::find(under_way_.begin(), under_way_.end(), name); at != under_way_.end()) {
      std::string path;
      for (; at != under_way_.end(); ++at) path += *at + " -> ";
      say(from, import.span, "modules import each other: " + path + name, "move the shared definitions into a separate module");
      return true;
    }
    if (const auto done = done_.find(name); done != done_.end()) return check_second_import(name, done->second, import, from, base), true;
    if (done_.size() >= modules_max || under_way_.size() > imports_nesting_max) {
      say(from, import.span, "too many modules are imported here", "");
      return true;
    }
    std::optional<ModuleText> found = loader_.load(name, base);
    Module* known = program_.library.find(name);
    if (!found) return known != nullptr;
    if (found->is_too_large) {
      say(from, import.span, "the module " + found->path + " is larger than 16 MiB", "split it, or move its data to a file that it reads");
      return true;
    }
    done_.emplace(name, Loaded{syntax::hash_bytes(found->text), {found->path}});
    if (known && known->source && known->source->name() != found->path) check_earlier_importers(name, *known, import, from);
    under_way_.push_back(name);
    const std::string inner_base = base_inside(name, base, *found);
    if (known && known->source && known->source->text() == found->text && known->source->name() == found->path) {
      imports_of(*known->tree->root, known->source, inner_base);
    } else {
      read(name, std::move(*found), known, inner_base);
    }
    under_way_.pop_back();
    return true;
  }

  // Modules are known by their names, so an importer must not get another file than the one that it would find itself.
  void check_second_import(const std::string& name, Loaded& first, const syntax::Import& import, const syntax::SourcePtr& from, const std::string& base) {
    if (!first.importers.insert(base).second) return;
    const std::optional<ModuleText> own = loader_.load(name, base);
    if (!own || std::ranges::contains(first.paths, own->path)) return;
    first.paths.push_back(own->path);
    if (syntax::hash_bytes(own->text) != first.hash)
      return say(from, import.span, "two different files are imported as `" + name + "`: " + first.paths[0] + " and " + own->path,
                 "rename one of them, or import a library through its folder, as in `import folder.library`");
    // A copy may have other neighbours.
    const auto source = std::make_shared<syntax::Source>(own->path, own->text);
    const syntax::Parsed parsed = syntax::parse(source);
    under_way_.push_back(name);
    if (parsed.ok()) imports_of(*parsed.tree->root, source, base_inside(name, base, *own));
    under_way_.pop_back();
  }

  // The modules of earlier cells would get the file that is about to replace `known`.
  void check_earlier_importers(const std::string& name, const Module& known, const syntax::Import& import, const syntax::SourcePtr& from) {
    for (const auto& [other, module] : program_.library.user_modules())
      if (!done_.contains(other) && !other.contains('.') && module->source &&
          std::ranges::any_of(module->imports, [&](const auto& each) { return program_.library.imported(*module, each.second) == &known; }))
        check_second_import(name, done_.at(name), import, from, module->source->name());
  }

  void read(const std::string& name, ModuleText found, const Module* known, const std::string& base) {
    auto source = std::make_shared<syntax::Source>(std::move(found.path), std::move(found.text));
    syntax::Parsed parsed = syntax::parse(source);
    changes_.diagnostics.insert(changes_.diagnostics.end(), parsed.diagnostics.begin(), parsed.diagnostics.end());
    if (!parsed.ok()) return;
    std::set<std::string_view> constants;
    for (const Node* statement : parsed.tree->root->kids) {
      const bool assigns = statement->is(Kind::assign) || statement->is(Kind::multi_assign);
      if (!is_definition(*statement))
        say(source, statement->span, "a module can only contain definitions: functions, types, constants, imports and tests",
            assigns ? "a constant is assigned exactly once, with `NAME = ..`" : "move this statement into a function");
      else if (defines_constant(*statement) && !constants.insert((*statement)[0].text).second)
        say(source, statement->span, "the constant `" + std::string((*statement)[0].text) + "` is already defined", "give this one another name, or delete one of them");
    }
    imports_of(*parsed.tree->root, source, base);
    changes_.modules.push_back({name, parsed.tree, source});
    changes_.replaces |= known != nullptr;
  }

  Program::Implementation& program_;
  ModuleLoader& loader_;
  ModuleChanges& changes_;
  std::vector<std::string> under_way_;     // from the cell's import to the module that is read now
  std::map<std::string, Loaded> done_;
};

}  // namespace

std::vector<FoundModule> modules_reached(ModuleText cell, ModuleLoader& loader) {
  std::vector<FoundModule> found;
  std::set<std::pair<std::string, std::string>> requests;
  std::set<std::pair<std::string, std::string>> searched;
  const auto search = [&](const FoundModule importer) {      // NOLINT(performance-unnecessary-value-param): `found` grows
    if (!searched.emplace(importer.name, importer.module.path).second) return;
    const syntax::Parsed parsed = syntax::parse(std::make_shared<syntax::Source>(importer.module.path, importer.module.text));
    if (!parsed.ok()) return;
    const std::string base = base_inside(importer.name, importer.from, importer.module);
    for (const syntax::Import& import : syntax::imports_in(*parsed.tree->root))
      for (const std::string& name : Library::user_names_for(importer.name, import)) {
        if (requests.contains({name, base})) break;
        std::optional<ModuleText> module = loader.load(name, base);
        if (!module) continue;
        requests.emplace(name, base);
        found.push_back({name, base, std::move(*module)});
        break;
      }
  };
  search({.module = std::move(cell)});
  // Beyond this limit, the cell is refused anyway.
  for (std::size_t i = 0; i < found.size() && searched.size() <= 2 * modules_max; ++i) search(found[i]);
  return found;
}

ModuleChanges Program::Implementation::load_modules(const Node& root, const syntax::SourcePtr& source, ModuleLoader& loader) {
  ModuleChanges changes;
  Loading(*this, loader, changes).imports_of(root, source, source ? source->name() : "");
  return changes;
}

// Typed functions are checked though nobody calls them yet: what is wrong in a module is said when it is imported.
void Inference::check_module(Module& module) {
  Context before = context;
  context.module = &module;
  context.source = module.source;
  context.root = nullptr;
  check_defined_twice(definitions_in(*module.tree->root));
  for (const Node* statement : module.tree->root->kids) {
    if (statement->is(Kind::type_decl)) check_type_decl(*statement);
    if (defines_constant(*statement)) constant(module, module.constants.find((*statement)[0].text)->second, (*statement)[0].span);
    if (!statement->is(Kind::fn)) continue;
    check_params(*statement);
    for (FnDef* def : module.fns[statement->text])
      if (def->node == statement) check_if_typed(*def, *statement);
  }
  context = before;
}

void Inference::check_if_typed(FnDef& def, const Node& statement) {
  check_own_operator(*this, def);
  TypeArgs type_args;
  std::vector<const Type*> params = param_types(def, type_args);
  bool typed = def.type_params.empty();
  for (const Type* type : params) typed &= type && !vars.is_open(type) && type->kind != TypeKind::never;
  if (def.type_params.empty())
    if (Instance* made = check_with_defaults(def, statement)) {
      instance.also_checked.push_back(made);
      return;
    }
  if (!typed) {
    if (!checker.was_checked(def)) check_names(statement);
    return;
  }
  Instance* made = checker.instantiate(def, params, {}, nullptr, {nullptr, context.source, statement.span});
  if (made) instance.also_checked.push_back(made);
}

}  // namespace m31::types
