// Decides from the head of a request whether it may reach the session: its form, its host and origin, and its token.
// It is pure.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/sidecars/serve/frames.h"

namespace m31::runtime::serve {

struct RequestHead {
  std::string_view method, target;
  std::vector<std::pair<std::string_view, std::string_view>> headers;
};

struct Admission {
  std::optional<publish::Response> answer;  // Set if the request goes no further.
  publish::Request request;                 // without its id and body
  std::string token_hash;
  std::string origin;  // of another site whose scripts may read the response
};

Admission admit(const RequestHead& head, const publish::Setup& setup);
publish::Response body_too_large();

}  // namespace m31::runtime::serve
