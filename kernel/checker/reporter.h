// Reporter: collects the errors and warnings of one round over one instance (checker.h), and gives access to the source
// text that messages quote. The diagnostics are kept in the instance, and are discarded if the round is repeated.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/checker/checker.h"

namespace m31::types {

class Reporter {
 public:
  using Span = syntax::Span;

  // `context` is read at each call, because it changes while the defaults and constants of other modules are checked.
  Reporter(Instance& instance, const Context& context, Library& library)
      : instance_(instance), context_(context), library_(library) {}

  void error(Span span, std::string message, std::string advice = {}, std::vector<syntax::Edit> edits = {});
  // Reports an error whose advice is to write `text` in place of `at`.
  void error_rewrite(Span span, std::string message, Span at, std::string text, std::string_view more = {});
  // Reports that `name` is not known and suggests one of the candidates. `what` is its role, such as "the function".
  void unknown_name(std::string_view name, Span span, std::string_view what,
                    const std::vector<std::string>& candidates);
  // The result is valid until the next diagnostic is reported.
  syntax::Diagnostic& warn(Span span, std::string message, std::string advice = {},
                           std::vector<syntax::Edit> edits = {});
  // Sets the cause of the diagnostic that has just been reported.
  void set_cause(syntax::Cause cause) { instance_.diagnostics.back().cause = cause; }

  // Returns the number of errors so far, without warnings.
  std::size_t error_count() const;
  // Returns whether an error has just been reported inside `span`.
  bool is_wrong_within(Span span) const;
  // Returns whether there is an error in any function that the instance uses, starting with the use `first_use`.
  bool is_wrong_below(std::size_t first_use) const;

  // Returns false for the library, and for code that arrived without its source.
  bool is_users_text() const;
  std::string source_text(Span span) const;
  // Returns the position of the name of a named argument or field whose value is at `value`.
  Span name_before(Span value, std::string_view name) const;

 private:
  void report_with_suggestion(std::string_view name, Span span, std::string_view what,
                              const std::vector<std::string>& candidates);

  Instance& instance_;
  const Context& context_;
  Library& library_;
};

}  // namespace m31::types
