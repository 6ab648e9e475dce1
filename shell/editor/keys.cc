#include "shell/editor/keys.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

namespace m31::shell {

namespace {

using Sequence = std::pair<std::string_view, std::string_view>;
// By the final byte of a CSI or SS3 sequence, or by the number before its `~`.
constexpr Sequence sequences[] = {{"A", "up"},  {"B", "down"},      {"C", "right"},    {"D", "left"},   {"H", "home"},
                                  {"F", "end"}, {"Z", "shift-tab"}, {"1", "home"},     {"2", "insert"}, {"3", "delete"},
                                  {"4", "end"}, {"5", "pageup"},    {"6", "pagedown"}, {"7", "home"},   {"8", "end"},
                                  {"P", "f1"},  {"Q", "f2"},        {"R", "f3"},       {"S", "f4"},     {"11", "f1"},
                                  {"12", "f2"}, {"13", "f3"},       {"14", "f4"},      {"15", "f5"},    {"17", "f6"},
                                  {"18", "f7"}, {"19", "f8"},       {"20", "f9"},      {"21", "f10"},   {"23", "f11"},
                                  {"24", "f12"}};
constexpr std::size_t unfinished = std::string_view::npos, reply_bytes_max = 4096;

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

// Returns the length of the escape sequence that `bytes` begin with, 0 if they begin with a key with Alt, or
// `unfinished`. REQUIRES: ESC and at least one more byte.
std::size_t sequence_bytes(std::string_view bytes) {
  const char kind = bytes[1];
  if (kind == ']' || kind == 'P') {  // a late reply to a program that asked for a colour or the terminal's version
    if (bytes.size() > reply_bytes_max || (bytes.size() > 2 && !std::string_view("0123456789>!").contains(bytes[2])))
      return 0;
    const std::size_t end = bytes.find_first_of("\a\x1b\r\x03", 2);
    if (end == unfinished || bytes.substr(end) == "\x1b") return unfinished;
    return bytes[end] == '\a' ? end + 1 : bytes.substr(end).starts_with("\x1b\\") ? end + 2 : 0;
  }
  if (kind != '[' && kind != 'O') return 0;
  if (bytes.starts_with("\x1b[M")) return bytes.size() < 6 ? unfinished : 6;  // a mouse click
  std::size_t last = bytes.find_first_not_of("0123456789;:<=>?", bytes.starts_with("\x1b[[") ? 3 : 2);
  if (last == unfinished) return unfinished;
  // rxvt ends its keys with Shift in `$`, which in the standard is an intermediate byte.
  if (bytes[last] == '$' && bytes.find_first_not_of("0123456789", 2) == last) return last + 1;
  if (kind == '[') last = bytes.find_first_not_of(" !\"#$%&'()*+,-./", last);
  if (last == unfinished) return unfinished;
  // A key that interrupts a sequence, such as Ctrl-C, is not a part of it.
  return bytes[last] >= '@' && bytes[last] <= '~' ? last + 1 : last > 2 ? last : 0;
}

// `sequence` is without its ESC.
Key key_of_sequence(const std::string& sequence) {
  const auto named = [](std::string name) { return Key{Key::Kind::named, std::move(name)}; };
  const std::string body = sequence.substr(1);
  const char last = sequence.back();
  if (sequence == "OM") return named("enter");  // the keypad in its application mode
  if (sequence[0] == 'O' && body.size() == 1 && last >= 'j' && last <= 'y') return {Key::Kind::text, {char(last - 64)}};
  if (sequence.starts_with("[[") && last >= 'A' && last <= 'E') return named({'f', char(last - 'A' + '1')});  // Linux
  if ((sequence[0] != '[' && sequence[0] != 'O') || body.starts_with('M') || body.starts_with('['))
    return named("unknown");
  // rxvt has small letters for arrows with Shift or Ctrl, and other final bytes than `~` for the keys with a number.
  const bool is_rxvt_arrow = body.size() == 1 && last >= 'a' && last <= 'd';
  const std::string code = std::string_view("~$^@").contains(last) ? body.substr(0, body.find_first_of(";~$^@"))
                                                                   : std::string(1, char(last - 32 * is_rxvt_arrow));
  const auto* known = std::ranges::find(sequences, code, &Sequence::first);
  if (known == std::end(sequences)) return named("unknown");
  const auto modifiers = body.contains(';') ? std::strtoul(&body[body.find(';') + 1], nullptr, 10) - 1 : 0;
  const bool has_ctrl = (modifiers & 4) || last == '^' || last == '@' || (is_rxvt_arrow && sequence[0] == 'O');
  return named(std::string(modifiers & 2 ? "alt-" : "") + (has_ctrl ? "ctrl-" : "") + std::string(known->second));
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

std::optional<Key> KeyDecoder::take_sequence(std::size_t bytes) {
  const std::string sequence = take(bytes).substr(1);
  is_in_paste_ = sequence == "[200~";
  if (is_in_paste_) return next_paste(false);
  if (expected_positions_ == 0 || !sequence.starts_with('[') || !sequence.ends_with('R') || !sequence.contains(';'))
    return key_of_sequence(sequence);
  --expected_positions_;
  return Key{Key::Kind::position, sequence.substr(1, sequence.size() - 2)};
}

std::optional<Key> KeyDecoder::next(bool has_rested) {
  if (is_in_paste_) return next_paste(has_rested);
  if (pending_.empty() || (pending_ == "\x1b" && !has_rested)) return std::nullopt;
  const bool has_alt = pending_[0] == '\x1b' && pending_.size() > 1 && pending_[1] != '\x1b';
  if (const std::size_t bytes = has_alt ? sequence_bytes(pending_) : 0; bytes == unfinished) {
    if (!has_rested) return std::nullopt;
    if (pending_[1] == '[' && pending_.size() > 2) return take_sequence(pending_.size());
  } else if (bytes > 0) {
    return take_sequence(bytes);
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
