#include "runtime/drivers/tables/deletion_vector.h"

#include "kernel/data/batch_values.h"
#include "kernel/formats/parquet/file/deleted_rows.h"
#include "kernel/formats/parquet/file/page_codecs.h"

namespace m31::runtime {
namespace {

// Each five characters are the digits of four bytes (ZeroMQ's RFC 32).
std::string decode_z85(std::string_view text) {
  constexpr std::string_view digits =
      "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ.-:+=^!/*?&<>()[]{}@%$#";
  if (text.size() % 5 != 0 || text.find_first_not_of(digits) != std::string_view::npos)
    parquet::fail_damaged("a deletion vector is not in Z85");
  std::string bytes;
  for (; !text.empty(); text.remove_prefix(5)) {
    std::uint32_t word = 0;
    for (const char digit : text.substr(0, 5)) word = word * digits.size() + digits.find(digit);
    for (const unsigned shift : {24, 16, 8, 0}) bytes += static_cast<char>(word >> shift);
  }
  return bytes;
}

}  // namespace

DeletionVector DeletionVector::of(std::string_view storage, std::string_view place, std::uint64_t offset,
                                  std::uint64_t size, std::uint64_t rows) {
  constexpr std::size_t uuid_characters = 20;
  DeletionVector vector{.offset = offset, .size = size, .rows = rows};
  if (storage == "i") {
    vector.inline_bytes = decode_z85(place);
  } else if (storage == "u" && place.size() >= uuid_characters) {
    const std::string folder(place.substr(0, place.size() - uuid_characters));
    vector.path = folder + (folder.empty() ? "" : "/") + "deletion_vector_" +
                  data::uuid_text(decode_z85(place.substr(folder.size()))) + ".bin";
  } else {
    vector.path = "/";
  }
  return vector;
}

std::string DeletionVector::bitmap(std::string_view file) const {
  constexpr std::uint32_t portable_form = 1'681'511'377;
  parquet::Cursor in = path.empty() ? parquet::Cursor(inline_bytes) : parquet::Cursor(file).at(offset);
  if (!path.empty() && std::byteswap(in.fixed<std::uint32_t>()) != size)
    parquet::fail_damaged("a deletion vector has another size than its log says");
  parquet::Cursor stored(in.take(size));
  if (!path.empty() && std::byteswap(in.fixed<std::uint32_t>()) != parquet::checksum_of_page(stored.rest()))
    parquet::fail_damaged("a deletion vector does not match its checksum");
  if (stored.fixed<std::uint32_t>() != portable_form || parquet::DeletedRows(stored.rest()).count() != rows)
    parquet::fail_damaged("a deletion vector has an unknown form, or other rows than its log says");
  return std::string(stored.rest());
}

}  // namespace m31::runtime
