#include "runtime/drivers/saving/save_job.h"

#include <new>
#include <optional>
#include <utility>

#include "kernel/data/codec.h"
#include "runtime/drivers/saving/part_writer.h"

namespace m31::runtime {
namespace {

Reply outcome_of_saving(const std::function<void()>& work) {
  try {
    work();
    return {};
  } catch (const Failure& failure) {
    return std::unexpected(failure);
  } catch (const std::bad_alloc&) {
    return std::unexpected(Failure{ErrorKind::limit_exceeded, "there is not enough memory to write the file"});
  }
}

}  // namespace

// Only the I/O thread uses it.
struct SaveJob::Mailbox {
  std::shared_ptr<Plan> plan;
  LoggedParts logged;
  data::Text part;
  SaveStep step = add_part;
  Answer answer;  // It is set while a call waits.
  std::weak_ptr<NativeFibril> fibril;
  std::optional<Reply> outcome;

  void answer_with(const Reply& reply) {
    if (answer) std::exchange(answer, nullptr)(reply);
  }

  static void add_encoded(PartWriter& writer, std::string_view bytes) {
    writer.add(codec::decode<formats::SavedPart>(bytes).value_or(formats::SavedPart()));
  }

  void write_logged_parts(const SaveContext& context, PartWriter& writer) const {
    std::string bytes;
    for (std::uint64_t offset = 0; offset < logged.logged_bytes; offset += SaveLog::bytes_for(bytes)) {
      context.block([&] { bytes = logged.log->read(offset, logged.logged_bytes); });
      add_encoded(writer, bytes);
    }
  }

  void write_parts(const SaveContext& context, PartWriter& writer) {
    write_logged_parts(context, writer);
    for (bool is_first = true;; is_first = false) {
      context.wait_until([&] { return answer != nullptr; });
      const data::Text bytes = std::move(part);
      const SaveStep asked = step;
      const bool changes_plan = is_first || asked == add_and_permit;
      if (logged.log && asked != add_last_part) {
        context.block([&] { logged.log->write(logged.logged_bytes, bytes.view()); });
        logged.logged_bytes += SaveLog::bytes_for(bytes.view());
      }
      if (asked == add_part && !changes_plan) answer_with(data::Datum());
      add_encoded(writer, bytes.view());
      if (asked == add_last_part) return writer.finish(plan->written);
      if (is_first && !logged.log) plan->part_bytes = writer.bytes_per_part_elsewhere();
      if (asked == add_and_permit) plan->permits = writer.permit(plan->sizes, plan->terms);
      if (changes_plan) answer_with(data::Datum());
    }
  }

  void run(NativeFibril& self, Means means) {
    const SaveContext context{self, means.io, means.threads, means.sandbox};
    SaveTarget& target = *means.target;
    auto writer = std::make_unique<PartWriter>(context, std::move(means.target), means.programs);
    const Reply reply = outcome_of_saving([&] { write_parts(context, *writer); });
    logged = {};
    writer->end_program();
    if (!reply) target.abandon(context);
    self.run_blocking(means.io.pool(), [&] { writer.reset(); });  // Freeing a large draft waits for the disk.
    answer_with(*(outcome = reply));
  }
};

void SaveJob::check(Means means, Answer answer) {
  IoThread& io = means.io;
  auto body = [means = std::move(means), answer = std::move(answer)](NativeFibril& self) mutable {
    const Reply reply = outcome_of_saving([&] { means.target->check({self, means.io, means.threads, means.sandbox}); });
    self.run_blocking(means.io.pool(), [&] { means.target.reset(); });
    answer(reply);
  };
  io.post([&io, body = std::move(body)]() mutable { io.fibrils().start(std::move(body)); });
}

SaveJob::SaveJob(Means means, LoggedParts earlier)
    : LoggedParts(earlier),
      io_(means.io),
      target_(means.target),
      mailbox_(std::make_shared<Mailbox>(Mailbox{plan, std::move(earlier)})) {
  io_.post([mailbox = mailbox_, means = std::move(means)]() mutable {
    IoThread& io = means.io;
    mailbox->fibril = io.fibrils().start(
        [mailbox, means = std::move(means)](NativeFibril& self) mutable { mailbox->run(self, std::move(means)); });
  });
}

SaveJob::~SaveJob() {
  io_.post([mailbox = mailbox_] {
    if (const auto fibril = mailbox->fibril.lock()) fibril->cancel();
  });
}

void SaveJob::describe(std::shared_ptr<const lineage::Origin> origin) {
  io_.post([weak = target_, origin = std::move(origin)] {
    if (const auto target = weak.lock()) target->describe(origin);
  });
}

void SaveJob::add(data::Text part, SaveStep step, Answer answer) {
  io_.post([mailbox = mailbox_, part = std::move(part), step, answer = std::move(answer)] {
    if (mailbox->outcome) return answer(*mailbox->outcome);
    mailbox->part = part;
    mailbox->step = step;
    mailbox->answer = answer;
    if (const auto fibril = mailbox->fibril.lock()) fibril->wake();
  });
}

}  // namespace m31::runtime
