#include "runtime/sessions/remote/renamed_host.h"

#include <fmt/format.h>
#include <sys/vfs.h>

#include <algorithm>
#include <filesystem>

#include "runtime/base/io/local_sockets.h"
#include "runtime/cluster/constellation/state_files.h"
#include "runtime/sessions/remote/session_folder.h"
#include "store/lmdb_store.h"

namespace m31::runtime {
namespace {

using Path = std::filesystem::path;

std::vector<Path> entries_ending_in(const Path& folder, std::string_view extension) {
  std::vector<Path> found;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator(folder, ignored))
    if (entry.path().extension() == extension) found.push_back(entry.path());
  return found;
}

bool has_tickets(const Path& folder) { return !entries_ending_in(folder, ".ticket").empty(); }

bool has_live_session(const Path& folder) {
  return std::ranges::any_of(entries_ending_in(folder, ".socket"), [&](const Path& socket) {
    const auto files = SessionFiles::of(socket.stem(), folder.filename());
    return files && files->has_process();
  });
}

bool clear_if_unused(const Path& folder) {
  if (has_tickets(folder) || has_live_session(folder)) return false;
  std::error_code error;
  std::filesystem::remove_all(folder, error);
  return !error;
}

// Sockets do not show whether the sessions of another machine are running.
bool may_be_shared(const Path& folder) {
  struct statfs system {};
  return ::statfs(folder.c_str(), &system) != 0 || store::is_network_file_system(system.f_type);
}

void take_over_abandoned(const Path& own, const Log& log) {
  std::error_code error;
  std::vector<Path> others = entries_ending_in(own.parent_path(), "");
  std::erase_if(others, [&](const Path& other) {
    return std::filesystem::is_symlink(other, error) || std::filesystem::equivalent(other, own, error) ||
           !has_tickets(other) || has_live_session(other);
  });
  std::ranges::sort(others, std::ranges::greater(),
                    [&](const Path& other) { return std::filesystem::last_write_time(other, error); });
  for (const Path& other : others) {
    if (!may_be_shared(other) && clear_if_unused(own) && ::rename(other.c_str(), own.c_str()) == 0)
      log("login", "the durable sessions of the former host name " + other.filename().string() + " go on");
    else
      log("login", fmt::format("{} has durable sessions of another host; if that was this machine, rename it to {}",
                               other.string(), own.filename().string()));
  }
}

}  // namespace

void RenamedHost::follow(const Log& log) {
  const std::string former = std::exchange(name_, machine_name());
  const Path all = state_path("sessions");
  std::error_code error;
  if (former == name_ || !std::filesystem::exists(all / former, error)) return;
  const Fd lock = lock_state_file("sessions");
  if (former.empty()) return take_over_abandoned(all / name_, log);
  // Running sessions still use the former name, so both have to lead to the folder.
  if (!std::filesystem::equivalent(all / former, all / name_, error) && clear_if_unused(all / name_))
    std::filesystem::create_directory_symlink(former, all / name_, error);
}

}  // namespace m31::runtime
