#include "runtime/drivers/parquet/parquet_source.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <utility>

#include "kernel/words/streams/counted_source.h"
#include "runtime/drivers/sources/table_folder.h"
#include "runtime/sidecars/plugins/duck/duck_frames.h"

namespace m31::runtime {
namespace {

using words::Counted;
using words::CountedSource;
using words::retained;

// Returns whether the program can open the files by itself. In the jail, /dev and /proc mean other things.
bool has_plain_paths(const Flow& flow) {
  return flow.from == Flow::From::files && !flow.stamps.empty() &&
         std::ranges::none_of(flow.paths, [](const std::string& path) {
           return path.starts_with("/dev/") || path.starts_with("/proc/");
         });
}

// If no file would be left, the first one is read for the sake of its error.
std::deque<std::size_t> files_with_rows(const Flow& flow) {
  const bool wants_unfinished = std::ranges::all_of(flow.paths, is_of_unfinished_task);
  std::deque<std::size_t> files;
  for (std::size_t i = 0; i < flow.paths.size(); ++i)
    if (may_hold_parquet_rows(flow.paths[i]) && (wants_unfinished || !is_of_unfinished_task(flow.paths[i])))
      files.push_back(i);
  if (files.empty() && !flow.paths.empty()) files.push_back(0);
  return files;
}

// Files that the decoder cannot open are sent to it one after another.
class ParquetRequest final : public CountedSource<vm::ChunkSource> {
 public:
  ParquetRequest(FlowSource& files, std::string frames, bool reads_again)
      : files_(retained(files)),
        frames_(std::move(frames)),
        waiting_(files_with_rows(*files.flow())),
        reads_again_(reads_again) {
    const bool has_paths = has_plain_paths(*files.flow());
    while (has_paths && !waiting_.empty()) add_frames_of_next(DuckFrame::path);
  }

  State poll(vm::Fibril& fibril) override {
    if (!frames_.empty()) return State::ready;
    if (!file_) return begin_file();
    const State state = file_->poll(fibril);
    if (state != State::ready && state != State::end) return state;
    frames_ =
        state == State::ready ? duck_frame(DuckFrame::data, file_->take().view()) : duck_frame(DuckFrame::end_of_data);
    if (state == State::end) file_.reset();
    return State::ready;
  }
  data::Text take() override { return data::Text(std::exchange(frames_, {})); }
  vm::SourceFailure failure() const override { return file_->failure(); }

 private:
  std::size_t add_frames_of_next(DuckFrame tag) {
    const std::size_t file = waiting_.front();
    waiting_.pop_front();
    if (waiting_.empty()) frames_ += duck_frame(DuckFrame::last_file);
    frames_ += duck_frame(tag, files_->text_name(file));
    return file;
  }

  State begin_file() {
    if (waiting_.empty()) {
      if (std::exchange(has_ended_, true)) return State::end;
      frames_ = duck_frame(DuckFrame::end_of_request);
      return State::ready;
    }
    const std::size_t file = add_frames_of_next(DuckFrame::name);
    file_.reset(files_->is_of_several() || reads_again_ ? files_->inputs().open({file, file + 1}, nullptr)
                                                        : retained(*files_).release());
    return State::ready;
  }

  const Counted<FlowSource> files_;
  std::string frames_;
  std::deque<std::size_t> waiting_;
  const bool reads_again_;
  bool has_ended_ = false;
  Counted<vm::ChunkSource> file_;
};

class ParquetSource final : public CountedSource<vm::ColumnSource> {
 public:
  ParquetSource(FlowSource& files, ParquetReader reader)
      : files_(retained(files)), reader_(std::move(reader)), opens_paths_(has_plain_paths(*files.flow())) {}

  void select(const std::vector<std::string>& names, bool is_sparse) override {
    selection_ += duck_frame(is_sparse ? DuckFrame::sparse_columns : DuckFrame::only_columns);
    for (const std::string& name : names) selection_ += duck_frame(DuckFrame::column, name);
  }
  void add_condition(const data::RowCondition& condition) override {
    selection_ += duck_frame(DuckFrame::condition, condition.encode());
  }

