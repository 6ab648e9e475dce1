// Reads XML with Expat, as a tree of elements or as rows. Expat limits the expansion of internal entities. It would
// silently drop a reference to an external one, so that is made an error here.
#include <expat.h>
#include <fmt/format.h>
#include <strings.h>

#include <algorithm>
#include <memory>
#include <set>
#include <unordered_map>
#include <utility>

#include "kernel/base/utf8.h"
#include "kernel/words/text/transcoder.h"
#include "runtime/sidecars/parse/documents.h"
#include "runtime/sidecars/parse/western_encoding.h"

namespace m31::runtime {
namespace {

using data::DocumentMark;

struct XmlElement {
  std::string tag, text, tail;  // The text precedes the first child, and the tail follows the end tag.
  std::vector<std::pair<std::string, std::string>> attributes;
  std::vector<XmlElement> children;
};

int describe_windows_1252(void*, const char* name, XML_Encoding* encoding) {
  if (::strcasecmp(name, western_encoding) != 0) return XML_STATUS_ERROR;
  for (std::size_t code = 0; code < std::size(encoding->map); ++code) {
    const auto transcoder = words::Transcoder::open(western_encoding);
    if (!transcoder) return XML_STATUS_ERROR;
    const std::string utf8 = transcoder->read(std::string(1, static_cast<char>(code)));
    encoding->map[code] =
        utf8.empty() ? -1 : static_cast<int>(words::decode(utf8.data(), utf8.data() + utf8.size()).cp);
  }
  return XML_STATUS_OK;
}

class XmlTreeReader {
 public:
  explicit XmlTreeReader(bool is_utf8) : parser_(XML_ParserCreate(is_utf8 ? "UTF-8" : nullptr), XML_ParserFree) {
    if (!parser_) throw std::bad_alloc();
    XML_SetUserData(parser_.get(), this);
    XML_SetElementHandler(
        parser_.get(), [](void* self, const char* tag, const char** attributes) { of(self).begin(tag, attributes); },
        [](void* self, const char*) { of(self).open_.pop_back(); });
    XML_SetCharacterDataHandler(parser_.get(), [](void* self, const char* bytes, int size) {
      XmlElement& parent = *of(self).open_.back();
      (parent.children.empty() ? parent.text : parent.children.back().tail)
          .append(bytes, static_cast<std::size_t>(size));
    });
    XML_SetExternalEntityRefHandler(parser_.get(), [](XML_Parser, const char*, const char*, const char*, const char*) {
      return int{XML_STATUS_ERROR};
    });
    XML_SetSkippedEntityHandler(parser_.get(), [](void* self, const char* name, int is_parameter) {
      if (!is_parameter) of(self).refuse_entity(name);
    });
    XML_SetEntityDeclHandler(parser_.get(), [](void* self, const char* name, int is_parameter, const char*, int,
                                               const char*, const char*, const char*, const char*) {
      if (!is_parameter) of(self).entities_.insert(name);
    });
    XML_SetUnknownEncodingHandler(parser_.get(), describe_windows_1252, nullptr);
  }

  const XmlElement& read(std::string_view text) {
    if (XML_Parse(parser_.get(), text.data(), static_cast<int>(text.size()), XML_TRUE) == XML_STATUS_OK)
      return document_.children.front();
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wdeprecated-declarations"
    // The Expat of Debian 13 deprecates these two for 64-bit versions, which that of Debian 12 lacks.
    throw DocumentError(XML_GetCurrentLineNumber(parser_.get()), XML_GetCurrentColumnNumber(parser_.get()) + 1,
                        problem());
#pragma GCC diagnostic pop
  }

 private:
  static XmlTreeReader& of(void* self) { return *static_cast<XmlTreeReader*>(self); }

  void begin(const char* tag, const char** attributes) {
    if (open_.size() > data::document_levels_max) stop(about_deep_nesting());
    XmlElement& element = open_.back()->children.emplace_back();
    element.tag = tag;
    for (; *attributes; attributes += 2) element.attributes.emplace_back(attributes[0], attributes[1]);
    open_.push_back(&element);
    if (!element.attributes.empty()) check_entities_in_tag();
  }

