// MadeUpValues: the dropped attributes for which a session has been given zeros. A program that still declares such an
// attribute keeps running, but a cell whose writes can depend on one of those zeros is refused all further writes.
//
// Thread: any.
#pragma once

#include <atomic>
#include <map>
#include <mutex>

#include "kernel/code/field_influence.h"

namespace m31::runtime {

class MadeUpValues {
 public:
  void add_cell(std::uint32_t generation, const core::FnInstance& cell);
  void note(const std::string& space, code::RecordField field);
  // Returns why the cell of this generation may not write, or nothing.
  std::string refusal(std::uint32_t generation) {
    return has_any_.load(std::memory_order_acquire) ? find_refusal(generation) : std::string();
  }
  // Calls `visit(space, field)` for all that has been noted.
  void each(const auto& visit) {
    const std::lock_guard lock(mutex_);
    for (const MadeUp& each : made_up_) visit(each.space, each.field);
  }

 private:
  struct MadeUp {
    std::string space;
    code::RecordField field;
    std::map<std::uint32_t, bool> is_harmful;  // by generation
  };
  std::string find_refusal(std::uint32_t generation);

  std::atomic<bool> has_any_ = false;
  std::mutex mutex_;  // guards what follows
  std::vector<std::uint32_t> generations_;
  std::vector<const core::FnInstance*> cells_;
  std::vector<MadeUp> made_up_;
};

}  // namespace m31::runtime
