// Native words: C++ functions that bytecode calls. They never call bytecode, never block, spend
// fuel by bytes of work and look at `interrupted` at least every millisecond; a long one returns
// `again` after saving its position in its frame (args may be overwritten) and is called again.
//
// args[0..n) are VM registers: roots, so slots read from them again after an allocation are right.
// They alias the caller's frame; the result goes to *result. A word's `var` parameter is changed by
// writing its arg (own() it first). Raise: fill the error and return raised. An arg may be overwritten to save a
// position, but a reference only by a reference. When fuel is below zero return `again`: the VM looks at interrupts
// and limits and calls again with the same args. What cannot stop and go on has cancellation points instead
// (kernel/base/cancel.h): there, and at any allocation, a word may be left for good. tests/kernel/words/cancel_test.cc
// wants every word in one of its lists.
//
// `stream.next` is the word behind `for x in stream`: args[0] the stream, args[1] is set to 1 when *result holds
// the next item, to 0 at the end. `stream.begin` is called once before the loop.
#pragma once

#include <cstdint>
#include <exception>
#include <functional>
#include <optional>
#include <span>
#include <string_view>

#include "kernel/base/error_kind.h"
#include "kernel/types/type.h"
#include "kernel/vm/input_set.h"
#include "kernel/vm/stream_number.h"
#include "kernel/vm/stream_use.h"
#include "kernel/vm/value.h"

namespace m31::data {
struct FolderKinds;
}

namespace m31::vm {

class Fibril;
class Heap;

// Why a source of the host gives no more.
struct SourceFailure {
  std::string_view message;
  ErrorKind kind = ErrorKind::io_error;
  std::int64_t code = 0;
};

enum class NativeStatus : std::uint8_t {
  done,
  raised,    // error was set with raise()
  again,     // fuel used up or interrupted: call again with the same args
  blocked,   // waits for the host (reading a stream's next chunk); called again when it is there
};

struct NativeCall {
  Fibril& fibril;
  Heap& heap;
  Slot* args;                                   // refreshed by the VM if the stack moves; do not keep
  std::uint32_t arg_count;
  std::span<const types::Type* const> types;    // static types of the args
  const types::Type* result_type;
  Slot* result;
  std::int64_t& fuel;                           // subtract about 1 per 16 bytes of work
  // Raises error type `kind` of share/m31/errors.m31 with this message. Returns `raised`.
  NativeStatus raise(ErrorKind kind, std::string_view message);
  NativeStatus raise(const SourceFailure& failure);
};

inline NativeStatus done(NativeCall& call, Slot value) {
  *call.result = value;
  return NativeStatus::done;
}

// Thrown where a native word, in whatever depth, comes upon something that passes a stated limit: run() makes it the error LimitExceeded.
class LimitPassed final : public std::exception {
 public:
  explicit LimitPassed(const char* message) : message_(message) {}   // a literal
  const char* what() const noexcept override { return message_; }

 private:
  const char* message_;
};

using NativeFunction = NativeStatus (*)(NativeCall& call);

struct Stepper;
using FastPath = std::int64_t (*)(Stepper&, Slot&, Slot, Slot, Slot) noexcept;   // See fast_paths.h.

// Registration by static tables: a file defines `extern const NativeTable text_natives;` over a static array of
// entries, and lists it as NATIVE_TABLE(text_natives) in kernel/vm/native_tables.def.
struct NativeEntry {
  std::string_view name;                        // "words.string"
  NativeFunction function;
  // Bit i: argument i comes to stand in the result or in a var argument. The caller then hands over a value that
  // is either unshared and unnamed or marked shared. What is returned out of another argument: share() it.
  std::uint32_t keeps = 0;
  std::uint32_t changes = 0;                    // bit i: argument i is a var parameter
  FastPath (*fast_path)(std::span<const types::Type* const> types) = nullptr;   // It may return null.
};
using NativeTable = std::span<const NativeEntry>;
std::span<const NativeTable* const> native_tables();           // all of them
const NativeEntry* find_native_entry(std::string_view name);   // null when there is none
NativeFunction find_native(std::string_view name);   // null when there is none

// ---- Streams, as native words see them ------------------------------------------------------
// A Stream value is a Handle whose object is a TextStream or another host stream. Its chunks come
// from the host as they are read: the first native word that needs one returns `blocked`.
class ChunkSource : public HostObject {
 public:
  enum class State : std::uint8_t { ready, wait, again, end, failed };
  // Ready: `chunk` is set (consumed by take). Wait: the host has been asked, return blocked. Again: it did its share of work,
  // return again.
  virtual State poll(Fibril& fibril) = 0;
  std::uint64_t identity() const override { return number_.get(); }
  virtual data::Text take() = 0;                 // REQUIRES: poll gave ready
  virtual SourceFailure failure() const = 0;     // of failed; lives as long as the source
  virtual bool is_of_several() const { return false; }   // texts one after the other, as files are
  virtual bool gives_bytes() const { return false; }     // as files have them: kernel/words/text/text_source.h makes text of them
  virtual bool is_all_there() const { return false; }    // It is of files, not a pipe: waiting for more never takes long.
  // Of several: where texts begin in the chunk that was taken last, in its order.
  struct TextBegin {
    std::size_t offset;
    std::size_t text;                            // its number, for text_name
    bool is_separated = false;                   // the line end before it is none of the text before: the source put it there
  };
  virtual std::span<const TextBegin> text_begins() const { return {}; }
  virtual std::string_view text_name(std::size_t) const { return {}; }   // "sales.csv"; empty: it has none
  virtual const data::FolderKinds* folder_kinds() const { return nullptr; }   // They are about the names of all its texts.
  virtual std::uint64_t size_bytes() const { return 0; }                 // It is 0 if that is not known.

  // ---- for flows that are split (kernel/dataflow/splits)
  virtual bool can_look() const { return false; }        // Only then are the next two of use.
  virtual State look(Fibril&) { return State::wait; }    // It is like poll, but nobody is woken after `wait`.
  // What wakes this fibril, once and from any thread, after a word of it returns `blocked`; it may come before that.
  virtual std::function<void()> wake_of(Fibril&) { return nullptr; }
  virtual const InputSet& inputs() const { return InputSet::empty(); }
  // Returns where in its file the text goes on after what was taken. It returns nothing unless reading can be taken up there.
  virtual std::optional<std::uint64_t> next_offset() const { return std::nullopt; }
  virtual bool has_batches() const { return false; }        // Each chunk holds whole rows, and cannot be divided.
  virtual std::uint64_t packed_rows() const { return 0; }   // Its chunks only name so many rows of a packed list.
  virtual const ChunkSource& host_source() const { return *this; }    // Returns the source whose bytes this one passes on.

 private:
  StreamNumber number_;
};

// A stream of values that are no text, behind a handle whose object gives it as items().
class ItemSource {
 public:
  virtual NativeStatus next(NativeCall& call) = 0;   // as `stream.next`
  virtual void begin_reading(Fibril& fibril) { use.begin(fibril, {}, "item"); }

  StreamUse use;

 protected:
  ~ItemSource() = default;
};

}  // namespace m31::vm
