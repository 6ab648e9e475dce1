#include "kernel/checker/library.h"

#include <algorithm>
#include <array>
#include <map>
#include <mutex>

#include "kernel/base/ensure.h"
#include "kernel/base/library.h"
#include "kernel/checker/module_loader.h"
#include "kernel/checker/passage_index.h"
#include "kernel/syntax/parser.h"

namespace m31::types {

using syntax::Kind;
using syntax::Node;

namespace {

const LibrarySource* source_of(std::string_view module) {
  for (const LibrarySource& each : library_sources())
    if (each.module == module) return &each;
  return nullptr;
}

// These modules only have private functions, which `sys` calls. They are not listed anywhere.
bool is_part_of_sys(std::string_view module) { return module.starts_with("sys_"); }

// Each program with `typed` names the types of `time`, but few call its functions. So at first, only the text above its
// first function is parsed, which has all of its types.
std::string_view first_parsed_part(const LibrarySource& whole) {
  return whole.module == "time" ? whole.text.substr(0, whole.text.rfind("\n\n", whole.text.find("\nfn ")) + 1) : whole.text;
}

// Adds the names of the functions in `text`, without any overloads.
void announce_functions(Module& module, std::string_view text) {
  constexpr std::string_view opening = "\nfn ";
  for (std::size_t at = 0; (at = text.find(opening, at)) != text.npos;) {
    at += opening.size();
    module.fns.try_emplace(text.substr(at, text.find_first_of("([", at) - at));
  }
}

const PassageIndex& index() {
  static const auto* the = [] {
    std::array<std::string_view, Library::open_count> texts;
    for (std::size_t module = 0; module < Library::open_count; ++module)
      if (const LibrarySource* source = source_of(Library::open_names[module])) texts[module] = source->text;
    return new PassageIndex(texts);
  }();
  return *the;
}

// A passage of the library, or a whole module of it, is parsed once in a process, whichever program asks. Trees are never changed.
class ParsedSources {
 public:
  template <class MakeText>
  std::shared_ptr<const syntax::Tree> get(std::string_view module, std::string_view name, const MakeText& make_text) {
    std::lock_guard lock(mutex_);
    std::shared_ptr<const syntax::Tree>& tree = trees_[{module, name}];
    if (tree) return tree;
    std::string text = make_text();
    if (text.empty()) return nullptr;
    syntax::Parsed parsed = syntax::parse(std::make_shared<syntax::Source>("m31/" + std::string(module) + ".m31", std::move(text)));
    ENSURE(parsed.ok());
    return tree = std::move(parsed.tree);
  }

