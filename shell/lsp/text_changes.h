// While a text has errors, the server answers from an earlier version of it. TextChanges translates offsets between
// that version and the present one.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "kernel/syntax/source.h"

namespace m31::shell {

class TextChanges {
 public:
  // Editors send whole texts, so everything between the first and the last difference counts as replaced.
  void add(std::string_view before, std::string_view after);

  std::uint32_t earlier_offset(std::uint32_t offset) const;
  // A span that overlaps replaced text grows to include the replacement.
  syntax::Span present_span(syntax::Span span) const;

 private:
  struct Replacement {
    std::uint32_t begin, old_end, new_end;
  };
  std::vector<Replacement> replacements_;
};

}  // namespace m31::shell
