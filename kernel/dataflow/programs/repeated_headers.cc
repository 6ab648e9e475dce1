#include "kernel/dataflow/programs/repeated_headers.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>

namespace m31::dataflow {
namespace {

std::string_view line_at_start(std::string_view lines) { return lines.substr(0, lines.find('\n') + 1); }

std::string_view shown_start(std::string_view lines) {
  return lines.substr(0, std::min<std::size_t>(lines.find('\n'), 60));
}

std::string_view common_lines(std::string_view a, std::string_view b) {
  a = a.substr(0, static_cast<std::size_t>(std::ranges::mismatch(a, b).in1 - a.begin()));
  return a.substr(0, a.rfind('\n') + 1);
}

// Returns whether the first cell of the lines is one of those of the header.
bool begins_with_column(std::string_view lines, std::string_view header) {
  constexpr std::string_view separators = ",;\t\r\n";
  const std::string_view name = lines.substr(0, lines.find_first_of(separators));
  const auto folded = [](unsigned char c) { return std::tolower(c); };
  for (std::size_t at = 0, end = 0; !name.empty() && at < header.size(); at = end + 1) {
    end = std::min(header.find_first_of(separators, at), header.size());
    if (std::ranges::equal(name, header.substr(at, end - at), {}, folded, folded)) return true;
  }
  return false;
}

std::string about_other_header(std::string_view header, std::string_view first) {
  return fmt::format(
      "the output begins with the header `{}`, but the first one was `{}`: map each file by itself, or let the program "
      "print the same columns for all",
      shown_start(header), shown_start(first));
}

}  // namespace

void RepeatedHeaders::note_input(const words::Piece& block) {
  if (block.place.offset == 0) inputs_.emplace_back(shape_.header_of(block.bytes.view()));
}

// A line of numbers, or one that occurs twice in the output of a block, is a row.
std::string_view RepeatedHeaders::possible_header(std::string_view output) const {
  std::size_t size = 0;
  for (std::uint64_t i = 0; i < std::max<std::uint64_t>(shape_.header_lines, 1) && size < output.size(); ++i) {
    const std::string_view line = line_at_start(output.substr(size));
    if (line.find_first_not_of("0123456789+-.,; \t\r\n") == std::string_view::npos) break;
    if (output.substr(size).contains('\n' + std::string(line))) break;
    size += line.size();
  }
  return output.substr(0, size);
}

auto RepeatedHeaders::judge(const words::BlockPlace& place, std::string_view output) -> Verdict {
  if (place.offset == 0) {
    input_ = std::move(inputs_.front());
    inputs_.pop_front();
    file_has_output_ = has_dropped_ = false;
  }
  if (output.empty()) return {};
  const bool is_first = !std::exchange(has_output_, true), is_first_of_file = !std::exchange(file_has_output_, true);
  // Tools add lines with the time of day to a header that has a prefix, so such headers need not be equal.
  const std::string_view header = shape_.header_of(output);
  if (header.empty() || (shape_.header_prefix.empty() && header != input_))
    return judge_own_header(output, is_first_of_file);
  Verdict verdict{is_first ? 0 : header.size()};
  const std::string_view names = header.substr(header.substr(0, header.size() - 1).rfind('\n') + 1);
  has_printed_names_ = has_printed_names_ || is_first;
  if (is_first)
    printed_ = names;
  else if (is_first_of_file && names != printed_)
    verdict.error = about_other_header(names, printed_);
  return verdict;
}

auto RepeatedHeaders::judge_own_header(std::string_view output, bool is_first_of_file) -> Verdict {
  const std::string_view start = possible_header(output), repeated = common_lines(start, printed_);
  if (has_dropped_ && repeated.size() < printed_.size())
    return {.error =
                fmt::format("earlier blocks began with `{}`, which was dropped as a header, but this one does not: "
                            "let the program print a header",
                            shown_start(printed_.substr(repeated.size())))};
  if (is_first_of_file && begins_with_column(start, input_) && std::exchange(has_printed_names_, true) &&
      repeated.empty())
    return {.error = about_other_header(start, printed_)};
  printed_ = is_first_of_file && repeated.empty() ? start : repeated;
  has_more_lines_ = has_more_lines_ || output.size() > printed_.size();
  if (repeated.empty()) return {};
  if (!has_more_lines_ && !input_.contains(repeated.substr(0, repeated.find_first_of(",; \t\r\n"))))
    return {.warning = fmt::format(
                "sh.map has kept `{}`, which is all that several blocks have printed, although it may be a header",
                shown_start(repeated))};
  has_dropped_ = true;
  return {repeated.size()};
}

}  // namespace m31::dataflow
