#include "runtime/execution/fibrils/untyped_writes.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kernel/data/secret_text.h"
#include "kernel/vm/fibril.h"
#include "runtime/drivers/store/fs.h"
#include "runtime/drivers/store/fs_call.h"
#include "runtime/drivers/store/write_buffer.h"
#include "runtime/execution/fibrils/fibril_host.h"
#include "runtime/execution/fibrils/fibril_record.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

struct CheckedWrite {
  std::shared_ptr<const store::Space> space;
  store::Command command;
  std::string key;  // in the form of WriteBuffer
};

std::optional<CheckedWrite> check_untyped_write(const vm::HostCall& call, std::string_view operation) {
  if (!call.result_unused || !operation.ends_with("Any") || !is_bufferable(operation.substr(0, operation.size() - 3)))
    return std::nullopt;
  FibrilRecord& fibril = record_of(call.fibril);
  // A fibril that is replayed must repeat its flushes exactly, so they cannot depend on what the driver has seen.
  if (fibril.extra().log) return std::nullopt;
  const auto spaces = static_cast<FsDriver*>(node_of(fibril).driver("fs"))->recent_spaces();
  Call question{std::string(operation), {}, {call.types[0]}};
  question.args.push_back(vm::read(call.types[0], call.args[0]));
  if (!spaces || data::secret_in(question.args[0])) return std::nullopt;
  auto command = command_of(*spaces, question);
  if (!command) return std::nullopt;
  const store::Space& space = (*spaces)[command->space];
  // An increment can fail in the store, and would take the other rows with it.
  if (std::ranges::count(command->changes, store::Operation::add, &store::AttributeChange::operation) > 0)
    return std::nullopt;
  std::string key;
  if (space.key.type->kind == types::TypeKind::string)
    key = command->key.text.view();
  else
    data::encode(space.key.type, command->key, key);
  // The buffer merges the writes of one key, but each row must have its own version in a history.
  WriteBuffer* const writes = fibril.extra().writes.get();
  if (writes && (writes->is_full() || (space.options.versioning && writes->has_record(space.name, key))))
    return std::nullopt;
  return CheckedWrite{{spaces, &space}, std::move(*command), std::move(key)};
}

void add_to_buffer(WriteBuffer& writes, CheckedWrite write) {
  const std::uint32_t space = writes.space(write.space->name, write.space->key.type);
  if (write.command.deletes) return writes.remove(space, write.key);
  write.command.replace ? writes.replace(space, write.key) : writes.touch(space, write.key);
  for (const store::Attribute& each : write.space->attributes)
    if (write.command.replace &&
        std::ranges::count(write.command.changes, each.number, &store::AttributeChange::attribute) == 0)
      writes.assign(space, write.key, writes.attribute(space, each.name, types::basic(types::TypeKind::none)), {});
  for (store::AttributeChange& change : write.command.changes) {
    const auto attribute = std::ranges::find(write.space->attributes, change.attribute, &store::Attribute::number);
    writes.assign(space, write.key, writes.attribute(space, attribute->name, attribute->type),
                  std::move(change.operand));
  }
}

}  // namespace

bool can_buffer_untyped_write(const vm::HostCall& call, std::string_view operation) {
  return check_untyped_write(call, operation).has_value();
}

bool buffer_untyped_write(const vm::HostCall& call, std::string_view operation) {
  auto write = check_untyped_write(call, operation);
  if (!write) return false;
  WriteBuffer& writes = buffer_for_write(record_of(call.fibril));
  writes.set_author(call);
  add_to_buffer(writes, std::move(*write));
  return true;
}

}  // namespace m31::runtime
