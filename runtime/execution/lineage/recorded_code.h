// RecordedCode: the statements that have gone into a stored file, as its lineage shows them. Any string or comment may
// be a credential, so only the strings that name its inputs or the file itself are kept.
#pragma once

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/syntax/source.h"

namespace m31::runtime::lineage {

class RecordedCode {
 public:
  // Appends the top-level statements that contain these offsets.
  void add(const syntax::SourcePtr& source, const std::set<std::uint32_t>& offsets);
  std::string text(const std::set<std::string_view>& kept_strings) const;

 private:
  struct Piece {
    std::string text;
    std::optional<std::string> string{};  // This is the value, if the piece is a string.
  };
  using Statement = std::vector<Piece>;
  std::vector<Statement> statements_;
};

}  // namespace m31::runtime::lineage
