// SecretMask: replaces the values of a program's secrets in what it writes, however that text is divided into parts.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/drivers/program_options.h"

namespace m31::runtime {

// Records a token of `net.serve`, which every SecretMask of this process then replaces too. Any thread may call these.
void remember_token(const std::string& token);
std::vector<std::string> remembered_tokens();

class SecretMask {
 public:
  SecretMask() = default;
  explicit SecretMask(const ProgramOptions& options);

  bool is_empty() const { return masks_.empty(); }
  // Appends to `to`. An end that may be the beginning of a secret waits for the next call, unless `is_last` is set.
  void add(std::string_view text, std::string& to, bool is_last = false);
  std::string masked(std::string_view whole) const;
  std::string held() const { return masked(held_); }

 private:
  std::size_t write(std::string_view text, std::string& to, bool is_last) const;  // Returns the bytes that it has used.

  std::vector<std::pair<std::string, std::string>> masks_;  // Each value has its replacement. The longest comes first.
  std::string held_;
};

}  // namespace m31::runtime
