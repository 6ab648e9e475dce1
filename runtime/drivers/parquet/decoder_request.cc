#include "runtime/drivers/parquet/decoder_request.h"

#include "kernel/data/codec.h"
#include "runtime/drivers/parquet/decoder.h"
#include "runtime/drivers/sources/stream_source.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::runtime {
namespace {

constexpr std::size_t fetches_at_once_max = 16;

}  // namespace

FetchingRequest::FetchingRequest(std::string frames, vm::ChunkSource& files, std::size_t first_text,
                                 std::function<void()> wake)
    : DecoderRequest(std::move(frames)),
      files_(words::retained(files)),
      first_text_(first_text),
      wake_(std::move(wake)) {
  const auto* const source = dynamic_cast<const FlowSource*>(&files);
  if (!source || source->flow()->from != Flow::From::objects) return;
  DuckFrameCutter cutter;
  cutter.add(data::Text(std::string_view(frames_)));
  for (DuckFrameCutter::Frame frame; cutter.next(frame) && frame.tag != DuckFrame::too_large;) {
    const auto order = frame.tag == DuckFrame::file ? codec::decode<FileOrder>(frame.contents.view()) : std::nullopt;
    if (order && order->text < files.inputs().count() - first_text && order->size_bytes > 0)
      expected_.push_back(WantedBytes::first_of(first_text + order->text, order->size_bytes));
  }
}

bool FetchingRequest::fetch(vm::Fibril& fibril, WantedBytes wanted) {
  const vm::InputSet& texts = files_->inputs();
  if (wanted.text >= texts.count() - first_text_ || wanted_.size() == WantedBytes::unanswered_max) return false;
  wanted.text += first_text_;
  if (!wanted.lies_within(texts.bytes_of(wanted.text))) return false;
  wanted_.push_back(wanted);
  start_fetches(fibril);
  return true;
}

words::Counted<vm::ChunkSource> FetchingRequest::open(vm::Fibril& fibril, WantedBytes wanted) const {
  const auto [text, offset, size] = wanted;
  words::Counted<vm::ChunkSource> source(files_->inputs().open({text, text + 1, offset, offset + size}, wake_));
  source->look(fibril);
  return source;
}

// It looks further ahead as the flow lasts, so that `take(3)` costs few requests.
void FetchingRequest::fetch_ahead(vm::Fibril& fibril) {
  while (ahead_.size() < std::min({expected_.size(), 1 + 4 * opened_files_, fetches_at_once_max}))
    ahead_.push_back(open(fibril, expected_[ahead_.size()]));
}

void FetchingRequest::start_fetches(vm::Fibril& fibril) {
  while (fetches_.size() < std::min(wanted_.size(), fetches_at_once_max)) {
    const WantedBytes wanted = wanted_[fetches_.size()];
    if (expected_.empty() || expected_.front() != wanted) {
      fetches_.push_back(open(fibril, wanted));
      continue;
    }
    fetch_ahead(fibril);
    fetches_.push_back(std::move(ahead_.front()));
    ahead_.pop_front();
    expected_.pop_front();
    ++opened_files_;
  }
}

auto FetchingRequest::read_first(vm::Fibril& fibril) -> State {
  vm::ChunkSource& source = *fetches_.front();
  const WantedBytes wanted = wanted_.front();
  const State state = frames_.empty() ? source.poll(fibril) : source.look(fibril);
  if (state == State::end) {
    shortage_ = "cannot read " + std::string(files_->text_name(wanted.text)) +
                ": it has become shorter while the flow was running; run the flow again";
    return State::failed;
  }
  if (state != State::ready) return state;
  bytes_ += source.take().view().substr(0, wanted.size - bytes_.size());
  if (bytes_.size() < wanted.size) return state;
  append_duck_frame(DuckFrame::bytes, bytes_, frames_);
  bytes_.clear();
  wanted_.pop_front();
  fetches_.pop_front();
  start_fetches(fibril);
  return state;
}

auto FetchingRequest::poll(vm::Fibril& fibril) -> State {
  while (!wanted_.empty() && frames_.size() < WantedBytes::size_max)
    if (const State state = read_first(fibril); state != State::ready) return frames_.empty() ? state : State::ready;
  return DecoderRequest::poll(fibril);
}

vm::SourceFailure FetchingRequest::failure() const {
  return shortage_.empty() ? fetches_.front()->failure() : vm::SourceFailure{shortage_};
}

auto StreamingRequest::poll(vm::Fibril& fibril) -> State {
  if (!frames_.empty() || orders_.empty()) return DecoderRequest::poll(fibril);
  if (!file_) {
    const std::size_t text = orders_.front().text;
    file_.reset(opens_again_ ? files_->inputs().open({text, text + 1}, nullptr) : words::retained(*files_).release());
    frames_ = duck_frame(DuckFrame::file, codec::encode(orders_.front()));
    return State::ready;
  }
  const State state = file_->poll(fibril);
  if (state == State::ready) frames_ = duck_frame(DuckFrame::data, file_->take().view());
  if (state != State::end) return state;
  file_.reset();
  orders_.pop_front();
  frames_ = duck_frame(DuckFrame::end_of_data) + (orders_.empty() ? duck_frame(DuckFrame::end_of_request) : "");
  return State::ready;
}

}  // namespace m31::runtime
