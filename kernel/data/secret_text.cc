#include "kernel/data/secret_text.h"

namespace m31::data {

const Datum* secret_in(const Datum& value) {
  if (value.kind == DatumKind::handle && value.text.view().starts_with(secret_prefix)) return &value;
  for (const Datum& item : value.items)
    if (const Datum* const found = secret_in(item)) return found;
  return nullptr;
}

std::string refusal_of_secret(const Datum& secret, std::string_view use) {
  return std::string(secret.text.view()).append(" cannot be ").append(use).append(": ").append(secret_advice);
}

}  // namespace m31::data
