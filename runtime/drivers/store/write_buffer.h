// WriteBuffer: what one fibril has changed in the store and not flushed yet, merged by key: increments of one attribute add
// up, assignments replace what was before them. Bounded by entries and bytes. Unless a batch has become due by its age
// (runtime/execution/fibrils/flush.cc), a re-run makes the same flushes (store::Token::hash tells).
//
// Spaces and attributes go by name here, for a processor knows no catalogue; the fs driver finds their numbers. Owned by a
// fibril's record; one thread. The increment of a key that is known allocates nothing.
#pragma once

#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "kernel/data/datum.h"
#include "kernel/vm/host.h"
#include "store/store.h"

namespace m31::runtime {

class Increments;

// What leaves the buffer. Command::space is an index in `spaces`, AttributeChange::attribute one in its `attributes`.
struct Flush {
  struct Names {
    std::string name;
    const types::Type* key_type = nullptr;
    std::vector<std::string> attributes;
    std::vector<const types::Type*> attribute_types;   // static types of the operands
  };
  std::vector<Names> spaces;
  std::vector<store::Command> commands;                // in the order in which keys were first changed
  std::shared_ptr<const Increments> increments;        // They may take the place of the commands and the authors.
  std::uint64_t hash = 0;                              // of all the above, in any order of the records
  std::vector<store::Author> authors;                  // A run on another node has other authors, so the hash leaves them out.
  std::string branch;                                  // The host fills in this and what follows.
  std::string_view own_node;
};

class WriteBuffer {
 public:
  struct Limits {
    std::size_t entries_max = 65'536;
    std::size_t bytes_max = 8u << 20;
  };
  WriteBuffer();
  explicit WriteBuffer(Limits limits);
  ~WriteBuffer();
  WriteBuffer(WriteBuffer&& other) noexcept;
  WriteBuffer& operator=(WriteBuffer&& other) noexcept;

  // A space's number in this buffer, quick for the one used last. Its keys have this static type.
  std::uint32_t space(std::string_view name, const types::Type* key_type);
  std::uint32_t attribute(std::uint32_t space, std::string_view name, const types::Type* type);

  // The author of a record is that of its first change in the buffer. Looking for it there keeps later changes cheap.
  // This says which host call makes the next changes.
  void set_author(const vm::HostCall& call) { call_ = &call; }

  // One change of one record. `key` is the bytes of a String key, else the key's compact form.
  void add(std::uint32_t space, std::string_view key, std::uint32_t attribute, std::int64_t by);
  void assign(std::uint32_t space, std::string_view key, std::uint32_t attribute, data::Datum value);
  void touch(std::uint32_t space, std::string_view key);      // makes the record if it is missing
  void replace(std::uint32_t space, std::string_view key);    // put: all attributes to zero; assignments follow
  void remove(std::uint32_t space, std::string_view key);

  bool has_record(std::string_view space_name, std::string_view key);
  bool empty() const { return entry_count() == 0; }
  bool is_full() const { return entry_count() >= limits_.entries_max || bytes_ >= limits_.bytes_max; }
  std::size_t entry_count() const { return entries_.size() + adopted_entries_; }
  std::size_t bytes() const { return bytes_; }
  // Everything, leaving the buffer empty.
  Flush take();
  // Returns the spaces that it changes if it is large and only adds, and otherwise nothing.
  std::span<const Flush::Names> incremented_spaces() const;
  // Does the same as `take`, but makes no commands. REQUIRES: there are incremented spaces.
  Flush take_increments();

  // For the writes of a turn that ran in another process (write_buffer_codec.cc).
  std::string encode() const;
  // Makes the changes of an encoded buffer after its own. False: they are malformed, and some may have been made.
  // `node` is where they were made, or empty if their authors already say that.
  // An empty buffer keeps Increments as they are, until it is changed.
  bool merge(std::string_view encoded, std::string_view node = {});
  // Makes the changes of one part. Unless `writes` is null, it counts how many calls have changed each record.
  void add_part(const Increments& increments, std::size_t part, std::vector<std::uint16_t>* writes = nullptr);

 private:
  static constexpr std::uint32_t none = UINT32_MAX;
  struct Change {
    std::int64_t sum = 0;               // add
    std::uint32_t attribute = none;     // none: no change yet
    std::uint32_t value = none;         // assign: in values_
    std::uint32_t next = none;          // in changes_
  };
  struct Entry {                        // one record; its first change is here, for most have one
    std::uint64_t hash = 0;
    const char* key_bytes = nullptr;
    std::uint32_t key_size = 0;
    std::uint32_t chunk = 0;
    std::uint32_t space = 0;
    bool replaces = false;
    bool deletes = false;               // and replaces, if a change follows
    bool was_deleted = false;           // even if a change follows
    std::uint8_t author = store::no_author;
    Change first;
    std::string_view key() const { return {key_bytes, key_size}; }
  };
  struct Slot {
    std::uint32_t tag = 0;        // high half of the hash
    std::uint32_t entry = 0;      // number + 1; 0 is free
  };

  Entry& entry_of(std::uint32_t space, std::string_view key);
  void add(Entry& entry, std::uint32_t attribute, std::int64_t by);
  std::uint8_t author_of_new_entry();
  // The latest change of `attribute`, or a new one.
  Change& change_of(Entry& entry, std::uint32_t attribute);
  Change& append_change(Change& after, std::uint32_t attribute);
  const char* keep(std::string_view key);
  void enlarge();
  void release_chunks();
  void clear();
  void unpack_adopted();
  void encode_entry(const Entry& entry, std::string& bytes) const;

  Limits limits_;
  std::vector<Flush::Names> spaces_;
  std::uint32_t last_space_ = 0;
  std::vector<store::Author> authors_;
  std::vector<std::pair<const void*, std::uint8_t>> call_sites_;   // with their authors
  const vm::HostCall* call_ = nullptr;   // It is only valid until that call returns.
  std::uint8_t author_ = store::no_author;
  std::vector<Slot> slots_;            // a power of two
  std::vector<Entry> entries_;
  std::vector<Change> changes_;        // but each entry's first
  std::vector<data::Datum> values_;
  std::vector<data::Buffer*> chunks_;  // of key bytes
  std::size_t chunk_used_ = 0;
  std::size_t bytes_ = 0;
  bool only_adds_ = true;
  std::shared_ptr<const Increments> adopted_;   // Then there are no spaces and no entries.
  std::size_t adopted_entries_ = 0;
};

// fs.invoke, fs.put and fs.delete.
inline bool is_bufferable(std::string_view operation) { return operation == "fs.invoke" || operation == "fs.put" || operation == "fs.delete"; }
// Such a call: space name, key, then attribute name, operation, operand for each change.
void buffer_write(WriteBuffer& writes, const vm::HostCall& call, std::string_view operation);

}  // namespace m31::runtime
