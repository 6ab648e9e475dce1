// Errors for arguments that a call would not use.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Reports such an argument, except in a stored cell, whose session has to open.
void refuse_argument(Inference& in, syntax::Span at, std::string message, std::string advice,
                     std::vector<syntax::Edit> edits = {});

// For a function that takes its arguments by position only.
void refuse_argument_names(Inference& in, std::string_view function, const std::vector<Arg>& args);
// For a function that does not match its arguments with parameters.
void refuse_repeated_names(Inference& in, const std::vector<Arg>& args);
// For the record that describes a space in `fs.addSpace`.
void check_space_fields(Inference& in, const syntax::Node& record, syntax::Span at);
// For a call of a library function that has a parameter only for the sake of similar functions.
void refuse_unused_parameter(Inference& in, const Callable& callable, const std::vector<Arg>& args);
// For the input of a call of `sh` that would be converted to a list.
void refuse_converted_input(Inference& in, const Type* input, syntax::Span at);

}  // namespace m31::types
