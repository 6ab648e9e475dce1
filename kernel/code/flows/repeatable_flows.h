// RepeatableFlows: finds the expressions of a program that can simply be evaluated again after a restart. Such an
// expression only reads and computes, except that its last step may save or print the result, and no stream outlives
// it. A durable session never has to save a fibril in the middle of one (runtime/sessions/durable/README.md).
//
// It works on demand, so other sessions pay nothing. The functions that it is given have to outlive it.
#pragma once

#include <cstdint>
#include <set>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <utility>

#include "kernel/types/core.h"

namespace m31::code {

class RepeatableFlows {
 public:
  enum class Verdict : std::uint8_t {
    no,
    if_streams_only_read,  // It reads a stream that was made elsewhere, whose stages the caller has to check.
    yes
  };
  // Judges a frame that stands at this offset of the function's source. `callee` names the function above it, if any.
  Verdict at(const core::FnInstance& function, std::uint32_t offset, std::string_view callee);
  static bool only_reads(const core::FnInstance& stage);
  bool only_reads(const core::Expr& expr) { return effect_of(expr) == Effect::none; }

 private:
  enum class Effect : std::uint8_t { none, output, other };
  // Nested expressions may begin at the same offset, so the exceptions have to be listed too.
  struct Places {
    std::unordered_map<std::uint32_t, Verdict> inside;
    std::unordered_set<std::uint32_t> excluded;
    std::set<std::pair<std::uint32_t, std::string_view>> excluded_calls;
  };

  static Effect own_effect(const core::Expr& expr, bool is_of_library);
  Effect effect_of(const core::FnInstance& function);
  Effect effect_of(const core::Expr& expr);
  bool is_repeatable(const core::Expr& expr);
  void find_places(const core::Expr& expr, Places& places);

  std::unordered_map<const core::FnInstance*, Effect> effects_;
  std::unordered_map<const core::FnInstance*, Places> places_;
};

}  // namespace m31::code
