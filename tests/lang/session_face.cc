// m31_session_face FILE [CELL...]: evaluates a file in a Session, with no face but this: what it prints on standard output, diagnostics and
// errors on standard error. That a program prints the same here as from m31sh is what programs_test.py asks.
// With cells, which are evaluated first, it is like a prompt with the agents of $M31_CONSTELLATION, and traces its fibrils.
#include <cstdio>
#include <fstream>
#include <iterator>

#include "tests/runtime/conversation.h"

int main(int count, char** arguments) {
  using namespace m31::runtime;
  NodeOptions options;
  const bool is_prompt = count > 2;
  if (count < 2 || (is_prompt && !choose_agents("", "", options))) return 3;
  if (is_prompt) options.trace = {"fibril"};
  const std::shared_ptr<Node> node = make_node(options);
  if (is_prompt && !await_agents(*node, true).problems.empty()) return 3;
  std::ifstream file(arguments[1], std::ios::binary);
  Conversation with(node, {.interactive = is_prompt});
  for (int i = 2; i < count; ++i)
    if (with.eval(arguments[i]) != Outcome::ok) return std::fprintf(stderr, "%s%s", with.diagnostics.c_str(), with.error.c_str()), 3;
  const Outcome outcome = with.eval(std::string(std::istreambuf_iterator<char>(file), {}));
  std::fwrite(with.output.data(), 1, with.output.size(), stdout);
  std::fprintf(stderr, "%s%s%s", with.diagnostics.c_str(), with.lost_errors.c_str(), with.error.c_str());
  return outcome == Outcome::ill_typed ? 2 : outcome == Outcome::failed ? 1 : 0;
}
