// One request from its arrival to the end of its response, and how a value becomes that response.
#pragma once

#include <memory>
#include <optional>

#include "runtime/drivers/driver.h"
#include "runtime/drivers/publish/accept.h"
#include "runtime/drivers/publish/formats.h"
#include "runtime/sidecars/serve/frames.h"

namespace m31::runtime::publish {

struct Asked {
  Request request;                         // without its body
  std::optional<data::TextFormat> format;  // of `fmt=`
  bool is_file = false;                    // Bytes are sent as they are, as an attachment.

  std::optional<data::TextFormat> wanted_format() const { return format ? format : accepted_format(request.accept); }
  bool is_of_browser() const { return accepted_format(request.accept) == data::TextFormat::html; }
};

// These are pure. `next` is the key after which the next page begins.
Response response_with(const Asked& asked, data::Typed value, const std::optional<std::string>& next);
Response response_with_rows(const Asked& asked, data::Typed value);  // It applies the query first.

struct Exchange {
  Asked asked;
  std::size_t route = 0;
  bool has_left = false;
  std::shared_ptr<Sandbox> sandbox;  // It is ended if the client leaves.
  std::optional<ItemWriter> items;   // Set once a stream has begun.
  std::string body;                  // A long one is sent piece by piece.
  std::size_t sent_bytes = 0;
};

}  // namespace m31::runtime::publish
