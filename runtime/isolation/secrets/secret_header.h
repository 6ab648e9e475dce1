// SecretHeader: a header of a request whose value is a secret, on its way to the HTTP driver.
#pragma once

#include <functional>
#include <string>

namespace m31::runtime {

struct Url;

struct SecretHeader {
  std::string name, value;
  std::function<bool(const Url&)> allows;  // It is asked again at each redirect.
};

}  // namespace m31::runtime
