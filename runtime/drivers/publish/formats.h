// Writes values in the formats that `fmt=` names, whole or item by item. It is pure.
#pragma once

#include <expected>
#include <string>
#include <string_view>

#include "kernel/data/exchange.h"
#include "kernel/data/row_query.h"

namespace m31::runtime::publish {

using Written = std::expected<std::string, std::string>;

// HTML is a table or a `pre` element, without the page around it.
Written value_text(data::Typed value, data::TextFormat format);
std::string_view content_type_of(data::TextFormat format);

// Returns about how many bytes the text of a value has. It stops counting above `enough`.
std::size_t estimated_bytes(const data::Datum& value, std::size_t enough);

Written event_text(data::Typed value);  // a server-sent event

class ItemWriter {
 public:
  // Without a format, it writes server-sent events.
  explicit ItemWriter(std::optional<data::TextFormat> format) : format_(format) {}

  bool writes_events() const { return !format_; }
  std::string_view content_type() const;
  Written item(data::Typed value);
  std::string end(const types::Type* list) const;  // If there were no items, the type of their list gives the header.

 private:
  std::optional<data::TextFormat> format_;
  data::TableHead head_;
  bool has_items_ = false;
};

}  // namespace m31::runtime::publish
