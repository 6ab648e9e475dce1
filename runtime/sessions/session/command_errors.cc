#include "runtime/sessions/session/command_errors.h"

#include <algorithm>
#include <ranges>

#include "kernel/base/utf8.h"
#include "kernel/checker/describe.h"

namespace m31::runtime {

namespace {

// A file of the library has a name such as "m31/shell.m31". More text may follow it.
bool starts_with_library_file(std::string_view text) {
  return text.starts_with("m31/") && types::is_library_module(text.substr(4, text.find(".m31") - 4));
}

// Moves places from the generated code to the typed line. Both end in the operand of the command, except for a closing
// parenthesis or question marks. A place outside of the operand becomes the whole line.
class TypedPlaces {
 public:
  TypedPlaces(std::string_view typed, std::string_view code) : typed_(typed), code_(code) {
    if (typed.ends_with("??")) typed.remove_suffix(2);
    if (code.starts_with("shell.") && code.ends_with(')')) code.remove_suffix(1);
    const auto [in_typed, in_code] = std::mismatch(typed.rbegin(), typed.rend(), code.rbegin(), code.rend());
    typed_begin_ = static_cast<std::uint32_t>(typed.rend() - in_typed);
    operand_ = {static_cast<std::uint32_t>(code.rend() - in_code), static_cast<std::uint32_t>(code.size())};
  }

  // Returns false if the place is in generated code, where an edit means nothing.
  bool move(syntax::SourcePtr& source, syntax::Span& span) const {
    if (!source || source->text() != code_) return true;
    source = std::make_shared<const syntax::Source>(source->name(), std::string(typed_));
    return move(span);
  }

  bool move(syntax::Span& span) const {
    const bool is_typed = span.begin >= operand_.begin && span.end <= operand_.end;
    span = is_typed ? syntax::Span{span.begin - operand_.begin + typed_begin_, span.end - operand_.begin + typed_begin_}
                    : syntax::Span{0, static_cast<std::uint32_t>(typed_.size())};
    return is_typed;
  }

 private:
  std::string_view typed_, code_;
  syntax::Span operand_;
  std::uint32_t typed_begin_ = 0;
};

void move_to_typed_line(syntax::Diagnostic& diagnostic, const TypedPlaces& places, std::string_view code) {
  const bool is_in_cell = diagnostic.source && diagnostic.source->text() == code;
  bool can_edit = places.move(diagnostic.source, diagnostic.span);
  for (syntax::Edit& edit : diagnostic.edits) can_edit &= !is_in_cell || places.move(edit.span);
  if (!can_edit && !diagnostic.edits.empty()) {
    diagnostic.edits.clear();
    diagnostic.advice.clear();
  }
  for (syntax::Note& note : diagnostic.notes) places.move(note.source, note.span);
}

// Returns the lines of a call trace that name the user's own functions.
std::string own_calls(std::string_view report) {
  std::string calls;
  bool is_own = false;
  for (const auto each : std::views::split(report.substr(std::min(report.find("\n  in "), report.size())), '\n')) {
    const std::string_view line(each.begin(), each.end());
    if (line.starts_with("  in "))
      is_own = !line.starts_with("  in <cell>") && !starts_with_library_file(line.substr(line.rfind('(') + 1));
    if (is_own && !line.empty()) calls.append(line) += '\n';
  }
  return calls;
}

}  // namespace

void quote_as_typed(Event& event, std::string_view typed, std::string_view code) {
  if (event.diagnostics.empty() || (event.kind != Event::Kind::diagnostics && event.kind != Event::Kind::error)) return;
  typed = words::trim(typed);
  const bool is_generated = typed != words::trim(code);
  if (typed.contains('\n') || (!is_generated && !typed.starts_with(':'))) return;
  for (syntax::Diagnostic& each : event.diagnostics) {
    std::erase_if(each.notes, [](const syntax::Note& note) {
      return note.source && starts_with_library_file(note.source->name());
    });
    if (is_generated) move_to_typed_line(each, TypedPlaces(typed, code), code);
    if (typed == ":page" && each.unknown_name == "_") {
      each.message = "there is no last result to show";
      each.advice = "write `:page` followed by a string or a table";
    }
  }
  if (event.kind == Event::Kind::error) event.text = syntax::render(event.diagnostics[0], {}) + own_calls(event.text);
}

}  // namespace m31::runtime
