#include "runtime/isolation/sandbox/sandbox.h"

#include <fmt/format.h>

#include <algorithm>

#include "runtime/isolation/sandbox/attenuation.h"
#include "runtime/isolation/sandbox/tape.h"

namespace m31::runtime {

namespace {

std::atomic<std::uint64_t> next_sandbox_id{1};

enum class Unit : std::uint8_t { bytes, ns, number };

struct Limit {
  Unit unit;
  std::string_view words;
};
constexpr Limit limits_by_resource[] = {
#define LIMIT(name, unit, words) {Unit::unit, words},
#include "kernel/types/limits.def"
#undef LIMIT
};

// As a person would have written it: "64 MB", "1.5 MB", "64 MiB", "30 kB", "12345 bytes".
std::string shown_bytes(std::int64_t value) {
  struct Scale {
    std::int64_t decimal, binary;
    std::string_view letter;
  };
  constexpr Scale scales[] = {{1'000'000'000, 1 << 30, "G"}, {1'000'000, 1 << 20, "M"}, {1'000, 1 << 10, "k"}};
  for (const Scale& scale : scales) {
    if (value >= scale.decimal && value % (scale.decimal / 10) == 0)
      return fmt::format("{} {}B", static_cast<double>(value) / static_cast<double>(scale.decimal), scale.letter);
    if (value >= scale.binary && value % scale.binary == 0)
      return fmt::format("{} {}iB", value / scale.binary, scale.binary == 1 << 10 ? "K" : scale.letter);
  }
  return fmt::format("{} bytes", value);
}

std::string shown_ns(std::int64_t value) {
  constexpr std::int64_t second = 1'000'000'000;
  return value % second == 0 ? fmt::format("{} s", value / second)
                             : fmt::format("{} ms", static_cast<double>(value) / 1e6);
}

std::string shown(Unit unit, std::int64_t value) {
  switch (unit) {
    case Unit::bytes:
      return shown_bytes(value);
    case Unit::ns:
      return shown_ns(value);
    case Unit::number:
      return std::to_string(value);
  }
  __builtin_unreachable();
}

std::size_t index(Resource resource) { return static_cast<std::size_t>(resource); }

}  // namespace

std::string_view name_of(Resource resource) {
  static constexpr std::string_view names[] = {
#define LIMIT(name, unit, words) #name,
#include "kernel/types/limits.def"
#undef LIMIT
  };
  return names[index(resource)];
}

Sandbox::Sandbox(Sandbox* parent, std::optional<std::vector<Grant>> granted,
                 std::span<const std::int64_t, resource_count> limits, std::uint64_t now_ns, std::uint64_t id)
    : id_(id ? id : next_sandbox_id.fetch_add(1, std::memory_order_relaxed)),
      parent_(parent),
      depth_(parent ? parent->depth_ + 1 : 1),
      granted_(std::move(granted)),
      made_ns_(now_ns) {
  std::ranges::copy(limits, limits_.begin());
  if (parent_) parent_->retain();
  if (parent_) slice_ = parent_->slice_;
  memory_message_ = message_of(Resource::memory, &Sandbox::memory_message_);
  stack_message_ = message_of(Resource::stack, &Sandbox::stack_message_);
  keep_bytes(sizeof(Sandbox) + (granted_ ? granted_->size() * sizeof(Grant) : 0));
}

bool Sandbox::was_made(std::uint64_t identity) {
  return identity > 0 && identity < next_sandbox_id.load(std::memory_order_relaxed);
}

void Sandbox::skip_ids_below(std::uint64_t id) { next_sandbox_id = std::max(id, next_id()); }
std::uint64_t Sandbox::next_id() { return next_sandbox_id.load(std::memory_order_relaxed); }

std::map<std::string, std::shared_ptr<Callback>, std::less<>> Sandbox::callbacks() const {
  const std::lock_guard lock(callbacks_mutex_);
  return callbacks_;
}

Sandbox::~Sandbox() {
  aliases_.clear();
  if (parent_) parent_->refund(Resource::memory, kept_bytes_.load(std::memory_order_relaxed));
}

void Sandbox::keep_bytes(std::size_t bytes) {
  if (!parent_) return;
  kept_bytes_.fetch_add(static_cast<std::int64_t>(bytes), std::memory_order_relaxed);
  parent_->charge(Resource::memory, static_cast<std::int64_t>(bytes));
}

std::string Sandbox::message_of(Resource resource, std::string Sandbox::*inherited) const {
  const std::int64_t own = limits_[index(resource)];
  if (own != no_limit && (!parent_ || own <= parent_->least(resource))) return describe(resource);
  return parent_ ? parent_->*inherited : std::string();
}

void Sandbox::drop() {
  for (Sandbox* sandbox = this; sandbox;) {
    Sandbox* parent = sandbox->parent_;
    if (sandbox->count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
    delete sandbox;
    sandbox = parent;
  }
}

bool Sandbox::is_inside(const Sandbox& other) const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (sandbox == &other) return true;
  return false;
}

std::string Sandbox::own_refusal(std::string_view capability, const Attenuation** restriction) const {
  if (revoked_.load(std::memory_order_relaxed))
    return fmt::format("the sandbox /sandbox/{} was revoked: `{}` cannot be used in it any more", id_, capability);
  if (!granted_) return {};
  const auto found = std::ranges::lower_bound(*granted_, capability, {}, &Grant::name);
  if (found != granted_->end() && found->name == capability) {
    if (restriction) *restriction = found->restriction.get();
    return {};
  }
  std::string all;
  for (const Grant& each : *granted_) all += (all.empty() ? "" : ", ") + each.name;
  return fmt::format("the sandbox /sandbox/{} does not grant `{}`: it grants {}", id_, capability,
                     all.empty() ? "nothing" : all);
}

std::string Sandbox::refusal(std::string_view capability) const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (std::string why = sandbox->own_refusal(capability); !why.empty()) return why;
  return {};
}

