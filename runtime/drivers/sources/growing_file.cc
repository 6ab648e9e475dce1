#include "runtime/drivers/sources/growing_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace m31::runtime {
namespace {

constexpr std::size_t growth_step_bytes = std::size_t{256} << 10, compared_bytes = 1024;
constexpr std::size_t open_line_bytes_max = std::size_t{1} << 20;

}  // namespace

// It leaves errno at 0 unless it fails.
std::string GrowingFile::bytes_at(std::uint64_t offset, std::size_t size_bytes) const {
  std::string bytes(size_bytes, '\0');
  errno = 0;
  bytes.resize(std::max<ssize_t>(::pread(file_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset)), 0));
  return bytes;
}

std::string GrowingFile::head() const { return bytes_at(0, compared_bytes); }

std::uint64_t GrowingFile::measure() {
  struct stat status {};
  return size_ = ::fstat(file_.get(), &status) == 0 ? static_cast<std::uint64_t>(status.st_size) : offset_;
}

void GrowingFile::skip_all_but(std::uint64_t lines) {
  for (std::uint64_t end = measure(); end > 0 && offset_ == 0;) {
    const std::uint64_t begin = end - std::min<std::uint64_t>(end, growth_step_bytes);
    const std::string block = bytes_at(begin, end - begin);
    for (std::size_t i = block.size(); i > 0 && offset_ == 0; --i)
      if (block[i - 1] == '\n' && lines-- == 0) offset_ = begin + i;
    end = begin;
  }
  const std::size_t before = std::min<std::uint64_t>(offset_, compared_bytes);
  last_bytes_ = bytes_at(offset_ - before, before);
}

int GrowingFile::read(std::string& lines) {
  const std::size_t wanted = is_at_end() ? 0 : std::min<std::uint64_t>(size_ - offset_, growth_step_bytes);
  const std::string bytes = bytes_at(offset_ - last_bytes_.size(), last_bytes_.size() + wanted);
  if (errno != 0) return errno;
  if (!bytes.starts_with(last_bytes_)) {
    end_line(lines);
    offset_ = 0;
    last_bytes_.clear();
    return 0;
  }
  const std::string_view fresh = std::string_view(bytes).substr(last_bytes_.size());
  offset_ += fresh.size();
  if (fresh.size() < wanted) size_ = offset_;
  add(fresh, lines);
  last_bytes_ = bytes.substr(bytes.size() - std::min(bytes.size(), compared_bytes));
  return 0;
}

void GrowingFile::add(std::string_view bytes, std::string& lines) {
  // A writer that does not append leaves a hole of NUL bytes after a truncation.
  if (!is_in_line_) bytes.remove_prefix(std::min(bytes.find_first_not_of('\0'), bytes.size()));
  if (bytes.empty()) return;
  is_in_line_ = !bytes.ends_with('\n');
  const std::size_t whole = open_line_.size() > open_line_bytes_max ? bytes.size() : bytes.rfind('\n') + 1;
  if (whole > 0) lines.append(std::exchange(open_line_, {})).append(bytes.substr(0, whole));
  open_line_ += bytes.substr(whole);
}

void GrowingFile::end_line(std::string& lines) {
  if (std::exchange(is_in_line_, false)) lines.append(std::exchange(open_line_, {})).push_back('\n');
}

}  // namespace m31::runtime
