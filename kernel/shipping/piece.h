// Pieces of code, and the bundles in which they travel (README.md). Pieces are immutable, and any thread may use them.
//
//   bundle = 'p' pieces | 'z' zstd(pieces) | nothing       Each piece is sized, and follows those that it needs.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "kernel/syntax/fingerprint.h"

namespace m31::shipping {

// No message to an agent is as large as this.
inline constexpr std::size_t code_bytes_max = std::size_t{320} << 20;

struct Piece {
  using Ptr = std::shared_ptr<const Piece>;
  static Ptr make(std::string bytes, std::vector<Ptr> needs = {});

  syntax::Fingerprint fingerprint;
  std::string bytes;
  std::vector<Ptr> needs;
};

using SentPieces = std::set<syntax::Fingerprint>;

// Returns those of the pieces, and of all that they need, which are not in `sent`, and adds them to it.
std::string bundle_of(std::span<const Piece::Ptr> pieces, SentPieces& sent);
// Returns nothing if the bundle is malformed.
std::optional<std::vector<std::string>> pieces_in(std::string_view bundle);

}  // namespace m31::shipping