 private:
  std::mutex mutex_;
  std::map<std::pair<std::string_view, std::string_view>, std::shared_ptr<const syntax::Tree>> trees_;   // views of the sources
};

ParsedSources& parsed_sources() {
  static auto* const the = new ParsedSources;
  return *the;
}

void define_announced_functions(Module& module, DefinitionStore store) {
  const LibrarySource& whole = *source_of(module.name);
  if (module.source->text().size() == whole.text.size()) return;
  module.tree = parsed_sources().get(whole.module, "fn", [&] { return std::string(whole.text); });
  module.source = module.tree->source;
  for (const Node* statement : module.tree->root->kids)
    if (statement->is(Kind::fn)) define(module, *statement, module.source, store);
}

}  // namespace

bool defines_constant(const Node& statement) {
  return (statement.is(Kind::assign) && statement[0].is(Kind::name) && statement.text == "=") || statement.is(Kind::typed_assign);
}

std::vector<const Node*> definitions_in(const Node& root) {
  std::vector<const Node*> found;
  for (const Node* statement : root.kids) {
    while (statement->is(Kind::expr_stmt) && statement->size() == 1) statement = statement->kids[0];
    if (statement->is(Kind::fn) || statement->is(Kind::type_decl)) found.push_back(statement);
    if (statement->is(Kind::block)) std::ranges::copy(definitions_in(*statement), std::back_inserter(found));
  }
  return found;
}

bool define(Module& module, const Node& statement, const syntax::SourcePtr& source, DefinitionStore store) {
  if (statement.is(Kind::fn)) {
    FnDef& def = store.fns.emplace_back();
    def.node = &statement;
    def.context.module = &module;
    def.context.source = source;
    def.context.root = &statement;
    if (!module.is_library) def.context.fingerprint = syntax::fingerprint(statement);
    // What its names mean is said by the whole module.
    if (!module.is_library && !module.name.empty())
      def.context.fingerprint = syntax::hash_bytes(def.context.fingerprint.hex() + module.fingerprint.hex());
    read_fn(def);
    std::vector<FnDef*>& overloads = module.fns[def.name];
    for (FnDef*& each : overloads)
      if (!module.is_library && same_signature(*each, def)) {
        each = &def;
        return true;
      }
    overloads.push_back(&def);
    return true;
  }
  if (statement.is(Kind::type_decl)) {
    TypeDef& def = store.types.emplace_back();
    def.node = &statement;
    def.module = &module;
    def.source = source;
    def.shown = module.name.empty() || Library::is_open(module.name) || Library::has_open_types(module.name)
                    ? std::string(statement.text)
                    : module.name.substr(module.name.find('/') + 1) + "." + std::string(statement.text);
    if (statement[0])
      for (const Node* name : statement[0].kids) def.params.push_back(name->text);
    const bool is_sum = std::ranges::any_of(statement.kids.subspan(1), [](const Node* each) { return each->is(Kind::type_ctor); });
    bool is_record = statement.size() == 2 && statement[1].is(Kind::type_record);
    if (is_sum || is_record) {
      TypeDecl decl;
      decl.name = def.shown;
      decl.module = module.name;
      decl.fingerprint = syntax::fingerprint(statement);
      decl.parameter_count = static_cast<std::uint32_t>(def.params.size());
      decl.is_sum = is_sum;
      decl.is_error = module.name == "errors";
      def.decl = declare(decl);
    }
    module.types[statement.text] = &def;
    if (is_sum)
      for (std::size_t i = 1; i < statement.size(); ++i)
        module.constructors[statement[i].text] = {&def, static_cast<std::uint32_t>(i - 1)};
    if (is_record) module.constructors[statement.text] = {&def, 0};
    return true;
  }
  if (!module.name.empty() && defines_constant(statement)) {
    const bool typed = statement.is(Kind::typed_assign);
    module.constants[statement[0].text] = {statement[0].text, &statement[typed ? 2 : 1], typed ? &statement[1] : nullptr};
    return true;
  }
  return false;
}

Library::Library() = default;
Library::~Library() = default;

// The source of a module of the library has a name such as "m31/sys.m31". Returns "" for any other source.
std::string_view Library::module_of(const syntax::Source& source) {
  constexpr std::string_view folder = "m31/", ending = ".m31";
  std::string_view name = source.name();
  if (!name.starts_with(folder) || !name.ends_with(ending)) return {};
  name = name.substr(folder.size(), name.size() - folder.size() - ending.size());
  return is_standard(name) ? name : std::string_view();
}

bool Library::is_standard(std::string_view name) { return source_of(name) != nullptr; }
bool Library::has(std::string_view name) const { return is_standard(name) || user_.find(name) != user_.end(); }

Module& Library::add(std::string name, std::shared_ptr<const syntax::Tree> tree, syntax::SourcePtr source, std::optional<syntax::Fingerprint> fingerprint) {
  Module& module = user_store_.emplace_back();
  module.name = std::move(name);
  module.source = std::move(source);
  module.tree = std::move(tree);
  module.fingerprint = fingerprint ? *fingerprint : syntax::hash_bytes(syntax::encode(*module.tree->root));
  for (const Node* statement : module.tree->root->kids) define(module, *statement, module.source, {fns_, types_});
  for (const syntax::Import& import : syntax::imports_in(*module.tree->root)) module.imports[import.name] = import;
  user_[module.name] = &module;
  return module;
}

std::vector<std::string> Library::user_names_for(std::string_view importer, const syntax::Import& import) {
  std::vector<std::string> names;
  if (importer.contains('.') && !importer.starts_with(ModuleLoader::file_prefix))
    names.push_back(std::string(importer.substr(0, importer.rfind('.') + 1)).append(import.path));
  names.push_back(std::string(is_standard(import.path) ? ModuleLoader::file_prefix : "").append(import.path));
  return names;
}

Module* Library::imported(const Module& scope, const syntax::Import& import) {
  for (const std::string& name : user_names_for(scope.name, import))
    if (const auto found = user_.find(name); found != user_.end() && found->second != &scope) return found->second;
  return find(import.path);
}

Module* Library::named(const Module& scope, std::string_view name) {
  const auto import = scope.imports.find(name.substr(name.rfind('.') + 1));
  const bool is_imported = import != scope.imports.end() && (name == import->second.name || name == import->second.path);
  Module* const module = is_imported ? imported(scope, import->second) : is_open(name) ? nullptr : find(name);
  if (module && !module->is_library) lookups.modules.insert(module);
  return module && !is_open(module->name) ? module : nullptr;
}

bool Library::is_open(std::string_view name) { return std::ranges::find(open_names, name) != std::end(open_names); }
bool Library::has_open_types(std::string_view name) { return std::ranges::find(open_type_names, name) != std::end(open_type_names); }

std::bitset<Library::open_count> Library::modules_holding(std::string_view name) {
  std::bitset<open_count> holding;
  for (const Passage* chunk = index().first(name); chunk; chunk = index().next(*chunk)) holding[chunk->module] = true;
  return holding;
}

// Of an open module only the definitions of the names that are looked up are parsed, on the lines where they stand.
const std::vector<FnDef*>& Library::fns_of(Module& module, std::string_view name) {
  static const std::vector<FnDef*> nothing;
  auto known = module.fns.find(name);
  if (known != module.fns.end() && known->second.empty() && module.is_library && module.source) {
    define_announced_functions(module, {fns_, types_});
    known = module.fns.find(name);
  }
  if (known != module.fns.end() && module.name.empty()) lookups.functions.insert(known->first);
  if (known != module.fns.end()) return known->second;
  if (!module.is_library || !is_open(module.name)) return nothing;
  const Passage* const found = index().first(name);
  if (!found) return nothing;
  const LibrarySource& whole = *source_of(module.name);
  const std::shared_ptr<const syntax::Tree> tree = parsed_sources().get(whole.module, found->name, [&] {
    std::string part;
    std::size_t line = 0;
    for (const Passage* each = found; each; each = index().next(*each)) {
      const Passage& chunk = *each;
      if (open_names[chunk.module] != module.name) continue;
      part.append(chunk.line - line, '\n');
      std::string_view lines = whole.text.substr(chunk.begin, chunk.end - chunk.begin);
      part += lines;
      line = chunk.line;
      for (std::size_t at = lines.find('\n'); at != lines.npos; at = lines.find('\n', at + 1)) ++line;
    }
    return part;
  });
  if (!tree) return nothing;
  trees_.push_back(tree);
  for (const Node* statement : tree->root->kids) define(module, *statement, tree->source, {fns_, types_});
  return module.fns[trees_.back()->root->kids[0]->text];
}

void Library::add_function(Module& module, std::string_view name, std::string text) {
  if (module.fns.contains(name)) return;
  syntax::Parsed parsed = syntax::parse(std::make_shared<syntax::Source>("m31/" + module.name + ".m31", std::move(text)));
  ENSURE(parsed.ok());
  const syntax::Tree& tree = *trees_.emplace_back(std::move(parsed.tree));
  define(module, (*tree.root)[0], tree.source, {fns_, types_});
}

Module* Library::find(std::string_view name) {
  if (auto user = user_.find(name); user != user_.end()) return user->second;
  auto known = modules_.find(name);
  if (known != modules_.end()) return &known->second;
  const LibrarySource* text = source_of(name);
  if (!text) return nullptr;
  Module& module = modules_[std::string(name)];
  module.name = name;
  module.is_library = true;
  if (is_open(name)) return &module;
  const std::string_view part = first_parsed_part(*text);
  announce_functions(module, text->text.substr(part.size()));
  module.tree = parsed_sources().get(text->module, {}, [&] { return std::string(part); });
  module.source = module.tree->source;
  for (const Node* statement : module.tree->root->kids) define(module, *statement, module.source, {fns_, types_});
  return &module;
}

std::string_view Library::text_of(std::string_view name) {
  const LibrarySource* source = source_of(name);
  return source ? source->text : std::string_view();
}

std::vector<std::string_view> Library::module_names() {
  std::vector<std::string_view> all;
  for (const LibrarySource& each : library_sources())
    if (!is_part_of_sys(each.module)) all.push_back(each.module);
  return all;
}

std::vector<std::string_view> Library::names_of(const Module& module) const {
  std::vector<std::string_view> all;
  if (!module.is_library) {
    for (const auto& [name, fns] : module.fns) all.push_back(name);
    for (const auto& [name, type] : module.types) all.push_back(name);
    for (const auto& [name, constant] : module.constants) all.push_back(name);
    for (const auto& [name, constructor] : module.constructors)
      if (!module.types.contains(name)) all.push_back(name);
    std::erase_if(all, [](std::string_view name) { return name[0] == '_'; });
    std::ranges::sort(all);
    return all;
  }
  std::string_view text = text_of(module.name);
  for (std::size_t line = 0; line < text.size();) {
    const std::size_t end = std::min(text.find('\n', line), text.size());
    std::size_t at = line;
    for (std::string_view word : {"fn ", "type "})
      if (text.substr(line).starts_with(word)) at = line + word.size();
    std::string_view name = name_at(text, at);
    if (!name.empty() && name[0] != '_' && std::find(all.begin(), all.end(), name) == all.end()) all.push_back(name);
    line = end + 1;
  }
  return all;
}

std::vector<std::string_view> Library::names() const {
  std::vector<std::string_view> all = index().names();
  std::erase_if(all, [](std::string_view name) { return name.starts_with('_'); });
  for (const LibrarySource& each : library_sources())
    if (!is_open(each.module) && !is_part_of_sys(each.module)) all.push_back(each.module);
  for (const auto& [name, module] : user_) all.push_back(name);
  return all;
}

}  // namespace m31::types
