// The bytes of a WriteBuffer. Numbers are varints, texts and types are sized.
//
//   buffer = authors n space* entry*        authors: a list in the form of kernel/data/codec.h
//   space  = name type n (name type)*       of its key; of its attributes
//   entry  = space author replaces key change* 0    replaces: 0 no, 1 yes, 2 deletes, 3 deletes and replaces
//   change = 1 attribute sum | 2 attribute value
#include "kernel/data/codec.h"
#include "kernel/data/varint.h"
#include "runtime/drivers/store/write_buffer.h"

namespace m31::runtime {

namespace {

enum ChangeTag : std::uint8_t { no_more_changes, change_adds, change_assigns };
constexpr std::size_t decoded_bytes_max = std::size_t{1} << 30;

struct Numbered {  // a space or an attribute, in the buffer that is merged into
  std::uint32_t number = 0;
  const types::Type* type = nullptr;
  std::vector<Numbered> attributes;
};

void write_typed_name(std::string_view name, const types::Type* type, std::string& to) {
  data::write_sized(name, to);
  data::write_sized(types::encode_type(type), to);
}

const types::Type* read_typed_name(std::string_view& bytes, std::string_view& name) {
  std::string_view type;
  if (!data::read_sized(bytes, name) || !data::read_sized(bytes, type)) return nullptr;
  return types::decode_type(type).value_or(nullptr);
}

bool merge_space(std::string_view& bytes, WriteBuffer& into, Numbered& space) {
  std::string_view name;
  std::uint64_t count = 0;
  space.type = read_typed_name(bytes, name);
  if (!space.type || !data::read_varint(bytes, count)) return false;
  space.number = into.space(name, space.type);
  for (; count > 0; --count) {
    const types::Type* type = read_typed_name(bytes, name);
    if (!type) return false;
    space.attributes.push_back({into.attribute(space.number, name, type), type});
  }
  return true;
}

bool merge_entry(std::string_view& bytes, WriteBuffer& into, const Numbered& space) {
  std::uint64_t replaces = 0, tag = 0, index = 0, sum = 0;
  std::string_view key;
  if (!data::read_varint(bytes, replaces) || !data::read_sized(bytes, key)) return false;
  if (std::string_view rest = key;
      space.type->kind != types::TypeKind::string && !data::decode(space.type, rest, decoded_bytes_max))
    return false;
  if (replaces == 3) into.remove(space.number, key);
  replaces ? into.replace(space.number, key) : into.touch(space.number, key);
  if (replaces == 2) into.remove(space.number, key);
  while (data::read_varint(bytes, tag)) {
    if (tag == no_more_changes) return true;
    if (!data::read_varint(bytes, index) || index >= space.attributes.size()) return false;
    const Numbered& attribute = space.attributes[index];
    if (tag == change_adds) {
      if (!data::read_varint(bytes, sum)) return false;
      into.add(space.number, key, attribute.number, data::unzigzag(sum));
    } else {
      auto value = data::decode(attribute.type, bytes, decoded_bytes_max);
      if (!value) return false;
      into.assign(space.number, key, attribute.number, std::move(*value));
    }
  }
  return false;
}

}  // namespace

std::string WriteBuffer::encode() const {
  std::string bytes = codec::encode(authors_);
  data::write_varint(spaces_.size(), bytes);
  for (const Flush::Names& names : spaces_) {
    write_typed_name(names.name, names.key_type, bytes);
    data::write_varint(names.attributes.size(), bytes);
    for (std::size_t i = 0; i < names.attributes.size(); ++i)
      write_typed_name(names.attributes[i], names.attribute_types[i], bytes);
  }
  for (const Entry& entry : entries_) {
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
  return bytes;
}

bool WriteBuffer::merge(std::string_view encoded, std::string_view node) {
  constexpr std::size_t name_bytes_max = 300;
  std::vector<Numbered> spaces;
  std::vector<store::Author> authors;
  std::uint64_t count = 0, space = 0, author = 0;
  if (!codec::read(encoded, authors) || !data::read_varint(encoded, count)) return false;
  std::vector<std::uint8_t> places;
  for (store::Author& each : authors) {
    if (!node.empty()) each.node = node;
    if (each.node.size() + each.function.size() > 2 * name_bytes_max) return false;
    places.push_back(store::place_among(authors_, std::move(each)));
  }
  call_ = nullptr;
  for (; count > 0; --count)
    if (!merge_space(encoded, *this, spaces.emplace_back())) return false;
  while (!encoded.empty()) {
    if (!data::read_varint(encoded, space) || space >= spaces.size() || !data::read_varint(encoded, author))
      return false;
    author_ = author < places.size() ? places[author] : store::no_author;
    if (!merge_entry(encoded, *this, spaces[space])) return false;
  }
  return true;
}

}  // namespace m31::runtime
