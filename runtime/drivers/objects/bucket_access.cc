#include "runtime/drivers/objects/bucket_access.h"

#include "runtime/drivers/call_queue.h"

namespace m31::runtime {

std::expected<ObjectServer, Failure> BucketAccess::open_bucket(NativeFibril& self, IoThread& io,
                                                               const std::string& name) const {
  std::expected<AwsSettings, Failure> settings = std::unexpected(node_is_stopping());
  self.run_blocking(io.pool(), [&] { settings = find_aws_settings(sandbox.get()); });
  if (!settings) return std::unexpected(settings.error());
  auto bucket = S3Bucket::open(name, std::move(*settings));
  if (!bucket) return std::unexpected(bucket.error());
  return ObjectServer(client, allows, std::move(*bucket));
}

std::expected<ObjectServer, Failure> BucketAccess::open_web() const {
  return ObjectServer(client, allows, std::nullopt);
}

}  // namespace m31::runtime
