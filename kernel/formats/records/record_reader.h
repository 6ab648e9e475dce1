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

namespace m31::words {

class RecordReader final : public RowStream {
 public:
  explicit RecordReader(ChunkReader reader) : texts_(new EachText(std::move(reader))) {}
  static constexpr char state_tag = 'r';
  static SharedState only_state();  // It remembers nothing from one batch to the next.

  NativeStatus next(NativeCall& call) override;
  void read_only(std::vector<std::string>) override {}
  std::string_view file_name() const override { return {}; }
  std::int64_t line() const override { return 0; }
  std::string plan() const override { return texts_->source().plan(); }
  vm::About about() const override { return texts_->source().about(); }
  EachText& texts() override { return *texts_; }
  SharedState state() const override { return only_state(); }
  ReadCounts counts() const override { return {}; }
  void take_over(const ReaderState&, const ReadCounts&) override {}

  // Returns the unread records of the present batch as an encoded batch, or an empty string if there are none.
  std::string rest_of_batch() const;

 private:
  void read_all() override {}
  bool take_batch();

  Counted<EachText> texts_;
  data::Text chunk_;
  RecordBatch batch_;  // It points into the chunk, and only has the unread records.
  const types::Type* type_ = nullptr;
};

}  // namespace m31::words
