// Escapes the values in HTML, and refuses those that a browser would run even so.
#include <algorithm>
#include <cctype>

#include "kernel/data/markup.h"
#include "kernel/quoting/outline.h"

namespace m31::quoting {
namespace {

// Follows a page through the states of an HTML tokenizer that matter for a value.
class PageWriter {
 public:
  void write_markup(std::string_view markup) {
    append(out_, markup);
    for (const unsigned char c : markup) step(static_cast<char>(std::tolower(c)));
  }

  void write_value(const Part& value) {
    if (!is_harmless(value)) check_place(value);
    std::string escaped;
    // `data::escaped` would turn these into blanks.
    for (std::string_view rest = value.text; !rest.empty();) {
      const std::size_t end = std::min(rest.find_first_of("\n\t"), rest.size());
      append(escaped, data::escaped(rest.substr(0, end)));
      append(escaped, rest.substr(end, 1));
      rest.remove_prefix(std::min(end + 1, rest.size()));
    }
    write_markup(escaped);
    if (state_ == State::quoted && is_address() && seen_.starts_with("javascript:") && !is_harmless(value))
      throw Refusal{&value, "this value would make a link that runs a script", "use `raw` if you trust it"};
  }

  std::string take() { return std::move(out_); }

 private:
  enum class State : std::uint8_t { text, tag_name, tag, quoted, comment, script };

  bool is_address() const {
    return attribute_.ends_with("href") || attribute_.ends_with("action") || attribute_ == "src" ||
           attribute_ == "data";
  }

  void check_place(const Part& value) const {
    if (state_ == State::tag_name || state_ == State::tag)
      throw Refusal{&value, "a string in a tag must be between quotes",
                    "write `name='\\(value)'`, or use `raw` for markup that you trust"};
    if (state_ == State::script ||
        (state_ == State::quoted && (attribute_.starts_with("on") || attribute_ == "srcdoc")))
      throw Refusal{&value, "a string cannot be escaped in a script or a style",
                    "put it into an attribute, as in `data-name='\\(value)'`, or use `raw` for code that you trust"};
  }

  void enter(State state) {
    state_ = state;
    seen_.clear();
  }

  void step(char c) {
    const bool is_blank = static_cast<unsigned char>(c) <= ' ';
    switch (state_) {
      case State::text:
        if (c == '<') enter(State::tag_name);
        return;
      case State::tag_name:
        if (seen_.empty() && !std::isalpha(static_cast<unsigned char>(c)) && c != '/' && c != '!')
          return enter(c == '<' ? State::tag_name : State::text);
        if (!is_blank && c != '>' && (c != '/' || seen_.empty()))
          return (seen_ += c) == "!--" ? enter(State::comment) : void();
        tag_ = seen_;
        enter(State::tag);
        [[fallthrough]];
      case State::tag:
        return step_in_tag(c, is_blank);
      case State::quoted:
        if (c == quote_) return enter(State::tag);
        if (!is_blank) seen_ += c;  // Browsers ignore tabs and line breaks in an address.
        return;
      case State::comment:
        return (seen_ += c).ends_with("-->") ? enter(State::text) : void();
      case State::script:
        seen_ += c;
        if (!seen_.ends_with("</" + tag_)) return;
        tag_.clear();
        return enter(State::tag);
    }
  }

  void step_in_tag(char c, bool is_blank) {
    if (c == '>') return enter(tag_ == "script" || tag_ == "style" ? State::script : State::text);
    if ((c == '"' || c == '\'') && seen_.ends_with('=')) {
      quote_ = c;
      attribute_ = seen_.substr(0, seen_.size() - 1);
      return enter(State::quoted);
    }
    if (!is_blank && c != '=' && is_after_blank_) seen_.clear();
    is_after_blank_ = is_blank || c == '/';
    if (!is_after_blank_) seen_ += c;
  }

  State state_ = State::text;
  std::string seen_;  // This is the name, value or text that is being read, in lower case.
  std::string tag_, attribute_;
  char quote_ = 0;
  bool is_after_blank_ = false;
  std::string out_;
};

}  // namespace

std::string html_page(Parts parts) {
  PageWriter page;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Part& part = parts[i];
    const bool is_list_of_code = part.kind == Part::Kind::list && parts[i + 1].kind == Part::Kind::fragment;
    if (part.kind == Part::Kind::fragment || part.kind == Part::Kind::end || is_list_of_code) continue;
    if (part.kind == Part::Kind::text)
      page.write_markup(part.text);
    else
      page.write_value(part);
    i += part.length;
  }
  return page.take();
}

}  // namespace m31::quoting
