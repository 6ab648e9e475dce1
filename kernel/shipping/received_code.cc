#include "kernel/shipping/received_code.h"

#include <algorithm>

#include "kernel/checker/cell_export.h"
#include "kernel/checker/type_identity.h"
#include "kernel/code/code.h"
#include "kernel/shipping/cell_needs.h"
#include "kernel/shipping/piece.h"
#include "kernel/shipping/piece_formats.h"
#include "kernel/syntax/placed_tree.h"

namespace m31::shipping {
namespace {

// Without its text, a source has blanks in lines of the same lengths, so that each offset is in the same line.
syntax::SourcePtr source_of(SourcePiece piece) {
  for (std::string_view lengths = piece.line_lengths; !lengths.empty();) {
    std::uint64_t length = 0;
    if (!data::read_varint(lengths, length) || length > code_bytes_max || piece.text.size() + length > code_bytes_max)
      return nullptr;
    piece.text.append(length, ' ');
    if (!lengths.empty()) piece.text += '\n';
  }
  return std::make_shared<const syntax::Source>(std::move(piece.name), std::move(piece.text));
}

const types::Type* decoded_type(std::string_view bytes) { return types::decode_type(bytes).value_or(nullptr); }

}  // namespace

// Each cell is checked in the same program, which gets the names of that cell in place of all others.
class ReceivedCode::Implementation {
 public:
  void add(std::string_view bytes) {
    std::optional<AnyPiece> piece = codec::decode<AnyPiece>(bytes);
    const PieceName name = syntax::hash_bytes(bytes);
    if (!piece) return;
    if (auto* const source = std::get_if<SourcePiece>(&*piece)) {
      sources_.try_emplace(name, source_of(std::move(*source)));
    } else if (const auto* const tree = std::get_if<TreePiece>(&*piece)) {
      if (const syntax::SourcePtr& lines = sources_[tree->source])
        trees_.try_emplace(name, syntax::decode_placed(tree->tree, lines).value_or(nullptr));
    } else {
      add_cell(name, std::get<CellPiece>(std::move(*piece)));
    }
  }

  // Returns false if no cell is left.
  bool compile_latest() {
    if (pending_.empty()) return false;
    Cell& cell = *pending_.back();
    const std::size_t count = pending_.size();
    for (const PieceName& name : cell.piece.earlier_cells)
      if (Cell& earlier = cells_.at(name); !earlier.is_tried) pending_.push_back(&earlier);
    if (pending_.size() > count) return true;
    pending_.pop_back();
    if (cell.is_tried) return true;
    cell.is_tried = true;
    compile(cell);
    return true;
  }

  const code::FnCode* find(std::string_view identity) const { return code_.find(identity); }

  std::size_t checked_cells = 0;

 private:
  using TreePtr = std::shared_ptr<const syntax::Tree>;
  struct Variable {
    const types::Type* type = nullptr;
    std::vector<types::Template> templates;  // Another cell with the same code overwrites the originals.
  };
  struct Cell {
    CellPiece piece;
    bool is_tried = false;
    std::map<std::string, Variable> variables;  // It has assigned these, and their types have templates.
  };

  void add_cell(const PieceName& name, CellPiece piece) {
    if (!std::ranges::all_of(piece.earlier_cells, [&](const PieceName& each) { return cells_.contains(each); })) return;
    const auto [at, is_new] = cells_.try_emplace(name, Cell{std::move(piece)});
    if (is_new) pending_.push_back(&at->second);
  }

  TreePtr tree_of(const std::optional<PieceName>& name, syntax::Kind kind) const {
    const auto found = name ? trees_.find(*name) : trees_.end();
    return found != trees_.end() && found->second && found->second->root->is(kind) ? found->second : nullptr;
  }

  void compile(Cell& cell) {
    const CellPiece& piece = cell.piece;
    const TreePtr tree = tree_of(piece.tree, syntax::Kind::program);
    const std::optional<types::Environment> environment = types::decode_environment(piece.environment);
    if (!tree || !environment || !set_modules(piece) || !set_definitions(piece, *tree)) return;
    set_variables(piece);
    program_.spaces = environment->spaces;
    ++checked_cells;
    types::Checker checker(program_.arena, program_.library, program_.session, program_.globals, program_.spaces,
                           program_.templates, program_.template_store, *environment);
    checker.load_errors();
    checker.forgotten.assign(piece.forgotten.begin(), piece.forgotten.end());
    const types::Library::UserModules& modules = program_.library.user_modules();
    for (const std::string& name : piece.new_modules)
      if (modules.contains(name)) checker.new_modules.push_back(modules.at(name));
    checker.environment_functions = &program_.environment_functions;
    types::Instance& checked = *checker.check_cell(*tree->root, tree->source);
    if (std::ranges::count(checker.diagnostics(), syntax::Severity::error, &syntax::Diagnostic::severity) == 0) {
      checker.finish(checked);
      checked.core->is_last_cell = environment->is_last;
      code_.generate(program_.code.keep(*checked.core));
      for (const std::string& name : checker.defined) {
        Variable variable{checker.vars.settled(program_.globals[name].type)};
        for (const types::Template* each : templates_in(variable.type)) variable.templates.push_back(*each);
        if (!variable.templates.empty()) cell.variables[name] = std::move(variable);
      }
    }
    program_.keep(checker);
  }

