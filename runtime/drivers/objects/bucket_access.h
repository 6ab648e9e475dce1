// BucketAccess: the rights with which one call of `http.files` or `http.save` reaches a server.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "runtime/drivers/objects/object_server.h"

namespace m31::runtime {

struct BucketAccess {
  HttpClient& client;
  std::function<bool(const Url&)> allows;  // See ObjectServer.
  std::shared_ptr<Sandbox>
      sandbox;  // It may be null. The credentials of this machine are only used outside of sandboxes.

  std::expected<ObjectServer, Failure> open_bucket(NativeFibril& self, IoThread& io, const std::string& name) const;
  std::expected<ObjectServer, Failure> open_web() const;
};

}  // namespace m31::runtime
