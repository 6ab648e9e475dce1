#include "runtime/drivers/sources/stream_source.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/epoll.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/uio.h>
#include <unistd.h>

#include <algorithm>
#include <optional>

#include "kernel/vm/fibril.h"
#include "kernel/vm/host.h"
#include "kernel/vm/layout.h"
#include "kernel/words/streams/folder_keys.h"
#include "runtime/base/concurrency/progress_text.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/terminal_loan.h"
#include "runtime/base/io/fd.h"
#include "kernel/words/streams/cached_files.h"
#include "runtime/drivers/sources/cached_range.h"
#include "runtime/drivers/sources/shared_input.h"
#include "runtime/drivers/sources/text_pruning.h"
#include "runtime/base/io/file_identity.h"
#include "runtime/isolation/sandbox/charged_time.h"
#include "runtime/isolation/sandbox/file_guard.h"

namespace m31::runtime {
namespace {

constexpr std::chrono::milliseconds terminal_look_every{50};
constexpr std::uint64_t first_extension_bytes = 256 << 10;

// Reads descriptors one after the other into an intake: what can block for long (pipe, terminal) on
// the I/O thread when epoll says so, all else in jobs of the pool. Lives until its source and its last
// job or watch have gone; who holds the intake's claim owns the fields.
class Reader final : public ChunkProducer, public std::enable_shared_from_this<Reader> {
 public:
  Reader(IoThread& io, std::shared_ptr<FileList> files, const vm::TextRange& range)
      : io_(io), files_(std::move(files)), range_(range), next_(range.first) {}
  Reader(IoThread& io, int fd, std::string shown) : io_(io), shown_(std::move(shown)) {
    fd_ = fcntl(fd, F_DUPFD_CLOEXEC, 3);
    if (fd_ < 0)
      error_ = errno;
    else if (const struct stat status = look_at_fd(); is_standard_output(status))
      stop_at(static_cast<std::uint64_t>(status.st_size), static_cast<std::uint64_t>(lseek(fd_, 0, SEEK_CUR)));
  }
  ~Reader() override {
    if (fd_ >= 0) close(fd_);
  }

  void start() override {
    if (!intake.claim()) return;
    if (waits_for_events_)
      arm_on_io_thread();
    else
      submit_job();
  }

  // What is in the pipe now is all that is read of it. I/O thread.
  void cut(bool closes) {
    if (closes && fd_ >= 0) {
      if (armed_) intake.end();
      disarm();
      close(std::exchange(fd_, -1));
      last_bytes_ = 0;
    }
    int size = 0;
    if (fd_ < 0 || ioctl(fd_, FIONREAD, &size) != 0) return;
    last_bytes_ = static_cast<std::size_t>(size);
    if (armed_) on_ready();
  }

  bool is_all_there() const override { return !has_met_pipe_.load(std::memory_order_relaxed); }

