// Arrow's schema is a message of its IPC format, which is a FlatBuffer. The numbers are those of Schema.fbs.
#include <sodium/utils.h>

#include <array>

#include "kernel/formats/parquet/file/schema.h"

namespace m31::parquet {
namespace {

class FlatTable {
 public:
  // The offset is that of a reference to the table.
  FlatTable(Cursor buffer, std::uint64_t offset) : buffer_(buffer), begin_(follow(offset)) {}

  template <class Number>
  Number number(unsigned slot, Number usual) const {
    return offset_of(slot) == begin_ ? usual : buffer_.at(offset_of(slot)).fixed<Number>();
  }
  FlatTable table(unsigned slot) const { return {buffer_, offset_of(slot)}; }
  std::size_t count(unsigned slot) const {
    return offset_of(slot) == begin_ ? 0 : buffer_.at(follow(offset_of(slot))).fixed<std::uint32_t>();
  }
  FlatTable item(unsigned slot, std::size_t index) const { return {buffer_, follow(offset_of(slot)) + 4 + 4 * index}; }

 private:
  std::uint64_t follow(std::uint64_t offset) const { return offset + buffer_.at(offset).fixed<std::uint32_t>(); }
  // Returns the beginning of the table if it does not have that slot.
  std::uint64_t offset_of(unsigned slot) const {
    const Cursor offsets = buffer_.at(begin_ - buffer_.at(begin_).fixed<std::int32_t>());
    const unsigned place = 4 + 2 * slot;
    return begin_ + (place < Cursor(offsets).fixed<std::uint16_t>() ? offsets.at(place).fixed<std::uint16_t>() : 0);
  }

  Cursor buffer_;
  std::uint64_t begin_;
};

void mark_durations(const FlatTable& owner, unsigned slot_of_parts, Field& field) {
  constexpr unsigned type_tag_slot = 2, type_slot = 3, children_slot = 5, duration_tag = 18;
  constexpr std::array<std::int64_t, 4> units{1, 1'000, 1'000'000, ns_per_second};
  if (owner.count(slot_of_parts) != field.parts.size()) return;
  for (std::size_t i = 0; i < field.parts.size(); ++i) {
    const FlatTable described = owner.item(slot_of_parts, i);
    Field& part = field.parts[i];
    mark_durations(described, children_slot, part);
    if (part.kind != Field::Kind::integer || part.is_unsigned ||
        described.number<std::uint8_t>(type_tag_slot, 0) != duration_tag)
      continue;
    const auto unit = described.table(type_slot).number<std::uint16_t>(0, 1);
    if (unit >= units.size()) continue;
    part.kind = Field::Kind::duration;
    part.units_per_second = units[unit];
  }
}

}  // namespace

void apply_arrow_schema(std::string_view encoded, Field& root) try {
  constexpr unsigned header_slot = 2, fields_slot = 1;
  std::string bytes(encoded.size(), '\0');
  std::size_t size = 0;
  if (sodium_base642bin(reinterpret_cast<unsigned char*>(bytes.data()), bytes.size(), encoded.data(), encoded.size(),
                        nullptr, &size, nullptr, sodium_base64_VARIANT_ORIGINAL) != 0)
    return;
  Cursor message({bytes.data(), size});
  if (message.fixed<std::int32_t>() == -1) message.take(4);  // Newer writers put this mark before the size.
  mark_durations(FlatTable(message, 0).table(header_slot), fields_slot, root);
} catch (const Unreadable&) {
  return;
}

}  // namespace m31::parquet
