// RecordPages: the source of a stream over a space, or over the history of a record. It asks the driver `fs` for one
// page at a time, and for the next one as soon as it begins to hand that out. No transaction outlives a page, so each
// record is as it was when its page was read. A record that exists all the time comes exactly once.
//
// Its chunks are the batches of a RecordReader.
//
// Thread: the processor of the fibril that reads it. The driver's thread cuts each page into batches.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "kernel/formats/records/record_reader.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/sources/stream_source.h"

namespace m31::runtime {

class RecordPages final : public words::CountedSource<FlowSource> {
 public:
  // A checkpoint keeps the rest of the present page, because the loop may have changed the records since.
  struct Position {
    std::vector<std::string> batches;
    std::string from;  // The next page begins here.
    bool is_last = false;
    auto fields() { return std::tie(batches, from, is_last); }
  };
  // Returns the stream, with one count. `question` is an fs.page or fs.versions without its last argument, and its
  // result type is a list of the items. The driver has to outlive the stream.
  static formats::RecordReader* open(Driver& fs, Call question, std::shared_ptr<Flow> flow, MakeWake make_wake,
                                     Refusal refusal, Position position);
  // Returns the source of such a stream. Returns null for any other object, and once mappers may read the stream.
  static const RecordPages* behind(vm::HostObject& stream);
  Position position_of(const formats::RecordReader& reader) const;
  const Call& question() const { return question_; }

  State poll(vm::Fibril& fibril) override { return next_batch(fibril, true); }
  State look(vm::Fibril& fibril) override { return next_batch(fibril, false); }
  data::Text take() override;
  vm::SourceFailure failure() const override { return {failure_.message, failure_.kind}; }
  bool can_look() const override { return true; }
  bool has_batches() const override { return true; }
  bool is_all_there() const override { return true; }
  std::uint64_t size_bytes() const override;  // This is an estimate.
  std::function<void()> wake_of(vm::Fibril& fibril) override { return make_wake_(fibril); }
  const std::shared_ptr<Flow>& flow() const override { return flow_; }
  const std::shared_ptr<ChunkProducer>& producer() const override { return producer_; }
  void ask(Refusal refusal, std::string_view) override { refusal_ = refusal; }

 private:
  struct Answer;
  RecordPages(Driver& fs, Call question, std::shared_ptr<Flow> flow, MakeWake make_wake, Position position);
  ~RecordPages() override;
  State next_batch(vm::Fibril& fibril, bool may_wait);
  State take_page(vm::Fibril& fibril, bool may_wait);
  void request_page();

  Driver& fs_;
  const Call question_;
  const std::shared_ptr<Flow> flow_;
  const std::shared_ptr<ChunkProducer> producer_ = std::make_shared<NoBytes>();
  const MakeWake make_wake_;
  Refusal refusal_ = nullptr;
  std::shared_ptr<Answer> answer_;  // It is null unless a page has been requested.
  std::deque<std::string> batches_;
  std::string from_;
  bool is_last_ = false, has_failed_ = false;
  Failure failure_{};
  std::uint64_t received_records_ = 0, received_bytes_ = 0;
};

}  // namespace m31::runtime