  std::shared_ptr<ChunkProducer> reopen(const vm::TextRange& range) const override {
    if (auto file = range.offset > 0 && range.end == range.first + 1 ? files_->shared(range.first) : nullptr) {
      auto part = make_cached_range(io_, std::move(file), files_->paths()[range.first], range);
      part->intake.share_buffers_of(intake);
      return part;
    }
    return std::make_shared<Reader>(io_, files_, range);
  }
  std::shared_ptr<ChunkProducer> only(const std::deque<std::size_t>& texts) const override {
    auto files = std::make_shared<FileList>(items_at(files_->paths(), texts), items_at(files_->stamps(), texts));
    files->set_folder(files_->folder());
    std::vector<std::uint64_t> identities(texts.size());
    std::ranges::transform(texts, identities.begin(), [&](std::size_t text) { return files_->pinned_identity(text); });
    files->pin(std::move(identities));
    files->charge_to(files_->sandbox());
    return std::make_shared<Reader>(io_, std::move(files), vm::TextRange{0, texts.size()});
  }
  std::shared_ptr<const void> hold_open(std::size_t text) const override {
    const std::shared_ptr<const Fd> file = files_ ? files_->shared(text) : nullptr;
    return file && seems_cached(*file, files_->stamps()[text].size_bytes) ? file : nullptr;
  }
  bool is_local_file(std::size_t text) const override { return can_seek(text); }
  bool can_seek(std::size_t text) const override { return files_ && files_->can_seek(text); }
  std::optional<LocalFile> open_local(std::size_t text, bool is_whole) const override {
    if (!files_) return std::nullopt;
    struct stat status{};
    auto opened = open_listed(text, is_whole ? 0 : 1, status);
    if (!opened) throw Failure{ErrorKind::io_error, opened.error()};
    auto file = std::make_shared<const Fd>(*opened);
    return LocalFile{file, static_cast<std::uint64_t>(status.st_size), make_cached_range(io_, file, files_->paths()[text], {})};
  }
  std::optional<TextAddress> address_of(std::size_t text, bool) const override {
    const std::string& path = files_->paths()[text];
    if (!path.starts_with('/') && files_->folder().empty()) return std::nullopt;
    return TextAddress{.location = path.starts_with('/') ? path : files_->folder() + "/" + path, .stamp = files_->stamps()[text]};
  }
  FlowSource* open_as_they_are_now(MakeWake make_wake) const {
    const std::shared_ptr<FileList> files = files_->as_they_are_now();
    std::uint64_t bytes = 0;
    for (const FileStamp& stamp : files->stamps()) bytes += stamp.size_bytes;
    return make_files_source(io_, files, std::move(make_wake), bytes);
  }

  void abandon() override {
    intake.close();
    if (was_armed_) io_.post([self = shared_from_this()] { self->disarm(); });
  }

 private:
  // Returns a new descriptor of a file that is to be read from this offset on, or the message for the user. Any thread.
  std::expected<int, std::string> open_listed(std::size_t text, std::uint64_t offset, struct stat& status) const {
    const std::string& path = files_->paths()[text];
    const int fd = open(path_from(files_->folder(), path).c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);
    const auto refuse = [&](std::string_view why) {
      if (fd >= 0) close(fd);
      return std::unexpected("cannot read " + path + ": " + std::string(why));
    };
    if (fd < 0 || fstat(fd, &status) != 0)
      return errno == ENOENT && files_->pinned_identity(text) != 0 ? refuse(table_was_replaced) : refuse(system_message(errno));
    if (!may_use_open(files_->sandbox().get(), fd)) return refuse(not_granted_text);
    if (const std::string_view refusal = files_->admit(text, fd, status, offset); !refusal.empty()) return refuse(refusal);
    return fd;
  }

  // Finds out how the descriptor is to be read, and returns its status.
  struct stat look_at_fd() {
    struct stat status{};
    if (fstat(fd_, &status) == 0) prepare_for(status);
    return status;
  }

  void prepare_for(const struct stat& status) {
    size_bytes_ = static_cast<std::uint64_t>(status.st_size);
    waits_for_events_ = S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode) || S_ISCHR(status.st_mode);
    if (waits_for_events_) has_met_pipe_.store(true, std::memory_order_relaxed);
    is_terminal_ = waits_for_events_ && isatty(fd_) == 1;
    // A larger pipe lets its writer run on while we work. Refused is as well.
    if (waits_for_events_ && S_ISFIFO(status.st_mode)) fcntl(fd_, F_SETPIPE_SZ, 1 << 20);
    if (!waits_for_events_ && status.st_size > 64 << 10) posix_fadvise(fd_, 0, 0, POSIX_FADV_SEQUENTIAL);
  }

  // What the program prints would otherwise come back as input, perhaps without end.
  void stop_at(std::uint64_t size_bytes, std::uint64_t offset) {
    last_bytes_ = std::min<std::size_t>(last_bytes_.value_or(SIZE_MAX), size_bytes - std::min(size_bytes, offset));
  }

