#include "runtime/execution/fibrils/host_lineage.h"

#include <algorithm>
#include <ctime>

#include "kernel/code/operations.h"
#include "runtime/base/concurrency/event_count.h"
#include "runtime/cluster/offload/turn_state.h"
#include "runtime/drivers/lineage/graph.h"
#include "runtime/drivers/lineage/task_steps.h"
#include "runtime/execution/fibrils/host_databases.h"
#include "runtime/execution/lineage/cell_reads.h"
#include "runtime/execution/node/node.h"
#include "runtime/execution/scheduler/session_state.h"
#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

using lineage::Input;

lineage::Reader& reader_of(FibrilRecord& fibril) {
  std::shared_ptr<lineage::Reader>& reader = fibril.extra().reader;
  if (reader) return *reader;
  std::shared_ptr<lineage::CellReads> cell = fibril.cell->reads.get().lock();
  if (!cell) {
    cell = std::make_shared<lineage::CellReads>(lineage::CellReads::Facts{});
    fibril.cell->reads.set(cell);
  }
  reader = std::make_shared<lineage::Reader>(lineage::Reader{std::move(cell), std::make_shared<lineage::Trail>()});
  return *reader;
}

std::optional<lineage::CallPath> present_path(const FibrilRecord& fibril) {
  return lineage::call_path_of(vm::trace(*fibril.vm));
}

std::optional<lineage::CallPath> present_path_of_read(const FibrilRecord& fibril) {
  return lineage::path_of_read(vm::trace(*fibril.vm));
}

void note_read(FibrilRecord& fibril, const std::optional<lineage::CallPath>& path, lineage::Read read) {
  if (!path || read.inputs.empty()) return;
  const lineage::Reader& reader = reader_of(fibril);
  reader.cell->add(reader.trail, *path, std::move(read));
}

// Other fibrils, of which there may be millions, do not pay for lineage.
bool may_read_or_write(const core::FnInstance& function) {
  constexpr std::string_view outside[] = {"any", "db", "fs", "host", "http", "sh", "stdin"};
  return std::ranges::find_first_of(function.effects, outside) != function.effects.end();
}

std::string_view string_argument(const vm::HostCall& call, std::uint32_t place) {
  return place < call.arg_count && call.types[place]->kind == types::TypeKind::string ? vm::text_of(call.args[place])
                                                                                      : "";
}

// The command comes first, or after the input. Its other words may be credentials.
std::string program_started_by(const vm::HostCall& call, std::string_view operation) {
  if (operation == "sh.python") return "python";
  const bool has_input = call.arg_count > 1 && call.types[1]->kind == types::TypeKind::string;
  return lineage::first_program(string_argument(call, has_input ? 1 : 0));
}

bool reads_records(std::string_view operation) {
  constexpr std::string_view operations[] = {"get",     "search", "count", "records",
                                             "history", "query",  "named", "changes"};
  if (operation.ends_with("Any")) operation.remove_suffix(3);
  return std::ranges::count(operations, operation.substr(3)) > 0;
}

std::optional<lineage::Read> unversioned_read(const vm::HostCall& call, std::string_view operation) {
  if (operation.starts_with("fs.")) {
    if (!reads_records(operation)) return std::nullopt;
    return lineage::read_of(Input::Kind::space, operation.ends_with("Any") ? "" : string_argument(call, 0));
  }
  if (operation == "http.req" || operation.starts_with("http.send"))
    return lineage::read_of_url(string_argument(call, 0));
  if (operation == "db.read") {
    const auto address = plain_address_of(call);
    return address ? lineage::read_of(Input::Kind::url, address->shown())
                   : lineage::read_of(Input::Kind::unknown, "a database");
  }
  if (operation == "stdin") return lineage::read_of(Input::Kind::standard_input, "");
  if (operation.starts_with("remote.start")) return lineage::read_of(Input::Kind::node, string_argument(call, 0));
  if (operation == "comm.receive") return lineage::read_of(Input::Kind::unknown, "a connection");
  if (operation == "host.follow") {
    std::vector<std::string> paths(vm::list_count(call.args[0]));
    for (std::size_t i = 0; i < paths.size(); ++i) paths[i] = vm::text_of(vm::list_at(call.args[0], i));
    return lineage::read_of_local("", paths, {});
  }
  if (!operation.starts_with("sh.") || code::find_operation(operation)->subject != code::OperationSubject::program)
    return std::nullopt;
  return lineage::read_of(Input::Kind::program, program_started_by(call, operation));
}

