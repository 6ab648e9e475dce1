// The readers of YAML, TOML and XML, which reply in the form of kernel/data/packed_document.h.
#pragma once

#include <stdexcept>
#include <string>
#include <string_view>

#include "kernel/data/packed_document.h"
#include "kernel/data/packed_table.h"
#include "runtime/sidecars/parse/payload.h"

namespace m31::runtime {

// `format` is "yaml", "toml" or "xml". After "xml", a space and a name ask for the elements of that name as rows.
ParseResult read_document(std::string_view format, std::string_view bytes, Payload& document);

// The readers throw this, and read_document turns it into a refusal.
struct DocumentError : std::runtime_error {
  using std::runtime_error::runtime_error;
  DocumentError(std::size_t line, std::size_t column, std::string_view problem);
};
std::string about_deep_nesting();

class DocumentWriter {
 public:
  explicit DocumentWriter(Payload& payload) : payload_(payload) {}

  void mark(data::DocumentMark which);
  void scalar(const data::PackedCell& value);
  void string(std::string_view text) { scalar({data::PackedCell::Kind::text, 0, text}); }
  void cell(std::string_view text);
  void key(std::string_view name);
  void warn(std::string message);  // Only the first warning is kept.
  const std::string& warning() const { return warning_; }

 private:
  Payload& payload_;
  std::string warning_;
};

void read_yaml(std::string_view text, DocumentWriter& out);  // It writes the list of all documents.
void read_toml(std::string_view text, DocumentWriter& out);
void convert_markdown(std::string_view text, DocumentWriter& out);  // It writes HTML, in which raw tags are escaped.
// With `is_utf8`, the encoding that the document declares is ignored.
void read_xml(std::string_view text, bool is_utf8, std::string_view row_name, DocumentWriter& out);

}  // namespace m31::runtime