  State poll(vm::Fibril& fibril) override { return find_batch(fibril, true); }
  bool has_several_files() const override { return files_->is_of_several(); }
  bool can_reopen() const override { return !files_->flow()->sizes.empty(); }
  ColumnSource* reopen() const override {
    auto* const again = new ParquetSource(*files_, reader_);
    again->reads_again_ = true;
    return again;
  }
  std::uint64_t file_bytes() const override { return files_->size_bytes(); }
  bool can_look() const override { return true; }
  State look(vm::Fibril& fibril) override { return find_batch(fibril, false); }
  data::Text take() override { return std::exchange(batch_, {}); }
  vm::SourceFailure failure() const override {
    return failure_ ? vm::SourceFailure{failure_->message, failure_->kind, failure_->code} : vm::SourceFailure();
  }
  bool is_all_there() const override { return opens_paths_; }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return reader_.decoder.make_wake(fibril); }
  const data::FolderKinds* folder_kinds() const override { return files_->folder_kinds(); }
  std::string plan() const override { return files_->plan(); }

 private:
  // A source whose bytes are sent asks for its capability by itself.
  bool is_refused(vm::Fibril& fibril) {
    if (std::string why = opens_paths_ ? reader_.refusal(fibril, "host") : ""; !why.empty())
      failure_ = {ErrorKind::denied, std::move(why)};
    return failure_.has_value();
  }

  void begin_request(vm::Fibril& fibril) {
    if (const auto idle = reader_.idle.lock()) decoder_ = idle->take();
    if (!decoder_ || !decoder_->can_serve_again(fibril)) decoder_ = std::make_shared<Decoder>(reader_.decoder);
    decoder_->begin(Counted<vm::ChunkSource>(new ParquetRequest(*files_, std::exchange(selection_, {}), reads_again_)));
  }

  void end_request(vm::Fibril& fibril) {
    has_ended_ = true;
    decoder_->finish(fibril);
    if (const auto idle = reader_.idle.lock()) idle->keep(decoder_, reader_.io);
    decoder_.reset();
  }

  void fail_in_file(ErrorKind kind, std::string_view why) {
    failure_ = {kind, "parquet: cannot read " + (file_.empty() ? "the input" : file_) + ": " + std::string(why)};
  }

  void follow(vm::Fibril& fibril, Decoder::Frame frame) {
    switch (frame.tag) {
      case DuckFrame::data:
        batch_ = std::move(frame.contents);
        return;
      case DuckFrame::name:
        file_ = frame.contents.view();
        return;
      case DuckFrame::end_of_request:
        return end_request(fibril);
      case DuckFrame::no_library:
        failure_ = {ErrorKind::not_found, "parquet: " + std::string(frame.contents.view())};
        return;
      case DuckFrame::failure:
        return fail_in_file(ErrorKind::bad_data, frame.contents.view());
      case DuckFrame::too_large:
        return fail_in_file(ErrorKind::limit_exceeded, "a row is larger than 64 MiB");
      default:
        return fail_in_file(ErrorKind::bad_data, "DuckDB has sent an answer that cannot be decoded");
    }
  }

  State find_batch(vm::Fibril& fibril, bool may_wait) {
    if (is_refused(fibril)) return State::failed;
    if (!decoder_ && !has_ended_) begin_request(fibril);
    while (batch_.view().empty() && !has_ended_ && !failure_) {
      Decoder::Frame frame;
      const State state = decoder_->next(fibril, may_wait, frame);
      if (state == State::ready)
        follow(fibril, std::move(frame));
      else if (state != State::failed)
        return state;
      else if (decoder_->failure().kind == ErrorKind::shell_error)
        fail_in_file(ErrorKind::shell_error, decoder_->failure().message);
      else
        failure_ = decoder_->failure();
    }
    return failure_ ? State::failed : has_ended_ ? State::end : State::ready;
  }

  const Counted<FlowSource> files_;
  const ParquetReader reader_;
  const bool opens_paths_;
  bool reads_again_ = false, has_ended_ = false;
  std::string selection_, file_;
  std::shared_ptr<Decoder> decoder_;
  data::Text batch_;
  std::optional<Failure> failure_;
};

}  // namespace

vm::ColumnSource* make_parquet_source(FlowSource& files, ParquetReader reader) {
  const Flow& flow = *files.flow();
  if (flow.paths.size() > 1 && flow.sizes.empty()) return nullptr;
  return new ParquetSource(files, std::move(reader));
}

}  // namespace m31::runtime
