#include "agent/store_status.h"

#include <fmt/format.h>

#include "agent/shard_status.h"
#include "runtime/base/concurrency/text_columns.h"

#include <algorithm>

namespace m31::agent {

using namespace runtime;
using namespace runtime::replication;

namespace {

std::string size_text(std::uint64_t bytes) {
  constexpr std::array units{"kB", "MB", "GB", "TB"};
  std::size_t unit = 0;
  for (bytes /= 1000; bytes >= 10'000 && unit + 1 < units.size(); bytes /= 1000) ++unit;
  return fmt::format("{} {}", bytes, units[unit]);
}

std::string time_text(std::uint64_t time_ns) {
  const std::uint64_t seconds = time_ns / second_ns + 1;
  return seconds < 120    ? fmt::format("{} s", seconds)
         : seconds < 7200 ? fmt::format("{} min", seconds / 60)
                          : fmt::format("{} h", seconds / 3600);
}

std::string blocks_have(std::uint64_t count) {
  return count == 1 ? "1 block has" : fmt::format("{} blocks have", count);
}

std::string progress_of(const BlockTally& tally) {
  if (tally.to_copy_bytes == 0) return "";
  return fmt::format("blocks are being copied: {} left{}\n",
                     size_text(std::max<std::uint64_t>(tally.to_copy_bytes, 1000)),
                     tally.left_ns == 0 ? "" : ", about " + time_text(tally.left_ns));
}

void add_problems_of_blocks(const BlockTally& tally, std::vector<std::string>& problems) {
  if (tally.unreadable > 0)
    problems.push_back(blocks_have(tally.unreadable) +
                       " no sound copy on a member that answers: start the other agents; "
                       "`m31sh store check --store shared` names the files");
  if (tally.waiting > 0)
    problems.push_back(blocks_have(tally.waiting) +
                       " a copy on a silent member: start its agent, or else the copies are "
                       "replaced after the grace period, and at once after `m31d remove`");
  if (tally.without_room > 0)
    problems.push_back(blocks_have(tally.without_room) +
                       " too few copies, because the disks are full: remove files, add a "
                       "member, or start agents with a larger --disk");
  if (tally.without_members > 0)
    problems.push_back(blocks_have(tally.without_members) +
                       " a rule that asks for more members than there are: add "
                       "members with its label, or see `fs.placements()`");
}

class StatusWriter {
 public:
  StatusWriter(const Survey& survey, const Description& principal)
      : survey_(survey), principal_(principal), main_(principal.own) {
    for (const Report& heard : principal.heard) reports_[heard.member] = &heard;
    for (const Survey::Answer& answer : survey.answers)
      reports_[answer.description.own.member] = &answer.description.own;
  }

  StoreStatus write() {
    for (const Seat& seat : main_.seats) add_seat(seat);
    for (const auto& [member, report] : reports_)
      if (std::ranges::count(main_.seats, member, &Seat::member) == 0) add_other(*report);
    const BlockTally& blocks = principal_.blocks;
    for (const std::string& name : principal_.silent_holders)
      if (blocks.waiting + blocks.unreadable > 0 && std::ranges::count(main_.seats, name, &Seat::name) == 0)
        add_row(name, "-", "silent", nullptr);
    add_overall_problem();
    add_problem_of_room();
    add_problems_of_folders();
    add_problems_of_blocks(blocks, status_.problems);
    std::ranges::copy(problems_of_shards(shards_), std::back_inserter(status_.problems));
    std::ranges::sort(rows_);
    std::vector<std::string> header{"name", "part", "state", "behind", "records", "free"};
    if (shows_blocks()) header.emplace_back("blocks");
    if (!shards_.spaces.empty()) header.emplace_back("shards");
    status_.table = text_columns(header, rows_) + progress_of(blocks) + progress_of_shards(shards_);
    for (const Grant& grant : principal_.grants)
      status_.table += fmt::format("{} may {}\n", printable(grant.name.empty() ? grant.key : grant.name),
                                   grant.rights == Rights::read ? "only read" : "read and write");
    return std::move(status_);
  }

 private:
  // Scripts read the other columns by their positions, so this one comes last, and only in a store that uses blocks.
  bool shows_blocks() const {
    const auto has_blocks = [](const auto& each) { return each.second->disk.used_bytes > 0; };
    return principal_.blocks.blocks > 0 || std::ranges::any_of(reports_, has_blocks);
  }

  std::string shards_text(const Report* report) const {
    const auto answer =
        std::ranges::find(survey_.answers, report, [](const auto& each) { return &each.description.own; });
    return answer == survey_.answers.end() ? "-" : size_text(bytes_of_shards(answer->shards, main_.generation.id));
  }

  void add_row(const std::string& name, const char* part, const char* state, const Report* report) {
    const bool has_copy = report && report->generation.id == main_.generation.id;
    rows_.push_back({printable(name), part, state,
                     has_copy ? std::to_string(main_.applied - std::min(main_.applied, report->applied)) : "-",
                     has_copy ? size_text(report->used_bytes) : "-", report ? size_text(report->free_bytes) : "-"});
    if (shows_blocks()) rows_.back().push_back(report ? size_text(report->disk.used_bytes) : "-");
    if (!shards_.spaces.empty()) rows_.back().push_back(shards_text(report));
    if (report && !report->failure.empty())
      status_.problems.push_back(
          fmt::format("the replica at {} has stopped: {}", rows_.back()[0], printable(report->failure)));
  }

  void add_seat(const Seat& seat) {
    const auto found = reports_.find(seat.member);
    const Report* const report = found == reports_.end() ? nullptr : found->second;
    const char* const state = !report                    ? "silent"
                              : !report->failure.empty() ? "stopped"
                              : report->id != seat.id    ? "wiped"
                              : report->applied == 0     ? "joining"
                                                         : "ready";
    add_row(seat.name, main_.leads && seat.id == main_.id ? "leader" : seat.votes ? "voter" : "learner", state, report);
    voters_ += seat.votes;
    if (seat.votes && std::string_view(state) != "ready")
      missing_.push_back(printable(seat.name));
    else if (seat.votes && report->is_nearly_full)
      full_.push_back(printable(seat.name));
    if (!report && main_.leads)
      status_.problems.push_back(fmt::format(
          "{0} is silent: start its agent, or run `m31d remove {0}` if it is gone for good", printable(seat.name)));
  }

  void add_other(const Report& report) {
    const GenerationId id = report.generation.id;
    const bool is_apart =
        id != 0 && id != main_.generation.id && std::ranges::count(main_.generation.replaces, id) == 0;
    add_row(report.name, "-",
            is_apart                  ? "apart"
            : !report.failure.empty() ? "stopped"
            : report.keeps_copies     ? "spare"
                                      : "no disk",
            &report);
    if (is_apart)
      status_.problems.push_back(
          fmt::format("{} keeps another store than {}: run `m31d store recover --force` on a member of the one to keep",
                      printable(report.name), printable(main_.name)));
  }

  void add_overall_problem() {
    const std::uint32_t tolerated = principal_.redundancy.failures_tolerated;
    const std::string& advice = principal_.redundancy.advice;
    if (!main_.leads && 2 * missing_.size() >= voters_)
      status_.problems.push_back(
          fmt::format("there is no quorum without {}: start their agents, or see `m31d store recover` if they are gone "
                      "for good",
                      fmt::join(missing_, ", ")));
    else if (!main_.leads)
      status_.problems.emplace_back("no leader answers: try again in a few seconds, and see `m31d status`");
    else if (tolerated < main_.failures_wanted && missing_.empty())
      status_.problems.push_back(fmt::format(
          "a space or a rule has `failures: {}`, but the store tolerates {}: {}", main_.failures_wanted, tolerated,
          advice.empty()
              ? fmt::format("that needs {} members, and at most 7 vote", 2 * std::uint64_t{main_.failures_wanted} + 1)
              : printable(advice)));
  }

  void add_problem_of_room() {
    if (full_.empty()) return;
    std::ranges::sort(full_);
    status_.problems.push_back(fmt::format(
        "{}there is hardly any room left on {}: delete records or files, free space there, or start the agents with a "
        "larger --disk",
        2 * (full_.size() + missing_.size()) >= voters_ ? "the store is full and only takes deletes, because " : "",
        fmt::join(full_, ", ")));
  }

  void add_problems_of_folders() {
    for (const Survey::Answer& answer : survey_.answers) {
      const Report& own = answer.description.own;
      if (answer.folder.has_doubt && !main_.leads)
        status_.problems.push_back(fmt::format(
            "the log of {} has lost its end, which may have had acknowledged writes, so it waits for the voters that "
            "could have them: start their agents, or see `m31d store recover` if there are none",
            printable(own.name)));
      if (&own == &main_ && !answer.folder.fenced_by.empty())
        status_.problems.push_back(
            fmt::format("the store takes no writes, because a restore has begun at {0}: start the agent of {0}, or run "
                        "`m31d store recover --force` if it is gone for good",
                        printable(answer.folder.fenced_by)));
    }
  }

  const Survey& survey_;
  const Description& principal_;
  const Report& main_;
  const ShardsReport& shards_ = survey_.principal()->shards;
  std::map<MemberId, const Report*> reports_;
  std::vector<std::vector<std::string>> rows_;
  std::vector<std::string> missing_, full_;
  std::size_t voters_ = 0;
  StoreStatus status_;
};

bool has_heard_of_disk(const Description& leader, const Report& own) {
  const auto is_own = [&](const Report& each) { return each.member == own.member && each.disk.id == own.disk.id; };
  return is_own(leader.own) || std::ranges::any_of(leader.heard, is_own);
}

// The row of a block names disks, and not their members. While a member has not reported to the leader, a disk that the
// leader does not know may be that member's, or one that any other member has lost.
std::string doubt_about_copies(const Description& leader, std::vector<std::string> keepers) {
  std::erase_if(keepers, [&](const std::string& name) {
    return name == leader.own.name || std::ranges::count(leader.heard, name, &Report::name) > 0 ||
           std::ranges::count(leader.silent_holders, name) > 0;
  });
  if (leader.blocks.waiting == 0 || keepers.empty()) return "";
  return fmt::format(
      "{} a copy that is either lost or on {}: start the silent agents, or else the copies are replaced after the "
      "grace period, and at once after `m31d remove`",
      blocks_have(leader.blocks.waiting), printable(fmt::format("{}", fmt::join(keepers, ", "))));
}

}  // namespace

bool is_counting_copies(const Survey& survey) {
  if (!survey.principal() || !survey.has_leader()) return false;
  const Description& leader = survey.principal()->description;
  return leader.own.files_index != 0 && !leader.blocks.is_known;
}

std::string why_not_caught_up(const Survey& survey, const MemberId& member, const std::vector<std::string>& keepers) {
  constexpr std::uint64_t behind_max = 1000;  // The answers are of different moments.
  const Description& principal = survey.principal()->description;
  const Report& leader = principal.own;
  if (!leader.leads) return "the shared store has no leader";
  const auto answer =
      std::ranges::find(survey.answers, member, [](const auto& each) { return each.description.own.member; });
  if (answer == survey.answers.end()) return "the replica of this machine does not answer";
  const Report& own = answer->description.own;
  if (!own.failure.empty()) return "the replica of this machine has stopped: " + printable(own.failure);
  const auto seat = std::ranges::find(leader.seats, member, &Seat::member);
  constexpr std::ptrdiff_t usual_voters = 3;
  // Two members only have one voter.
  const bool has_enough = std::ranges::count(principal.heard, true, &Report::keeps_copies) + 1 >= usual_voters;
  const bool is_needed =
      own.keeps_copies && has_enough && std::ranges::count(leader.seats, true, &Seat::votes) < usual_voters;
  const bool is_behind = seat == leader.seats.end() ? is_needed
                                                    : seat->id != own.id || (!seat->votes && is_needed) ||
                                                          own.applied == 0 || own.applied + behind_max < leader.applied;
  if (is_behind) return "the replica of this machine is still catching up";
  if (is_counting_copies(survey)) return "the copies of blocks are still being counted";
  // The leader counts on the blocks of a member's former disk until it hears of the new one.
  if (principal.blocks.blocks > 0 && !has_heard_of_disk(principal, own))
    return "the leader has not heard from this machine yet";
  return principal.blocks.to_copy_bytes > 0 ? "blocks are still being copied" : doubt_about_copies(principal, keepers);
}

std::vector<std::string> former_state_notes(const Survey& survey) {
  std::vector<std::string> notes;
  for (const Survey::Answer& answer : survey.answers)
    for (const FormerState& state : answer.folder.former_states)
      notes.push_back(fmt::format("{} keeps a former state in {}{}", printable(answer.description.own.name),
                                  printable(state.path),
                                  state.reason.empty() ? "" : " (" + printable(state.reason) + ")"));
  return notes;
}

StoreStatus store_status(const Survey& survey) { return StatusWriter(survey, survey.principal()->description).write(); }

}  // namespace m31::agent
