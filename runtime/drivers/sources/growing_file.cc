#include "runtime/drivers/sources/growing_file.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <utility>

namespace m31::runtime {
namespace {

constexpr std::size_t search_step_bytes = std::size_t{256} << 10, compared_bytes = 1024;
constexpr std::size_t open_line_bytes_max = std::size_t{1} << 20;
constexpr std::string_view utf8_mark = "\xEF\xBB\xBF";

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
  return size_ = ::fstat(file_.get(), &status) == 0 ? static_cast<std::uint64_t>(status.st_size) : at_.offset;
}

void GrowingFile::skip_all_but(std::uint64_t lines) {
  for (std::uint64_t end = measure(); end > 0 && at_.offset == 0;) {
    const std::uint64_t begin = end - std::min<std::uint64_t>(end, search_step_bytes);
    const std::string block = bytes_at(begin, end - begin);
    for (std::size_t i = block.size(); i > 0 && at_.offset == 0; --i)
      if (block[i - 1] == '\n' && lines-- == 0) at_.offset = begin + i;
    end = begin;
  }
  const std::size_t before = std::min<std::uint64_t>(at_.offset, compared_bytes);
  at_.last_bytes = bytes_at(at_.offset - before, before);
}

bool GrowingFile::resume(const Position& position) {
  const std::size_t before = position.last_bytes.size();
  if (before > position.offset || bytes_at(position.offset - before, before) != position.last_bytes) return false;
  const std::uint64_t inode = at_.inode;
  at_ = position;
  at_.inode = inode;
  return true;
}

int GrowingFile::read(std::string& lines, std::size_t step_bytes) {
  const std::size_t wanted = is_at_end() ? 0 : std::min<std::uint64_t>(size_ - at_.offset, step_bytes);
  const std::string bytes = bytes_at(at_.offset - at_.last_bytes.size(), at_.last_bytes.size() + wanted);
  if (errno != 0) return errno;
  if (!bytes.starts_with(at_.last_bytes)) {
    end_line(lines);
    at_.offset = 0;
    at_.last_bytes.clear();
    return 0;
  }
  const std::string_view fresh = std::string_view(bytes).substr(at_.last_bytes.size());
  const bool has_mark = at_.offset == 0 && fresh.starts_with(utf8_mark);
  at_.offset += fresh.size();
  if (fresh.size() < wanted) size_ = at_.offset;
  add(fresh.substr(has_mark ? utf8_mark.size() : 0), lines);
  at_.last_bytes = bytes.substr(bytes.size() - std::min(bytes.size(), compared_bytes));
  return 0;
}

void GrowingFile::add(std::string_view bytes, std::string& lines) {
  // A writer that does not append leaves a hole of NUL bytes after a truncation.
  if (!at_.is_in_line) bytes.remove_prefix(std::min(bytes.find_first_not_of('\0'), bytes.size()));
  if (bytes.empty()) return;
  at_.is_in_line = !bytes.ends_with('\n');
  const std::size_t whole = at_.open_line.size() > open_line_bytes_max ? bytes.size() : bytes.rfind('\n') + 1;
  if (whole > 0) lines.append(std::exchange(at_.open_line, {})).append(bytes.substr(0, whole));
  at_.open_line += bytes.substr(whole);
}

void GrowingFile::end_line(std::string& lines) {
  if (std::exchange(at_.is_in_line, false)) lines.append(std::exchange(at_.open_line, {})).push_back('\n');
}

}  // namespace m31::runtime
