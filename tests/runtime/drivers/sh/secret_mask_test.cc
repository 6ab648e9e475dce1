#include <catch2/catch.hpp>

#include "runtime/drivers/sh/error_output.h"

TEST_CASE("secrets are masked however standard error is divided") {
  m31::runtime::ProgramOptions options;
  options.variables = {{"A", "abab\n"}, {"B", "ababcd"}, {"C", "first line\nit's the second"}, {"D", ""}, {"E", "x"}};
  options.secret_labels = {{"A", "a"}, {"B", "b"}, {"C", "c"}, {"D", "d"}};
  const std::string_view text = "x aabab ababcd 'first line\\nit\\'s the second' aba";
  for (std::size_t step = 1; step <= text.size(); ++step) {
    m31::runtime::ErrorOutput errors(options);
    std::string shown;
    for (std::size_t at = 0; at < text.size(); at += step) {
      errors.append(text.substr(at, step));
      shown += errors.take();
    }
    CHECK(errors.last(5) == "' aba");
    CHECK(shown + errors.take_rest() == "x a<secret a> <secret b> '<secret c>\\nit\\'<secret c>' aba\n");
  }
}
