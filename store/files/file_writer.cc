#include "store/files/file_writer.h"

#include <sys/random.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "kernel/base/ensure.h"

namespace m31::store {
namespace {

constexpr std::size_t transaction_bytes = std::size_t{8} << 20;
constexpr std::size_t transaction_files = 1000;

UploadId random_upload() {
  UploadId upload;
  ENSURE(getrandom(upload.data(), upload.size(), 0) == static_cast<ssize_t>(upload.size()));
  return upload;
}

struct WrittenUpload {
  std::uint64_t size_bytes;
  std::array<char, 16> hash;
  UploadId upload;
};
static_assert(std::has_unique_object_representations_v<WrittenUpload>);

}  // namespace

FileWriter::FileWriter(FileStore& files, std::vector<Label> labels)
    : files_(files), labels_(std::move(labels)), lock_(files.spare_uploads()), sink_(files.make_block_sink(labels_)) {}

void FileWriter::begin(std::string path, Provenance provenance, std::string lineage) {
  ENSURE(path.size() <= path_bytes_max, path.size());
  hash_.begin();
  file_ = FileRecord{};
  file_.upload = random_upload();
  part_ = file_part(path);
  file_.labels.emplace_back(path_label, std::move(path));
  file_.provenance = std::move(provenance);
  file_.set_lineage(std::move(lineage));
  next_chunk_ = 0;
  is_noted_ = is_in_blocks_ = false;
  filled_ = 0;
}

std::span<char> FileWriter::room() {
  if (filling_.empty()) {
    if (!spare_.empty()) {
      filling_ = std::move(spare_.back());
      spare_.pop_back();
    }
    filling_.resize(chunk_head_bytes + chunk_bytes_max);
    filled_ = 0;
  }
  return {filling_.data() + chunk_head_bytes + filled_, chunk_bytes_max - filled_};
}

Result<void> FileWriter::pass_chunk_on() {
  if (auto added = sink_->add(file_, {filling_.data(), chunk_head_bytes + std::exchange(filled_, 0)}); !added) return added;
  return sink_->is_due() ? flush() : Result<void>();
}

Result<void> FileWriter::close_chunk() {
  if (filled_ == 0) return {};
  const std::string_view bytes(filling_.data() + chunk_head_bytes, filled_);
  const std::uint64_t sum = chunk_sum(bytes);
  std::memcpy(filling_.data(), &sum, sizeof sum);
  if (sink_ && !is_in_blocks_ && next_chunk_ == 0) {
    const Result<bool> wants = filled_ == chunk_bytes_max ? true : sink_->wants(file_);
    if (!wants) return std::unexpected(wants.error());
    is_in_blocks_ = *wants;
  }
  if (is_in_blocks_) return pass_chunk_on();
  filling_.resize(chunk_head_bytes + filled_);
  chunk_bytes_ += filling_.size();
  chunks_.push_back({chunk_key(part_, file_.upload, next_chunk_++), std::move(filling_)});
  filling_.clear();
  filled_ = 0;
  return chunk_bytes_ >= transaction_bytes ? flush() : Result<void>();
}

Result<void> FileWriter::commit(std::size_t size_bytes) {
  ENSURE(size_bytes <= chunk_bytes_max - filled_, size_bytes);
  hash_.add({filling_.data() + chunk_head_bytes + filled_, size_bytes});
  filled_ += size_bytes;
  file_.size_bytes += size_bytes;
  return filled_ == chunk_bytes_max ? close_chunk() : Result<void>();
}

Result<void> FileWriter::add(std::string_view bytes) {
  while (!bytes.empty()) {
    const std::span<char> to = room();
    const std::size_t size = std::min(to.size(), bytes.size());
    std::memcpy(to.data(), bytes.data(), size);
    bytes.remove_prefix(size);
    if (auto done = commit(size); !done) return done;
  }
  return {};
}

Result<void> FileWriter::end() {
  if (auto done = close_chunk(); !done) return done;
  if (auto done = is_in_blocks_ ? sink_->end_file() : Result<void>(); !done) return done;
  file_.hash = hash_.end();
  if (holds_back_ && next_chunk_ > 0 && !is_noted_) to_note_.push_back({file_.upload, part_});
  chunk_bytes_ += file_.lineage().size();
  (holds_back_ ? held_ : ended_).push_back(std::move(file_));
  file_ = FileRecord{};
  return ended_.size() >= transaction_files || chunk_bytes_ >= transaction_bytes ? flush() : Result<void>();
}

Result<std::vector<std::string>> FileWriter::leave_to_other() {
  Result<void> done = sink_ ? sink_->await_ended() : Result<void>();
  if (done) done = flush();
  if (!done) return std::unexpected(done.error());
  std::vector<std::string> proofs;
  for (const FileRecord& file : std::exchange(held_, {})) {
    const WrittenUpload written{file.size_bytes, file.hash, file.upload};
    if (sink_) sink_->keep(file.upload);
    proofs.emplace_back(reinterpret_cast<const char*>(&written), sizeof written);
  }
  return proofs;
}

bool FileWriter::end_as_written(std::string_view proof) {
  WrittenUpload written{};
  if (proof.size() != sizeof written) return false;
  std::memcpy(&written, proof.data(), sizeof written);
  file_.size_bytes = written.size_bytes;
  file_.hash = written.hash;
  file_.upload = written.upload;
  held_.push_back(std::exchange(file_, {}));
  return true;
}

void FileWriter::set_lineage(const std::function<std::string(std::string_view)>& lineage_for) {
  for (FileRecord& file : held_) file.set_lineage(lineage_for(file.path()));
}

void FileWriter::label(const std::string& path) {
  if (!labels_.empty()) to_label_.push_back(path);
}

Result<void> FileWriter::release(std::vector<std::string> removed_paths, std::string required_path) {
  required_path_ = std::move(required_path);
  std::ranges::move(held_, std::back_inserter(ended_));
  held_.clear();
  to_note_.clear();
  to_remove_ = std::move(removed_paths);
  return flush();
}

Result<void> FileWriter::flush() {
  if (chunks_.empty() && ended_.empty() && to_label_.empty() && to_remove_.empty()) return {};
  if (auto placed = sink_ ? sink_->await_ended() : Result<void>(); !placed) return placed;
  // A file that is not ended yet, with chunks among these, is noted.
  const bool notes = next_chunk_ > 0 && !is_noted_ && !file_.labels.empty();
  std::vector<Change> changes;
  // Setting no labels only checks that the file exists.
  if (!required_path_.empty()) changes.emplace_back(SetLabels{{.path = std::exchange(required_path_, {})}});
  changes.emplace_back(PutChunks{chunks_});
  if (notes) changes.emplace_back(BeginUpload{file_.upload, part_});
  changes.insert(changes.end(), to_note_.begin(), to_note_.end());
  if (!to_remove_.empty()) changes.emplace_back(RemoveFiles{to_remove_});
  for (const FileRecord& record : ended_) changes.emplace_back(PutFile{record, labels_});
  for (const std::string& path : to_label_) changes.emplace_back(SetLabels{{.path = path}, labels_});
  if (const auto written = files_.commit(std::move(changes)); !written) return std::unexpected(written.error());
  if (notes) is_noted_ = true;
  for (const FileRecord& record : ended_)
    if (sink_) sink_->keep(record.upload);
  for (Chunk& chunk : chunks_) spare_.push_back(std::move(chunk.bytes));
  spare_.resize(std::min<std::size_t>(spare_.size(), transaction_bytes / chunk_bytes_max));
  chunks_.clear();
  chunk_bytes_ = 0;
  ended_.clear();
  to_label_.clear();
  to_remove_.clear();
  to_note_.clear();
  return {};
}

}  // namespace m31::store
