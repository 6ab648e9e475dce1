#include "agent/log.h"

#include <fmt/chrono.h>

#include <cstdio>

namespace m31::agent {

namespace {
constexpr unsigned lines_per_second = 20, kept_lines_max = 1000;
}

void AgentLog::operator()(std::string_view category, const std::string& line) {
  const std::lock_guard lock(mutex_);
  const std::time_t now = std::time(nullptr);
  auto& [kind, rate] = *rates_.try_emplace(std::string(category)).first;
  if (rate.second != now) rate = {now};
  if (rate.lines++ > lines_per_second) return;
  const std::string time = fmt::format("{:%FT%TZ} ", fmt::gmtime(now));
  if (kept_.size() == kept_lines_max) kept_.pop_front();
  kept_.push_back(time + name_ + " " + kind + ": " +
                  (rate.lines > lines_per_second ? "too many log lines: the rest are dropped for this second" : line) +
                  "\n");
  std::fputs(kept_.back().c_str(), stderr);
}

std::string AgentLog::last_lines() {
  const std::lock_guard lock(mutex_);
  std::string text;
  for (const std::string& line : kept_) text += line;
  return text;
}

}  // namespace m31::agent
