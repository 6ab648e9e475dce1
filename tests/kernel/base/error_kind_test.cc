#include "kernel/base/error_kind.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <sstream>
#include <string>
#include <vector>

#include "kernel/base/library.h"

TEST_CASE("the kinds of errors are the types that the module errors declares") {
  const auto sources = m31::library_sources();
  const auto errors = std::ranges::find(sources, "errors", &m31::LibrarySource::module);
  REQUIRE(errors != sources.end());
  std::istringstream text{std::string(errors->text)};
  std::vector<std::string> declared;
  for (std::string line; std::getline(text, line);)
    if (line.starts_with("type ")) declared.push_back(line.substr(5, line.find(' ', 5) - 5));
  CHECK(declared == std::vector<std::string>(std::begin(m31::error_kind_names), std::end(m31::error_kind_names)));
  CHECK(m31::name_of(m31::ErrorKind::last) == declared.back());
}