bool Sandbox::only_limits() const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (sandbox->granted_ || sandbox->tape_ || sandbox->has_callbacks_.load() || sandbox->revoked_.load()) return false;
  return true;
}

bool Sandbox::has_hooks() const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (sandbox->tape_ || sandbox->has_callbacks_.load()) return true;
  return false;
}

bool Sandbox::only_slices() const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (!sandbox->slice_ || (sandbox->parent_ && sandbox->slice_ == sandbox->parent_->slice_)) return false;
  return only_limits();
}

bool Sandbox::may_print() const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (!sandbox->own_refusal("print").empty() || sandbox->callback("print")) return false;
  return true;
}

std::vector<std::string> Sandbox::names_granted() const {
  std::optional<std::vector<std::string>> names;
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_) {
    if (sandbox->revoked_.load(std::memory_order_relaxed)) return {};
    if (!sandbox->granted_) continue;
    if (names) {
      std::erase_if(*names, [&](const std::string& name) {
        return !std::ranges::binary_search(*sandbox->granted_, name, {}, &Grant::name);
      });
      continue;
    }
    names.emplace();
    for (const Grant& each : *sandbox->granted_) names->push_back(each.name);
  }
  return names.value_or(std::vector<std::string>());
}

std::vector<const Attenuation*> Sandbox::attenuations(std::string_view capability) const {
  std::vector<const Attenuation*> all;
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_) {
    const Attenuation* restriction = nullptr;
    sandbox->own_refusal(capability, &restriction);
    if (restriction) all.push_back(restriction);
  }
  return all;
}

bool Sandbox::has_functions() const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (sandbox->has_callbacks_.load(std::memory_order_acquire)) return true;
  return false;
}

void Sandbox::set_callback(std::string name, std::shared_ptr<Callback> callback) {
  std::lock_guard lock(callbacks_mutex_);
  std::swap(callbacks_[std::move(name)], callback);  // the one before goes when the lock has been left
  has_callbacks_.store(true, std::memory_order_release);
}

std::shared_ptr<Callback> Sandbox::callback(std::string_view name) const {
  if (!has_callbacks_.load(std::memory_order_acquire)) return nullptr;
  std::lock_guard lock(callbacks_mutex_);
  const auto found = callbacks_.find(name);
  return found == callbacks_.end() ? nullptr : found->second;
}

void Sandbox::forget_callbacks() {
  aliases_.clear();
  std::unique_lock lock(callbacks_mutex_);
  const auto before = std::move(callbacks_);
  callbacks_.clear();
  lock.unlock();
}

