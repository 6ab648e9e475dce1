#include "kernel/data/json_events.h"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

// The vector code of RapidJSON looks at whole aligned blocks, the last of which may end behind the text.
#if defined(__SSE2__) && !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
#define RAPIDJSON_SSE2 1
#endif
#include <rapidjson/error/en.h>
#include <rapidjson/reader.h>

#include "kernel/data/json_zeros.h"
#include "kernel/data/rounded_numbers.h"

namespace m31::data {
namespace {

constexpr std::string_view beyond_int = "does not fit an Int, which has 64 bits";

// What RapidJSON calls. False stops it.
struct Handler {
  JsonEvents& events;
  bool goes_on = false, is_cut = false;   // the outermost list or object began in the part before; it ends in one behind
  unsigned levels = 0;
  std::string fault;

  bool stop(std::string why) {
    fault = std::move(why);
    return false;
  }
  bool unusual(std::string_view number, std::string_view why) {
    if (events.unusual_number(number)) return true;
    constexpr std::size_t shown_max = 60;
    return stop(std::string(number.substr(0, shown_max)) + (number.size() > shown_max ? ".. " : " ") + std::string(why));
  }
  bool Null() { return events.none(), true; }
  bool Bool(bool value) { return events.boolean(value), true; }
  bool Int(int value) { return events.integer(value), true; }
  bool Uint(unsigned value) { return events.integer(value), true; }
  bool Int64(std::int64_t value) { return events.integer(value), true; }
  bool Uint64(std::uint64_t value) { return unusual(std::to_string(value), beyond_int); }
  bool Double(double value) { return events.real(value), true; }
  bool RawNumber(const char* text, rapidjson::SizeType size, bool) {
    const char* const end = text + size;
    const std::string_view number(text, size);
    if (end[-1] > '9') return unusual(number, "is not a valid JSON number");
    if (number.find_first_of(".eE") == std::string_view::npos) {
      std::int64_t whole = 0;
      const auto [stopped, error] = std::from_chars(text, end, whole);
      if (stopped != end) return stop("a number is malformed");
      return error == std::errc() ? (events.integer(whole), true) : unusual(number, beyond_int);
    }
    double value = 0;
    const auto [stopped, error] = std::from_chars(text, end, value);
    if (stopped != end) return stop("a number is malformed");
    if (error != std::errc()) return unusual(number, "is out of a Float's range");
    is_long_decimal(number) ? events.long_decimal(value, number) : events.real(value);
    return true;
  }
  bool String(const char* text, rapidjson::SizeType size, bool) { return events.text({text, size}), true; }
  bool StartObject() {
    if (++levels > json_levels_max) return stop("the input is nested too deeply");
    if (levels > 1 || !goes_on) events.begin_object();
    return true;
  }
  bool Key(const char* text, rapidjson::SizeType size, bool) { return events.key({text, size}), true; }
  bool EndObject(rapidjson::SizeType) {
    if (--levels > 0 || !is_cut) events.end_object();
    return true;
  }
  bool StartArray() {
    if (++levels > json_levels_max) return stop("the input is nested too deeply");
    if (levels > 1 || !goes_on) events.begin_list();
    return true;
  }
  bool EndArray(rapidjson::SizeType) {
    if (--levels > 0 || !is_cut) events.end_list();
    return true;
  }
};

constexpr unsigned flags = rapidjson::kParseInsituFlag | rapidjson::kParseIterativeFlag | rapidjson::kParseNumbersAsStringsFlag |
                           rapidjson::kParseNanAndInfFlag;

constexpr std::size_t part_bytes = 64 << 10;

// The code unit of the escape `\uD83D` at `p`; -1: it is none.
int code_unit(const char* p, const char* end) {
  if (end - p < 6 || p[0] != '\\' || p[1] != 'u') return -1;
  unsigned unit = 0;
  const auto [stopped, error] = std::from_chars(p + 2, p + 6, unit, 16);
  return stopped == p + 6 && error == std::errc() ? static_cast<int>(unit) : -1;
}
bool is_high_half(int unit) { return unit >= 0xd800 && unit <= 0xdbff; }
bool is_low_half(int unit) { return unit >= 0xdc00 && unit <= 0xdfff; }

// Halves of surrogate pairs become U+FFFD, which is as long: programs that cut texts write them, and RapidJSON would stop at one.
void mend_halves(char* p, const char* end) {
  while ((p = static_cast<char*>(std::memchr(p, '\\', static_cast<std::size_t>(end - p)))) != nullptr) {
    const int unit = code_unit(p, end);
    if (is_high_half(unit) && is_low_half(code_unit(p + 6, end))) {
      p += 12;
    } else if (is_high_half(unit) || is_low_half(unit)) {
      std::memcpy(p, "\\ufffd", 6);
      p += 6;
    } else {
      p += end - p < 2 ? 1 : 2;      // the character behind the backslash may be one itself
    }
  }
}

// `size` bytes with a NUL behind them. Errors tell bytes of a text in which `before` stand before this one.
std::expected<void, JsonError> parse(char* text, std::size_t size, std::size_t before, Handler& handler) {
  mend_halves(text, text + size);
  mend_exponents_of_zeros({text, size});
  rapidjson::InsituStringStream stream(text);
  thread_local rapidjson::Reader reader;
  const rapidjson::ParseResult result = reader.Parse<flags>(stream, handler);
  if (!result.IsError()) return {};
  const bool is_syntax = handler.fault.empty();
  std::string why = is_syntax ? rapidjson::GetParseError_En(result.Code()) : std::move(handler.fault);
  if (why.ends_with('.')) why.pop_back();
  return std::unexpected(JsonError{before + result.Offset(), std::move(why), is_syntax});
}

// A NUL would end the text for the parser: no JSON holds one.
std::expected<void, JsonError> prepare(char* text, std::size_t size) {
  if (const void* nul = std::memchr(text, 0, size))
    return std::unexpected(JsonError{static_cast<std::size_t>(static_cast<const char*>(nul) - text), "the input contains a NUL byte; it may be UTF-16 without a byte order mark"});
  if (size >= 3 && std::memcmp(text, "\xef\xbb\xbf", 3) == 0) std::memset(text, ' ', 3);
  return {};
}

bool is_space(char c) { return c == ' ' || c == '\n' || c == '\r' || c == '\t'; }

// What people write that is no JSON, and what JSON has for it; empty when that cannot be told.
std::string_view advice(std::string_view text, std::size_t at) {
  const std::string_view here = text.substr(at);
  if (here.empty()) return "the input ends in the middle of a value";
  if (here.starts_with('\'')) return "JSON strings and keys must be in double quotes";
  if (here.starts_with("//") || here.starts_with("/*") || here.starts_with('#')) return "JSON has no comments";
  if (here.starts_with("```")) return "the lines with ``` are Markdown, not JSON; remove them";
  if (here.starts_with("True") || here.starts_with("False") || here.starts_with("None")) return "JSON uses true, false and null";
  std::string_view before = text.substr(0, at);
  while (!before.empty() && is_space(before.back())) before.remove_suffix(1);
  if ((here[0] == ']' || here[0] == '}') && before.ends_with(',')) return "JSON does not allow a comma before a closing bracket";
  return {};
}

}  // namespace

std::string describe(const JsonError& error, std::string_view text, std::uint64_t first_line, std::size_t bytes_before) {
  const std::size_t at = std::min(error.at, text.size());
  const std::string_view before = text.substr(0, at);
  const auto lines = static_cast<std::uint64_t>(std::count(before.begin(), before.end(), '\n'));
  std::string message;
  if (first_line > 0 || lines > 0) message = "line " + std::to_string((first_line ? first_line : 1) + lines) + ", ";
  const std::size_t byte = lines > 0 ? at - before.rfind('\n') : bytes_before + at + 1;
  message += "byte " + std::to_string(byte) + ": " + error.why;
  if (const std::string_view more = error.is_syntax ? advice(text, at) : ""; !more.empty()) (message += ": ") += more;
  return message;
}

std::expected<void, JsonError> read_json(char* text, std::size_t size, JsonEvents& events) {
  if (auto fit = prepare(text, size); !fit) return fit;
  Handler handler{events};
  return parse(text, size, 0, handler);
}

JsonInParts::JsonInParts(std::string text) : text_(std::move(text)) {}

// The comma before which the part from at_ on ends; text_.size() when it is the last.
std::size_t JsonInParts::next_cut() const {
  if (text_[bracket_] != '[' && text_[bracket_] != '{') return text_.size();
  unsigned levels = 1;
  for (std::size_t i = at_ + 1; i < text_.size(); ++i) {
    switch (text_[i]) {
      case '"':
        for (++i; i < text_.size() && text_[i] != '"'; ++i) i += text_[i] == '\\';
        break;
      case '[':
      case '{': ++levels; break;
      case ']':
      case '}':
        if (--levels == 0) return text_.size();
        break;
      case ',': {
        if (levels > 1 || i - at_ < part_bytes) break;
        // A comma before the end is an error, which is told where it stands.
        std::size_t next = i + 1;
        while (next < text_.size() && is_space(text_[next])) ++next;
        if (next < text_.size() && text_[next] != ']' && text_[next] != '}') return i;
        break;
      }
      default: break;
    }
  }
  return text_.size();
}

std::expected<bool, JsonError> JsonInParts::read_part(JsonEvents& events) {
  const bool is_first = at_ == 0;
  if (is_first) {
    if (auto fit = prepare(text_.data(), text_.size()); !fit) return std::unexpected(std::move(fit.error()));
    while (at_ < text_.size() && is_space(text_[at_])) ++at_;
    bracket_ = at_;
  }
  const std::size_t cut = next_cut(), begin = at_;
  Handler handler{events, !is_first, cut < text_.size()};
  text_[begin] = text_[bracket_];
  const std::size_t end = handler.is_cut ? cut + 1 : text_.size();
  char behind = 0;
  if (handler.is_cut) {
    text_[cut] = text_[bracket_] == '[' ? ']' : '}';
    behind = std::exchange(text_[cut + 1], '\0');
  }
  if (auto read = parse(text_.data() + begin, end - begin, begin, handler); !read) return std::unexpected(std::move(read.error()));
  if (!handler.is_cut) return false;
  text_[cut + 1] = behind;
  at_ = cut;
  return true;
}

}  // namespace m31::data
