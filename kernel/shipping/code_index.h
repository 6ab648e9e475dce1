// CodeIndex: the cell that another node needs for each compiled function of a session.
#pragma once

#include <unordered_map>

#include "kernel/shipping/piece.h"

namespace m31::code {
struct FnCode;
}

namespace m31::shipping {

struct PackedCell {
  static PackedCell of(Piece::Ptr piece, const code::FnCode& code);

  Piece::Ptr piece;
  std::vector<std::string> identities;  // These are all functions that the cell reaches.
};

class CodeIndex {
 public:
  void add(PackedCell cell);
  // Returns what a receiver that has `sent` lacks for these functions.
  std::string bundle_for(std::span<const std::string> identities, SentPieces& sent) const;

 private:
  std::unordered_map<std::string, Piece::Ptr> cells_;
};

}  // namespace m31::shipping