  // If there is an external DTD, Expat drops an unknown entity in an attribute without calling any handler.
  void check_entities_in_tag() {
    markup_.clear();
    XML_SetDefaultHandlerExpand(parser_.get(), [](void* self, const char* bytes, int size) {
      of(self).markup_.append(bytes, static_cast<std::size_t>(size));
    });
    XML_DefaultCurrent(parser_.get());
    XML_SetDefaultHandlerExpand(parser_.get(), nullptr);
    for (std::size_t at = 0; (at = markup_.find('&', at)) != std::string::npos; ++at) {
      const std::string name = markup_.substr(at + 1, markup_.find(';', at) - at - 1);
      if (!name.starts_with('#') && !entities_.contains(name)) return refuse_entity(name);
    }
  }

  void refuse_entity(std::string_view name) {
    stop(fmt::format("the entity &{}; is not defined in the document, and an external DTD is never read", name));
  }

  void stop(std::string reason) {
    stop_reason_ = std::move(reason);
    XML_StopParser(parser_.get(), XML_FALSE);
  }

  std::string problem() const {
    if (!stop_reason_.empty()) return stop_reason_;
    const XML_Error error = XML_GetErrorCode(parser_.get());
    if (error == XML_ERROR_EXTERNAL_ENTITY_HANDLING)
      return "external entities are never read: put the content into the document";
    if (error == XML_ERROR_UNKNOWN_ENCODING)
      return "this encoding is not supported: convert the file to UTF-8 with `iconv`";
    if (error == XML_ERROR_INVALID_TOKEN)
      return "this character is not allowed here: write & as &amp; and < as &lt;, and save the file as UTF-8";
    if ((error == XML_ERROR_TAG_MISMATCH || error == XML_ERROR_NO_ELEMENTS) && open_.size() > 1)
      return fmt::format("the element <{}> is not closed", open_.back()->tag);
    return XML_ErrorString(error);
  }

  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser_;
  XmlElement document_;
  std::vector<XmlElement*> open_{&document_};
  std::set<std::string> entities_{"amp", "apos", "gt", "lt", "quot"};
  std::string markup_, stop_reason_;
};

void write_xml_tree(const XmlElement& element, DocumentWriter& out) {
  const auto entry = [&](std::string_view name, std::string_view value) {
    out.key(name);
    out.string(value);
  };
  out.mark(DocumentMark::map);
  entry("tag", element.tag);
  out.key("attributes");
  out.mark(DocumentMark::map);
  for (const auto& [name, value] : element.attributes) entry(name, value);
  out.mark(DocumentMark::end);
  entry("text", element.text);
  out.key("children");
  out.mark(DocumentMark::list);
  for (const XmlElement& child : element.children) write_xml_tree(child, out);
  out.mark(DocumentMark::end);
  entry("tail", element.tail);
  out.mark(DocumentMark::end);
}

void append_inner_text(const XmlElement& element, std::string& text) {
  text += element.text;
  for (const XmlElement& child : element.children) {
    append_inner_text(child, text);
    text += child.tail;
  }
}

// XML Schema marks a missing value with xsi:nil="true".
bool is_nil_mark(std::string_view attribute) { return attribute.ends_with(":nil") || attribute == "xmlns:xsi"; }
bool is_nil(const XmlElement& element) {
  return std::ranges::any_of(element.attributes, [](const auto& attribute) {
    return attribute.first.ends_with(":nil") && (attribute.second == "true" || attribute.second == "1");
  });
}

// What the elements at one path have in common. It gives a column the same form in all rows, so that a book with one
// author has a list of authors if another book has two.
class XmlColumn {
 public:
  void survey(const XmlElement& element) {
    has_text_ = has_text_ || !words::trim(element.text).empty();
    for (const auto& attribute : element.attributes)
      if (!is_nil_mark(attribute.first)) part("@" + attribute.first);
    for (const XmlElement& child : element.children) {
      has_text_ = has_text_ || !words::trim(child.tail).empty();
      XmlColumn& column = part(child.tag);
      if (std::exchange(column.last_parent_, &element) == &element) column.is_list_ = true;
      if (!is_nil(child)) column.survey(child);
    }
  }

