// Stream sources: what stands behind a Stream value that reads a descriptor or a list of files. Bytes
// are read ahead on the I/O side while the consumer works, into buffers of 1 MiB that come back when
// they have been used; about four are in flight, however long the input. Any bytes will do: NULs, one
// line of gigabytes.
//
// The consumer gets what is there as soon as it asks (a line typed at a terminal), and whole buffers
// when the producer is faster.
//
// In torment builds the buffers are small, so that words and code points are cut everywhere.
//
// Thread: poll, take, failure on the processor that owns the stream; retain and drop on any. Reading
// begins with the first poll. The IoThread must outlive the source; once it has stopped, a source
// that has not ended stays silent.
#pragma once

#include <atomic>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/folder_names.h"
#include "kernel/vm/native.h"
#include "kernel/words/streams/marked_source.h"
#include "runtime/base/concurrency/guarded.h"
#include "runtime/drivers/sources/chunk_intake.h"
#include "runtime/drivers/driver.h"
#include "runtime/drivers/sources/file_list.h"
#include "kernel/vm/stage_figures.h"
#include "runtime/drivers/sources/flow_traffic.h"
#include "runtime/base/io/io_thread.h"
#include "runtime/drivers/tables/table_facts.h"

namespace m31::runtime {

class FlowLog;
class SharedInput;

// Called by poll, on the processor, when it is about to say `wait`: gives what wakes this fibril, which is then
// called once, on the I/O thread or the pool, when a chunk, the end or a failure has come; perhaps before
// poll has returned, so it should leave a letter.
using MakeWake = std::function<std::function<void()>(vm::Fibril& fibril)>;

// Asked at each look at a source: empty, or why this fibril may not read it, or not any more.
using Refusal = std::string (*)(vm::Fibril& fibril, std::string_view capability);

struct StoredLayout;

// What a source reads, and how far its consumer has come: for explain, fs.import and the progress bar. Those up to `activity` are set
// before it has begun; any thread may look at the others.
struct Flow {
  enum class From : std::uint8_t { descriptor, files, stored, objects, space, depots } from = From::descriptor;
  std::vector<std::string> paths;          // of files; of a descriptor and a space its name
  std::string folder;                      // Relative paths of local files begin here (FileList::folder).
  std::vector<std::uint64_t> sizes;        // There is one for each path if they can be read again, and none otherwise.
  std::vector<FileStamp> stamps;           // Local and stored files have one for each size.
  std::vector<std::string> versions;       // Each object whose server identifies its contents has one.
  std::string pattern;                     // It is empty unless the program has named the files with one string.
  std::shared_ptr<const lineage::Read> read;   // Only stored files have it.
  TableFacts tables;
  bool is_followed = false;                // It has the lines that are appended to files.
  bool is_pruned = false;                  // TextPruning has removed files.
  vm::About about;
  std::shared_ptr<const StoredLayout> layout;   // It is null unless members of a shared store hold the files.
  // These are the names and labels to which rules of `fs.place` confine some of the stored files, if that was looked up.
  std::optional<std::vector<std::string>> places;
  std::shared_ptr<const vm::StageFigures> stage;   // It is null unless this shows the progress of an exchange.
  std::uint64_t total = 0;                 // bytes, of a space records, as far as is known before; 0: not known
  std::string_view activity;               // The progress bar begins with it, unless it is empty. It is a literal.
  std::atomic<std::uint64_t> done{0};
  std::atomic<bool> has_begun{false}, has_ended{false};
  std::atomic<bool> may_read_again{false};   // It is a terminal, where each reader gets what is typed next.
  std::atomic<bool> is_saved{false};         // Its session is durable.
  std::once_flag folder_kinds_once;
  data::FolderKinds folder_kinds;
  FlowTraffic traffic;
  Guarded<std::shared_ptr<FlowLog>> splits;   // It is null unless the flow can be split.
};

// Where an agent finds a file or an object of a flow, and how it knows that it has found the right one.
struct TextAddress {
  bool is_url = false;
  std::string location;                    // This is an absolute path or a URL.
  FileStamp stamp;                         // For an object, only the size is set.
  std::string etag;
  auto fields() { return std::tie(is_url, location, stamp, etag); }
};

// "3 files of this machine, 1.2 MB: a.txt, b.txt, .."
std::string plan_of(const Flow& flow);
// Returns a name such as "stored files", which contains no path.
std::string_view kind_of(const Flow& flow);

class ChunkProducer;

struct LocalFile {
  std::shared_ptr<const Fd> file;
  std::uint64_t size_bytes = 0;
  std::shared_ptr<ChunkProducer> ranges;   // It reopens this very file.
};

// Who fills the intake of a source.
class ChunkProducer {
 public:
  virtual ~ChunkProducer() = default;
  virtual void start() = 0;                // lets reading go on if there is room. Consumer's thread
  virtual void read_at_once() {}           // The consumer is about to ask for a chunk.
  virtual std::shared_ptr<const void> hold_open(std::size_t) const { return nullptr; }   // See words::CachedFiles.
  virtual bool is_local_file(std::size_t) const { return false; }                        // See words::CachedFiles.
  // Returns nothing unless the text is a local file. Only one that is read whole may have been replaced. Throws Failure. Any thread.
  virtual std::optional<LocalFile> open_local(std::size_t, bool /*is_whole*/) const { return std::nullopt; }
  virtual void abandon() { intake.close(); }
  virtual bool is_all_there() const { return true; }   // See vm::ChunkSource.
  // These three require that the flow has sizes. The first returns another producer, which ends at the range's
  // expected_end if it can_seek there. Any thread.
  virtual std::shared_ptr<ChunkProducer> reopen(const vm::TextRange&) const { return nullptr; }
  virtual bool can_seek(std::size_t) const { return false; }
  // Returns nothing if an agent, on this machine or on another one, must not be told where this text is. I/O thread.
  virtual std::optional<TextAddress> address_of(std::size_t, bool /*is_on_this_machine*/) const { return std::nullopt; }
  // Returns a producer of only these local files or objects, which it numbers from 0.
  virtual std::shared_ptr<ChunkProducer> only(const std::deque<std::size_t>&) const { return nullptr; }
  // Followed files have a position if their session is durable. It continues at the offset of the last mark. Any thread.
  virtual std::optional<std::string> position() const { return std::nullopt; }
  virtual void mark(std::uint64_t /*offset*/) {}
  ChunkIntake intake;
};

// It stands for the producer of a source that gets its data in another way.
struct NoBytes final : ChunkProducer {
  void start() override {}
};

// An opened flow, on its way from a driver's thread to the processor that makes a value of it.
struct OpenedFlow {
  std::shared_ptr<ChunkProducer> producer;
  std::shared_ptr<Flow> flow;
  std::vector<std::string> warnings;
};
using FlowOpened = std::function<void(std::expected<OpenedFlow, Failure>)>;

class FlowSource : public vm::ChunkSource, public words::SavedSource {
 public:
  // A checkpoint would lose the folders that were pruned, which also determine the types of the keys.
  bool is_saved() const final {
    return flow()->is_saved.load(std::memory_order_relaxed) && (is_followed() || !flow()->stamps.empty()) && !flow()->is_pruned;
  }
  bool is_followed() const final { return flow()->is_followed; }
  void note_mark(std::uint64_t offset) const final { producer()->mark(offset); }
  std::string plan() const final { return plan_of(*flow()); }
  vm::About about() const final { return flow()->about; }
  std::uint64_t size_bytes() const override { return flow()->total; }
  bool is_of_several() const final { return flow()->paths.size() > 1 || flow()->is_pruned; }
  virtual const std::shared_ptr<Flow>& flow() const = 0;
  virtual const std::shared_ptr<ChunkProducer>& producer() const = 0;
  // Returns an unread source of the same files, with a flow of its own, or null if they cannot be read again.
  virtual FlowSource* open_again() const { return nullptr; }
  // What the sandbox of who reads has to grant. Before anybody reads.
  virtual void ask(Refusal refusal, std::string_view capability) = 0;
};

// The results have one count, the caller's: drop() them.
FlowSource* make_source(std::shared_ptr<ChunkProducer> producer, std::shared_ptr<Flow> flow, MakeWake make_wake);

// Returns a source for another reader of that input.
FlowSource* make_next_reader(const std::shared_ptr<SharedInput>& input, MakeWake make_wake);

// Reads `fd`, which stays the caller's (it is duplicated now; its flags are not changed).
// `shown` names it in messages: "standard input".
FlowSource* make_fd_source(IoThread& io, int fd, std::string shown, MakeWake make_wake);

// Likewise of a pipe whose writer may leave others behind that hold it open. `cut`, called on the I/O thread, makes what has been written by then the end.
struct PipeSource {
  FlowSource* source;
  std::function<void(bool closes)> cut;    // With `closes`, the pipe is closed at once, and the rest is not read.
};
PipeSource make_pipe_source(IoThread& io, int fd, std::string shown, MakeWake make_wake);

// Reads the files one after the other. Between two, unless the first ends in a newline, a newline is
// inserted, so that no word or line reaches from one into the next. A file that cannot be read
// ends the stream with a failure that names it. `bytes_total`: their sizes, 0 when they are not known.
FlowSource* make_files_source(IoThread& io, std::shared_ptr<FileList> files, MakeWake make_wake, std::uint64_t bytes_total);
inline FlowSource* make_files_source(IoThread& io, std::vector<std::string> paths, MakeWake make_wake) {
  return make_files_source(io, std::make_shared<FileList>(std::move(paths)), std::move(make_wake), 0);
}

}  // namespace m31::runtime
