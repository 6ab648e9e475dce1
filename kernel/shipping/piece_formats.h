// The contents of pieces. Their bytes are those of kernel/data/codec.h, and only the same build reads them.
#pragma once

#include "kernel/checker/program.h"
#include "kernel/data/codec.h"

template <>
struct m31::codec::Format<m31::syntax::Fingerprint> {
  static void write(const syntax::Fingerprint& value, std::string& to) {
    codec::write(value.high, to);
    codec::write(value.low, to);
  }
  static bool read(std::string_view& bytes, syntax::Fingerprint& value) {
    return codec::read(bytes, value.high) && codec::read(bytes, value.low);
  }
};

namespace m31::shipping {

using PieceName = syntax::Fingerprint;

struct SourcePiece {
  std::string name;
  std::string text;          // It is empty unless the program quotes it.
  std::string line_lengths;  // Otherwise, this has a varint for each line.
  auto fields() { return std::tie(name, text, line_lengths); }
};

struct TreePiece {
  PieceName source;
  std::string tree;
  auto fields() { return std::tie(source, tree); }
};

struct CellPiece {
  // This is a tree, or the position of a definition among those of the cell itself.
  using Definition = std::variant<PieceName, std::uint32_t>;
  struct DeclaredType {
    Definition definition;
    syntax::Fingerprint identity;
    // A type that was replaced keeps its fields, whatever the names in its declaration mean now.
    std::string structure;
    bool is_current = false;
    std::vector<std::string> constructors;  // These are the ones that no later type has taken over.
    auto fields() { return std::tie(definition, identity, structure, is_current, constructors); }
  };
  struct TypeIdentity {
    std::string name;
    syntax::Fingerprint identity;
    auto fields() { return std::tie(name, identity); }
  };
  struct Module {
    std::string name;
    PieceName tree;
    syntax::Fingerprint fingerprint;
    std::vector<TypeIdentity> type_identities;
    auto fields() { return std::tie(name, tree, fingerprint, type_identities); }
  };
  struct Import {
    std::string path, name;
    bool is_renamed = false;
    auto fields() { return std::tie(path, name, is_renamed); }
  };
  struct EarlierVariable {
    PieceName cell;
    std::string name;
    auto fields() { return std::tie(cell, name); }
  };
  struct Variable {
    std::string name;
    std::variant<std::string, EarlierVariable> type;  // It is encoded, or is that of a variable after an earlier cell.
    bool is_annotated = false, may_be_persisted = false;
    std::optional<PieceName> constant, cell;  // See types::Global.
    std::string narrowed;                     // It is encoded, or empty.
    auto fields() { return std::tie(name, type, is_annotated, may_be_persisted, constant, cell, narrowed); }
  };
  struct Function {
    std::string name;
    const types::Type* type = nullptr;
    auto fields() { return std::tie(name, type); }
  };

  PieceName tree;
  std::string environment;  // See kernel/checker/cell_export.h.
  std::vector<PieceName> earlier_cells;
  std::vector<Definition> functions;
  std::vector<DeclaredType> declared_types;
  std::vector<Module> modules;
  std::vector<std::string> new_modules;  // The cell has loaded these, and their check is a part of its own.
  std::vector<Import> imports;
  std::vector<Variable> variables;
  std::vector<Function> granted_functions;
  std::vector<std::string> forgotten;
  auto fields() {
    return std::tie(tree, environment, earlier_cells, functions, declared_types, modules, new_modules, imports,
                    variables, granted_functions, forgotten);
  }
};

using AnyPiece = std::variant<SourcePiece, TreePiece, CellPiece>;

}  // namespace m31::shipping
