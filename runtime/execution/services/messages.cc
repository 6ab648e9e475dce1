#include "runtime/execution/services/messages.h"

#include <fmt/format.h>
#include <xxhash.h>

#include <set>

#include "kernel/data/conformance.h"
#include "runtime/base/addresses/address.h"
#include "runtime/execution/services/protocol.h"

namespace m31::runtime::services {
namespace {

using types::Type;
using types::TypeKind;

constexpr std::size_t decoded_bytes_max = std::size_t{256} << 20;

class TypeDescription {
 public:
  static std::expected<std::string, Failure> of(const Type* type) {
    TypeDescription description;
    description.add(type);
    if (const Type* const part = description.refused_)
      return std::unexpected(Failure{
          ErrorKind::type_error,
          fmt::format("the messages of a service cannot contain {}: use numbers, strings, lists, maps, records and "
                      "declared types",
                      types::show(part))});
    if (description.is_too_long())
      return std::unexpected(Failure{ErrorKind::limit_exceeded, "a service's type can have at most 16 KiB of text"});
    return std::move(description.text_);
  }

 private:
  bool is_too_long() const { return text_.size() > store::service_type_bytes_max; }

  void add_all(std::string_view open, std::span<const Type* const> parts, std::string_view close,
               std::span<const std::string_view> names = {}, std::string_view separator = ", ") {
    text_ += open;
    for (std::size_t i = 0; i < parts.size() && !is_too_long(); ++i) {
      if (i > 0) text_ += separator;
      if (i < names.size()) text_ += fmt::format("{}: ", names[i]);
      add(parts[i]);
    }
    text_ += close;
  }

  // The module is left out, because one program may import what another declares itself.
  void add_declared(const Type* type) {
    text_ += type->decl->name.substr(type->decl->name.rfind('.') + 1);
    if (!type->args.empty()) add_all("[", type->args, "]");
    if (!spelt_out_.insert(type).second) return;
    if (!type->decl->is_sum) return add_all("{", type->constructors[0].types, "}", type->constructors[0].fields);
    std::string_view before = "{";
    for (const types::Constructor& each : type->constructors) {
      text_.append(std::exchange(before, " | ")).append(each.name);
      if (!each.types.empty()) add_all("(", each.types, ")", each.fields);
    }
    text_ += "}";
  }

  void add(const Type* type) {
    switch (type->kind) {
      case TypeKind::tuple:
        return add_all("(", type->args, ")");
      case TypeKind::list:
        return add_all("List[", type->args, "]");
      case TypeKind::map:
        return add_all("Map[", type->args, "]");
      case TypeKind::record:
        return add_all("{", type->args, "}", type->names);
      case TypeKind::union_:
        return add_all("", type->args, "", {}, " | ");
      case TypeKind::named:
        return add_declared(type);
      // An Any brings its own type, which would let a caller declare types in the service's process.
      case TypeKind::any:
      case TypeKind::type_value:
      M31_CASES_OF_HANDLES:
        refused_ = type;
        return;
      default:
        text_ += types::show(type);
    }
  }

  std::string text_;
  std::set<const Type*> spelt_out_;
  const Type* refused_ = nullptr;
};

}  // namespace

std::expected<store::ServiceOffer, Failure> offer_of(std::string_view name, const Type* question, const Type* answer) {
  if (!is_agent_name(name))
    return std::unexpected(
        Failure{ErrorKind::value_error,
                fmt::format("`{}` is not the name of a service, which has at most 64 letters, digits, `.`, `-` and `_`",
                            printable(name))});
  const auto asked = TypeDescription::of(question), answered = TypeDescription::of(answer);
  if (!asked || !answered) return std::unexpected(asked ? answered.error() : asked.error());
  return store::ServiceOffer{std::string(name), *asked, *answered};
}

std::expected<std::string, Failure> description_of(const Type* type) { return TypeDescription::of(type); }

std::uint64_t hash_of_types(const store::ServiceOffer& offer) {
  const std::string both = offer.question + '\n' + offer.answer;
  return XXH3_64bits(both.data(), both.size());
}

Failure wrong_types(const store::ServiceOffer& offered, const store::ServiceOffer& expected) {
  const bool is_question = offered.question != expected.question;
  const auto type = is_question ? &store::ServiceOffer::question : &store::ServiceOffer::answer;
  return {ErrorKind::type_error,
          fmt::format("{}{} {} {}, not {}: declare the type as its session does", uri_prefix, expected.name,
                      is_question ? "takes" : "returns", offered.*type, expected.*type)};
}

std::expected<std::string, Failure> encode_body(std::string_view what, const Type* type, const data::Datum& value) {
  if (!data::conforms(type, value))
    return std::unexpected(Failure{ErrorKind::value_error, fmt::format("the {} is nested too deeply", what)});
  std::string body;
  data::encode(type, value, body);
  if (std::string_view rest = body; body.size() <= body_bytes_max && data::skip(type, rest, decoded_bytes_max))
    return body;
  return std::unexpected(Failure{
      ErrorKind::limit_exceeded,
      fmt::format("the {} has more than 16 MiB or about 3 million values: pass the path of a stored file", what)});
}

Reply decode_body(std::string_view what, const Type* type, std::string_view body) {
  auto value = data::decode(type, body, decoded_bytes_max);
  if (value && body.empty()) return std::move(*value);
  return std::unexpected(Failure{ErrorKind::bad_data, fmt::format("the {} is malformed: {}", what,
                                                                  value ? "bytes follow its value" : value.error())});
}

}  // namespace m31::runtime::services
