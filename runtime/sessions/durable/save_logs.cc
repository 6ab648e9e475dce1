#include "runtime/sessions/durable/save_logs.h"

#include <system_error>

#include "runtime/base/concurrency/random.h"

namespace m31::runtime {

std::shared_ptr<SaveLog> SaveLogs::make() { return named(std::to_string(random_word())); }

std::shared_ptr<SaveLog> SaveLogs::named(const std::string& name) {
  std::shared_ptr<SaveLog>& log = logs_[name];
  if (!log) log = std::make_shared<SaveLog>(folder_ / name);
  return log;
}

void SaveLogs::remove_unknown() const {
  Paths unknown;
  std::error_code error;
  for (std::filesystem::directory_iterator each(folder_, error), end; !error && each != end; each.increment(error))
    if (!logs_.contains(each->path().filename())) unknown.push_back(each->path());
  remove(unknown);
}

auto SaveLogs::take_unused() -> Paths {
  Paths unused;
  std::erase_if(logs_, [&](const auto& entry) {
    const bool is_unused = entry.second.use_count() == 1;
    if (is_unused) unused.push_back(entry.second->path());
    return is_unused;
  });
  return unused;
}

void SaveLogs::remove(const Paths& paths) {
  std::error_code ignored;
  for (const std::filesystem::path& path : paths) std::filesystem::remove(path, ignored);
}

}  // namespace m31::runtime