  void arm_on_io_thread() {
    was_armed_ = true;
    io_.post([self = shared_from_this()] { self->arm(); });
  }

  void submit_job() {
    io_.pool().submit([self = shared_from_this()] { self->job(); });
  }

  // ---- on the I/O thread
  void arm() {
    if (!intake.go_on()) return;                 // its source has gone meanwhile
    if (last_bytes_) return on_ready();          // nothing more is to be waited for
    int refused = io_.loop().watch(fd_, EPOLLIN, [self = shared_from_this()](std::uint32_t) { self->on_ready(); });
    armed_ = refused == 0;
    if (armed_) return;
    waits_for_events_ = false;                   // such as /dev/zero: never blocks
    submit_job();
  }

  void disarm() {
    if (std::exchange(armed_, false)) io_.loop().unwatch(fd_);
  }

  void on_ready() {
    std::shared_ptr<Reader> self = shared_from_this();   // unwatch drops the watch's hold
    if (is_terminal_ && TerminalLoan::is_lent()) {       // what is typed now is for the program that has it
      disarm();
      io_.loop().add_timer(deadline_after(terminal_look_every), [self] { self->arm(); });
      return;
    }
    for (;;) {
      Step step = read_some();
      if (step == Step::dry) return;
      if (step == Step::read_blocking && !last_bytes_) {   // one read for each event: more could block
        if (!intake.go_on()) disarm();
        return;
      }
      if ((step == Step::read || step == Step::read_blocking) && intake.go_on()) continue;
      disarm();
      if (step == Step::next_file) submit_job();
      return;
    }
  }

  // ---- on the pool
  void job() {
    const ChargedTime charged(files_ ? files_->sandbox().get() : nullptr);
    const bool goes_on = read_files();
    intake.announce();
    if (goes_on) submit_job();
  }

  // Waking the consumer takes longer than reading a small file, so a job reads many of those before it does.
  bool read_files() {
    constexpr std::size_t small_reads_per_read = 16, small_bytes_max = 16 << 10;
    for (std::size_t cost = 0; cost < reads_per_job_max * small_reads_per_read;) {
      if (fd_ < 0 && !open_next()) return false;
      if (waits_for_events_) return arm_on_io_thread(), false;
      const bool is_small = size_bytes_ > 0 && size_bytes_ <= small_bytes_max;
      cost += is_small ? 1 : small_reads_per_read;
      if (read_some(!is_small) == Step::stopped || !intake.go_on()) return false;
    }
    return true;
  }

  // Opens the next file; false: there is none, or it cannot be opened, and the intake knows.
  bool open_next() {
    if (error_) {
      intake.fail("cannot read " + shown_ + ": " + system_message(error_));
      return false;
    }
    if (next_ == range_.end) {
      intake.end();
      return false;
    }
    shown_ = files_->paths()[next_++];
    struct stat status{};
    auto opened = open_listed(next_ - 1, range_.offset, status);
    if (!opened) {
      intake.fail(opened.error());
      return false;
    }
    fd_ = *opened;
    is_new_file_ = true;
    prepare_for(status);
    if (range_.offset > 0) lseek(fd_, static_cast<off_t>(range_.offset), SEEK_SET);
    last_bytes_.reset();
    if (range_.expected_end > range_.offset && can_seek(range_.first)) last_bytes_ = range_.expected_end - range_.offset;
    if (is_standard_output(status))
      stop_at(files_->stamps().empty() ? static_cast<std::uint64_t>(status.st_size) : files_->stamps()[next_ - 1].size_bytes, range_.offset);
    else
      shared_ = files_->share(next_ - 1, fd_);
    return true;
  }

  // ---- on either
  enum class Step { read, read_blocking, dry, next_file, stopped };

