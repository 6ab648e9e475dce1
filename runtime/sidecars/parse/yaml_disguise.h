// LibYAML has the syntax of YAML 1.1. Where that would misread or refuse a document of 1.2, the bytes in question are
// disguised as letters, which are ordinary in every context, and are restored in the scalars. Debian 12's parser for
// 1.2, libfyaml, has code under the GPL 2, which cannot be linked with ours.
#pragma once

#include <string>
#include <string_view>

namespace m31::runtime {

class YamlDisguise {
 public:
  explicit YamlDisguise(std::string_view text);

  std::string_view text() const { return text_; }  // Each byte stays in its line.
  std::string restored(std::string_view part, bool is_in_double_quotes = false) const;

 private:
  std::size_t add_next(std::string_view before, std::string_view rest);
  std::size_t hide(std::string_view bytes, char kind = 'b');

  std::string mark_;  // It does not occur in the document. A kind and two hexadecimal digits follow it.
  std::string text_;
  bool is_in_anchor_ = false;
};

}  // namespace m31::runtime
