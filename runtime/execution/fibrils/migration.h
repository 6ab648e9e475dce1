// Migration: a call of sys.migrate or sys.anchor, which waits until its fibril has begun a turn on the new node. The
// fibril's record owns it, so the caller also gets an answer if the fibril ends first.
#pragma once

#include <string>
#include <vector>

#include "runtime/cluster/offload/node_choice.h"
#include "runtime/drivers/driver.h"
#include "runtime/execution/fibrils/fibril_record.h"

namespace m31::runtime {

class Migration {
 public:
  // `workers` are the agents that `node` stands for, and `before` is what the fibril goes back to after a refusal.
  Migration(Answer answer, std::string node, std::vector<WorkerId> workers, Steering before)
      : answer_(std::move(answer)), node_(std::move(node)), workers_(std::move(workers)), before_(std::move(before)) {}
  ~Migration();
  Migration(const Migration&) = delete;
  Migration& operator=(const Migration&) = delete;

  bool is_destination(WorkerId worker) const;
  // These do nothing if no migration of the fibril is under way. An empty `node` stands for the one that was asked for.
  static void finish(FibrilRecord& fibril, const std::string& node = {});
  static void refuse(FibrilRecord& fibril, std::string_view reason);

 private:
  void answer(Reply reply);

  Answer answer_;  // It is null once it has been called.
  const std::string node_;
  const std::vector<WorkerId> workers_;
  const Steering before_;
};

}  // namespace m31::runtime
