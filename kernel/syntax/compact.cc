// encode and decode. The bytes:
//
//   tree    = 'M' version(1) | string count | strings | node
//   string  = length | bytes
//   node    = kind(1) | text | number | real | doc | child count | children
//
// Counts, lengths and text (an index into the strings; 0 is the empty one, which is not listed) are
// LEB128 varints; number is one, zigzag; real is 8 bytes, little endian. Of text, number, real and
// doc only those are written that the kind has, the child count only where it varies
// (node_shapes.def). Nothing follows the root.
//
// In the placed form, each kind but `none` is followed by the distance of the node's beginning from that of the node
// before it, and by its length. Both are zigzag varints.
#include <cstring>
#include <unordered_map>

#include "kernel/base/ensure.h"
#include "kernel/syntax/fingerprint.h"
#include "kernel/syntax/parser.h"
#include "kernel/syntax/placed_tree.h"
#include "kernel/syntax/shape.h"

namespace m31::syntax {

namespace {

constexpr char magic = 'M';
constexpr char version = 1;
constexpr std::size_t tree_bytes_max = std::size_t{4} << 20;   // bounds memory: a node takes about 100 bytes

void put_varint(std::string& to, std::uint64_t value) {
  for (; value >= 0x80; value >>= 7) to += static_cast<char>(value | 0x80);
  to += static_cast<char>(value);
}

void put_signed(std::string& to, std::int64_t value) { put_varint(to, (static_cast<std::uint64_t>(value) << 1) ^ (value < 0 ? ~0ull : 0)); }

class Encoder {
 public:
  bool is_placed = false, keeps_docs = true;

  std::string encode(const Node& root) {
    node(root, 1);
    std::string out{magic, version};
    put_varint(out, strings_.size());
    for (std::string_view text : strings_) {
      put_varint(out, text.size());
      out += text;
    }
    return out + nodes_;
  }

 private:
  void string(std::string_view text) {
    if (text.empty()) return put_varint(nodes_, 0);
    auto [at, fresh] = indices_.try_emplace(text, strings_.size() + 1);
    if (fresh) strings_.push_back(text);
    put_varint(nodes_, at->second);
  }

  void node(const Node& node_, unsigned height) {
    ENSURE(height <= 2 * height_max, height);
    const Shape& shape = shape_of(node_.kind);
    nodes_ += static_cast<char>(node_.kind);
    if (is_placed && node_) {
      put_signed(nodes_, node_.span.begin - last_begin_);
      last_begin_ = node_.span.begin;
      put_signed(nodes_, node_.span.end - last_begin_);
    }
    if (shape.has('t')) string(node_.text);
    if (shape.has('n')) put_signed(nodes_, node_.number);
    if (shape.has('r')) {
      std::uint64_t bits = 0;
      std::memcpy(&bits, &node_.real, sizeof bits);
      for (int i = 0; i < 8; ++i) nodes_ += static_cast<char>(bits >> (8 * i));
    }
    if (shape.has('d')) string(keeps_docs ? node_.doc : "");
    if (shape.varies()) put_varint(nodes_, node_.size());
    for (const Node* kid : node_.kids) node(*kid, height + 1);
  }

  std::string nodes_;
  std::int64_t last_begin_ = 0;
  std::vector<std::string_view> strings_;
  std::unordered_map<std::string_view, std::size_t> indices_;
};

class Decoder {
 public:
  Decoder(std::string_view bytes, Tree& tree) : bytes_(bytes), tree_(tree) {}

  std::expected<const Node*, std::string> decode() {
    if (!tree_.source && bytes_.size() > tree_bytes_max) return std::unexpected("the syntax tree is larger than 4 MiB");
    if (bytes_.size() < 2 || bytes_[0] != magic) return std::unexpected("not a syntax tree");
    if (bytes_[1] != version) return std::unexpected("the syntax tree has an unsupported version");
    at_ = 2;
    strings();
    const Node* root = error_ ? nullptr : node(1);
    if (!error_ && at_ != bytes_.size()) fail("unexpected data after the syntax tree");
    if (error_) return std::unexpected(std::string(error_) + " at byte " + std::to_string(at_));
    return root;
  }

 private:
  void fail(const char* why) {
    if (!error_) error_ = why;
  }

  std::uint64_t varint() {
    std::uint64_t value = 0;
    for (unsigned shift = 0; shift < 64; shift += 7) {
      if (at_ >= bytes_.size()) break;
      std::uint64_t byte = static_cast<unsigned char>(bytes_[at_++]);
      if (shift == 63 && byte > 1) break;
      value |= (byte & 0x7f) << shift;
      if (byte < 0x80) return value;
    }
    fail("a malformed number in the syntax tree");
    return 0;
  }

