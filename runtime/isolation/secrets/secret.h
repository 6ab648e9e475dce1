// Secret: what a handle of the type `sys.Secret[T]` refers to. It is an origin, which has a value, or a step that
// derives a value from other secrets. Everything but the cached outcome is fixed when it is made, and none of that
// depends on a value. Any thread may use it.
#pragma once

#include <atomic>
#include <functional>
#include <string>
#include <vector>

#include "kernel/types/core.h"
#include "runtime/isolation/secrets/sealed_value.h"

namespace m31::runtime {

// What computing a secret has given: a value, or else an error. Only the error's type and place may be shown.
struct SealedOutcome {
  std::shared_ptr<const SealedValue> value;
  std::string error_type, error_place, error_message;
};

// The origin of a secret from the environment is this and the name of the variable.
inline constexpr std::string_view variable_origin = "variable ";

class Secret final : public vm::HostObject {
 public:
  static constexpr std::size_t labels_max = 64, steps_max = 1000;

  enum class Kind : std::uint8_t { origin, stale, map, zip, error, allow };
  // Each label is paired with its origin, such as "variable API_KEY".
  using Labels = std::vector<std::pair<std::string, std::string>>;
  struct Permission {
    std::string address, header;
    std::string variable;  // If it is not empty, this is for the environment of programs, and the others are empty.
  };
  struct Step {
    Kind kind = Kind::origin;
    const types::Type* type = nullptr;  // This is the type of its value.
    std::string place;                  // The program made it at this line.
    const core::FnInstance* closure = nullptr;
    std::function<Holder()> make_call;  // It returns a call of the closure, whose argument is still to be set.
    Permission permission;
  };
  struct Drop {
    void operator()(Secret* secret) const { secret->drop(); }
  };
  using Ptr = std::unique_ptr<Secret, Drop>;

  // `maker` is the sandbox of the code that makes it, or null. For an origin, that is its owner.
  static Ptr seal(std::string label, std::string origin, const types::Type* type,
                  std::shared_ptr<const SealedValue> value, Sandbox* maker);
  // Returns null if the result would have too many labels or steps.
  static Ptr derive(Step step, std::initializer_list<Secret*> inputs, Sandbox* maker);
  // Returns what is left of a secret after a restart of its session.
  static Ptr stale(std::uint64_t id, Labels labels);

  void retain() override { count_.fetch_add(1, std::memory_order_relaxed); }
  void drop() override;
  std::uint64_t identity() const override { return id_; }
  std::uint8_t role() const override { return static_cast<std::uint8_t>(vm::HandleRole::secret); }
  vm::About about() const override { return {.labels = *labels_}; }

  const Step& step() const { return step_; }
  const std::vector<Ptr>& inputs() const { return inputs_; }
  const std::shared_ptr<const Labels>& labels() const { return labels_; }
  std::string name() const;  // Returns its labels, separated by commas.
  std::int64_t sealed_ns() const { return sealed_ns_; }
  // Returns it and all that it derives from, each once and after its inputs. If `stops_at` holds for a secret, its
  // inputs are left out.
  std::vector<const Secret*> chain(const std::function<bool(const Secret&)>& stops_at = nullptr) const;
  // Returns whether code in this sandbox, which may be null, owns every origin.
  bool is_owned_by(const Sandbox* code) const;
  std::vector<Permission> permissions() const;

  // The outcome is null until it has been kept.
  std::shared_ptr<const SealedOutcome> outcome() const;
  void keep(std::shared_ptr<const SealedOutcome> outcome) const;
  bool is_held_once() const { return count_.load(std::memory_order_relaxed) == 1; }

 private:
  Secret(Step step, std::shared_ptr<const Labels> labels, Sandbox* maker, std::uint64_t id = 0);
  ~Secret() = default;

  std::atomic<std::size_t> count_{1};
  const std::uint64_t id_;
  const Step step_;
  std::vector<Ptr> inputs_;
  std::shared_ptr<const Labels> labels_;
  std::size_t step_count_ = 0;
  std::int64_t sealed_ns_ = 0;
  MemoryCharge charge_;
  Secret* next_dropped_ = nullptr;
  mutable std::mutex mutex_;  // It guards the outcome.
  mutable std::shared_ptr<const SealedOutcome> outcome_;
};

// REQUIRES: the slot holds a value of a type `sys.Secret[T]`, and this is not an agent's turn.
inline Secret& secret_behind(vm::Slot handle) { return *static_cast<Secret*>(vm::as<vm::Handle>(handle)->object); }

}  // namespace m31::runtime
