#include "runtime/shared_store/client/client.h"

#include "runtime/base/addresses/address.h"
#include "runtime/shared_store/protocol/store_formats.h"

#include <algorithm>

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t first_pause_ns = millisecond_ns / 2, pause_ns_max = 50 * millisecond_ns;
constexpr std::uint64_t first_silence_ns = second_ns, longest_silence_ns = 3 * second_ns;
// A leader that is working on the request gives it this much more time, which is enough to elect the next one.
constexpr std::uint64_t extension_ns = 6 * second_ns;
// Agents that were just started need a moment to find each other.
constexpr std::uint64_t refusals_final_after_ns = second_ns;
constexpr std::uint64_t slowest_ns_per_byte = 1000;

}  // namespace

void Client::begin(Question question, std::uint64_t now_ns, std::uint64_t patience_ns, bool is_bound) {
  request_.question = std::move(question);
  silence_ns_max_ = first_silence_ns;
  if (auto* const write = std::get_if<Write>(&request_.question)) {
    write->number = ++last_number_;
    patience_ns += write->changes.size() * slowest_ns_per_byte;
    silence_ns_max_ += write->changes.size() * slowest_ns_per_byte / 4;
  }
  // Several pieces of blocks share the link.
  const auto* const read = std::get_if<ReadBlock>(&request_.question);
  const auto* const put = std::get_if<PutBlock>(&request_.question);
  std::uint64_t piece = put ? put->chunks.size() : read ? read->count * store::stored_chunk_bytes : 0;
  if (const auto* const rows = std::get_if<PutRows>(&request_.question)) piece = rows->page.rows.size();
  if (const auto* const ask = std::get_if<AskShard>(&request_.question)) piece = ask->ask.size();
  if (const auto* const visit = std::get_if<VisitHolder>(&request_.question))
    for (const Feed& feed : visit->feeds)
      for (const std::string& row : feed.rows) piece += row.size();
  silence_ns_max_ += 3 * piece * slowest_ns_per_byte;
  patience_ns += 3 * piece * slowest_ns_per_byte;
  is_active_ = has_only_refusals_ = true;
  is_sent_ = is_in_doubt_ = has_diagnosis_ = false;
  is_bound_ = is_bound;
  began_ns_ = next_ns_ = now_ns;
  deadline_ns_ = now_ns + patience_ns;
  pause_ns_ = first_pause_ns;
  why_.clear();
  answer_.reset();
}

std::uint64_t Client::due_ns() const { return is_active_ ? std::min(next_ns_, deadline_ns_) : UINT64_MAX; }

std::optional<Client::Sending> Client::next_sending(std::uint64_t now_ns) {
  if (now_ns < due_ns()) return std::nullopt;
  if (is_sent_) {
    silence_ns_max_ = std::max(silence_ns_max_, std::min(2 * silence_ns_max_, longest_silence_ns));
    lost(Loss::broken, "the shared store does not answer", now_ns);
  }
  if (now_ns >= deadline_ns_) {
    give_up(why_);
    return std::nullopt;
  }
  ++request_.attempt;
  request_.generation = is_bound_ || is_write() ? generation_ : 0;
  if (auto* const write = std::get_if<Write>(&request_.question)) write->client = client_;
  is_sent_ = true;
  next_ns_ = now_ns + silence_ns_max_;
  return Sending{std::exchange(reconnects_, false), std::exchange(preferred_, {}),
                 is_opening() ? codec::encode(Request{.attempt = request_.attempt, .generation = request_.generation})
                              : codec::encode(request_)};
}

void Client::made_progress(std::uint64_t now_ns) {
  if (is_sent_) next_ns_ = now_ns + silence_ns_max_;
}

void Client::came(std::string_view frame, std::uint64_t now_ns) {
  auto response = codec::decode<Response>(frame);
  if (!response || response->version != protocol_version)
    return lost(Loss::broken, "the shared store sent a malformed answer; its agent may have another version", now_ns);
  if (is_active_ && is_sent_ && response->attempt == request_.attempt) take(std::move(*response), now_ns);
}

