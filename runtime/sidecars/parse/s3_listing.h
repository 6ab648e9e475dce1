// Reads one page of the answer to S3's ListObjectsV2.
#pragma once

#include <string_view>

#include "runtime/sidecars/parse/payload.h"

namespace m31::runtime {

// The first item is the token for the next page, which is empty on the last. The key, the size and the ETag of each
// object follow. A common prefix is given like an object, but without the last two.
ParseResult read_s3_listing(std::string_view xml, Payload& items);

}  // namespace m31::runtime