  // Reads once, at most to the end of the buffer.
  Step read_some(bool announces = true) {
    std::span<char> room = intake.room();
    // The newline between two files comes with the first bytes of the second.
    std::size_t separator = owes_newline_ ? 1 : 0;
    if (owes_newline_) room[0] = '\n';
    iovec to{room.data() + separator, std::min(room.size() - separator, last_bytes_.value_or(room.size()))};
    bool blocking = false;
    ssize_t got;
    do {
      // Another process may have the same pipe and be faster: readable is no promise.
      got = waits_for_events_ ? preadv2(fd_, &to, 1, -1, RWF_NOWAIT) : -1;
      if (!waits_for_events_ || (got < 0 && (errno == EOPNOTSUPP || errno == EINVAL || errno == ENOSYS))) {
        blocking = true;
        got = read(fd_, to.iov_base, to.iov_len);
      }
    } while (got < 0 && errno == EINTR);
    if (last_bytes_ && got > 0) *last_bytes_ -= static_cast<std::size_t>(got);
    if (got > 0) {
      char last = room[separator + static_cast<std::size_t>(got) - 1];
      ends_in_newline_ = last == '\n';
      owes_newline_ = false;
      if (std::exchange(is_new_file_, false)) intake.begin_text(separator, next_ - 1);
      intake.commit(separator + static_cast<std::size_t>(got), announces);
      return blocking ? Step::read_blocking : Step::read;
    }
    if (got < 0 && (errno == EAGAIN || errno == EWOULDBLOCK)) return Step::dry;
    if (got < 0 && !(errno == EIO && isatty(fd_))) {   // a terminal that hung up has ended
      intake.fail("cannot read " + shown_ + ": " + system_message(errno));
      return Step::stopped;
    }
    // The last file is closed too. A named pipe that stayed open would accept the data of its next writer, which nobody would read.
    if (files_) {
      if (io_.is_current()) disarm();
      shared_.reset();
      close(std::exchange(fd_, -1));
    }
    if (next_ == range_.end) {
      intake.end();
      return Step::stopped;
    }
    waits_for_events_ = false;
    owes_newline_ = owes_newline_ || !ends_in_newline_;
    return Step::next_file;
  }

  IoThread& io_;
  std::shared_ptr<FileList> files_;      // It is null for a descriptor.
  vm::TextRange range_;
  std::size_t next_ = 0;                 // the file to open next
  std::string shown_;                    // the one being read
  int fd_ = -1;
  std::shared_ptr<const Fd> shared_;     // Readers of ranges may use the same file.
  std::uint64_t size_bytes_ = 0;         // It is 0 for the files of /proc, whose reads may block.
  int error_ = 0;                        // why there is no fd
  bool waits_for_events_ = false;
  bool is_terminal_ = false;
  bool armed_ = false;                   // I/O thread only
  std::atomic<bool> was_armed_{false}, has_met_pipe_{false};
  std::optional<std::size_t> last_bytes_;  // What is left of a range, or of a pipe that was cut; the latter on the I/O thread only.
  bool ends_in_newline_ = true;          // what was read so far; nothing counts as ending well
  bool owes_newline_ = false;
  bool is_new_file_ = false;             // of which nothing was read yet
};

class StreamSource final : public FlowSource, public words::CachedFiles, public vm::KeyedFiles, public words::SharedText, private vm::InputSet {
 public:
  StreamSource(std::shared_ptr<ChunkProducer> producer, std::shared_ptr<Flow> flow, MakeWake make_wake)
      : producer_(std::move(producer)), flow_(std::move(flow)), make_wake_(std::move(make_wake)), identity_(++identities_) {}

  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override {
    if (count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    if (!is_part_ && !first_) flow_->has_ended.store(true, std::memory_order_relaxed);
    if (first_) first_->drop();
    else producer_->abandon();
    delete this;
  }
  std::uint64_t identity() const override { return first_ ? first_->identity() : identity_; }
  void follow(const std::shared_ptr<SharedInput>& input) {
    (first_ = &input->source())->retain();
    shared_ = input;
  }
  void is_pulled_by(words::TextStream& reader) const override {
    if (const auto shared = shared_.lock()) shared->note_stream(identity_, reader);
  }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::stream); }

