// What a person reads who wrote something wrong: the whole text of the first diagnostic, caret
// included, and that applying a mechanical edit gives a program.
#include <catch2/catch.hpp>

#include <algorithm>

#include "tests/kernel/syntax/programs.h"

using namespace m31::syntax;
using namespace m31::syntax::testing;

namespace {

struct Wrong {
  std::string_view text;
  std::string_view carets;    // under the line of the error, blanks in front included
  std::string_view message;
  std::string_view advice;
  std::string_view fixed;     // what the edits make of it; empty if there are none
};

constexpr Wrong gallery[] = {
    // Of other languages.
    {"x = a if c else b", "      ^^", "a conditional expression must begin with `if`", "write `if c: a else: b`", "x = if c: a else: b"},
    {"print(x) if c", "         ^^", "a conditional expression must begin with `if`", "write `if c: print(x)`", "if c: print(x)"},
    {"[a if c else b for x in xs]", "   ^^", "a conditional expression must begin with `if`", "write `if c: a else: ..`", ""},
    {"xs[1:3]", "    ^", "slices use `..`, not `:`", "write `[1..3]`", "xs[1..3]"},
    {"xs[:n]", "   ^", "slices use `..`, not `:`", "write `[..n]`", "xs[..n]"},
    {"a && b", "  ^^", "`&&` is not an operator", "write `and`", "a and b"},
    {"a || b", "  ^^", "`||` is not an operator", "write `or`", "a or b"},
    {"!a", "^", "`!` is not an operator", "write `not`; to run an external command, write `sh(\"a\")`", "not a"},
    {"f(1, b=3)", "      ^", "named arguments use `:`, not `=`", "write `b: 3`", "f(1, b: 3)"},
    {"f(b = 3)", "    ^", "named arguments use `:`, not `=`", "write `b: 3`", "f(b: 3)"},
    {"{a = 1}", "   ^", "expected `:` between the field's name and its value", "write `a: ..`", "{a: 1}"},
    {"if x = 3: y", "     ^", "expected `:` after the condition, found `=`", "write `==`", "if x == 3: y"},
    {"if x then y", "     ^^^^", "expected `:` after the condition, found `then`", "write `:`", "if x : y"},
    {"if a: b else if c: d", "        ^^^^^^^", "M31 uses `elif` instead of `else if`", "write `elif`", "if a: b elif c: d"},
    {"for x of xs: y", "      ^^", "expected `in` after the pattern of `for`, found `of`", "write `in`", "for x in xs: y"},
    {"while x { y }", "        ^", "blocks use `:` and indentation, not braces", "write `while x: y`", "while x: y"},
    {"x is None", "  ^^", "expected the end of the statement, found `is`", "write `==`", "x == None"},
    {"a === b", "  ^^^", "`===` is not an operator", "write `==`", "a == b"},
    {"a <> b", "  ^^", "expected the end of the statement, found `<>`", "write `!=`", "a != b"},
    {"a & b", "  ^", "expected the end of the statement, found a bitwise operator, which M31 does not have",
     "use the functions `bitAnd`, `bitOr`, `bitXor`, `bitNot`, `shl` and `shr` instead; for sets, use `intersect` and `union`", ""},
    {"x++", " ^^", "`++` is not an operator", "write `+= 1` to increment, or use `+` to concatenate strings and lists", "x += 1"},
    {"x := 3", "  ^^", "`:=` is not an assignment operator", "write `=`", "x = 3"},
    {"let x = 3", "^^^", "`let` is not a keyword", "an assignment is enough to create a variable: delete `let`", "x = 3"},
    {"def f(x): x", "^^^", "`def` is not a keyword", "a function is written `fn name(args): ..`", "fn f(x): x"},
    {"class A: x", "^^^^^^^", "`class` is not a keyword",
     "declare the fields with `type A = {field: Type}`, and each method as `fn name(var self: A, ..):`", ""},
    {"fn f(x) = x", "        ^", "expected `:` before the function's body, found `=`", "write `:`", "fn f(x) : x"},
    {"fn (x): x", "   ^", "a function needs a name", "an anonymous function is written `x => ..` or `(x, y) => ..`", ""},
    {"print \"x\"", "      ^^^", "expected the end of the statement, found a string",
     "to call `print`, put its arguments in parentheses: print(..)", "print(\"x\")"},
    {"{1: 2}", " ^", "the keys of a record must be names, found `1`", "a map is written in square brackets: [1: \"a\"]", ""},
    {"match x:\n  case 1 => 2", "  ^^^^", "a `match` arm does not begin with `case`",
     "delete `case`; an arm is written `pattern => value`", "match x:\n  1 => 2"},
    {"match x:\n  else => 2", "  ^^^^", "expected a pattern, found `else`", "write the default arm as `_ => ..`",
     "match x:\n  _ => 2"},
    {"x => test \"a\": assert y", "     ^^^^", "a test must be declared at the top level", "move it out of the enclosing block or brackets", ""},
    {"for x in xs: test \"a\": assert y", "             ^^^^", "a test must be declared at the top level",
     "move it out of the enclosing block or brackets", ""},
    {"fn f(x) uses {h: Int}: x", "              ^^^^^^", "`uses` can only list the names of capabilities",
     "write their names: `uses {fs, http}`", ""},
    {"fn f(x: [Int]): x", "        ^", "expected a type, found `[`", "write `List[T]` for a list, or `Map[K, V]` for a map", ""},
    {"a = b = c", "      ^", "assignments cannot be chained", "write two assignments: `b = ..; a = b`", ""},
    {"a \\\n + b", "  ^", "a backslash does not continue a line",
     "end the line with an operator, begin the next line with `|`, `.` or `,`, or use parentheses", ""},
    // Of this one.
    {"stdin | count > 3", "              ^", "an operator after a pipeline needs parentheses", "write `(stdin | count) > ..`", "(stdin | count) > 3"},
    {"xs | x => x + 1", "     ^^^^^^^^^^", "`|` must be followed by a name, a call or an expression in parentheses",
     "put the function in parentheses: `| (x => ..)`", "xs | (x => x + 1)"},
    {"xs | 3", "     ^", "`|` must be followed by a name, a call or an expression in parentheses", "", ""},
    {"for x in xs: if x>3: continue; print(x)", "                               ^^^^^^^^",
     "this statement is unreachable: the preceding `continue` leaves the block", "write `(if x>3: continue);` before it",
     "for x in xs: (if x>3: continue); print(x)"},
    {"fn f(x):\n  return x\n  print(x)", "  ^^^^^^^^", "this statement is unreachable: the preceding `return` leaves the block",
     "delete it, or indent it less", ""},
    {"while a: break; b", "                ^", "this statement is unreachable: the preceding `break` leaves the block",
     "write `(while a: break);` before it", "(while a: break); b"},
    {"a == not b", "     ^^^", "`not` has lower precedence than the operator before it", "put it in parentheses: `(not ..)`", ""},
    {"if if a: b: c", "   ^^", "a block cannot begin in the header of another block", "put it in parentheses", ""},
    {"a\n  | f\n  .g()", "  ^", "a line that begins with `.` cannot follow a line that begins with `|`",
     "put the lines above in parentheses, or write it at the end of the line above", ""},
    {"match x: 1 => a; print(b)", "                         ^", "expected `=>` after the pattern, found the end of the input",
     "here `;` separates arms: put an arm's statements, or the whole `match`, in parentheses", ""},
    {"match x:\n  1, 2 => a", "   ^", "expected `=>` after the pattern, found `,`",
     "alternatives are written `a | b`, tuples `(a, b)`", ""},
    {"match x:\n  Foo: Int => a", "  ^^^", "a capitalised name in a pattern cannot bind a variable", "begin it with a lowercase letter", ""},
    {"match x:\n  {Foo, ...rest} => a", "   ^^^", "a capitalised name in a pattern cannot bind a variable", "write `Foo: ` and a name that begins with a lowercase letter", ""},
    {"match x: \"a \\(b)\" => a", "         ^^^^^", "a string in a pattern cannot contain `\\(..)`", "compare in a guard: `s if s == ..`", ""},
    {"f(if: 3)", "  ^^", "the reserved word `if` cannot be used as an argument name", "choose another name for the parameter", ""},
    {"fn f(in): 3", "     ^^", "the reserved word `in` cannot be used as a parameter name", "choose another name", ""},
    {"spawn f", "      ^", "`spawn` needs a call", "write `spawn f(..)`", ""},
    {"type T = A(Int)", "           ^^^", "a field needs a name and a type", "write `name: Int`", ""},
    {"x: Int", "      ^", "a variable with a type annotation needs a value", "write `x: Int = ..`", ""},
    {"foo:\n  x", "^^^", "`foo:` does not open a block", "a block can follow `if`, `elif`, `else`, `for`, `while`, `match`, `select`, `try`, `catch`, `finally` or `fn`", ""},
    {"f() = 3", "^^^", "cannot assign to this expression", "assign to a variable, optionally followed by fields and indices", ""},
    {"xs[0..2] = 3", "^^^^^^^^", "cannot assign to this expression", "a slice cannot be assigned to", ""},
    {"[1, 2: 3]", "    ^^^^", "a list cannot contain a `key: value` entry", "in a map, every item needs a key: `[1: .., \"a\": 2]`", ""},
    {"(x = 1, 2)", "      ^", "a tuple cannot contain an assignment", "to name arguments of a call, write `f(a: 1, b: 2)`", ""},
    {"x = a,", "      ^", "expected an expression after `,`", "to continue on the next line, move the `,` to the start of that line", ""},
    {"x.5", "  ^", "expected a name after `.`, found `5`", "write `[0]` to get an item; a number must begin with a digit, as in `0.5`", ""},
    {"else: 3", "^^^^", "`else` without an `if`", "write an `if ..:` before it", ""},
    {"x = catch e: 3", "    ^^^^^", "`catch` without a `try`", "write a `try: ..` before it", ""},
    // Layout.
    {"if a:\n\tb", "^^^^", "tabs are not allowed in indentation", "indent with spaces", "if a:\n    b"},
    {"a\n  b", "  ^", "this line is indented, but the previous line does not open a block",
     "open a block with `:` or `=>`, or begin a continuation line with `|`, `.` or `,`", ""},
    {"if a:\n    b\n  c\nd", "  ^", "this line's indentation does not match any enclosing block",
     "the enclosing blocks begin in columns 1 and 5", ""},
    {"  a\nb", "^", "this line is indented less than the first line",
     "start every top-level statement in the same column as the first line", ""},
    {"if a:\nb", "    ^", "expected an indented block after `if ..:`",
     "indent the lines that belong to it, or write it on the same line", ""},
    // Brackets.
    {"f(a, b\ng(c)\nh", " ^", "`(` is never closed", "it was opened here: write `)` where it ends", ""},
    {"f([a)", "  ^", "`[` is never closed", "write `]` before the enclosing bracket is closed", ""},
    {"f(a]", "   ^", "`]` does not close `(`", "write `)`", "f(a)"},
    {"a)", " ^", "`)` has no matching opening bracket", "delete it", "a"},
    {"f(1 2)", "    ^", "expected `,` or `)`, found `2`", "write `,` or `)` before it", ""},
    // Lexemes.
    {"\"abc\\q\"", "    ^^", "`\\q` is not a valid escape sequence", "write `\\\\` for a backslash, or r\"..\" for a raw string",
     "\"abc\\\\q\""},
    {"\"\\x4\"", " ^^", "`\\x` needs two hexadecimal digits", "write the byte as \\x41", ""},
    {"\"\\u{110000}\"", " ^^^^^^^^^^", "`\\u` needs a code point in braces", "write it as \\u{1F600}", ""},
    {"b\"\\u{41}\"", "  ^^", "`\\u` is not a valid escape sequence", "the escape sequences in a bytes literal are \\n \\t \\r \\0 \\e \\\\ \\\" \\' \\xHH", "b\"\\\\u{41}\""},
    {"x = \"abc\ny", "    ^^^^", "this string is not closed on its line",
     "write \" where it ends, or use \"\"\" for a multi-line string", ""},
    {"x = \"\"\"abc\ny", "    ^^^", "this string is never closed", "write \"\"\" where it ends", ""},
    {"x = \"a \\(b\ny", "    ^^^^^^", "this string's `\\(` is not closed on its line",
     "write `)` and the closing quote, or use `\"\"\"`", ""},
    {"\"\\()\"", " ^^", "the interpolation `\\()` is empty", "write an expression, or `\\\\(` for a literal backslash and parenthesis", ""},
    {"5foo", " ^^^", "`foo` is not a known unit",
     "the units are ns us ms s min h d and kb mb gb tb kib mib gib tib; a name cannot begin with a digit", ""},
    {"9223372036854775808", "^^^^^^^^^^^^^^^^^^^", "this number does not fit into an Int", "the largest Int is 9223372036854775807", ""},
    {"1e999", "^^^^^", "this number does not fit into a Float", "", ""},
    {"0xfg", "^^^^", "`0xfg` is not a valid number in base 16", "the valid digits are 0 to 9 and a to f", ""},
    {".5", "^^", "a number must begin with a digit", "write `0.5`", "0.5"},
    {"x = $y", "    ^", "the character `$` has no meaning here", "write `y`", "x = y"},
    {"x = \xE2\x80\x9C" "abc\xE2\x80\x9D", "    ^", "the character `\xE2\x80\x9C` (U+201C) is not allowed here",
     "strings use straight quotes: \" or '", ""},
    {"x = 1\xff", "     ^", "byte 0xff is not valid UTF-8", "a program must be UTF-8, except inside strings and comments", ""},
};

std::string apply(std::string text, std::vector<Edit> edits) {
  std::stable_sort(edits.begin(), edits.end(), [](const Edit& a, const Edit& b) { return a.span.begin > b.span.begin; });
  for (const Edit& edit : edits) text.replace(edit.span.begin, edit.span.end - edit.span.begin, edit.text);
  return text;
}

std::string caret_line(const Diagnostic& diagnostic) {
  std::string text = render(diagnostic, {});
  std::size_t at = text.find('\n', text.find('\n') + 1) + 1;
  std::string line = text.substr(at, text.find('\n', at) - at);
  return line.substr(line.find("| ") + 2);
}

}  // namespace

