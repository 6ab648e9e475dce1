// RecordReader: the stream of `fs.space` and `fs.history`. Each chunk of its source is a RecordBatch, so a flow can
// give whole batches to mappers.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/formats/records/record_batch.h"
#include "kernel/words/streams/record_stream.h"

namespace m31::formats {

class RecordReader final : public words::RowStream {
 public:
  explicit RecordReader(words::ChunkReader reader) : texts_(new words::EachText(std::move(reader))) {}
  static constexpr char state_tag = 'r';
  static words::SharedState only_state();  // It remembers nothing from one batch to the next.

  NativeStatus next(NativeCall& call) override;
  void read_only(std::vector<std::string>) override {}
  std::string_view file_name() const override { return {}; }
  std::int64_t line() const override { return 0; }
  std::string plan() const override { return texts_->source().plan(); }
  vm::About about() const override { return texts_->source().about(); }
  words::EachText& texts() override { return *texts_; }
  words::SharedState state() const override { return only_state(); }
  words::ReadCounts counts() const override { return {}; }
  void take_over(const words::ReaderState&, const words::ReadCounts&) override {}

  // Returns the unread records of the present batch as an encoded batch, or an empty string if there are none.
  std::string rest_of_batch() const;

 private:
  void read_all() override {}
  bool take_batch();

  words::Counted<words::EachText> texts_;
  data::Text chunk_;
  RecordBatch batch_;  // It points into the chunk, and only has the unread records.
  const types::Type* type_ = nullptr;
};

}  // namespace m31::formats
