#include "runtime/sessions/durable/session_key.h"

#include <sodium/core.h>
#include <sodium/crypto_kdf.h>
#include <sodium/crypto_secretbox.h>
#include <sodium/crypto_sign_ed25519.h>
#include <sodium/randombytes.h>

#include <cstring>

#include "kernel/base/ensure.h"

namespace m31::runtime {
namespace {

constexpr std::size_t nonce_bytes = crypto_secretbox_NONCEBYTES, seal_bytes = nonce_bytes + crypto_secretbox_MACBYTES;
constexpr char derivation_context[crypto_kdf_CONTEXTBYTES + 1] = "m31 sess";
static_assert(SessionKey::secret_bytes == crypto_kdf_KEYBYTES);

unsigned char* writable(std::string& text) { return reinterpret_cast<unsigned char*>(text.data()); }
const unsigned char* readable(std::string_view text) { return reinterpret_cast<const unsigned char*>(text.data()); }

}  // namespace

std::string SessionKey::new_secret() {
  std::string secret(secret_bytes, '\0');
  randombytes_buf(secret.data(), secret.size());
  return secret;
}

SessionKey::SessionKey(std::string_view secret) : public_key_(crypto_sign_ed25519_PUBLICKEYBYTES, '\0') {
  // This chooses the fastest code for the processor.
  const int started = sodium_init();
  ENSURE(started >= 0 && secret.size() == secret_bytes, secret.size());
  std::array<unsigned char, crypto_sign_ed25519_SEEDBYTES> seed{};
  crypto_kdf_derive_from_key(sealing_key_.data(), sealing_key_.size(), 1, derivation_context, readable(secret));
  crypto_kdf_derive_from_key(seed.data(), seed.size(), 2, derivation_context, readable(secret));
  crypto_sign_ed25519_seed_keypair(writable(public_key_), signing_key_.data(), seed.data());
}

std::string SessionKey::sign(std::string_view message) const {
  std::string signature(crypto_sign_ed25519_BYTES, '\0');
  crypto_sign_ed25519_detached(writable(signature), nullptr, readable(message), message.size(), signing_key_.data());
  return signature;
}

std::string SessionKey::seal(std::string_view plain) const {
  std::string sealed(seal_bytes + plain.size(), '\0');
  randombytes_buf(sealed.data(), nonce_bytes);
  crypto_secretbox_easy(writable(sealed) + nonce_bytes, readable(plain), plain.size(), readable(sealed),
                        sealing_key_.data());
  return sealed;
}

std::optional<std::string> SessionKey::open(std::string_view sealed) const {
  if (sealed.size() < seal_bytes) return std::nullopt;
  std::string plain(sealed.size() - seal_bytes, '\0');
  if (crypto_secretbox_open_easy(writable(plain), readable(sealed) + nonce_bytes, sealed.size() - nonce_bytes,
                                 readable(sealed), sealing_key_.data()) != 0)
    return std::nullopt;
  return plain;
}

std::uint64_t SessionKey::fingerprint_of(std::string_view sealed) {
  std::uint64_t fingerprint = 0;
  std::memcpy(&fingerprint, sealed.data() + nonce_bytes, sizeof fingerprint);
  return fingerprint;
}

}  // namespace m31::runtime