bool Sandbox::is_revoked() const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (sandbox->revoked_.load(std::memory_order_relaxed)) return true;
  return false;
}

const Sandbox* Sandbox::try_charge(Resource resource, std::int64_t amount, const Sandbox* last) {
  for (Sandbox* sandbox = this; sandbox; sandbox = sandbox == last ? nullptr : sandbox->parent_) {
    const std::int64_t before = sandbox->used_[index(resource)].fetch_add(amount, std::memory_order_relaxed);
    const std::int64_t limit = sandbox->limits_[index(resource)];
    if (limit == no_limit || (before <= limit && amount <= limit - before)) continue;
    for (Sandbox* charged = this;; charged = charged->parent_) {
      charged->used_[index(resource)].fetch_sub(amount, std::memory_order_relaxed);
      if (charged == sandbox) return sandbox;
    }
  }
  return nullptr;
}

void Sandbox::refund(Resource resource, std::int64_t amount, const Sandbox* last) { charge(resource, -amount, last); }

void Sandbox::charge(Resource resource, std::int64_t amount, const Sandbox* last) {
  for (Sandbox* sandbox = this; sandbox; sandbox = sandbox == last ? nullptr : sandbox->parent_)
    sandbox->used_[index(resource)].fetch_add(amount, std::memory_order_relaxed);
}

Sandbox* Sandbox::exceeded(Resource resource) {
  for (Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_) {
    const std::int64_t limit = sandbox->limits_[index(resource)];
    if (limit != no_limit && sandbox->used_[index(resource)].load(std::memory_order_relaxed) > limit) return sandbox;
  }
  return nullptr;
}

const Sandbox* Sandbox::full(Resource resource) const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_) {
    const std::int64_t limit = sandbox->limits_[index(resource)];
    if (limit != no_limit && sandbox->used_[index(resource)].load(std::memory_order_relaxed) >= limit) return sandbox;
  }
  return nullptr;
}

std::int64_t Sandbox::left(Resource resource) const {
  std::int64_t least = INT64_MAX;
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_) {
    const std::int64_t limit = sandbox->limits_[index(resource)];
    if (limit == no_limit) continue;
    least = std::min(
        least, std::max<std::int64_t>(0, limit - sandbox->used_[index(resource)].load(std::memory_order_relaxed)));
  }
  return least;
}

std::int64_t Sandbox::least(Resource resource) const {
  std::int64_t least = INT64_MAX;
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (sandbox->limits_[index(resource)] != no_limit) least = std::min(least, sandbox->limits_[index(resource)]);
  return least;
}

std::string Sandbox::describe(Resource resource) const {
  const Limit& limit = limits_by_resource[index(resource)];
  return fmt::format("the limit of {}{} of the sandbox /sandbox/{} is used up",
                     shown(limit.unit, limits_[index(resource)]), limit.words, id_);
}

std::string amount_text(Resource resource, std::int64_t amount) {
  return shown(limits_by_resource[index(resource)].unit, amount);
}

std::string Sandbox::used_of(Resource resource) const {
  const std::int64_t most = limits_[index(resource)];
  if (most == no_limit) return {};
  const Limit& limit = limits_by_resource[index(resource)];
  std::string all = shown(limit.unit, most) + std::string(limit.words);
  if (resource == Resource::wall) return all;  // goes by itself
  if (const std::int64_t ns = guessed_ns; resource == Resource::time && ns > 0)
    all += fmt::format(" (and {} of {} for discarded work)", shown_ns(ns), shown_ns(most / 4));
  return shown(limit.unit, used_[index(resource)].load(std::memory_order_relaxed)) + " of " + all;
}

void Sandbox::end(ErrorKind kind, std::string message) {
  std::lock_guard lock(end_mutex_);
  if (over_.load(std::memory_order_relaxed)) return;
  end_kind_ = kind;
  end_message_ = std::move(message);
  over_.store(true, std::memory_order_release);
}

const Sandbox* Sandbox::over() const {
  for (const Sandbox* sandbox = this; sandbox; sandbox = sandbox->parent_)
    if (sandbox->over_.load(std::memory_order_acquire)) return sandbox;
  return nullptr;
}

}  // namespace m31::runtime
