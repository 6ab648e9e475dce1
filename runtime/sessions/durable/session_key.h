// SessionKey: the secret of a durable session. A checkpoint runs with the rights of a login and may hold secrets, so
// its rows are sealed with this key, and the store only accepts an adoption that is signed with it.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace m31::runtime {

class SessionKey {
 public:
  static constexpr std::size_t secret_bytes = 32;
  static std::string new_secret();

  explicit SessionKey(std::string_view secret);  // REQUIRES: it has secret_bytes

  const std::string& public_key() const { return public_key_; }
  std::string sign(std::string_view message) const;
  // The result is a random nonce, an authenticator, and the encrypted bytes.
  std::string seal(std::string_view plain) const;
  std::optional<std::string> open(std::string_view sealed) const;
  // Returns a part of the authenticator, which differs for each sealing.
  static std::uint64_t fingerprint_of(std::string_view sealed);

 private:
  std::array<unsigned char, 32> sealing_key_{};
  std::array<unsigned char, 64> signing_key_{};
  std::string public_key_;
};

}  // namespace m31::runtime
