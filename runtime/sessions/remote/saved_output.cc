#include "runtime/sessions/remote/saved_output.h"

#include "kernel/data/codec.h"

namespace m31::runtime {
namespace {

constexpr std::size_t saved_output_bytes_max = std::size_t{16} << 20;
// Each other row is a run of sized entries, and its id is the origin of the first. Both are stored formats.
constexpr RowKey heard_row{RowKind::output, 0};
struct HeardRow {
  std::uint64_t heard = 0;        // No front end has shown the entries from this origin on.
  std::uint64_t dropped_end = 0;  // The entries before this origin were dropped for lack of room.
  auto fields() { return std::tie(heard, dropped_end); }
};

}  // namespace

SavedOutput::Restored SavedOutput::restore(const Rows& rows, std::uint64_t first) {
  const std::lock_guard lock(mutex_);
  Restored restored{{first}};
  for (const auto& [key, row] : rows_of_kind(rows, RowKind::output)) {
    if (key == heard_row) {
      const HeardRow found = codec::decode<HeardRow>(row).value_or(HeardRow());
      saved_heard_ = heard_ = found.heard;
      dropped_end_ = found.dropped_end;
      continue;
    }
    Row& kept = rows_.emplace_back(key.id, key.id);
    std::string_view bytes = row;
    for (std::string entry; codec::read(bytes, entry); ++kept.end) {
      kept.bytes += entry.size();
      if (kept.end < heard_) continue;
      std::vector<EntryOrigins::Run>& runs = restored.origins.saved;
      if (runs.empty() || runs.back().origin + runs.back().count != kept.end) runs.push_back({kept.end});
      ++runs.back().count;
      restored.entries.push_back(std::move(entry));
    }
    bytes_ += kept.bytes;
  }
  restored.has_gap = std::exchange(dropped_end_, 0) > heard_;
  origins_ = restored.origins;
  return restored;
}

void SavedOutput::add(std::uint64_t number, std::string_view entry) {
  const std::lock_guard lock(mutex_);
  if (origins_.origin_of(number) != number) return;  // It has its row already.
  if (unsaved_.empty()) unsaved_first_ = number;
  bytes_ += unsaved_.emplace_back(entry).size();
  for (; bytes_ > saved_output_bytes_max && !rows_.empty(); rows_.pop_front()) {
    bytes_ -= rows_.front().bytes;
    removed_.push_back(rows_.front().first);
    dropped_end_ = rows_.front().end;
  }
  for (; bytes_ > saved_output_bytes_max; unsaved_.pop_front()) {
    bytes_ -= unsaved_.front().size();
    dropped_end_ = ++unsaved_first_;
  }
}

void SavedOutput::heard(std::uint64_t next) {
  const std::lock_guard lock(mutex_);
  heard_ = std::max(heard_, origins_.origin_of(next));
  for (; !rows_.empty() && rows_.front().end <= heard_; rows_.pop_front()) {
    bytes_ -= rows_.front().bytes;
    removed_.push_back(rows_.front().first);
  }
  for (; !unsaved_.empty() && unsaved_first_ < heard_; unsaved_.pop_front(), ++unsaved_first_)
    bytes_ -= unsaved_.front().size();
}

bool SavedOutput::has_unsaved_changes() const {
  return !removed_.empty() || !unsaved_.empty() || (!rows_.empty() && heard_ != saved_heard_);
}

bool SavedOutput::has_changes() {
  const std::lock_guard lock(mutex_);
  return has_unsaved_changes();
}

void SavedOutput::write_changes(Rows& rows) {
  const std::lock_guard lock(mutex_);
  if (!has_unsaved_changes()) return;
  saved_heard_ = heard_;
  rows[heard_row] = codec::encode(HeardRow{heard_, dropped_end_});
  for (const std::uint64_t first : std::exchange(removed_, {})) rows[{RowKind::output, first}].clear();
  if (unsaved_.empty()) return;
  Row& row = rows_.emplace_back(unsaved_first_, unsaved_first_ + unsaved_.size());
  std::string& bytes = rows[{RowKind::output, row.first}];
  for (const std::string& entry : std::exchange(unsaved_, {})) {
    row.bytes += entry.size();
    codec::write(entry, bytes);
  }
}

}  // namespace m31::runtime
