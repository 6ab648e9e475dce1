#include "kernel/vm/failed_variables.h"

#include <algorithm>
#include <chrono>

#include "kernel/base/cancel.h"
#include "kernel/code/inline.h"
#include "kernel/code/traced.h"
#include "kernel/data/codec.h"
#include "kernel/data/shape.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/look.h"
#include "kernel/vm/raise.h"
#include "kernel/vm/saved_state.h"

namespace m31::vm {
namespace {

constexpr std::size_t variable_glimpse_bytes = 100;

// Errors that end fibrils are often caught elsewhere. In a flood of them, a thread spends only a twentieth of its time
// on copies, after the first 200 ms.
constexpr int copying_time_ratio = 20;
constexpr std::chrono::seconds copying_debt_max{4};
thread_local std::chrono::steady_clock::time_point copying_paid_at;

// Returns the function that has the first `catch` around the fibril's place, or null.
const core::FnInstance* first_catcher(const Fibril& f) {
  const Slot* frame = f.base;
  const code::FnCode* code = f.code;
  for (std::uint32_t pc = f.pc_index();;) {
    for (const code::HandlerRange& range : code->handlers)
      if (range.kind == code::HandlerRange::Kind::catch_ && pc >= range.begin && pc < range.end) return code->instance;
    code = reinterpret_cast<const code::FnCode*>(frame[-2]);  // NOLINT(performance-no-int-to-ptr): a slot holds it
    if (!code) return nullptr;
    // NOLINTNEXTLINE(performance-no-int-to-ptr): likewise
    const auto* const call = reinterpret_cast<const code::Instruction*>(frame[-1]) - 1;
    frame -= distance_to_callee(*code, *call);
    pc = static_cast<std::uint32_t>(call - code->instructions.data());
  }
}

class LiveRegisters {
 public:
  LiveRegisters(const code::FnCode& code, std::uint32_t pc, bool under_way) : count_(code.register_count) {
    if (!std::ranges::binary_search(code.safepoints, 2 * pc + under_way, {}, &code::Safepoint::key)) return;
    references_ = live_bitmap(code, pc, under_way);
    scalars_ = live_bitmap(code, pc, under_way, true);
  }

  bool has(std::uint64_t reg, bool is_ref) const {
    const std::uint64_t* const bits = is_ref ? references_ : scalars_;
    return bits && reg < count_ && (bits[reg / 64] >> (reg % 64) & 1) != 0;
  }

 private:
  const std::uint64_t *references_ = nullptr, *scalars_ = nullptr;
  std::uint32_t count_;
};

}  // namespace

std::vector<FailedVariable> variables_of(const FrameInfo& told) {
  if (!told.variables) return {};
  auto all = codec::decode<std::vector<FailedVariable>>(*told.variables).value_or(std::vector<FailedVariable>());
  std::erase_if(all, [&](const FailedVariable& each) {
    return each.level != told.level || each.local >= told.function->locals.size();
  });
  return all;
}

std::optional<VariableKeeper> VariableKeeper::for_error(Fibril& fibril) {
  const KeptVariables kept = fibril.host ? fibril.host->kept_variables(fibril) : KeptVariables::none;
  if (kept == KeptVariables::none) return std::nullopt;
  // The library catches errors in order to pass them on, as `parallel` does.
  const core::FnInstance* const catcher = first_catcher(fibril);
  if (catcher && !catcher->is_of_library) return std::nullopt;
  if (is_error_kind(fibril.error, ErrorKind::ended) || is_error_kind(fibril.error, ErrorKind::limit_exceeded))
    return std::nullopt;
  VariableKeeper keeper(fibril, catcher ? KeptVariables::copies : kept);
  keeper.is_rationed_ = keeper.kept_ == KeptVariables::copies;
  return keeper;
}

void VariableKeeper::add(FailedVariable variable, const types::Type* type, Slot value) {
  if (type->is_ref && !value && type->kind != types::TypeKind::any && type->kind != types::TypeKind::union_) return;
  variable.glimpse = glimpse(type, value, variable_glimpse_bytes);
  if (!data::is_storable(type)) return found_.push_back(std::move(variable));
  if (kept_ == KeptVariables::values && type->is_ref && value) {
    variable.form = FailedVariable::Form::global;
    variable.value = "<failed> " + std::to_string(fibril_.globals ? fibril_.globals->count : 0);
    share(value);  // A `finally` block may still change the variable.
    set_global(fibril_, variable.value, type, value);
  } else if (!type->is_ref || is_plain_tree(value, bytes_left_)) {
    variable.form = FailedVariable::Form::copy;
    data::encode(type, read(type, value), variable.value);
    bytes_left_ -= std::min(bytes_left_, variable.value.size());
  }
  found_.push_back(std::move(variable));
}

std::shared_ptr<const std::string> VariableKeeper::keep(const Slot* frame, const code::FnCode& code, std::uint32_t pc,
                                                        bool under_way) noexcept try {
  using Place = code::InlinedVariable::Place;
  std::uint32_t site = pc < code.sites.size() ? code.sites[pc] : 0;
  if (code.instance->is_of_library && site == 0) return nullptr;
  const auto began = std::chrono::steady_clock::now();
  if (is_rationed_ && copying_paid_at > began + copying_debt_max) return nullptr;
  const CancelScope whole(nullptr);
  const LiveRegisters live(code, pc, under_way);
  found_.clear();
  std::uint32_t level = 0;
  for (; site != 0; site = code.inlined[site].parent, ++level)
    for (const auto& [local, place, word, text] : code.inlined[site].variables) {
      const types::Type* const type = code.inlined[site].function->locals[local].type;
      if (place == Place::word) add({level, local}, type, word);
      if (place == Place::local && live.has(word, type->is_ref)) add({level, local}, type, frame[word]);
      if (place == Place::global && global_type(fibril_, text) == type)
        add({level, local}, type, get_global(fibril_, text));
      if (place != Place::text) continue;
      const data::Datum value = data::Datum::of_text(std::string_view(text));
      found_.push_back({level, local, FailedVariable::Form::copy, data::show(type, value)});
      data::encode(type, value, found_.back().value);
    }
  const std::vector<core::Local>& locals = code.instance->locals;
  const bool is_traced = code.identity.starts_with(code::traced_prefix);
  for (std::uint32_t i = 0; i < locals.size() && !code.instance->is_of_library; ++i) {
    if (locals[i].name.empty() || !live.has(i, locals[i].type->is_ref)) continue;
    const bool is_unassigned = is_traced && live.has(locals.size() + i, false) && frame[locals.size() + i] == 0;
    if (!is_unassigned) add({level, i}, locals[i].type, frame[i]);
  }
  if (is_rationed_)
    copying_paid_at =
        std::max(copying_paid_at, began) + copying_time_ratio * (std::chrono::steady_clock::now() - began);
  return found_.empty() ? nullptr : std::make_shared<const std::string>(codec::encode(found_));
} catch (...) {
  return nullptr;  // The error is reported all the same if memory is short, or the rows of a table are lost.
}

std::vector<FrameInfo> calls_with_variables(Fibril& fibril) {
  VariableKeeper keeper(fibril, KeptVariables::copies);
  std::vector<FrameInfo> calls;
  for_each_frame(fibril, [&](const Slot* frame, const code::FnCode* code, std::uint32_t pc, bool under_way) {
    if (calls.size() < trace_frames_max)
      calls.push_back({.code = code, .pc = pc, .variables = keeper.keep(frame, *code, pc, under_way)});
  });
  return calls;
}

}  // namespace m31::vm
