#include "runtime/drivers/host_tables.h"

#include <fmt/format.h>
#include <pwd.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <sstream>

#include "runtime/drivers/host_files.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

using data::Datum;

Datum string_cell(std::string_view text) { return Datum::of_text(text); }

// One file with an absurd time must not make a whole listing fail, so it gets the nearest time that exists.
Datum time_cell(std::int64_t seconds, std::int64_t nanoseconds) {
  constexpr std::int64_t seconds_max = 9'223'372'035;
  return Datum::of_items({Datum::of_int(std::clamp(seconds, -seconds_max, seconds_max) * 1'000'000'000 + nanoseconds),
                          string_cell("UTC")});
}

// Each lookup may ask a directory service, so it is made once for a table.
class UserNames {
 public:
  Datum of(uid_t user) {
    const auto [known, is_new] = names_.try_emplace(user);
    if (is_new) known->second = user_name(user);
    return string_cell(known->second);
  }

 private:
  std::map<uid_t, std::string> names_;
};

std::string_view kind_of_file(mode_t mode) {
  if (S_ISREG(mode)) return "file";
  if (S_ISDIR(mode)) return "folder";
  return S_ISLNK(mode) ? "link" : "other";
}

// Returns an empty string if the process has ended.
std::string proc_text(const std::string& name) {
  std::ostringstream text;
  text << std::ifstream("/proc/" + name).rdbuf();
  return text.str();
}

std::int64_t leading_number(std::string_view text) {
  std::int64_t number = 0;
  std::from_chars(text.begin(), text.end(), number);
  return number;
}

// Returns the number at `index` on the line that begins with `label`, or 0 if there is no such line.
std::int64_t labelled_number(const std::string& text, const std::string& label, int index = 0) {
  const std::size_t at = text.find("\n" + label);
  if (at == std::string::npos) return 0;
  std::istringstream line(text.substr(at + 1 + label.size(), 80));
  std::int64_t number = 0;
  for (int i = 0; i <= index; ++i) line >> number;
  return number;
}

std::string_view state_of_process(std::string_view letter) {
  constexpr std::pair<std::string_view, std::string_view> states[] = {
      {"R", "running"}, {"S", "sleeping"}, {"D", "blocked"}, {"T", "stopped"},
      {"t", "stopped"}, {"Z", "zombie"},   {"I", "idle"}};
  for (const auto& [known, name] : states)
    if (known == letter) return name;
  return "other";
}

std::optional<Datum> process_row(std::int64_t pid, std::int64_t boot_s, UserNames& users) {
  // These are the numbers of the fields of /proc/PID/stat in proc(5).
  enum Field : std::uint8_t {
    state = 3,
    parent = 4,
    user_ticks = 14,
    system_ticks = 15,
    threads = 20,
    start_ticks = 22
  };
  std::string command = proc_text(fmt::format("{}/cmdline", pid));
  const std::string stat = proc_text(fmt::format("{}/stat", pid)), status = proc_text(fmt::format("{}/status", pid));
  // The name may itself contain spaces and parentheses.
  const std::size_t name_begin = stat.find('(') + 1, name_end = stat.rfind(')');
  if (name_end == std::string::npos || status.empty()) return std::nullopt;
  std::istringstream rest(stat.substr(name_end + 1));
  std::vector<std::string> fields(state);
  fields.insert(fields.end(), std::istream_iterator<std::string>(rest), {});
  if (fields.size() <= start_ticks) return std::nullopt;
  const auto number = [&](Field field) { return leading_number(fields[field]); };
  const std::int64_t tick_ns = 1'000'000'000 / ::sysconf(_SC_CLK_TCK);
  command.erase(command.find_last_not_of('\0') + 1);
  std::ranges::replace(command, '\0', ' ');
  return Datum::of_items(
      {Datum::of_int(pid), Datum::of_int(number(parent)),
       users.of(static_cast<uid_t>(labelled_number(status, "Uid:", 1))),
       string_cell(stat.substr(name_begin, name_end - name_begin)), string_cell(state_of_process(fields[state])),
       Datum::of_int(labelled_number(status, "VmRSS:") * 1024),
       Datum::of_int((number(user_ticks) + number(system_ticks)) * tick_ns), Datum::of_int(number(threads)),
       time_cell(boot_s, number(start_ticks) * tick_ns), string_cell(command)});
}

}  // namespace

std::string user_name(uid_t user) {
  passwd entry{}, *found = nullptr;
  std::array<char, 16384> room{};
  ::getpwuid_r(user, &entry, room.data(), room.size(), &found);
  return found ? found->pw_name : std::to_string(user);
}

Reply file_table(const std::string& pattern, const Sandbox* sandbox) {
  std::vector<std::string> paths;
  struct stat status {};
  if (pattern.find_first_of("*?[{") == std::string::npos) {
    const std::string& path = paths.emplace_back(with_home(pattern));
    if (const int error = granted_status(sandbox, path, false, status))
      return std::unexpected(file_failure("list", path, error));
    // A folder that cannot be read would otherwise seem to be empty.
    if (S_ISDIR(status.st_mode) && ::access(path.c_str(), R_OK | X_OK) != 0)
      return std::unexpected(file_failure("list", path, errno));
  } else {
    const auto files = list_files(pattern, &paths);
    if (!files) return std::unexpected(files.error());
    for (std::string& folder : paths) folder.erase(std::max<std::size_t>(folder.find_last_not_of('/') + 1, 1));
    paths.insert(paths.end(), files->begin(), files->end());
    std::erase_if(
        paths, [](const std::string& path) { return ("/" + path).ends_with("/.") || ("/" + path).ends_with("/.."); });
    std::ranges::sort(paths);
    paths.erase(std::ranges::unique(paths).begin(), paths.end());
  }
  UserNames users;
  Datum rows = Datum::of_items({});
  for (const std::string& path : paths) {
    if (const int error = granted_status(sandbox, path, false, status)) {
      // It has been removed since it was listed, or the sandbox must not learn its name.
      if (error == ENOENT || is_guarded(sandbox)) continue;
      return std::unexpected(file_failure("examine", path, error));
    }
    rows.items.push_back(
        Datum::of_items({string_cell(path), string_cell(kind_of_file(status.st_mode)), Datum::of_int(status.st_size),
                         time_cell(status.st_mtim.tv_sec, status.st_mtim.tv_nsec), users.of(status.st_uid),
                         string_cell(fmt::format("{:03o}", status.st_mode & ALLPERMS))}));
  }
  return rows;
}

Reply process_table() {
  std::vector<std::int64_t> pids;
  std::error_code error;
  for (std::filesystem::directory_iterator entry("/proc", error), end; !error && entry != end; entry.increment(error))
    if (const std::int64_t pid = leading_number(entry->path().filename().native()); pid > 0) pids.push_back(pid);
  if (error || pids.empty())
    return std::unexpected(file_failure("list the processes in", "/proc", error ? error.value() : ENOENT));
  std::ranges::sort(pids);
  const std::int64_t boot_s = labelled_number(proc_text("stat"), "btime");
  UserNames users;
  Datum rows = Datum::of_items({});
  for (const std::int64_t pid : pids)
    if (auto row = process_row(pid, boot_s, users)) rows.items.push_back(std::move(*row));
  return rows;
}

}  // namespace m31::runtime
