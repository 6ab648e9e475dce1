// Sandbox: which capabilities the code in it holds, and how much it may use up. A sandbox made in another
// one grants no more than that does, and what runs in it is charged to both.
//
// Each fibril knows the sandbox it runs in (none: the session itself) and hands it down to its children; every act that leaves a fibril
// is asked of it here. Enforced by the host, outside the interpreter: a loop in a sandbox runs the same instructions as one that is in none.
//
// Counted by handles, fibrils, channels and the sandboxes in it; any thread. What is used is counted by atomics: two processors that charge
// at the same moment may together be one act over a limit, never more.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "kernel/base/error_kind.h"
#include "kernel/vm/value.h"
#include "runtime/isolation/sandbox/aliases.h"

namespace m31::runtime {

enum class Resource : std::uint8_t {
#define LIMIT(name, unit, words) name,
#include "kernel/types/limits.def"
#undef LIMIT
};
inline constexpr std::size_t resource_count = 0
#define LIMIT(name, unit, words) +1
#include "kernel/types/limits.def"
#undef LIMIT
    ;
inline constexpr std::int64_t no_limit = -1;
std::string_view name_of(Resource resource);             // "memory"
std::string amount_text(Resource resource, std::int64_t amount);   // "64 MB"

class Attenuation;
class Callback;
class Slice;
class Tape;

struct Grant {
  std::string name;                                      // a capability, or a function of its maker's
  std::shared_ptr<const Attenuation> restriction{};      // null: all of it
};

class Sandbox final : public vm::HostObject {
 public:
  static constexpr unsigned depth_max = 64;

  // With one count. `parent` may be null. limits[i]: of Resource i, or no_limit. `granted`: sorted by name; none: what the sandbox around
  // grants, all of it.
  Sandbox(Sandbox* parent, std::optional<std::vector<Grant>> granted, std::span<const std::int64_t, resource_count> limits, std::uint64_t now_ns,
          std::uint64_t id = 0);                         // Only a restored one is given its id.

  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override;
  std::uint64_t identity() const override { return id_; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::sandbox); }

  static bool was_made(std::uint64_t identity);          // in this process
  static void skip_ids_below(std::uint64_t id);
  static std::uint64_t next_id();
  std::uint64_t holders() const { return count_.load(std::memory_order_acquire); }
  bool is_held_once() const { return count_.load(std::memory_order_acquire) == 1; }
  bool is_inside(const Sandbox& other) const;            // or the same
  Sandbox* parent() const { return parent_; }
  unsigned depth() const { return depth_; }
  // "12 of 100 fibrils"; empty where it has no limit of its own.
  std::string used_of(Resource resource) const;
  // Empty, or why this capability cannot be used here.
  std::string refusal(std::string_view capability) const;
  // Likewise of this sandbox alone; null: it inherits, or grants it. `restriction`: what it takes away from it.
  std::string own_refusal(std::string_view capability, const Attenuation** restriction = nullptr) const;
  bool may_print() const;                                // Returns whether what it prints reaches the front end unchanged.
  std::vector<std::string> names_granted() const;        // by all around it too; sorted
  void revoke() { revoked_.store(true, std::memory_order_relaxed); }
  bool is_revoked() const;                               // this one or one around it

  // What it and all around it take away from a capability, from the innermost on.
  std::vector<const Attenuation*> attenuations(std::string_view capability) const;
  bool has_functions() const;                            // in the environment, or in the place of operations; or around it

  // ---- callbacks (callback.h): by the operation, function ("env.log") or event ("onSpawn") that they stand for
  void set_callback(std::string name, std::shared_ptr<Callback> callback);
  std::shared_ptr<Callback> callback(std::string_view name) const;    // of this sandbox alone; null: none
  void forget_callbacks();                               // and aliases, when its session ends: they may hold the sandbox itself
  Aliases& aliases() { return aliases_; }                // of this sandbox alone

  // Records what operations give, or gives what was recorded (tape.h); set before it is known to anybody.
  void set_tape(std::shared_ptr<Tape> tape) { tape_ = std::move(tape); }
  Tape* tape() const { return tape_.get(); }

