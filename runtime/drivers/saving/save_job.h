// SaveJob: the writing side of one save. The program's fibril holds it by a handle. When that is
// dropped, by an error, Ctrl-C or a kill, the job ends, and its drafts vanish.
#pragma once

#include <memory>

#include "kernel/formats/saving/parts_elsewhere.h"
#include "runtime/drivers/saving/save_log.h"
#include "runtime/drivers/saving/save_target.h"
#include "runtime/drivers/sh/sh_driver.h"

namespace m31::runtime {

// With the last of these, the job also makes the permits of its plan.
enum SaveStep : std::uint8_t { check_target, add_part, add_last_part, add_and_permit };

class SaveJob final : public formats::PartsElsewhere, public LoggedParts {
 public:
  struct Means {
    IoThread& io;
    vm::FlowThreads* threads;  // See SaveContext.
    ShDriver& programs;
    std::shared_ptr<SaveTarget> target;
    std::shared_ptr<Sandbox> sandbox;  // The work is charged to it. It may be null.
  };
  static void check(Means means, Answer answer);            // See SaveTarget::check.
  explicit SaveJob(Means means, LoggedParts earlier = {});  // It first writes the parts that are in the log.
  ~SaveJob() override;

  // `part` is an encoded formats::SavedPart. The answer comes once the job has begun with it, so that the program can
  // make the next one meanwhile. For the last part it comes when the files are there. REQUIRES: all earlier calls were
  // answered.
  void add(data::Text part, SaveStep step, Answer answer);
  // A flow may read until its end, so its origin is only known just before the last part.
  void describe(std::shared_ptr<const lineage::Origin> origin);

 private:
  struct Mailbox;
  IoThread& io_;
  const std::weak_ptr<SaveTarget> target_;
  const std::shared_ptr<Mailbox> mailbox_;
};

}  // namespace m31::runtime
