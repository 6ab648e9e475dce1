#include "runtime/execution/depots/agent/row_lots.h"

#include <map>

namespace m31::runtime::depot {
namespace {

class RowLot final : public Lot {
 public:
  void add(dataflow::ParcelNumber number, dataflow::BlockStore& store, Run parcel) override {
    store_ = &store;
    record_count += bytes_in(parcel);
    runs_[number] = std::move(parcel);
  }

  std::vector<std::string> seal(const Seal&) override { return {}; }

  Fetched read(const Fetch& fetch) const override {
    Fetched fetched;
    std::string buffer;
    std::size_t read_bytes = 0, at = fetch.from.block;
    for (auto run = runs_.lower_bound(std::max(fetch.keys.from, fetch.from.run));
         run != runs_.end() && run->first < fetch.keys.to; ++run, at = 0)
      for (; at < run->second.size(); read_bytes += run->second[at++].size) {
        if (read_bytes >= fetched_bytes_max) return {std::move(fetched.blocks), Cursor{run->first, at}};
        fetched.blocks.push_back({run->first, std::string(store_->get(run->second[at], buffer))});
      }
    return fetched;
  }

  std::string read_spans(const ParcelQuery& query) const override {
    const auto run = runs_.find(query.parcel);
    std::string found, buffer;
    std::uint64_t read_to = 0;
    for (const auto [from, to] : query.spans) {
      if (run == runs_.end() || from < std::exchange(read_to, to) || from > to) return {};
      for (std::uint64_t end = 0; const dataflow::BlockStore::Block& block : run->second)
        if (const std::uint64_t begin = std::exchange(end, end + block.size); from < end && begin < to)
          found += store_->get(block, buffer).substr(0, to - begin).substr(from - std::min(from, begin));
    }
    return found;
  }

 private:
  dataflow::BlockStore* store_ = nullptr;
  std::map<dataflow::ParcelNumber, Run> runs_;
};

}  // namespace

std::unique_ptr<Lot> make_row_lot() { return std::make_unique<RowLot>(); }

void each_sized_part(dataflow::BlockStore& store, std::vector<Run> runs,
                     const std::function<void(std::string_view)>& visit) {
  std::string pending;
  for (Run& run : runs)
    for (dataflow::BlockStore::Block& block : run) {
      pending += take_block(store, block);
      for (std::string_view rest = pending, part; data::read_sized(rest, part);
           rest = pending.erase(0, pending.size() - rest.size()))
        visit(part);
    }
  if (!pending.empty()) throw dataflow::ScratchFailure{"an agent returned rows that cannot be decoded"};
}

}  // namespace m31::runtime::depot