  bool set_modules(const CellPiece& piece) {
    types::Library::UserModules all;
    for (const CellPiece::Module& sent : piece.modules) {
      const TreePtr tree = tree_of(sent.tree, syntax::Kind::program);
      if (!tree || sent.name.empty()) return false;
      types::Module*& module = modules_[{sent.name, sent.tree, sent.fingerprint}];
      if (!module) module = &program_.library.add(sent.name, tree, tree->source, sent.fingerprint);
      // The types of its parameters may come from a module that is another one for this cell.
      for (const auto& [name, overloads] : module->fns)
        for (types::FnDef* each : overloads) each->resolved = false;
      for (const auto& [name, identity] : sent.type_identities)
        if (const auto type = module->types.find(name); type != module->types.end())
          types::set_identity(*type->second, identity);
      all[sent.name] = module;
    }
    program_.library.restore(std::move(all));
    return true;
  }

  bool set_definitions(const CellPiece& piece, const syntax::Tree& cell) {
    types::Module& session = program_.session;
    session = {};
    const std::vector<const syntax::Node*> own = types::definitions_in(*cell.root);
    const auto define = [&](const CellPiece::Definition& definition, syntax::Kind kind) {
      const types::DefinitionStore store{program_.fns, program_.types};
      if (const auto* const number = std::get_if<std::uint32_t>(&definition))
        return *number < own.size() && own[*number]->is(kind) &&
               types::define(session, *own[*number], cell.source, store);
      const TreePtr tree = tree_of(std::get<PieceName>(definition), kind);
      return tree && types::define(session, *tree->root, tree->source, store);
    };
    types::Module visible;
    for (const CellPiece::DeclaredType& type : piece.declared_types) {
      if (!type.structure.empty()) decoded_type(type.structure);
      if (!define(type.definition, syntax::Kind::type_decl)) return false;
      types::set_identity(program_.types.back(), type.identity);
      if (type.is_current) visible.types.merge(session.types);
      for (const std::string& name : type.constructors) visible.constructors.insert(session.constructors.extract(name));
      session = {};
    }
    session = std::move(visible);
    for (const CellPiece::Import& each : piece.imports)
      session.imports[each.name] = {each.path, each.name, {}, each.is_renamed};
    return std::ranges::all_of(piece.functions, [&](const auto& each) { return define(each, syntax::Kind::fn); });
  }

  // A variable whose type is not available is left out. If the cell does use it, its check fails.
  void set_variables(const CellPiece& piece) {
    program_.globals.clear();
    for (const CellPiece::Variable& sent : piece.variables) {
      types::Global global{
          .type = type_of(sent), .is_annotated = sent.is_annotated, .may_be_persisted = sent.may_be_persisted};
      if (!sent.narrowed.empty()) global.narrowed = decoded_type(sent.narrowed);
      if (const TreePtr cell = tree_of(sent.cell, syntax::Kind::program)) global.cell = cell->root;
      if (const TreePtr constant = tree_of(sent.constant, syntax::Kind::record)) {
        global.constant = constant->root;
        global.source = constant->source;
      }
      if (global.type) program_.globals[sent.name] = global;
    }
    program_.environment_functions.clear();
    for (const auto& [name, type] : piece.granted_functions)
      if (type) program_.environment_functions[name] = type;
  }

  const types::Type* type_of(const CellPiece::Variable& sent) {
    const auto* const earlier = std::get_if<CellPiece::EarlierVariable>(&sent.type);
    if (!earlier) return decoded_type(std::get<std::string>(sent.type));
    if (!cells_.contains(earlier->cell)) return nullptr;
    const Variable& variable = cells_.at(earlier->cell).variables[earlier->name];
    for (const types::Template& saved : variable.templates)
      *const_cast<types::Template*>(types::template_of(saved.type)) = saved;
    return variable.type;
  }

  std::map<PieceName, syntax::SourcePtr> sources_;
  std::map<PieceName, TreePtr> trees_;
  std::map<PieceName, Cell> cells_;
  std::vector<Cell*> pending_;
  std::map<std::tuple<std::string, PieceName, syntax::Fingerprint>, types::Module*> modules_;
  types::Program::Implementation program_;
  code::Code code_;
};

ReceivedCode::ReceivedCode() : implementation_(std::make_unique<Implementation>()) {}
ReceivedCode::~ReceivedCode() = default;

void ReceivedCode::add(std::string_view bundle) {
  for (const std::string& piece : pieces_in(bundle).value_or(std::vector<std::string>())) implementation_->add(piece);
}

void ReceivedCode::compile_all() {
  while (implementation_->compile_latest()) continue;
}

const code::FnCode* ReceivedCode::find(std::string_view identity) {
  for (;;) {
    const code::FnCode* const found = implementation_->find(identity);
    if (found || !implementation_->compile_latest()) return found;
  }
}

std::size_t ReceivedCode::checked_cells() const { return implementation_->checked_cells; }

}  // namespace m31::shipping
