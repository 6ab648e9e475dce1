#include "runtime/execution/fibrils/unread_streams.h"

#include <map>
#include <memory>

#include "kernel/dataflow/splits/saved_streams.h"
#include "kernel/vm/environment.h"
#include "kernel/vm/frozen.h"
#include "kernel/vm/look.h"
#include "kernel/vm/saved_state.h"
#include "runtime/drivers/parquet/parquet_source.h"
#include "runtime/execution/fibrils/host_streams.h"
#include "runtime/execution/scheduler/session_state.h"

namespace m31::runtime {
namespace {

// These two marks are globals of the root. The second has the stream for which the first stands.
std::string unread_mark(std::string_view variable) { return "<unread> " + std::string(variable); }
std::string read_mark(std::string_view variable) { return "<read> " + std::string(variable); }

// It describes a source by remembering it, so it serves for one stream.
class SameInput final : public dataflow::StreamOrigins {
 public:
  SameInput(SessionState& session, Sandbox* sandbox) : session_(session), sandbox_(sandbox) {}

  std::optional<std::string> describe(const vm::ChunkSource& source, bool is_unread) override {
    const auto* const files = dynamic_cast<const FlowSource*>(&source);
    if (files && !(is_unread && files->flow()->has_begun)) again_.reset(files->open_again());
    return again_ ? std::optional<std::string>("") : std::nullopt;
  }

  std::expected<words::Counted<vm::ChunkSource>, std::string> reopen(std::string_view,
                                                                     const words::StreamMark&) override {
    session_.watch(again_->flow());
    return std::move(again_);
  }

  words::Counted<vm::ColumnSource> open_parquet(vm::ChunkSource& reopened) override {
    return words::Counted<vm::ColumnSource>(make_parquet_source(static_cast<FlowSource&>(reopened), refusal_to_read));
  }

 private:
  SessionState& session_;
  Sandbox* const sandbox_;
  words::Counted<FlowSource> again_;
};

// Returns a stream in the root's heap that shares no reader with this one, or 0 if there cannot be one.
vm::Slot independent_copy(vm::Fibril& root, vm::Slot stream, SessionState& session, Sandbox* sandbox) {
  const std::unique_ptr<vm::Fibril, void (*)(vm::Fibril*)> holder(vm::make_holder(), vm::destroy);
  const vm::Slot copy = vm::copy_unfrozen(vm::heap_of(*holder), stream);
  std::map<vm::HostObject*, words::Counted<vm::HostObject>> readers;
  const bool can_restart = vm::replace_handles(*holder, [&](vm::HostObject& held) -> vm::HostObject* {
    const auto role = static_cast<vm::HandleRole>(held.role());
    if (role != vm::HandleRole::stream) return role == vm::HandleRole::receiver ? nullptr : &held;
    const auto [reader, is_new] = readers.try_emplace(&held);
    if (SameInput input(session, sandbox); is_new) reader->second = dataflow::copy_of_unread_stream(held, input);
    return reader->second.get();
  });
  return can_restart ? vm::copy_unfrozen(vm::heap_of(root), copy) : 0;
}

std::vector<std::string_view> variables_with_streams(const vm::Fibril& root) {
  std::vector<std::string_view> names;
  for (const auto& [name, type] : vm::global_types(root))
    if (type->kind == types::TypeKind::stream && !name.starts_with('<')) names.push_back(name);
  return names;
}

}  // namespace

void keep_unread_stream(vm::Fibril& root, std::string_view variable, SessionState& session, Sandbox* sandbox) {
  const types::Type* const type = vm::global_type(root, variable);
  const vm::Slot copy = independent_copy(root, vm::get_global(root, variable), session, sandbox);
  if (!copy) return;
  vm::set_global(root, unread_mark(variable), type, copy);
  vm::set_global(root, read_mark(variable), type, vm::get_global(root, variable));
}

void open_streams_again(vm::Fibril& root, SessionState& session, Sandbox* sandbox) {
  for (const std::string_view name : variables_with_streams(root)) {
    const types::Type* const type = vm::global_type(root, name);
    const vm::Slot copy = independent_copy(root, vm::get_global(root, name), session, sandbox);
    if (!copy) continue;
    vm::set_global(root, read_mark(name), type, copy);
    vm::set_global(root, unread_mark(name), type, vm::get_global(root, name));
    vm::set_global(root, name, type, vm::get_global(root, read_mark(name)));
  }
}

void put_back_unread_streams(vm::Fibril& root) {
  for (const std::string_view name : variables_with_streams(root))
    if (vm::global_type(root, read_mark(name)) && vm::get_global(root, read_mark(name)) == vm::get_global(root, name))
      vm::set_global(root, name, vm::global_type(root, name), vm::get_global(root, unread_mark(name)));
}

}  // namespace m31::runtime
