// BucketAccess: the rights with which one call of `http.files` or `http.save` reaches a server.
#pragma once

#include <functional>
#include <memory>
#include <span>
#include <string>

#include "runtime/drivers/objects/object_server.h"

namespace m31::runtime {

struct BucketOptions {
  std::string profile;
  bool is_anonymous = false;
  HttpHeaders headers;

  // The arguments are either absent, or `profile:`, `anonymous:` and `headers:`.
  static BucketOptions of(std::span<const data::Datum> arguments);
};

struct BucketAccess {
  HttpClient& client;
  std::function<bool(const Url&)> allows;  // See ObjectServer.
  std::shared_ptr<Sandbox> sandbox;        // It may be null. Only a slice gets credentials.
  AwsKeysByProfile& keys;
  BucketOptions options;

  std::expected<ObjectServer, Failure> open_bucket(NativeFibril& self, IoThread& io, const std::string& name) const;
  std::expected<ObjectServer, Failure> open_web() const;
};

}  // namespace m31::runtime