  // The agents that its fibrils may use, or null for all. It is inherited, or set before the sandbox is known to anybody.
  void set_slice(std::shared_ptr<Slice> slice) { slice_ = std::move(slice); }
  const std::shared_ptr<Slice>& slice() const { return slice_; }
  // Returns whether it and those around it only set limits, so that no operation is refused, replaced or recorded.
  bool only_limits() const;
  bool has_hooks() const;                                // It or one around it has a callback or a tape.
  // Returns whether it and those around it are slices, which have the logins and the credentials of the session.
  bool only_slices() const;

  // Charges this sandbox and those around it, up to and with `last` when that is not null. Gives the innermost that would be over its limit,
  // and charges nothing then.
  const Sandbox* try_charge(Resource resource, std::int64_t amount, const Sandbox* last = nullptr);
  void refund(Resource resource, std::int64_t amount, const Sandbox* last = nullptr);
  void charge(Resource resource, std::int64_t amount, const Sandbox* last = nullptr);   // what cannot be refused any more
  // Bytes that this sandbox itself is and keeps, outside of all heaps, until it goes: memory of those around it.
  void keep_bytes(std::size_t bytes);
  Sandbox* exceeded(Resource resource);      // by what was charged; null: none
  const Sandbox* full(Resource resource) const;          // the innermost that has nothing left; null: none
  std::int64_t left(Resource resource) const;            // the least of all; INT64_MAX without a limit
  std::int64_t least(Resource resource) const;           // the least limit of all; likewise
  // "the sandbox's limit of 64 MB of memory is used up"
  std::string describe(Resource resource) const;
  // Of the least limit of all, as describe() says it; live as long as the sandbox. Empty without a limit.
  const std::string& memory_message() const { return memory_message_; }
  const std::string& stack_message() const { return stack_message_; }

  // Ends what runs in it: from now on is_over, with this reason. The first counts.
  void end(ErrorKind kind, std::string message);
  const Sandbox* over() const;                           // this one or one around it that was ended; null: none
  ErrorKind end_kind() const { return end_kind_; }       // REQUIRES: it was ended
  std::string end_message() const { return end_message_; }
  std::uint64_t own_wall_end_ns() const { return made_ns_ + static_cast<std::uint64_t>(limits_[static_cast<std::size_t>(Resource::wall)]); }

  // The mappers of its flows have spent so long on work that was not committed, and hold so much memory (sandbox_budget.h).
  std::atomic<std::int64_t> guessed_ns{0}, lent_bytes{0};

  // ---- These return what this sandbox has itself, for checkpoints.
  const std::optional<std::vector<Grant>>& own_grants() const { return granted_; }
  std::span<const std::int64_t, resource_count> own_limits() const { return limits_; }
  std::int64_t used(Resource resource) const { return used_[static_cast<std::size_t>(resource)].load(std::memory_order_relaxed); }
  std::uint64_t made_ns() const { return made_ns_; }
  bool was_revoked() const { return revoked_.load(std::memory_order_relaxed); }
  std::map<std::string, std::shared_ptr<Callback>, std::less<>> callbacks() const;

 private:
  ~Sandbox();
  std::string message_of(Resource resource, std::string Sandbox::*inherited) const;

  std::atomic<std::uint64_t> count_{1};
  const std::uint64_t id_;
  Sandbox* const parent_;
  const unsigned depth_;
  const std::optional<std::vector<Grant>> granted_;
  std::array<std::int64_t, resource_count> limits_;
  std::array<std::atomic<std::int64_t>, resource_count> used_{};
  const std::uint64_t made_ns_;
  std::string memory_message_, stack_message_;
  std::atomic<std::int64_t> kept_bytes_{0};
  std::shared_ptr<Tape> tape_;
  std::shared_ptr<Slice> slice_;
  Aliases aliases_{this};
  std::atomic<bool> has_callbacks_{false};
  mutable std::mutex callbacks_mutex_;                   // guards:
  std::map<std::string, std::shared_ptr<Callback>, std::less<>> callbacks_;
  std::atomic<bool> revoked_{false}, over_{false};
  std::mutex end_mutex_;                                 // guards the writing of:
  ErrorKind end_kind_ = ErrorKind::killed;               // this and the message are fixed before over_ is set
  std::string end_message_;
};

// Keeps it while others may still ask.
inline std::shared_ptr<Sandbox> hold(Sandbox& sandbox) {
  sandbox.retain();
  return {&sandbox, [](Sandbox* held) { held->drop(); }};
}

}  // namespace m31::runtime