TEST_CASE("each mistake gets its message, caret, advice and edit") {
  for (const Wrong& wrong : gallery) {
    INFO(wrong.text);
    Parsed parsed = parse_text(wrong.text);
    REQUIRE(!parsed.ok());
    INFO(render(parsed.diagnostics[0], {}));
    const Diagnostic& first = parsed.diagnostics[0];
    CHECK(parsed.diagnostics.size() == 1);
    CHECK(first.message == wrong.message);
    CHECK(first.advice == wrong.advice);
    CHECK(caret_line(first) == wrong.carets);
    CHECK(first.edits.empty() == wrong.fixed.empty());
    if (wrong.fixed.empty()) continue;
    std::string fixed = apply(std::string(wrong.text), first.edits);
    CHECK(fixed == wrong.fixed);
    CHECK(parse_text(fixed).ok());
  }
}

TEST_CASE("one text reports all its errors, each once") {
  Parsed parsed = parse_text(
      "a && b\n"
      "x = = 3\n"
      "fn f(x):\n"
      "  y = xs[1:2]\n"
      "  if y z:\n"
      "    w\n"
      "  else:\n"
      "    v\n"
      "  g(a b)\n"
      "  return 1\n"
      "h(1,\n"
      "  2 3)\n"
      "match x:\n"
      "  1: 2\n"
      "  3 => 4 5\n"
      "ok = f(x =>\n"
      "  q $\n"
      "  r)\n"
      "\"\\q\"\n");
  std::vector<unsigned> lines;
  for (const Diagnostic& diagnostic : parsed.diagnostics)
    lines.push_back(diagnostic.source->position(diagnostic.span.begin).line);
  CHECK(lines == std::vector<unsigned>{1, 2, 4, 5, 9, 12, 14, 15, 17, 19});
}

