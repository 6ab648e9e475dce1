// Membership: who belongs to a constellation. Each member has the whole list and merges those of its peers into it, in
// any order and any number of times (a state-based CRDT), so no member is special. Pure.
//
// In a file and on the wire, a member is one line; `-` stands for nothing:
//
//   KEY NAME STATE GENERATION STAMP ROLE,.. HOST:PORT agent|shell LABEL,..
//
// Of two lines for a key, the later generation counts, then the one that is gone, then the later stamp. So only a new
// invitation, which begins a generation, undoes a removal. Within a generation, roles only grow.
#pragma once

#include <map>
#include <tuple>

#include "runtime/base/addresses/address.h"

namespace m31::runtime {

using Roles = std::uint8_t;
// To hand in turns; to be given turns; to use programs, files and sessions.
inline constexpr Roles run_role = 1, work_role = 2, login_role = 4, all_roles = 7;
// This lesser form of the work role is for harmless turns only. A release that does not know it gives the member none.
inline constexpr Roles untrusted_role = 8;
std::string roles_text(Roles roles);

inline constexpr std::size_t members_max = 1000, labels_max = 16;
// The lines of members that are gone stay in the list, so that their keys stay refused.
inline constexpr std::size_t member_lines_max = 10'000;

struct Member {
  enum class State : std::uint8_t { active, draining, left, removed };

  Key key{};
  std::string name;
  State state = State::active;
  std::uint64_t generation = 0, stamp = 0;
  Roles roles = 0;
  std::string address;  // empty: it has no open port
  bool has_agent = false;
  std::vector<std::string> labels;

  bool is_gone() const { return state >= State::left; }
  bool works() const { return !is_gone() && has_agent && (roles & (work_role | untrusted_role)); }
  bool is_untrusted() const { return (roles & (work_role | untrusted_role)) == untrusted_role; }
  bool speaks_for_all() const { return (roles & run_role) && (roles & work_role); }
  bool keeps_store() const {
    return works() && !is_untrusted() && (roles & run_role);
  }  // It may have a replica of the shared store.
  std::string_view state_text() const;
  std::string line() const;
  static std::optional<Member> parse(std::string_view line);
  bool operator==(const Member&) const = default;
};

class Membership {
 public:
  // This is the sum of a cryptographic hash of each line.
  struct Digest {
    std::uint64_t low = 0, high = 0;
    bool operator==(const Digest&) const = default;
    auto fields() { return std::tie(low, high); }
  };

  static std::optional<Membership> parse(std::string_view text);
  std::string text() const;
  const Digest& digest() const { return digest_; }
  std::string changes_since(const Membership& earlier) const;  // Returns the lines that are new or different.
  bool overwrite(Membership lines);                            // Returns false if there would be too many lines.

  const std::map<Key, Member>& all() const { return members_; }
  const Member* find(const Key& key) const;          // unless it is gone
  const Member* named(std::string_view name) const;  // likewise; also by its key
  bool is_removed(const Key& key) const;

  std::expected<void, std::string> join(Member member);
  void change(Member member);  // REQUIRES: it is a member
  // Nobody hands on a role that it lacks, and a member that may only run or only work speaks for itself alone.
  void merge(const Membership& told, const Key& teller);

  bool operator==(const Membership& other) const { return digest_ == other.digest_; }

 private:
  bool has_room_for(const Key& key) const { return members_.size() < member_lines_max || members_.contains(key); }
  void put(Member member);

  std::map<Key, Member> members_;
  Digest digest_;
};

}  // namespace m31::runtime
