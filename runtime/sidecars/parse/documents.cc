#include "runtime/sidecars/parse/documents.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/words/text/text_decoder.h"

namespace m31::runtime {
namespace {

constexpr std::size_t document_bytes_max = std::size_t{64} << 20;

void require_utf8(std::string_view text) {
  if (words::is_valid(text)) return;
  std::size_t line = 1;
  for (std::size_t end = 0; (end = text.find('\n')) != std::string_view::npos && words::is_valid(text.substr(0, end));
       ++line)
    text.remove_prefix(end + 1);
  throw DocumentError(
      fmt::format("line {} is not valid UTF-8: save the file as UTF-8, or convert it with `iconv`", line));
}

void write_document(std::string_view format, std::string_view bytes, DocumentWriter& out) {
  if (bytes.size() > document_bytes_max)
    throw DocumentError(
        fmt::format("the input is larger than {} MiB: divide it into several files", document_bytes_max >> 20));
  const auto decoded = words::whole_text(data::Text(bytes), document_bytes_max);
  if (!decoded) throw DocumentError(decoded.error());
  std::string_view text = decoded->view();
  if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
  // Editors change the encoding of XML without changing its declaration. Other encodings are hardly ever valid UTF-8.
  if (format.starts_with("xml"))
    return read_xml(text, words::is_valid(text), format.substr(std::min<std::size_t>(format.size(), 4)), out);
  require_utf8(text);
  (format == "yaml" ? read_yaml : format == "markdown" ? convert_markdown : read_toml)(text, out);
}

}  // namespace

DocumentError::DocumentError(std::size_t line, std::size_t column, std::string_view problem)
    : std::runtime_error(fmt::format("line {}, column {}: {}", line, column, problem)) {}

std::string about_deep_nesting() {
  return fmt::format("the document is nested more than {} levels deep", data::document_levels_max);
}

void DocumentWriter::mark(data::DocumentMark which) {
  if (payload_.overfull()) throw DocumentError(payload_.too_large().message);
  payload_.bytes() += static_cast<char>(which);
}

void DocumentWriter::scalar(const data::PackedCell& value) {
  mark(data::DocumentMark::scalar);
  value.write(payload_.bytes());
}

void DocumentWriter::cell(std::string_view text) {
  mark(data::DocumentMark::cell);
  data::write_sized(text, payload_.bytes());
}

void DocumentWriter::key(std::string_view name) {
  mark(data::DocumentMark::key);
  data::write_sized(name, payload_.bytes());
}

void DocumentWriter::warn(std::string message) {
  if (warning_.empty()) warning_ = std::move(message);
}

ParseResult read_document(std::string_view format, std::string_view bytes, Payload& document) {
  DocumentWriter out(document);
  try {
    write_document(format, bytes, out);
  } catch (const DocumentError& error) {
    return std::unexpected(
        Refusal{ParseVerdict::bad_data, fmt::format("{}: {}", format.substr(0, format.find(' ')), error.what())});
  }
  std::string warning;
  data::write_sized(out.warning(), warning);
  document.bytes().insert(0, warning);
  return document.overfull() ? std::unexpected(document.too_large()) : ParseResult();
}

}  // namespace m31::runtime