TEST_CASE("an unclosed bracket hides what stands before it as little as what it is") {
  Parsed parsed = parse_text("a && b\nf(1,\nx = 2\ny = 3\n");
  REQUIRE(parsed.diagnostics.size() == 2);
  CHECK(parsed.diagnostics[0].message == "`&&` is not an operator");
  CHECK(parsed.diagnostics[1].message == "`(` is never closed");
}

TEST_CASE("a bracket's error names where it was opened") {
  Parsed parsed = parse_text("f(1,\n  2\n  3)");
  REQUIRE(parsed.diagnostics.size() == 1);
  REQUIRE(parsed.diagnostics[0].notes.size() == 1);
  CHECK(parsed.diagnostics[0].notes[0].span.begin == 1);
  parsed = parse_text("f(\n a]");
  REQUIRE(parsed.diagnostics.size() == 1);
  REQUIRE(parsed.diagnostics[0].notes.size() == 1);
  CHECK(parsed.diagnostics[0].notes[0].message == "`(` was opened here");
}

TEST_CASE("a text that is no program gets one error") {
  std::string binary(100000, '\0');
  CHECK(parse_text(binary).diagnostics.size() == 1);
  std::string noise;
  std::mt19937 random(7);
  for (int i = 0; i < 100000; ++i) noise += static_cast<char>(random());
  CHECK(parse_text(noise).diagnostics.size() < 200);
  CHECK(!parse_text(noise).ok());
}
