// Lets a driver attach a warning to a successful reply. FibrilHost::ask_driver removes it again, and reports it to the
// program that made the call.
#pragma once

#include <string>
#include <string_view>
#include <utility>

#include "runtime/drivers/driver.h"

namespace m31::runtime {

// A real None has no items, so the result cannot be mistaken for a value.
inline data::Datum with_warning(data::Datum value, std::string_view warning) {
  data::Datum wrapped;
  wrapped.text = data::Text(warning);
  wrapped.items.push_back(std::move(value));
  return wrapped;
}

// Removes the warning from a reply and returns it. The result is empty if the reply has no warning.
inline std::string take_warning(Reply& reply) {
  if (!reply || reply->kind != data::DatumKind::none || reply->items.empty()) return {};
  data::Datum wrapped = std::move(*reply);
  reply = std::move(wrapped.items.front());
  return std::string(wrapped.text.view());
}

}  // namespace m31::runtime
