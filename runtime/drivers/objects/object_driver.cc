#include "runtime/drivers/objects/object_driver.h"

#include <new>

#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/objects/object_source.h"

namespace m31::runtime {

void ObjectDriver::call(Call call, Answer answer) {
  answer(std::unexpected(Failure{ErrorKind::unknown, call.operation + " is not an operation on objects"}));
}

void ObjectDriver::cancel(std::uint64_t fibril) {
  io_.post([this, fibril] {
    for (auto [each, end] = opening_.equal_range(fibril); each != end; ++each) each->second->cancel();
  });
}

BucketAccess ObjectDriver::access_for(const Call& call) {
  return {*client_, call.allows, call.sandbox, keys_, BucketOptions::of(std::span(call.args).subspan(1))};
}

void ObjectDriver::open_flow(Call call, const FlowOpened& opened) {
  auto body = [this, call = std::move(call), opened](NativeFibril& self) {
    opening_.emplace(call.fibril, &self);
    auto flow = open(self, call);
    std::erase_if(opening_, [&](const auto& each) { return each.second == &self; });
    opened(std::move(flow));
  };
  if (!io_.post([this, body = std::move(body)]() mutable { io_.fibrils().start(std::move(body)); }))
    opened(std::unexpected(node_is_stopping()));
}

std::expected<OpenedFlow, Failure> ObjectDriver::open(NativeFibril& self, const Call& call) {
  try {
    auto set = find_objects(self, io_, access_for(call), *parsers_, call);
    if (!set) return std::unexpected(std::move(set.error()));
    return make_object_flow(io_, std::move(*set));
  } catch (const std::bad_alloc&) {
    return std::unexpected(Failure{ErrorKind::limit_exceeded, "there is not enough memory to list so many objects"});
  }
}

}  // namespace m31::runtime
