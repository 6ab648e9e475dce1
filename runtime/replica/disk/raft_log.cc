#include "runtime/replica/disk/raft_log.h"

#include <algorithm>
#include <charconv>
#include <deque>
#include <map>
#include <mutex>

#include "kernel/data/codec.h"
#include "runtime/replica/disk/durable_files.h"
#include "store/file_record.h"
#include "store/key.h"
#include "store/lmdb_store.h"
#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr std::size_t record_head_bytes = 4 + 8;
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

// A crash can only tear the last record, so one that is followed by a whole one was damaged later.
bool is_followed_by_record(std::string_view bytes) {
  if (bytes.size() <= record_head_bytes || store::read_u32(bytes) > bytes.size() - record_head_bytes) return false;
  return body_of_record(bytes.substr(record_head_bytes + store::read_u32(bytes))).has_value();
}

bool read_at(const Fd& file, std::uint64_t at, std::string& to) {
  return ::pread(file.get(), to.data(), to.size(), static_cast<off_t>(at)) == std::ssize(to);
}

}  // namespace

class RaftLog::Files {
 public:
  Files(std::string directory, std::uint64_t segment_bytes)
      : directory_(std::move(directory)), segment_bytes_(segment_bytes) {}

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
  store::Result<void> replay(std::uint64_t segment, bool is_last);
  bool take(std::string_view body, std::uint64_t segment, std::uint64_t at);
  store::Result<void> begin_segment();
  void delete_old_segments();

  const std::string directory_;
  const std::uint64_t segment_bytes_;
  std::uint64_t end_ = 0, size_ = 0;  // of the records in the last segment, and of that file

  std::mutex mutex_;  // guards what follows, which only the writer changes
  std::map<std::uint64_t, std::shared_ptr<Fd>> segments_;
  LogHead head_;
  std::uint64_t first_index_ = 0;
  std::deque<Place> places_;
};

// Notes the record whose body is at this place, and returns whether it is well formed.
bool RaftLog::Files::take(std::string_view body, std::uint64_t segment, std::uint64_t at) {
  const auto record = codec::decode<LogRecord>(body);
  if (!record) return false;
  const std::lock_guard lock(mutex_);
  head_ = record->head;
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
  if (bytes.find_first_not_of('\0', end_) != bytes.npos) {
    if (!is_last || is_followed_by_record(std::string_view(bytes).substr(end_)))
      return damaged("a record does not match its checksum");
    size_ = end_;
    if (::ftruncate(file.get(), static_cast<off_t>(size_)) != 0) return file_error("shorten", path);
  }
  // A process that was killed may have written a record without syncing it, and this one is going to rely on it.
  return is_last ? sync_path(path) : store::Result<void>();
}

store::Result<void> RaftLog::Files::open() {
  if (const int code = store::make_directory(directory_)) return file_error("create", directory_, code);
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
  return segments_.empty() ? store::Result<void>() : sync_path(directory_);
}

store::Result<void> RaftLog::Files::begin_segment() {
  const std::uint64_t segment = segments_.empty() ? 1 : segments_.rbegin()->first + 1;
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
  if (end > size_ && 16 * bytes.size() <= zeros_ahead_max) bytes.append(std::min(end, zeros_ahead_max), '\0');

  const auto& [segment, file] = *segments_.rbegin();
  if (::lseek(file->get(), static_cast<off_t>(end_), SEEK_SET) < 0 || !write_all(file->get(), bytes) ||
      ::fdatasync(file->get()) != 0)
    return file_error("write", path_of(segment));
  size_ = std::max<std::uint64_t>(size_, end_ + bytes.size());
  if (!take(std::string_view(bytes).substr(record_head_bytes, body_size), segment, end_ + record_head_bytes))
    return damaged("a record cannot be read back");
  end_ = end;
  delete_old_segments();
  return {};
}

store::Result<RaftLog> RaftLog::open(const std::string& directory, std::uint64_t segment_bytes) {
  auto files = std::make_shared<Files>(directory, segment_bytes);
  return store::map_value(files->open(), [&] { return RaftLog(std::move(files)); });
}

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