  std::uint64_t signed_bits() {
    const std::uint64_t zigzag = varint();
    return (zigzag >> 1) ^ (~(zigzag & 1) + 1);
  }

  Span span() {
    last_begin_ += signed_bits();
    const std::uint64_t end = last_begin_ + signed_bits();
    if (std::max(last_begin_, end) > tree_.source->text().size()) fail("a position beyond the end of the source");
    return {static_cast<std::uint32_t>(last_begin_), static_cast<std::uint32_t>(end)};
  }

  void strings() {
    std::uint64_t count = varint();
    if (count > bytes_.size()) return fail("too many strings in the syntax tree");
    strings_.reserve(count + 1);
    strings_.push_back({});
    for (std::uint64_t i = 0; i < count && !error_; ++i) {
      std::uint64_t length = varint();
      if (length > bytes_.size() - at_) return fail("a string runs past the end of the syntax tree");
      strings_.push_back(tree_.arena.copy(bytes_.substr(at_, length)));
      at_ += length;
    }
  }

  std::string_view string() {
    std::uint64_t index = varint();
    if (index < strings_.size()) return strings_[index];
    fail("a reference to an unknown string");
    return {};
  }

  const Node* node(unsigned height) {
    if (height > (tree_.source ? 2 : 1) * height_max) fail("the syntax tree is nested too deeply");
    if (!error_ && at_ >= bytes_.size()) fail("the syntax tree ends early");
    if (error_) return nullptr;
    unsigned kind = static_cast<unsigned char>(bytes_[at_++]);
    if (kind >= kind_count) {
      fail("an unknown kind of node");
      return nullptr;
    }
    if (static_cast<Kind>(kind) == Kind::none && none_) return none_;
    Node* made = tree_.arena.make<Node>();
    made->kind = static_cast<Kind>(kind);
    made->id = tree_.node_count++;
    const Shape& shape = shape_of(made->kind);
    if (tree_.source && *made) made->span = span();
    if (shape.has('t')) made->text = string();
    if (shape.has('n')) made->number = static_cast<std::int64_t>(signed_bits());
    if (shape.has('r')) {
      std::uint64_t bits = 0;
      if (bytes_.size() - at_ < 8) {
        fail("the syntax tree ends early");
        return nullptr;
      }
      for (int i = 0; i < 8; ++i) bits |= std::uint64_t{static_cast<unsigned char>(bytes_[at_++])} << (8 * i);
      std::memcpy(&made->real, &bits, sizeof bits);
    }
    if (shape.has('d')) made->doc = string();
    std::uint64_t count = shape.varies() ? varint() : shape.children.size();
    if (count > bytes_.size() - at_) fail("more children than bytes in the syntax tree");
    if (error_) return nullptr;
    std::vector<const Node*> kids;   // grows as children come: a count is only a claim
    for (; count; --count) {
      kids.push_back(node(height + 1));
      if (error_) return nullptr;
    }
    made->kids = tree_.arena.copy(std::span<const Node* const>(kids));
    if (!well_formed(*made)) fail("an ill-formed node in the syntax tree");
    if (made->is(Kind::none)) none_ = made;
    return made;
  }

  std::string_view bytes_;
  Tree& tree_;
  std::size_t at_ = 0;
  std::uint64_t last_begin_ = 0;
  const char* error_ = nullptr;
  const Node* none_ = nullptr;
  std::vector<std::string_view> strings_;
};

}  // namespace

std::string encode(const Node& node) { return Encoder().encode(node); }

std::string encode_placed(const Node& node, bool keeps_docs) {
  Encoder encoder;
  encoder.is_placed = true;
  encoder.keeps_docs = keeps_docs;
  return encoder.encode(node);
}

std::expected<std::shared_ptr<const Tree>, std::string> decode(std::string_view bytes) { return decode_placed(bytes, nullptr); }

// A placed tree may be as large as any cell, so only the size of its message limits it.
std::expected<std::shared_ptr<const Tree>, std::string> decode_placed(std::string_view bytes, SourcePtr source) {
  auto tree = std::make_shared<Tree>();
  tree->source = std::move(source);
  auto root = Decoder(bytes, *tree).decode();
  if (!root) return std::unexpected(root.error());
  tree->root = *root;
  return tree;
}

}  // namespace m31::syntax
