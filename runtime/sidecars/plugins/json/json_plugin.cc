// m31_json.so: a data::JsonParser that uses simdjson.
#include "kernel/data/json_plugin.h"

#include <simdjson.h>

#include <cmath>
#include <cstring>
#include <new>
#include <optional>
#include <vector>

#include "kernel/data/rounded_numbers.h"

namespace {

namespace dom = simdjson::dom;
using m31::data::JsonToken;
using Kind = JsonToken::Kind;
using Tokens = std::span<const JsonToken>;

// The parser cannot be interrupted, and needs about 15 times the size of its text. The depth bounds the recursion here.
constexpr std::size_t text_bytes_max = std::size_t{1} << 20, depth_max = 100;

class SimdJsonParser final : public m31::data::JsonParser {
 public:
  Tokens read_value(std::string_view text) override try {
    dom::element root;
    return parse(text, root) && add(root) ? Tokens(tokens_) : Tokens();
  } catch (const std::bad_alloc&) {
    return {};
  }

  Tokens read_fields(std::string_view text, std::span<const std::string_view> names, bool checks_all) override try {
    dom::element root;
    dom::object object;
    if (!parse(text, root) || root.get(object) != simdjson::SUCCESS) return {};
    values_.assign(names.size(), std::nullopt);
    for (const dom::key_value_pair field : object) {
      if (checks_all && !has_usual_numbers(field.value)) return {};
      for (std::size_t i = 0; i < names.size(); ++i) {
        if (names[i] != field.key) continue;
        // The other parser refuses a row for the first of two such fields in some cases.
        if (values_[i]) return {};
        values_[i] = field.value;
      }
    }
    for (const std::optional<dom::element>& value : values_) {
      if (!value) add(Kind::absent);
      if (value && !add(*value)) return {};
    }
    add(Kind::end_object);
    return tokens_;
  } catch (const std::bad_alloc&) {
    return {};
  }

  void destroy() override { delete this; }

 private:
  bool parse(std::string_view text, dom::element& root) {
    tokens_.clear();
    if (text.empty() || text.size() > text_bytes_max) return false;
    if (padded_.size() < text.size() + simdjson::SIMDJSON_PADDING) {
      const std::size_t capacity = 2 * text.size() + 4096;
      if (parser_.allocate(capacity, depth_max) != simdjson::SUCCESS) return false;
      padded_.resize(capacity);
    }
    std::memcpy(padded_.data(), text.data(), text.size());
    text_ = text;
    has_short_decimals_ = false;
    return parser_.parse(padded_.data(), text.size(), false).get(root) == simdjson::SUCCESS;
  }

  // simdjson rounds a number that is too small to zero, which the other parser does not.
  bool is_usual(double real) const {
    return std::isnormal(real) || (real == 0 && !has_negative_exponent() && !text_.contains(".00000000000000000000"));
  }
  bool has_negative_exponent() const {
    for (std::size_t at = text_.find('-', 2); at != std::string_view::npos; at = text_.find('-', at + 1))
      if ((text_[at - 1] | 0x20) == 'e' && static_cast<unsigned char>(text_[at - 2] - '0') < 10) return true;
    return false;
  }

  // simdjson keeps no spelling. A long number has to cover one of the bytes that this looks at. Digits in a string may
  // count too, which only costs time.
  bool has_only_short_decimals() {
    constexpr std::size_t step = m31::data::long_decimal_bytes_min - 1;
    const auto is_in_number = [&](std::size_t at) {
      return text_[at] == '.' || (text_[at] >= '0' && text_[at] <= '9');
    };
    for (std::size_t at = 0; !has_short_decimals_ && at < text_.size(); at += step) {
      if (!is_in_number(at)) continue;
      std::size_t begin = at;
      while (begin > 0 && is_in_number(begin - 1)) --begin;
      while (at < text_.size() && is_in_number(at)) ++at;
      const std::string_view number = text_.substr(begin, at - begin);
      const bool is_decimal = number.contains('.') || (at < text_.size() && (text_[at] | 0x20) == 'e');
      if (is_decimal && m31::data::is_long_decimal(number)) return false;
    }
    has_short_decimals_ = true;
    return true;
  }

  bool has_usual_numbers(dom::element value) const {
    switch (value.type()) {
      case dom::element_type::UINT64:
        return false;
      case dom::element_type::DOUBLE:
        return is_usual(value.get_double().value_unsafe());
      case dom::element_type::ARRAY:
        for (const dom::element item : dom::array(value.get_array().value_unsafe()))
          if (!has_usual_numbers(item)) return false;
        return true;
      case dom::element_type::OBJECT:
        for (const dom::key_value_pair field : dom::object(value.get_object().value_unsafe()))
          if (!has_usual_numbers(field.value)) return false;
        return true;
      default:
        return true;
    }
  }

  JsonToken& add(Kind kind) {
    JsonToken& token = tokens_.emplace_back();
    token.kind = kind;
    return token;
  }
  void add(Kind kind, std::string_view text) {
    JsonToken& token = add(kind);
    token.bytes = text.data();
    token.size = static_cast<std::uint32_t>(text.size());
  }
  bool add(dom::element value) {
    switch (value.type()) {
      case dom::element_type::NULL_VALUE:
        add(Kind::none);
        return true;
      case dom::element_type::BOOL:
        add(Kind::boolean).integer = value.get_bool().value_unsafe() ? 1 : 0;
        return true;
      case dom::element_type::INT64:
        add(Kind::integer).integer = value.get_int64().value_unsafe();
        return true;
      case dom::element_type::DOUBLE:
        add(Kind::real).real = value.get_double().value_unsafe();
        return is_usual(tokens_.back().real) && has_only_short_decimals();
      case dom::element_type::STRING:
        add(Kind::text, value.get_string().value_unsafe());
        return true;
      case dom::element_type::ARRAY:
        add(Kind::begin_list);
        for (const dom::element item : dom::array(value.get_array().value_unsafe()))
          if (!add(item)) return false;
        add(Kind::end_list);
        return true;
      case dom::element_type::OBJECT:
        add(Kind::begin_object);
        for (const dom::key_value_pair field : dom::object(value.get_object().value_unsafe())) {
          add(Kind::key, field.key);
          if (!add(field.value)) return false;
        }
        add(Kind::end_object);
        return true;
      default:
        return false;
    }
  }

  dom::parser parser_;
  std::vector<char> padded_;
  std::string_view text_;
  bool has_short_decimals_ = false;
  std::vector<std::optional<dom::element>> values_;
  std::vector<JsonToken> tokens_;
};

}  // namespace

extern "C" [[gnu::visibility("default")]] m31::data::JsonParser* m31_make_json_parser(std::uint32_t version) {
  return version == m31::data::json_plugin_version ? new (std::nothrow) SimdJsonParser : nullptr;
}
