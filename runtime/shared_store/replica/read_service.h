// ReadService: answers from a replica's state as it is now. The leader decides when that is linearizable.
#pragma once

#include "runtime/shared_store/replica/consensus.h"
#include "runtime/shared_store/replica/disk/readers.h"
#include "runtime/shared_store/replica/host/tickets.h"
#include "runtime/shared_store/replica/shards/spread_reads.h"

#include <deque>
#include <functional>

namespace m31::runtime::replication {

class ReadService {
 public:
  // REQUIRES: the replica has a state.
  ReadService(const Folder& folder, const Consensus& consensus, const RootAccess& root)
      : host_(root.host),
        folder_(folder),
        consensus_(consensus),
        tickets_(root.tickets),
        readers_(std::make_shared<Readers>(consensus.environment())),
        jobs_(root.host),
        stale_reads_(root, nullptr, completer()) {}

  void read(Ticket ticket, Read read);
  bool concerns_shards(const Read& read) const { return stale_reads_.concerns(read); }
  SpreadReads::Complete completer();
  void set_leading(SpreadReads* reads) { leading_reads_ = reads; }  // While it is set, it serves spread spaces.
  // It waits for the writes that this replica has acknowledged, so a client that stays with it reads its own.
  void read_locally(Ticket ticket, Read read) { waiting_.push_back({ticket, std::move(read), consensus_.decided()}); }
  void settle();
  void begin_copy(Ticket ticket);
  void fetch_copy(Ticket ticket, const FetchCopy& fetch);
  void review(store::Redundancy redundancy, std::shared_ptr<const Disks> disks);
  void tick() { stale_reads_.tick(); }

  void limit_index(std::uint64_t store_bytes_max) { readers_->limit_index(store_bytes_max); }
  void list_indexed_spaces(std::function<void(std::vector<std::uint32_t>)> done);
  // The next ticks bring these indexes up to date.
  void want_indexes(std::vector<std::uint32_t> spaces) { wanted_indexes_ = std::move(spaces); }

 private:
  struct Waiting {
    Ticket ticket = 0;
    Read read;
    std::uint64_t index = 0;
  };
  struct Lent {
    Copy copy;
    std::uint64_t kept_until_ns = 0;
  };

  void complete(Ticket ticket, Read read, SpreadReads::Finish finish);

  Host& host_;
  const Folder& folder_;
  const Consensus& consensus_;
  Tickets& tickets_;
  const std::shared_ptr<Readers> readers_;
  Jobs jobs_;
  SpreadReads stale_reads_;
  SpreadReads* leading_reads_ = nullptr;
  store::Redundancy redundancy_;
  std::shared_ptr<const Disks> disks_ = std::make_shared<Disks>();
  std::deque<Waiting> waiting_;
  std::map<std::uint64_t, Lent> copies_;
  std::vector<std::uint32_t> wanted_indexes_;
  bool is_tending_ = false;
  std::optional<std::uint64_t> tended_version_;  // of the catalogue, whose dropped attributes have left the index
};

}  // namespace m31::runtime::replication
