#include "runtime/shared_store/replica/disk/raft_log.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <map>
#include <mutex>

#include "kernel/data/codec.h"
#include "runtime/shared_store/replica/disk/durable_files.h"
#include "runtime/shared_store/replica/disk/watermark.h"
#include "store/files/file_record.h"
#include "store/lmdb/key.h"
#include "store/lmdb/preallocation.h"
#include "store/lmdb_store.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t record_head_bytes = 4 + 8, sector_bytes = 512;
// An entry also takes memory, which this bounds for a log of small ones.
constexpr std::uint64_t entry_cost_bytes = 256;
// A sync is quicker if the file does not grow, so zeros are written ahead.
constexpr std::uint64_t zeros_ahead_max = 1 << 20;

struct LoggedEntry {
  std::uint64_t index = 0, term = 0, checksum = 0;
  bool is_change = false;
  std::string_view data;
  auto fields() { return std::tie(index, term, checksum, is_change, data); }
};

struct LogRecord {
  LogHead head;
  std::vector<LoggedEntry> entries;
  auto fields() { return std::tie(head, entries); }
};

// Returns the body of the record that `bytes` begin with, if that is whole.
std::optional<std::string_view> body_of_record(std::string_view bytes) {
  if (bytes.size() <= record_head_bytes) return std::nullopt;
  const std::string_view body = bytes.substr(record_head_bytes, store::read_u32(bytes));
  const bool is_whole = !body.empty() && body.size() == store::read_u32(bytes) &&
                        store::read_u64(bytes.substr(4)) == store::chunk_sum(body);
  return is_whole ? std::optional(body) : std::nullopt;
}

// A crash can only tear the last record, so one that is followed by a whole one was damaged later. The damage may be in
// its size, so later records are found by the replica's id, with which every body begins.
bool is_followed_by_record(std::string_view bytes, ReplicaId id) {
  const std::string start = codec::encode(id);
  for (std::size_t at = record_head_bytes; (at = bytes.find(start, at + 1)) != bytes.npos;)
    if (body_of_record(bytes.substr(at - record_head_bytes))) return true;
  return false;
}

bool read_at(const Fd& file, std::uint64_t at, std::string& to) {
  return ::pread(file.get(), to.data(), to.size(), static_cast<off_t>(at)) == std::ssize(to);
}

}  // namespace

class RaftLog::Files {
 public:
  Files(std::string directory, std::uint64_t segment_bytes, const WatermarkPlace& place)
      : directory_(std::move(directory)), segment_bytes_(segment_bytes), boot_(place.boot), watermark_(place.path) {}

  store::Result<void> replay_all();
  store::Result<void> open();
  store::Result<void> write(const LogHead& head, const std::vector<LogEntry>& entries);

 private:
  friend class RaftLog;
  struct Place {
    std::uint64_t term, checksum, segment, at;
    std::uint64_t cost_until;  // of all entries up to this one, since the log was opened
    std::uint32_t size;
    bool is_change;
  };

  std::string path_of(std::uint64_t segment) const { return directory_ + "/" + std::to_string(segment); }
  std::unexpected<store::Error> damaged(const std::string& what) const {
    return std::unexpected(
        store::Error{store::ErrorCode::damaged, "the log in " + directory_ + " is damaged: " + what});
  }
  const Place* find(std::uint64_t index) const {
    return index >= first_index_ && index - first_index_ < places_.size() ? &places_[index - first_index_] : nullptr;
  }
  std::uint64_t last_segment() const { return segments_.empty() ? 0 : segments_.rbegin()->first; }
  store::Result<void> replay(std::uint64_t segment, bool is_last);
  store::Result<void> repair_end(const WatermarkFile::Found& found);
  store::Result<void> write_watermark() const { return watermark_.write({boot_, last_segment(), end_, head_, doubt_}); }
  bool take(std::string_view body, std::uint64_t segment, std::uint64_t at);
  store::Result<void> begin_segment();
  void delete_old_segments();

  const std::string directory_;
  const std::uint64_t segment_bytes_;
  const std::string boot_;
  WatermarkFile watermark_;
  std::uint64_t end_ = 0, size_ = 0;  // of the records in the last segment, and of that file
  std::uint64_t broken_bytes_ = 0;    // that followed those records when the log was opened
  std::string cut_;

