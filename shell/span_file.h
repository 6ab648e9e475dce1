// The file of `m31sh --spans`. The session writes it with its own library, in a last cell that the user does not see.
#pragma once

#include <expected>
#include <string>

#include "runtime/session.h"

namespace m31::shell {

class SpanFile {
 public:
  // It fails now, and not after a long run, if the file cannot be written.
  static std::expected<SpanFile, std::string> at(const std::string& path);
  // Reports errors and warnings on standard error, and returns whether the file was written.
  bool write(runtime::Session& session) const;

 private:
  std::string path_;  // It is absolute, because the program may change the directory.
};

}  // namespace m31::shell
