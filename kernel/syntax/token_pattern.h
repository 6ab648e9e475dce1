// TokenPattern: matches a pattern against the tokens of one line, in order to recognise the syntax of other languages.
//
// A pattern is a list of elements separated by spaces. Each capital letter except B captures text:
//
//   ^   the start of a statement
//   !   the start of an expression
//   $   the end of a statement
//   B   the place where a block opens with `:` or `{`
//   N   a name
//   X   an operand: a name or literal with its fields, calls and indices
//   E   one or more tokens; a bracket is taken with all its contents or not at all
//   O   like E, but possibly none
//   A   like E, but without `,`, `:` and `=>`
//   L   like A, but beginning with a literal or a parenthesis
//   C   like A, but without `in` and `of`, and not beginning with a parenthesis
//   T   a type of M31, Go or TypeScript
//   F   like T, but not written as in M31
//   Q   parameters in parentheses
//   P   like Q, but at least one of them is not written as in M31
//
// T, F, Q and P capture their translation into M31. X and E to C take as few tokens as possible. Any other element is
// literal text, and `a|b` matches either word. Private to kernel/syntax.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/syntax/token.h"

namespace m31::syntax {

class TokenPattern {
 public:
  using Index = std::uint32_t;

  // `tokens` are those of `text`. Both must outlive this object.
  TokenPattern(std::string_view text, const std::vector<Token>& tokens) : text_(text), tokens_(tokens) {}

  // Returns whether `pattern` matches at the token `first`, and then sets the members below. All calls share a budget
  // of steps, after which nothing matches, so that a very long line takes no longer than a short one.
  bool match(std::string_view pattern, Index first);

  std::vector<std::string> captures;
  Index end = 0;    // The first token after the match.
  Index reach = 0;  // Like `end`, but after the braces of a block that B has found.

 private:
  bool rest(std::string_view pattern, Index at, int depth);
  bool run(char element, std::string_view pattern, Index at, int depth);
  bool operand(std::string_view pattern, Index at, int depth);
  bool capture(std::string text, std::string_view pattern, Index next, int depth);
  // These move `at` past what they have read if they succeed.
  bool literal(std::string_view word, Index& at) const;
  bool type(Index& at, std::string& ours, int depth = 0) const;
  bool named_type(Index& at, std::string& ours, int depth) const;
  bool parameters(Index& at, std::string& ours, bool& is_foreign) const;

  bool begins_statement(Index at) const;
  bool begins_expression(Index at) const;
  bool ends_statement(Index at) const;
  bool opens_block(Index at) const;
  Index after(Index at) const;
  const Token& token(Index at) const { return tokens_[at < tokens_.size() ? at : tokens_.size() - 1]; }
  std::string text(Index first, Index last) const;

  std::string_view text_;
  const std::vector<Token>& tokens_;
  Index first_ = 0;
  int steps_left_ = 100'000;
};

}  // namespace m31::syntax