  State poll(vm::Fibril& fibril) override { return next_chunk(fibril, true); }
  bool can_look() const override { return true; }
  State look(vm::Fibril& fibril) override { return next_chunk(fibril, false); }
  const vm::InputSet& inputs() const override { return *this; }
  std::size_t count() const override { return flow_->sizes.size(); }
  std::string_view name_of(std::size_t text) const override { return text_name(text); }
  std::uint64_t bytes_of(std::size_t text) const override { return flow_->sizes[text]; }
  bool can_seek(std::size_t text) const override { return text < count() && producer_->can_seek(text); }
  std::shared_ptr<const void> hold_open(std::size_t text) const override { return producer_->hold_open(text); }
  bool is_local_file(std::size_t text) const override { return producer_->is_local_file(text); }
  ChunkSource* open(const vm::TextRange& range, const std::function<void()>& wake) const override {
    auto* const part = new StreamSource(producer_->reopen(range), flow_, wake ? [wake](vm::Fibril&) { return wake; } : make_wake_);
    part->range_ = range;
    part->is_part_ = true;
    if (!wake) part->ask(refusal_, capability_);
    return part;
  }

  FlowSource* open_again() const override {
    const bool has_files = flow_->from == Flow::From::files || flow_->from == Flow::From::stored || flow_->from == Flow::From::objects;
    if (!has_files || count() == 0 || is_part_ || first_ || flow_->is_pruned) return nullptr;
    const auto* const local = flow_->from == Flow::From::files ? dynamic_cast<const Reader*>(producer_.get()) : nullptr;
    FlowSource* const again = local ? local->open_as_they_are_now(make_wake_) : make_source(producer_->reopen({0, count()}), std::make_shared<Flow>(), make_wake_);
    Flow& flow = *again->flow();
    if (!local) std::tie(flow.paths, flow.sizes, flow.stamps, flow.total) = std::tie(flow_->paths, flow_->sizes, flow_->stamps, flow_->total);
    std::tie(flow.from, flow.versions, flow.pattern, flow.read, flow.tables, flow.about, flow.layout, flow.places) =
        std::tie(flow_->from, flow_->versions, flow_->pattern, flow_->read, flow_->tables, flow_->about, flow_->layout, flow_->places);
    again->ask(refusal_, capability_);
    return again;
  }

  State skip_files(vm::Fibril& fibril, const Filter& filter) override {
    if (is_part_ || !TextPruning::applies_to(*this, fibril) || (refusal_ && !refusal_(fibril, capability_).empty())) return State::end;
    if (!pruning_) pruning_ = std::make_unique<TextPruning>(*this, filter, make_wake_);
    if (const State state = pruning_->read_sample(fibril); state != State::end) return state;
    if (auto fewer = std::exchange(pruning_, nullptr)->apply()) std::exchange(producer_, std::move(fewer))->abandon();
    return State::end;
  }

  State next_chunk(vm::Fibril& fibril, bool may_wait) {
    if (refusal_ && !(refused_ = refusal_(fibril, capability_)).empty()) return State::failed;
    if (has_chunk_) return State::ready;
    if (first_) check_other_readers(fibril);
    if (!used_up_.empty()) return State::failed;
    if (may_wait && !is_all_there() && fibril.host && fibril.host->pauses_live_read(fibril)) {
      make_wake_(fibril);
      return State::wait;
    }
    flow_->has_begun.store(true, std::memory_order_release);
    producer_->read_at_once();
    auto next = producer_->intake.next(chunk_, [&] { return may_wait ? make_wake_(fibril) : nullptr; });
    if (next == ChunkIntake::Next::ended && reads_on()) return next_chunk(fibril, may_wait);
    if ((next == ChunkIntake::Next::ended || next == ChunkIntake::Next::failed) && !is_part_) flow_->has_ended.store(true, std::memory_order_relaxed);
    if (next == ChunkIntake::Next::ended) return State::end;
    if (next == ChunkIntake::Next::failed) return State::failed;
    has_chunk_ = next == ChunkIntake::Next::chunk;
    producer_->start();                  // reads on while the consumer works
    return has_chunk_ ? State::ready : State::wait;
  }

