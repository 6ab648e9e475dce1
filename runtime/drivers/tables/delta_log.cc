#include "runtime/drivers/tables/delta_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <map>

#include "kernel/base/ensure.h"
#include "kernel/base/strings.h"
#include "kernel/data/codec.h"
#include "kernel/data/rows.h"
#include "runtime/base/processes/beside.h"
#include "runtime/base/processes/child_process.h"
#include "runtime/drivers/decoder_environment.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::runtime {
namespace {

constexpr std::size_t log_version_digits = 20, checkpoint_part_digits = 10;
constexpr std::size_t replay_memory_bytes = std::size_t{4} << 30, snapshot_bytes_max = std::size_t{512} << 20;

// `ending` follows the version in the name of a checkpoint. Returns its number of parts, or 0 for a V2 checkpoint.
std::uint64_t parts_of_checkpoint(std::string_view ending) {
  if (ending == "parquet") return 1;
  const std::string_view part = take_part(ending, '.'), count = take_part(ending, '.');
  return ending == "parquet" && part.size() == checkpoint_part_digits ? whole_number(count).value_or(0) : 0;
}

// If the helper has stopped reading, its answer says why.
void send_to_helper(const Fd& socket, DuckFrame tag, std::string_view contents = {}) {
  const std::string frame = duck_frame(tag, contents);
  for (std::string_view rest = frame; !rest.empty();) {
    const ssize_t count = ::send(socket.get(), rest.data(), rest.size(), MSG_NOSIGNAL);
    if (count < 0 && errno != EINTR) return;
    rest.remove_prefix(std::max<ssize_t>(count, 0));
  }
}

std::string answer_of_helper(const Fd& socket) {
  std::string answer, part(std::size_t{64} << 10, '\0');
  while (answer.size() <= snapshot_bytes_max) {
    const ssize_t count = ::read(socket.get(), part.data(), part.size());
    if (count == 0 || (count < 0 && errno != EINTR)) break;
    answer.append(part, 0, std::max<ssize_t>(count, 0));
  }
  return answer;
}

bool has_all_keys(const DeltaSnapshot& snapshot) {
  const auto keys = std::ranges::count_if(snapshot.columns, &TableColumn::is_key);
  return std::ranges::all_of(snapshot.files, [&](const auto& file) { return std::ssize(file.keys) == keys; });
}

}  // namespace

std::expected<std::vector<std::string>, std::string> files_to_replay(std::span<const std::string> names) {
  std::map<std::uint64_t, std::string> commits;
  std::map<std::pair<std::uint64_t, std::uint64_t>, std::vector<std::string>>
      checkpoints;  // by version and number of parts
  std::uint64_t end = 0;
  for (const std::string& name : names) {
    std::string_view rest = name;
    const std::string_view digits = take_part(rest, '.');
    const std::optional<std::uint64_t> version = whole_number(digits);
    if (digits.size() != log_version_digits || !version || *version > INT64_MAX) continue;
    if (rest == "json")
      commits[*version] = name;
    else if (take_part(rest, '.') == "checkpoint" && (rest.ends_with("parquet") || rest.ends_with("json")))
      checkpoints[{*version, parts_of_checkpoint(rest)}].push_back(name);
    else
      continue;
    end = std::max(end, *version + 1);
  }
  if (end == 0) return std::unexpected("its log has no commit");
  std::vector<std::string> files;
  std::uint64_t next = 0;
  bool has_v2_checkpoint = false;
  for (auto& [key, parts] : checkpoints) {
    has_v2_checkpoint = has_v2_checkpoint || key.second == 0;
    if (parts.size() != key.second) continue;
    files = std::move(parts);
    next = key.first + 1;
  }
  for (; commits.contains(next); ++next) files.push_back(commits[next]);
  if (next == end) return files;
  return std::unexpected(has_v2_checkpoint
                             ? "it uses V2 checkpoints, which M31 does not read; drop that feature, or export its rows"
                             : fmt::format("its log lacks version {}", next));
}

std::expected<DeltaSnapshot, std::string> replay_log(std::span<const std::string> names,
                                                     std::span<const std::string> contents) {
  ENSURE(names.size() == contents.size(), names.size());
  SocketPair sockets = make_socket_pair();
  ProcessCommand command{
      beside_executable("m31-duck"),
      {"m31-duck", "--delta-confined", std::to_string(::getpid()), std::to_string(replay_memory_bytes)},
      {{STDOUT_FILENO, sockets.theirs.get()}},
      environment_for_decoder(),
      "/"};
  ChildProcess helper;
  const auto socket = helper.start({std::move(command), STDIN_FILENO}, std::move(sockets));
  if (!socket) return std::unexpected("cannot start m31-duck: " + system_message(socket.error()));
  for (std::size_t i = 0; i < names.size(); ++i) {
    send_to_helper(*socket, DuckFrame::file, names[i]);
    send_to_helper(*socket, DuckFrame::data, contents[i]);
    send_to_helper(*socket, DuckFrame::end_of_data);
  }
  send_to_helper(*socket, DuckFrame::end_of_request);
  const std::string answer = answer_of_helper(*socket);
  const std::string_view body = std::string_view(answer).substr(std::min(answer.size(), duck_frame_head_bytes));
  if (answer.starts_with(static_cast<char>(DuckFrame::failure))) return std::unexpected(data::without_controls(body));
  std::optional<DeltaSnapshot> snapshot = codec::decode<DeltaSnapshot>(body);
  if (!snapshot || !has_all_keys(*snapshot))
    return std::unexpected("its log is damaged, or needs too much time or memory");
  return std::move(*snapshot);
}

}  // namespace m31::runtime
