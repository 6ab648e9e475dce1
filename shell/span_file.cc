#include "shell/span_file.h"

#include <fmt/format.h>
#include <unistd.h>

#include <filesystem>

#include "kernel/data/datum.h"
#include "runtime/base/io/fd.h"
#include "shell/face.h"

namespace m31::shell {

std::expected<SpanFile, std::string> SpanFile::at(const std::string& path) {
  std::error_code error;
  const std::filesystem::path whole = std::filesystem::absolute(path, error);
  if (std::filesystem::is_directory(whole, error)) return std::unexpected("--spans: " + path + " is a directory");
  const std::filesystem::path checked = std::filesystem::exists(whole, error) ? whole : whole.parent_path();
  if (::access(checked.c_str(), W_OK) != 0)
    return std::unexpected("--spans: cannot write " + path + ": " + runtime::system_message(errno));
  SpanFile file;
  file.path_ = whole;
  return file;
}

bool SpanFile::write(runtime::Session& session) const {
  session.stop_recording_spans();
  const auto ignore = [](const runtime::Event&) {};
  while (!session.place().empty()) session.eval("--spans", ":leave", ignore);
  // The program may have used these names for its own values.
  session.eval("--spans", ":forget sys", ignore);
  session.eval("--spans", ":forget host", ignore);
  const std::string cell =
      fmt::format(R"(host.write({}, {} + "\n"))",
                  data::show(types::basic(types::TypeKind::string), data::Datum::of_text(std::string_view(path_))),
                  path_.ends_with(".jsonl") ? "sys.toOtlp(sys.spans(), lines: True)" : "sys.toPerfetto(sys.spans())");
  Face face(Options(), false);
  return session.eval("--spans", cell, [&](const runtime::Event& event) { face.on(event); }) == runtime::Outcome::ok;
}

}  // namespace m31::shell
