// DepotJob: what the confined process of a depot does with the records of a task. It is used by one thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <tuple>

namespace m31::dataflow {

class DepotJob {
 public:
  virtual ~DepotJob() = default;
  // Works on blocks of so many bytes in all, of which it may leave some unread. Returns false if it is of no more use.
  virtual bool add(std::uint64_t bytes, std::function<std::string_view()> next_block) = 0;

  struct Output {
    std::string findings;  // These are for the owner.
    std::string parcel;    // This is for the next stage.
    auto fields() { return std::tie(findings, parcel); }
  };
  virtual Output take_output() = 0;  // It is about the blocks since the last call.
};

}  // namespace m31::dataflow
