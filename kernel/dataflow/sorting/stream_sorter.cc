#include "kernel/dataflow/sorting/stream_sorter.h"

#include <utility>

#include "kernel/dataflow/sorting/exchanged_sort.h"
#include "kernel/dataflow/splits/mapper.h"
#include "kernel/words/streams/bytes_result.h"
#include "kernel/words/streams/run_report.h"

namespace m31::dataflow {
namespace {

// So few records are sorted by the fibril itself, which is quicker than asking the host for anything.
#ifdef M31_TORMENT
constexpr std::size_t own_sort_bytes_max = 256;
#else
constexpr std::size_t own_sort_bytes_max = std::size_t{32} << 10;
#endif
constexpr std::size_t sorted_items_at_once = 64;

}  // namespace

bool StreamSorter::is_block_full() const {
  return sort_ ? block_.size() + block_count_ * sort_bytes_per_record >= sort_->wanted_block_bytes()
               : block_.size() >= own_sort_bytes_max;
}

NativeStatus StreamSorter::make_room(NativeCall& call) {
  if (!sort_) {
    std::shared_ptr<vm::Scratch> scratch = call.fibril.host->last_resort_scratch(call.fibril);
    if (!scratch) return call.raise(ErrorKind::denied, "sort: this code may no longer use a scratch file");
    if (words::RunReport* const report = words::RunReport::of(call.fibril)) report->add(scratch);
    sort_ = std::make_unique<ExternalSort>(std::move(scratch), records_.order(),
                                           phase_ == Phase::adding && records_.guesses_places());
  }
  return sort_->make_room(call);
}

Shuffle::Purpose StreamSorter::purpose(std::shared_ptr<vm::Scratch> scratch, bool has_fixed_numbers) const {
  return {{depot::Arrangement::Kind::sorted, records_.order() != SortOrder::ascending,
           records_.order() == SortOrder::backwards, records_.has_text_keys(), records_.guesses_places(),
           has_fixed_numbers},
          "sort",
          std::move(scratch)};
}

void StreamSorter::consider_exchange(FlowRun& flow, vm::Fibril& fibril) {
  const std::shared_ptr<vm::Scratch> scratch = fibril.host->scratch(fibril);
  if (scratch && early_parts_.expect(flow, fibril, *scratch))
    flow.offer_exchange(
        std::bind_front(&StreamSorter::begin_exchange, std::shared_ptr(words::retained(*this)), scratch));
}

bool StreamSorter::begin_exchange(const std::shared_ptr<vm::Scratch>& scratch, FlowRun& flow, vm::Fibril& fibril) {
  if (flow.projected(passed_bytes_ + block_.size()) < scratch->sizes().exchanged_sort_bytes_min) return false;
  std::shared_ptr<Shuffle> shuffle = early_parts_.shuffle(flow, purpose(scratch, true));
  if (!shuffle) return true;
  if (words::RunReport* const report = words::RunReport::of(fibril)) report->add(scratch);
  sort_ = std::make_unique<ExchangedSort>(std::move(shuffle));
  return true;
}

std::shared_ptr<Shuffle> StreamSorter::sort_in(std::shared_ptr<Exchange> exchange,
                                               std::shared_ptr<ParcelSupplier> supplier, vm::Fibril& fibril) {
  const std::shared_ptr<vm::Scratch> scratch = fibril.host->scratch(fibril);
  if (!scratch) return nullptr;
  if (words::RunReport* const report = words::RunReport::of(fibril)) report->add(scratch);
  auto shuffle = std::make_shared<Shuffle>(std::move(exchange), std::move(supplier), purpose(scratch, false));
  sort_ = std::make_unique<ExchangedSort>(shuffle);
  return shuffle;
}

std::shared_ptr<Shuffle> StreamSorter::unread_shuffle() const {
  const auto* const exchanged = dynamic_cast<const ExchangedSort*>(sort_.get());
  return exchanged && !records_.needs_new_keys() ? exchanged->unread_shuffle() : nullptr;
}

void StreamSorter::keep(data::Text block, std::size_t count) {
  if (count == 0) return;
  passed_bytes_ += block.view().size();
  early_parts_.add(early_parts_.are_kept() ? words::adopted_text(ExchangedSort::part_of(block.view(), count)) : block);
  sort_->add(std::move(block), count);
}

NativeStatus StreamSorter::pass_block_on(NativeCall& call) {
  if (const NativeStatus status = make_room(call); status != NativeStatus::done) return status;
  keep(data::Text(block_), std::exchange(block_count_, 0));
  block_.clear();
  return NativeStatus::done;
}

NativeStatus StreamSorter::may_lead(NativeCall& call, Slot key, std::size_t count) {
  if (records_.may_lead(key, count)) return done(call, 1);
  return check_.add(call.fibril, records_.sorted_by(0, key)) ? done(call, 0) : NativeStatus::raised;
}

NativeStatus StreamSorter::add(NativeCall& call, Slot& kept, Slot item, Slot key) {
  if (!check_.add(call.fibril, records_.sorted_by(item, key))) return NativeStatus::raised;
  if (!is_in_mapper_ && is_block_full())
    if (const NativeStatus status = pass_block_on(call); status != NativeStatus::done) return status;
  const std::size_t before = block_.size();
  const bool is_flat = records_.append(item, key, vm::list_count(kept), block_);
  ++block_count_;
  words::spent(call, block_.size() - before);
  if (is_in_mapper_ && (!is_flat || block_.size() > Mapper::items_bytes_max))
    return call.raise(ErrorKind::limit_exceeded, "only the owner can sort this split");
  if (!is_flat) {
    const vm::Root held(call.heap, item);
    vm::Root list(call.heap, kept = vm::own(call.heap, kept));
    vm::list_append(call.heap, list, held.get());
  }
  return done(call, !sort_ && before == 0);
}

std::string StreamSorter::take_part() {
  return records_.part_of(std::exchange(block_, {}), std::exchange(block_count_, 0), check_.encoded());
}

NativeStatus StreamSorter::add_part(NativeCall& call, const data::Text& part) {
  if (const NativeStatus status = block_.empty() ? make_room(call) : pass_block_on(call); status != NativeStatus::done)
    return status;
  std::string_view records = part.view(), summary;
  std::uint64_t count = 0;
  if (!data::read_sized(records, summary) || !records_.add_summary(summary, &check_) ||
      (!records.empty() && !data::read_varint(records, count)) || count > records.size())
    return call.raise(ErrorKind::io_error, "an agent returned items that cannot be decoded");
  part.buffer()->retain();
  keep(data::Text(part.buffer(), records), count);
  return done(call, 0);
}

NativeStatus StreamSorter::end_input(NativeCall& call) {
  if (!check_.finish(call.fibril)) return NativeStatus::raised;
  if (sort_ && !block_.empty())
    if (const NativeStatus status = pass_block_on(call); status != NativeStatus::done) return status;
  early_parts_.drop();
  const bool is_first = phase_ == Phase::adding;
  if (!sort_) {
    const data::Text block(std::exchange(block_, {}));
    SortedRun run(nullptr, 2 * block.view().size() + block_count_ * position_bytes + 2 * data::varint_bytes_max);
    sort_into(run, {{&block, 1}, std::exchange(block_count_, 0)}, records_.order(),
              is_first && records_.guesses_places());
    unread_ = sorted_ = run.take_block();
    words::spent(call, 4 * sorted_.size());
  }
  phase_ = is_first && records_.needs_new_keys() ? Phase::sorting_again : Phase::reading;
  if (phase_ == Phase::sorting_again) first_sort_ = std::move(sort_);
  return NativeStatus::done;
}

// Afterwards `unread_` is only empty at the end.
NativeStatus StreamSorter::fetch(NativeCall& call, RecordSort& sort) {
  if (!unread_.empty()) return NativeStatus::done;
  const NativeStatus status = sort.next(call, sorted_);
  unread_ = status == NativeStatus::done ? sorted_ : std::string_view();
  return status;
}

NativeStatus StreamSorter::sort_again(NativeCall& call, const vm::Root& kept) {
  for (SortRecord record; call.fuel >= 0; ++block_count_) {
    NativeStatus status = first_sort_ ? fetch(call, *first_sort_) : NativeStatus::done;
    if (status == NativeStatus::done && is_block_full()) status = pass_block_on(call);
    if (status != NativeStatus::done) return status;
    if (!record.take_from(unread_)) {
      first_sort_.reset();
      return end_input(call);
    }
    records_.append_with_new_key(record, call.heap, kept, block_);
    words::spent(call, 4 * record.value.size());
  }
  return NativeStatus::again;
}

NativeStatus StreamSorter::next(NativeCall& call, Slot kept) {
  const vm::Root kept_items(call.heap, kept);
  NativeStatus status = phase_ == Phase::adding ? end_input(call) : NativeStatus::done;
  if (status == NativeStatus::done && phase_ == Phase::sorting_again) status = sort_again(call, kept_items);
  if (status == NativeStatus::done && sort_) status = fetch(call, *sort_);
  if (status != NativeStatus::done) return status;
  if (unread_.empty()) sort_.reset();  // Its memory and its file are freed at once.
  vm::Root items(call.heap, vm::make_list(call.heap, call.result_type->args[0]->is_ref, sorted_items_at_once));
  const std::size_t before = unread_.size();
  for (SortRecord record; vm::list_count(items.get()) < sorted_items_at_once && record.take_from(unread_);)
    vm::list_append(call.heap, items, records_.item_of(record, call.heap, kept_items));
  words::spent(call, before - unread_.size());
  return done(call, items.get());
}

}  // namespace m31::dataflow
