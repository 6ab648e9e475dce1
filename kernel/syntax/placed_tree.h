// The compact form of a syntax tree (fingerprint.h), with the position of each node in its source.
#pragma once

#include "kernel/syntax/fingerprint.h"

namespace m31::syntax {

std::string encode_placed(const Node& node, bool keeps_docs);
// Returns a message if the bytes are malformed, or if a position is not in `source`.
std::expected<std::shared_ptr<const Tree>, std::string> decode_placed(std::string_view bytes, SourcePtr source);

}  // namespace m31::syntax
