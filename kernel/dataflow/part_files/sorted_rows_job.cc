#include "kernel/dataflow/part_files/sorted_rows_job.h"

#include "kernel/code/code.h"
#include "kernel/data/codec.h"
#include "kernel/dataflow/sorting/item_records.h"
#include "kernel/dataflow/splits/attempt.h"
#include "kernel/formats/saving/row_encoder.h"
#include "kernel/formats/saving/row_fields.h"

namespace m31::dataflow {
namespace {

class SortedRowsEncoder final : public DepotJob {
 public:
  SortedRowsEncoder(ItemRecords records, formats::RowEncoder encoder)
      : records_(std::move(records)), encoder_(std::move(encoder)) {}

  bool add(std::uint64_t, std::function<std::string_view()> next_block) override {
    const OwnedFibril carrier(vm::make_fibril(&no_code_, {}));
    carrier->code = nullptr;  // It only provides a heap, and has no frame.
    vm::make_room(carrier->heap, room_bytes);
    const vm::Root none_kept(carrier->heap, vm::make_list(carrier->heap, true, 0));
    for (std::string_view block = next_block(); !block.empty(); block = next_block())
      for (SortRecord record; record.take_from(block);)
        if (!encode({records_.item_type(), records_.item_of(record, carrier->heap, none_kept)})) return false;
    return true;
  }

  Output take_output() override {
    std::string parcel;
    if (encoder_.size_bytes() > 0) data::write_sized(encoder_.take_part(), parcel);
    return {encoder_.take_part(), std::move(parcel)};
  }

 private:
  static constexpr std::size_t room_bytes = std::size_t{128} << 10;

  bool encode(vm::Held item) {
    if (encoder_.has_columns() && vm::is_boxed(item.type) && formats::is_array_of_objects(item.value)) return false;
    try {
      encoder_.add(item, {types::basic(types::TypeKind::none), 0});
    } catch (const formats::UnsavableRow&) {
      return false;
    }
    return true;
  }

  ItemRecords records_;
  formats::RowEncoder encoder_;
  code::FnCode no_code_{};
};

}  // namespace

std::unique_ptr<DepotJob> make_sorted_rows_job(std::string_view job) {
  const SortedRowsJob sent = codec::decode<SortedRowsJob>(job).value_or(SortedRowsJob());
  std::optional<ItemRecords> records = ItemRecords::decode(sent.records);
  std::optional<formats::RowEncoder> encoder = formats::RowEncoder::decode(sent.encoder);
  return records && encoder ? std::make_unique<SortedRowsEncoder>(std::move(*records), std::move(*encoder)) : nullptr;
}

}  // namespace m31::dataflow
