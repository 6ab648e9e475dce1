#include "kernel/formats/parquet/file/value_decoder.h"

#include <algorithm>

#include "kernel/formats/parquet/file/stored_values.h"

namespace m31::parquet {
namespace {

template <class Stored>
void widen_integers(std::string_view stored, std::span<std::int64_t> to) {
  for (std::size_t i = 0; i < to.size(); ++i) to[i] = load<Stored>(stored.data() + i * sizeof(Stored));
}

std::int64_t number_that_fits(const Field& leaf, std::string_view stored) {
  const std::int64_t number = number_of_plain(leaf, stored);
  if (leaf.kind == Field::Kind::decimal && (number == INT64_MIN || number == INT64_MAX))
    fail_damaged("a decimal has more digits than its column `" + leaf.name + "`");
  return number;
}

template <class Value>
void gather(std::span<const std::uint32_t> indices, const Value* __restrict dictionary, Value* __restrict to) {
  for (const std::uint32_t index : indices) *to++ = dictionary[index];
}

// Calls `visit` with each pair of lengths. Without prefixes, the first one is 0.
template <class Visit>
void for_each_length(std::optional<DeltaDecoder> prefixes, DeltaDecoder suffixes, Visit visit) {
  constexpr std::size_t step = 256;
  std::int64_t shared[step]{}, own[step];
  while (const std::size_t count = std::min(step, suffixes.count_left())) {
    if (prefixes) prefixes->read({shared, count});
    suffixes.read({own, count});
    for (std::size_t i = 0; i < count; ++i)
      visit(static_cast<std::uint32_t>(shared[i]), static_cast<std::uint32_t>(own[i]));
  }
}

}  // namespace

void refuse_large_page() {
  throw Unreadable{"a page is larger than 1 GiB; write it with smaller pages or row groups",
                   Unreadable::Reason::over_limit};
}

ValueDecoder::ValueDecoder(const Field& leaf, Budget& budget)
    : leaf_(leaf), dictionary_page_(budget), plain_page_(budget), dictionary_(budget), indices_(budget) {}

void ValueDecoder::set_dictionary(Array<char>& page, std::size_t count) {
  if (has_dictionary_) fail_damaged("a column has two dictionaries");
  const std::size_t bits_min = leaf_.physical == Physical::boolean ? 1 : leaf_.width > 0 ? 8UZ * leaf_.width : 32;
  if (count > 8 * page.size() / bits_min) fail_damaged("a dictionary has too few values");
  dictionary_page_.swap(page);
  dictionary_.numbers.truncate(0);
  dictionary_.strings.truncate(0);
  begin_page(Encoding::plain, dictionary_page_, 0, count);
  read(count, dictionary_);
  has_dictionary_ = true;
}

void ValueDecoder::begin_page(Encoding encoding, Array<char>& page, std::size_t offset, std::size_t entries) {
  const bool is_boolean = leaf_.physical == Physical::boolean;
  const bool is_integer = leaf_.physical == Physical::int32 || leaf_.physical == Physical::int64;
  const bool is_string = encoding == Encoding::prefixes_and_suffixes || encoding == Encoding::lengths_and_bytes;
  in_ = Cursor(page.view()).at(offset);
  // A page of nulls may lack the header of its encoding.
  encoding_ = in_.size() == 0                          ? Encoding::plain
              : encoding == Encoding::plain_dictionary ? Encoding::dictionary
                                                       : encoding;
  if (encoding_ == Encoding::plain) {
    if (is_boolean) runs_ = RunDecoder::of_packed(in_.rest(), 1);
  } else if (encoding_ == Encoding::dictionary) {
    const auto bit_width = in_.fixed<std::uint8_t>();
    runs_ = RunDecoder(in_.rest(), bit_width);
  } else if (encoding_ == Encoding::runs && is_boolean) {
    runs_ = RunDecoder(in_.sized(), 1);
  } else if (encoding_ == Encoding::differences && is_integer) {
    differences_ = DeltaDecoder(in_);
  } else if (is_string ? leaf_.physical >= Physical::bytes : encoding_ == Encoding::byte_streams && leaf_.width > 0) {
    is_string ? join_strings(encoding_ == Encoding::prefixes_and_suffixes, entries) : join_byte_streams(in_.rest());
    page.swap(plain_page_);
    in_ = Cursor(page.view());
    encoding_ = Encoding::plain;
  } else {
    throw Unreadable{"the column `" + leaf_.name + "` has the encoding " +
                     std::to_string(std::to_underlying(encoding)) +
                     ", which M31 does not read; write it with PLAIN or a dictionary"};
  }
}

void ValueDecoder::join_byte_streams(std::string_view streams) {
  const std::size_t width = leaf_.width, count = streams.size() / width;
  if (count * width != streams.size()) fail_damaged("the streams of a page differ in length");
  const std::span<char> plain = plain_page_.replace(streams.size());
  for (std::size_t i = 0; i < count; ++i)
    for (std::size_t byte = 0; byte < width; ++byte) plain[i * width + byte] = streams[byte * count + i];
}

// All lengths are checked before any memory is taken.
void ValueDecoder::join_strings(bool has_prefixes, std::size_t entries) {
  const auto prefixes = has_prefixes ? std::optional(DeltaDecoder(in_)) : std::nullopt;
  const DeltaDecoder suffixes(prefixes ? prefixes->after_end() : in_);
  if (suffixes.count_left() > entries) fail_damaged("a page has too many values");
  const std::size_t head_bytes = leaf_.width > 0 ? 0 : sizeof(std::uint32_t);
  Cursor bytes = suffixes.after_end(), unchecked = bytes;
  std::size_t total = 0, last_size = 0;
  for_each_length(prefixes, suffixes, [&](std::size_t shared, std::size_t own) {
    if (shared > last_size) fail_damaged("a string shares more than the whole of the one before it");
    last_size = shared + unchecked.take(own).size();
    if (leaf_.width > 0 && last_size != leaf_.width) fail_damaged("a value has the wrong size");
    total += head_bytes + last_size;
    if (total > page_bytes_max) refuse_large_page();
  });
  char* next = plain_page_.replace(total).data();
  const char* last = next;
  for_each_length(prefixes, suffixes, [&](std::uint32_t shared, std::uint32_t own) {
    const std::uint32_t size = shared + own;
    std::memcpy(next, &size, head_bytes);
    next += head_bytes;
    std::memcpy(next, last, shared);
    std::memcpy(next + shared, bytes.take(own).data(), own);
    last = std::exchange(next, next + size);
  });
}

void ValueDecoder::read(std::size_t count, Values& to) {
  if (count == 0) return;
  if (encoding_ == Encoding::dictionary) return read_from_dictionary(count, to);
  if (encoding_ == Encoding::differences) return read_differences(to.numbers.extend(count));
  if (leaf_.physical != Physical::boolean) return read_plain(count, to);
  std::ranges::copy(read_indices(count), to.numbers.extend(count).begin());
}

std::span<const std::uint32_t> ValueDecoder::read_indices(std::size_t count) {
  runs_.read(indices_.replace(count));
  return indices_.items();
}

void ValueDecoder::read_plain(std::size_t count, Values& to) {
  if (!leaf_.has_numbers()) return read_plain_strings(to.strings.extend(count));
  const std::span<std::int64_t> numbers = to.numbers.extend(count);
  if (leaf_.is_stored_as_bytes() || leaf_.physical == Physical::float32) {
    for (std::int64_t& number : numbers)
      number = number_that_fits(leaf_, leaf_.width > 0 ? in_.take(leaf_.width) : in_.sized());
    return;
  }
  const std::string_view stored = in_.take(count * leaf_.width);
  if (leaf_.width == sizeof(std::int64_t))
    std::memcpy(numbers.data(), stored.data(), stored.size());
  else if (leaf_.is_unsigned)
    widen_integers<std::uint32_t>(stored, numbers);
  else
    widen_integers<std::int32_t>(stored, numbers);
}

void ValueDecoder::read_plain_strings(std::span<std::string_view> to) {
  Cursor in = in_;  // A copy can stay in registers.
  for (const std::uint32_t width = leaf_.width; std::string_view & value : to)
    value = width > 0 ? in.take(width) : in.sized();
  in_ = in;
}

void ValueDecoder::read_from_dictionary(std::size_t count, Values& to) {
  const std::span<const std::uint32_t> indices = read_indices(count);
  const auto size = static_cast<std::uint32_t>(has_dictionary_ ? dictionary_.size() : 0);
  unsigned outside = 0;
  for (const std::uint32_t index : indices) outside |= index >= size ? 1 : 0;
  if (outside != 0) fail_damaged("a value is not in the dictionary of its column");
  if (leaf_.has_numbers())
    gather(indices, dictionary_.numbers.items().data(), to.numbers.extend(count).data());
  else
    gather(indices, dictionary_.strings.items().data(), to.strings.extend(count).data());
}

// The sums of an INT32 wrap around at 32 bits.
void ValueDecoder::read_differences(std::span<std::int64_t> to) {
  differences_.read(to);
  if (leaf_.physical == Physical::int64) return;
  for (const bool is_unsigned = leaf_.is_unsigned; std::int64_t & number : to)
    number = is_unsigned ? std::int64_t{static_cast<std::uint32_t>(number)} : static_cast<std::int32_t>(number);
}

}  // namespace m31::parquet
