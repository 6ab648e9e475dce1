#include "jupyter/token_files.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdlib>

#include "runtime/base/io/fd.h"
#include "runtime/drivers/publish/token_form.h"
#include "runtime/drivers/sh/secret_mask.h"

namespace m31::jupyter {
namespace {

using runtime::publish::token_digits;
using runtime::publish::token_prefix;

constexpr std::size_t token_files_max = 256;
constexpr std::string_view hidden_token = "(a token)";

}  // namespace

TokenFiles::~TokenFiles() {
  for (const auto& [token, path] : paths_) ::unlink(path.c_str());
}

std::string TokenFiles::replacement_of(const std::string& token) {
  if (!paths_.contains(token)) {
    if (token.size() != token_prefix.size() + token_digits || paths_.size() == token_files_max)
      return std::string(hidden_token);
    std::string path = folder_ / "m31-token-XXXXXX";
    const runtime::Fd file(::mkostemp(path.data(), O_CLOEXEC));
    if (!file.is_open() || !runtime::write_all(file.get(), token + "\n"))
      return "(a token that could not be saved in " + folder_.string() + ")";
    paths_[token] = std::move(path);
  }
  return "$(cat " + paths_[token] + ")";
}

void TokenFiles::replace_tokens(Json& content) {
  if (content.is_structured())
    for (Json& part : content) replace_tokens(part);
  if (!content.is_string()) return;
  auto& text = content.get_ref<std::string&>();
  // A token that the program has chosen has no form by which it could be recognised.
  for (const std::string& token : runtime::remembered_tokens())
    for (std::size_t at = 0; !token.starts_with(token_prefix) && (at = text.find(token, at)) != std::string::npos;
         at += hidden_token.size())
      text.replace(at, token.size(), hidden_token);
  for (std::size_t at = 0; (at = text.find(token_prefix, at)) != std::string::npos; ++at) {
    const std::size_t first = at + token_prefix.size();
    const std::size_t end =
        std::min({text.find_first_not_of("0123456789abcdef", first), text.size(), first + token_digits});
    // A table may have cut off the end of a token, which could then be guessed.
    if (end - first >= token_digits / 2) text.replace(at, end - at, replacement_of(text.substr(at, end - at)));
  }
}

}  // namespace m31::jupyter
