#include "kernel/words/text/text_decoder.h"

#include <algorithm>
#include <array>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/words/text/binary_formats.h"

namespace m31::words {
namespace {

constexpr std::string_view utf8_mark = "\xef\xbb\xbf", utf16_little = "\xff\xfe", utf16_big = "\xfe\xff";
constexpr std::array marks = {utf8_mark, utf16_little, utf16_big};
constexpr std::size_t waiting_bytes_max = std::size_t{64} << 20, unpacked_bytes = std::size_t{64} << 10;

data::Text part_of(const data::Text& text, std::size_t from, std::size_t size = std::string_view::npos) {
  return from == text.view().size() || size == 0 ? data::Text() : text.slice(from, size);
}

data::Text with_lf_for_cr(std::string_view text) {
  data::Buffer* const buffer = data::Buffer::make(text.size());
  std::replace_copy(text.begin(), text.end(), buffer->bytes, '\r', '\n');
  return {buffer, {buffer->bytes, text.size()}};
}

}  // namespace

void TextDecoder::begin() { *this = TextDecoder(for_, encoding_); }

void TextDecoder::add(data::Text bytes, bool has_line_end) {
  if (!unpacker_) return take(std::move(bytes), has_line_end);
  packed_ = std::move(bytes);
  packed_left_ = packed_.view().substr(0, packed_.view().size() - has_line_end);
}

void TextDecoder::end() {
  has_ended_ = true;
  if (!has_begun_) take({}, false);
  if (unpacker_) {
    unpacker_->end();
    if (!unpacker_->fault().empty()) fault_ = "its " + unpacker_->fault();
  }
  if (!fault_.empty()) return;
  if (transcoder_) take_transcoded(transcoder_->end());
  for (const data::Text& text : std::exchange(waiting_, {}))
    if (!text.view().empty()) give(with_lf_for_cr(text.view()));
}

data::Text TextDecoder::next() {
  if (given_ == ready_.size()) {
    ready_.clear();
    given_ = 0;
  }
  while (ready_.empty() && unpacker_ && fault_.empty() && (!packed_left_.empty() || unpacker_->has_more())) unpack();
  return ready_.empty() ? data::Text() : std::move(ready_[given_++]);
}

void TextDecoder::unpack() {
  data::Buffer* const buffer = data::Buffer::make(unpacked_bytes);
  data::Text whole(buffer, {buffer->bytes, unpacked_bytes});
  const std::size_t made = unpacker_->read(packed_left_, {buffer->bytes, unpacked_bytes});
  if (unpacker_->fault().empty())
    take(part_of(whole, 0, made), false);
  else
    fault_ = "its " + unpacker_->fault();
}

void TextDecoder::take(data::Text bytes, bool has_line_end) {
  if (!has_begun_ && !find_form(bytes, has_line_end)) return;
  if (transcoder_) {
    take_transcoded(transcoder_->read(bytes.view().substr(0, bytes.view().size() - has_line_end)));
  } else {
    take_lines(std::move(bytes), has_line_end);
  }
}

void TextDecoder::take_transcoded(const std::string& text) {
  take_lines(data::Text(text), false);
  fault_ = transcoder_->fault();
}

// Looks at how a text begins, and takes its mark away. False: more is needed, it has to be unpacked first, or it is
// not text.
bool TextDecoder::find_form(data::Text& bytes, bool has_line_end) {
  if (!first_.empty()) bytes = data::Text(first_ + std::string(bytes.view()));
  first_.clear();
  const std::string_view text = bytes.view();
  const auto may_become = [&](std::string_view mark) { return text.size() < mark.size() && mark.starts_with(text); };
  if (!has_ended_ && (may_become_compression(text) || std::ranges::any_of(marks, may_become))) {
    first_ = text;
    return false;
  }
  if (const Compression* const format = compression_of(text)) {
    if (unpacker_) {
      fault_ = "it is compressed twice; unpack it once with `" + std::string(format->name) + " -d`";
      return false;
    }
    unpacker_ = std::make_unique<Unpacker>(*format);
    add(std::move(bytes), has_line_end);
    return false;
  }
  has_begun_ = true;
  const bool is_wide = lower(encoding_).starts_with("utf-32") || lower(encoding_).starts_with("utf-16");
  if (const std::string_view format = is_wide ? "" : binary_format_of(text); !format.empty()) {
    fault_ = "it is not text, but " + std::string(format);
    return false;
  }
  const auto has_mark = [&](std::string_view mark) { return text.starts_with(mark); };
  std::string encoding = encoding_;
  if (!lower(encoding_).starts_with("utf-32") && std::ranges::any_of(marks, has_mark)) {
    encoding = has_mark(utf8_mark) ? "" : has_mark(utf16_big) ? "UTF-16BE" : "UTF-16LE";
    if (!encoding.empty() || for_ == For::lines) bytes = part_of(bytes, std::ranges::find_if(marks, has_mark)->size());
  }
  if (encoding.empty()) return true;
  transcoder_ = Transcoder::open(encoding);
  if (!transcoder_) fault_ = "this machine cannot convert the encoding " + encoding;
  return transcoder_ != nullptr;
}

void TextDecoder::take_lines(data::Text text, bool has_line_end) {
  if (for_ == For::whole || has_lf_) return give(std::move(text));
  if (ends_at_cr_) return give(with_lf_for_cr(text.view()));
  const std::string_view own = text.view().substr(0, text.view().size() - has_line_end);
  has_lf_ = own.contains('\n');
  if (!has_lf_ && (!waiting_.empty() || own.contains('\r'))) {
    waiting_bytes_ += own.size();
    waiting_.push_back(part_of(text, 0, own.size()));
    ends_at_cr_ = waiting_bytes_ > waiting_bytes_max;
    if (!ends_at_cr_) return;
  }
  for (data::Text& each : std::exchange(waiting_, {}))
    give(ends_at_cr_ ? with_lf_for_cr(each.view()) : std::move(each));
  if (!ends_at_cr_) give(std::move(text));
}

void TextDecoder::give(data::Text text) {
  if (!text.view().empty()) ready_.push_back(std::move(text));
}

data::Text with_line_ends(data::Text text) {
  const bool ends_at_cr = !text.view().contains('\n') && text.view().contains('\r');
  return ends_at_cr ? with_lf_for_cr(text.view()) : std::move(text);
}

bool is_encoded(std::string_view bytes) {
  return compression_of(bytes) || bytes.starts_with(utf16_little) || bytes.starts_with(utf16_big);
}

std::expected<data::Text, std::string> whole_text(data::Text bytes, std::size_t text_bytes_max) {
  TextDecoder decoder(TextDecoder::For::whole);
  data::Text text;
  std::string joined;
  const auto gather = [&] {
    for (data::Text part = decoder.next(); !part.view().empty(); part = decoder.next()) {
      if (text.view().empty() && joined.empty()) {
        text = std::move(part);
        continue;
      }
      if (joined.empty()) joined = std::exchange(text, {}).view();
      if (joined.size() + part.view().size() > text_bytes_max) return false;
      joined += part.view();
    }
    return true;
  };
  decoder.add(std::move(bytes));
  bool fits = gather();
  if (fits && decoder.fault().empty()) {
    decoder.end();
    fits = gather();
  }
  if (!fits)
    return std::unexpected("it is larger than " + std::to_string(text_bytes_max >> 20) +
                           " MiB when it is unpacked; files(..) streams it");
  if (!decoder.fault().empty()) return std::unexpected(std::string(decoder.fault()));
  return joined.empty() ? std::move(text) : data::Text(joined);
}

}  // namespace m31::words
