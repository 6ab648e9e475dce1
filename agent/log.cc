#include "agent/log.h"

#include <cstdio>
#include <ctime>
#include <map>
#include <memory>

namespace m31::agent {

namespace {

constexpr unsigned lines_per_second = 20;

struct Rate {
  std::time_t second = 0;
  unsigned lines = 0;
};

}  // namespace

runtime::Log make_log(std::string agent_name) {
  return [name = std::move(agent_name), rates = std::make_shared<std::map<std::string, Rate>>()](
             std::string_view category, const std::string& line) {
    const std::time_t now = std::time(nullptr);
    auto& [kind, rate] = *rates->try_emplace(std::string(category)).first;
    if (rate.second != now) rate = {now};
    if (rate.lines++ > lines_per_second) return;
    std::tm parts{};
    char time[32];
    std::strftime(time, sizeof time, "%FT%TZ", ::gmtime_r(&now, &parts));
    std::fprintf(stderr, "%s %s %s: %s\n", time, name.c_str(), kind.c_str(),
                 rate.lines > lines_per_second ? "more lines of this second are left out" : line.c_str());
  };
}

}  // namespace m31::agent
