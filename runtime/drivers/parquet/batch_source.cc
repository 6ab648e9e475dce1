#include "runtime/drivers/parquet/batch_source.h"

#include "kernel/data/codec.h"

namespace m31::runtime {

vm::SourceFailure BatchSource::failure() const {
  return failure_ ? vm::SourceFailure{failure_->message, failure_->kind, failure_->code} : vm::SourceFailure();
}

void BatchSource::fail_in_file(ErrorKind kind, std::string_view why) {
  failure_ = {kind, "parquet: cannot read " + (file_.empty() ? "the input" : file_) + ": " + std::string(why)};
}

// Returns false if the frame is malformed.
bool BatchSource::follow(vm::Fibril& fibril, Decoder::Frame frame) {
  const std::string_view contents = frame.contents.view();
  switch (frame.tag) {
    case DuckFrame::data:
      batch_ = std::move(frame.contents);
      return true;
    case DuckFrame::file:
      file_ = contents;
      return true;
    case DuckFrame::wanted_bytes:
      return request_->fetch(fibril, codec::decode<WantedBytes>(contents).value_or(WantedBytes()));
    case DuckFrame::layout:
      note(codec::decode<FileLayout>(contents).value_or(FileLayout()));
      return true;
    case DuckFrame::end_of_request:
      request_.reset();
      end_request(fibril);
      return true;
    case DuckFrame::no_library:
      failure_ = {ErrorKind::not_found, "parquet: " + std::string(contents)};
      return true;
    case DuckFrame::failure:
      fail_in_file(ErrorKind::bad_data, contents);
      return true;
    case DuckFrame::too_large:
      fail_in_file(ErrorKind::limit_exceeded, "a row is larger than 64 MiB");
      return true;
    default:
      return frame.tag == DuckFrame::ready;
  }
}

auto BatchSource::find_batch(vm::Fibril& fibril, bool may_wait) -> State {
  if (std::string why = refusal(fibril); !why.empty()) failure_ = {ErrorKind::denied, std::move(why)};
  while (batch_.view().empty() && request_ && !failure_) {
    if (!decoder_) decoder_ = &begin_request(fibril, words::retained<vm::ChunkSource>(*request_));
    Decoder::Frame frame;
    const State state = decoder_->next(fibril, may_wait, frame);
    if (state == State::failed && decoder_->failure().kind == ErrorKind::shell_error)
      fail_in_file(ErrorKind::shell_error, decoder_->failure().message);
    else if (state == State::failed)
      failure_ = decoder_->failure();
    else if (state != State::ready)
      return state;
    else if (!follow(fibril, std::move(frame)))
      fail_in_file(ErrorKind::bad_data, "DuckDB has sent an answer that cannot be decoded");
  }
  return failure_ ? State::failed : request_ ? State::ready : State::end;
}

}  // namespace m31::runtime
