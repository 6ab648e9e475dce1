// AwsKeys: the current credentials of one source, which all flows with the same settings share.
//
// A look-up has a fibril of its own. Requests therefore continue with the old credentials while those are valid, and
// cancelling one request does not affect the others that wait. It is used on the I/O thread.
#pragma once

#include <map>
#include <memory>

#include "runtime/drivers/http/http_client.h"
#include "runtime/drivers/objects/aws_key_source.h"
#include "runtime/drivers/objects/aws_settings.h"

namespace m31::runtime {

class AwsKeys : public std::enable_shared_from_this<AwsKeys> {
 public:
  struct Setup {
    std::string profile_option;
    AwsSettings settings;
    AwsKeySource source;
    bool operator==(const Setup&) const = default;
  };
  AwsKeys(IoThread& io, HttpClient& client, Setup setup);

  const Setup& setup() const { return setup_; }
  const AwsCredentials& current() const { return current_; }
  std::string origin() const;                               // See AwsKeySource.
  std::uint64_t generation() const { return generation_; }  // It increases whenever the credentials change.

  void renew_if_due();  // It does not wait.
  std::expected<void, Failure> await_valid(NativeFibril& self);
  // A server has refused the credentials of this generation. Returns whether there are other ones now.
  std::expected<bool, Failure> replace(NativeFibril& self, std::uint64_t refused);

 private:
  bool lasts(std::time_t seconds) const;
  void start_lookup();
  std::expected<void, Failure> await_lookup(NativeFibril& self);
  void look_up(NativeFibril& self);
  void reread_source(NativeFibril& self);

  IoThread& io_;
  HttpClient& client_;
  Setup setup_;
  AwsCredentials current_;
  std::uint64_t generation_ = 0;  // It is 0 until a look-up has succeeded.
  std::time_t renew_at_ = 0;
  bool is_looking_up_ = false;
  std::expected<void, Failure> last_lookup_;
  std::vector<NativeFibril*> waiting_;
};

using AwsKeysByProfile = std::map<std::string, std::shared_ptr<AwsKeys>>;

}  // namespace m31::runtime
