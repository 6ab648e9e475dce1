#include "runtime/base/addresses/address.h"

#include <algorithm>
#include <cctype>
#include <charconv>

#include "kernel/base/strings.h"
#include "runtime/base/addresses/command_words.h"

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

// An IPv6 address needs brackets if a port follows.
std::optional<Address> parse_ssh(std::string_view text) {
  if (text.starts_with("//")) text = text.substr(2, text.size() - (text.size() > 2 && text.ends_with('/') ? 3 : 2));
  if (!is_word_with(text, ".-_@:/[]%")) return std::nullopt;
  Address address{.kind = Address::Kind::ssh, .host = std::string(text), .port = 0};
  if (text.starts_with("ssh://")) return address;  // ssh reads this itself.
  const std::string_view user = text.substr(0, text.rfind('@') + 1);
  std::string_view host = text.substr(user.size());
  if (std::ranges::count(host, ':') == 1 || host.contains("]:")) {
    const std::size_t colon = host.rfind(':');
    if (!parse_whole(host.substr(colon + 1), address.port, 10) || address.port == 0) return std::nullopt;
    host = host.substr(0, colon);
  }
  if (host.starts_with('[') && host.ends_with(']') && host.contains(':')) host = host.substr(1, host.size() - 2);
  if (!is_word_with(host, ".-_:/%")) return std::nullopt;
  address.host = std::string(user) + std::string(host);
  return address;
}

std::string ssh_text(const Address& address) {
  if (address.port == 0) return "ssh:" + address.host;
  const std::size_t at = address.host.rfind('@') + 1;
  const std::string host = address.host.substr(at);
  return "ssh:" + address.host.substr(0, at) + (host.contains(':') ? "[" + host + "]" : host) + ":" +
         std::to_string(address.port);
}

std::expected<Address, std::string> parse_exec(std::string_view text) {
  const std::string_view name = text.substr(0, text.find('='));
  auto words = split_words(text.substr(std::min(text.size(), name.size() + 1)));
  if (!words) return std::unexpected(words.error());
  if (!is_agent_name(name) || words->empty())
    return std::unexpected("`exec:" + printable(text) +
                           "` needs a name and a command, as in 'exec:pod1=kubectl exec -i pod1 --'");
  return Address{.kind = Address::Kind::exec, .host = std::string(name), .words = std::move(*words)};
}

}  // namespace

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
    if (auto address = parse_ssh(text)) return *address;
  } else if (skip("exec:")) {
    return parse_exec(text);
  } else if (skip("m31://")) {
    const std::size_t slash = text.find('/');
    const auto key = slash == text.npos ? std::nullopt : parse_key(text.substr(slash + 1));
    if (std::ranges::count(text, '/') == 2)
      return std::unexpected("this is an invitation, not an address: first run `m31d join INVITATION`");
    if (!key)
      return std::unexpected(quoted + " does not end in the agent's key: run `m31d key` on that machine to print it");
    if (auto address = parse_host_and_port(text.substr(0, slash))) {
      address->key = *key;
      return *address;
    }
  }
  return std::unexpected(
      quoted +
      " is not an agent address: write ssh:HOST, slurm:N, k8s:N, exec:NAME=COMMAND, @FILE, local, or "
      "m31://HOST:PORT/KEY as m31d prints it");
}

std::string key_text(const Key& key) { return hexadecimal(key); }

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
      return ssh_text(*this);
    case Kind::exec:
      return "exec:" + host;
    case Kind::slurm:
      return "slurm";
    case Kind::k8s:
      return "k8s";
    case Kind::curve:
      return "m31://" + host_and_port();
    case Kind::member:
      return host;
    case Kind::relay:
      return "via " + host;
  }
  return {};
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
