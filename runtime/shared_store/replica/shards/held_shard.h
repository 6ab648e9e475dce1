// HeldShard: a copy of a shard on this member, with the rows and the questions that wait for it. Its jobs run one after
// the other, so a query sees the copy at one stamp. Only look-ups run beside them.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/shared_store/replica/disk/shard_folder.h"
#include "runtime/shared_store/replica/shards/row_views.h"
#include "runtime/shared_store/shards/shard_store.h"

namespace m31::runtime::replication {

class HeldShard {
 public:
  struct Parts {
    Host& host;
    Tickets& tickets;
    RowViews& views;
    const ShardFolder& folder;
  };
  // With `former_path`, it first moves that copy to its place. One that `is_suspect` is never opened.
  HeldShard(const Parts& parts, ShardFolder::Place place, bool is_suspect = false, std::string former_path = {});
  ~HeldShard();

  const ShardFolder::Place& place() const { return place_; }
  const CopyReport& report() const { return report_; }

  // Keeps those rows that continue the ones that it has.
  void take(std::vector<std::string> rows, bool is_urgent);
  void want_index(bool wants) { needs_tending_ |= !std::exchange(wants_index_, wants) && wants; }
  void ask(Ticket ticket, const AskShard& question);

  struct Room {
    std::uint64_t within_limit_bytes = 0, on_disk_bytes = 0;
  };
  void tick(const Room& room, bool has_too_many_open);
  bool is_open() const { return store_ != nullptr; }
  // It begins no more jobs. Returns whether none is running, so that its directory can be moved.
  bool retire();

 private:
  struct Asked {
    Ticket ticket = 0;
    std::uint64_t stamp = 0, since_ns = 0;
    bool is_exact = false;
    ShardAsk ask;
  };
  struct Received {
    std::string bytes;
    std::uint64_t stamp = 0;
  };

  void advance();
  void answer_ready();
  void answer(Asked asked);
  void end_answer(Ticket ticket, store::Result<std::string> answer);
  template <class Work>
  void work_on_store(Work work);
  void update(const store::Result<CopyReport>& now);
  void stop(const store::Error& why);
  void open();
  bool is_apply_due() const;
  void apply();
  void tend_index();
  bool is_worth_compacting() const;
  void compact();
  void install_compacted();

  const Parts parts_;
  const ShardFolder::Place place_;
  std::string former_path_;
  Jobs jobs_;
  std::shared_ptr<ShardStore> store_;  // It is null while the copy is closed.
  CopyReport report_;
  std::optional<store::Error> failure_;
  Room room_;

  std::deque<Received> received_;
  std::size_t received_bytes_ = 0;
  std::list<Asked> asked_;
  std::size_t look_ups_ = 0;  // that are running
  bool is_busy_ = false, is_retired_ = false, is_urgent_ = false, has_compacted_ = false;
  bool wants_index_ = false, needs_tending_ = false;
  std::uint64_t received_ns_ = 0;  // when the first of `received_` came
  std::uint64_t used_ns_ = 0, applied_ns_ = 0, retries_ns_ = 0, tends_ns_ = 0, compacts_ns_ = 0;
};

}  // namespace m31::runtime::replication
