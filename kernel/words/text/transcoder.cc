#include "kernel/words/text/transcoder.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>

namespace m31::words {
namespace {

constexpr std::size_t converted_piece_bytes = 16 << 10;

}  // namespace

std::unique_ptr<Transcoder> Transcoder::open(const std::string& encoding) {
  // For iconv, an empty name is the encoding of the locale, and a slash begins options.
  if (encoding.empty() || encoding.contains('/') || encoding.contains('\0')) return nullptr;
  const iconv_t converter = ::iconv_open("UTF-8", encoding.c_str());
  return reinterpret_cast<std::intptr_t>(converter) == -1 ? nullptr : std::make_unique<Transcoder>(converter, encoding);
}

std::string Transcoder::read(std::string_view bytes) {
  incomplete_ += bytes;
  char* from = incomplete_.data();
  std::size_t left = incomplete_.size();
  std::string text;
  int error = E2BIG;
  while (error == E2BIG && left > 0) {
    const std::size_t before = text.size();
    std::size_t room = std::min(converted_piece_bytes, 4 * left + 16);
    text.resize(before + room);
    char* to = text.data() + before;
    error = ::iconv(converter_, &from, &left, &to, &room) == SIZE_MAX ? errno : 0;
    text.resize(text.size() - room);
  }
  incomplete_.erase(0, incomplete_.size() - left);
  line_ += static_cast<std::size_t>(std::ranges::count(text, '\n'));
  if (error == EILSEQ) fail();
  return text;
}

// Some encodings hold a letter back, because an accent may follow it.
std::string Transcoder::end() {
  if (!incomplete_.empty()) fail();
  std::string text(16, '\0');
  char* to = text.data();
  std::size_t room = text.size();
  ::iconv(converter_, nullptr, nullptr, &to, &room);
  text.resize(text.size() - room);
  return text;
}

void Transcoder::fail() {
  fault_ = "line " + std::to_string(line_) + " is not valid " + encoding_ + ": pass the right `encoding:`";
}

}  // namespace m31::words
