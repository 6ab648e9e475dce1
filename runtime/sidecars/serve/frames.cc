#include "runtime/sidecars/serve/frames.h"

#include <sodium/crypto_hash_sha256.h>

#include "kernel/data/json_schema.h"

namespace m31::runtime::publish {

Response problem(std::uint64_t id, std::uint32_t status, std::string_view title, std::string_view detail) {
  const std::string text = data::json_object(
      {{"status", std::to_string(status)}, {"title", data::json_string(title)}, {"detail", data::json_string(detail)}});
  return {id, status, {{"Content-Type", "application/problem+json"}}, text + "\n"};
}

std::string token_hash(std::string_view token) {
  std::string hash(crypto_hash_sha256_BYTES, '\0');
  crypto_hash_sha256(reinterpret_cast<unsigned char*>(hash.data()),
                     reinterpret_cast<const unsigned char*>(token.data()), token.size());
  return hash;
}

}  // namespace m31::runtime::publish
