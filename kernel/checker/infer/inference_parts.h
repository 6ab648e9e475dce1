// The structures that one round of inference (inference.h) keeps about variables, the flow of control and calls.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "kernel/checker/checker.h"

namespace m31::types {

using core::Expr;
using core::Op;
using core::Prim;

struct Var {  // a local, or a top-level name
  enum class Origin { plain, parameter, loop, capture, pattern };
  std::string name;
  const Type* type = nullptr;
  std::uint32_t local = 0, number = 0;  // number: in Flow
  bool is_global = false, is_annotated = false, is_caught = false, is_var_param = false;
  bool is_created_here = false;        // by an assignment in this code, not in an earlier cell
  const Type* earlier_type = nullptr;  // of the value that an earlier cell has left (earlier_variables.h)
  bool is_read_unassigned = false;     // It may still have that value where it is read with `type`.
  Origin origin = Origin::plain;
  syntax::Span declared, moved_at;
  std::vector<std::uint32_t> reads;  // offsets
  struct Change {                    // of it or its parts
    syntax::Span span;
    std::uint32_t root = 0;           // offset of the name in it
    std::uint32_t loop = UINT32_MAX;  // where the outermost loop around begins that does not bind it
  };
  std::vector<Change> changes;  // for the advice about changes that nobody sees
};

struct Flow {                                // what is known at one point of the text
  std::vector<char> assigned, moved;         // by Var::number
  std::map<std::string, const Type*> facts;  // what tests told about places (narrow.cc)
  bool reachable = true;
};

struct Scope {
  std::vector<Var*> vars;
  std::unordered_map<std::string_view, Var*> by_name;  // of a long one, of the first `indexed`: the last of each name
  std::size_t indexed = 0;
};

struct Arg {
  const syntax::Node* node = nullptr;  // null for one that was made up
  Expr* value = nullptr;
  std::string_view name;  // of a named one
  syntax::Span span;
};

struct WrittenPart {  // a part of an interpolation, or an operand of `+` on strings
  Expr* value = nullptr;
  const syntax::Node* hole = nullptr;  // It is null for literal text and for an operand.
  Expr* shown = nullptr;               // For a hole, this is the text of the value.
};

struct Callable {  // a set of overloads, level by level, innermost first
  std::string_view name;
  std::vector<std::vector<const FnDef*>> levels;
  bool empty() const { return levels.empty(); }
  // Returns whether the program has defined none of them, so that a name of its own hides them.
  bool is_of_library() const;
};

struct Qualifier {  // what stands before the dot of a name that is no value
  Module* module = nullptr;
  std::string capability;      // non-empty: fs, http, ..
  const Type* type = nullptr;  // a type's namespace
  bool is_parent = false;
  explicit operator bool() const { return module || type || is_parent || !capability.empty(); }
};

struct Match {  // one candidate that fits
  const FnDef* def = nullptr;
  std::vector<int> arg_of_param;  // -1: the default
  int score = 0;
  bool mixes = false;  // an Int becomes a Float for it
};

struct PlaceUse {
  Var* root = nullptr;
  std::vector<core::Step> steps;
  const Type* type = nullptr;  // of the whole place
  std::vector<Expr*> keys;     // behind the steps, inside an Any: fields, keys and indices as Anys
};

struct Path {  // a place that facts may be known of
  std::string key;
  const Type* type = nullptr;  // as declared
};

struct Access {  // a part of a matched value, built again wherever it is read
  const Type* type = nullptr;
  std::function<Expr*()> make;
};

struct Views {  // a matched value as each of the types that a pattern fits (pattern_views.cc)
  struct View {
    const Type* type;
    Access part;
    Expr* test;  // null: it is always that
  };
  std::vector<View> all;
  Access subject;
  Expr* test = nullptr;  // that it is one of them; null: it always is
};

struct AnyCall {  // a call that chooses when it runs (dynamic.cc)
  bool library_only = false;
  std::vector<const Type*> known;  // of an argument that was made an Any for the call: what is known of it, else null
  std::function<Expr*(const std::vector<std::uint32_t>& locals)> otherwise;  // what is done when no function fits
};

struct Choice {                     // one of the functions it may call
  Expr* test = nullptr;             // null: it always holds
  Expr* call = nullptr;             // null: it is no choice
  std::vector<const Type*> wanted;  // of each argument that is an Any; null: anything
};

struct HeldWay {               // one way to call a function that goes into an Any (dynamic_call.cc)
  const FnDef* def = nullptr;  // of a named function
  std::vector<std::string_view> names;
  std::vector<const Type*> types;
  std::vector<bool> optional;
};

struct Granted {  // one name of a sandbox's environment
  std::string name;
  const Type* type = nullptr;  // a capability, or the fn type of a function of the maker's
  Expr* value = nullptr;       // what is granted of it, or that function; null: the name says it all
};

}  // namespace m31::types
