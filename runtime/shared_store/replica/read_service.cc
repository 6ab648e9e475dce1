#include "runtime/shared_store/replica/read_service.h"

#include "kernel/data/codec.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t copy_kept_ns = 60 * second_ns, fetched_copy_kept_ns = 5 * second_ns;

}  // namespace

void ReadService::read(Ticket ticket, Read read) {
  if (!(leading_reads_ ? *leading_reads_ : stale_reads_).take(ticket, read)) complete(ticket, std::move(read), nullptr);
}

SpreadReads::Complete ReadService::completer() {
  return [this](Ticket ticket, Read read, SpreadReads::Finish finish) {
    complete(ticket, std::move(read), std::move(finish));
  };
}

void ReadService::complete(Ticket ticket, Read read, SpreadReads::Finish finish) {
  tickets_.set_stage(ticket, Tickets::Stage::here);
  auto work = [readers = readers_, read = std::move(read), finish = std::move(finish), redundancy = redundancy_,
               disks = disks_]() -> Verdict {
    const std::optional<SpreadResults> known = finish ? finish() : SpreadResults();
    if (!known) return {Response::Status::not_taken, "a shard has changed while it was read"};
    if (auto answer = readers->run(read, redundancy, *disks, *known)) return {.body = std::move(*answer)};
    return {Response::Status::failed,
            codec::encode(store::Error{store::ErrorCode::too_large, "the results are too large to be sent at once"})};
  };
  jobs_.run(Host::Thread::reads, std::move(work),
            [this, ticket, version = consensus_.state().catalogue_version](Verdict verdict) {
              // A client may take the spaces that it has read for those of this version, so it must not be a later one.
              tickets_.set_context(consensus_.head().generation, version);
              tickets_.answer(ticket, verdict.status, std::move(verdict.body));
            });
}

void ReadService::settle() {
  for (; !waiting_.empty() && waiting_.front().index <= consensus_.state().applied.index; waiting_.pop_front())
    read(waiting_.front().ticket, std::move(waiting_.front().read));
}

// A copy of the root alone would look like a store whose spread spaces are empty.
void ReadService::begin_copy(Ticket ticket) {
  if (!consensus_.state().shards->spaces.empty())
    return tickets_.fail(ticket, {store::ErrorCode::newer_format,
                                  "the shared store has spread spaces, which this m31sh cannot copy: upgrade m31 on "
                                  "this machine"});
  tickets_.set_stage(ticket, Tickets::Stage::here);
  jobs_.run(
      Host::Thread::copies, [folder = folder_, from = consensus_.environment()] { return folder.copy(*from); },
      [this, ticket](store::Result<Copy> copy) {
        if (!copy) return tickets_.fail(ticket, copy.error());
        const CopyInfo info{host_.random(), copy->size_bytes};
        copies_[info.id] = {std::move(*copy), host_.now_ns() + copy_kept_ns};
        tickets_.answer(ticket, Response::Status::done, codec::encode(info));
      });
}

void ReadService::fetch_copy(Ticket ticket, const FetchCopy& fetch) {
  const auto found = copies_.find(fetch.id);
  if (found == copies_.end())
    return tickets_.fail(ticket, {store::ErrorCode::stale, "the shared store has changed its leader; try again"});
  auto& [copy, kept_until_ns] = found->second;
  auto bytes = copy.read(fetch.at, piece_bytes);
  if (!bytes) return tickets_.fail(ticket, bytes.error());
  kept_until_ns = host_.now_ns() + (fetch.at + bytes->size() < copy.size_bytes ? copy_kept_ns : fetched_copy_kept_ns);
  tickets_.answer(ticket, Response::Status::done, std::move(*bytes));
}

void ReadService::list_indexed_spaces(std::function<void(std::vector<std::uint32_t>)> done) {
  if (!readers_->has_index()) return done({});
  jobs_.run(
      Host::Thread::reads, [readers = readers_] { return readers->indexed_spaces(); }, std::move(done));
}

void ReadService::review(store::Redundancy redundancy, std::shared_ptr<const Disks> disks) {
  disks_ = std::move(disks);
  redundancy_ = std::move(redundancy);
  std::erase_if(copies_, [&](const auto& each) { return host_.now_ns() >= each.second.kept_until_ns; });
  const std::uint64_t version = consensus_.state().catalogue_version;
  const bool removes_dropped = tended_version_ != version;
  if (is_tending_ || !(removes_dropped || !wanted_indexes_.empty() || readers_->is_index_behind())) return;
  is_tending_ = true;
  jobs_.run(
      Host::Thread::reads,
      [readers = readers_, removes_dropped, wanted = std::exchange(wanted_indexes_, {})] {
        readers->want_indexes(wanted);
        return readers->tend_index(removes_dropped);
      },
      [this, version](bool has_more) {
        is_tending_ = false;
        if (!has_more) tended_version_ = version;
      });
}

}  // namespace m31::runtime::replication
