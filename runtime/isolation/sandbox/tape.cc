#include "runtime/isolation/sandbox/tape.h"

#include <algorithm>

#include "kernel/syntax/fingerprint.h"
#include "kernel/vm/fibril.h"

namespace m31::runtime {

using data::Datum;

namespace {

constexpr std::size_t asked_bytes_max = 200;

// Fields of `type Entry` (share/m31/sandbox.m31), in order.
enum EntryField : std::size_t { field_fibril, field_operation, field_asked, field_gave, field_failed, entry_fields };

}  // namespace

Tape::Tape(std::vector<Entry> entries) : is_recording_(false), entries_(std::move(entries)) {
  for (std::size_t i = entries_.size(); i-- > 0;) tracks_[entries_[i].track].push_back(i);
}

bool Tape::add(Entry entry) {
  const std::size_t bytes = entry.track.size() + entry.operation.size() + entry.asked.size() + entry.gave.size();
  std::lock_guard lock(mutex_);
  if (entries_.size() >= entries_max || bytes > bytes_max - bytes_) return false;
  bytes_ += bytes;
  entries_.push_back(std::move(entry));
  return true;
}

std::vector<Tape::Entry> Tape::entries() const {
  std::lock_guard lock(mutex_);
  return entries_;
}

std::expected<const Tape::Entry*, std::string> Tape::next(const std::string& track, std::string_view operation, const std::string& asked) {
  const std::string now = std::string(operation) + "(" + asked + ")";
  std::lock_guard lock(mutex_);
  auto found = tracks_.find(track);
  if (found == tracks_.end() || found->second.empty()) return std::unexpected("the recording ends before " + now);
  const Entry& entry = entries_[found->second.back()];
  if (entry.operation != operation || entry.asked != asked)
    return std::unexpected("the recorded run called " + entry.operation + "(" + entry.asked + ") here, but this run calls " + now);
  found->second.pop_back();
  return &entry;
}

std::string Tape::shown(const vm::HostCall& call) {
  std::string all;
  for (std::uint32_t i = 0; i < call.arg_count; ++i) {
    if (i > 0) all += ", ";
    all += data::show(call.types[i], vm::read(call.types[i], call.args[i]));
  }
  if (all.size() <= asked_bytes_max) return all;
  // Two that begin alike are still told apart.
  return all.substr(0, asked_bytes_max) + "..#" + syntax::hash_bytes(all).hex().substr(0, 16);
}

Datum datum_of(const std::vector<Tape::Entry>& entries) {
  std::vector<Datum> items;
  for (const Tape::Entry& each : entries) {
    std::vector<Datum> fields(entry_fields);
    fields[field_fibril] = Datum::of_text(std::string_view(each.track));
    fields[field_operation] = Datum::of_text(std::string_view(each.operation));
    fields[field_asked] = Datum::of_text(std::string_view(each.asked));
    fields[field_gave] = Datum::of_text(std::string_view(each.gave));
    fields[field_failed] = Datum::of_bool(each.failed);
    items.push_back(Datum::of_items(std::move(fields)));
  }
  return Datum::of_items(std::move(items));
}

std::vector<Tape::Entry> entries_of(const Datum& list) {
  std::vector<Tape::Entry> entries;
  for (const Datum& each : list.items) {
    Tape::Entry& entry = entries.emplace_back();
    entry.track = std::string(each.items[field_fibril].text.view());
    entry.operation = std::string(each.items[field_operation].text.view());
    entry.asked = std::string(each.items[field_asked].text.view());
    entry.gave = std::string(each.items[field_gave].text.view());
    entry.failed = each.items[field_failed].integer != 0;
  }
  return entries;
}

}  // namespace m31::runtime
