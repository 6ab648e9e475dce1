#include "runtime/drivers/objects/bucket_access.h"

#include "kernel/base/utf8.h"
#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/objects/s3_headers.h"
#include "runtime/drivers/or_throw.h"
#include "runtime/isolation/sandbox/sandbox.h"

namespace m31::runtime {
namespace {

void check_bucket_options(const BucketOptions& options, bool is_for_bucket) {
  if (const std::string fault = fault_of_object_headers(options.headers, is_for_bucket); !fault.empty())
    throw Failure{ErrorKind::value_error, "`headers:` cannot be sent: " + fault};
  if (!is_for_bucket && !options.profile.empty())
    throw Failure{ErrorKind::value_error,
                  "`profile:` only applies to an address like s3://BUCKET/KEY: leave it out for a URL"};
}

// Returns why the call gets no credentials, or null.
const char* reason_for_no_keys(const BucketAccess& access) {
  if (!access.sandbox || access.sandbox->only_slices())
    return access.options.is_anonymous ? "`anonymous: True` sends no credentials" : nullptr;
  if (!access.options.profile.empty())
    throw Failure{ErrorKind::denied, "code in a sandbox gets no credentials, so it cannot use `profile:`"};
  return "code in a sandbox gets no credentials";
}

// The files are read for each flow. Credentials are only looked up again if the settings have changed.
std::shared_ptr<AwsKeys> keys_for_access(NativeFibril& self, IoThread& io, const BucketAccess& access) {
  const char* const no_keys = reason_for_no_keys(access);
  AwsKeys::Setup setup{access.options.profile};
  const auto read = [&] {
    const AwsProfile profile = AwsProfile::select(setup.profile_option);
    setup.settings = find_aws_settings(profile);
    setup.source = no_keys ? AwsKeySource{.origin = no_keys} : AwsKeySource::of(profile);
  };
  if (!self.run_blocking(io.pool(), read)) throw node_is_stopping();
  if (no_keys) return std::make_shared<AwsKeys>(io, access.client, std::move(setup));
  std::shared_ptr<AwsKeys>& kept = access.keys[setup.profile_option];
  if (!kept || kept->setup() != setup) kept = std::make_shared<AwsKeys>(io, access.client, std::move(setup));
  return kept;
}

}  // namespace

BucketOptions BucketOptions::of(std::span<const data::Datum> arguments) {
  if (arguments.empty()) return {};
  const data::Datum& name = arguments[0].items.empty() ? arguments[0] : arguments[0].items[0];
  BucketOptions options{std::string(name.text.view()), arguments[1].integer != 0};
  const std::vector<data::Datum>& entries = arguments[2].items;
  for (std::size_t i = 0; i + 1 < entries.size(); i += 2)
    options.headers.emplace_back(words::lower(entries[i].text.view()), entries[i + 1].text.view());
  return options;
}

std::expected<ObjectServer, Failure> BucketAccess::open_bucket(NativeFibril& self, IoThread& io,
                                                               const std::string& name) const {
  return or_failure([&] {
    check_bucket_options(options, true);
    const std::shared_ptr<AwsKeys> found = keys_for_access(self, io, *this);
    return ObjectServer(client, allows, or_throw(S3Bucket::open(name, found->setup().settings, found)),
                        {options.headers});
  });
}

std::expected<ObjectServer, Failure> BucketAccess::open_web() const {
  return or_failure([&] {
    check_bucket_options(options, false);
    return ObjectServer(client, allows, std::nullopt, {options.headers});
  });
}

}  // namespace m31::runtime
