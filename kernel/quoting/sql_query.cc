// Writes the values in a query as literals of its dialect of SQL. PostgreSQL must have standard_conforming_strings, and
// MySQL must have ANSI_QUOTES, escapes with backslashes, and UTF-8.
#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cmath>
#include <vector>

#include "kernel/quoting/outline.h"

namespace m31::quoting {
namespace {

bool is_sql_word_character(unsigned char c) { return std::isalnum(c) || c == '_' || c >= 0x80; }

std::string doubled(std::string_view text, char quote) { return with_escapes(text, {&quote, 1}, {&quote, 1}); }

// It reads just enough of the query to know what may be written at each hole.
class QueryWriter {
 public:
  QueryWriter(Parts parts, Language dialect, int depth)
      : outline_(parts),
        dialect_(dialect),
        is_like_postgres_(dialect == Language::duckdb || dialect == Language::postgres),
        depth_(depth) {}

  std::string write() {
    if (outline_.holes.empty()) return std::move(outline_.text);
    while (!rest().empty()) token();
    return std::move(out_);
  }

 private:
  struct Bracket {
    bool has_values = false;  // It follows `in`, or is a row of `values`.
    bool is_row = false;
  };

  std::string_view rest() const { return std::string_view(outline_.text).substr(at_); }
  const Outline::Hole& hole() const {
    static const Outline::Hole none;
    const auto found = outline_.holes.find(at_);
    return found == outline_.holes.end() ? none : found->second;
  }
  void copy(std::size_t bytes) {
    append(out_, rest().substr(0, bytes));
    at_ += std::min(bytes, rest().size());
  }
  std::size_t word_length(std::size_t from) const {
    while (from < rest().size() && is_sql_word_character(rest()[from])) ++from;
    return from;
  }

  bool begins_line_comment() const {
    if (dialect_ != Language::mysql) return rest().starts_with("--");
    const bool has_blank = rest().size() > 2 && std::isspace(static_cast<unsigned char>(rest()[2]));
    return rest().starts_with('#') || (rest().starts_with("--") && has_blank);
  }

  std::string escaped(std::string_view text, char quote) const {
    const bool has_backslashes = dialect_ == Language::mysql && quote == '\'';
    return doubled(has_backslashes ? doubled(text, '\\') : std::string(text), quote);
  }

  void token() {
    const char next = rest()[0];
    if (const Part* value = hole().value) {
      ++at_;
      write_value(*value);
      previous_ = "value";
    } else if (std::isspace(static_cast<unsigned char>(next))) {
      copy(1);
    } else if (begins_line_comment()) {
      unprotected(1, "\n");
    } else if (rest().starts_with("/*")) {
      unprotected(2, "*/");
    } else if (next == '\'' || next == '"' || (next == '`' && !is_like_postgres_)) {
      quoted(next);
      previous_ = "value";
    } else if (next == '[' && dialect_ == Language::sqlite) {
      unprotected(1, "]");
    } else if (next == '$' && is_like_postgres_ && rest().substr(word_length(1)).starts_with('$')) {
      unprotected(word_length(1) + 1, rest().substr(0, word_length(1) + 1));
    } else {
      word_or_sign();
    }
  }

  void word_or_sign() {
    std::string text(rest().substr(0, std::max<std::size_t>(word_length(0), 1)));
    std::ranges::transform(text, text.begin(), [](unsigned char c) { return static_cast<char>(std::tolower(c)); });
    if (text == "not" || (text == "in" && previous_ != "not")) membership_at_ = out_.size();
    copy(text.size());
    if (text == "(") {
      const bool is_row = previous_ == "values" || previous_ == "next row";
      brackets_.push_back({is_row || previous_ == "in", is_row});
    } else if (text == ")" && !brackets_.empty()) {
      if (brackets_.back().is_row) text = "end of row";
      brackets_.pop_back();
    } else if (text == "," && previous_ == "end of row") {
      text = "next row";
    } else if ((text == "select" || text == "from" || text == "with") && !brackets_.empty()) {
      brackets_.back().has_values = false;
    }
    if (text == "and" && std::exchange(is_in_between_, false))
      text = "between";
    else if (text == "between")
      is_in_between_ = true;
    if ((text == "not" && previous_ == "is") || (text == "from" && previous_ == "distinct")) text = "is";
    previous_ = std::move(text);
  }

