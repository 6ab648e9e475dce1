// The native functions with which a typed loop reads its rows (kernel/code/typed/loop_builder.h). They only run in a
// mapper. A block is passed as its address, which is safe because such a function is never saved or moved.
#include <algorithm>

#include "kernel/dataflow/keyed/word_lists.h"
#include "kernel/dataflow/splits/mapper.h"
#include "kernel/vm/fast_paths.h"

namespace m31::dataflow {
namespace {

Mapper& mapper_at_work(const NativeCall& call) { return static_cast<Mapper&>(*call.fibril.host); }
const words::ColumnBlock& block_at(Slot address) { return *std::bit_cast<const words::ColumnBlock*>(address); }

NativeStatus next_block(NativeCall& call) { return mapper_at_work(call).next_block(call); }
NativeStatus give_up_block(NativeCall& call) { return mapper_at_work(call).give_up(); }
NativeStatus count_of_block(NativeCall& call) { return done(call, block_at(call.args[0]).row_count()); }

// The interpreter only turns to machine code when a portion of fuel ends, which would be after thousands of rows of
// each split. The first rows still make their new keys and constants, and machine code would give up on those.
NativeStatus end_portion_soon(NativeCall& call) {
  constexpr std::int64_t interpreted_rows = 64;
  call.fuel = std::min(call.fuel, interpreted_rows);
  return done(call, 0);
}

// args: a list that nothing else refers to (var), a block, a field, a CellKind, the format of Ints.
NativeStatus words_of_block(NativeCall& call) {
  const words::ColumnBlock& block = block_at(call.args[1]);
  if (vm::list_count(call.args[0]) < block.row_count()) lengthen(call.heap, call.args[0], block.row_count());
  const words::ColumnGuess wanted{static_cast<code::CellKind>(call.args[3]),
                                  static_cast<data::CellFormat>(call.args[4])};
  block.write_words(call.args[2], wanted, vm::items_of(call.args[0]));
  return done(call, 0);
}

// args: a length. Returns a list whose items must not be read before they are set.
NativeStatus list_of_blanks(NativeCall& call) {
  const Slot list = vm::make_list(call.heap, call.result_type->args[0]->is_ref, call.args[0]);
  vm::as<vm::List>(list)->count = call.args[0];
  return done(call, list);
}

// args: such a list (var), an index, a value that many rows will share.
NativeStatus put_for_code(NativeCall& call) {
  if (call.types[2]->is_ref) vm::share(call.args[2]);
  vm::items_of(call.args[0])[call.args[1]] = call.args[2];
  return done(call, 0);
}

// args: a VectorPlan, the number of rows, the arguments of the plan. Returns the VectorRun.
NativeStatus run_vectors(NativeCall& call) {
  VectorRun& run = mapper_at_work(call).vectors();
  run.run(*std::bit_cast<const code::VectorPlan*>(call.args[0]), call.args[1], call, 2);
  return done(call, std::bit_cast<Slot>(&run));
}

NativeStatus count_of_output(NativeCall& call) { return done(call, VectorRun::at(call.args[0]).count(call.args[1])); }

NativeStatus has_more_rows(NativeCall& call) { return done(call, VectorRun::at(call.args[0]).has_more_rows()); }

NativeStatus append_words(NativeCall& call, std::span<const Slot> words) {
  call.args[0] = vm::own(call.heap, call.args[0]);
  const std::size_t before = vm::list_count(call.args[0]);
  lengthen(call.heap, call.args[0], before + words.size());
  std::ranges::copy(words, vm::items_of(call.args[0]) + before);
  return done(call, words.size());
}

// args: a list (var), a run, an output.
NativeStatus append_output(NativeCall& call) {
  return append_words(call, VectorRun::at(call.args[1]).words(call.args[2]));
}

// args: a list that nothing else refers to (var), a run. Returns the number of the rows that it gets.
NativeStatus list_left_rows(NativeCall& call) {
  take_all(call.args[0]);
  return append_words(call, VectorRun::at(call.args[1]).left_rows());
}

// The arguments of the others begin with a block and the number of a row.
NativeStatus row_of_block(NativeCall& call) {
  return done(call, block_at(call.args[0]).make_row(call.heap, call.args[1]));
}

NativeStatus cell_of_block(NativeCall& call) {
  return done(call, block_at(call.args[0]).make_cell(call.heap, call.args[2], call.args[1]));
}
std::int64_t fast_cell_of_block(vm::Stepper& stepper, Slot& result, Slot block, Slot row, Slot field) noexcept {
  vm::Heap& heap = stepper.fibril->heap;
  if (!vm::has_room(heap, words::ColumnBlock::small_cell_bytes) || !block_at(block).is_small(field, row)) return 0;
  result = block_at(block).make_cell(heap, field, row);
  return 1;
}

NativeStatus collects_from_block(NativeCall& call) {
  mapper_at_work(call).note_item_in(block_at(call.args[0]).line_of(call.args[1]));
  return done(call, 0);
}

constexpr vm::NativeEntry block_entries[] = {{"block.next", next_block},
                                             {"block.giveUp", give_up_block},
                                             {"block.count", count_of_block},
                                             {"block.hurry", end_portion_soon},
                                             {"block.words", words_of_block, 0, 1},
                                             {"block.blanks", list_of_blanks},
                                             {"block.put", put_for_code, 0b100, 1},
                                             {"block.runVectors", run_vectors},
                                             {"block.outputCount", count_of_output},
                                             {"block.hasMoreRows", has_more_rows},
                                             {"block.append", append_output, 0, 1},
                                             {"block.leftRows", list_left_rows, 0, 1},
                                             {"block.row", row_of_block},
                                             {"block.cell", cell_of_block, 0, 0, vm::for_all_types<fast_cell_of_block>},
                                             {"block.collects", collects_from_block}};

}  // namespace
}  // namespace m31::dataflow

namespace m31::vm {
extern const NativeTable block_natives;
const NativeTable block_natives = dataflow::block_entries;
}  // namespace m31::vm
