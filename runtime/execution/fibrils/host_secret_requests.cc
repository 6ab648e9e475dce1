// Secrets as headers of HTTP requests, and as environment variables of programs. Whether one may be sent depends only
// on its permissions, and never on its value.
#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/data/rows.h"
#include "kernel/vm/held.h"
#include "kernel/vm/map_ops.h"
#include "runtime/drivers/http/http_message.h"
#include "runtime/drivers/sh/program_environment.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/fibrils/host_secrets.h"
#include "runtime/isolation/sandbox/attenuation.h"

namespace m31::runtime {
namespace {

constexpr std::size_t secret_header_bytes_max = std::size_t{8} << 10, address_bytes_max = 2000;

bool is_private_connection(const Url& url) { return url.scheme == "https" || is_loopback(url.host); }

std::string text_in(const SealedValue& value) {
  const Holder holder = make_empty_holder();
  return std::string(vm::text_of(value.copy_into(vm::heap_of(*holder))));
}

std::function<bool(const Url&)> addresses_for(const Secret& secret, std::string_view header) {
  std::vector<std::string> addresses;
  for (Secret::Permission& permission : secret.permissions())
    if (permission.variable.empty() && words::lower(permission.header) == words::lower(header))
      addresses.push_back(std::move(permission.address));
  return [addresses = std::move(addresses)](const Url& url) {
    return is_private_connection(url) && std::ranges::any_of(addresses, [&](const std::string& address) {
             const auto whole = parse_request_url(address);
             return whole && is_at_or_below(url, *whole, address);
           });
  };
}

std::string refusal_to_send(const Secret& secret, std::string_view header, const Url& url) {
  std::string allowed;
  for (const auto& [address, name, variable] : secret.permissions())
    if (variable.empty())
      allowed.append(allowed.empty() ? "to " : ", or to ").append(address).append(", as ").append(name);
  if (allowed.empty())
    return "the secret " + secret.name() +
           " may not be sent: its owner can allow that with `.allow(address, header: \"" +
           data::without_controls(header.substr(0, 60)) + "\")`, after the last `map`";
  return "the secret " + secret.name() + " may go only " + allowed +
         (is_private_connection(url) ? "" : ", and only over HTTPS");
}

}  // namespace

std::string fault_of_permission(const Secret::Permission& permission) {
  if (permission.address.size() > address_bytes_max) return "the address is too long";
  const auto url = parse_request_url(permission.address);
  if (!url)
    return "`" + without_secrets(permission.address) + "` is not a valid URL: " + why_invalid(permission.address);
  if (!url->user.empty() || !url->query.empty()) return "the address cannot have a user name or a query";
  if (!is_private_connection(*url)) return "a secret can only be sent over HTTPS or to a loopback address";
  if (words::lower(permission.header) == "host") return "a secret cannot be the header `Host`";
  return HttpRequest{.headers = {{permission.header, ""}}}.fault(false);
}

bool is_valid_header_value(const SealedValue& value) {
  const std::string text = text_in(value);
  return text.size() <= secret_header_bytes_max && HttpRequest{.headers = {{"a", text}}}.fault(false).empty();
}

bool is_valid_variable_value(const SealedValue& value) { return is_variable_value(text_in(value)); }

std::expected<std::string, Failure> secret_variable_of(const vm::HostCall& call, std::string_view name,
                                                       const Secret& secret) {
  if (secret.step().kind == Secret::Kind::stale) return std::unexpected(stale_secret(secret));
  if (std::ranges::count(secret.permissions(), name, &Secret::Permission::variable) == 0)
    return std::unexpected(Failure{
        ErrorKind::denied, "the secret " + secret.name() +
                               " may not be passed to a program: its owner can allow that with `.allow(env: \"" +
                               std::string(name) + "\")`, after the last `map`"});
  log_reveal(record_of(call.fibril), secret, "passed to a program as " + std::string(name));
  return text_in(*secret.outcome()->value);
}

std::expected<std::vector<SecretHeader>, Failure> secret_headers_of(const vm::HostCall& call) {
  const auto url = parse_request_url(vm::text_of(call.args[0]));
  std::vector<SecretHeader> headers;
  if (!url) return headers;  // The driver reports the address.
  std::vector<const Secret*> secrets;
  for (const vm::MapEntry& entry : vm::entries_of(call.args[2])) {
    if (entry.hash == 0) continue;
    const std::string_view name = vm::text_of(entry.key);
    const vm::Held value = vm::held(entry.value);
    if (value.type->kind != types::TypeKind::secret)
      return std::unexpected(Failure{
          ErrorKind::denied, "a secret can only be the whole value of a header, but the header `" +
                                 data::without_controls(name.substr(0, 60)) + "` has type " + types::show(value.type)});
    const Secret& secret = *secrets.emplace_back(&secret_behind(value.value));
    if (secret.step().kind == Secret::Kind::stale) return std::unexpected(stale_secret(secret));
    auto allows = addresses_for(secret, name);
    if (!allows(*url)) return std::unexpected(Failure{ErrorKind::denied, refusal_to_send(secret, name, *url)});
    headers.push_back({std::string(name), text_in(*secret.outcome()->value), std::move(allows)});
  }
  for (std::size_t i = 0; i < headers.size(); ++i)
    log_reveal(record_of(call.fibril), *secrets[i], "sent as " + headers[i].name + " to " + without_secrets(*url));
  return headers;
}

}  // namespace m31::runtime
