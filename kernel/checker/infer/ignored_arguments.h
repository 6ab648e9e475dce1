// Warnings about arguments that a call accepts and does not use. They are not errors, because such programs run.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// For a function that takes its arguments by position only.
void warn_of_argument_names(Inference& in, std::string_view function, const std::vector<Arg>& args);
// For a function that uses only the last of the arguments with the same name.
void warn_of_repeated_names(Inference& in, const std::vector<Arg>& args);
// For the record that describes a space in `fs.addSpace`.
void warn_of_space_fields(Inference& in, const syntax::Node& record, syntax::Span at);
// For a call of a library function that has a parameter only for the sake of similar functions.
void warn_of_unused_parameter(Inference& in, const Callable& callable, const std::vector<Arg>& args);

}  // namespace m31::types
