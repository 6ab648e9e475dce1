// The replacements for adding an item to a packed list, or to the rows that are being saved. The loop only notes the
// number of each row, and the values that it has computed. After each block, native functions add those column by
// column (natives_packing.cc and natives_saving.cc in kernel/dataflow).
#include "kernel/code/typed/operators.h"
#include "kernel/types/packable.h"

namespace m31::code {
namespace {

using core::Expr;
using core::Op;

class BlockPacking {
 public:
  struct Natives {
    std::string_view add_values, add_block;
  };
  BlockPacking(LoopBuilder& build, const LoopValue& packer, Natives natives)
      : build_(build), packer_(packer), natives_(natives) {}

  const Expr* add_row(const std::vector<LoopValue>& fields) {
    return build_.code_of(build_.apart([&] {
      for (const LoopValue& field : fields) add_field(field);
      end_row();
      return LoopValue::of(build_.none());
    }));
  }

  const Expr* append(std::uint32_t list, const Expr* item) const {
    return build_.native("list.append", LoopBuilder::none_type(), {build_.read(list), item});
  }

 private:
  void add_field(const LoopValue& field) {
    const LoopValue& value = field.is_delayed(Op::unbox) ? field.parts[0] : field.unboxed();
    const auto number = std::ssize(sources_);
    sources_.push_back(build_.integer(value.form == LoopValue::Form::cell ? std::int64_t{value.index} : -1));
    if (value.form == LoopValue::Form::cell) return;
    const bool is_computed = value.form == LoopValue::Form::computed;
    const Expr* const added = is_computed ? build_.copy_of(*value.expr) : build_.code_of(value);
    const std::uint32_t values = new_list(added->type), boxes = new_list(LoopBuilder::any_type());
    build_.add(append(values, added));
    if (is_computed)
      build_.add(
          build_.if_else(build_.are_usual({{value.expr}}), build_.none(), append(boxes, build_.read(value.index))));
    after_block_.push_back(
        pack(natives_.add_values, {build_.integer(number), build_.read(values), build_.read(boxes)}));
  }

  void end_row() {
    const std::uint32_t rows = new_list(LoopBuilder::int_type());
    const std::uint32_t sources = build_.local_of_loop(build_.make(Op::make_list, build_.read(rows)->type, sources_));
    build_.add(append(rows, build_.row_at_hand()));
    after_block_.push_back(pack(natives_.add_block, {build_.block_at_hand(), build_.read(rows), build_.read(sources)}));
    const Expr* const count = build_.make(Op::list_len, LoopBuilder::int_type(), {build_.read(rows)});
    const Expr* const has_rows = build_.prim(core::Prim::int_ne, LoopBuilder::bool_type(), {count, build_.integer(0)});
    build_.after_block(build_.if_else(has_rows, build_.block(after_block_), build_.none()));
  }

  std::uint32_t new_list(const types::Type* item) {
    return build_.local_of_loop(build_.make(Op::make_list, types::list_of(item)));
  }
  const Expr* pack(std::string_view native, ExprBuilder::Kids arguments) const {
    arguments.insert(arguments.begin(), build_.code_of(packer_));
    return build_.native(native, LoopBuilder::none_type(), arguments);
  }

  LoopBuilder& build_;
  const LoopValue& packer_;
  const Natives natives_;
  ExprBuilder::Kids sources_, after_block_;
};

}  // namespace

std::optional<LoopValue> replace_packing(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const LoopValue &items = operation.operands[0], &packer = operation.operands[1], &item = operation.operands[2];
  BlockPacking packing(build, packer, {"kept.addValues", "kept.addBlock"});
  if (!types::is_packable(items.type)) return LoopValue::of(packing.append(items.expr->index, build.code_of(item)));
  const std::optional<std::vector<LoopValue>> fields = fields_of_row(build, item);
  const LoopValue can_pack = build.once(build.native(
      "kept.expect", LoopBuilder::bool_type(),
      {build.code_of(items), build.code_of(packer), build.code_of(item), build.boolean(fields.has_value())}));
  const Expr* const packed = packing.add_row(fields.value_or(std::vector{item}));
  return LoopValue::of(build.if_else(build.code_of(can_pack), packed, operation.ordinary()));
}

std::optional<LoopValue> replace_saving(const LoopOperation& operation) {
  LoopBuilder& build = operation.build;
  const LoopValue &saver = operation.operands[0], &row = operation.operands[1];
  if (operation.operands[2].type != LoopBuilder::none_type()) return std::nullopt;
  const std::optional<std::vector<LoopValue>> fields = fields_of_row(build, row);
  if (!fields) return std::nullopt;
  const LoopValue takes_columns =
      build.once(build.native("save.expect", LoopBuilder::bool_type(), {build.code_of(saver), build.code_of(row)}));
  const Expr* const noted = BlockPacking(build, saver, {"save.addValues", "save.addBlock"}).add_row(*fields);
  // A mapper's saver is never full.
  return LoopValue::of(
      build.if_else(build.code_of(takes_columns), build.block({noted, build.boolean(false)}), operation.ordinary()));
}

}  // namespace m31::code
