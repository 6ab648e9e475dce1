#include "kernel/syntax/hidden_errors.h"

#include <algorithm>

#include "kernel/syntax/parser.h"

namespace m31::syntax {
namespace {

constexpr std::size_t reparsed_bytes_max = std::size_t{64} << 10, reparsed_errors_max = 200, reparses_max = 16;

class EditSet {
 public:
  // All or none; false: there are none, or one overlaps an earlier one.
  bool add(const std::vector<Edit>& more) {
    for (const Edit& a : more)
      for (const Edit& b : edits_)
        if (a.span.begin == b.span.begin || (a.span.begin < b.span.end && b.span.begin < a.span.end)) return false;
    edits_.insert(edits_.end(), more.begin(), more.end());
    std::ranges::stable_sort(edits_, {}, [](const Edit& each) { return each.span.begin; });
    return !more.empty();
  }

  std::string applied_to(std::string_view text) const {
    std::string made;
    std::size_t at = 0;
    for (const Edit& each : edits_) {
      if (each.span.begin > at) made += text.substr(at, each.span.begin - at);
      made += each.text;
      at = std::min<std::size_t>(each.span.end, text.size());
    }
    return made.append(text.substr(at));
  }

  // From the edited text to the original one. False: an end of it lies in what an edit wrote.
  bool map_back(Span& span) const {
    const bool is_empty = span.begin == span.end;
    return map_back(span.begin, !is_empty) && map_back(span.end, false) && span.begin <= span.end;
  }

 private:
  bool map_back(std::uint32_t& offset, bool skips_deleted) const {
    std::int64_t at = offset;
    for (const Edit& each : edits_) {
      const auto written = static_cast<std::int64_t>(each.text.size());
      if (at < each.span.begin || (at == each.span.begin && (written > 0 || !skips_deleted))) break;
      if (at < each.span.begin + written) return false;
      at += each.span.end - each.span.begin - written;
    }
    offset = static_cast<std::uint32_t>(at);
    return true;
  }

  std::vector<Edit> edits_;  // in the order of the text
};

}  // namespace

void add_hidden_errors(const SourcePtr& source, std::vector<Diagnostic>& errors) {
  const auto is_small = [&] {
    return source->text().size() <= reparsed_bytes_max && errors.size() <= reparsed_errors_max;
  };
  if (!is_small()) return;
  EditSet edits;
  bool goes_on = false;
  for (const Diagnostic& each : errors) goes_on |= edits.add(each.edits);
  for (std::size_t round = 0; goes_on && round < reparses_max && is_small(); ++round) {
    goes_on = false;
    const EditSet made = edits;
    for (Diagnostic& found : parse(std::make_shared<const Source>("", made.applied_to(source->text()))).diagnostics) {
      // One without an edit may come of an edit that was a wrong guess.
      if (found.severity != Severity::error || !made.map_back(found.span) ||
          !std::ranges::all_of(found.edits, [&](Edit& each) { return made.map_back(each.span); }) ||
          !edits.add(found.edits))
        continue;
      goes_on = true;
      found.source = source;
      found.notes.clear();
      errors.push_back(std::move(found));
    }
  }
  std::ranges::stable_sort(errors, {}, [](const Diagnostic& each) { return each.span.begin; });
}

}  // namespace m31::syntax
