#include "runtime/cluster/wire/value_codec.h"

#include <bit>

#include "kernel/base/cancel.h"
#include "kernel/data/codec.h"

namespace m31::runtime {

namespace {

constexpr unsigned value_depth_max = 10'000;
// A Datum is its kind and which of its fields are not zero, then those.
enum DatumField : std::uint8_t {
  has_tag = 1,
  has_integer = 2,
  has_real = 4,
  has_text = 8,
  has_type = 16,
  has_items = 32
};

}  // namespace

void ValueWriter::write(const types::Type* type) {
  if (!type) return codec::write(0, bytes_);
  const auto [known, is_new] = numbers_.try_emplace(type, numbers_.size() + 1);
  codec::write(known->second, bytes_);
  if (is_new) bytes_ += types::encode_type(type);
}

void ValueWriter::write(const data::Datum& value) {
  const auto real = std::bit_cast<std::uint64_t>(value.real);
  const std::string_view text = value.text.view();
  cancellable_work(sizeof value + text.size());
  bytes_ += static_cast<char>(value.kind);
  bytes_ += static_cast<char>((value.tag ? has_tag : 0) | (value.integer ? has_integer : 0) | (real ? has_real : 0) |
                              (text.empty() ? 0 : has_text) | (value.type ? has_type : 0) |
                              (value.items.empty() ? 0 : has_items));
  if (value.tag) codec::write(value.tag, bytes_);
  if (value.integer) codec::write(value.integer, bytes_);
  if (real) codec::write(std::byteswap(real), bytes_);  // round numbers are short so
  if (!text.empty()) codec::write(text, bytes_);
  if (value.type) write(value.type);
  if (!value.items.empty()) codec::write(value.items.size(), bytes_);
  for (const data::Datum& item : value.items) write(item);
}

std::string ValueWriter::take() {
  numbers_.clear();
  return std::exchange(bytes_, {});
}

bool ValueReader::read(const types::Type*& type) {
  std::size_t number = 0;
  if (!codec::read(rest_, number) || number > types_.size()) return false;
  if (number == types_.size()) {
    const auto decoded = types::decode_type(rest_);
    if (!decoded) return false;
    types_.push_back(*decoded);
  }
  type = types_[number];
  return true;
}

bool ValueReader::read(data::Datum& value, unsigned depth) {
  std::uint8_t kind = 0, fields = 0;
  std::uint64_t integer = 0, real = 0, items = 0;
  std::string_view text;
  const auto field = [&](DatumField which, auto& to) { return !(fields & which) || codec::read(rest_, to); };
  if (depth > value_depth_max || !codec::read(rest_, kind) || !codec::read(rest_, fields) ||
      kind > static_cast<std::uint8_t>(data::DatumKind::handle) || !field(has_tag, value.tag) ||
      !field(has_integer, integer) || !field(has_real, real) || !field(has_text, text) ||
      ((fields & has_type) && !read(value.type)) || !field(has_items, items))
    return false;
  cancellable_work(sizeof value + text.size());
  value.kind = static_cast<data::DatumKind>(kind);
  value.integer = static_cast<std::int64_t>(integer);
  value.real = std::bit_cast<double>(std::byteswap(real));
  if (!text.empty()) value.text = data::Datum::of_text(text).text;
  for (; items > 0; --items)
    if (!read(value.items.emplace_back(), depth + 1)) return false;
  return true;
}

std::string encode_value(const data::Datum& value) {
  ValueWriter writer;
  writer.write(value);
  return writer.take();
}

}  // namespace m31::runtime
