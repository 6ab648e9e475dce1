#include "runtime/sidecars/parse/s3_listing.h"

#include <expat.h>

#include <memory>
#include <string>
#include <vector>

#include "kernel/base/strings.h"

namespace m31::runtime {
namespace {

struct Listing {
  struct Object {
    std::string key, size, etag;
  };
  std::vector<Object> objects;
  std::string root, next_token, is_truncated, encoding;
  int depth = 0;
  bool is_in_object = false;
  std::string* field = nullptr;  // Text goes there.

  void begin(std::string_view name) {
    field = nullptr;
    if (++depth == 1) root = name;
    if (depth == 2) {
      is_in_object = name == "Contents" || name == "CommonPrefixes";
      if (is_in_object) objects.emplace_back();
      if (name == "NextContinuationToken") field = &next_token;
      if (name == "IsTruncated") field = &is_truncated;
      if (name == "EncodingType") field = &encoding;
    }
    if (depth == 3 && is_in_object) {
      if (name == "Key" || name == "Prefix") field = &objects.back().key;
      if (name == "Size") field = &objects.back().size;
      if (name == "ETag") field = &objects.back().etag;
    }
  }
};

bool parse_listing(std::string_view xml, Listing& listing) {
  const std::unique_ptr<XML_ParserStruct, decltype(&XML_ParserFree)> parser(XML_ParserCreate(nullptr), XML_ParserFree);
  if (!parser) throw std::bad_alloc();
  XML_SetUserData(parser.get(), &listing);
  XML_SetElementHandler(
      parser.get(), [](void* data, const char* name, const char**) { static_cast<Listing*>(data)->begin(name); },
      [](void* data, const char*) {
        static_cast<Listing*>(data)->field = nullptr;
        --static_cast<Listing*>(data)->depth;
      });
  XML_SetCharacterDataHandler(parser.get(), [](void* data, const char* bytes, int size) {
    if (std::string* const field = static_cast<Listing*>(data)->field)
      field->append(bytes, static_cast<std::size_t>(size));
  });
  return XML_Parse(parser.get(), xml.data(), static_cast<int>(xml.size()), XML_TRUE) == XML_STATUS_OK;
}

// Some servers write a blank as a plus sign, and all of them encode a real plus sign.
std::string form_decoded(std::string_view text) {
  std::string spaced(text);
  std::ranges::replace(spaced, '+', ' ');
  return percent_decoded(spaced);
}

}  // namespace

ParseResult read_s3_listing(std::string_view xml, Payload& items) {
  Listing listing;
  if (!parse_listing(xml, listing) || listing.root != "ListBucketResult")
    return std::unexpected(Refusal{ParseVerdict::bad_data, "the answer is not a listing; is this an S3 server?"});
  const bool has_more = listing.is_truncated == "true";
  if (has_more && listing.next_token.empty())
    return std::unexpected(Refusal{ParseVerdict::bad_data, "the server does not support ListObjectsV2"});
  bool fits = items.add_item(has_more ? listing.next_token : "");
  for (const Listing::Object& object : listing.objects)
    fits = fits && items.add_item(listing.encoding == "url" ? form_decoded(object.key) : object.key) &&
           items.add_item(object.size) && items.add_item(object.etag);
  return fits ? ParseResult() : std::unexpected(items.too_large());
}

}  // namespace m31::runtime
