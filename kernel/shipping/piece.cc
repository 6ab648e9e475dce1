#include "kernel/shipping/piece.h"

#include "kernel/data/compression.h"
#include "kernel/data/varint.h"

namespace m31::shipping {
namespace {

constexpr char plain_bundle = 'p', compressed_bundle = 'z';
// Compressing a shorter bundle would save no packet.
constexpr std::size_t compressed_bytes_min = 1024;

}  // namespace

Piece::Ptr Piece::make(std::string bytes, std::vector<Ptr> needs) {
  const syntax::Fingerprint fingerprint = syntax::hash_bytes(bytes);
  return std::make_shared<const Piece>(Piece{fingerprint, std::move(bytes), std::move(needs)});
}

std::string bundle_of(std::span<const Piece::Ptr> pieces, SentPieces& sent) {
  std::string bytes;
  std::vector<std::pair<const Piece*, std::size_t>> path;
  const auto enter = [&](const Piece& piece) {
    if (sent.insert(piece.fingerprint).second) path.emplace_back(&piece, 0);
  };
  for (const Piece::Ptr& wanted : pieces)
    for (enter(*wanted); !path.empty();) {
      auto& [piece, next_need] = path.back();
      if (next_need < piece->needs.size()) {
        enter(*piece->needs[next_need++]);
        continue;
      }
      data::write_sized(piece->bytes, bytes);
      path.pop_back();
    }
  if (bytes.empty()) return {};
  return bytes.size() < compressed_bytes_min ? plain_bundle + bytes : compressed_bundle + data::compress(bytes);
}

std::optional<std::vector<std::string>> pieces_in(std::string_view bundle) {
  std::vector<std::string> pieces;
  if (bundle.empty()) return pieces;
  std::optional<std::string> bytes;
  if (bundle[0] == plain_bundle) bytes = bundle.substr(1);
  if (bundle[0] == compressed_bundle) bytes = data::decompress(bundle.substr(1), code_bytes_max);
  if (!bytes) return std::nullopt;
  for (std::string_view rest = *bytes, piece; !rest.empty(); pieces.emplace_back(piece))
    if (!data::read_sized(rest, piece) || piece.empty()) return std::nullopt;
  return pieces;
}

}  // namespace m31::shipping
