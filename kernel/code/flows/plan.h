// Plan: how one flow runs. The code generator makes its code from this (flow_cut.h), and `explain` prints the same
// value (plan_text.h). The run only decides sizes and places.
#pragma once

#include <cstdint>
#include <optional>

#include "kernel/code/flows/flow_shape.h"

namespace m31::code {

struct Plan {
  enum class Mode : std::uint8_t {
    reduced,   // Mappers run the stages and the consumer, and the owner merges their results.
    in_order,  // Mappers run the stages, and the consumer takes their items in order.
  };
  Mode mode = Mode::reduced;
  FlowChain chain;                          // This has the source and the stages.
  const core::Expr* consumer = nullptr;     // It is null for in_order.
  const core::FnInstance* sieve = nullptr;  // With in_order, mappers may pass their items through this first.
};

// How the value of an expression is read, if it is a stream.
struct Reading {
  bool is_here = false;                     // It is not kept beyond the expression or loop that reads it.
  const core::Expr* loop_body = nullptr;    // That loop runs this between two items.
  bool is_by_item = false;                  // The reader takes one item at a time, unlike a native word on text.
  const core::FnInstance* sieve = nullptr;  // The reader is this function, and applying it twice changes nothing.
  bool has_effects = false;                 // The program may have effects between two items.
};

// Returns how `expr` reads one of its parts, given how its own value is read.
Reading reading_of(const core::Expr& part, const core::Expr& expr, const Reading& of_result);

// Returns nothing unless a flow that can be split ends in this expression.
std::optional<Plan> plan_of(const core::Expr& expr, const Reading& reading);

// Returns the operators that hold data while `expr` runs, in that order. It includes those of the second table of a
// join, and those in the program's functions.
std::vector<const core::Operator*> operators_of(const core::Expr& expr);

}  // namespace m31::code
