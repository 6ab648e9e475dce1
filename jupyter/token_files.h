// TokenFiles: keeps the tokens of `net.serve` out of a notebook, which is saved and shared with its outputs. Each one
// goes into a file that only the user can read, and the output names that file. The files end with the kernel.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <utility>

#include "jupyter/wire.h"

namespace m31::jupyter {

class TokenFiles {
 public:
  explicit TokenFiles(std::filesystem::path folder) : folder_(std::move(folder)) {}
  TokenFiles(const TokenFiles&) = delete;
  ~TokenFiles();

  void replace_tokens(Json& content);

 private:
  std::string replacement_of(const std::string& token);

  const std::filesystem::path folder_;
  std::map<std::string, std::string> paths_;  // by token
};

}  // namespace m31::jupyter
