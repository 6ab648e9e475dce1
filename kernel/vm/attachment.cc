#include "kernel/vm/attachment.h"

#include <algorithm>

#include "kernel/data/attachment.h"
#include "kernel/vm/heap.h"
#include "kernel/vm/value_ops.h"

namespace m31::vm {

Slot with_attachment(Heap& heap, Slot record, const data::Text& text) {
  const Root plain(heap, record);
  const Root attachment(heap, make_string(heap, text, true));
  const std::uint32_t count = object(plain.get())->count();
  const Slot made = make_fixed(heap, count + 1, object(plain.get())->high() | 1U << count);
  std::copy_n(as<Fixed>(plain.get())->slots, count, as<Fixed>(made)->slots);
  as<Fixed>(made)->slots[count] = attachment.get();
  return made;
}

Slot attachment_of(const types::Type* type, Slot record) {
  if (!data::has_attachment(type)) return 0;
  const std::size_t count = field_types(type, 0).size();
  return object(record)->count() > count ? as<Fixed>(record)->slots[count] : 0;
}

}  // namespace m31::vm