  std::mutex mutex_;  // guards what follows, which only the writer changes
  std::map<std::uint64_t, std::shared_ptr<Fd>> segments_;
  LogHead head_;
  Doubt doubt_;
  std::uint64_t first_index_ = 0;
  std::deque<Place> places_;
};

// Notes the record whose body is at this place, and returns whether it is well formed.
bool RaftLog::Files::take(std::string_view body, std::uint64_t segment, std::uint64_t at) {
  const auto record = codec::decode<LogRecord>(body);
  if (!record) return false;
  const std::lock_guard lock(mutex_);
  head_ = record->head;
  doubt_ = doubt_.left_at(head_);
  const auto keep_before = [&](std::uint64_t index) {
    places_.resize(std::min<std::uint64_t>(places_.size(), index - std::min(index, first_index_)));
  };
  for (const LoggedEntry& entry : record->entries) {
    keep_before(entry.index);
    if (first_index_ + places_.size() != entry.index) places_.clear();
    if (places_.empty()) first_index_ = entry.index;
    const std::uint64_t cost_before = places_.empty() ? 0 : places_.back().cost_until;
    const auto offset = static_cast<std::uint64_t>(entry.data.data() - body.data());
    places_.push_back({entry.term, entry.checksum, segment, at + offset,
                       cost_before + entry_cost_bytes + entry.data.size(),
                       static_cast<std::uint32_t>(entry.data.size()), entry.is_change});
  }
  keep_before(head_.last_index + 1);
  for (; !places_.empty() && first_index_ <= head_.base_index; ++first_index_) places_.pop_front();
  return true;
}

store::Result<void> RaftLog::Files::replay(std::uint64_t segment, bool is_last) {
  const std::string path = path_of(segment);
  const Fd& file = *(segments_[segment] = std::make_shared<Fd>(::open(path.c_str(), O_RDWR | O_CLOEXEC)));
  std::string bytes(file.is_open() ? static_cast<std::size_t>(::lseek(file.get(), 0, SEEK_END)) : 0, '\0');
  if (!file.is_open() || !read_at(file, 0, bytes)) return file_error("read", path);
  size_ = bytes.size();
  end_ = 0;
  while (const auto body = body_of_record(std::string_view(bytes).substr(end_))) {
    if (!take(*body, segment, end_ + record_head_bytes)) return damaged("a record is malformed");
    end_ += record_head_bytes + body->size();
  }
  const std::string_view rest = std::string_view(bytes).substr(end_);
  broken_bytes_ = rest.find_last_not_of('\0') + 1;
  // A segment is only left when it is full, and the first record of a log is too small to be torn.
  const bool is_torn = head_.id == 0 ? broken_bytes_ <= sector_bytes : !is_followed_by_record(rest, head_.id);
  if (is_last ? is_torn : broken_bytes_ == 0 && end_ >= segment_bytes_) return {};
  return damaged("the record at byte " + std::to_string(end_) + " of segment " + std::to_string(segment) +
                 " cannot be read");
}

store::Result<void> RaftLog::Files::replay_all() {
  std::error_code error;
  for (const auto& file : std::filesystem::directory_iterator(directory_, error)) {
    const std::string name = file.path().filename();
    std::uint64_t segment = 0;
    std::from_chars(name.data(), name.data() + name.size(), segment);
    if (std::to_string(segment) == name) segments_[segment];
  }
  if (error) return file_error("list", directory_, error.value());
  for (const auto& [segment, file] : segments_)
    if (auto replayed = replay(segment, segment == segments_.rbegin()->first); !replayed) return replayed;
  if (head_.last_index > head_.base_index && (!find(head_.base_index + 1) || !find(head_.last_index)))
    return damaged("entries are missing");
  return {};
}

