// The bytes of a WriteBuffer. Numbers are varints, texts and types are sized.
//
//   buffer = authors n space* entry*        authors: a list in the form of kernel/data/codec.h
//   space  = name type n (name type)*       of its key; of its attributes
//   entry  = space author replaces key change* 0    replaces: 0 no, 1 yes, 2 deletes, 3 deletes and replaces
//   change = 1 attribute sum | 2 attribute value
#include "kernel/base/ensure.h"
#include "kernel/data/codec.h"
#include "kernel/data/varint.h"
#include "runtime/drivers/store/flush_hash.h"
#include "runtime/drivers/store/increments.h"
#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

namespace {

enum ChangeTag : std::uint8_t { no_more_changes, change_adds, change_assigns };
constexpr std::size_t decoded_bytes_max = std::size_t{1} << 30;

void write_typed_name(std::string_view name, const types::Type* type, std::string& to) {
  data::write_sized(name, to);
  data::write_sized(types::encode_type(type), to);
}

const types::Type* read_typed_name(std::string_view& bytes, std::string& name) {
  std::string_view text, type;
  if (!data::read_sized(bytes, text) || !data::read_sized(bytes, type)) return nullptr;
  name = text;
  return types::decode_type(type).value_or(nullptr);
}

bool read_space(std::string_view& bytes, Flush::Names& space) {
  std::uint64_t count = 0;
  space.key_type = read_typed_name(bytes, space.name);
  if (!space.key_type || !data::read_varint(bytes, count)) return false;
  for (; count > 0; --count)
    if (!space.attribute_types.emplace_back(read_typed_name(bytes, space.attributes.emplace_back()))) return false;
  return true;
}

// Most numbers of an entry have one byte.
[[gnu::always_inline]] inline bool read_number(std::string_view& bytes, std::uint64_t& value) {
  if (bytes.empty() || static_cast<unsigned char>(bytes[0]) >= 0x80) return data::read_varint(bytes, value);
  value = static_cast<unsigned char>(bytes[0]);
  bytes.remove_prefix(1);
  return true;
}

// An entry up to its changes.
struct EntryStart {
  std::uint64_t space = 0, author = 0, replaces = 0;
  std::string_view key;

  [[gnu::always_inline]] bool read(std::string_view& bytes, const WritesHead& head) {
    std::uint64_t size = 0;
    if (!read_number(bytes, space) || space >= head.spaces.size() || !read_number(bytes, author) ||
        !read_number(bytes, replaces) || !read_number(bytes, size) || size > bytes.size())
      return false;
    key = bytes.substr(0, size);
    bytes.remove_prefix(size);
    return true;
  }
  bool has_valid_key(const WritesHead& head) const {
    const types::Type* const type = head.spaces[space].key_type;
    std::string_view rest = key;
    return type->kind == types::TypeKind::string || data::decode(type, rest, decoded_bytes_max);
  }
};

// Reads the changes of an entry, and returns false unless all of them are additions.
template <class Add>
[[gnu::always_inline]] inline bool read_additions(std::string_view& bytes, const Flush::Names& space, Add add) {
  for (std::uint64_t tag = 0, index = 0, sum = 0; read_number(bytes, tag);) {
    if (tag == no_more_changes) return true;
    if (tag != change_adds || !read_number(bytes, index) || index >= space.attributes.size() ||
        !read_number(bytes, sum))
      return false;
    add(static_cast<std::uint32_t>(index), data::unzigzag(sum));
  }
  return false;
}

// The numbers that the authors, spaces and attributes of a head have in the buffer that is merged into.
struct Numbering {
  struct Space {
    std::uint32_t number = 0;
    std::vector<std::uint32_t> attributes;
  };
  std::vector<std::uint8_t> authors;
  std::vector<Space> spaces;

  Numbering(const WritesHead& head, WriteBuffer& into, std::vector<store::Author>& its_authors) {
    for (const Flush::Names& names : head.spaces) {
      Space& space = spaces.emplace_back(into.space(names.name, names.key_type));
      for (std::size_t i = 0; i < names.attributes.size(); ++i)
        space.attributes.push_back(into.attribute(space.number, names.attributes[i], names.attribute_types[i]));
    }
    for (const store::Author& author : head.authors) authors.push_back(store::place_among(its_authors, author));
  }
  std::uint8_t author_of(const EntryStart& entry) const {
    return entry.author < authors.size() ? authors[entry.author] : store::no_author;
  }
};

bool merge_entry(const EntryStart& entry, std::string_view& bytes, const Flush::Names& names,
                 const Numbering::Space& space, WriteBuffer& into) {
  std::uint64_t tag = 0, index = 0, sum = 0;
  if (entry.replaces == 3) into.remove(space.number, entry.key);
  entry.replaces ? into.replace(space.number, entry.key) : into.touch(space.number, entry.key);
  if (entry.replaces == 2) into.remove(space.number, entry.key);
  while (read_number(bytes, tag)) {
    if (tag == no_more_changes) return true;
    if (!read_number(bytes, index) || index >= space.attributes.size()) return false;
    if (tag == change_adds) {
      if (!read_number(bytes, sum)) return false;
      into.add(space.number, entry.key, space.attributes[index], data::unzigzag(sum));
    } else {
      auto value = data::decode(names.attribute_types[index], bytes, decoded_bytes_max);
      if (!value) return false;
      into.assign(space.number, entry.key, space.attributes[index], std::move(*value));
    }
  }
  return false;
}

}  // namespace

