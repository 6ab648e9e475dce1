#include "shell/held_rows.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace m31::shell {
namespace {

constexpr std::size_t spool_memory_bytes = std::size_t{1} << 20, first_cells_max = 20'000;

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

void HeldRows::add(const types::Type* list, const data::Datum& part) {
  type_ = list;
  if (!state_ || part.items.empty()) return;
  if (is_json_ || is_spooling_) {
    state_ = spool(part);
    return;
  }
  for (const data::Datum& row : part.items) {
    first_rows_.items.push_back(row);
    first_cells_ += 1 + data::unboxed({list->args[0], &row}).value->items.size();
  }
  if (first_cells_ > first_cells_max) state_ = spool_first_rows();
}

std::expected<void, std::string> HeldRows::spool_first_rows() {
  head_.columns.add_all({type_, &first_rows_});
  first_width_ = head_.columns.names().size();
  is_spooling_ = true;
  return spool(std::exchange(first_rows_, {}));
}

std::expected<void, std::string> HeldRows::spool(const data::Datum& part) {
  const auto text = is_json_ ? data::to_json(type_, part) : data::to_table(type_, part, data::Table::csv, head_);
  if (!text) return std::unexpected(text.error());
  if (head_.columns.is_sparse()) return std::unexpected("its rows have almost no keys in common; use --json");
  if (!is_json_) return spool_.add(*text);
  if (const auto added = spool_.add(std::exchange(has_items_, true) ? "," : ""); !added) return added;
  return spool_.add(std::string_view(*text).substr(1, text->size() - 2));
}

// Gives the rows that were written before the last column was known an empty cell for it.
void HeldRows::pad(std::string_view text, Output& to) {
  const std::size_t width = head_.columns.names().size();
  for (const char c : text) {
    is_quoted_ ^= c == '"';
    separators_ += c == ',' && !is_quoted_;
    if (c == '\n' && !is_quoted_)
      for (std::size_t cells = std::exchange(separators_, 0) + 1; cells < width; ++cells) to.put(',');
    to.put(c);
  }
}

std::expected<void, std::string> HeldRows::write(Output& to) {
  if (state_ && !is_json_ && !is_spooling_) state_ = spool_first_rows();
  if (!state_) return state_;
  head_.is_written = false;
  to.write(is_json_ ? "[" : data::to_table(type_, data::Datum::of_items({}), data::Table::csv, head_).value_or(""));
  const bool has_grown = head_.columns.begins_with_names() && head_.columns.names().size() > first_width_;
  while (to.error() == 0) {
    const auto part = spool_.next();
    if (!part) return std::unexpected(part.error());
    if (part->empty()) break;
    if (has_grown)
      pad(*part, to);
    else
      to.write(*part);
  }
  if (is_json_) to.write("]\n");
  return {};
}

}  // namespace m31::shell
