#include "kernel/code/native_signatures.h"

#include <algorithm>
#include <array>

namespace m31::code {
namespace {

using types::Type;
using types::TypeKind;

struct NativeSignature {
  std::string_view name, signature;
};
constexpr NativeSignature native_signatures[] = {
    {"any.binary", "String Any Any -> Any"},
    {"any.entries", "Any -> List[_]"},
    {"any.field", "Any String -> Any"},
    {"any.fieldUnlessNone", "Any String -> Any"},
    {"any.fits", "Any Type[_] -> Bool"},
    {"any.fitsAsNumber", "Any Type[_] -> Bool"},
    {"any.fitsLeniently", "Any Type[_] -> Bool"},
    {"any.has", "Any String -> Bool"},
    {"any.index", "Any Any -> Any"},
    {"any.isMissing", "Any -> Bool"},
    {"any.isNone", "Any -> Bool"},
    {"any.items", "Any -> List[Any]"},
    {"any.merge", "List[Any] -> Any"},
    {"any.method", "Any String -> Any"},
    {"any.refuse", "String Any Type[_] -> None"},
    {"bytes.string", "String -> Bytes"},
    {"chan.recv", "Receiver[T] -> T"},
    {"chan.send", "Sender[T] T -> None"},
    {"columns.isMissing", "Any -> Bool"},
    {"contains.cell", "_ Any -> Bool"},
    {"contains.list", "List[T] T -> Bool"},
    {"contains.map", "Map[K,_] K -> Bool"},
    {"contains.range", "Range Int -> Bool"},
    {"contains.string", "String String -> Bool"},
    {"data.read", "String Type[_] Type[T] -> T"},
    {"display", "_ -> String"},
    {"excerpt.check", "Any Type[_] -> Any"},
    {"excerpt.entry", "Any _ -> _"},
    {"excerpt.item", "Any Int -> List[_]"},
    {"excerpt.length", "Any Type[_] -> Int"},
    {"floor.float", "Float -> Int"},
    {"fs.flush", "-> None"},
    {"index.bytes", "Bytes Int -> Int"},
    {"index.string", "String Int -> String"},
    {"kept.box", "_ -> Any"},
    {"kept.boxRows", "List[_] -> List[Any]"},
    {"kept.extend", "List[T] List[T] -> None"},
    {"list.append", "List[T] T -> None"},
    {"list.extend", "List[T] List[T] -> None"},
    {"list.skip", "List[_] Int Bool -> None"},
    {"print", "String -> None"},
    {"print.page", "String -> None"},
    {"reflect.labels", "_ -> Map[String,String]"},
    {"reflect.provenance", "_ -> Map[String,String]"},
    {"reflect.size", "_ -> Int"},
    {"reflect.source", "Stream[_] -> _"},
    {"reflect.type", "Any -> String"},
    {"reflect.uri", "_ -> String"},
    {"sandbox.facts", "Sandbox[_] -> _"},
    {"sandbox.on", "Sandbox[_] String _ -> None"},
    {"sandbox.record", "Sandbox[_] -> Sandbox[_]"},
    {"sandbox.revoke", "Sandbox[_] -> None"},
    {"secret.labels", "Secret[_] -> Map[String,String]"},
    {"secret.provenance", "Secret[_] -> Map[String,String]"},
    {"shell.bytecode", "String -> None"},
    {"show", "_ -> String"},
    {"stdin", "-> Stream[String]"},
    {"text.bytes", "Bytes -> String"},
    {"variable.keepStream", "String -> None"},
    {"variable.size", "String -> String"},
    {"vm.internalError", "String -> Never"},
};
static_assert(std::ranges::is_sorted(native_signatures, {}, &NativeSignature::name));

std::string_view name_in_signatures(TypeKind kind) {
  constexpr std::pair<TypeKind, std::string_view> names[] = {
      {TypeKind::any, "Any"},         {TypeKind::list, "List"},         {TypeKind::string, "String"},
      {TypeKind::none, "None"},       {TypeKind::boolean, "Bool"},      {TypeKind::int_, "Int"},
      {TypeKind::float_, "Float"},    {TypeKind::bytes, "Bytes"},       {TypeKind::map, "Map"},
      {TypeKind::range, "Range"},     {TypeKind::type_value, "Type"},   {TypeKind::stream, "Stream"},
      {TypeKind::sender, "Sender"},   {TypeKind::receiver, "Receiver"}, {TypeKind::secret, "Secret"},
      {TypeKind::sandbox, "Sandbox"}, {TypeKind::never, "Never"}};
  const auto* const found = std::ranges::find(names, kind, [](const auto& each) { return each.first; });
  return found == std::end(names) ? "" : found->second;
}

// Compares types with the terms of a signature, from left to right.
class SignatureReader {
 public:
  explicit SignatureReader(std::string_view signature) : rest_(signature) {}

  std::string_view next_word() {
    constexpr std::string_view separators = " [,]";
    rest_.remove_prefix(std::min(rest_.find_first_not_of(separators), rest_.size()));
    const std::string_view word = rest_.substr(0, rest_.find_first_of(separators));
    rest_.remove_prefix(word.size());
    return word;
  }

  bool matches_next(const Type* type) {
    const std::string_view word = next_word();
    if (word == "_") return true;
    if (word.size() == 1) {
      const Type*& bound = letters_.at(static_cast<std::size_t>(word[0] - 'A'));
      if (!bound) bound = type;
      return bound == type;
    }
    return !word.empty() && word == name_in_signatures(type->kind) &&
           std::ranges::all_of(type->args, [this](const Type* part) { return matches_next(part); });
  }

 private:
  std::string_view rest_;
  std::array<const Type*, 'Z' - 'A' + 1> letters_{};
};

}  // namespace

std::string_view signature_of_native(std::string_view name) {
  const auto* const found = std::ranges::lower_bound(native_signatures, name, {}, &NativeSignature::name);
  return found != std::end(native_signatures) && found->name == name ? found->signature : "";
}

bool has_signature(const core::Expr& call, std::string_view signature) {
  SignatureReader reader(signature);
  return std::ranges::all_of(call.kids, [&](const core::Expr* kid) { return reader.matches_next(kid->type); }) &&
         reader.next_word() == "->" && reader.matches_next(call.type);
}

}  // namespace m31::code
