// Workspace: what a name means across the files of a folder, and its renaming. A text that imports a module names its functions, types and
// constants too. Files are read when they are asked for; those that an editor holds open are taken as they are there.
//
// A renaming is tried before it is given: the new texts must say the same (every name names what it named) and check as well as the old ones.
// Owner: the server; its thread only; reads files, blocking.
#pragma once

#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "kernel/checker/program.h"
#include "kernel/syntax/diagnostic.h"
#include "shell/lsp/names.h"

namespace m31::shell {

class Workspace {
 public:
  using OpenText = std::function<syntax::SourcePtr(const std::string& path)>;   // null: it is not open

  Workspace(const types::Environment& environment, std::string folder, OpenText open_text);

  struct Text {                              // one that parses
    syntax::SourcePtr source;
    std::shared_ptr<const syntax::Tree> tree;
    Names names;
  };
  struct Uses {
    std::shared_ptr<const Text> text;
    std::vector<Named> places;
  };
  // Everything that names what stands at an offset of a text, the text that defines it first.
  std::vector<Uses> uses(const syntax::SourcePtr& in, std::uint32_t offset);

  struct Edits {
    syntax::SourcePtr source;
    std::vector<syntax::Edit> edits;
    std::vector<std::uint32_t> left;         // calls of a function of that name
  };
  // Where the name stands that would be renamed, or why it cannot be.
  std::expected<syntax::Span, std::string> can_rename(const syntax::SourcePtr& in, std::uint32_t offset);
  std::expected<std::vector<Edits>, std::string> rename(const syntax::SourcePtr& in, std::uint32_t offset, const std::string& name);

 private:
  struct Meant {                             // what a place names: a key of the text that defines it
    std::shared_ptr<const Text> text;
    std::vector<std::string> keys;
    std::string refusal;                     // why it cannot be renamed; empty: it can
  };

  std::shared_ptr<const Text> text_of(const syntax::SourcePtr& source) const;
  std::shared_ptr<const Text> text_at(const std::string& path) const;
  std::string module_path(std::string_view module, const std::string& from) const;
  Meant meant(const std::shared_ptr<const Text>& in, const Named& place) const;
  Meant field_meant(const std::shared_ptr<const Text>& in, const std::string& name) const;
  std::vector<Uses> uses_of(const Meant& meant) const;
  std::string what_is_lost(const std::vector<Edits>& all, const std::string& name) const;

  const types::Environment& environment_;
  const std::string folder_;
  const OpenText open_text_;
};

}  // namespace m31::shell