// A hook may redirect or refuse any read, so a sandbox with hooks only sees stored files, for which `admit` has checked
// them.
lineage::Rights rights_of(const FibrilRecord& fibril) {
  return {[sandbox = fibril.sandbox ? hold(*fibril.sandbox) : nullptr,
           granted = fibril.part->session->capabilities](const Input& input) {
    const auto allows = [&](std::string_view capability, std::string_view operation) {
      const auto permits = [&](const Attenuation* each) {
        return input.kind == Input::Kind::url ? false : each->refusal(operation, input.name).empty();
      };
      if (!std::ranges::binary_search(granted, capability)) return false;
      return !sandbox ||
             (sandbox->refusal(capability).empty() && std::ranges::all_of(sandbox->attenuations(capability), permits) &&
              (input.kind == Input::Kind::stored || !sandbox->has_hooks()));
    };
    switch (input.kind) {
      case Input::Kind::stored:
        return allows("fs", "stored.files");
      case Input::Kind::space:
        return allows("fs", "fs.get");
      case Input::Kind::local:
      case Input::Kind::of_task:
        return allows("host", "host.files");
      case Input::Kind::url:
        return allows("http", "http.req");
      case Input::Kind::program:
        return allows("sh", "sh.run");
      case Input::Kind::node:
        return allows("sys", "sys.nodes");
      case Input::Kind::standard_input:
      case Input::Kind::unknown:
        break;
    }
    return true;
  }};
}

}  // namespace

void note_unversioned_input(vm::HostCall& call, std::string_view operation) {
  FibrilRecord& fibril = record_of(call.fibril);
  if (auto read = unversioned_read(call, operation)) note_read(fibril, present_path_of_read(fibril), std::move(*read));
}

std::string pattern_of_flow(const vm::HostCall& call) { return std::string(string_argument(call, 0)); }

void note_opened_flow(FibrilRecord& fibril, const Flow& flow) {
  note_read(fibril, present_path_of_read(fibril), lineage::read_of_flow(flow));
}

// The agent may have forged all of this, which gives it no more than a wrong lineage for what it has computed.
void note_reads_of_turn(FibrilRecord& fibril, std::span<const TurnReads> reads) {
  for (const TurnReads& site : reads) {
    std::vector<vm::FrameInfo> frames;
    for (const TurnReads::Frame& frame : site.frames) {
      const code::FnCode* const code = fibril.part->session->code->find(frame.code);
      if (!code) continue;
      const std::vector<vm::FrameInfo> inlined = vm::told({{code, frame.pc}});
      if (frame.inlined < inlined.size()) frames.push_back(inlined[frame.inlined]);
    }
    const std::optional<lineage::CallPath> path = lineage::path_of_read(frames);
    if (site.has_more) note_read(fibril, path, {.inputs = {lineage::more_inputs()}});
    for (const auto& [name, hash] : site.reads)
      note_read(fibril, path, hash.empty() ? lineage::read_of_url(name) : lineage::read_of_hash(name, hash));
  }
}

void add_lineage(vm::HostCall& call, Call& question) {
  FibrilRecord& fibril = record_of(call.fibril);
  const std::string_view operation = question.operation;
  if (operation == "stored.write" || operation == "stored.import") {
    question.origin = origin_of_write(fibril, operation, string_argument(call, 0));
  } else if (operation == "stored.lineage") {
    question.rights = std::make_shared<const lineage::Rights>(rights_of(fibril));
  } else if (operation.starts_with("stored.read") || operation.starts_with("host.read") || operation == "host.sql") {
    if (auto path = present_path_of_read(fibril))
      question.note_read = [reader = reader_of(fibril), path = std::move(*path)](lineage::Read read) {
        reader.cell->add(reader.trail, path, std::move(read));
      };
  }
}

std::shared_ptr<const lineage::Origin> origin_of_write(FibrilRecord& fibril, std::string_view operation,
                                                       std::string_view path) {
  const std::optional<lineage::CallPath> frames = lineage::path_of_write(vm::trace(*fibril.vm), operation);
  if (!frames) return nullptr;
  const lineage::Reader& writer = reader_of(fibril);
  lineage::Origin origin = writer.cell->write(writer.trail, *frames, path);
  origin.step.author = lineage::author_on(node_of(fibril).author_name());
  origin.step.time_ns = static_cast<std::int64_t>(time_of(CLOCK_REALTIME));
  return std::make_shared<const lineage::Origin>(std::move(origin));
}

void hand_down_lineage(FibrilRecord& parent, FibrilRecord& child) {
  if (child.cell != parent.cell || !may_read_or_write(*child.instance)) return;
  const std::optional<lineage::CallPath> path = present_path(parent);
  if (!path) return;
  const lineage::Reader& reader = reader_of(parent);
  child.extra().reader =
      std::make_shared<lineage::Reader>(lineage::Reader{reader.cell, reader.cell->spawn(reader.trail, *path)});
}

void share_ancestry(FibrilRecord& founder, FibrilRecord& child) {
  if (!may_read_or_write(*child.instance)) return;
  const lineage::Reader& reader = reader_of(founder);
  child.extra().reader =
      std::make_shared<lineage::Reader>(lineage::Reader{reader.cell, reader.cell->spawn(reader.trail, {})});
}

}  // namespace m31::runtime