std::optional<WritesHead> WritesHead::read(std::string_view& bytes, std::string_view node) {
  constexpr std::size_t name_bytes_max = 300;
  WritesHead head;
  std::uint64_t count = 0;
  if (!codec::read(bytes, head.authors) || !data::read_varint(bytes, count)) return std::nullopt;
  for (store::Author& author : head.authors) {
    if (!node.empty()) author.node = node;
    if (author.node.size() + author.function.size() > 2 * name_bytes_max) return std::nullopt;
  }
  for (; count > 0; --count)
    if (!read_space(bytes, head.spaces.emplace_back())) return std::nullopt;
  return head;
}

std::shared_ptr<const Increments> Increments::read(std::string_view encoded, std::string_view node) {
  std::optional<WritesHead> head = encoded.size() >= entries_min ? WritesHead::read(encoded, node) : std::nullopt;
  if (!head) return nullptr;
  auto made = std::make_shared<Increments>();
  FlushHash hash(head->spaces);
  std::size_t begun_parts = 1;
  for (std::string_view rest = encoded; !rest.empty(); ++made->entry_count_) {
    const std::size_t at = encoded.size() - rest.size();
    EntryStart entry;
    if (!entry.read(rest, *head) || entry.replaces != 0 || !entry.has_valid_key(*head)) return nullptr;
    const std::uint64_t key_hash = hash_of_key(entry.space, entry.key);
    if (part_of(key_hash) + 1 < begun_parts) return nullptr;
    for (; begun_parts <= part_of(key_hash); ++begun_parts) made->starts_[begun_parts] = at;
    made->key_bytes_ += entry.key.size();
    hash.begin_record(key_hash, 0);
    const auto add = [&](std::uint32_t attribute, std::int64_t sum) { hash.add(attribute, sum); };
    if (!read_additions(rest, head->spaces[entry.space], add)) return nullptr;
  }
  if (made->entry_count_ < entries_min) return nullptr;
  std::ranges::fill(std::span(made->starts_).subspan(begun_parts), encoded.size());
  made->head_ = std::move(*head);
  made->entries_ = encoded;
  made->hash_ = hash.value();
  return made;
}

void WriteBuffer::encode_entry(const Entry& entry, std::string& bytes) const {
  data::write_varint(entry.space, bytes);
  data::write_varint(entry.author, bytes);
  data::write_varint(entry.deletes ? 2 : entry.was_deleted ? 3 : entry.replaces, bytes);
  data::write_sized(entry.key(), bytes);
  for (const Change* change = &entry.first; change->attribute != none; change = &changes_[change->next]) {
    data::write_varint(change->value == none ? change_adds : change_assigns, bytes);
    data::write_varint(change->attribute, bytes);
    if (change->value == none)
      data::write_varint(data::zigzag(change->sum), bytes);
    else
      data::encode(spaces_[entry.space].attribute_types[change->attribute], values_[change->value], bytes);
    if (change->next == none) break;
  }
  data::write_varint(no_more_changes, bytes);
}

std::string WriteBuffer::encode() const {
  const std::vector<Flush::Names>& spaces = adopted_ ? adopted_->head().spaces : spaces_;
  std::string bytes = codec::encode(adopted_ ? adopted_->head().authors : authors_);
  data::write_varint(spaces.size(), bytes);
  for (const Flush::Names& names : spaces) {
    write_typed_name(names.name, names.key_type, bytes);
    data::write_varint(names.attributes.size(), bytes);
    for (std::size_t i = 0; i < names.attributes.size(); ++i)
      write_typed_name(names.attributes[i], names.attribute_types[i], bytes);
  }
  if (adopted_) {
    for (std::size_t part = 0; part < Increments::part_count; ++part) bytes += adopted_->part(part);
  } else if (incremented_spaces().empty()) {
    for (const Entry& entry : entries_) encode_entry(entry, bytes);
  } else {
    std::array<std::string, Increments::part_count> parts;
    for (const Entry& entry : entries_) encode_entry(entry, parts[Increments::part_of(entry.hash)]);
    for (const std::string& part : parts) bytes += part;
  }
  return bytes;
}

bool WriteBuffer::merge(std::string_view encoded, std::string_view node) {
  if (auto increments = empty() ? Increments::read(encoded, node) : nullptr) {
    clear();
    adopted_entries_ = increments->entry_count();
    bytes_ = adopted_entries_ * sizeof(Entry) + increments->key_bytes();
    adopted_ = std::move(increments);
    return true;
  }
  unpack_adopted();
  const std::optional<WritesHead> head = WritesHead::read(encoded, node);
  if (!head) return false;
  const Numbering numbers(*head, *this, authors_);
  call_ = nullptr;
  for (EntryStart entry; !encoded.empty();) {
    if (!entry.read(encoded, *head) || !entry.has_valid_key(*head)) return false;
    author_ = numbers.author_of(entry);
    if (!merge_entry(entry, encoded, head->spaces[entry.space], numbers.spaces[entry.space], *this)) return false;
  }
  return true;
}

void WriteBuffer::add_part(const Increments& increments, std::size_t part, std::vector<std::uint16_t>* writes) {
  ENSURE(!adopted_);
  const WritesHead& head = increments.head();
  const Numbering numbers(head, *this, authors_);
  call_ = nullptr;
  EntryStart start;
  for (std::string_view rest = increments.part(part); start.read(rest, head);) {
    const Numbering::Space& space = numbers.spaces[start.space];
    author_ = numbers.author_of(start);
    Entry& entry = entry_of(space.number, start.key);
    read_additions(rest, head.spaces[start.space],
                   [&](std::uint32_t attribute, std::int64_t sum) { add(entry, space.attributes[attribute], sum); });
    if (!writes) continue;
    const auto number = static_cast<std::size_t>(&entry - entries_.data());
    if (number == writes->size()) writes->push_back(0);
    if ((*writes)[number] < UINT16_MAX) ++(*writes)[number];
  }
}

}  // namespace m31::runtime