store::Result<void> RaftLog::Files::open() {
  if (const int code = store::make_directory(directory_)) return file_error("create", directory_, code);
  const auto found = replay_all().and_then([&] { return watermark_.open(); });
  if (!found) return std::unexpected(found.error());
  const std::optional<Watermark>& mark = found->mark;
  if (mark && mark->head.id != head_.id) return damaged("it is empty, or belongs to another replica");
  if (segments_.empty()) return {};
  // A process that was killed may have written a record without syncing it, and this one is going to rely on it.
  for (const std::string& path : {path_of(last_segment()), directory_})
    if (auto synced = sync_path(path); !synced) return synced;
  if (auto repaired = repair_end(*found); !repaired || head_.id == 0) return repaired;
  return write_watermark().and_then([&] { return watermark_.sync(); });
}

store::Result<void> RaftLog::Files::repair_end(const WatermarkFile::Found& found) {
  Watermark mark = found.mark.value_or(Watermark{.head = head_});
  const bool is_exact = !boot_.empty() && mark.boot == boot_;
  const bool has_lost = std::pair(last_segment(), end_) < std::pair(mark.segment, mark.end);
  doubt_ = mark.doubt;
  if (has_lost) doubt_.floor = std::max(doubt_.floor, mark.head.last());
  doubt_.is_unbounded |= head_.id != 0 && (found.is_damaged || (!is_exact && (has_lost || broken_bytes_ > 0)));
  doubt_ = doubt_.left_at(head_);
  if (found.is_damaged) cut_ = "the watermark of the log in " + directory_ + " was damaged";
  if (!has_lost && broken_bytes_ == 0) return {};

  cut_ = "the log in " + directory_ + " was cut after entry " + std::to_string(head_.last_index) + ", because ";
  if (has_lost)
    cut_ += "its end is damaged or missing; it had entries up to " + std::to_string(mark.head.last_index);
  else
    cut_ += "its last " + std::to_string(broken_bytes_) + " bytes are " +
            (is_exact ? "a torn write, which was never acknowledged" : "a write that was torn or damaged");
  // The doubt has to be on the disk before its evidence is removed.
  mark.doubt = doubt_;
  if (head_.id != 0)
    if (auto kept = watermark_.write(mark).and_then([&] { return watermark_.sync(); }); !kept) return kept;
  size_ = end_;
  const int file = segments_.rbegin()->second->get();
  if (::ftruncate(file, static_cast<off_t>(size_)) != 0 || ::fsync(file) != 0)
    return file_error("shorten", path_of(last_segment()));
  const HardState& promised = mark.head.hard;
  if (std::pair(promised.term, promised.vote != 0) <= std::pair(head_.hard.term, head_.hard.vote != 0)) return {};
  LogHead next = head_;
  next.hard = {promised.term, promised.vote, head_.hard.commit};
  return write(next, {});
}