  void check_other_readers(const vm::Fibril& fibril) {
    constexpr const char* advice = "; write `xs = stdin | list` to read it more than once";
    const bool is_new = !has_asked_;
    has_asked_ = true;
    if (is_new && flow_->has_ended && flow_->done > 0 && !flow_->may_read_again)
      used_up_ = flow_->paths[0] + " has already been read to its end" + advice;
    else if (const auto shared = shared_.lock(); shared && !shared->take_turn(identity_, fibril))
      used_up_ = "another reader holds a part of " + flow_->paths[0] + ", and only a reader of plain lines in the same fibril can hand that on" + advice;
  }

  // The reader of a range wants more than was expected, because of a long record or a file that is not plain text.
  bool reads_on() {
    if (range_.expected_end == 0 || range_.offset != range_.expected_end || !can_seek(range_.first)) return false;
    extension_bytes_ = std::max(2 * extension_bytes_, first_extension_bytes);
    range_.expected_end += extension_bytes_;
    std::exchange(producer_, producer_->reopen(range_))->abandon();
    return true;
  }

  data::Text take() override {
    has_chunk_ = false;
    range_.offset += chunk_.view().size();
    flow_->done.fetch_add(chunk_.view().size(), std::memory_order_relaxed);
    return std::move(chunk_);
  }

  vm::SourceFailure failure() const override {
    if (!refused_.empty()) return {refused_, ErrorKind::denied};
    if (!used_up_.empty()) return {used_up_, ErrorKind::value_error};
    return {producer_->intake.failure()};
  }
  bool gives_bytes() const override { return true; }
  std::optional<std::uint64_t> next_offset() const override { return is_followed() || first_ ? std::optional(range_.offset) : std::nullopt; }
  bool is_all_there() const override { return producer_->is_all_there(); }
  std::span<const TextBegin> text_begins() const override {
    return extension_bytes_ > 0 ? std::span<const TextBegin>() : producer_->intake.text_begins();
  }
  std::string_view text_name(std::size_t text) const override {
    return flow_->from != Flow::From::descriptor && text < flow_->paths.size() ? flow_->paths[text] : std::string_view();
  }
  const data::FolderKinds* folder_kinds() const override {
    std::call_once(flow_->folder_kinds_once, [&] { flow_->folder_kinds = words::folder_kinds_of(flow_->paths); });
    return &flow_->folder_kinds;
  }
  const std::shared_ptr<Flow>& flow() const override { return flow_; }
  const std::shared_ptr<ChunkProducer>& producer() const override { return producer_; }
  void ask(Refusal refusal, std::string_view capability) override {
    refusal_ = refusal;
    capability_ = capability;
  }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return make_wake_(fibril); }

 private:
  static inline std::atomic<std::uint64_t> identities_{0};   // only told apart, never ordered

  std::shared_ptr<ChunkProducer> producer_;
  std::shared_ptr<Flow> flow_;
  MakeWake make_wake_;
  Refusal refusal_ = nullptr;
  std::string refused_;                  // of the last look
  std::string used_up_;                  // This is the error of a reader that has come after the end.
  std::string_view capability_;
  const std::uint64_t identity_;
  std::atomic<std::uint32_t> count_{1};
  data::Text chunk_;
  bool has_chunk_ = false, has_asked_ = false;
  FlowSource* first_ = nullptr;          // It owns the input that this source shares with others.
  std::weak_ptr<SharedInput> shared_;    // It is weak, because that keeps a stream over this source.
  bool is_part_ = false;                 // It reads some of the files of another source's flow.
  vm::TextRange range_;                  // This is that part. Its offset advances with what is taken.
  std::uint64_t extension_bytes_ = 0;
  std::unique_ptr<TextPruning> pruning_;
};

}  // namespace

