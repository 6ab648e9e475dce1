#include "kernel/dataflow/exchange/exchange.h"

#include "kernel/data/codec.h"
#include "kernel/dataflow/exchange/shuffle.h"

namespace m31::dataflow {

depot::StageId Exchange::add(Shuffle& stage) {
  stages_[++last_stage_] = &stage;
  return last_stage_;
}

void Exchange::take_events() {
  using Kind = vm::DepotProxies::Event::Kind;
  for (const vm::DepotProxies::Event& event : depots_->take_events()) {
    if (event.kind == Kind::reported) {
      take_report(event.depot, event.text);
    } else if (event.kind == Kind::joined) {
      cores_[event.depot] = event.cores;
      agents_[event.depot] = event.text;
      for (const auto& [id, stage] : stages_) stage->add_depot(event.depot, event.cores);
    } else if (event.depot == vm::depot_here) {
      failure_ = event.text;
    } else {
      cores_.erase(event.depot);
      for (const auto& [id, stage] : stages_) stage->remove_depot(event.depot);
    }
  }
}

void Exchange::take_report(vm::DepotId from, std::string_view bytes) {
  std::optional<depot::Report> report = codec::decode<depot::Report>(bytes);
  if (!report) return depots_->dismiss(from, "it has sent a malformed report");
  if (const auto stage = stages_.find(report->stage); stage != stages_.end())
    std::visit([&](auto& what) { stage->second->hear(from, std::move(what)); }, report->what);
}

}  // namespace m31::dataflow
