#include "runtime/drivers/objects/aws_keys.h"

#include <algorithm>

#include "runtime/drivers/call_queue.h"
#include "runtime/drivers/objects/aws_key_lookup.h"
#include "runtime/drivers/or_throw.h"

namespace m31::runtime {
namespace {

constexpr std::time_t key_renewal_lead_s = 900;
constexpr std::time_t key_rest_s_min = 10;  // With less time than this left, requests wait for the renewal.

// A source may fail, or return the old credentials until shortly before they expire. Each look-up then halves the wait.
std::time_t key_renewal_time(std::time_t expiry, std::time_t now) {
  return std::max({expiry - key_renewal_lead_s, now + (expiry - now) / 2, now + 1});
}

}  // namespace

AwsKeys::AwsKeys(IoThread& io, HttpClient& client, Setup setup) : io_(io), client_(client), setup_(std::move(setup)) {
  const auto* const written = std::get_if<AwsCredentials>(&setup_.source.first);
  if (!written || !setup_.source.roles.empty()) return;
  current_ = *written;
  generation_ = 1;
}

std::string AwsKeys::origin() const {
  if (!current_.key_id.empty() || !std::holds_alternative<AwsKeySource::Instance>(setup_.source.first))
    return setup_.source.origin;
  return std::string(no_aws_keys) + " (no metadata service has named a role for this machine)";
}

bool AwsKeys::lasts(std::time_t seconds) const {
  return generation_ > 0 && (!current_.expiry || std::time(nullptr) + seconds < *current_.expiry);
}

void AwsKeys::renew_if_due() {
  if ((current_.expiry && std::time(nullptr) >= renew_at_) || generation_ == 0) start_lookup();
}

// New credentials are used even if they seem to have expired, because only the server's clock matters.
std::expected<void, Failure> AwsKeys::await_valid(NativeFibril& self) {
  renew_if_due();
  if (lasts(key_rest_s_min)) return {};
  auto outcome = await_lookup(self);
  if (lasts(0)) return {};
  return outcome;
}

std::expected<bool, Failure> AwsKeys::replace(NativeFibril& self, std::uint64_t refused) {
  if (current_.key_id.empty()) return false;
  if (refused != generation_) return true;
  start_lookup();
  if (auto outcome = await_lookup(self); !outcome) return std::unexpected(std::move(outcome.error()));
  return refused != generation_;
}

void AwsKeys::start_lookup() {
  if (std::exchange(is_looking_up_, true)) return;
  io_.fibrils().start([this, alive = shared_from_this()](NativeFibril& self) {
    last_lookup_ = or_failure([&] { look_up(self); });
    if (!last_lookup_)
      last_lookup_ = std::unexpected(Failure{ErrorKind::denied, "cannot get credentials from " + setup_.source.origin +
                                                                    ": " + last_lookup_.error().message});
    renew_at_ = key_renewal_time(current_.expiry.value_or(0), std::time(nullptr));
    is_looking_up_ = false;
    for (NativeFibril* const waiter : std::exchange(waiting_, {})) waiter->wake();
  });
}

std::expected<void, Failure> AwsKeys::await_lookup(NativeFibril& self) {
  if (is_looking_up_) waiting_.push_back(&self);
  while (std::ranges::find(waiting_, &self) != waiting_.end())
    if (self.park() == Wake::cancelled) {
      std::erase(waiting_, &self);
      return std::unexpected(call_was_cancelled());
    }
  return last_lookup_;
}

void AwsKeys::look_up(NativeFibril& self) {
  if (generation_ > 0) reread_source(self);
  AwsCredentials found = AwsKeyLookup(self, io_, client_, setup_.settings).run(setup_.source, generation_ == 0);
  if (generation_ == 0 || found != current_) ++generation_;
  current_ = std::move(found);
}

// A file may have new keys. If it has lost them, the flow must not continue under another identity.
void AwsKeys::reread_source(NativeFibril& self) {
  AwsKeySource source;
  self.run_blocking(io_.pool(), [&] { source = AwsKeySource::of(AwsProfile::select(setup_.profile_option)); });
  if (source.origin != setup_.source.origin)
    throw Failure{ErrorKind::denied, "the settings no longer select that source; check them, and run the flow again"};
  setup_.source = std::move(source);
}

}  // namespace m31::runtime
