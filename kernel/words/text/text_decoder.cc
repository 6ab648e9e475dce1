#include "kernel/words/text/text_decoder.h"

#include <algorithm>
#include <array>
#include <utility>

namespace m31::words {
namespace {

constexpr std::string_view utf8_mark = "\xef\xbb\xbf", utf16_little = "\xff\xfe", utf16_big = "\xfe\xff";
constexpr std::array marks = {gzip_mark, utf8_mark, utf16_little, utf16_big};
constexpr std::size_t waiting_bytes_max = std::size_t{64} << 20;

// What people take for texts and tables, by how it begins.
struct NoText {
  std::string_view mark, name;
};
constexpr NoText no_texts[] = {
    {"PK\x03\x04", "a zip archive, as .xlsx, .ods and .docx are (a workbook is read by `host.readBytes(path) | xlsx`)"},
    {"\xd0\xcf\x11\xe0", "an Office document of the old kind"},
    {"%PDF-", "a PDF document"},
    {"\xfd\x37zXZ", "packed by xz"},
    {"\x28\xb5\x2f\xfd", "packed by zstd"},
    {"BZh91AY&SY", "packed by bzip2"},
    {"PAR1\x15", "a Parquet file (`duck.query` reads it)"},
    {"SQLite format 3", "an SQLite database (`host.sql` reads it)"},
};

data::Text part_of(const data::Text& text, std::size_t from, std::size_t size = std::string_view::npos) {
  const std::string_view part = text.view().substr(from, size);
  if (part.empty()) return {};
  text.buffer()->retain();
  return {text.buffer(), part};
}

data::Text with_lf_for_cr(std::string_view text) {
  data::Buffer* const buffer = data::Buffer::make(text.size());
  std::replace_copy(text.begin(), text.end(), buffer->bytes, '\r', '\n');
  return {buffer, {buffer->bytes, text.size()}};
}

}  // namespace

void TextDecoder::begin() { *this = TextDecoder(for_); }

void TextDecoder::add(data::Text bytes, bool has_line_end) {
  if (!gunzip_) return take(std::move(bytes), has_line_end);
  packed_ = std::move(bytes);
  packed_left_ = packed_.view();
}

void TextDecoder::end() {
  has_ended_ = true;
  if (!has_begun_) take({}, false);
  if (gunzip_ && !gunzip_->may_end()) {
    fault_ = "its gzip data is cut off";
    return;
  }
  if (utf16_) take_lines(data::Text(utf16_->end()), false);
  for (const data::Text& text : std::exchange(waiting_, {}))
    if (!text.view().empty()) give(with_lf_for_cr(text.view()));
}

data::Text TextDecoder::next() {
  if (given_ == ready_.size()) {
    ready_.clear();
    given_ = 0;
  }
  while (ready_.empty() && gunzip_ && fault_.empty() && (!packed_left_.empty() || gunzip_->has_more())) {
    std::optional<data::Text> text = gunzip_->read(packed_left_);
    if (text)
      take(std::move(*text), false);
    else
      fault_ = "its gzip data is damaged";
  }
  return ready_.empty() ? data::Text() : std::move(ready_[given_++]);
}

void TextDecoder::take(data::Text bytes, bool has_line_end) {
  if (!has_begun_ && !find_form(bytes)) return;
  if (utf16_) {
    take_lines(data::Text(utf16_->read(bytes.view())), false);
  } else {
    take_lines(std::move(bytes), has_line_end);
  }
}

// Looks at how a text begins, and takes its mark away. False: more is needed, or it was gzip data, which is to be
// unpacked.
bool TextDecoder::find_form(data::Text& bytes) {
  if (!first_.empty()) bytes = data::Text(first_ + std::string(bytes.view()));
  first_.clear();
  const std::string_view text = bytes.view();
  const bool may_be_longer = !has_ended_ && std::ranges::any_of(marks, [&](std::string_view mark) {
    return text.size() < mark.size() && mark.starts_with(text);
  });
  if (may_be_longer) {
    first_ = text;
    return false;
  }
  if (!gunzip_ && text.starts_with(gzip_mark)) {
    gunzip_ = std::make_unique<Gunzip>();
    add(std::move(bytes));
    return false;
  }
  has_begun_ = true;
  for (const NoText& each : no_texts)
    if (text.starts_with(each.mark)) warning_ = each.name;
  if (text.starts_with(utf16_little) || text.starts_with(utf16_big)) {
    utf16_.emplace(text.starts_with(utf16_big) ? std::endian::big : std::endian::little);
    bytes = part_of(bytes, utf16_big.size());
  } else if (for_ == For::lines && text.starts_with(utf8_mark)) {
    bytes = part_of(bytes, utf8_mark.size());
  }
  return true;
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
  return bytes.starts_with(gzip_mark) || bytes.starts_with(utf16_little) || bytes.starts_with(utf16_big);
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
    return std::unexpected("it has more than " + std::to_string(text_bytes_max >> 20) +
                           " MiB when it is unpacked; files(..) streams it");
  if (!decoder.fault().empty()) return std::unexpected(std::string(decoder.fault()));
  return joined.empty() ? std::move(text) : data::Text(joined);
}

}  // namespace m31::words
