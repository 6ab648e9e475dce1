#include "runtime/drivers/store/write_buffer.h"

#include <cstring>
#include <utility>

#include "kernel/base/ensure.h"
#include "kernel/vm/fibril.h"
#include "runtime/drivers/store/authors.h"
#include "runtime/drivers/store/flush_hash.h"
#include "runtime/drivers/store/increments.h"

namespace m31::runtime {
namespace {

constexpr std::size_t slots_first = 16;
constexpr std::size_t chunk_bytes_first = 1024;
constexpr std::size_t chunk_bytes_max = 256 * 1024;

}  // namespace

WriteBuffer::WriteBuffer() : WriteBuffer(Limits()) {}
WriteBuffer::WriteBuffer(Limits limits) : limits_(limits) {}
WriteBuffer::~WriteBuffer() { release_chunks(); }

WriteBuffer::WriteBuffer(WriteBuffer&& other) noexcept { *this = std::move(other); }

WriteBuffer& WriteBuffer::operator=(WriteBuffer&& other) noexcept {
  std::swap(limits_, other.limits_);
  std::swap(spaces_, other.spaces_);
  std::swap(last_space_, other.last_space_);
  std::swap(authors_, other.authors_);
  std::swap(call_sites_, other.call_sites_);
  std::swap(slots_, other.slots_);
  std::swap(entries_, other.entries_);
  std::swap(changes_, other.changes_);
  std::swap(values_, other.values_);
  std::swap(chunks_, other.chunks_);
  std::swap(chunk_used_, other.chunk_used_);
  std::swap(bytes_, other.bytes_);
  std::swap(only_adds_, other.only_adds_);
  std::swap(adopted_, other.adopted_);
  std::swap(adopted_entries_, other.adopted_entries_);
  return *this;
}

void WriteBuffer::release_chunks() {
  for (data::Buffer* chunk : chunks_) chunk->drop();
  chunks_.clear();
  chunk_used_ = 0;
}

std::uint32_t WriteBuffer::space(std::string_view name, const types::Type* key_type) {
  auto is_it = [&](const Flush::Names& each) { return each.key_type == key_type && each.name == name; };
  if (last_space_ < spaces_.size() && is_it(spaces_[last_space_])) return last_space_;
  unpack_adopted();
  for (last_space_ = 0; last_space_ < spaces_.size(); ++last_space_)
    if (is_it(spaces_[last_space_])) return last_space_;
  spaces_.push_back({std::string(name), key_type, {}, {}});
  return last_space_;
}

std::uint32_t WriteBuffer::attribute(std::uint32_t space, std::string_view name, const types::Type* type) {
  Flush::Names& names = spaces_[space];
  for (std::uint32_t i = 0; i < names.attributes.size(); ++i)
    if (names.attribute_types[i] == type && names.attributes[i] == name) return i;
  names.attributes.emplace_back(name);
  names.attribute_types.push_back(type);
  return static_cast<std::uint32_t>(names.attributes.size() - 1);
}

const char* WriteBuffer::keep(std::string_view key) {
  if (chunks_.empty() || chunk_used_ + key.size() > chunks_.back()->size_bytes) {
    std::size_t size = chunks_.empty() ? chunk_bytes_first : std::min(chunk_bytes_max, chunks_.back()->size_bytes * 4);
    chunks_.push_back(data::Buffer::make(std::max(size, key.size())));
    chunk_used_ = 0;
  }
  char* to = chunks_.back()->bytes + chunk_used_;
  if (!key.empty()) std::memcpy(to, key.data(), key.size());
  chunk_used_ += key.size();
  return to;
}

void WriteBuffer::enlarge() {
  std::size_t size = slots_.empty() ? slots_first : slots_.size() * 2;
  slots_.assign(size, Slot());
  for (std::size_t i = 0; i < entries_.size(); ++i) {
    std::size_t at = entries_[i].hash & (size - 1);
    while (slots_[at].entry) at = (at + 1) & (size - 1);
    slots_[at] = {static_cast<std::uint32_t>(entries_[i].hash >> 32), static_cast<std::uint32_t>(i + 1)};
  }
}

// Each call site has its own list of argument types, whose address therefore identifies it.
std::uint8_t WriteBuffer::author_of_new_entry() {
  if (!call_) return author_;
  for (const auto& [site, author] : call_sites_)
    if (site == call_->types.data()) return author;
  return call_sites_.emplace_back(call_->types.data(), store::place_among(authors_, author_of_write(call_->fibril))).second;
}

WriteBuffer::Entry& WriteBuffer::entry_of(std::uint32_t space, std::string_view key) {
  if (entries_.size() * 2 >= slots_.size()) enlarge();
  std::uint64_t hash = hash_of_key(space, key);
  auto tag = static_cast<std::uint32_t>(hash >> 32);
  std::size_t mask = slots_.size() - 1, at = hash & mask;
  for (; slots_[at].entry; at = (at + 1) & mask) {
    if (slots_[at].tag != tag) continue;
    Entry& entry = entries_[slots_[at].entry - 1];
    if (entry.space != space || entry.key() != key) continue;
    entry.deletes = false;
    return entry;
  }
  Entry& entry = entries_.emplace_back();
  entry.hash = hash;
  entry.key_bytes = keep(key);
  entry.key_size = static_cast<std::uint32_t>(key.size());
  entry.chunk = static_cast<std::uint32_t>(chunks_.size() - 1);
  entry.space = space;
  entry.author = author_of_new_entry();
  slots_[at] = {tag, static_cast<std::uint32_t>(entries_.size())};
  bytes_ += sizeof(Entry) + key.size();
  return entry;
}

bool WriteBuffer::has_record(std::string_view space_name, std::string_view key) {
  unpack_adopted();
  const std::size_t mask = slots_.size() - 1;
  for (std::uint32_t space = 0; space < spaces_.size() && !empty(); ++space) {
    if (spaces_[space].name != space_name) continue;
    for (std::size_t at = hash_of_key(space, key) & mask; slots_[at].entry; at = (at + 1) & mask)
      if (const Entry& entry = entries_[slots_[at].entry - 1]; entry.space == space && entry.key() == key) return true;
  }
  return false;
}

WriteBuffer::Change& WriteBuffer::change_of(Entry& entry, std::uint32_t attribute) {
  Change* at = &entry.first;
  if (at->attribute == none) at->attribute = attribute;
  Change* found = at->attribute == attribute ? at : nullptr;
  while (at->next != none) {
    at = &changes_[at->next];
    if (at->attribute == attribute) found = at;
  }
  return found ? *found : append_change(*at, attribute);
}

WriteBuffer::Change& WriteBuffer::append_change(Change& after, std::uint32_t attribute) {
  after.next = static_cast<std::uint32_t>(changes_.size());
  Change& change = changes_.emplace_back();
  change.attribute = attribute;
  return change;
}

void WriteBuffer::add(std::uint32_t space, std::string_view key, std::uint32_t attribute, std::int64_t by) {
  add(entry_of(space, key), attribute, by);
}

void WriteBuffer::add(Entry& entry, std::uint32_t attribute, std::int64_t by) {
  Change& change = change_of(entry, attribute);
  // What cannot be merged, a sum that overflows among it, stays two changes: the store says what is wrong.
  bool is_add = change.value == none;
  if (is_add || values_[change.value].kind == data::DatumKind::integer) {
    std::int64_t& before = is_add ? change.sum : values_[change.value].integer;
    std::int64_t sum = 0;
    if (!__builtin_add_overflow(before, by, &sum)) {
      before = sum;
      return;
    }
  }
  Change later;
  later.next = change.next;   // right after it
  later.attribute = attribute;
  later.sum = by;
  change.next = static_cast<std::uint32_t>(changes_.size());
  changes_.push_back(later);
}

void WriteBuffer::assign(std::uint32_t space, std::string_view key, std::uint32_t attribute, data::Datum value) {
  bytes_ += sizeof value + value.text.view().size() + value.items.size() * sizeof(data::Datum);
  Change& change = change_of(entry_of(space, key), attribute);
  only_adds_ = false;
  change.sum = 0;
  if (change.value == none) {
    change.value = static_cast<std::uint32_t>(values_.size());
    values_.push_back(std::move(value));
  } else {
    values_[change.value] = std::move(value);
  }
}

void WriteBuffer::touch(std::uint32_t space, std::string_view key) { entry_of(space, key); }

void WriteBuffer::replace(std::uint32_t space, std::string_view key) {
  Entry& entry = entry_of(space, key);
  only_adds_ = false;
  entry.replaces = true;
  entry.first = Change();
}

void WriteBuffer::remove(std::uint32_t space, std::string_view key) {
  replace(space, key);
  Entry& entry = entry_of(space, key);
  entry.deletes = entry.was_deleted = true;
}

void WriteBuffer::unpack_adopted() {
  if (!adopted_) return;
  WriteBuffer unpacked(limits_);
  for (std::size_t part = 0; part < Increments::part_count; ++part) unpacked.add_part(*adopted_, part);
  *this = std::move(unpacked);   // That keeps `call_`, which may be about to make a change.
}

std::span<const Flush::Names> WriteBuffer::incremented_spaces() const {
  if (adopted_) return adopted_->head().spaces;
  return only_adds_ && entries_.size() >= Increments::entries_min ? spaces_ : std::span<const Flush::Names>();
}

Flush WriteBuffer::take_increments() {
  auto increments = adopted_ ? adopted_ : Increments::read(encode(), {});
  ENSURE(increments != nullptr);
  clear();
  return {.spaces = increments->head().spaces, .increments = increments, .hash = increments->hash()};
}

Flush WriteBuffer::take() {
  unpack_adopted();
  Flush flush;
  flush.spaces = std::move(spaces_);
  flush.authors = std::move(authors_);
  flush.commands.reserve(entries_.size());
  FlushHash hash(flush.spaces);
  std::string bytes;
  for (Entry& entry : entries_) {
    const Flush::Names& names = flush.spaces[entry.space];
    store::Command command;
    command.space = entry.space;
    command.replace = entry.replaces;
    command.deletes = entry.deletes;
    command.forgets_labels = entry.was_deleted;
    command.author = entry.author;
    if (names.key_type->kind == types::TypeKind::string) {
      data::Buffer* chunk = chunks_[entry.chunk];
      chunk->retain();
      command.key = data::Datum::of_text(data::Text(chunk, entry.key()));
    } else {
      std::string_view rest = entry.key();
      auto key = data::decode(names.key_type, rest, std::size_t{1} << 30);
      ENSURE(key.has_value());
      command.key = std::move(*key);
    }
    hash.begin_record(entry.hash, entry.replaces + entry.deletes);
    for (const Change* change = &entry.first; change->attribute != none; change = &changes_[change->next]) {
      bool is_add = change->value == none;
      if (is_add) {
        hash.add(change->attribute, change->sum);
        command.changes.push_back({change->attribute, store::Operation::add, data::Datum::of_int(change->sum)});
      } else {
        data::Datum& value = values_[change->value];
        bytes.clear();
        data::encode(names.attribute_types[change->attribute], value, bytes);
        hash.assign(change->attribute, bytes);
        command.changes.push_back({change->attribute, store::Operation::assign, std::move(value)});
      }
      if (change->next == none) break;
    }
    flush.commands.push_back(std::move(command));
  }
  flush.hash = hash.value();
  clear();
  return flush;
}

void WriteBuffer::clear() {
  authors_.clear();
  call_sites_.clear();
  call_ = nullptr;
  author_ = store::no_author;
  spaces_.clear();
  last_space_ = 0;
  entries_.clear();
  changes_.clear();
  values_.clear();
  release_chunks();
  bytes_ = 0;
  slots_.assign(slots_.size(), Slot());
  only_adds_ = true;
  adopted_.reset();
  adopted_entries_ = 0;
}

void buffer_write(WriteBuffer& writes, const vm::HostCall& call, std::string_view operation) {
  writes.set_author(call);
  const std::uint32_t space = writes.space(vm::text_of(call.args[0]), call.types[1]);
  std::string packed;
  std::string_view key;
  if (call.types[1]->kind == types::TypeKind::string) {
    key = vm::text_of(call.args[1]);
  } else {
    data::encode(call.types[1], vm::read(call.types[1], call.args[1]), packed);
    key = packed;
  }
  if (operation == "fs.put") writes.replace(space, key);
  else if (operation == "fs.delete") writes.remove(space, key);
  else if (call.arg_count <= 2) writes.touch(space, key);
  for (std::uint32_t i = 2; i + 2 < call.arg_count; i += 3) {
    const bool resets = call.args[i + 1] == 2;  // In the buffer, that is the assignment of a value of the type None.
    const std::uint32_t attribute = writes.attribute(space, vm::text_of(call.args[i]),
                                                     resets ? types::basic(types::TypeKind::none) : call.types[i + 2]);
    if (resets)
      writes.assign(space, key, attribute, {});
    else if (call.args[i + 1] == 1)
      writes.add(space, key, attribute, static_cast<std::int64_t>(call.args[i + 2]));
    else
      writes.assign(space, key, attribute, vm::read(call.types[i + 2], call.args[i + 2]));
  }
}

}  // namespace m31::runtime
