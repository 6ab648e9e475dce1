#include "runtime/drivers/parquet/parquet_source.h"

#include <algorithm>
#include <mutex>
#include <optional>
#include <utility>

#include "kernel/words/streams/counted_source.h"
#include "runtime/drivers/beside.h"
#include "runtime/plugins/duck/duck_frames.h"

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

// This is the standard input of the program. Files that it cannot open are sent to it one after another.
class ParquetRequest final : public CountedSource<vm::ChunkSource> {
 public:
  ParquetRequest(FlowSource& files, std::string frames) : files_(retained(files)), frames_(std::move(frames)) {
    const Flow& flow = *files.flow();
    if (!has_plain_paths(flow)) return;
    for (; next_file_ < flow.paths.size(); ++next_file_) frames_ += duck_frame(DuckFrame::path, flow.paths[next_file_]);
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
  State begin_file() {
    const std::size_t count = files_->flow()->paths.size();
    if (next_file_ == count) return State::end;
    frames_ = duck_frame(DuckFrame::name, files_->text_name(next_file_));
    file_.reset(count == 1 ? retained(*files_).release()
                           : files_->inputs().open({next_file_, next_file_ + 1}, nullptr));
    ++next_file_;
    return State::ready;
  }

  const Counted<FlowSource> files_;
  std::string frames_;
  std::size_t next_file_ = 0;
  Counted<vm::ChunkSource> file_;
};

class ParquetSource final : public CountedSource<vm::ColumnSource> {
 public:
  ParquetSource(FlowSource& files, ParquetReader reader)
      : files_(retained(files)), reader_(std::move(reader)), opens_paths_(has_plain_paths(*files.flow())) {}

  void select(std::vector<std::string> names) override {
    selection_ = duck_frame(DuckFrame::only_columns);
    for (const std::string& name : names) selection_ += duck_frame(DuckFrame::column, name);
  }

  State poll(vm::Fibril& fibril) override {
    if (is_refused(fibril)) return State::failed;
    return output_ ? output_->poll(fibril) : start(fibril);
  }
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
    ProgramFlow::Input input{{}, true, words::ChunkReader(new ParquetRequest(*files_, std::move(selection_)))};
    output_.reset(new ProgramFlow(start_->program, std::move(input), reader_.make_wake, nullptr, reader_.show_errors));
    return output_->poll(fibril);
  }

  const Counted<FlowSource> files_;
  const ParquetReader reader_;
  const bool opens_paths_;
  std::string selection_;
  std::shared_ptr<Start> start_;
  Counted<ProgramFlow> output_;
  std::optional<Failure> failure_;
};

}  // namespace

ShCommand duck_command(std::string_view option) {
  std::string command = "exec '";
  for (const char c : beside_executable("m31-duck")) command += c == '\'' ? "'\\''" : std::string(1, c);
  return {(command += "' ") += option};
}

vm::ColumnSource* make_parquet_source(FlowSource& files, ParquetReader reader) {
  const Flow& flow = *files.flow();
  if (flow.paths.size() > 1 && flow.sizes.empty()) return nullptr;
  return new ParquetSource(files, std::move(reader));
}

}  // namespace m31::runtime
