#include "kernel/checker/manual.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <ranges>
#include <utility>

#include "kernel/base/strings.h"

namespace m31::types {
namespace {

constexpr std::size_t manual_columns = 100;
constexpr std::string_view code_fence = "```";

std::vector<std::string_view> pieces_of(std::string_view text, std::string_view separator) {
  std::vector<std::string_view> pieces;
  for (const auto piece : std::views::split(text, separator)) pieces.emplace_back(piece.begin(), piece.end());
  return pieces;
}

// It is the anchor by which the pages link to the heading.
std::string anchor_of(std::string_view heading) {
  std::string anchor;
  for (const unsigned char c : heading)
    if (std::isalnum(c) != 0 || c == ' ' || c == '-' || c == '_')
      anchor += static_cast<char>(c == ' ' ? '-' : std::tolower(c));
  return anchor;
}

// Removes the targets of links and the marks of bold text, but leaves code as it is.
std::string without_markup(std::string_view markdown) {
  std::string text;
  std::size_t link = std::string::npos;
  bool is_code = false;
  for (std::size_t at = 0; at < markdown.size(); ++at) {
    const std::string_view rest = markdown.substr(at);
    is_code ^= rest[0] == '`';
    if (!is_code && rest[0] == '[') link = text.size();
    if (!is_code && rest.starts_with("](") && rest.contains(')') && link < text.size()) {
      text.erase(link, 1);
      at += rest.find(')');
    } else if (!is_code && rest.starts_with("**")) {
      ++at;
    } else if (!rest.starts_with("\\|")) {
      text += rest[0];
    }
  }
  return text;
}

class PlainText {
 public:
  static std::string of(std::string_view markdown) {
    PlainText made;
    for (const std::string_view line : pieces_of(markdown, "\n")) made.add_line(line);
    made.add_line({});
    return std::move(made.text_);
  }

 private:
  void add_line(std::string_view line) {
    const bool is_row = line.starts_with('|'), is_fence = without_blanks(line).starts_with(code_fence);
    if (line.empty() || is_row || is_fence || line.starts_with("- ") || line.substr(1).starts_with(". "))
      end_paragraph();
    if (!is_row) heads_.clear();
    if (is_fence)
      is_code_ = !is_code_;
    else if (is_code_)
      text_ += fmt::format("    {}\n", line);
    else if (is_row)
      add_row(line);
    else if (line.empty() && !text_.ends_with("\n\n") && !text_.empty())
      text_ += '\n';
    else if (!line.empty() && !line.starts_with("!["))
      paragraph_.append(paragraph_.empty() ? "" : " ").append(without_blanks(line));
  }

  // A table is too wide for a terminal, so each row becomes an item of a list.
  void add_row(std::string_view line) {
    if (line.starts_with("|-") || line.size() < 5) return;
    const auto cells = pieces_of(line.substr(2, line.size() - 4), " | ");
    if (heads_.empty()) {
      heads_ = cells;
      return;
    }
    add_wrapped(cells[0], "  -", "   ");
    for (std::size_t i = 1; i < std::min(cells.size(), heads_.size()); ++i)
      add_wrapped(cells.size() == 2 ? std::string(cells[i]) : fmt::format("{}: {}", heads_[i], cells[i]), "     ",
                  "     ");
  }

  void end_paragraph() {
    if (!paragraph_.empty()) add_wrapped(paragraph_, " ", paragraph_.starts_with("- ") ? "   " : " ");
    paragraph_.clear();
  }

  void add_wrapped(std::string_view markdown, std::string line, std::string_view indent) {
    const std::string words = without_markup(markdown);
    for (const std::string_view word : pieces_of(words, " ")) {
      if (line.size() + word.size() >= manual_columns) text_ += std::exchange(line, indent) + "\n";
      line.append(" ").append(word);
    }
    text_ += line + "\n";
  }

  std::string text_, paragraph_;
  std::vector<std::string_view> heads_;
  bool is_code_ = false;
};

}  // namespace

std::vector<ManualSection> manual_sections() {
  std::vector<ManualSection> sections;
  for (const auto& [page, text] : manual_sources()) {
    std::string_view title;
    bool is_code = false;
    for (const std::string_view line : pieces_of(text, "\n")) {
      is_code ^= without_blanks(line).starts_with(code_fence);
      const std::string_view heading = line.substr(line.find(' ') + 1), after = line.substr(line.size());
      if (title.empty())
        sections.push_back({std::string(page), title = heading, {}, after});
      else if (!is_code && line.starts_with("##"))
        sections.push_back({fmt::format("{}#{}", page, anchor_of(heading)), title, heading, after});
      else
        sections.back().markdown = {sections.back().markdown.begin(), line.end()};
    }
  }
  return sections;
}

std::string manual_text(std::string_view topic) {
  const std::vector<ManualSection> all = manual_sections();
  const auto found = std::ranges::find(all, topic, &ManualSection::topic);
  if (found == all.end()) return {};
  const std::string body = PlainText::of(found->markdown);
  if (!found->heading.empty())
    return fmt::format("{}: {}\n\n{}`help(\"{}\")` lists the other sections of this page.\n", found->title,
                       found->heading, body, topic.substr(0, topic.find('#')));
  std::string sections;
  for (auto next = found + 1; next != all.end() && !next->heading.empty(); ++next)
    sections += fmt::format("    help(\"{}\")\n", next->topic);
  return fmt::format("{}\n\n{}{}{}", found->title, body, sections.empty() ? "" : "Its sections are:\n", sections);
}

}  // namespace m31::types
