// `host.save`, `fs.save`, `http.save` and `parquet`, as a running fibril sees them.
#include "runtime/execution/fibrils/host_saving.h"

#include "kernel/words/streams/record_stream.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/objects/object_driver.h"
#include "runtime/drivers/parquet/parquet_source.h"
#include "runtime/drivers/saving/local_target.h"
#include "runtime/drivers/saving/object_target.h"
#include "runtime/drivers/saving/save_job.h"
#include "runtime/drivers/saving/stored_target.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/host_lineage.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/fibrils/journal.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/processor.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

// Resumes the caller with a list that holds the job, or with an empty one if `job` is null.
void resume_saver(PendingCall& pending, const Reply& reply, SaveJob* job) {
  if (!reply) return pending.processor->on_reply(pending, reply);
  FibrilRecord* const waiting = pending.processor->close_call(pending);
  if (!waiting) return;
  SaveJob* const held = job ? words::retained(*job).release() : nullptr;
  pending.processor->resume(*waiting, list_with_handle(vm::heap_of(*waiting->vm), held));
}

}  // namespace

std::optional<LoggedParts> parts_to_begin_with(vm::Slot unfinished, FibrilRecord& fibril, Journal* journal) {
  if (vm::list_count(unfinished) == 0) return LoggedParts{journal ? journal->log_for_save(fibril) : nullptr};
  auto* const interrupted = words::native_object<InterruptedSave>(vm::list_at(unfinished, 0));
  if (!interrupted) return std::nullopt;
  LoggedParts earlier{interrupted->log, interrupted->logged_bytes};
  interrupted->count_part(0, true);
  return earlier;
}

vm::Slot list_with_handle(vm::Heap& heap, vm::HostObject* adopted) {
  words::Counted<vm::HostObject> object(adopted);
  vm::Root list(heap, vm::make_list(heap, true, 1));
  if (object) vm::list_append(heap, list, vm::make_handle(heap, object.release()));
  return list.get();
}

// args: a pattern of the files, which is what a sandbox has allowed; the path; a part; a list that is empty or has the
// result of the last call; a SaveStep; whether the path is that of part files; an OtherKeys; for `http.save`, the
// BucketOptions.
vm::HostStatus FibrilHost::save_part(vm::HostCall& call, std::string_view name) {
  if (flush_first(call)) return vm::HostStatus::blocked;
  FibrilRecord& fibril = record_of(call.fibril);
  Node& node = node_of(fibril);
  const std::string path(vm::text_of(call.args[saved_path]));
  if (path.contains('\0')) return call.raise(ErrorKind::not_found, "a path or name cannot contain a NUL byte");
  const bool is_stored = name == "stored.save";
  Journal* const journal = processor_.journal();
  const auto other_keys = static_cast<OtherKeys>(call.args[rule_for_other_keys]);
  const auto make_target = [&] {
    const bool has_parts = call.args[saves_parts] != 0 && path.find('*', path.rfind('/')) != std::string::npos;
    if (is_stored)
      return make_stored_target(path, has_parts, static_cast<StoredDriver&>(*node.driver("stored")),
                                question_of(call, name));
    if (name == "http.save") {
      auto& objects = static_cast<ObjectDriver&>(*node.driver("objects"));
      const SavedObjects parts =
          other_keys == OtherKeys::remove ? SavedObjects::replacing_parts : SavedObjects::new_parts;
      Call question = question_of(call, name);
      question.args.push_back(data::Datum::of_text(std::string_view(path)));
      for (std::uint32_t i = first_bucket_option; i < call.arg_count; ++i)
        question.args.push_back(vm::read(call.types[i], call.args[i]));
      if (fibril.sandbox) question.sandbox = hold(*fibril.sandbox);
      const SaveAttempt attempt =
          journal ? journal->attempt_of_save(fibril) : SaveAttempt{static_cast<std::uint32_t>(random_word())};
      return make_object_target(path, has_parts ? parts : SavedObjects::files, objects.access_for(question),
                                objects.parsers(), attempt);
    }
    return make_local_target(path, vm::text_of(call.args[saved_files]) != path, has_parts,
                             fibril.sandbox ? hold(*fibril.sandbox) : nullptr);
  };
  const auto means = [&] {
    const std::shared_ptr<SaveTarget> target = make_target();
    target->set_other_keys(other_keys);
    return SaveJob::Means{node.io(), &node.mapper_threads(), static_cast<ShDriver&>(*node.driver("sh")), target,
                          fibril.sandbox ? hold(*fibril.sandbox) : nullptr};
  };
  const std::shared_ptr<PendingCall> pending = processor_.open_call(fibril, FibrilState::calling);
  limit_call(fibril, pending);
  if (call.args[save_step] == check_target) {
    SaveJob::check(means(), [pending](Reply reply) {
      pending->processor->deliver([pending, reply = std::move(reply)] { resume_saver(*pending, reply, nullptr); });
    });
    return vm::HostStatus::blocked;
  }
  // Only the fibril may hold the job, so that the job ends with it. The list is an argument, and so lives during the
  // call.
  if (auto earlier = parts_to_begin_with(call.args[saved_job], fibril, journal))
    call.args[saved_job] = list_with_handle(vm::heap_of(call.fibril), new SaveJob(means(), std::move(*earlier)));
  SaveJob* const job = words::native_object<SaveJob>(vm::list_at(call.args[saved_job], 0));
  const auto step = static_cast<SaveStep>(call.args[save_step]);
  data::Text part = words::counted_text(call.args[saved_part]);
  const std::uint64_t bytes = SaveLog::bytes_for(part.view());
  if (is_stored && step == add_last_part) job->describe(origin_of_write(fibril, name, path));
  job->add(std::move(part), step, [pending, job, step, bytes](Reply reply) {
    pending->processor->deliver([pending, job, step, bytes, reply = std::move(reply)] {
      if (pending->fibril) job->count_part(bytes, !reply || step == add_last_part);
      resume_saver(*pending, reply, job);
    });
  });
  return vm::HostStatus::blocked;
}

vm::ColumnSource* FibrilHost::open_parquet(vm::Fibril&, vm::ChunkSource& files) {
  const AttachedSection attached;
  auto* const source = dynamic_cast<FlowSource*>(&files);
  if (!source) return nullptr;
  return make_parquet_source(*source, refusal_to_read);
}

}  // namespace m31::runtime
