// Type: an interned, immutable description of a set of values; equal types are one pointer. The
// pool is process-wide and append-only (a mutex guards interning, which only compiling and decoding do), so a
// Type* may be read by every processor without locks. `id` is process-local: never written to a
// wire or disk (encode_type writes structure).
//
// How a value of each type sits in a 64-bit slot is said in kernel/vm/value.h; `is_ref` tells the
// collector whether the slot is a heap pointer (or null).
#pragma once

#include <atomic>
#include <cstdint>
#include <expected>
#include <span>
#include <string>
#include <string_view>

#include "kernel/syntax/fingerprint.h"

namespace m31::types {

enum class TypeKind : std::uint8_t {
  never,       // of raise, return, break
  none,        // None
  boolean,     // Bool
  int_,        // Int, 64-bit
  float_,      // Float
  duration,    // nanoseconds
  string,      // String, UTF-8
  bytes,       // Bytes
  any,         // Any: a box (null is None)
  type_value,  // args[0]: the type of the expression `Int` is Type[Int]; its slot is always 0
  range,       // 0..10
  tuple,       // args
  list,        // args[0]
  map,         // args[0] key, args[1] value
  record,      // names[i]: args[i], in the order written (order is part of the type)
  named,       // a declared record or sum type: decl, args = type arguments
  fn,          // args = parameters..., result; names = effects (sorted)
  union_,      // args = members, sorted by text; never nested, at least two; None may be one
  sender,      // args[0]
  receiver,    // args[0]
  fibril,      // handle of a fibril
  stream,      // args[0]; used once
  sandbox,     // handle of an environment with limits; args[0]: a record of what it grants, or Any when only the run knows
  space,       // args[0] = record type of its records: a space known when checked
  capability,  // name: fs, http, ... as a value
  module,      // name
  secret,      // args[0]: the type of the value, which is not in the heap
  opaque,      // name: the handle of a native object, which only the library can name
  variable,    // inference only; never in a finished FnInstance
};

// These are the labels of a switch for all kinds that are not data. Outside its heap, such a value is only its printed form.
#define M31_CASES_OF_HANDLES \
  case TypeKind::fn: case TypeKind::sender: case TypeKind::receiver: case TypeKind::fibril: case TypeKind::opaque: case TypeKind::stream: \
  case TypeKind::sandbox: case TypeKind::secret: case TypeKind::space: case TypeKind::capability: case TypeKind::module: case TypeKind::variable

struct Type;

struct Constructor {                   // Circle(r: Float)
  std::string_view name;
  std::span<const std::string_view> fields;
  std::span<const Type* const> types;
};

// A declaration `type Name[T..] = ...`. Its identity is its fingerprint and its module.
struct TypeDecl {
  std::string_view name;               // as shown: "Point", "sys.Status"
  std::string_view module;             // "" for the session's own
  syntax::Fingerprint fingerprint;
  std::uint32_t parameter_count = 0;
  bool is_sum = false;                 // false: a record type, made by Name(field: ...)
  bool is_error = false;               // declared in module `errors`: may be caught as Error
};

struct Type {
  TypeKind kind;
  bool is_ref;                         // a slot of this type holds a heap pointer or null
  std::uint32_t id;                    // dense, process-local
  std::string_view name;               // capability, module
  const TypeDecl* decl = nullptr;      // named
  std::span<const Type* const> args;
  std::span<const std::string_view> names;
  // named only; filled once, when the declaration is resolved (recursive types need the Type first)
  mutable std::span<const Constructor> constructors;   // one for a record type
};

// The pool. All functions are thread-safe.
const Type* intern_basic(TypeKind kind);
inline constinit std::atomic<const Type*> basic_types[32] = {};
inline const Type* basic(TypeKind kind) {                // never .. any, range, fibril
  const Type* known = basic_types[static_cast<int>(kind)].load(std::memory_order_acquire);
  return known ? known : intern_basic(kind);
}
const Type* tuple_of(std::span<const Type* const> items);
const Type* list_of(const Type* item);
const Type* map_of(const Type* key, const Type* value);
const Type* record_of(std::span<const std::string_view> names, std::span<const Type* const> types);
const Type* fn_of(std::span<const Type* const> parameters, const Type* result,
                  std::span<const std::string_view> effects);
const Type* union_of(std::span<const Type* const> members);  // flattens, sorts, one member -> itself, never drops out, any absorbs
const Type* optional_of(const Type* type);                   // T | None
const Type* without_none(const Type* type);                  // the other members of a union; what is no union, or null, as it is
const Type* unary_of(TypeKind kind, const Type* item);       // type_value stream sender receiver space sandbox secret
const Type* capability_of(std::string_view name);
const Type* module_of(std::string_view name);
const Type* opaque_of(std::string_view name);
const Type* named_of(const TypeDecl* decl, std::span<const Type* const> args);
const Type* by_late_id(std::uint32_t id);
inline constinit std::atomic<const Type*> early_types[4096] = {};   // every look into a box asks for one
inline const Type* by_id(std::uint32_t id) {                 // REQUIRES: an id of this process
  return id < std::size(early_types) ? early_types[id].load(std::memory_order_acquire) : by_late_id(id);
}
// Interns a declaration: an equal fingerprint, module and name gives the same pointer. Its
// constructors are set on each named Type by the checker (or decode_type) through set_constructors.
const TypeDecl* declare(const TypeDecl& decl);
const TypeDecl* find_declaration(const TypeDecl& decl);      // null if it was not declared
std::uint32_t type_count();                                  // The next type gets this id.
void set_constructors(const Type* named, std::span<const Constructor> constructors);  // copied; first call wins
// The declared type of module `errors` of this name ("IndexError"), once its constructors are set; else null.
// This is how the VM and the drivers, which know a kind by name only, make error values.
const Type* error_type(std::string_view kind);

std::string show(const Type* type);                          // as a program writes it
std::string encode_type(const Type* type);                   // structure, with declarations; no process-local ids
// Types are never freed, and whoever declares one first decides its constructors. So the bytes of a foreign writer may only name
// declarations that this process has, and all of them together may add a limited number of types.
enum class Writer : std::uint8_t { trusted, foreign };
std::expected<const Type*, std::string> decode_type(std::string_view& bytes, Writer writer = Writer::trusted);  // advances; bounded
bool has_room_for_foreign_types();

// Structural facts
bool is_subset(const Type* type, const Type* of_union);      // type == of_union, or all its members are among of_union's
std::span<const std::string_view> field_names(const Type* type);     // of a record type, named ones too; empty for others
int field_index(const Type* record_or_tuple, std::string_view name);  // -1 when absent; named record types too
bool is_set(const Type* type);                               // Set[T] of the library: a record of one Map[T, Bool]
bool is_sendable(const Type* type);                          // may stand in a message
bool is_plain_key(std::string_view name);                    // A field of this name is written without quotes.
bool may_hold_handles(const Type* type);                     // ends of channels and their like, as far as the type says
bool declares_handles(const Type* type);                     // the same, apart from what functions may have captured
bool holds_secret(const Type* type);                         // as far as the type says
bool is_hashable(const Type* type);                          // may be a map key

}  // namespace m31::types
