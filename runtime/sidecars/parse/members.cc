#include "runtime/sidecars/parse/members.h"

#include <fmt/format.h>

#include <unordered_map>

#include "runtime/sidecars/parse/documents.h"

namespace m31::runtime {
namespace {

ParseResult visit_members(std::string_view archive, std::uint64_t entries_max, const VisitMember& visit) {
  // A zip archive may begin with anything, and ends with this record and a comment. A tar archive ends with zeros.
  constexpr std::size_t end_record_bytes = 22, comment_bytes_max = 65'535;
  const std::string_view tail =
      archive.substr(archive.size() - std::min(archive.size(), end_record_bytes + comment_bytes_max));
  const std::string_view end = tail.substr(std::min(tail.rfind("PK\x05\x06"), tail.size()));
  const auto byte = [&](std::size_t at) { return std::size_t{static_cast<unsigned char>(end[at])}; };
  const bool is_zip = archive.starts_with("PK\x03\x04") ||
                      (end.size() >= end_record_bytes && end.size() == end_record_bytes + byte(20) + 256 * byte(21));
  return (is_zip ? visit_zip : visit_tar)(archive, entries_max, visit);
}

// `tar -c .` puts "./" before every path.
std::string_view member_key(std::string_view path) { return path.substr(path.starts_with("./") ? 2 : 0); }

}  // namespace

ParseResult list_members(std::string_view archive, std::uint64_t entries_max, Payload& document) try {
  data::write_sized("", document.bytes());
  DocumentWriter out(document);
  std::unordered_map<std::string, std::uint64_t> sizes;
  out.mark(data::DocumentMark::list);
  ParseResult result = visit_members(archive, entries_max, [&](const ArchiveMember& member) {
    const std::uint64_t size_bytes = member.same_as.empty() ? member.size_bytes : sizes[std::string(member.same_as)];
    sizes[std::string(member.path)] = size_bytes;
    out.mark(data::DocumentMark::list);
    out.string(member.path);
    out.scalar({data::PackedCell::Kind::integer, size_bytes});
    out.scalar({data::PackedCell::Kind::integer, static_cast<std::uint64_t>(member.modified_s)});
    out.mark(data::DocumentMark::end);
    return ParseResult();
  });
  out.mark(data::DocumentMark::end);
  return result;
} catch (const DocumentError&) {
  return std::unexpected(document.too_large());
}

// The last member of a path counts, because `tar -r` appends newer versions. A hard link takes another pass over the
// members before it.
ParseResult read_member(std::string_view archive, std::uint64_t entries_max, std::string path, Payload& bytes) {
  for (std::uint64_t count = entries_max;;) {
    std::uint64_t seen = 0, found = 0;
    std::string same_as;
    ParseResult result = visit_members(archive, entries_max, [&](const ArchiveMember& member) {
      if (++seen > count || member_key(member.path) != member_key(path)) return ParseResult();
      found = seen;
      same_as = member.same_as;
      bytes.bytes().clear();
      return member.read(bytes);
    });
    if (result && found == 0)
      return std::unexpected(
          Refusal{ParseVerdict::missing_member,
                  fmt::format("the archive has no regular file `{:.200}`: `jam.members` lists its files", path)});
    if (!result || same_as.empty()) return result;
    path = same_as;
    count = found - 1;
  }
}

}  // namespace m31::runtime
