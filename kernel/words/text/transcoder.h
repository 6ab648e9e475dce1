// Transcoder: converts text from an encoding that a program has named to UTF-8, with iconv(3).
//
// Owned by one reader.
#pragma once

#include <iconv.h>

#include <cstddef>
#include <memory>
#include <string>
#include <string_view>

namespace m31::words {

class Transcoder {
 public:
  // Returns null if this machine has no such encoding. The C library may have to load a module.
  static std::unique_ptr<Transcoder> open(const std::string& encoding);
  Transcoder(iconv_t converter, std::string encoding) : converter_(converter), encoding_(std::move(encoding)) {}
  Transcoder(const Transcoder&) = delete;
  ~Transcoder() { ::iconv_close(converter_); }

  // Returns the text up to the first invalid bytes. A character that is not complete waits for the next call.
  std::string read(std::string_view bytes);
  // Returns what is left when no more bytes come.
  std::string end();
  const std::string& fault() const { return fault_; }  // It is empty if nothing is wrong.

 private:
  void fail();

  const iconv_t converter_;
  const std::string encoding_;
  std::string incomplete_, fault_;
  std::size_t line_ = 1;
};

}  // namespace m31::words
