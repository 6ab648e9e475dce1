#include "runtime/drivers/objects/s3_checksum.h"

#include <md5.h>

#include <array>
#include <cstdint>

#include "kernel/data/markup.h"

namespace m31::runtime {

std::string content_md5(std::string_view body) {
  MD5_CTX state;
  std::array<std::uint8_t, MD5_DIGEST_LENGTH> digest{};
  MD5Init(&state);
  MD5Update(&state, reinterpret_cast<const std::uint8_t*>(body.data()), body.size());
  MD5Final(digest.data(), &state);
  return data::base64({reinterpret_cast<const char*>(digest.data()), digest.size()});
}

}  // namespace m31::runtime
