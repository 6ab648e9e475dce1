#include "runtime/drivers/parquet/parquet_source.h"

#include <algorithm>
#include <deque>
#include <mutex>
#include <optional>
#include <utility>

#include "kernel/words/streams/counted_source.h"
#include "runtime/base/processes/beside.h"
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

// This is the standard input of the program. Files that it cannot open are sent to it one after another.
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
    if (waiting_.empty()) return State::end;
    const std::size_t file = add_frames_of_next(DuckFrame::name);
    file_.reset(files_->is_of_several() || reads_again_ ? files_->inputs().open({file, file + 1}, nullptr)
                                                        : retained(*files_).release());
    return State::ready;
  }

  const Counted<FlowSource> files_;
  std::string frames_;
  std::deque<std::size_t> waiting_;
  const bool reads_again_;
  Counted<vm::ChunkSource> file_;
};

class ParquetSource final : public CountedSource<vm::ColumnSource> {
 public:
  ParquetSource(FlowSource& files, ParquetReader reader)
      : files_(retained(files)), reader_(std::move(reader)), opens_paths_(has_plain_paths(*files.flow())) {}

  void select(const std::vector<std::string>& names, bool is_sparse) override {
    selection_ = duck_frame(is_sparse ? DuckFrame::sparse_columns : DuckFrame::only_columns);
    for (const std::string& name : names) selection_ += duck_frame(DuckFrame::column, name);
  }

  State poll(vm::Fibril& fibril) override {
    if (is_refused(fibril)) return State::failed;
    return output_ ? output_->poll(fibril) : start(fibril);
  }
  bool has_several_files() const override { return files_->is_of_several(); }
  bool can_reopen() const override { return !files_->flow()->sizes.empty(); }
  ColumnSource* reopen() const override {
    auto* const again = new ParquetSource(*files_, reader_);
    again->reads_again_ = true;
    return again;
  }
  std::uint64_t file_bytes() const override { return files_->size_bytes(); }
  bool can_look() const override { return true; }
  State look(vm::Fibril& fibril) override {
    return is_refused(fibril) ? State::failed : output_ ? output_->look(fibril) : State::wait;
  }
  data::Text take() override { return output_->take(); }
  vm::SourceFailure failure() const override {
    return failure_ ? vm::SourceFailure{failure_->message, failure_->kind} : output_->failure();
  }
  bool is_all_there() const override { return opens_paths_; }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return reader_.make_wake(fibril); }
  const data::FolderKinds* folder_kinds() const override { return files_->folder_kinds(); }
  std::string plan() const override { return files_->plan(); }

 private:
  struct Start {
    std::mutex mutex;
    std::shared_ptr<OpenProgram> program;
    Counted<ProgramHold> hold;  // The program ends with its last hold.
    std::optional<Failure> failure;
    std::function<void()> wake;
  };

  // A source whose bytes are sent asks for its capability by itself.
  bool is_refused(vm::Fibril& fibril) {
    if (std::string why = opens_paths_ ? reader_.refusal(fibril, "host") : ""; !why.empty())
      failure_ = {ErrorKind::denied, std::move(why)};
    return failure_.has_value();
  }

  void open_program() {
    start_ = std::make_shared<Start>();
    reader_.programs.open(duck_command("--read"), reader_.sandbox, [start = start_](auto opened) {
      std::unique_lock lock(start->mutex);
      if (opened) {
        start->program = *opened;
        start->program->collect_errors();
        start->hold.reset(new ProgramHold(*opened));
      } else {
        start->failure = opened.error();
      }
      const std::function<void()> wake = std::move(start->wake);
      lock.unlock();
      if (wake) wake();
    });
  }

  State start(vm::Fibril& fibril) {
    if (!start_) open_program();
    std::unique_lock lock(start_->mutex);
    if (!start_->program && !start_->failure) {
      start_->wake = reader_.make_wake(fibril);
      return State::wait;
    }
    lock.unlock();
    failure_ = start_->failure;
    if (failure_) return State::failed;
    ProgramFlow::Input input{
        {}, true, words::ChunkReader(new ParquetRequest(*files_, std::move(selection_), reads_again_))};
    output_.reset(new ProgramFlow(start_->program, std::move(input), reader_.make_wake, nullptr, reader_.show_errors));
    return output_->poll(fibril);
  }

  const Counted<FlowSource> files_;
  const ParquetReader reader_;
  const bool opens_paths_;
  bool reads_again_ = false;
  std::string selection_;
  std::shared_ptr<Start> start_;
  Counted<ProgramFlow> output_;
  std::optional<Failure> failure_;
};

}  // namespace

ShCommand duck_command(std::string_view option) {
  return {.text = "m31-duck " + std::string(option), .words = {beside_executable("m31-duck"), std::string(option)}};
}

vm::ColumnSource* make_parquet_source(FlowSource& files, ParquetReader reader) {
  const Flow& flow = *files.flow();
  if (flow.paths.size() > 1 && flow.sizes.empty()) return nullptr;
  return new ParquetSource(files, std::move(reader));
}

}  // namespace m31::runtime
