#include "kernel/formats/saving/row_fields.h"

#include <algorithm>

#include "kernel/data/exchange.h"
#include "kernel/formats/json/direct_json.h"

namespace m31::formats {

void append_json(vm::Held value, std::string& to) {
  thread_local std::string direct;  // write_json_directly gives up once its string is long.
  direct.clear();
  if (write_json_directly(value, direct)) {
    to += direct;
    return;
  }
  const auto text = data::to_json(value.type, vm::read(value.type, value.value));
  if (!text) throw UnsavableRow{text.error()};
  to += *text;
}

void append_json_string(std::string_view text, std::string& to) {
  if (std::ranges::any_of(text, [](unsigned char c) { return c < ' ' || c > '~' || c == '"' || c == '\\'; }))
    to += data::to_json(types::basic(types::TypeKind::string), data::Datum::of_text(text)).value_or("");
  else
    ((to += '"') += text) += '"';
}

}  // namespace m31::formats
