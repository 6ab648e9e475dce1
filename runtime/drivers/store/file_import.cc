#include "runtime/drivers/store/file_import.h"

#include "runtime/base/concurrency/event_count.h"
#include "runtime/drivers/store/fs_call.h"

namespace m31::runtime {
namespace {

// A step is bounded by time, because a shared store may take bytes a thousand times more slowly than a local one.
constexpr std::uint64_t import_step_ns = 20'000'000;
constexpr std::size_t buffer_bytes = std::size_t{256} << 10;

}  // namespace

FileImport::FileImport(store::FileStore& files, std::vector<std::string> from, std::vector<std::string> to, Open open, Begin begin, std::vector<store::Label> labels)
    : files_(files), from_(std::move(from)), to_(std::move(to)), open_(std::move(open)), begin_(std::move(begin)), writer_(files, std::move(labels)), buffer_(buffer_bytes) {}

Failure FileImport::failed(const store::Error& error) const {
  Failure failure = failure_of(error);
  if (const std::size_t count = earlier_count_ + rows_.size()) failure.message += " (" + std::to_string(count) + " files were processed before this error; those that were stored are kept)";
  return failure;
}

std::expected<std::optional<std::size_t>, Failure> FileImport::read(std::span<char> to) {
  auto got = input_->read(to);
  if (got) read_bytes_ += got->value_or(0);
  // The files before one that cannot be read are kept.
  if (auto done = got ? store::Result<void>() : writer_.flush(); !done) return std::unexpected(failed(done.error()));
  return got;
}

std::expected<void, Failure> FileImport::open_input() {
  auto opened = open_(next_ - 1);
  if (!opened) return std::unexpected(opened.error());
  input_ = std::move(*opened);
  return {};
}

std::expected<void, Failure> FileImport::open_next() {
  const std::string& to = to_[next_++];
  if (auto opened = open_input(); !opened) return opened;
  auto before = files_.find(to);
  if (!before) return std::unexpected(failed(before.error()));
  before_ = std::move(*before);
  compares_ = before_ && before_->size_bytes == input_->size_bytes;
  if (compares_) {
    hash_.begin();
    return {};
  }
  begin_(writer_, next_ - 1);
  return {};
}

void FileImport::close_file(Change change) {
  input_.reset();
  ++ended_count_;
  closed_bytes_ += std::exchange(read_bytes_, 0);
  rows_.back().change = change;
}

std::expected<void, Failure> FileImport::compare_some() {
  const auto result = read(buffer_);
  if (!result) return std::unexpected(result.error());
  const std::optional<std::size_t> got = *result;
  if (!got) return {};
  if (*got > 0) {
    hash_.add({buffer_.data(), *got});
    // A stored file that is damaged or lost is replaced.
    if (files_.is_intact(*before_, read_bytes_ - *got, {buffer_.data(), *got})) return {};
  } else if (read_bytes_ == before_->size_bytes && hash_.end() == before_->hash) {
    if (!is_for_other_) writer_.label(to_[next_ - 1]);
    rows_.push_back({to_[next_ - 1], read_bytes_});
    close_file(Change::unchanged);
    return {};
  }
  compares_ = false;
  read_bytes_ = 0;
  if (auto opened = open_input(); !opened) return opened;
  begin_(writer_, next_ - 1);
  return {};
}

std::expected<void, Failure> FileImport::copy_some() {
  const auto result = read(writer_.room());
  if (!result) return std::unexpected(result.error());
  const std::optional<std::size_t> got = *result;
  if (!got) return {};
  if (*got > 0) {
    if (rows_.size() < next_) rows_.push_back({to_[next_ - 1], 0});
    rows_.back().size_bytes += *got;
    if (auto done = writer_.commit(*got); !done) return std::unexpected(failed(done.error()));
    return {};
  }
  if (rows_.size() < next_) rows_.push_back({to_[next_ - 1], 0});
  if (auto done = writer_.end(); !done) return std::unexpected(failed(done.error()));
  close_file(before_ ? Change::replaced : Change::stored);
  return {};
}

std::expected<bool, Failure> FileImport::step() {
  for (const std::uint64_t until_ns = monotonic_ns() + import_step_ns; monotonic_ns() < until_ns;) {
    if (!input_) {
      if (next_ == from_.size()) {
        if (auto done = writer_.flush(); !done) return std::unexpected(failed(done.error()));
        return true;
      }
      if (auto opened = open_next(); !opened) {
        // What was ended before is kept.
        if (auto done = writer_.flush(); !done) return std::unexpected(failed(done.error()));
        return std::unexpected(opened.error());
      }
    }
    if (auto done = compares_ ? compare_some() : copy_some(); !done) return std::unexpected(done.error());
  }
  return false;
}

auto FileImport::hand_over() -> std::expected<std::vector<Row>, Failure> {
  const auto proofs = writer_.leave_to_other();
  if (!proofs) return std::unexpected(failure_of(proofs.error()));
  rows_.resize(ended_count_);
  for (auto proof = proofs->begin(); Row& row : rows_)
    if (row.change != Change::unchanged) row.proof = *proof++;
  return std::move(rows_);
}

}  // namespace m31::runtime