store::Result<void> RaftLog::Files::begin_segment() {
  const std::uint64_t segment = last_segment() + 1;
  auto file = std::make_shared<Fd>(::open(path_of(segment).c_str(), O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (!file->is_open()) return file_error("create", path_of(segment));
  if (auto synced = sync_path(directory_); !synced) return synced;
  end_ = size_ = 0;
  const std::lock_guard lock(mutex_);
  segments_[segment] = std::move(file);
  return {};
}

void RaftLog::Files::delete_old_segments() {
  const std::uint64_t needed = places_.empty() ? segments_.rbegin()->first : places_.front().segment;
  while (segments_.begin()->first < needed) {
    ::unlink(path_of(segments_.begin()->first).c_str());
    const std::lock_guard lock(mutex_);
    segments_.erase(segments_.begin());
  }
}

store::Result<void> RaftLog::Files::write(const LogHead& head, const std::vector<LogEntry>& entries) {
  if (segments_.empty() || end_ >= segment_bytes_)
    if (auto begun = begin_segment(); !begun) return begun;
  LogRecord record{head, std::vector<LoggedEntry>(entries.size())};
  std::ranges::transform(entries, record.entries.begin(), [](const LogEntry& entry) {
    return LoggedEntry{entry.index, entry.term, store::chunk_sum(entry.data), entry.is_change, entry.data};
  });
  std::string bytes(record_head_bytes, '\0'), record_head;
  codec::write(record, bytes);
  const std::size_t body_size = bytes.size() - record_head_bytes;
  store::append_u32(static_cast<std::uint32_t>(body_size), record_head);
  store::append_u64(store::chunk_sum(std::string_view(bytes).substr(record_head_bytes)), record_head);
  bytes.replace(0, record_head_bytes, record_head);
  const std::uint64_t end = end_ + bytes.size();
  const bool grows_slowly = end > size_ && 16 * bytes.size() <= zeros_ahead_max;

  const auto& [segment, file] = *segments_.rbegin();
  if (::lseek(file->get(), static_cast<off_t>(end_), SEEK_SET) < 0 || !write_all(file->get(), bytes))
    return file_error("write", path_of(segment));
  // The zeros only save time, so a disk that has no room for them is no failure.
  const bool writes_ahead = grows_slowly && store::has_room_to_preallocate(file->get());
  const std::string zeros(writes_ahead ? std::min(end, zeros_ahead_max) : 0, '\0');
  size_ = std::max<std::uint64_t>(size_, end + (write_all(file->get(), zeros) ? zeros.size() : 0));
  if (::fdatasync(file->get()) != 0) return file_error("write", path_of(segment));
  if (!take(std::string_view(bytes).substr(record_head_bytes, body_size), segment, end_ + record_head_bytes))
    return damaged("a record cannot be read back");
  end_ = end;
  delete_old_segments();
  return write_watermark();
}

store::Result<RaftLog> RaftLog::open(const std::string& directory, std::uint64_t segment_bytes,
                                     const WatermarkPlace& watermark) {
  auto files = std::make_shared<Files>(directory, segment_bytes, watermark);
  return files->open().transform([&] { return RaftLog(std::move(files)); });
}

RaftLog RaftLog::salvage(const std::string& directory) {
  auto files = std::make_shared<Files>(directory, usual_segment_bytes, WatermarkPlace{});
  std::ignore = files->replay_all();
  return RaftLog(std::move(files));
}

const std::string& RaftLog::cut() const { return files_->cut_; }

Doubt RaftLog::doubt() const {
  const std::lock_guard lock(files_->mutex_);
  return files_->doubt_;
}

store::Result<void> RaftLog::bound_doubt(LogPosition floor, std::uint64_t term) const {
  LogHead next = head();
  if (term > next.hard.term || next.hard.vote == 0) next.hard.vote = next.id;
  next.hard.term = std::max(next.hard.term, term);
  if (auto written = write(next, {}); !written) return written;
  {
    const std::lock_guard lock(files_->mutex_);
    files_->doubt_ = Doubt{std::max(files_->doubt_.floor, floor)}.left_at(next);
  }
  return files_->write_watermark().and_then([&] { return sync_watermark(); });
}

store::Result<void> RaftLog::sync_watermark() const { return files_->watermark_.sync(); }

LogHead RaftLog::head() const {
  const std::lock_guard lock(files_->mutex_);
  return files_->head_;
}

store::Result<LogEntry> RaftLog::read(std::uint64_t index) const {
  std::unique_lock lock(files_->mutex_);
  const Files::Place* const found = files_->find(index);
  if (!found) return files_->damaged("entry " + std::to_string(index) + " is missing");
  const Files::Place place = *found;
  const std::shared_ptr<Fd> file = files_->segments_.at(place.segment);
  lock.unlock();
  LogEntry entry{index, place.term, place.is_change, std::string(place.size, '\0')};
  if (!read_at(*file, place.at, entry.data) || store::chunk_sum(entry.data) != place.checksum)
    return files_->damaged("entry " + std::to_string(index) + " does not match its checksum");
  return entry;
}

std::uint64_t RaftLog::term_at(std::uint64_t index) const {
  const std::lock_guard lock(files_->mutex_);
  const Files::Place* const place = files_->find(index);
  return place ? place->term : 0;
}

std::uint64_t RaftLog::base_for(std::uint64_t bytes_max) const {
  const std::lock_guard lock(files_->mutex_);
  const std::deque<Files::Place>& places = files_->places_;
  const auto kept = std::ranges::partition_point(
      places, [&](const Files::Place& place) { return places.back().cost_until - place.cost_until >= bytes_max; });
  return kept == places.begin() ? 0 : files_->first_index_ + static_cast<std::uint64_t>(kept - places.begin()) - 1;
}

store::Result<void> RaftLog::write(const LogHead& head, const std::vector<LogEntry>& entries) const {
  return files_->write(head, entries);
}

}  // namespace m31::runtime::replication
