// An http.Response has `headers`, and an HttpError has `headers` and `body`. They are not fields, but parts of the
// value's attachment (attachment.h), which has this form:
//
//   | "name: value\n" for each header, with the name in lower case | "\n" | the body |
#pragma once

#include <string_view>

#include "kernel/types/type.h"

namespace m31::data {

inline bool is_http_error(const types::Type* type) {
  return type->kind == types::TypeKind::named && type->decl->module == "errors" &&
         type->decl->name.ends_with("HttpError");
}

inline bool carries_reply(const types::Type* type) {
  return is_http_error(type) ||
         (type->kind == types::TypeKind::named && type->decl->module == "http" && type->decl->name == "http.Response");
}

// Returns the type of `x.name` if that reads the attachment of a value of this type, and otherwise null.
inline const types::Type* reply_part_type(const types::Type* type, std::string_view name) {
  const types::Type* const string = types::basic(types::TypeKind::string);
  if (name == "headers" && carries_reply(type)) return types::map_of(string, string);
  return name == "body" && is_http_error(type) ? types::basic(types::TypeKind::bytes) : nullptr;
}

}  // namespace m31::data
