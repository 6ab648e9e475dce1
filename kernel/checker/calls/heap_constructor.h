// The constructor of the library's Heap (share/m31/heap_words.m31), which takes any collection instead of its field.
#pragma once

#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

// Checks `Heap()` or `Heap(xs)`.
Expr* make_heap(Inference& in, TypeDef& heap, std::vector<Arg> args, const syntax::Node& call, syntax::Span name_span);

}  // namespace m31::types
