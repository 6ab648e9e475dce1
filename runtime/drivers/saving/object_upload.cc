#include "runtime/drivers/saving/object_upload.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>

#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/objects/s3_checksum.h"
#include "runtime/drivers/objects/s3_signature.h"
#include "runtime/drivers/tables/revoked_updates.h"

namespace m31::runtime {
namespace {

constexpr std::uint64_t upload_piece_bytes = std::uint64_t{8} << 20, upload_pieces_max = 10'000;
constexpr std::size_t pieces_at_once_max = 4, upload_id_bytes_max = 2048, conditional_tries_max = 2;
constexpr std::int64_t conflict = 409;

Failure is_not_like_s3(const std::string& name, const HttpResponse& response) {
  return {ErrorKind::http_error,
          fmt::format("cannot write {}: the server answered {}, but did not confirm the upload; check that "
                      "AWS_ENDPOINT_URL names an S3 server",
                      name, response.status),
          response.status};
}

// Returns the ETag, which is safe to put into XML.
std::expected<std::string, Failure> etag_of_put(const std::string& name,
                                                const std::expected<HttpResponse, Failure>& response) {
  if (!response) return std::unexpected(response.error());
  std::string etag = response->header("etag");
  if (response->status >= 300 || !is_safe_etag(etag)) return std::unexpected(is_not_like_s3(name, *response));
  return etag;
}

}  // namespace

bool is_safe_etag(std::string_view etag) { return !etag.empty() && etag.find_first_of("<&") == std::string::npos; }

std::vector<std::string> put_pieces(const SaveContext& context, ObjectServer& server, const DraftFile& draft,
                                    const std::vector<std::string>& urls) {
  const std::uint64_t size = draft.file_bytes(), step = std::max(upload_piece_bytes, size / urls.size() + 1);
  std::vector<std::string> etags;
  for (std::uint64_t offset = 0; offset < size; offset += step) {
    ObjectServer::Request put{.name = draft.path(), .target = urls[etags.size()], .method = "PUT"};
    put.body = data::Text(draft.bytes(offset, std::min(step, size - offset)));
    context.block([&] { put.checksum = content_md5(put.body.view()); });
    etags.push_back(or_throw(etag_of_put(put.name, server.ask(context.self, put))));
  }
  return etags;
}

struct ObjectUpload::Pieces {
  std::vector<std::string> etags;
  std::map<std::size_t, std::weak_ptr<NativeFibril>> senders;
  std::optional<Failure> failure;

