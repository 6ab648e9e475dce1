#include "kernel/vm/memos.h"

#include <ranges>

#include "kernel/code/aliased_globals.h"
#include "kernel/code/symbols.h"
#include "kernel/vm/held.h"
#include "kernel/vm/native.h"
#include "kernel/vm/ops.h"

namespace m31::vm {
namespace {

constexpr std::uint32_t idle_collections_max = 4;
constexpr std::uint64_t recent_memos = 4, patience_growth = 4;

bool can_change_in_place(const MemoInput& input) {
  if (!input.is_reference() || (object(input.value)->header & (flag_shared | flag_static))) return false;
  const ObjectKind kind = object(input.value)->kind();
  return kind == ObjectKind::list || kind == ObjectKind::map || kind == ObjectKind::fixed;
}

// The arguments begin with the number of the expression, the names of its globals, and its locals.
Memo& memo_of_call(NativeCall& call, std::size_t arg_count) {
  Memos& memos = Memos::of(call.fibril);
  Memo& memo = memos.at(call.fibril.code, call.args[0]);
  if (memo.symbols.empty()) {
    std::vector<std::uint32_t> symbols;
    for (const auto name : std::views::split(text_of(call.args[1]), '\n'))
      symbols.push_back(code::symbol_id(std::string_view(name.begin(), name.end())));
    memo.symbols = std::move(symbols);
  }
  memos.scratch.clear();
  for (std::size_t i = 2; i < arg_count; ++i) memos.scratch.push_back({call.types[i], call.args[i]});
  for (const std::uint32_t symbol : memo.symbols) {
    const Global* const global = find_global(call.fibril, symbol);
    memos.scratch.push_back(global ? MemoInput{global->type, global->value} : MemoInput());
  }
  if (!memo.is_for(memos.scratch)) memo.begin(memos.scratch);
  return memo;
}

// Returns None, or the value in a tuple of one element.
NativeStatus find_memo(NativeCall& call) { return done(call, memo_of_call(call, call.arg_count).use_result()); }

// The last argument is the value. A collection is only kept when it is computed again, because that makes it shared.
NativeStatus keep_memo(NativeCall& call) {
  const std::size_t last = call.arg_count - 1;
  const types::Type* const type = call.types[last];
  const bool is_small = !held(type, call.args[last]).type->is_ref;
  if (!memo_of_call(call, last).is_due(call.fibril, is_small ? 1 : 2)) return done(call, 0);
  const Slot tuple = make_fixed(call.heap, 1, type->is_ref ? 1 : 0);
  field_slot(tuple, 0) = call.args[last];
  const Slot box = make_box(call.heap, types::tuple_of(call.types.last(1))->id, tuple, true);
  if (type->is_ref) share(call.args[last]);
  memo_of_call(call, last).keep(box, is_small);
  return done(call, 0);
}

constexpr NativeEntry memo_entries[] = {{"memo.find", find_memo}, {"memo.keep", keep_memo}};

}  // namespace

extern const NativeTable memo_natives;
const NativeTable memo_natives(memo_entries);

void Memo::begin(std::span<const MemoInput> inputs) {
  result_ = computations_ = 0;
  has_marked_ = false;
  inputs_.assign(inputs.begin(), inputs.end());
}

Slot Memo::use_result() {
  idle_collections_ = 0;
  return result_;
}

bool Memo::is_due(Fibril& fibril, std::uint64_t computations_min) {
  static const std::uint32_t aliasing = code::symbol_id(code::aliasing_mark);
  if (find_global(fibril, aliasing)) return false;
  return ++computations_ >= computations_min + (std::ranges::any_of(inputs_, can_change_in_place) ? patience_ : 0);
}

void Memo::keep(Slot result, bool is_small) {
  ENSURE(result != 0, inputs_.size());
  for (const MemoInput& input : inputs_) {
    if (!can_change_in_place(input)) continue;
    share(input.value);
    has_marked_ = true;
  }
  result_ = result;
  is_small_ = is_small;
  idle_collections_ = computations_ = 0;
}

Memos& Memos::of(Fibril& fibril) {
  std::shared_ptr<Memos>& memos = fibril.rare_parts().memos;
  if (!memos) memos = std::make_shared<Memos>();
  return *memos;
}

// Inputs that come only once should not displace a result, so the memos without one are replaced first.
Memo& Memos::recent(std::span<const MemoInput> inputs) {
  for (std::uint64_t i = 0; i < recent_memos; ++i)
    if (Memo& memo = at(nullptr, i); memo.is_for(inputs)) return memo;
  for (std::uint64_t tried = 0;; ++tried) {
    Memo& memo = at(nullptr, replaced_++ % recent_memos);
    if (memo.result_ && tried < recent_memos) continue;
    memo.begin(inputs);
    return memo;
  }
}

void Memos::visit_results(const std::function<void(Slot&)>& visit) {
  for (auto& [place, memo] : memos_) visit(memo.result_);
}

void Memos::update_inputs(Slot (*survivor)(Slot)) {
  for (auto& [place, memo] : memos_) {
    bool has_garbage = false;
    for (MemoInput& input : memo.inputs_) {
      if (!input.is_reference()) continue;
      input.value = survivor(input.value);
      has_garbage |= input.value == 0;
    }
    if (has_garbage) memo.begin({});
    if (!memo.is_small_ && ++memo.idle_collections_ > idle_collections_max) memo.result_ = 0;
  }
}

bool Memos::has_large_results() const {
  return std::ranges::any_of(memos_, [](const auto& each) { return each.second.result_ && !each.second.is_small_; });
}

void Memos::drop_large_results() {
  for (auto& [place, memo] : memos_)
    if (!memo.is_small_) memo.result_ = 0;
}

void Memos::note_copy(Slot container) {
  for (auto& [place, memo] : memos_) {
    if (!memo.has_marked_ || std::ranges::count(memo.inputs_, container, &MemoInput::value) == 0) continue;
    memo.patience_ *= patience_growth;
    memo.begin({});
  }
}

}  // namespace m31::vm
