#include "kernel/words/text/binary_formats.h"

#include <algorithm>
#include <bit>
#include <cstdint>
#include <optional>

#include "kernel/base/utf8.h"

namespace m31::words {
namespace {

using namespace std::string_view_literals;

struct BinaryFormat {
  std::string_view mark, name;
  std::size_t offset = 0;
};
constexpr BinaryFormat binary_formats[] = {
    {"PK\x03\x04",
     "a zip archive, such as an .xlsx, .ods or .docx file (`host.readBytes(path) | xlsx` reads a workbook, and "
     "`jam.unzip` other archives)"},
    {"PK\x05\x06", "an empty zip archive"},
    {"\xd0\xcf\x11\xe0", "an Office document in a legacy format (save it as .xlsx or .csv)"},
    {"%PDF-", "a PDF document"},
    {"PAR1\x15", "a Parquet file (`parquet` reads it)"},
    {"SQLite format 3\0"sv, "an SQLite database (`host.sql` reads it)"},
    {"ARROW1\0\0"sv, "an Arrow file"},
    {"Obj\x01", "an Avro file"},
    {"\x89HDF\r\n", "an HDF5 file"},
    {"\x93NUMPY", "a NumPy array"},
    {"\x89PNG", "a PNG image"},
    {"\xff\xd8\xff", "a JPEG image"},
    {"\177ELF", "a program"},
    {"7z\xbc\xaf\x27\x1c", "a 7z archive"},
    {"Rar!\x1a\x07", "a RAR archive"},
    {"\x04\x22\x4d\x18", "compressed with lz4 (`sh(\"lz4 -d\")` unpacks it)"},
    {"\x1f\x9d", "compressed with compress (`sh(\"gzip -d\")` unpacks it)"},
    {"\x5d\0\0"sv, "compressed with lzma (`sh(\"xz -d\")` unpacks it)"},
    {"\xff\xfe\0\0"sv, "UTF-32 (`encoding: \"utf-32\"` reads it)"},
    {"\0\0\xfe\xff"sv, "UTF-32 (`encoding: \"utf-32\"` reads it)"},
    {"ustar\0"sv, "a tar archive (`sh(\"tar -xO\")` unpacks it, and `jam.read` reads one file)", 257},
    {"ustar  \0"sv, "a tar archive (`sh(\"tar -xO\")` unpacks it, and `jam.read` reads one file)", 257},
};

constexpr std::size_t sample_bytes = 512;

// Text has no use for most control characters. NUL, SOH, STX, ETX and 0x1c to 0x1f separate fields, and terminal logs
// contain BEL, BS, SO, SI and ESC.
bool has_binary_bytes(std::string_view sample) {
  constexpr std::uint32_t odd_controls = 0x03ff'0070;
  std::uint32_t seen = 0;
  for (const unsigned char byte : sample)
    if (byte < ' ') seen |= 1U << byte;
  return std::popcount(seen & odd_controls) >= 2 &&
         ((seen & 1) != 0 || !is_valid(sample.substr(0, sample.size() - incomplete_tail(sample))));
}

// The header has only two bytes, and some text begins with them too. A short stream has a NUL in its checksum.
bool is_zlib(std::string_view sample) {
  const bool has_header = sample.starts_with("x\x01") || sample.starts_with("x^") || sample.starts_with("x\x9c") ||
                          sample.starts_with("x\xda");
  return has_header && (has_binary_bytes(sample) || (sample[1] != '^' && sample.contains('\0') && !is_valid(sample)));
}

// Returns the byte order if the input is UTF-16 without a byte order mark, as SQL Server exports it.
std::optional<std::endian> unmarked_utf16(std::string_view start) {
  if (start.size() < 8 || (start[0] == '\0') == (start[1] == '\0')) return std::nullopt;
  const std::size_t high = start[0] == '\0' ? 0 : 1, units = std::min(start.size(), sample_bytes) / 2;
  std::size_t latin = 0;
  bool has_line_end = false;
  for (std::size_t i = 0; i < units; ++i) {
    const unsigned char low = start[2 * i + 1 - high];
    if (start[2 * i + high] != '\0') continue;
    if (low < '\t') return std::nullopt;
    ++latin;
    has_line_end = has_line_end || low == '\n' || low == '\r';
  }
  // The output of `find -print0` can look alike, but it has no line ends.
  if (4 * latin < 3 * units || (!has_line_end && 2 * units < sample_bytes)) return std::nullopt;
  return high == 0 ? std::endian::big : std::endian::little;
}

}  // namespace

std::string_view binary_format_of(std::string_view start) {
  for (const BinaryFormat& each : binary_formats)
    if (start.size() > each.offset && start[each.offset] == each.mark[0] &&
        start.substr(each.offset).starts_with(each.mark))
      return each.name;
  if (is_zlib(start.substr(0, sample_bytes)))
    return "compressed with zlib, the content encoding `deflate` (`sh(\"pigz -dz\")` unpacks it)";
  if (const auto order = unmarked_utf16(start))
    return order == std::endian::big ? "UTF-16 without a byte order mark (`encoding: \"utf-16be\"` reads it)"
                                     : "UTF-16 without a byte order mark (`encoding: \"utf-16le\"` reads it)";
  const bool is_utf16 = start.starts_with("\xff\xfe") || start.starts_with("\xfe\xff");
  if (is_utf16 || !has_binary_bytes(start.substr(0, sample_bytes))) return {};
  return "binary data (`host.readBytes` returns its bytes)";
}

}  // namespace m31::words
