// AwsCredentials, and the two forms in which services and programs return them. The readers throw a Failure that never
// quotes their input. They parse, so they must not run on the stack of a native fibril.
#pragma once

#include <ctime>
#include <optional>
#include <string>

#include "runtime/drivers/http/http_message.h"

namespace m31::runtime {

struct AwsCredentials {
  static constexpr std::size_t text_bytes_max = std::size_t{64} << 10;

  std::string key_id, secret_key, session_token;  // Without a key, requests are not signed.
  std::optional<std::time_t> expiry;

  static AwsCredentials from_json(std::string text, bool needs_version);
  static AwsCredentials from_xml(const HttpResponse& response);
  bool operator==(const AwsCredentials&) const = default;
};

}  // namespace m31::runtime
