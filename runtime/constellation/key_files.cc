#include "runtime/constellation/key_files.h"

#include <fcntl.h>
#include <sodium/crypto_scalarmult_curve25519.h>
#include <sodium/randombytes.h>
#include <sys/stat.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

#include "runtime/drivers/fd.h"

namespace m31::runtime {

namespace {

std::expected<std::string, std::string> key_file_path(std::string_view name) {
  const char *state = std::getenv("XDG_STATE_HOME"), *home = std::getenv("HOME");
  const bool has_state = state && *state == '/';
  if (!has_state && !(home && *home)) return std::unexpected("there is no folder for keys: set HOME or XDG_STATE_HOME");
  const std::string parent = (has_state ? state : std::string(home) + "/.local/state") + "/m31",
                    folder = parent + "/constellation";
  std::error_code ignored;
  std::filesystem::create_directories(parent, ignored);
  if (::mkdir(folder.c_str(), 0700) != 0 && errno != EEXIST)
    return std::unexpected(folder + ": " + system_message(errno));
  return folder + "/" + std::string(name);
}

bool write_durably(const Fd& file, std::string_view text) {
  return file.is_open() && ::write(file.get(), text.data(), text.size()) == std::ssize(text) &&
         ::fsync(file.get()) == 0;
}

// Whole or not at all; of two processes that start together, the first counts.
std::expected<void, std::string> make_key_file(const std::string& path) {
  Key secret;
  randombytes_buf(secret.data(), secret.size());
  std::string temporary = path + ".XXXXXX";
  const Fd file(::mkostemp(temporary.data(), O_CLOEXEC));
  const bool is_made =
      write_durably(file, key_text(secret) + "\n") && (::link(temporary.c_str(), path.c_str()) == 0 || errno == EEXIST);
  const int error = errno;
  ::unlink(temporary.c_str());
  if (!is_made) return std::unexpected(path + ": " + system_message(error));
  return {};
}

}  // namespace

std::expected<KeyPair, std::string> load_own_keys() {
  const auto path = key_file_path("key");
  if (!path) return std::unexpected(path.error());
  struct stat status {};
  if (::stat(path->c_str(), &status) != 0)
    if (const auto made = make_key_file(*path); !made) return std::unexpected(made.error());
  if (status.st_mode & 077) return std::unexpected(*path + " is open to others: run  chmod 600 " + *path);
  std::string text;
  std::ifstream(*path) >> text;
  const auto secret = parse_key(text);
  if (!secret) return std::unexpected(*path + " holds no key: remove it, and a new one is made");
  KeyPair keys{.secret_key = *secret};
  crypto_scalarmult_curve25519_base(keys.public_key.data(), keys.secret_key.data());
  return keys;
}

bool is_admitted(const Key& key) {
  std::ifstream file(key_file_path("keys").value_or(""));
  for (std::string word, rest; file >> word; std::getline(file, rest))
    if (parse_key(word) == key) return true;
  return false;
}

std::expected<std::string, std::string> admit_key(const Key& key, std::string_view name) {
  auto path = key_file_path("keys");
  if (!path || is_admitted(key)) return path;
  const Fd file(::open(path->c_str(), O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0600));
  char last = '\n';
  const bool ends_in_line =
      file.is_open() && ::pread(file.get(), &last, 1, ::lseek(file.get(), -1, SEEK_END)) == 1 && last != '\n';
  if (!write_durably(file, (ends_in_line ? "\n" : "") + key_text(key) + " " + printable(name) + "\n"))
    return std::unexpected(*path + ": " + system_message(errno));
  return path;
}

}  // namespace m31::runtime
