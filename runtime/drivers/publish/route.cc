#include "runtime/drivers/publish/route.h"

#include <algorithm>

#include "kernel/data/read_text.h"

namespace m31::runtime::publish {

bool Parameter::is_required() const {
  return !fallback && !types::is_subset(types::basic(types::TypeKind::none), type);
}

std::optional<data::Datum> Parameter::constant_fallback() const {
  if (!fallback || type->kind == types::TypeKind::any) return std::nullopt;
  auto read = data::read_text(*fallback, {}, type);
  return read ? std::optional(std::move(read->value)) : std::nullopt;
}

bool Route::has_report_at(std::string_view path) const {
  return kind == Kind::session && (path == "/top" || path == "/metrics");
}

bool Route::serves(std::string_view first_segment, bool has_more) const {
  constexpr std::array<std::string_view, 5> of_session{"fibril", "chan", "sandbox", "node", "net"};
  if (kind == Kind::session) return std::ranges::count(of_session, first_segment) > 0;
  return first_segment == name && (kind == Kind::store || !has_more);
}

}  // namespace m31::runtime::publish
