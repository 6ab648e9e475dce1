#include "kernel/quoting/code.h"

#include <fmt/format.h>

#include <vector>

#include "kernel/base/cancel.h"
#include "kernel/quoting/outline.h"

namespace m31::quoting {
namespace {

constexpr int quoted_fragments_max = 8;

// A program can construct a `Code` from any strings, so its structure cannot be assumed.
void set_lengths(std::span<Part> parts) {
  std::vector<Part*> open;
  bool is_valid = true;
  for (Part& part : parts) {
    is_valid = is_valid && std::string_view("tsifbdmwx[()").contains(static_cast<char>(part.kind));
    if (part.kind == Part::Kind::list || part.kind == Part::Kind::fragment) open.push_back(&part);
    if (part.kind != Part::Kind::end) continue;
    is_valid = is_valid && !open.empty();
    if (!is_valid) break;
    open.back()->length = static_cast<std::size_t>(&part - open.back());
    open.pop_back();
  }
  if (!is_valid || !open.empty())
    throw Refusal{nullptr, "the parts of this Code are not valid", "make it from a string literal, or with `raw`"};
}

std::string plain_text(Parts parts) {
  std::string out;
  for (std::size_t i = 0; i < parts.size(); i += parts[i].kind == Part::Kind::list ? parts[i].length + 1 : 1)
    append(out, parts[i].text);
  return out;
}

}  // namespace

Outline::Outline(Parts parts) {
  std::vector<std::pair<const Part*, std::size_t>> open;
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const Part& part = parts[i];
    if (part.kind == Part::Kind::text) {
      append(text, part.text);
    } else if (part.kind == Part::Kind::fragment) {
      open.emplace_back(&part, text.size());
    } else if (part.kind == Part::Kind::end) {
      const auto [fragment, begin] = open.back();
      open.pop_back();
      if (begin == text.size()) continue;
      holes[begin].fragment = fragment;
      holes[begin].fragment_end = text.size();
    } else {
      holes[text.size()].value = &part;
      append(text, {"\0", 1});
      i += part.length;
    }
  }
}

void append(std::string& out, std::string_view text) {
  if (out.size() + text.size() > code_bytes_max)
    throw Refusal{nullptr, fmt::format("this Code is longer than {} MiB", code_bytes_max >> 20),
                  "pass large data as input"};
  out += text;
  cancellable_work(text.size() + 16, out.capacity());
}

std::string with_escapes(std::string_view text, std::string_view special, std::string_view before,
                         std::string_view after) {
  std::string out;
  for (std::size_t at = 0; (at = text.find_first_of(special)) != text.npos; text.remove_prefix(at + 1))
    for (const std::string_view piece : {text.substr(0, at), before, text.substr(at, 1), after}) append(out, piece);
  append(out, text);
  return out;
}

std::string_view text_of_single(const Part& value, std::string_view language) {
  if (value.kind == Part::Kind::other || value.kind == Part::Kind::list || value.kind == Part::Kind::fragment)
    throw Refusal{&value, fmt::format("this place in a {} needs a single string, number or date", language),
                  value.kind != Part::Kind::other
                      ? "combine the items with `join`"
                      : "write `?? default` for a value that may be None, and convert any other one to a String"};
  if (value.text.contains('\0'))
    throw Refusal{&value, fmt::format("a value in a {} cannot contain a NUL character", language), "pass it as input"};
  return value.text;
}

int deeper(const Part& fragment, int depth) {
  if (depth < quoted_fragments_max) return depth + 1;
  throw Refusal{&fragment, fmt::format("Code is nested in more than {} levels of quotes", quoted_fragments_max),
                "put the inner code into a file"};
}

std::expected<std::string, Refusal> render(Language language, std::span<Part> parts) {
  try {
    set_lengths(parts);
    switch (language) {
      case Language::shell:
        return shell_command(parts);
      case Language::sqlite:
      case Language::duckdb:
      case Language::postgres:
      case Language::mysql:
        return sql_query(parts, language);
      case Language::html:
        return html_page(parts);
      case Language::url:
        return web_address(parts);
      default:
        return plain_text(parts);
    }
  } catch (Refusal& refusal) {
    return std::unexpected(std::move(refusal));
  }
}

}  // namespace m31::quoting
