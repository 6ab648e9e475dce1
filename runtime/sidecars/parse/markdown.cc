#include <md4c-html.h>

#include "runtime/sidecars/parse/documents.h"

namespace m31::runtime {

void convert_markdown(std::string_view text, DocumentWriter& out) {
  const auto append = [](const MD_CHAR* part, MD_SIZE size, void* html) {
    static_cast<std::string*>(html)->append(part, size);
  };
  constexpr unsigned dialect = MD_FLAG_TABLES | MD_FLAG_STRIKETHROUGH | MD_FLAG_TASKLISTS | MD_FLAG_NOHTML;
  std::string html;
  if (md_html(text.data(), static_cast<MD_SIZE>(text.size()), append, &html, dialect, 0) != 0)
    throw DocumentError("the text cannot be converted");
  out.string(html);
}

}  // namespace m31::runtime
