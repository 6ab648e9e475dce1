#include "runtime/node/node.h"

#include <algorithm>
#include <utility>

#include "kernel/base/memory.h"
#include "runtime/drivers/drivers.h"
#include "runtime/node/driver_table.h"
#include "runtime/node/free_memory.h"

namespace m31::runtime {

namespace {
constexpr std::size_t failed_drivers_max = 64;  // one that fails on and on is kept as it is
}

std::shared_ptr<Node> make_node(NodeOptions options) { return std::make_shared<Node>(std::move(options)); }

SchedulerOptions Node::scheduler_options() {
  return {.processors = options_.processors,
          .traces_fibrils = traces("fibril"),
          .keeps_loop_stats = traces("turns"),
          .cancel_calls = [this](std::uint64_t fibril) { cancel_calls(fibril); },
          .run_after = [this](std::chrono::milliseconds delay,
                              std::function<void()> task) { io_.after(delay, std::move(task)); }};
}

Node::Node(NodeOptions options) : options_(std::move(options)), scheduler_(scheduler_options(), slabs_) {
  keep_memory_reserve();
  if (options_.memory_bytes_max > 0) limit_memory(options_.memory_bytes_max);
  ask_before_memory(has_free_memory);
}

Node::~Node() {
  scheduler_.stop();
  io_.stop();
  drivers_.clear();
  failed_drivers_.clear();
}

bool Node::traces(std::string_view category) const {
  for (const std::string& wanted : options_.trace)
    if (wanted == category) return true;
  return false;
}

Driver* Node::driver(std::string_view name) {
  std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(drivers_, name, [](const auto& driver) { return driver->name(); });
  const bool starts_again =
      found != drivers_.end() && (*found)->has_failed() && failed_drivers_.size() < failed_drivers_max;
  if (found != drivers_.end() && !starts_again) return found->get();
  std::unique_ptr<Driver> made = options_.make_driver ? options_.make_driver(name, *this) : nullptr;
  if (!made) made = make_driver(name, *this);
  if (!made) return nullptr;
  if (starts_again) {
    failed_drivers_.push_back(std::exchange(*found, std::move(made)));
    return found->get();
  }
  drivers_.push_back(std::move(made));
  return drivers_.back().get();
}

Driver* Node::driver_if_made(std::string_view name) {
  std::lock_guard lock(mutex_);
  for (auto& driver : drivers_)
    if (driver->name() == name) return driver.get();
  return nullptr;
}

std::shared_ptr<ParseClient> Node::parsers() {
  if (!parsers_) parsers_ = make_parse_client(io_, options_);
  return parsers_;
}

void Node::cancel_calls(std::uint64_t fibril) {
  std::lock_guard lock(mutex_);
  for (auto& driver : drivers_) driver->cancel(fibril);
  for (auto& driver : failed_drivers_) driver->cancel(fibril);
}

}  // namespace m31::runtime
