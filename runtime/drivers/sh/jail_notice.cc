#include "runtime/drivers/sh/jail_notice.h"

#include <fmt/format.h>

#include <algorithm>

#include "kernel/quoting/shell_syntax.h"

namespace m31::runtime {

std::string jail_notice(std::string_view command) {
  constexpr std::string_view viewers[] = {"ps", "pgrep", "pidof", "pstree", "top", "pkill", "killall", "lsof", "fuser"};
  constexpr std::string_view wrappers[] = {"command", "env", "exec", "nice", "sudo", "time"};
  constexpr std::size_t examined_bytes_max = std::size_t{64} << 10;
  if (command.size() > examined_bytes_max ||
      std::ranges::none_of(viewers, [&](std::string_view name) { return command.contains(name); }))
    return {};
  const auto is_program = [&](const std::string& word) {
    return std::ranges::count(wrappers, word) == 0 && !word.contains('=');
  };
  for (const quoting::ShellPipeline& pipeline :
       quoting::pipelines_in(command).value_or(std::vector<quoting::ShellPipeline>()))
    for (const quoting::ShellStage& stage : pipeline.stages) {
      const auto program = std::ranges::find_if(stage.words, is_program);
      if (program == stage.words.end()) continue;
      if (const std::string name = program->substr(program->rfind('/') + 1); std::ranges::count(viewers, name) > 0)
        return fmt::format(
            "sh: `{}` only sees the processes of its own jail: use `host.processes()` for those of the machine, or "
            "pass `jail: False`",
            name);
    }
  return {};
}

}  // namespace m31::runtime