  void send(NativeFibril& self, ObjectServer& server, std::size_t number, const ObjectServer::Request& request) {
    auto etag = etag_of_put(request.name, server.ask(self, request));
    if (!etag && !failure) failure = etag.error();
    etags[number] = etag.value_or("");
    senders.erase(number);
  }
};

ObjectUpload::ObjectUpload(const SaveContext& context, std::shared_ptr<ObjectServer> server, const S3Address& address,
                           Guard guard)
    : context_(context),
      server_(std::move(server)),
      name_(address.shown()),
      target_(or_throw(address.target("write"))),
      mark_(!guard.writer.empty() ? guard.writer : fmt::format("{:016x}", random_word())),
      guard_(std::move(guard)) {}

// The server compares the signed hash with what it receives.
ObjectServer::Request ObjectUpload::request(std::string method, std::string target, std::string body) const {
  ObjectServer::Request made{.name = name_, .target = std::move(target), .verb = "write", .method = std::move(method)};
  context_.block([&] {
    made.body_hash = s3_body_hash(body);
    made.checksum = content_md5(body);
  });
  made.body = data::Text(std::move(body));
  return made;
}

void ObjectUpload::begin_pieces() {
  ObjectServer::Request begin = request("POST", target_ + "?uploads");
  begin.begin = [&] { return HttpHeaders{{upload_mark_header, mark_}}; };
  const HttpResponse response = or_throw(server_->ask(context_.self, begin));
  const std::string id = s3_field(response, "UploadId", upload_id_bytes_max);
  if (id.empty()) throw is_not_like_s3(name_, response);
  unfinished_ = target_ + "?uploadId=" + data::percent_encoded(id);
}

PartPermit::Upload ObjectUpload::permit(std::uint64_t bytes) {
  if (unfinished_.empty())
    begin_pieces();
  else
    or_throw(server_->keys()->replace(context_.self, signed_generation_));
  signed_generation_ = server_->keys()->generation();
  std::vector<std::string> urls(std::min(bytes / (pieces_at_once_max * upload_piece_bytes) + 1, upload_pieces_max));
  for (std::size_t i = 0; i < urls.size(); ++i)
    urls[i] = server_->url_for_upload(fmt::format("{}&partNumber={}", unfinished_, i + 1)).value_or("");
  std::erase(urls, "");
  return {urls, server_->terms_for_agents()};
}

void ObjectUpload::send_pieces(const DraftFile& draft, const std::shared_ptr<Pieces>& pieces) {
  const auto await_fewer_than = [&](std::size_t count) {
    context_.wait_until([&] { return pieces->senders.size() < count || pieces->failure; });
    if (const std::optional<Failure>& failure = pieces->failure) throw Failure(*failure);
  };
  const std::uint64_t size = draft.file_bytes(), step = std::max(upload_piece_bytes, size / upload_pieces_max + 1);
  pieces->etags.resize((size + step - 1) / step);
  for (std::size_t number = 0; number < pieces->etags.size(); ++number) {
    ObjectServer::Request put = request("PUT", fmt::format("{}&partNumber={}", unfinished_, number + 1),
                                        draft.bytes(number * step, std::min(step, size - number * step)));
    await_fewer_than(pieces_at_once_max);
    pieces->senders.try_emplace(number);
    context_.io.fibrils().start(
        [pieces, number, server = server_, put = std::move(put), wake = context_.waker()](NativeFibril& self) {
          pieces->senders[number] = self.weak_from_this();
          if (!pieces->failure) pieces->send(self, *server, number, put);
          wake();
        });
  }
  await_fewer_than(1);
}

// The condition also fails if a response was lost, and some servers reject all conditions. The last try has none.
std::expected<HttpResponse, Failure> ObjectUpload::ask_guarded(const ObjectServer::Request& last) {
  for (unsigned tries = 0; guard_.check; ++tries) {
    const auto old = server_->ask(context_.self, {.target = target_, .method = "HEAD"});
    guard_.check(context_);
    const bool is_known = old ? !old->header("etag").empty() : old.error().kind == ErrorKind::not_found;
    if (!is_known || tries == conditional_tries_max) break;
    ObjectServer::Request conditional = last;
    conditional.begin = [&] {
      HttpHeaders headers = last.begin ? last.begin() : HttpHeaders();
      headers.emplace_back(old ? "if-match" : "if-none-match", old ? old->header("etag") : "*");
      return headers;
    };
    auto response = server_->ask(context_.self, conditional);
    const std::int64_t status = response ? response->status : response.error().code;
    if (status < 400 || status == 500 || status > 501 || (status == conflict && last.method == "POST")) return response;
  }
  return server_->ask(context_.self, last);
}

bool ObjectUpload::has_arrived() {
  const auto response = server_->ask(context_.self, request("HEAD", target_));
  return response && response->header(upload_mark_header) == mark_;
}

void ObjectUpload::complete(const std::vector<std::string>& etags) {
  std::string list;
  for (std::size_t i = 0; i < etags.size(); ++i)
    list += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>{}</ETag></Part>", i + 1, etags[i]);
  const auto response =
      ask_guarded(request("POST", unfinished_, "<CompleteMultipartUpload>" + list + "</CompleteMultipartUpload>"));
  const bool is_confirmed = response && response->body.view().contains("</CompleteMultipartUploadResult>");
  // If only the answer to an earlier try was lost, the server no longer knows the upload.
  if (!is_confirmed && !has_arrived()) throw response ? is_not_like_s3(name_, *response) : response.error();
  unfinished_.clear();
}

void ObjectUpload::write_bytes(std::string bytes) {
  ObjectServer::Request put = request("PUT", target_, std::move(bytes));
  if (!guard_.writer.empty()) put.begin = [&] { return HttpHeaders{{upload_mark_header, mark_}}; };
  or_throw(etag_of_put(name_, ask_guarded(put)));
}

// After a conflict with another request, Amazon requires the whole upload to begin again.
void ObjectUpload::write(const DraftFile& draft) {
  if (draft.file_bytes() <= upload_piece_bytes) return write_bytes(draft.bytes(0, draft.file_bytes()));
  for (unsigned tries = 1;; ++tries) {
    auto written = or_failure([&] { write_pieces(draft); });
    if (written || written.error().code != conflict || tries == conditional_tries_max)
      return or_throw(std::move(written));
    std::ignore = server_->ask(context_.self, request("DELETE", std::exchange(unfinished_, {})));
  }
}

void ObjectUpload::write_pieces(const DraftFile& draft) {
  begin_pieces();
  const auto pieces = std::make_shared<Pieces>();
  try {
    send_pieces(draft, pieces);
  } catch (const Failure& failure) {
    pieces->failure = failure;
  }
  for (const auto& [number, sender] : std::exchange(pieces->senders, {}))
    if (const auto alive = sender.lock()) alive->cancel();
  if (const std::optional<Failure>& failure = pieces->failure) throw Failure(*failure);
  complete(pieces->etags);
}

}  // namespace m31::runtime
