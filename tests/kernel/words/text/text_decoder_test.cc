#include "kernel/words/text/text_decoder.h"

#include <zlib.h>
#include <catch2/catch.hpp>

#include <random>

#include "tests/kernel/words/naive.h"

namespace words = m31::words;
using m31::data::Text;
using words::TextDecoder;

namespace {

std::string packed(std::string_view text) {
  z_stream stream{};
  REQUIRE(deflateInit2(&stream, Z_DEFAULT_COMPRESSION, Z_DEFLATED, 16 + MAX_WBITS, 8, Z_DEFAULT_STRATEGY) == Z_OK);
  std::string data(deflateBound(&stream, text.size()) + 32, '\0');
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(text.data()));
  stream.avail_in = static_cast<uInt>(text.size());
  stream.next_out = reinterpret_cast<Bytef*>(data.data());
  stream.avail_out = static_cast<uInt>(data.size());
  REQUIRE(deflate(&stream, Z_FINISH) == Z_STREAM_END);
  data.resize(stream.total_out);
  deflateEnd(&stream);
  return data;
}

std::string in_utf16(std::u16string_view text, bool big) {
  std::string bytes;
  for (const char16_t unit : text) {
    const char high = static_cast<char>(unit >> 8), low = static_cast<char>(unit & 255);
    (bytes += big ? high : low) += big ? low : high;
  }
  return bytes;
}

struct Said {
  std::string text, fault;
  bool operator==(const Said&) const = default;
};

void gather(TextDecoder& decoder, std::string& text) {
  for (Text part = decoder.next(); !part.view().empty(); part = decoder.next()) text += part.view();
}

// In pieces of `size` bytes.
Said decoded(std::string_view bytes, std::size_t size, TextDecoder::For use = TextDecoder::For::lines) {
  TextDecoder decoder(use);
  Said said;
  for (; !bytes.empty() && decoder.fault().empty(); bytes.remove_prefix(std::min(size, bytes.size()))) {
    decoder.add(Text(bytes.substr(0, size)));
    gather(decoder, said.text);
  }
  if (decoder.fault().empty()) decoder.end();
  gather(decoder, said.text);
  said.fault = decoder.fault();
  return said;
}

void check(const std::string& bytes, const std::string& text, TextDecoder::For use = TextDecoder::For::lines) {
  for (const std::size_t size :
       {std::size_t{1}, std::size_t{2}, std::size_t{3}, std::size_t{7}, std::size_t{1} << 20}) {
    INFO("pieces of " << size);
    CHECK(decoded(bytes, size, use) == Said{text, ""});
  }
}

}  // namespace

TEST_CASE("plain text is given as it lies there") {
  const Text text(std::string_view("one\r\ntwo\n"));
  TextDecoder decoder;
  decoder.add(text);
  CHECK(decoder.next().view().data() == text.view().data());
  CHECK(decoder.next().view().empty());
  for (const char* each :
       {"", "\x1f", "\xef\xbb", "\xff", "\xfe\x41", "\x1f\x8b", "a\xff\xfe", "no end", "\r\n", "10%\r20%\r\ndone\r"})
    check(each, each);
}

TEST_CASE("UTF-16 is read by its byte order mark") {
  const std::u16string_view text = u"\ufeffZo\u00eb \u20ac\U0001f600\n\u0a0a";
  const std::string utf8 = "Zo\xc3\xab \xe2\x82\xac\xf0\x9f\x98\x80\n\xe0\xa8\x8a";
  for (const bool big : {false, true}) check(in_utf16(text, big), utf8);
  check(in_utf16(text, false), utf8, TextDecoder::For::whole);
  const char16_t half[] = {0xfeff, '\n', 0xd83d, 'a'};
  CHECK(decoded(in_utf16({half, std::size(half)}, true), 3).fault.starts_with("line 2 is not valid UTF-16BE"));
  CHECK(decoded(std::string("\xff\xfe") + 'a', 3).fault.starts_with("line 1 is not valid UTF-16LE"));
  check("\xff\xfe", "");
}

TEST_CASE("a byte order mark in UTF-8 is no part of the first line, and stays in a text as a whole") {
  check("\xef\xbb\xbfname\n", "name\n");
  check("\xef\xbb\xbf", "");
  check("\xef\xbb\xbfname\n", "\xef\xbb\xbfname\n", TextDecoder::For::whole);
}

TEST_CASE("a CR alone ends a line where there is no LF") {
  check("milk\rbread\r\rtea", "milk\nbread\n\ntea");
  check("milk\rbread", "milk\rbread", TextDecoder::For::whole);
  check(in_utf16(u"\ufeffa\rb", false), "a\nb");
  CHECK(words::with_line_ends(Text(std::string_view("a\rb"))).view() == "a\nb");
  CHECK(words::with_line_ends(Text(std::string_view("a\rb\n"))).view() == "a\rb\n");
}

TEST_CASE("gzip data is unpacked, all members, with what is in them") {
  check(packed("some text\n"), "some text\n");
  check(packed("") + packed("a\n") + packed("") + packed("b"), "a\nb");
  check(packed("a\n") + std::string(5, '\0'), "a\n");
  check(packed("a\n") + "\n", "a\n");
  check(packed("a\rb"), "a\nb");
  check(packed(in_utf16(u"\ufeffab", true)), "ab");
  check(packed("\xef\xbb\xbf"
               "ab"),
        "ab");
  std::string long_text;
  std::mt19937_64 random(1);
  while (long_text.size() < 300'000) long_text += naive::random_text(random, 100);
  long_text.insert(0, "begin\n");
  const std::string data = packed(long_text);
  for (const std::size_t size : {std::size_t{1000}, data.size()}) CHECK(decoded(data, size) == Said{long_text, ""});
}

TEST_CASE("gzip data that is cut off or damaged is told") {
  std::string data = packed(std::string(1000, 'a') + "\nb\n");
  for (const std::size_t size : {std::size_t{1}, std::size_t{1} << 20}) {
    CHECK(decoded(std::string_view(data).substr(0, data.size() - 1), size).fault == "its gzip data is cut off");
    CHECK(decoded(std::string_view(data).substr(0, 5), size).fault == "its gzip data is cut off");
  }
  data[data.size() - 6] ^= 1;  // of the checksum
  CHECK(decoded(data, 1 << 20).fault == "its gzip data is damaged");
  CHECK(words::whole_text(Text(std::string_view(data)), 1 << 20).error() == "its gzip data is damaged");
}

TEST_CASE("a text as a whole is bounded") {
  const std::string data = packed(std::string(3 << 20, 'a'));
  CHECK(words::whole_text(Text(std::string_view(data)), 3 << 20)->view().size() == 3 << 20);
  CHECK(words::whole_text(Text(std::string_view(data)), 2 << 20).error().starts_with("it is larger than 2 MiB"));
}
