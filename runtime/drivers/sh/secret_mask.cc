#include "runtime/drivers/sh/secret_mask.h"

#include <algorithm>
#include <functional>
#include <mutex>

#include "kernel/base/utf8.h"

namespace m31::runtime {
namespace {

constexpr std::size_t masked_piece_bytes_min = 8, masks_max = 256, tokens_max = 256;

struct Tokens {
  std::mutex mutex;
  std::vector<std::string> latest;
};

// It is never destroyed, because other threads may still use it while the process exits.
Tokens& tokens_of_process() {
  static auto* const tokens = new Tokens;
  return *tokens;
}

}  // namespace

void remember_token(const std::string& token) {
  auto& [mutex, latest] = tokens_of_process();
  const std::lock_guard lock(mutex);
  std::erase(latest, token);
  if (latest.size() == tokens_max) latest.erase(latest.begin());
  if (!token.empty()) latest.push_back(token);
}

std::vector<std::string> remembered_tokens() {
  auto& [mutex, latest] = tokens_of_process();
  const std::lock_guard lock(mutex);
  return latest;
}

// A shell that traces its commands escapes quotes and line ends, so the longer pieces between them are masked too.
SecretMask::SecretMask(const ProgramOptions& options) {
  for (const auto& [variable, label] : options.secret_labels) {
    const std::string whole = options.variables.at(variable).value_or("");
    const std::string_view value = words::trim(whole);
    const std::string mask = "<secret " + label + ">";
    if (!value.empty()) masks_.emplace_back(value, mask);
    for (std::size_t begin = 0, end = 0; begin < value.size() && masks_.size() < masks_max; begin = end + 1) {
      end = std::min(value.find_first_of("\r\n\t'\"\\", begin), value.size());
      if (end - begin >= masked_piece_bytes_min && end - begin < value.size())
        masks_.emplace_back(value.substr(begin, end - begin), mask);
    }
  }
  for (std::string& token : remembered_tokens()) masks_.emplace_back(std::move(token), "<secret token>");
  std::ranges::stable_sort(masks_, std::greater(), [](const auto& each) { return each.first.size(); });
}

std::size_t SecretMask::write(std::string_view text, std::string& to, bool is_last) const {
  for (std::string_view rest = text; !rest.empty();) {
    const auto found = std::ranges::find_if(masks_, [&](const auto& each) {
      return each.first[0] == rest[0] && (rest.starts_with(each.first) || (!is_last && each.first.starts_with(rest)));
    });
    if (found != masks_.end() && found->first.size() > rest.size()) return text.size() - rest.size();
    to += found == masks_.end() ? rest.substr(0, 1) : std::string_view(found->second);
    rest.remove_prefix(found == masks_.end() ? 1 : found->first.size());
  }
  return text.size();
}

void SecretMask::add(std::string_view text, std::string& to, bool is_last) {
  if (masks_.empty()) return void(to += text);
  held_ += text;
  held_.erase(0, write(held_, to, is_last));
}

std::string SecretMask::masked(std::string_view whole) const {
  if (masks_.empty()) return std::string(whole);
  std::string text;
  write(whole, text, true);
  return text;
}

}  // namespace m31::runtime
