#include "kernel/vm/http_reply.h"

#include <new>
#include <string>

#include "kernel/data/http_reply.h"
#include "kernel/vm/attachment.h"
#include "kernel/vm/held.h"

namespace m31::vm {

Slot error_with_reply(Heap& heap, Slot boxed, const data::Text& reply) {
  if (reply.view().empty() || !data::is_http_error(held(boxed).type)) return boxed;
  const Root box(heap, boxed);
  try {
    const Slot record = with_attachment(heap, held(boxed).value, reply);
    box.as<Box>()->value = record;
  } catch (const std::bad_alloc&) {
    // The error is still worth raising without its attachment.
    return box.get();
  }
  return box.get();
}

Slot make_reply_part(Heap& heap, const types::Type* type, Slot record, const types::Type* part) {
  const Slot reply = attachment_of(type, record);
  const std::string_view whole = reply ? text_of(reply) : "\n";
  const std::size_t head_size = whole.starts_with('\n') ? 0 : whole.find("\n\n") + 1;
  // Both parts are copied first, because the attachment may move.
  if (part->kind == types::TypeKind::bytes) return make_string(heap, data::Text(whole.substr(head_size + 1)), true);
  const std::string head(whole.substr(0, head_size));
  Root headers(heap, make_map(heap, true, true, 0));
  for (std::string_view rest = head; !rest.empty();) {
    const std::string_view line = rest.substr(0, rest.find('\n'));
    rest.remove_prefix(line.size() + 1);
    const std::size_t colon = line.find(':');
    map_put_text(heap, headers, line.substr(0, colon), make_string(heap, line.substr(colon + 2)));
  }
  return headers.get();
}

}  // namespace m31::vm
