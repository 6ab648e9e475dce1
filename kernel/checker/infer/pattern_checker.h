// PatternChecker: checks a pattern of `match`, `catch`, `for`, `select` or a parameter against the type of its subject,
// and emits the code that tests the subject and binds the pattern's names.
//
// A test is an expression of type Bool, or null if the pattern always matches. A subject of type Never has caused an
// error already. Its patterns still declare their names, so that one mistake gives one message.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "kernel/checker/infer/inference.h"

namespace m31::types {

class PatternChecker {
 public:
  using Node = syntax::Node;
  using Span = syntax::Span;
  using Binds = std::vector<Expr*>;

  explicit PatternChecker(Inference& inference) : in_(inference) {}

  // Returns the test of a pattern and declares its names in the innermost scope. The assignments to those names are
  // appended to `binds`, which the caller must run after the test has succeeded.
  Expr* test(const Node& pattern, const Access& subject, Binds& binds);
  // Returns the code that binds the names of a pattern that must always match, and reports one that might not.
  Expr* bind_irrefutable(const Node& pattern, const Access& subject);
  // Reports the values of type `subject` that no arm of a `match` covers.
  void check_exhaustive(const Node& match, const Type* subject);

 private:
  // One pattern and the value that it is matched against.
  struct Site {
    const Node& pattern;
    const Access& subject;
    const Type* type;  // The resolved type of the subject.
    Binds& binds;
    bool is_never() const { return type->kind == TypeKind::never; }
    bool is_boxed() const { return type->kind == TypeKind::union_ || type->kind == TypeKind::any; }
  };
  using Parts = std::vector<std::pair<const Node*, Access>>;

  // pattern_checker.cc has the patterns that look at a value as a whole.
  Expr* unpacked_test(const Site& site);
  Expr* binding_test(const Site& site);
  Expr* literal_test(const Site& site);
  Expr* range_test(const Site& site);
  Expr* constant_test(const Site& site);
  Expr* bare_constructor_test(const Site& site, const Type* of, const ConstructorDef& found);
  Expr* alternatives_test(const Site& site);
  void report_unknown_constant(const Node& pattern);
  void report_type_as_pattern(const Node& pattern);

  // pattern_parts.cc has the patterns that take a value apart.
  Expr* constructor_test(const Site& site);
  Parts constructor_parts(const Node& pattern, const Views& views, const Type* of, std::uint32_t index);
  std::size_t named_field(const Node& field, const Constructor& shape);
  Expr* record_test(const Site& site);
  Expr* any_record_test(const Site& site);
  void report_misfit(const Site& site);
  Parts record_parts(const Node& pattern, const Views& views);
  Expr* list_test(const Site& site);
  Parts list_parts(const Site& site, const Views& views, std::size_t rest_at);
  void bind_list_rest(const Site& site, const Views& views, std::size_t at);
  Expr* parts_test(Expr* test_of_whole, const Parts& parts, Binds& binds, Span span);

  const Type* constructor_type(const Node& name, const Type* subject, ConstructorDef& found);
  std::vector<std::string> constructor_names() const;
  Var* bind_name(std::string_view name, const Type* type, Span span);
  void bind_none_of(const Node& pattern);
  // Reports that `what` never matches the subject, and returns a test that fails.
  Expr* mismatch(const Site& site, const std::string& what, const std::string& advice = {});
  std::string quoted(const Node& pattern) const;
  Expr* both(Expr* first, Expr* second, Span span);
  Expr* either(Expr* first, Expr* second, Span span);
  Access poisoned(Span span);

  Inference& in_;
  bool unpacks_ = false;  // An irrefutable pattern takes a list apart as if it were a tuple.
};

}  // namespace m31::types
