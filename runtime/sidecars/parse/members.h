// Lists the files of a zip or tar archive, or reads one of them.
#pragma once

#include <cstdint>
#include <functional>
#include <string_view>

#include "runtime/sidecars/parse/payload.h"

namespace m31::runtime {

// Writes a list of [path, size, seconds since 1970] in the form of kernel/data/packed_document.h.
ParseResult list_members(std::string_view archive, std::uint64_t entries_max, Payload& document);
ParseResult read_member(std::string_view archive, std::uint64_t entries_max, std::string path, Payload& bytes);

struct ArchiveMember {
  std::string_view path;
  std::uint64_t size_bytes = 0;
  std::int64_t modified_s = 0;
  std::string_view same_as;  // A hard link has the contents of this earlier member.
  std::function<ParseResult(Payload&)> read;
};
using VisitMember = std::function<ParseResult(const ArchiveMember&)>;

// These visit the regular files in order, and stop at the first refusal.
ParseResult visit_zip(std::string_view bytes, std::uint64_t entries_max, const VisitMember& visit);
ParseResult visit_tar(std::string_view bytes, std::uint64_t entries_max, const VisitMember& visit);

}  // namespace m31::runtime
