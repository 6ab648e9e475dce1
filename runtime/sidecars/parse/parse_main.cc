// m31-parse: parses hostile input (HTML, archives, YAML, TOML, XML, xlsx, SQL) for a node, one request after the other on
// descriptor 0, until it is closed. Started by runtime/drivers/parse_client, killed by it when a deadline
// passes; whatever happens to this process, the caller gets an error value and the node goes on.
#include <errno.h>
#include <stdio.h>
#include <unistd.h>

#include <charconv>
#include <cstring>
#include <memory>
#include <new>
#include <string_view>

#include "kernel/words/text/transcoder.h"
#include "runtime/base/io/fd.h"
#include "runtime/sidecars/parse/archive.h"
#include "runtime/base/processes/confine.h"
#include "runtime/sidecars/parse/documents.h"
#include "runtime/sidecars/parse/links.h"
#include "runtime/sidecars/parse/members.h"
#include "runtime/sidecars/parse/parse_frame.h"
#include "runtime/sidecars/parse/s3_listing.h"
#include "runtime/sidecars/parse/tables.h"
#include "runtime/sidecars/parse/western_encoding.h"

namespace m31::runtime {
namespace {

constexpr unsigned processor_time_s = 60;

bool read_all(char* to, std::size_t size_bytes) {
  while (size_bytes > 0) {
    ssize_t got = read(0, to, size_bytes);
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return false;
    to += got;
    size_bytes -= static_cast<std::size_t>(got);
  }
  return true;
}

bool reply(ParseVerdict verdict, std::string_view payload) {
  ParseReplyHead head{parse_magic, verdict, payload.size()};
  return write_all(0, {reinterpret_cast<const char*>(&head), sizeof head}) && write_all(0, payload);
}

ParseResult perform(const ParseRequestHead& head, std::string_view base, std::string_view body, Payload& payload) {
  switch (head.task) {
    case ParseTask::links: return find_links(base, body, payload);
    case ParseTask::unzip: return unzip(body, head.entries_max, payload);
    case ParseTask::files: return unzip_files(body, head.entries_max, payload);
    case ParseTask::gunzip: return gunzip(body, payload);
    case ParseTask::read_xlsx: return read_xlsx(base, body, head.entries_max, payload);
    case ParseTask::write_xlsx: return write_xlsx(body, payload);
    case ParseTask::sql: return run_sql(base, body, payload);
    case ParseTask::s3_listing: return read_s3_listing(body, payload);
    case ParseTask::document: return read_document(base, body, payload);
    case ParseTask::members: return list_members(body, head.entries_max, payload);
    case ParseTask::member: return read_member(body, head.entries_max, std::string(base), payload);
  }
  return std::unexpected(Refusal{ParseVerdict::bad_data, "unknown task"});
}

// One request and its reply; false when there is no further one.
bool serve_one() {
  ParseRequestHead head;
  if (!read_all(reinterpret_cast<char*>(&head), sizeof head) || head.magic != parse_magic) return false;
  limit_processor_time(head.task == ParseTask::write_xlsx || head.task == ParseTask::sql ? long_task_s : processor_time_s);
  std::size_t size_bytes = head.base_bytes + head.body_bytes;
  std::unique_ptr<char[]> input(new char[size_bytes]);
  if (!read_all(input.get(), size_bytes)) return false;
  std::string_view base(input.get(), head.base_bytes), body(input.get() + head.base_bytes, head.body_bytes);
  Payload payload(head.limit_bytes);
  if (ParseResult result = perform(head, base, body, payload); !result)
    return reply(result.error().verdict, std::string_view(result.error().message).substr(0, refusal_bytes_max));
  return reply(ParseVerdict::done, payload.bytes());
}

}  // namespace
}  // namespace m31::runtime

int main(int argc, char** argv) {
  std::string_view parent = argc >= 2 ? argv[1] : "";
  int parent_pid = 0;
  if (std::from_chars(parent.data(), parent.data() + parent.size(), parent_pid).ec != std::errc()) {
    std::fputs("m31-parse is started by m31 to parse HTML and archives; it is not meant to be run directly\n", stderr);
    return 2;
  }
  // The C library could not load these modules in a confined process.
  using m31::words::Transcoder;
  const std::unique_ptr<Transcoder> loaded[] = {Transcoder::open(m31::runtime::western_encoding), Transcoder::open("UTF-16LE"),
                                                Transcoder::open("UTF-16BE")};
  if (m31::runtime::confine_process(parent_pid, {.opens_files = argc == 3}) == m31::runtime::Confined::orphaned) return 1;
  try {
    while (m31::runtime::serve_one()) {
    }
  } catch (const std::bad_alloc&) {
    m31::runtime::reply(m31::runtime::ParseVerdict::too_large, "parsing it takes more memory than the parser is allowed");
    _exit(3);
  }
  _exit(0);
}
