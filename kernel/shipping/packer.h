// Packer: makes the pieces of the cells of one Program. It is used on the thread that checks them.
#pragma once

#include <map>
#include <unordered_map>

#include "kernel/checker/program.h"
#include "kernel/shipping/piece.h"

namespace m31::shipping {

class Packer {
 public:
  explicit Packer(types::Program& program) : program_(program.implementation()) {}

  // REQUIRES: this is called for each cell that is accepted, before the program is used for anything else.
  Piece::Ptr pack(const types::Checked& cell);

 private:
  class CellPacker;
  struct Origin {
    Piece::Ptr cell;
    std::string variable;
  };
  struct FirstUse {
    const core::FnInstance* function = nullptr;
    Piece::Ptr cell;
  };

  Piece::Ptr source_piece(const syntax::Source& source, bool is_quoted);
  Piece::Ptr tree_piece(const syntax::Node& tree, const syntax::Source& source, bool is_quoted);

  types::Program::Implementation& program_;
  std::map<std::pair<const void*, bool>, Piece::Ptr> pieces_;  // The program keeps all sources and trees.
  std::unordered_map<const types::Type*, Origin> origins_;     // These are the types that have templates.
  std::unordered_map<std::string_view, FirstUse> first_uses_;  // The keys are identities.
};

}  // namespace m31::shipping
