// The records that define a space or alter one. The checker reads their types and names, so that it can check later
// uses of the space. Options and defaults are values, which the store checks (runtime/drivers/store/fs_schema.h).
#pragma once

#include <optional>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

const Type* record_of_space(const SpaceShape& space);
// Returns the value of a field in a record literal, or null.
const syntax::Node* field_of(const syntax::Node& record, std::string_view name);
// These take the record of `fs.addSpace`. After an error, which is reported at `at`, there is no shape.
std::string_view name_of_space(const syntax::Node& record);
std::optional<SpaceShape> read_space(Inference& in, const syntax::Node& record, syntax::Span at);
// Returns a List[(String, Bytes)] with the name and the encoded type of each field of a record type.
Expr* columns_of(Inference& in, const Type* record, syntax::Span span);

// Returns a call with two more arguments: the fields `opts` and `defaults` of `value`, which is written as `literal`.
Expr* call_with_options(Inference& in, std::string_view operation, std::vector<Expr*> kids, const syntax::Node& literal,
                        Expr* value, syntax::Span span);

Expr* call_alter_space(Inference& in, std::vector<Arg>& args, const syntax::Node& node);

}  // namespace m31::types
