#include "runtime/wire/address.h"

#include <algorithm>
#include <cctype>
#include <charconv>

namespace m31::runtime {

namespace {

constexpr std::size_t agent_name_bytes_max = 64, host_bytes_max = 255, printable_bytes_max = 300;

bool is_word_with(std::string_view text, std::string_view marks) {
  const auto fits = [&](unsigned char c) {
    return (c < 0x80 && std::isalnum(c)) || marks.contains(static_cast<char>(c));
  };
  return !text.empty() && text[0] != '-' && std::ranges::all_of(text, fits);
}

template <class Number>
bool parse_whole(std::string_view digits, Number& number, int base) {
  const auto [end, error] = std::from_chars(digits.begin(), digits.end(), number, base);
  return error == std::errc() && end == digits.end();
}

std::expected<Address, std::string> parse_address(std::string_view text) {
  const std::string quoted = "`" + printable(text) + "`";
  const auto skip = [&](std::string_view prefix) {
    const bool has_it = text.starts_with(prefix);
    if (has_it) text.remove_prefix(prefix.size());
    return has_it;
  };
  if (text == "local") return Address{};
  if (is_agent_name(text)) return Address{Address::Kind::member, std::string(text)};
  if (skip("local:")) {
    if (is_agent_name(text)) return Address{.host = std::string(text)};
  } else if (skip("ssh:")) {
    if (is_word_with(text, ".-_@:/[]%")) return Address{Address::Kind::ssh, std::string(text)};
  } else if (skip("m31://")) {
    const std::size_t slash = text.find('/');
    const auto key = slash == text.npos ? std::nullopt : parse_key(text.substr(slash + 1));
    if (std::ranges::count(text, '/') == 2)
      return std::unexpected("that is an invitation: first run  m31d join INVITATION");
    if (!key) return std::unexpected(quoted + " does not end in the agent's key: `m31d key` prints it there");
    if (auto address = parse_host_and_port(text.substr(0, slash))) {
      address->key = *key;
      return *address;
    }
  }
  return std::unexpected(quoted +
                         " is no address of an agent: write ssh:HOST, local, or m31://HOST:PORT/KEY as m31d prints it");
}

}  // namespace

std::string key_text(const Key& key) {
  constexpr std::string_view digits = "0123456789abcdef";
  std::string text;
  for (const std::uint8_t byte : key) text += {digits[byte >> 4], digits[byte & 15]};
  return text;
}

std::optional<Key> parse_key(std::string_view text) {
  Key key;
  if (text.size() != 2 * key.size()) return std::nullopt;
  for (std::size_t i = 0; i < key.size(); ++i)
    if (!parse_whole(text.substr(2 * i, 2), key[i], 16)) return std::nullopt;
  return key;
}

std::string Address::text() const {
  switch (kind) {
    case Kind::local:
      return host.empty() ? "local" : "local:" + host;
    case Kind::ssh:
      return "ssh:" + host;
    case Kind::curve:
      return "m31://" + host_and_port();
    case Kind::member:
      return host;
    case Kind::relay:
      return "via " + host;
  }
  return {};
}

std::expected<std::vector<Address>, std::string> parse_addresses(std::string_view list) {
  std::vector<Address> all;
  for (std::size_t from = 0; from <= list.size();) {
    const std::size_t comma = std::min(list.find(',', from), list.size());
    auto address = parse_address(list.substr(from, comma - from));
    if (!address) return std::unexpected(address.error());
    all.push_back(std::move(*address));
    from = comma + 1;
  }
  return all;
}

std::optional<Address> parse_host_and_port(std::string_view text, std::uint16_t port) {
  Address address{.kind = Address::Kind::curve, .port = port};
  if (const std::size_t colon = text.rfind(':'); colon != text.npos && !text.ends_with(']')) {
    if (!parse_whole(text.substr(colon + 1), address.port, 10)) return std::nullopt;
    text = text.substr(0, colon);
  }
  if (text.size() > host_bytes_max || !is_word_with(text, text.starts_with('[') ? "[]:.%" : ".-_")) return std::nullopt;
  address.host = text;
  return address;
}

bool is_agent_name(std::string_view text) { return text.size() <= agent_name_bytes_max && is_word_with(text, ".-_"); }

std::string printable(std::string_view text) {
  std::string line(text.substr(0, printable_bytes_max));
  std::ranges::replace_if(
      line, [](unsigned char c) { return c < ' ' || c > '~'; }, '?');
  return line;
}

}  // namespace m31::runtime