  void write_row(const XmlElement& element, DocumentWriter& out) const {
    std::vector<std::vector<const XmlElement*>> children(parts_.size());
    std::vector<std::string_view> attributes(parts_.size());
    for (const XmlElement& child : element.children) children[places_.at(child.tag)].push_back(&child);
    for (const auto& [name, value] : element.attributes)
      if (!is_nil_mark(name)) attributes[places_.at("@" + name)] = value;
    out.mark(DocumentMark::map);
    for (std::size_t i = 0; i < parts_.size(); ++i) {
      const std::string& name = parts_[i].name_;
      const bool is_attribute = name.starts_with('@');
      out.key(is_attribute && !places_.contains(name.substr(1)) ? name.substr(1) : name);
      is_attribute ? write_cell(attributes[i], out) : parts_[i].write_all(children[i], out);
    }
    if (has_text_ || parts_.empty()) {
      out.key(places_.contains("text") || places_.contains("@text") ? "#text" : "text");
      write_text(element, out);
    }
    out.mark(DocumentMark::end);
  }

 private:
  XmlColumn& part(const std::string& name) {
    const auto [place, is_new] = places_.try_emplace(name, parts_.size());
    if (places_.size() > data::table_columns_max)
      throw DocumentError(
          fmt::format("the rows have more than {} columns: read the document without a name", data::table_columns_max));
    if (is_new) parts_.emplace_back().name_ = name;
    return parts_[place->second];
  }

  static void write_cell(std::string_view text, DocumentWriter& out) { text.empty() ? out.scalar({}) : out.cell(text); }

  static void write_text(const XmlElement& element, DocumentWriter& out) {
    std::string text;
    append_inner_text(element, text);
    write_cell(words::trim(text), out);
  }

  void write_all(const std::vector<const XmlElement*>& elements, DocumentWriter& out) const {
    if (!is_list_ && elements.empty()) return out.scalar({});
    if (is_list_) out.mark(DocumentMark::list);
    for (const XmlElement* const element : elements)
      is_nil(*element) ? out.scalar({}) : parts_.empty() ? write_text(*element, out) : write_row(*element, out);
    if (is_list_) out.mark(DocumentMark::end);
  }

  std::string name_;  // The name of an attribute begins with @.
  std::vector<XmlColumn> parts_;
  std::unordered_map<std::string, std::size_t> places_;
  const XmlElement* last_parent_ = nullptr;
  bool is_list_ = false, has_text_ = false;
};

void find_xml_rows(const XmlElement& element, std::string_view name, std::vector<const XmlElement*>& rows,
                   std::set<std::string_view>& some_tags) {
  constexpr std::size_t shown_tags_max = 20;
  if (element.tag == name) rows.push_back(&element);
  if (some_tags.size() < shown_tags_max) some_tags.insert(element.tag);
  for (const XmlElement& child : element.children) find_xml_rows(child, name, rows, some_tags);
}

}  // namespace

void read_xml(std::string_view text, bool is_utf8, std::string_view row_name, DocumentWriter& out) {
  XmlTreeReader reader(is_utf8);
  const XmlElement& root = reader.read(text);
  if (row_name.empty()) return write_xml_tree(root, out);
  std::vector<const XmlElement*> rows;
  std::set<std::string_view> some_tags;
  find_xml_rows(root, row_name, rows, some_tags);
  if (rows.empty()) {
    std::string message = fmt::format("xml: no element is named `{:.80}`; the document's elements include", row_name);
    for (const std::string_view tag : some_tags) message += fmt::format(" <{:.80}>", tag);
    out.warn(std::move(message));
  }
  XmlColumn columns;
  for (const XmlElement* const row : rows) columns.survey(*row);
  out.mark(DocumentMark::list);
  for (const XmlElement* const row : rows) columns.write_row(*row, out);
  out.mark(DocumentMark::end);
}

}  // namespace m31::runtime
