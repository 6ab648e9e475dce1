#include "shell/held_rows.h"

#include <fcntl.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/formats/saving/row_widener.h"
#include "kernel/formats/saving/saved_part.h"

namespace m31::shell {
namespace {

constexpr std::size_t spool_memory_bytes = std::size_t{1} << 20;

std::string temporary_folder() {
  const char* const named = std::getenv("TMPDIR");
  return named && *named ? named : "/tmp";
}

std::unexpected<std::string> spool_failure() {
  return std::unexpected("cannot buffer its rows in " + temporary_folder() + ": " + std::strerror(errno) +
                         "; set TMPDIR to a directory with more free space");
}

}  // namespace

std::expected<void, std::string> Spool::add(std::string_view text) {
  tail_ += text;
  if (tail_.size() < spool_memory_bytes) return {};
  if (!std::exchange(has_tried_, true)) {
    std::string path = temporary_folder() + "/m31sh-XXXXXX";
    if (const int fd = ::mkostemp(path.data(), O_CLOEXEC); fd >= 0) {
      ::unlink(path.c_str());
      file_.reset(::fdopen(fd, "w+"));
    }
  }
  if (!file_) return {};
  if (std::fwrite(tail_.data(), 1, tail_.size(), file_.get()) != tail_.size() || std::fflush(file_.get()) != 0)
    return spool_failure();
  tail_.clear();
  return {};
}

std::expected<std::string, std::string> Spool::next() {
  if (file_) {
    if (!std::exchange(is_reading_, true) && std::fseek(file_.get(), 0, SEEK_SET) != 0) return spool_failure();
    std::string part(spool_memory_bytes, '\0');
    part.resize(std::fread(part.data(), 1, part.size(), file_.get()));
    if (std::ferror(file_.get()) != 0) return spool_failure();
    if (!part.empty()) return part;
  }
  return std::exchange(tail_, {});
}

void HeldRows::add(std::string_view bytes) {
  const auto part = codec::decode<formats::SavedPart>(bytes);
  if (!part) state_ = std::unexpected("its rows cannot be decoded");
  if (!part || !state_) return;
  is_json_ = part->format == formats::SaveFormat::json_lines;
  has_narrow_rows_ |= has_text_ && part->columns.size() > width_;
  width_ = part->columns.size();
  header_ = part->header;
  for (const formats::SavedPart::Section& section : part->sections) {
    if (section.text.empty() || !state_) continue;
    std::string items;
    if (is_json_) {
      items.append(has_text_ ? "," : "[").append(section.text, 0, section.text.size() - 1);
      std::ranges::replace(items, '\n', ',');
    }
    has_text_ = true;
    state_ = spool_.add(is_json_ ? items : section.text);
  }
}

std::expected<void, std::string> HeldRows::write(Output& to) {
  if (!state_) return state_;
  to.write(header_);
  formats::RowWidener widener(data::Table::csv, width_);
  while (to.error() == 0) {
    auto part = spool_.next();
    if (!part) return std::unexpected(part.error());
    if (part->empty()) break;
    if (has_narrow_rows_) widener.add(std::exchange(*part, {}), *part);
    to.write(*part);
  }
  if (is_json_) to.write("]\n");
  return {};
}

}  // namespace m31::shell
