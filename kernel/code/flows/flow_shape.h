// The parts of a flow in the typed core. A flow is a head, a middle and an end:
//
//   files(..) | csv   |   filter(..) | map(..)   |   sum
//
// The middle is the longest run of stages that treat each item by itself and have no effects. An end is a function of
// the library that can merge results: after the statement that reads its stream it has `for part in _parts(result)`.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "kernel/code/flows/reshaping_stages.h"
#include "kernel/types/core.h"

namespace m31::code {

struct FlowChain {
  const core::Expr* head = nullptr;
  std::vector<const core::Expr*> middle;  // The first stage reads the head.

  // Returns the stages that `stream` ends in, which may be none.
  static FlowChain of(const core::Expr& stream);

  // This is what the middle does to the columns (kernel/formats/natives_row_source.cc).
  struct Columns {
    bool are_noted = false;    // A stage changes them, and notes the result in the reader when it ends.
    bool are_unknown = false;  // A stage changes them in another way.
    RecordParts mapping;       // After all such stages, this is applied.
  };
  Columns columns() const;
};

// A longer window or chunk would take more time to pass on than to fill.
inline constexpr std::int64_t carried_items_max = 1000;

// A call has this as its `integer` if it was copied from a chain. Its source may no longer be visible from there.
inline constexpr std::int64_t known_stage = 1;
// An `if` has this as its `integer` if it chooses between the two forms of followed_streams.h.
inline constexpr std::int64_t followed_flow = 1;

inline bool is_stream(const core::Expr& expr) { return expr.type->kind == types::TypeKind::stream; }
// Returns the last statement of a block, and any other expression as it is.
const core::Expr& value_of(const core::Expr& expr);

// Returns the name by which a program calls this function or native word.
std::string_view stage_name(const core::Expr& call);
// Returns whether the library's function of this name treats each item of a stream by itself.
bool is_stage_name(std::string_view name);
bool is_library_call(const core::Expr& expr);
// Returns the function of this name that `expr` calls, itself or through another form of `joinBy` or `uniq`.
const core::FnInstance* called_in(const core::Expr& expr, std::string_view name);
// Returns a function without a body that gives items, and that traces leave out.
core::FnInstance stage_function(std::string name, std::string identity,
                                const std::vector<const types::Type*>& parameters, const types::Type* result);
// Returns whether the call treats each item of a stream by itself, though its function may have effects.
bool is_itemwise(const core::Expr& call);
bool is_carrying(const core::Expr& call);  // A middle may have one such stage.
// Returns whether the VM runs this stage, as opposed to a native word on text.
bool is_lazy_stage(const core::Expr& stage);

// Returns whether this is a call of `sh.map`, which is the source of the flow that follows it.
bool is_mapped_program(const core::Expr& expr);
// Returns whether this may be files or a pipe, perhaps under a reader. That is only known for sure when it runs.
bool may_be_source(const core::Expr& head);
// Returns whether it opens such a source right here, so that nothing else can read from it.
bool is_fresh_source(const core::Expr& head);
bool is_space(const core::Expr& head);  // Returns whether it is a call of `fs.space`.

// Returns whether this is the source of a stream that has been taken apart.
inline bool is_opened(const core::Expr& expr) { return expr.op == core::Op::native && expr.text.ends_with(".opened"); }
// Returns whether this is the stream of a packed list.
inline bool is_scan(const core::Expr& expr) {
  return expr.op == core::Op::native && expr.text.starts_with("kept.scan");
}
inline bool is_scan_of_groups(const core::Expr& expr) { return is_scan(expr) && expr.text == "kept.scanGroups"; }
inline bool is_distant_scan(const core::Expr& expr) { return is_scan(expr) && expr.text == "kept.scanDistant"; }

bool is_parts_loop(const core::Expr& expr);
bool is_end(const core::FnInstance& function);
// Returns whether the function is an end, or does nothing with its first parameter but hand it to one, perhaps through
// more stages.
bool leads_to_end(const core::FnInstance& function);
// Returns whether this call gives an end a flow that may be split.
bool is_split_call(const core::Expr& expr);
// Returns whether it asks for the reader behind the function's first parameter, which reads no item.
bool asks_for_reader(const core::Expr& expr);
bool only_asks_stream(std::string_view native);  // Such a native function reads none of the items.

}  // namespace m31::code
