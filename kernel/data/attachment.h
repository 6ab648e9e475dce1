// A few types of the library carry an attachment beside the fields that they declare: the headers and body of an HTTP
// reply (http_reply.h), and the names of a Plot's axes (plot.h). Constructors, patterns, printing, equality and the
// store all ignore it, so programs see these types as before. A value that a program constructs has none.
//
// The attachment is the `text` of the value's Datum, and one slot after its fields in a heap (kernel/vm/attachment.h).
#pragma once

#include "kernel/data/http_reply.h"

namespace m31::data {

inline bool has_attachment(const types::Type* type) {
  return carries_reply(type) ||
         (type->kind == types::TypeKind::named && type->decl->module == "shown" && type->decl->name == "Plot");
}

}  // namespace m31::data
