#include "kernel/data/moment_types.h"

#include <string>
#include <vector>

#include "kernel/syntax/fingerprint.h"
#include "kernel/syntax/parser.h"

namespace m31::data {
namespace {

// The fingerprint of a declaration identifies its type, so these are the same types as in share/m31/time.m31.
const types::Type* declared_in_time(std::string_view name, const std::vector<std::string_view>& fields,
                                    const std::vector<const types::Type*>& field_types) {
  const std::string text = "type " + std::string(name) + " = " + types::show(types::record_of(fields, field_types));
  const syntax::Parsed parsed = syntax::parse(std::make_shared<const syntax::Source>("time", text));
  const std::string shown = "time." + std::string(name);
  const types::Type* const type = types::named_of(
      types::declare(
          {.name = shown, .module = "time", .fingerprint = syntax::fingerprint(*parsed.tree->root->kids[0])}),
      {});
  const types::Constructor constructor{name, fields, field_types};
  types::set_constructors(type, {&constructor, 1});
  return type;
}

}  // namespace

const types::Type* moment_type(bool is_time) {
  using enum types::TypeKind;
  static const types::Type* const of_dates =
      declared_in_time("Date", {"year", "month", "day"}, std::vector(3, types::basic(int_)));
  static const types::Type* const of_times =
      declared_in_time("Time", {"at", "zone"}, {types::basic(duration), types::basic(string)});
  return is_time ? of_times : of_dates;
}

}  // namespace m31::data