void Client::take(Response response, std::uint64_t now_ns) {
  using enum Response::Status;
  has_only_refusals_ &= response.status == no_store;
  if (response.status != working && std::ranges::count(replaced_, response.generation) > 0) {
    is_in_doubt_ |= is_write() && !is_opening() && response.status == in_doubt;
    return retry("the shared store was restored or recovered, but not all replicas know that yet", now_ns);
  }
  switch (response.status) {
    case working:
      // Between members, nothing shows that a large response is on its way.
      silence_ns_max_ +=
          std::min<std::uint64_t>(codec::decode<std::uint64_t>(response.body).value_or(0), response_bytes_max) *
          slowest_ns_per_byte;
      deadline_ns_ = std::max(deadline_ns_, now_ns + std::max(extension_ns, silence_ns_max_));
      return made_progress(now_ns);
    case in_doubt:
      is_in_doubt_ |= is_write() && !is_opening();
      [[fallthrough]];
    case not_taken:
      has_diagnosis_ = true;
      return retry(printable(response.body), now_ns);
    case no_store:
      return refused(printable(response.body), now_ns);
    case unknown_client:
      return start_over("has forgotten this shell", now_ns);
    case other_generation:
      replaced_.push_back(std::exchange(generation_, response.generation));
      start_over("was restored or recovered", now_ns);
      if (!is_bound_ || !std::exchange(is_active_, false)) return;
      answer_ = std::unexpected(store::Error{store::ErrorCode::outdated, "the shared store was restored or recovered"});
      return;
    case failed:
    case done:
      break;
  }
  const bool was_opening = is_opening();
  if (std::exchange(generation_, response.generation) != response.generation) client_ = 0;
  catalogue_version_ = response.catalogue_version;
  reconnects_ = !response.leader.empty();
  preferred_ = std::move(response.leader);
  is_sent_ = false;
  if (response.status == done && was_opening) {
    client_ = codec::decode<ClientId>(response.body).value_or(0);
    next_ns_ = now_ns;
    return;
  }
  const auto error = response.status == failed ? codec::decode<store::Error>(response.body) : std::nullopt;
  if (error && is_in_doubt_) return give_up(error->message);
  is_active_ = false;
  if (response.status == done)
    answer_ = std::move(response.body);
  else
    answer_ = std::unexpected(error.value_or(store::Error{store::ErrorCode::io, "the shared store has failed"}));
}

// The store cannot tell any more whether it has seen the request.
void Client::start_over(const char* event, std::uint64_t now_ns) {
  client_ = 0;
  is_sent_ = false;
  next_ns_ = now_ns;
  why_ = std::string("the shared store ") + event;
  if (is_in_doubt_) give_up(why_);
}

void Client::lost(Loss loss, std::string why, std::uint64_t now_ns) {
  reconnects_ = true;
  if (!is_active_) return;
  if (loss == Loss::refused) return refused(std::move(why), now_ns);
  has_only_refusals_ &= loss == Loss::unreachable && now_ns < began_ns_ + refusals_final_after_ns;
  is_in_doubt_ |= loss == Loss::broken && is_sent_ && is_write() && !is_opening();
  retry(has_diagnosis_ ? why_ : std::move(why), now_ns);
}

void Client::refused(std::string why, std::uint64_t now_ns) {
  retry(has_diagnosis_ ? why_ : std::move(why), now_ns);
  if (has_only_refusals_ && generation_ == 0 && now_ns >= began_ns_ + refusals_final_after_ns) give_up(why_);
}

// Another replica may be on the majority's side, so each attempt goes to the next one.
void Client::retry(std::string why, std::uint64_t now_ns) {
  why_ = std::move(why);
  is_sent_ = false;
  reconnects_ = true;
  next_ns_ = now_ns + pause_ns_;
  pause_ns_ = std::min(2 * pause_ns_, pause_ns_max);
}

void Client::give_up(const std::string& why) {
  is_active_ = false;
  answer_ = std::unexpected(
      is_in_doubt_ ? store::Error{store::ErrorCode::unknown_outcome, why + "; the write may or may not have been made"}
                   : store::Error{store::ErrorCode::unavailable, is_write() ? why + "; nothing was written" : why});
}

}  // namespace m31::runtime::replication
