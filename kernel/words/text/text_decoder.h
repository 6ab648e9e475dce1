// TextDecoder: the bytes of files as text. Compressed data is unpacked, UTF-16 or a named encoding becomes UTF-8, and
// a byte order mark is removed. If a text has no LF, its CRs end its lines. Plain text is not copied. Binary input is a
// fault.
//
//   begin    add .. next until it gives nothing, again and again    end .. next likewise    begin ..
//
// Owned by one reader.
#pragma once

#include <cstdint>
#include <expected>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/data/text.h"
#include "kernel/words/text/transcoder.h"
#include "kernel/words/text/unpacker.h"

namespace m31::words {

class TextDecoder {
 public:
  // Whole: of the text as one value, in which line ends and a byte order mark in UTF-8 are as they were.
  enum class For : std::uint8_t { lines, whole };
  // A byte order mark takes precedence over the encoding.
  explicit TextDecoder(For use = For::lines, std::string encoding = {}) : for_(use), encoding_(std::move(encoding)) {}

  void begin();                                         // another text; the first has begun
  void assume_plain() { has_begun_ = has_lf_ = true; }  // It begins in the middle of such a text.
  // Returns whether it holds nothing, and will give all further bytes of the text as they are.
  bool passes_bytes_on() const {
    return has_lf_ && !unpacker_ && !transcoder_ && !has_ended_ && given_ == ready_.size();
  }
  // `has_line_end`: the last byte is one that the source put behind the text.
  void add(data::Text bytes, bool has_line_end = false);
  void end();
  bool has_ended() const { return has_ended_; }
  data::Text next();  // never more than 64 KiB of what was packed
  // Why there is no more; empty: nothing is wrong.
  std::string_view fault() const { return fault_; }

 private:
  void unpack();
  void take(data::Text bytes, bool has_line_end);
  bool find_form(data::Text& bytes, bool has_line_end);
  void take_transcoded(const std::string& text);
  void take_lines(data::Text text, bool has_line_end);
  void give(data::Text text);

  For for_;
  std::string encoding_;
  bool has_begun_ = false;  // its form is known
  bool has_ended_ = false;
  bool has_lf_ = false, ends_at_cr_ = false;  // ends_at_cr_: there were too many lines to wait for an LF
  std::string first_;                         // too little to tell the form
  std::unique_ptr<Unpacker> unpacker_;
  data::Text packed_;
  std::string_view packed_left_;
  std::unique_ptr<Transcoder> transcoder_;
  std::vector<data::Text> waiting_;  // text with CRs, before an LF or the end tells what they are
  std::size_t waiting_bytes_ = 0;
  std::vector<data::Text> ready_;
  std::size_t given_ = 0;  // of ready_
  std::string fault_;
};

// A text whose lines end in CR alone, with LF in their place; any other as it is.
data::Text with_line_ends(data::Text text);

// A file as one text; the bytes themselves where they are plain. The error says why there is none.
bool is_encoded(std::string_view bytes);  // whether whole_text has anything to do
std::expected<data::Text, std::string> whole_text(data::Text bytes, std::size_t text_bytes_max);

}  // namespace m31::words
