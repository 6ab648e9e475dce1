#include "kernel/dataflow/splits/stream_parts.h"

#include <algorithm>

#include "kernel/dataflow/splits/flow_run.h"
#include "kernel/formats/csv/table_stream.h"
#include "kernel/formats/json/json_lines.h"
#include "kernel/formats/parquet/parquet_stream.h"
#include "kernel/formats/records/record_reader.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/lazy_stream.h"
#include "kernel/vm/ops.h"
#include "kernel/words/streams/text_stage.h"

namespace m31::dataflow {
namespace {

// Returns the source whose text the stream passes on, if there is one.
vm::ChunkSource* text_source_of(Slot stream) {
  if (auto* const lines = words::native_object<words::TextStream>(stream))
    return lines->can_use() ? lines->source() : nullptr;
  return words::native_object<vm::ChunkSource>(stream);
}

bool is_unread_source(Slot stream, std::string_view name) {
  if (name == "files.opened") return text_source_of(stream) && text_source_of(stream)->can_look();
  const words::RowStream* const rows = words::native_object<words::RowStream>(stream);
  if (!rows || rows->use.taken > 0 || rows->use.begun_at > 0) return false;
  if (name == "json.opened") return words::native_object<formats::JsonLines>(stream) != nullptr;
  if (name == "parquet.opened") return words::native_object<formats::ParquetStream>(stream) != nullptr;
  return words::native_object<formats::TableStream>(stream) != nullptr;
}

// It only compares the stream with the pattern, unless it has a tuple to fill.
class PatternWalk {
 public:
  PatternWalk(vm::Heap& heap, std::string_view pattern) : heap_(heap), rest_(pattern) {}
  PatternWalk(vm::Fibril& fibril, std::string_view pattern, const vm::Root& parts, Loan loan)
      : heap_(fibril.heap), rest_(pattern), fibril_(&fibril), parts_(&parts), loan_(loan) {}

  bool visit(Slot handle) {
    const vm::Root stream(heap_, handle);
    const std::string_view name = rest_.substr(0, rest_.find('\n'));
    rest_.remove_prefix(std::min(rest_.size(), name.size() + 1));
    if (name.empty() || name.ends_with(".opened")) return visit_source(handle, name);
    return words::native_object<words::TextStream>(handle) ? visit_text_stage(stream, name)
                                                           : visit_function(stream, name);
  }

 private:
  void add(Slot part) {
    if (parts_) vm::field_slot(parts_->get(), count_++) = part;
  }

  bool visit_source(Slot stream, std::string_view name) {
    add(stream);
    if (name.empty()) return true;
    if (auto* const rows = words::native_object<words::RowStream>(stream); rows && loan_ != Loan::none)
      rows->lend(*fibril_);
    return parts_ || is_unread_source(stream, name);
  }

  bool visit_text_stage(const vm::Root& stream, std::string_view name) {
    auto* const lines = words::native_object<words::TextStream>(stream.get());
    const std::shared_ptr<const words::TextStage> stage = lines->made_by;
    if (!stage || !stage->is_made_by(name) || !visit(stage->input(heap_, stream.get()))) return false;
    if (!parts_) return true;
    for (std::size_t i = 0; i < stage->argument_count(); ++i) add(stage->argument(heap_, i));
    lines->hand_on();
    return true;
  }

  bool visit_function(const vm::Root& stream, std::string_view identity) {
    const core::FnInstance* const function = vm::unread_function_of(stream.get());
    if (!function || function->identity != identity) return false;
    auto* const lazy = words::native_object<vm::LazyStream>(stream.get());
    if (parts_) add(vm::make_handle(heap_, words::retained(*lazy).release()));
    for (std::uint32_t i = 0; i < function->parameter_count; ++i) {
      const Slot argument = vm::argument_of(stream.get(), i);
      if (function->locals[i].type->kind != types::TypeKind::stream)
        add(argument);
      else if (!visit(argument))
        return false;
    }
    if (parts_) lazy->lend(loan_ == Loan::resumable);
    return true;
  }

  vm::Heap& heap_;
  std::string_view rest_;
  vm::Fibril* const fibril_ = nullptr;
  const vm::Root* const parts_ = nullptr;
  const Loan loan_ = Loan::none;
  std::uint32_t count_ = 0;
};

// After an error, a flow that hands over items would only end with the next collection.
void end_flow_over(const vm::Heap& heap, const vm::HostObject& head) {
  for (const vm::External* each = heap.externals; each; each = each->next) {
    if (each->kind() != vm::ObjectKind::handle) continue;
    auto* const run = dynamic_cast<FlowRun*>(static_cast<const vm::Handle*>(each)->object);
    if (run && run->reads(head)) run->end();
  }
}

}  // namespace

bool matches_pattern(vm::Heap& heap, Slot stream, std::string_view pattern) {
  return PatternWalk(heap, pattern).visit(stream);
}

Slot take_apart(vm::Fibril& fibril, Slot stream, std::string_view pattern, const types::Type* tuple, Loan loan) {
  const vm::Root whole(fibril.heap, stream);
  const vm::Root parts(fibril.heap, vm::make_record(fibril.heap, tuple, 0));
  // Only a stream that occurs twice in its own tree can have changed since it was matched.
  if (!PatternWalk(fibril, pattern, parts, loan).visit(whole.get())) return 0;
  vm::share_items(parts.get());
  return parts.get();
}

void end_loan(vm::Fibril& fibril, Slot parts, const types::Type* tuple, bool is_read_to_end) {
  for (std::uint32_t i = 0; i < tuple->args.size(); ++i) {
    if (tuple->args[i]->kind != types::TypeKind::stream) continue;
    const Slot stream = vm::field_slot(parts, i);
    if (auto* const lazy = words::native_object<vm::LazyStream>(stream)) {
      if (is_read_to_end && lazy->is_lent()) lazy->end();
      continue;
    }
    end_flow_over(fibril.heap, *vm::as<vm::Handle>(stream)->object);
    if (auto* const rows = words::native_object<words::RowStream>(stream)) rows->end_loan();
  }
}

StreamRoot root_of(vm::Heap& heap, Slot stream) {
  for (bool has_stages = false;; has_stages = true) {
    auto* const rows = words::native_object<words::RowStream>(stream);
    vm::ChunkSource* const source = rows ? &rows->texts().source() : text_source_of(stream);
    if (source && source->can_look())
      return {words::retained(*source), has_stages, rows && !words::native_object<formats::RecordReader>(stream),
              words::native_object<formats::ParquetStream>(stream) != nullptr};
    const auto* const lines = words::native_object<words::TextStream>(stream);
    const std::shared_ptr<const words::TextStage> stage = lines ? lines->made_by : nullptr;
    stream = stage ? stage->input(heap, stream) : vm::stage_of(stream).input;
    if (!stream) return {};
  }
}

std::string source_text_of(vm::Heap& heap, Slot stream) {
  std::string text = vm::as<vm::Handle>(stream)->object->plan();
  if (const StreamRoot root = root_of(heap, stream); root.source)
    text = root.source->plan() +
           (root.is_parquet ? ", read as Parquet"
            : root.has_rows ? ", read as rows"
                            : "") +
           (root.has_stages ? ", with further stages" : "");
  return text.empty() ? "not known" : text;
}

}  // namespace m31::dataflow
