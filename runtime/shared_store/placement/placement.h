// Where blocks belong: the members' disks as a replica sees them, the rule of each file, and the choice of holders.
#pragma once

#include "runtime/base/addresses/path_pattern.h"
#include "runtime/shared_store/protocol/protocol.h"
#include "store/lmdb/tables.h"

namespace m31::runtime::replication {

struct KnownDisk {
  Holder holder;
  DiskReport report;
  bool answers = false;
  bool is_lost = false;     // Its member was removed, or has been silent for too long.
  bool is_leaving = false;  // Its member is leaving, or has `--disk 0`.
  bool has_records = false;
  bool is_compared = true;  // Its member has told this generation which of its copies are missing.
};

struct Disks {
  std::vector<KnownDisk> all;  // in the order of their ids
  bool is_complete = false;    // A disk that is not among them is lost.
  bool has_listened = false;   // The members that run have had the time to report.
  const KnownDisk* find(store::DiskId id) const;
};

struct Rule {
  std::uint32_t copies = 2;
  std::string on;
  bool is_given = false;  // Otherwise no rule of `fs.place` matches the file.

  bool allows(const KnownDisk& disk) const;
};

class Rules {
 public:
  explicit Rules(store::Tables& tables);

  // Returns the rule of the file at this path, as it would be with these labels in addition to those that it has.
  const Rule& of(std::string_view path, std::span<const store::Label> added = {}) const;

 private:
  struct Selecting {
    std::optional<PathPattern> pattern;
    std::vector<store::Condition> conditions;
    Rule rule;
  };

  store::Tables& tables_;
  std::vector<Selecting> rules_;  // The one that was made last comes first.
  Rule usual_;
};

// Returns at most `count` of the disks, each of which is as likely as it has room. One seed keeps drawing the same ones
// while their room changes only a little.
std::vector<const KnownDisk*> draw_by_room(std::span<const KnownDisk* const> disks, std::size_t count,
                                           std::uint64_t seed);

// A writer should try the holders in order, until it has that many copies.
struct Choice {
  std::uint32_t copies = 0;
  std::vector<Holder> holders;
  auto fields() { return std::tie(copies, holders); }
};
// If too few members answer, it asks for fewer copies than the rule. If too few have room, it fails as `full`.
store::Result<Choice> choose_holders(const Disks& disks, const Rule& rule, std::string_view path,
                                     std::uint64_t size_bytes, std::span<const store::DiskId> having,
                                     std::uint64_t seed);

}  // namespace m31::runtime::replication
