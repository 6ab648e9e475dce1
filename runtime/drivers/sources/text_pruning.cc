#include "runtime/drivers/sources/text_pruning.h"

#include <algorithm>
#include <numeric>

#include "kernel/base/utf8.h"
#include "kernel/words/text/text_source.h"

namespace m31::runtime {
namespace {

constexpr std::size_t pruning_sample_bytes = 64 << 10;

std::deque<std::size_t> all_files_of(const Flow& flow) {
  std::deque<std::size_t> numbers(flow.paths.size());
  std::iota(numbers.begin(), numbers.end(), 0);
  return numbers;
}

bool header_has_column(std::string_view line, std::string_view name) {
  while (!line.empty()) {
    const std::string_view cell = line.substr(0, line.find_first_of(",;\t|\""));
    if (words::trim(cell) == name) return true;
    line.remove_prefix(std::min(line.size(), cell.size() + 1));
  }
  return false;
}

}  // namespace

bool TextPruning::applies_to(const FlowSource& source, const vm::Fibril& reader) {
  const Flow& flow = *source.flow();
  return flow.sizes.size() > 1 && !flow.has_begun && !flow.is_pruned && flow.tables.empty() &&
         flow.from != Flow::From::stored && !words::needs_position(source, reader);
}

// The sample has a flow of its own, because other threads may inspect a flow that has begun.
TextPruning::TextPruning(const FlowSource& source, vm::KeyedFiles::Filter filter, const MakeWake& make_wake)
    : source_(source),
      filter_(std::move(filter)),
      files_(*source.flow(), all_files_of(*source.flow()), filter_.conditions) {
  if (!files_.needs_sample() || filter_.header.empty()) return;
  const std::size_t first = files_.kept().front();
  const auto flow = std::make_shared<Flow>();
  flow->from = source.flow()->from;
  flow->paths = source.flow()->paths;
  sample_.reset(new words::TextSource(make_source(source.producer()->reopen({first, first + 1}), flow, make_wake)));
}

vm::ChunkSource::State TextPruning::read_sample(vm::Fibril& fibril) {
  using State = vm::ChunkSource::State;
  while (sample_ && head_.size() < pruning_sample_bytes) {
    const State state = sample_->poll(fibril);
    if (state == State::wait || state == State::again) return state;
    if (state != State::ready) break;
    head_ += sample_->take().view().substr(0, pruning_sample_bytes - head_.size());
  }
  return State::end;
}

bool TextPruning::is_safe() const {
  const std::string_view line = std::string_view(head_).substr(0, head_.find('\n'));
  return std::ranges::all_of(filter_.header, [&](const std::string& name) { return header_has_column(line, name); });
}

std::shared_ptr<ChunkProducer> TextPruning::apply() const {
  if (!files_.needs_sample() || !is_safe()) return nullptr;
  source_.folder_kinds();  // They are computed once, and from all folders.
  Flow& flow = *source_.flow();
  flow.paths = items_at(flow.paths, files_.kept());
  flow.sizes = items_at(flow.sizes, files_.kept());
  flow.stamps = items_at(flow.stamps, files_.kept());
  flow.total = std::reduce(flow.sizes.begin(), flow.sizes.end());
  flow.is_pruned = true;
  return source_.producer()->only(files_.kept());
}

}  // namespace m31::runtime
