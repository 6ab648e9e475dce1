// Keymap: which key does what. It begins as actions.def says.
#pragma once

#include <array>
#include <expected>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace m31::shell {

enum class Action {
#define ACTION(name, keys, meaning) name,
#include "shell/editor/actions.def"
#undef ACTION
};

class Keymap {
 public:
  Keymap();
  std::optional<Action> find(const std::string& key) const;
  std::expected<void, std::string> bind(const std::string& key, const std::string& action);
  std::vector<std::array<std::string, 3>> rows() const;  // keys, action, meaning

  bool is_vi = false;

 private:
  std::map<std::string, Action> bound_;
};

}  // namespace m31::shell