  // These have no escapes, so a string could end them. Only DuckDB and PostgreSQL nest comments.
  void unprotected(std::size_t opening, std::string_view closing) {
    copy(opening);
    for (int open = 1; open > 0 && !rest().empty();) {
      if (const Part* value = hole().value) {
        write_harmless(*value);
      } else if (const bool ends = rest().starts_with(closing);
                 ends || (is_like_postgres_ && closing == "*/" && rest().starts_with("/*"))) {
        open += ends ? -1 : 1;
        copy(closing.size());
      } else {
        copy(1);
      }
    }
  }

  void write_harmless(const Part& value) {
    if (!is_harmless(value))
      throw Refusal{&value, "a string cannot be quoted in a comment, or in `[..]`, `$$..$$` or `E'..'`",
                    "put it between plain quotes: `'\\(value)'`"};
    append(out_, value.text);
    ++at_;
  }

  void quoted(char quote) {
    const bool follows_unicode_mark = previous_ == "&" && (out_.ends_with("u&") || out_.ends_with("U&"));
    const bool has_escapes = is_like_postgres_ && ((quote == '\'' && previous_ == "e") || follows_unicode_mark);
    const bool has_backslashes = dialect_ == Language::mysql ? quote == '\'' : has_escapes && !follows_unicode_mark;
    for (copy(1); !rest().empty();) {
      const Outline::Hole& here = hole();
      if (here.value && has_escapes) {
        write_harmless(*here.value);
      } else if (here.fragment && !has_escapes) {
        append(out_, escaped(sql_query(inside(*here.fragment), dialect_, deeper(*here.fragment, depth_)), quote));
        at_ = here.fragment_end;
      } else if (here.value) {
        append(out_, escaped(text_of_single(*here.value, "query"), quote));
        ++at_;
      } else if (has_backslashes && rest()[0] == '\\') {
        copy(1);
        if (const Part* const next = hole().value ? hole().value : hole().fragment)
          throw Refusal{next, "a backslash before a value would escape its first character", "double the backslash"};
        copy(1);
      } else if (has_escapes && rest().starts_with("''")) {
        copy(2);
      } else if (rest()[0] == quote) {
        return copy(1);
      } else {
        copy(1);
      }
    }
  }

  bool is_among_values() const {
    return (previous_ == "(" || previous_ == ",") && !brackets_.empty() && brackets_.back().has_values;
  }

  bool is_compared() const {
    const std::string_view after = rest().substr(std::min(rest().find_first_not_of(" \t\n"), rest().size()));
    const bool follows_comparison = previous_ == "=" || previous_ == "<" || previous_ == ">" || previous_ == "between";
    return (follows_comparison || (is_among_values() && !brackets_.back().is_row)) && !after.starts_with('+') &&
           (!after.starts_with('-') || after.starts_with("--"));
  }

  void write_value(const Part& value) {
    if (value.kind != Part::Kind::list || !is_among_values()) return append(out_, literal(value));
    if (inside(value).empty()) return write_empty_list();
    for (const Part& item : inside(value)) append(out_, (&item == &value + 1 ? "" : ", ") + literal(item));
  }

  // Only SQLite has an empty `in ()`. PostgreSQL takes the null of a subquery for text, but infers the type of an
  // array.
  void write_empty_list() {
    if (dialect_ != Language::postgres || previous_ != "(" || brackets_.back().is_row)
      return append(out_,
                    dialect_ == Language::mysql ? "select null from dual where false" : "select null where false");
    const bool is_negated = std::tolower(out_[membership_at_]) == 'n';
    out_.resize(membership_at_);
    append(out_, is_negated ? "<> all('{}'" : "= any('{}'");
  }

