#include "runtime/execution/depots/agent/holdings.h"

#include <algorithm>

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/progress_text.h"
#include "runtime/drivers/scratch_file.h"
#include "runtime/execution/depots/agent/group_lots.h"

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

  // The rest is for the tasks.
  bool has_room_for_parcel(std::uint64_t bytes) const { return written_bytes() + bytes <= bytes_max_ / 4 * 3; }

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
      file_(std::make_shared<LimitedFile>(means.disk_bytes)),
      for_parcels_(file_, share_of_memory(means), parcel_block_bytes),
      for_lots_(file_, share_of_memory(means), lot_block_bytes),
      for_tasks_(file_, share_of_memory(means), lot_block_bytes) {}

std::optional<words::Receipt> Holdings::deposit(std::string_view parcel) {
  if (!file_->has_room_for_parcel(for_parcels_.held_bytes() + parcel.size())) return std::nullopt;
  Run blocks;
  for (std::size_t at = 0; at < parcel.size(); at += parcel_block_bytes)
    blocks.push_back(for_parcels_.put(parcel.substr(at, parcel_block_bytes)));
  const std::uint64_t checksum = words::checksum_of_parcel(parcel);
  const std::lock_guard lock(mutex_);
  parcels_[++last_ticket_] = std::move(blocks);
  return words::Receipt{id_, last_ticket_, parcel.size(), checksum};
}

std::string Holdings::withdraw(std::uint64_t ticket) {
  std::unique_lock lock(mutex_);
  const auto found = parcels_.extract(ticket);
  lock.unlock();
  if (!found) throw words::ScratchFailure{"a mapper has named records that it has not left here"};
  std::string parcel, buffer;
  parcel.reserve(found.mapped().size() * parcel_block_bytes);
  for (words::BlockStore::Block& block : found.mapped()) {
    parcel += for_parcels_.get(block, buffer);
    for_parcels_.discard(std::move(block));
  }
  return parcel;
}

void Holdings::commit(StageId stage, const Commit& order) {
  std::unique_ptr<Lot>& lot = open_[{stage, order.lot}];
  if (open_.size() > open_lots_max) throw words::ScratchFailure{"the shell has begun too many stages"};
  if (!lot) lot = make_group_lot(for_lots_);
  order.ticket == 0 ? lot->add(order.number, order.parcel) : lot->add(order.number, withdraw(order.ticket));
}

void Holdings::seal(StageId stage, const Seal& order) {
  auto lot = open_.extract({stage, order.lot});
  if (!lot) throw words::ScratchFailure{"the shell has named records that are not here"};
  lot.mapped()->seal(order.task_count);
  const std::lock_guard lock(mutex_);
  sealed_.insert(std::move(lot));
}

std::optional<Fetched> Holdings::read(const Fetch& fetch) {
  std::unique_lock lock(mutex_);
  const auto found = sealed_.find({fetch.stage, fetch.lot});
  if (found == sealed_.end()) return std::nullopt;
  const Lot& lot = *found->second;
  lock.unlock();
  return lot.read(fetch);
}

std::string Holdings::answer(std::string_view fetch) {
  const std::optional<Fetch> asked = codec::decode<Fetch>(fetch);
  const std::optional<Fetched> fetched = asked ? read(*asked) : std::nullopt;
  return fetched ? codec::encode(*fetched) : "";
}

}  // namespace m31::runtime::depot
