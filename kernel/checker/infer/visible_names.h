// What a name that is written in the source can refer to.
#pragma once

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Like Inference::functions_named, but outside the library it leaves out the private functions of the library.
Callable visible_functions(Inference& in, std::string_view name, Module* qualifier, const std::vector<Arg>& args);
// Returns false if a call of this name may reach a function or variable of the program.
bool means_library_function(Inference& in, std::string_view name);
// Returns whether a variable of this name holds a function, or is declared as an Any. One that merely holds a cell, as
// after `max = rows | map(.x) | max`, hides nothing.
bool variable_hides_library(Inference& in, std::string_view name);
bool has_visible_function(const Inference& in, const Module& module, std::string_view name);
// Returns the functions of the module that advice may suggest, sorted.
std::vector<std::string> suggested_functions(const Module& module);

// Returns the type of the variable `name`, or null if there is no such variable.
const Type* variable_type(Inference& in, std::string_view name);
// If `object` is a variable with the name of a module that defines `member`, returns that module. `path.ext(path)`
// needs both meanings of `path`.
Qualifier hidden_module(Inference& in, const syntax::Node& object, std::string_view member);
// Like hidden_module, but returns nothing if the variable may have a field `member`.
Qualifier hidden_module_unless_field(Inference& in, const syntax::Node& object, std::string_view member);

// Returns the imported module that an expression such as `lib.geo` names, or null.
Module* module_at_path(Inference& in, const syntax::Node& member);

}  // namespace m31::types