std::string_view kind_of(const Flow& flow) {
  constexpr std::string_view by_origin[] = {"input", "files", "stored files", "remote files", "records", "persisted table"};
  return by_origin[static_cast<std::size_t>(flow.from)];
}

std::string plan_of(const Flow& flow) {
  if (flow.from == Flow::From::space)
    return "space " + flow.paths[0] + ": " + std::to_string(flow.total) + (flow.total == 1 ? " record" : " records") + ", read in pages, in key order";
  constexpr std::size_t named_max = 3;
  const std::string size = flow.total > 0 ? ", " + size_text(flow.total) : "";
  if (flow.from == Flow::From::descriptor || flow.from == Flow::From::depots) return flow.paths[0] + size;
  std::string text = std::to_string(flow.paths.size()) + (flow.from == Flow::From::stored ? " stored" : flow.from == Flow::From::objects ? " remote" : "") +
                     (flow.paths.size() == 1 ? " file" : " files") + (flow.from == Flow::From::files ? " of this machine" : "") + size;
  for (std::size_t i = 0; i < std::min(flow.paths.size(), named_max); ++i) text += (i ? ", " : ": ") + flow.paths[i];
  return text + (flow.paths.size() > named_max ? ", .." : "");
}

FlowSource* make_source(std::shared_ptr<ChunkProducer> producer, std::shared_ptr<Flow> flow, MakeWake make_wake) {
  return new StreamSource(std::move(producer), std::move(flow), std::move(make_wake));
}

namespace {
FlowSource* source_over(std::shared_ptr<Reader> reader, int fd, std::string shown, MakeWake make_wake) {
  auto flow = std::make_shared<Flow>();
  struct stat status;
  if (fstat(fd, &status) == 0 && S_ISREG(status.st_mode)) flow->total = static_cast<std::uint64_t>(status.st_size);
  flow->paths = {std::move(shown)};
  return make_source(std::move(reader), std::move(flow), std::move(make_wake));
}
}  // namespace

FlowSource* make_next_reader(const std::shared_ptr<SharedInput>& input, MakeWake make_wake) {
  auto* const source = new StreamSource(input->source().producer(), input->source().flow(), std::move(make_wake));
  source->follow(input);
  return source;
}

FlowSource* make_fd_source(IoThread& io, int fd, std::string shown, MakeWake make_wake) {
  return source_over(std::make_shared<Reader>(io, fd, shown), fd, shown, std::move(make_wake));
}

PipeSource make_pipe_source(IoThread& io, int fd, std::string shown, MakeWake make_wake) {
  const auto reader = std::make_shared<Reader>(io, fd, shown);
  return {source_over(reader, fd, shown, std::move(make_wake)), [reader = std::weak_ptr(reader)](bool closes) {
            if (const auto held = reader.lock()) held->cut(closes);
          }};
}

FlowSource* make_files_source(IoThread& io, std::shared_ptr<FileList> files, MakeWake make_wake, std::uint64_t bytes_total) {
  auto flow = std::make_shared<Flow>();
  flow->from = Flow::From::files;
  flow->paths = files->paths();
  flow->folder = files->folder();
  for (const FileStamp& stamp : files->stamps()) flow->sizes.push_back(stamp.size_bytes);
  flow->stamps = files->stamps();
  const vm::TextRange all{0, flow->paths.size()};
  flow->total = bytes_total;
  return make_source(std::make_shared<Reader>(io, std::move(files), all), std::move(flow), std::move(make_wake));
}

}  // namespace m31::runtime
