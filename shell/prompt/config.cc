#include "shell/prompt/config.h"

#include <cstdlib>
#include <filesystem>

#include "shell/text_file.h"

namespace m31::shell {

namespace {

// XDG has relative paths ignored: a folder that one enters must not bring code along.
std::string config_path() {
  for (const auto& [name, below] : {std::pair{"XDG_CONFIG_HOME", ""}, std::pair{"HOME", "/.config"}})
    if (const char* folder = std::getenv(name); folder && *folder == '/')
      return std::string(folder) + below + "/m31/config.m31";
  return {};
}

}  // namespace

void run_config(runtime::Session& session, const runtime::EventSink& sink) {
  using Kind = runtime::Event::Kind;
  const std::string path = config_path();
  if (std::error_code ignored; !std::filesystem::exists(path, ignored)) return;
  auto text = read_text_file(path);
  if (!text) return sink({.kind = Kind::note, .text = "m31sh: " + text.error() + "\n"});
  const runtime::Outcome outcome = session.eval(path, std::move(*text), [&](runtime::Event event) {
    if (event.kind != Kind::value) sink(std::move(event));
  });
  if (outcome == runtime::Outcome::ill_typed)
    sink({.kind = Kind::note, .text = "m31sh: continuing without the configuration file\n"});
}

}  // namespace m31::shell