  std::string literal(const Part& value) const {
    const std::string_view text = text_of_single(value, "query");
    switch (value.kind) {
      case Part::Kind::integer:
        return fmt::format(fmt::runtime(text.starts_with('-') ? "({})" : "{}"), text);
      case Part::Kind::real:
        return real_literal(text);
      case Part::Kind::boolean:
        return fmt::format("({})", is_like_postgres_ ? text : text == "True" ? "1" : "0");
      case Part::Kind::date:
        return dialect_ != Language::sqlite ? "(date " + string_literal(text) + ")" : string_literal(text);
      case Part::Kind::time:
        // Without a type, it takes that of the column, and so means the same moment with and without a zone.
        if (dialect_ == Language::sqlite || is_compared()) return string_literal(text);
        return (dialect_ == Language::postgres ? "(timestamptz " : "(timestamp ") + string_literal(text) + ")";
      case Part::Kind::word:
        throw Refusal{&value, "SQL has no literal for this value",
                      "convert it to a number, or write `'\\(value)'` for its text"};
      default:
        check_place_of_string(value);
        return string_literal(text);
    }
  }

  // The blank keeps it from joining a prefix, as in `x'..'`, or a literal that follows.
  std::string string_literal(std::string_view text) const {
    const bool follows_word = !out_.empty() && (is_sql_word_character(out_.back()) || out_.back() == '\'');
    return fmt::format("{}'{}'{}", follows_word ? " " : "", escaped(text, '\''), rest().starts_with('\'') ? " " : "");
  }

  // SQLite can misread the shortest form of a Float in its last bit, and without an exponent DuckDB reads a decimal.
  // The servers do get a decimal, because a double would make `round(price * rate, 2)` fail.
  std::string real_literal(std::string_view text) const {
    double number = NAN;
    std::from_chars(text.data(), text.data() + text.size(), number);
    if (std::isfinite(number) && dialect_ >= Language::postgres) return fmt::format("({})", text);
    if (std::isfinite(number)) {
      const std::string digits = fmt::format("{:.17g}", number);
      return fmt::format("({}{})", digits, digits.contains('e') ? "" : "e0");
    }
    if (is_like_postgres_) return fmt::format("('{}'::float8)", number);
    if (dialect_ == Language::mysql) throw Refusal{nullptr, "MySQL has no infinity and no NaN", "pass a finite number"};
    return std::isnan(number) ? "(null)" : number > 0 ? "(9e999)" : "(-9e999)";
  }

  // Elsewhere, it may be meant as a column, and `order by 'name'` would silently do nothing.
  void check_place_of_string(const Part& value) const {
    constexpr std::string_view before_values[] = {"=",     "<",    ">",     "|",      "is",     "like",
                                                  "ilike", "glob", "match", "regexp", "escape", "between",
                                                  "when",  "then", "else",  "~",      "rlike"};
    if (std::ranges::count(before_values, previous_) == 0 && !is_among_values())
      throw Refusal{&value, "a string in this place of a query could be a value, a name or SQL",
                    "write `'\\(x)'` for a value, `\\\"\\(x)\\\"` for the name of a column or table, or `\\(raw(x))` "
                    "for SQL that you trust"};
  }

  Outline outline_;
  const Language dialect_;
  const bool is_like_postgres_;
  const int depth_;
  std::size_t at_ = 0;
  std::size_t membership_at_ = 0;  // The last `in` or `not in` begins at this offset of the result.
  std::string previous_;           // This is the last token in lower case, or a description of it.
  std::vector<Bracket> brackets_;
  bool is_in_between_ = false;
  std::string out_;
};

}  // namespace

std::string sql_query(Parts parts, Language dialect, int depth) { return QueryWriter(parts, dialect, depth).write(); }

}  // namespace m31::quoting
