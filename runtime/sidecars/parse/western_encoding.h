// The encoding of old pages and XML documents. Apart from UTF-16, it is the only one whose module m31-parse loads
// before it is confined.
#pragma once

namespace m31::runtime {

inline constexpr char western_encoding[] = "windows-1252";

}  // namespace m31::runtime
