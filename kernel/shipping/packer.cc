#include "kernel/shipping/packer.h"

#include <algorithm>
#include <ranges>

#include "kernel/checker/cell_export.h"
#include "kernel/shipping/cell_needs.h"
#include "kernel/shipping/piece_formats.h"
#include "kernel/syntax/placed_tree.h"
#include "kernel/types/reached_functions.h"

namespace m31::shipping {

class Packer::CellPacker {
 public:
  explicit CellPacker(Packer& packer) : packer_(packer), program_(packer.program_), cell_(program_.last_cell) {
    for (const syntax::Node* each : types::definitions_in(*cell_.root))
      own_definitions_.emplace(each, static_cast<std::uint32_t>(own_definitions_.size()));
  }

  void add_earlier_cell(const Piece::Ptr& earlier) {
    if (std::ranges::count(piece_.earlier_cells, earlier->fingerprint) > 0) return;
    piece_.earlier_cells.push_back(earlier->fingerprint);
    needs_.push_back(earlier);
  }

  Piece::Ptr finish(const types::Checked& checked) {
    const CellNeeds needs(program_);
    piece_.tree = tree(*cell_.root, *cell_.source);
    piece_.environment = types::encode_environment(cell_.environment);
    piece_.forgotten.assign(checked.forgotten.begin(), checked.forgotten.end());
    for (const std::string_view name : needs.names) add_name(name);
    for (const types::TypeDef* type : needs.declared_types) add_type(*type);
    for (const auto& [name, module] : needs.modules) add_module(*module);
    for (const types::UserModule& each : cell_.modules) piece_.new_modules.push_back(each.name);
    for (const auto& [name, global] : needs.variables) add_variable(name, *global);
    return Piece::make(codec::encode(AnyPiece(std::move(piece_))), std::move(needs_));
  }

 private:
  PieceName tree(const syntax::Node& node, const syntax::Source& source) {
    return needs_.emplace_back(packer_.tree_piece(node, source, program_.library.lookups.has_source_text))->fingerprint;
  }

  CellPiece::Definition definition(const syntax::Node& node, const syntax::Source& source) {
    if (const auto own = own_definitions_.find(&node); own != own_definitions_.end()) return own->second;
    return tree(node, source);
  }

  void add_name(std::string_view name) {
    const types::Module& session = program_.session;
    if (const auto found = session.fns.find(name); found != session.fns.end())
      for (const types::FnDef* each : found->second)
        piece_.functions.push_back(definition(*each->node, *each->context.source));
    if (const auto found = session.imports.find(name); found != session.imports.end())
      piece_.imports.push_back({std::string(found->second.path), std::string(name), found->second.is_renamed});
    if (const auto found = cell_.environment_functions.find(name); found != cell_.environment_functions.end())
      piece_.granted_functions.push_back({found->first, found->second});
  }

  void add_module(const types::Module& module) {
    CellPiece::Module sent{module.name, tree(*module.tree->root, *module.source), module.fingerprint};
    for (const auto& [name, type] : module.types)
      if (type->decl) sent.type_identities.push_back({std::string(name), type->decl->fingerprint});
    std::ranges::sort(sent.type_identities, {}, &CellPiece::TypeIdentity::name);
    piece_.modules.push_back(std::move(sent));
  }

  void add_type(const types::TypeDef& type) {
    CellPiece::DeclaredType sent{definition(*type.node, *type.source)};
    if (type.decl) sent.identity = type.decl->fingerprint;
    const types::Type* const named = type.decl && type.params.empty() ? types::named_of(type.decl, {}) : nullptr;
    if (named && !named->constructors.empty()) sent.structure = types::encode_type(named);
    const auto current = program_.session.types.find(type.node->text);
    sent.is_current = current != program_.session.types.end() && current->second == &type;
    for (const auto& [name, constructor] : program_.session.constructors)
      if (constructor.type == &type) sent.constructors.emplace_back(name);
    piece_.declared_types.push_back(std::move(sent));
  }

  void add_variable(std::string_view name, const types::Global& global) {
    CellPiece::Variable sent{
        .name = std::string(name), .is_annotated = global.is_annotated, .may_be_persisted = global.may_be_persisted};
    if (const auto origin = packer_.origins_.find(global.type); origin != packer_.origins_.end()) {
      add_earlier_cell(origin->second.cell);
      sent.type = CellPiece::EarlierVariable{origin->second.cell->fingerprint, origin->second.variable};
    } else {
      sent.type = types::encode_type(global.type);
    }
    if (global.narrowed) sent.narrowed = types::encode_type(global.narrowed);
    if (global.source && program_.library.lookups.assignments.contains(name)) {
      if (global.constant) sent.constant = tree(*global.constant, *global.source);
      if (global.cell) sent.cell = tree(*global.cell, *global.source);
    }
    piece_.variables.push_back(std::move(sent));
  }

  Packer& packer_;
  types::Program::Implementation& program_;
  const types::Cell& cell_;
  std::unordered_map<const syntax::Node*, std::uint32_t> own_definitions_;
  CellPiece piece_;
  std::vector<Piece::Ptr> needs_;
};

Piece::Ptr Packer::pack(const types::Checked& cell) {
  CellPacker packer(*this);
  const std::vector<const core::FnInstance*> functions = functions_reached_by(*cell.cell);
  for (const core::FnInstance* function : functions)
    if (const auto first = first_uses_.find(function->identity);
        first != first_uses_.end() && first->second.function != function)
      packer.add_earlier_cell(first->second.cell);
  Piece::Ptr piece = packer.finish(cell);
  for (const core::FnInstance* function : functions) first_uses_.emplace(function->identity, FirstUse{function, piece});
  for (const types::GlobalBinding& each : cell.defined)
    if (const auto global = program_.globals.find(each.symbol);
        global != program_.globals.end() && !templates_in(global->second.type).empty())
      origins_[global->second.type] = {piece, global->first};
  return piece;
}

Piece::Ptr Packer::source_piece(const syntax::Source& source, bool is_quoted) {
  Piece::Ptr& piece = pieces_[{&source, is_quoted}];
  if (piece) return piece;
  SourcePiece sent{source.name()};
  if (is_quoted)
    sent.text = source.text();
  else
    for (const auto line : std::views::split(source.text(), '\n')) data::write_varint(line.size(), sent.line_lengths);
  return piece = Piece::make(codec::encode(AnyPiece(std::move(sent))));
}

Piece::Ptr Packer::tree_piece(const syntax::Node& tree, const syntax::Source& source, bool is_quoted) {
  Piece::Ptr& piece = pieces_[{&tree, is_quoted}];
  if (piece) return piece;
  const Piece::Ptr lines = source_piece(source, is_quoted);
  const AnyPiece sent = TreePiece{lines->fingerprint, syntax::encode_placed(tree, is_quoted)};
  return piece = Piece::make(codec::encode(sent), {lines});
}

}  // namespace m31::shipping
