#include "shell/editor/keys.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace m31::shell {

namespace {

using Sequence = std::pair<std::string_view, std::string_view>;
// By the final byte of a CSI or SS3 sequence, or by the number before its `~`.
constexpr Sequence sequences[] = {{"A", "up"},     {"B", "down"},      {"C", "right"}, {"D", "left"},   {"H", "home"},
                                  {"F", "end"},    {"Z", "shift-tab"}, {"1", "home"},  {"3", "delete"}, {"4", "end"},
                                  {"5", "pageup"}, {"6", "pagedown"},  {"7", "home"},  {"8", "end"},    {"P", "f1"},
                                  {"Q", "f2"},     {"R", "f3"},        {"S", "f4"}};

std::string control_name(char byte) {
  switch (byte) {
    case '\r':
    case '\n':
      return "enter";  // what was typed ahead has come as the second
    case '\t':
      return "tab";
    case '\b':
    case 0x7f:
      return "backspace";
    case 0x1b:
      return "escape";
    case 0:
      return "ctrl-space";
    default:
      return std::string("ctrl-") + static_cast<char>(byte + (byte <= 26 ? 'a' - 1 : '@'));
  }
}

std::string sequence_name(const std::string& body) {
  const std::string code =
      body.ends_with('~') ? body.substr(0, body.find_first_of(";~")) : body.substr(body.size() - 1);
  const auto* known = std::ranges::find(sequences, code, &Sequence::first);
  if (known == std::end(sequences)) return "unknown";
  const auto modifiers = body.contains(';') ? std::strtoul(&body[body.find(';') + 1], nullptr, 10) - 1 : 0;
  return std::string(modifiers & 2 ? "alt-" : "") + (modifiers & 4 ? "ctrl-" : "") + std::string(known->second);
}

}  // namespace

bool is_key_name(std::string_view name) {
  if (name.starts_with("alt-")) name.remove_prefix(4);
  for (char byte = 0; byte < ' '; ++byte)
    if (name == control_name(byte)) return true;
  if (name.size() == 1) return true;
  if (name.starts_with("ctrl-")) name.remove_prefix(5);
  return std::ranges::count(sequences, name, &Sequence::second) > 0;
}

std::string KeyDecoder::take(std::size_t bytes) {
  std::string taken = pending_.substr(0, bytes);
  pending_.erase(0, bytes);
  return taken;
}

std::optional<Key> KeyDecoder::next_paste(bool has_rested) {
  constexpr std::string_view mark = "\x1b[201~";
  const std::size_t end = pending_.find(mark, searched_);
  if (end == std::string::npos && !has_rested) {
    is_too_long_ |= pending_.size() > paste_bytes_max;
    searched_ = pending_.size() - std::min(pending_.size(), mark.size());
    if (is_too_long_) pending_.erase(0, std::exchange(searched_, 0));
    return std::nullopt;
  }
  const std::string pasted = take(end);
  take(mark.size());
  is_in_paste_ = false;
  searched_ = 0;
  if (std::exchange(is_too_long_, false)) return Key{Key::Kind::named, "long-paste"};
  Key key{Key::Kind::paste};
  for (std::size_t i = 0; i < pasted.size(); ++i)
    if (pasted[i] != '\r' || pasted[i + 1] != '\n') key.text += pasted[i] == '\r' ? '\n' : pasted[i];
  return key;
}

std::optional<Key> KeyDecoder::next(bool has_rested) {
  if (is_in_paste_) return next_paste(has_rested);
  if (pending_.empty() || (pending_ == "\x1b" && !has_rested)) return std::nullopt;
  const bool has_alt = pending_[0] == '\x1b' && pending_.size() > 1 && pending_[1] != '\x1b';
  if (has_alt && (pending_[1] == '[' || pending_[1] == 'O')) {
    const std::size_t last = pending_.find_first_not_of("0123456789;:<=>?", 2);
    if (last != std::string::npos) {
      const std::string body = take(last + 1).substr(2);
      is_in_paste_ = body == "200~";
      return is_in_paste_ ? next_paste(false) : Key{Key::Kind::named, sequence_name(body)};
    }
    if (!has_rested) return std::nullopt;
  }
  const auto lead = static_cast<unsigned char>(pending_[has_alt]);
  const std::size_t whole = has_alt + (lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : lead >= 0xc0 ? 2 : 1);
  std::size_t end = has_alt + 1;
  while (end < whole && (pending_[end] & 0xc0) == 0x80) ++end;
  if (end < whole && end == pending_.size() && !has_rested) return std::nullopt;
  const std::string text = take(end).substr(has_alt);
  const bool is_control = lead < ' ' || lead == 0x7f;
  return Key{has_alt || is_control ? Key::Kind::named : Key::Kind::text,
             (has_alt ? "alt-" : "") + (is_control ? control_name(text[0]) : text)};
}

}  // namespace m31::shell
