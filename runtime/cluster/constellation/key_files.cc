#include "runtime/cluster/constellation/key_files.h"

#include <sodium/crypto_auth_hmacsha256.h>
#include <sodium/crypto_scalarmult_curve25519.h>
#include <sodium/randombytes.h>
#include <sys/stat.h>

#include <sstream>

#include "runtime/cluster/constellation/state_files.h"

namespace m31::runtime {

namespace {

struct KeyLine {
  std::string text, name;
  std::optional<Key> key;
  bool may_log_in = false;
};

std::vector<KeyLine> read_key_lines() {
  std::vector<KeyLine> all;
  std::istringstream lines(read_state_file("keys"));
  for (std::string text; std::getline(lines, text);) {
    KeyLine& line = all.emplace_back(text + "\n");
    std::istringstream words(text);
    std::string word;
    line.may_log_in = words >> word && word == "login" && words >> word;
    line.key = parse_key(word);
    std::getline(words >> std::ws, line.name);
  }
  return all;
}

}  // namespace

Key random_key() {
  Key key;
  randombytes_buf(key.data(), key.size());
  return key;
}

Key derived_key(std::string_view secret, std::string_view purpose) {
  const std::string message = "m31 member key " + std::string(purpose);
  crypto_auth_hmacsha256_state state;
  crypto_auth_hmacsha256_init(&state, reinterpret_cast<const unsigned char*>(secret.data()), secret.size());
  crypto_auth_hmacsha256_update(&state, reinterpret_cast<const unsigned char*>(message.data()), message.size());
  Key key;
  crypto_auth_hmacsha256_final(&state, key.data());
  return key;
}

KeyPair key_pair_of(const Key& secret) {
  KeyPair keys{.secret_key = secret};
  crypto_scalarmult_curve25519_base(keys.public_key.data(), keys.secret_key.data());
  return keys;
}

std::expected<KeyPair, std::string> load_own_keys() {
  const std::string path = state_path("key");
  struct stat status {};
  if (::stat(path.c_str(), &status) != 0)  // of two processes that start together, the first counts
    if (const auto made = write_state_file("key", key_text(random_key()) + "\n", false); !made)
      return std::unexpected(made.error());
  if (status.st_mode & 077)
    return std::unexpected(path + " is accessible to other users: run `chmod 600 " + path + "`");
  std::string text;
  std::istringstream(read_state_file("key")) >> text;
  const auto secret = parse_key(text);
  if (!secret) return std::unexpected(path + " does not contain a key: remove it, and a new key will be created");
  return key_pair_of(*secret);
}

std::optional<Key> admitted_key(std::string_view name) {
  for (const KeyLine& line : read_key_lines())
    if (line.key && line.name == name) return line.key;
  return std::nullopt;
}

Roles admitted_roles(const Key& key) {
  Roles roles = 0;
  for (const KeyLine& line : read_key_lines())
    if (line.key == key) roles |= line.may_log_in ? run_role | login_role : run_role;
  return roles;
}

std::expected<void, std::string> admit_key(const Key& key, std::string_view name, bool may_log_in) {
  const Fd lock = lock_state_file("keys");
  std::string text, kept_name = printable(name);
  for (const KeyLine& line : read_key_lines()) {
    if (line.key == key && kept_name.empty()) kept_name = line.name;
    if (line.key != key) text += line.text;
  }
  return write_state_file("keys", text + (may_log_in ? "login " : "") + key_text(key) + " " + kept_name + "\n");
}

std::expected<bool, std::string> remove_admitted(std::string_view key_or_name) {
  const Fd lock = lock_state_file("keys");
  std::string text;
  bool is_found = false;
  for (const KeyLine& line : read_key_lines()) {
    const bool is_meant = line.key && (line.key == parse_key(key_or_name) || line.name == key_or_name);
    is_found |= is_meant;
    if (!is_meant) text += line.text;
  }
  if (!is_found) return false;
  if (const auto written = write_state_file("keys", text); !written) return std::unexpected(written.error());
  return true;
}

}  // namespace m31::runtime
