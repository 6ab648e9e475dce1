// The checksum of an upload. Unlike the x-amz-checksum headers, Content-MD5 is known to other providers too, and an
// agent can add it to a request that the shell has signed. It only detects damage, and is not used for security.
#pragma once

#include <string>
#include <string_view>

namespace m31::runtime {

std::string content_md5(std::string_view body);  // Returns the digest of RFC 1321 in base64.

}  // namespace m31::runtime
