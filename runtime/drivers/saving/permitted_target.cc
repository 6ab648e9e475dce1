#include "runtime/drivers/saving/permitted_target.h"

#include "kernel/data/codec.h"
#include "runtime/base/concurrency/random.h"
#include "runtime/drivers/host_files.h"
#include "runtime/drivers/saving/object_upload.h"
#include "runtime/drivers/store/stored_driver.h"
#include "runtime/drivers/store/stored_or_throw.h"
#include "store/files/file_writer.h"
#include "store/files/shared_files.h"

namespace m31::runtime {
namespace {

constexpr const char* allows_no_login = "it allows no login";

}  // namespace

std::string PermittedTarget::obstacle(const PartPermit::Folder& place) const {
  if (!rights_.login) return allows_no_login;
  return ::access(place.path.c_str(), W_OK) == 0 ? "" : "it does not share the folder: " + system_message(errno);
}

std::string PermittedTarget::obstacle(const PartPermit::Store& place) const {
  auto* const shared = dynamic_cast<store::SharedFiles*>(rights_.store);
  if (!shared) return "only a member with the roles run and work may use its key for the store";
  return stored_or_throw(shared->generation()) == place.generation ? "" : "it belongs to another shared store";
}

std::string PermittedTarget::obstacle(const PartPermit::Upload& place) const {
  if (!rights_.login) return allows_no_login;
  if (place.urls.empty()) return "the headers of the save may be secret, so only the shell sends them";
  const auto url = parse_url(place.urls[0], nullptr);
  return url && (rights_.is_beside_shell || !is_loopback(url->host)) ? "" : "only the shell's machine has that server";
}

void PermittedTarget::check(const SaveContext& context) {
  context.block([&] {
    if (std::string why = std::visit([this](const auto& place) { return obstacle(place); }, place_); !why.empty())
      throw Failure{ErrorKind::denied, std::move(why)};
  });
}

Fd PermittedTarget::open_draft() {
  const auto* const inbox = std::get_if<PartPermit::Folder>(&place_);
  return inbox ? or_throw(open_linkable_draft(inbox->path + "/-")) : SaveTarget::open_draft();
}

std::string PermittedTarget::write(const SaveContext& context, const DraftFile& draft,
                                   const PartPermit::Folder& place) {
  std::string name = std::to_string(random_word());
  context.block([&] { or_throw(publish_draft(place.path + "/" + name, draft.file())); });
  return name;
}

std::string PermittedTarget::write(const SaveContext& context, const DraftFile& draft, const PartPermit::Store&) const {
  store::FileWriter writer(*rights_.store);
  writer.hold_back();
  or_throw(StoredDriver::begin_file(writer, {}, draft.path()));
  draft.read(0, draft.file_bytes(),
             [&](std::string_view part) { context.block([&] { stored_or_throw(writer.add(part)); }); });
  std::string proof;
  context.block([&] {
    stored_or_throw(writer.end());
    proof = stored_or_throw(writer.leave_to_other()).at(0);
  });
  return proof;
}

// A redirect is not followed, because it could turn the request into a GET.
std::string PermittedTarget::write(const SaveContext& context, const DraftFile& draft,
                                   const PartPermit::Upload& place) {
  ObjectServer server(
      *rights_.login, [](const Url&) { return false; }, std::nullopt, place.terms);
  auto etags = or_failure([&] { return put_pieces(context, server, draft, place.urls); });
  has_expired_ = server.has_met_expiry();
  return codec::encode(or_throw(std::move(etags)));
}

void PermittedTarget::publish(const SaveContext& context, const DraftFile& draft) {
  std::string proof = std::visit([&](const auto& place) { return write(context, draft, place); }, place_);
  written_.push_back({draft.path().substr(folder().size(), draft.path().size() - path().size()), std::move(proof)});
}

}  // namespace m31::runtime
