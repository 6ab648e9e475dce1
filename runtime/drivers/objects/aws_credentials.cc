#include "runtime/drivers/objects/aws_credentials.h"

#include <cstring>

#include "kernel/data/json_events.h"
#include "runtime/drivers/objects/s3_bucket.h"

namespace m31::runtime {
namespace {

// Collects the strings and integers of the outermost object.
class CredentialFields final : public data::JsonEvents {
 public:
  AwsSection found;

  void none() override {}
  void boolean(bool) override {}
  void real(double) override {}
  void integer(std::int64_t value) override { text(std::to_string(value)); }
  void text(std::string_view value) override {
    if (depth_ == 1) found[name_] = value;
  }
  void key(std::string_view name) override { name_ = name; }
  void begin_object() override { ++depth_; }
  void end_object() override { --depth_; }
  void begin_list() override { ++depth_; }
  void end_list() override { --depth_; }

 private:
  std::string name_;
  int depth_ = 0;
};

std::optional<std::time_t> read_key_expiry(const std::string& text) {
  if (text.empty()) return std::nullopt;
  std::tm parts{}, zone{};
  const char* rest = ::strptime(text.c_str(), text.find('T') == 10 ? "%Y-%m-%dT%T" : "%Y-%m-%d %T", &parts);
  if (rest) rest += std::strspn(rest, ".0123456789");
  if (!rest || (*rest && std::strcmp(rest, "UTC") != 0 && !::strptime(rest, "%z", &zone)))
    throw Failure{ErrorKind::denied, "the Expiration in the response is not a time like 2030-01-31T12:00:00Z"};
  return ::timegm(&parts) - zone.tm_gmtoff;
}

AwsCredentials credentials_of_fields(const std::function<std::string(const char*)>& field) {
  for (const char* const name : {"AccessKeyId", "SecretAccessKey"})
    if (field(name).empty()) throw Failure{ErrorKind::denied, std::string("the response has no ") + name};
  return {field("AccessKeyId"), field("SecretAccessKey"), field(field("Token").empty() ? "SessionToken" : "Token"),
          read_key_expiry(field("Expiration"))};
}

}  // namespace

AwsCredentials AwsCredentials::from_json(std::string text, bool needs_version) {
  CredentialFields fields;
  if (!data::read_json(text.data(), text.size(), fields))
    throw Failure{ErrorKind::denied, "the response is not valid JSON"};
  if (needs_version && fields.found["Version"] != "1")
    throw Failure{ErrorKind::denied, "the response must have \"Version\": 1"};
  return credentials_of_fields([&](const char* name) { return fields.found[name]; });
}

AwsCredentials AwsCredentials::from_xml(const HttpResponse& response) {
  return credentials_of_fields([&](const char* name) { return s3_field(response, name, text_bytes_max); });
}

}  // namespace m31::runtime
