// ObjectUpload: writes one object to S3, where it appears whole or not at all. A large one is a multipart upload, whose
// pieces are sent side by side.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "runtime/drivers/objects/object_server.h"
#include "runtime/drivers/saving/draft_file.h"
#include "runtime/drivers/saving/part_permit.h"

namespace m31::runtime {

class ObjectUpload {
 public:
  struct Guard {
    // It throws if the object must no longer be written. Otherwise the write is conditional on the object's ETag.
    std::function<void(const SaveContext&)> check;
    std::string writer;  // This random ID is kept with the object.
  };
  ObjectUpload(const SaveContext& context, std::shared_ptr<ObjectServer> server, const S3Address& address,
               Guard guard = {});

  void begin_pieces();  // It also shows whether the object may be written.
  void write(const DraftFile& draft);
  void write_bytes(std::string bytes);  // It makes a single request.
  // Begins the upload, and returns signed URLs to which another process can put the pieces of about so many bytes.
  // A further call means that they have expired, and returns new ones.
  PartPermit::Upload permit(std::uint64_t bytes);
  void complete(const std::vector<std::string>& etags);
  const std::string& target() const { return target_; }
  // Returns the target that has to be deleted to free the pieces, or an empty string if there are none.
  const std::string& unfinished() const { return unfinished_; }

 private:
  struct Pieces;
  ObjectServer::Request request(std::string method, std::string target, std::string body = {}) const;
  void send_pieces(const DraftFile& draft, const std::shared_ptr<Pieces>& pieces);
  std::expected<HttpResponse, Failure> ask_guarded(const ObjectServer::Request& last);
  void write_pieces(const DraftFile& draft);
  bool has_arrived();

  const SaveContext& context_;
  const std::shared_ptr<ObjectServer> server_;
  const std::string name_, target_;
  const std::string mark_;  // It is random, and is kept with the object.
  const Guard guard_;
  std::string unfinished_;
  std::uint64_t signed_generation_ = 0;  // See AwsKeys.
};

// Returns the ETags.
std::vector<std::string> put_pieces(const SaveContext& context, ObjectServer& server, const DraftFile& draft,
                                    const std::vector<std::string>& urls);
bool is_safe_etag(std::string_view etag);  // It can be put into XML.

}  // namespace m31::runtime
