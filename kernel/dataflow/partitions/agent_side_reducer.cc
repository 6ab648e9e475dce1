#include "kernel/dataflow/partitions/agent_side_reducer.h"

#include <algorithm>
#include <set>

#include "kernel/data/codec.h"

namespace m31::dataflow {

std::unique_ptr<AgentSideReducer> AgentSideReducer::make(std::string_view job, vm::FindCode find, void* context,
                                                         data::MakeJsonParser make_json_parser) {
  const std::optional<ReducerJob> sent = codec::decode<ReducerJob>(job);
  if (!sent) return nullptr;
  std::unique_ptr<AgentSideReducer> made(new AgentSideReducer);
  for (const std::string& summary : sent->summaries)
    if (!records_of_part(summary, made->types_)) return nullptr;
  made->reducer_ = Reducer::decode(sent->reducer, find, context, make_json_parser);
  if (!made->reducer_) return nullptr;
  made->reducer_->limit(sent->heap_bytes_max, sent->stack_bytes_max);
  made->room_bytes_max_ = std::min(sent->heap_bytes_max / 8, std::size_t{8} << 20);
  return made;
}

bool AgentSideReducer::add(std::uint64_t bytes, std::function<std::string_view()> next_block) {
  if (findings_->needs_one_table()) return true;
  reducer_->begin(words::Counted<PartitionTask>(new PartitionTask(std::move(next_block), types_, findings_)),
                  std::min(bytes * Reducer::heap_bytes_per_record_byte, room_bytes_max_));
  Reducer::Progress progress = Reducer::Progress::going;
  while (progress == Reducer::Progress::going) progress = reducer_->run();
  if (progress == Reducer::Progress::failed && (!failure_ || reducer_->task().place() < *failure_))
    failure_ = reducer_->task().place();
  return !reducer_->is_broken();
}

auto AgentSideReducer::take_output() -> Output {
  SentFindings found =
      std::exchange(findings_, std::make_shared<Findings>())->sent(std::exchange(failure_, std::nullopt));
  std::set<std::string> summaries;
  std::string parcel;
  if (!found.parts.empty()) data::write_varint(found.item_count, parcel);
  for (const std::string& part : found.parts) {
    summaries.emplace(part_without_parcel(part));
    std::string_view records = parcel_of_part(part);
    if (std::uint64_t count = 0; data::read_varint(records, count)) parcel += records;
  }
  found.parts.assign(summaries.begin(), summaries.end());
  return {codec::encode(found), std::move(parcel)};
}

}  // namespace m31::dataflow
