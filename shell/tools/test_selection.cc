#include "shell/tools/test_selection.h"

#include <algorithm>
#include <filesystem>
#include <utility>

namespace m31::shell {

using syntax::Kind;
using syntax::Node;

namespace {

bool mentions_any(const Node& code, std::set<std::string_view> names) {
  if ((code.is(Kind::method_call) || code.is(Kind::member)) && code[0].is(Kind::name) && code[0].text == "sys" &&
      (code.text == "options" || code.text == "args"))
    return true;
  if ((code.is(Kind::name) || code.is(Kind::method_call)) && names.contains(code.text)) return true;
  for (const Node* kid : code.kids) {
    // A parameter or an assigned variable hides a definition in the code that follows it.
    const bool assigns =
        (kid->is(Kind::typed_assign) || (kid->is(Kind::assign) && kid->text == "=")) && (*kid)[0].is(Kind::name);
    if (mentions_any(assigns ? *kid->kids.back() : *kid, names)) return true;
    if (assigns) names.erase((*kid)[0].text);
    if (kid->is(Kind::param) || kid->is(Kind::pat_bind)) names.erase(kid->text);
    if (kid->is(Kind::param_list))
      for (const Node* parameter : kid->kids) names.erase(parameter->text);
  }
  return false;
}

}  // namespace

std::expected<std::vector<std::string>, std::string> programs_below(const std::string& folder) try {
  std::vector<std::string> files;
  for (std::filesystem::recursive_directory_iterator at(folder), end; at != end; ++at) {
    if (at->path().filename().string().starts_with('.')) {
      at.disable_recursion_pending();
    } else if (at->path().extension() == ".m31" && at->is_regular_file()) {
      files.push_back(at->path().lexically_normal().string());
    }
  }
  if (files.empty()) return std::unexpected("there is no .m31 file below " + folder);
  std::ranges::sort(files);
  return files;
} catch (const std::filesystem::filesystem_error& error) {
  return std::unexpected("cannot list the files below " + folder + ": " + error.code().message());
}

std::expected<std::vector<std::string>, std::string> programs_in(const std::vector<std::string>& paths) {
  std::vector<std::string> all;
  for (const std::string& path : paths) {
    std::error_code ignored;
    const auto files = std::filesystem::is_directory(path, ignored) ? programs_below(path) : std::vector{path};
    if (!files) return std::unexpected(files.error());
    all.append_range(*files);
  }
  return all;
}

CommandLineUsers::CommandLineUsers(const std::vector<const Node*>& definitions) {
  for (std::size_t known = SIZE_MAX; std::exchange(known, names_.size()) != names_.size();)
    for (const Node* definition : definitions)
      if (includes(*definition)) names_.insert(definition->is(Kind::fn) ? definition->text : (*definition)[0].text);
}

bool CommandLineUsers::includes(const Node& code) const { return mentions_any(code, names_); }

}  // namespace m31::shell
