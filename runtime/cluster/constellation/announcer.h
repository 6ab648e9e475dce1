// Announcer: one end of the announcements on a link, by which each side keeps a copy of the other's list of members. It
// is pure: lists in, notices out.
//
// Two ends of the same build send the lines that have changed since their last notice, with the digest of the whole
// list. The first notice has only the digest, because the lists are usually equal. A side that finds no list with that
// digest asks for the whole one. Ends of different builds always send whole lists, which every release understands.
#pragma once

#include "runtime/cluster/constellation/known_members.h"

namespace m31::runtime {

// What each side of a link says of itself, at first and after each change. The side that has listened speaks first.
struct Announcement {
  bool is_member_agent = false;
  std::vector<std::string> labels;
  std::string members;  // The Announcer fills in these lines. There are none unless both sides are members.
  // Only an agent fills in the rest.
  bool gives_login = false;
  std::uint64_t instance = 0;  // This random number tells it from all other agents.
  std::string machine;
  auto fields() { return std::tie(is_member_agent, labels, members, gives_login, instance, machine); }
};

// An agent asks members that it cannot dial to dial it. Only ends of the same build pass this on.
struct Summons {
  std::uint64_t number = 0;            // This random number keeps it from going round for ever.
  std::string by;                      // This is a key.
  std::vector<std::uint64_t> members;  // Each is the mark of a key.
  static std::uint64_t mark_of(const Key& key);
  auto fields() { return std::tie(number, by, members); }
};

class Announcer {
 public:
  static Announcer for_dialler() { return {true, false}; }
  static Announcer for_listener(bool is_same_build) { return {false, is_same_build}; }

  // Returns the notices to send. `own` is null if the other side may not know the list.
  std::vector<std::string> say(Announcement about_self, const SharedList& own, std::optional<Summons> summons = {});
  // Returns nothing if the notice is malformed.
  std::optional<Announcement> hear(std::string_view notice, const SharedList& own);
  std::optional<Summons> take_summons() { return std::exchange(heard_summons_, {}); }

  bool sends_changes() const { return sends_changes_; }
  bool owes_answer() const { return owes_answer_ || is_asked_ || gap_ == Gap::noticed; }
  bool awaits_list() const { return gap_ == Gap::reported; }
  const SharedList& told() const { return told_; }  // This is the other side's list, or a part of it after a gap.

 private:
  struct News;
  struct Notice;
  enum class Gap : std::uint8_t { none, noticed, reported };

  Announcer(bool has_dialled, bool sends_changes) : has_dialled_(has_dialled), sends_changes_(sends_changes) {}
  std::vector<std::string> say_whole(Announcement about_self, const SharedList& own) const;
  bool take(const News& news, Membership lines, const SharedList& own);

  bool has_dialled_, sends_changes_;
  bool owes_answer_ = false, is_asked_ = false;
  Gap gap_ = Gap::none;
  std::optional<Summons> heard_summons_;
  SharedList sent_, told_ = std::make_shared<const Membership>();
};

}  // namespace m31::runtime
