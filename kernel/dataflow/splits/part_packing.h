// Makes the partial results of a flow small, for the flows whose point is to keep bytes off the network. A function
// that unpacks returns nothing if the bytes are malformed, or would grow beyond a limit.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace m31::dataflow {

// It takes a result of data::compress.
std::optional<std::string> decompress_part(std::string_view bytes);

// These take and return the bytes of counted_texts.h. Sorted words share their beginnings, and words and counts
// compress better apart, so a table of English words ends up a third smaller than with compression alone.
std::string sort_counts(std::string_view counts);
std::optional<std::string> restore_counts(std::string_view sorted);
// These two also compress and decompress.
std::string pack_counts(std::string_view counts);
std::optional<std::string> unpack_counts(std::string_view packed);

}  // namespace m31::dataflow
