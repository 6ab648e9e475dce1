#include "runtime/execution/depots/agent/holdings.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/progress_text.h"
#include "runtime/drivers/scratch_file.h"
#include "runtime/execution/depots/agent/count_lots.h"
#include "runtime/execution/depots/agent/group_lots.h"
#include "runtime/execution/depots/agent/row_lots.h"
#include "runtime/execution/depots/agent/sorted_lots.h"

namespace m31::runtime::depot {
namespace {

constexpr std::size_t lot_block_bytes = std::size_t{32} << 10, parcel_block_bytes = std::size_t{256} << 10;
constexpr std::size_t open_lots_max = 8;

// The page cache holds what is written to the file for as long as the machine has room, so little is needed here.
std::size_t share_of_memory(const Means& means) {
  return std::min<std::size_t>(means.memory_bytes / 16, means.cores * (std::size_t{24} << 20));
}

}  // namespace

class Holdings::LimitedFile final : public UnnamedScratchFile {
 public:
  explicit LimitedFile(std::uint64_t bytes_max) : bytes_max_(bytes_max > 0 ? bytes_max : free_disk_bytes() / 2) {}

  // The rest is for the tasks and the later stages.
  bool has_room_for_parcel(std::uint64_t bytes) const { return written_bytes() + bytes <= bytes_max_ / 2; }

  std::expected<std::uint64_t, std::string> write(std::string_view bytes) override {
    if (written_bytes() <= bytes_max_) return UnnamedScratchFile::write(bytes);
    return std::unexpected("its scratch data has reached the limit of " + size_text(bytes_max_) +
                           "; see `m31d --scratch`");
  }

 private:
  const std::uint64_t bytes_max_;
};

Holdings::Holdings(vm::DepotId id, const Means& means)
    : id_(id),
      sorted_run_bytes_(std::clamp(share_of_memory(means), std::size_t{1} << 20, std::size_t{16} << 20)),
      count_table_bytes_(means.memory_bytes / 8),
      file_(std::make_shared<LimitedFile>(means.disk_bytes)),
      for_parcels_(file_, share_of_memory(means), parcel_block_bytes),
      for_lots_(file_, share_of_memory(means), lot_block_bytes),
      for_tasks_(file_, share_of_memory(means), lot_block_bytes),
      shards_(file_, std::min<std::size_t>(means.memory_bytes / 8, 8 * share_of_memory(means))) {}

std::optional<dataflow::Receipt> Holdings::deposit(std::string_view parcel) {
  if (!file_->has_room_for_parcel(for_parcels_.held_bytes() + parcel.size())) return std::nullopt;
  Run blocks;
  append_to_run(for_parcels_, parcel, blocks);
  dataflow::Receipt receipt = keep(std::move(blocks));
  receipt.checksum = dataflow::checksum_of_parcel(parcel);
  return receipt;
}

dataflow::Receipt Holdings::keep(Run parcel) {
  const std::uint64_t bytes = bytes_in(parcel);
  const std::lock_guard lock(mutex_);
  parcels_[++last_ticket_] = std::move(parcel);
  return {id_, last_ticket_, bytes};
}

Run Holdings::withdraw(std::uint64_t ticket) {
  const std::lock_guard lock(mutex_);
  const auto found = parcels_.extract(ticket);
  if (!found) throw dataflow::ScratchFailure{"a mapper has named records that it has not left here"};
  return std::move(found.mapped());
}

std::unique_ptr<Lot> Holdings::make_lot(const Arrangement& arrangement) {
  if (arrangement.kind == Arrangement::Kind::sorted) return make_sorted_lot(for_lots_, arrangement, sorted_run_bytes_);
  if (arrangement.kind == Arrangement::Kind::counts) return make_count_lot(for_lots_, count_table_bytes_);
  return arrangement.kind == Arrangement::Kind::rows ? make_row_lot() : make_group_lot(for_lots_);
}

void Holdings::commit(StageId stage, const Commit& order) {
  std::unique_ptr<Lot>& lot = open_[{stage, order.lot}];
  if (open_.size() > open_lots_max) throw dataflow::ScratchFailure{"the shell has begun too many stages"};
  if (!lot) lot = make_lot(order.arrangement);
  Run parcel = order.ticket == 0 ? Run() : withdraw(order.ticket);
  append_to_run(for_parcels_, order.parcel, parcel);
  lot->parcel_bytes += bytes_in(parcel);
  lot->add(order.number, for_parcels_, std::move(parcel));
}

Sealed Holdings::seal(StageId stage, const Seal& order, std::string route) {
  auto lot = open_.extract({stage, order.lot});
  if (!lot) throw dataflow::ScratchFailure{"the shell has named records that are not here"};
  Sealed report{order.lot, std::move(route), lot.mapped()->seal(order), lot.mapped()->parcel_bytes,
                lot.mapped()->record_count};
  const std::lock_guard lock(mutex_);
  sealed_.insert(std::move(lot));
  return report;
}

const Lot* Holdings::sealed_lot(StageId stage, dataflow::LotId lot) {
  const std::lock_guard lock(mutex_);
  const auto found = sealed_.find({stage, lot});
  return found == sealed_.end() ? nullptr : found->second.get();
}

std::optional<Fetched> Holdings::read(const Fetch& fetch) {
  const Lot* const lot = sealed_lot(fetch.stage, fetch.lot);
  return lot ? std::optional(lot->read(fetch)) : std::nullopt;
}

std::string Holdings::answer(std::string_view question) {
  const std::optional<Question> asked = codec::decode<Question>(question);
  if (!asked) return "";
  if (const auto* const query = std::get_if<ShardQuery>(&*asked)) return shards_.answer(*query);
  if (const auto* const query = std::get_if<ParcelQuery>(&*asked)) {
    const Lot* const lot = sealed_lot(query->stage, query->source.lot);
    return lot ? lot->read_spans(*query) : "";
  }
  const std::optional<Fetched> fetched = read(std::get<Fetch>(*asked));
  return fetched ? codec::encode(*fetched) : "";
}

}  // namespace m31::runtime::depot
