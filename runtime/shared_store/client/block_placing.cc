#include "runtime/shared_store/client/block_placing.h"

#include "runtime/shared_store/protocol/levels.h"

#include "store/result.h"

namespace m31::runtime::replication {
namespace {

constexpr std::uint64_t pause_between_choices_ns = 200 * millisecond_ns;
// The first is enough for the holders to delete what was freed, and the second for the leader to notice a dead member.
constexpr std::uint64_t room_patience_ns = 4 * second_ns, members_patience_ns = 20 * second_ns;
constexpr std::size_t put_bytes = piece_chunks * store::stored_chunk_bytes;

std::vector<store::DiskId> disks_of(const std::vector<Holder>& holders) {
  std::vector<store::DiskId> disks(holders.size());
  std::ranges::transform(holders, disks.begin(), &Holder::disk);
  return disks;
}

}  // namespace

BlockPlacing::Step BlockPlacing::next() {
  const std::uint64_t size_bytes = block_.bytes.size();
  switch (stage_) {
    case Stage::choosing:
      return {Read{.queries = {encode_query(
                       queries::ChooseHolders{block_.path, block_.labels, size_bytes, ++seed_, disks_of(having_)})}},
              std::exchange(pause_ns_, 0)};
    case Stage::reclaiming:
      return {Reclaim{}};
    case Stage::sending:
      return {PutBlock{choice_.holders.front(), generation_, block_.id, size_bytes, sent_bytes_,
                       block_.bytes.substr(sent_bytes_, put_bytes)}};
    case Stage::pulling:
      return {PullBlock{choice_.holders.front(), generation_, block_.id, size_bytes, having_.back()}};
    case Stage::recording:
      break;
  }
  const std::vector<store::Change> changes{store::AddBlock{block_.id, block_.chunks, size_bytes, disks_of(having_)}};
  return {write_of(changes)};
}

void BlockPlacing::came(const store::Result<std::string>& answer, GenerationId generation, std::uint64_t now_ns) {
  if (stage_ == Stage::choosing) {
    generation_ = generation;
    if (answer) return take_choice(result_in<queries::ChooseHolders>(answer), now_ns);
    outcome_ = std::unexpected(answer.error());
  } else if (stage_ == Stage::reclaiming) {
    stage_ = Stage::choosing;
  } else if (stage_ == Stage::recording) {
    outcome_ = store::without_value(decode_result<store::Result<store::Outcome>>(answer));
  } else {
    take_copy(answer, now_ns);
  }
}

void BlockPlacing::take_choice(store::Result<Choice> choice, std::uint64_t now_ns) {
  if (!choice) {
    trouble_ = choice.error();
    return choose_again(now_ns);
  }
  choice_ = std::move(*choice);
  go_on(now_ns);
}

void BlockPlacing::take_copy(const store::Result<std::string>& answer, std::uint64_t now_ns) {
  if (answer && stage_ == Stage::sending) {
    sent_bytes_ += put_bytes;
    if (sent_bytes_ < block_.bytes.size()) return;
  }
  // It may be the source that has failed, so this holder is sent the block itself.
  if (!answer && stage_ == Stage::pulling && answer.error().code != store::ErrorCode::full) {
    stage_ = Stage::sending;
    return;
  }
  if (answer)
    having_.push_back(choice_.holders.front());
  else
    trouble_ = {answer.error().code == store::ErrorCode::full ? store::ErrorCode::full : store::ErrorCode::unavailable,
                "cannot store " + block_.path + " on " + choice_.holders.front().name + ": " + answer.error().message +
                    "; see `m31d store status`"};
  choice_.holders.erase(choice_.holders.begin());
  go_on(now_ns);
}

void BlockPlacing::go_on(std::uint64_t now_ns) {
  sent_bytes_ = 0;
  if (!having_.empty() && having_.size() >= choice_.copies)
    stage_ = Stage::recording;
  else if (choice_.holders.empty())
    choose_again(now_ns);
  else
    stage_ = having_.empty() ? Stage::sending : Stage::pulling;
}

void BlockPlacing::choose_again(std::uint64_t now_ns) {
  if (troubled_since_ns_ == 0) troubled_since_ns_ = now_ns;
  const bool is_about_members = trouble_.code == store::ErrorCode::unavailable;
  if (now_ns >= troubled_since_ns_ + (is_about_members ? members_patience_ns : room_patience_ns))
    outcome_ = std::unexpected(trouble_);
  pause_ns_ = pause_between_choices_ns;
  const bool reclaims = trouble_.code == store::ErrorCode::full && !std::exchange(has_reclaimed_, true);
  stage_ = reclaims ? Stage::reclaiming : Stage::choosing;
}

}  // namespace m31::runtime::replication
