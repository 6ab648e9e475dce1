#include "shell/editor/keymap.h"

#include <algorithm>
#include <ranges>

#include "shell/editor/keys.h"

namespace m31::shell {

namespace {

struct ActionRow {
  Action action;
  std::string_view name, keys, meaning;
};
constexpr ActionRow actions[] = {
#define ACTION(name, keys, meaning) {Action::name, #name, keys, meaning},
#include "shell/editor/actions.def"
#undef ACTION
};

}  // namespace

Keymap::Keymap() {
  for (const ActionRow& row : actions)
    for (const auto key : std::views::split(row.keys, ' ')) bound_[{key.begin(), key.end()}] = row.action;
}

std::optional<Action> Keymap::find(const std::string& key) const {
  const auto found = bound_.find(key);
  return found == bound_.end() ? std::nullopt : std::optional(found->second);
}

std::expected<void, std::string> Keymap::bind(const std::string& key, const std::string& action) {
  if (!bound_.contains(key) && !is_key_name(key.substr(key.starts_with("vi-")       ? 3
                                                       : key.starts_with("ctrl-x,") ? 7
                                                                                    : 0)))
    return std::unexpected("`" + key + "` is not a known key: write keys like ctrl-t, alt-x, f2 or vi-x");
  const auto* row = std::ranges::find(actions, action, &ActionRow::name);
  if (row == std::end(actions))
    return std::unexpected("`" + action + "` is not a known action: `:keys` lists the actions");
  bound_[key] = row->action;
  return {};
}

std::vector<std::array<std::string, 3>> Keymap::rows() const {
  std::vector<std::array<std::string, 3>> all;
  for (const ActionRow& row : actions) {
    std::string keys;
    for (const auto& [key, action] : bound_)
      if (action == row.action && (is_vi || !key.starts_with("vi-"))) keys += (keys.empty() ? "" : " ") + key;
    if (is_vi || row.action <= Action::nothing) all.push_back({keys, std::string(row.name), std::string(row.meaning)});
  }
  return all;
}

}  // namespace m31::shell
