#include "runtime/isolation/secrets/secret.h"

#include <algorithm>
#include <unordered_set>

#include "runtime/base/concurrency/event_count.h"

namespace m31::runtime {
namespace {

std::atomic<std::uint64_t> next_secret_id{1};

void add_to_chain(const Secret& secret, const std::function<bool(const Secret&)>& stops_at,
                  std::unordered_set<const Secret*>& seen, std::vector<const Secret*>& chain) {
  if (!seen.insert(&secret).second) return;
  if (!stops_at || !stops_at(secret))
    for (const Secret::Ptr& input : secret.inputs()) add_to_chain(*input, stops_at, seen, chain);
  chain.push_back(&secret);
}

}  // namespace

Secret::Secret(Step step, std::shared_ptr<const Labels> labels, Sandbox* maker, std::uint64_t id)
    : id_(id ? id : next_secret_id.fetch_add(1, std::memory_order_relaxed)),
      step_(std::move(step)),
      labels_(std::move(labels)),
      charge_(maker) {
  charge_.set(sizeof(Secret) + step_.place.size() + step_.permission.address.size());
}

Secret::Ptr Secret::seal(std::string label, std::string origin, const types::Type* type,
                         std::shared_ptr<const SealedValue> value, Sandbox* maker) {
  const std::size_t label_bytes = label.size() + origin.size();
  Ptr made(new Secret({.type = type}, std::make_shared<Labels>(Labels{{std::move(label), std::move(origin)}}), maker));
  made->charge_.set(sizeof(Secret) + label_bytes);
  made->sealed_ns_ = static_cast<std::int64_t>(time_of(CLOCK_REALTIME));
  made->outcome_ = std::make_shared<SealedOutcome>(SealedOutcome{.value = std::move(value)});
  return made;
}

Secret::Ptr Secret::derive(Step step, std::initializer_list<Secret*> inputs, Sandbox* maker) {
  Ptr made(new Secret(std::move(step), (*inputs.begin())->labels_, maker));
  made->inputs_.reserve(inputs.size());
  for (Secret* const input : inputs) {
    input->retain();
    made->inputs_.emplace_back(input);
  }
  made->step_count_ = made->inputs_[0]->step_count_ + 1;
  if (inputs.size() > 1) {
    auto labels = std::make_shared<Labels>(*made->labels_);
    for (const auto& label : *made->inputs_[1]->labels_)
      if (std::ranges::count(*labels, label.first, &Labels::value_type::first) == 0) labels->push_back(label);
    std::size_t bytes = static_cast<std::size_t>(made->charge_.bytes());
    for (const auto& [label, origin] : *labels) bytes += sizeof(Labels::value_type) + label.size() + origin.size();
    made->charge_.set(bytes);
    made->labels_ = std::move(labels);
    // The steps that both inputs have in common count once.
    made->step_count_ = std::ranges::count_if(made->chain(), [](const Secret* each) { return !each->inputs_.empty(); });
  }
  return made->labels_->size() > labels_max || made->step_count_ > steps_max ? nullptr : std::move(made);
}

Secret::Ptr Secret::stale(std::uint64_t id, Labels labels) {
  return Ptr(new Secret({.kind = Kind::stale}, std::make_shared<Labels>(std::move(labels)), nullptr, id));
}

// Closures and values can hold further secrets without limit, so they are freed in a loop and not by recursion.
void Secret::drop() {
  thread_local Secret* waiting = nullptr;
  thread_local bool is_freeing = false;
  if (count_.fetch_sub(1, std::memory_order_acq_rel) != 1) return;
  next_dropped_ = std::exchange(waiting, this);
  if (std::exchange(is_freeing, true)) return;
  while (waiting) delete std::exchange(waiting, waiting->next_dropped_);
  is_freeing = false;
}

std::string Secret::name() const {
  std::string all;
  for (const auto& [label, origin] : *labels_) all.append(all.empty() ? "" : ", ").append(label);
  return all;
}

std::vector<const Secret*> Secret::chain(const std::function<bool(const Secret&)>& stops_at) const {
  std::unordered_set<const Secret*> seen;
  std::vector<const Secret*> all;
  add_to_chain(*this, stops_at, seen, all);
  return all;
}

bool Secret::is_owned_by(const Sandbox* code) const {
  return !code || std::ranges::all_of(chain(), [&](const Secret* each) {
    const Sandbox* const maker = each->charge_.sandbox();
    return !each->inputs_.empty() || (maker && maker->is_inside(*code));
  });
}

std::vector<Secret::Permission> Secret::permissions() const {
  std::vector<Permission> all;
  for (const Secret* each = this; each->step_.kind == Kind::allow; each = each->inputs_[0].get())
    all.insert(all.begin(), each->step_.permission);
  return all;
}

std::shared_ptr<const SealedOutcome> Secret::outcome() const {
  const std::lock_guard lock(mutex_);
  return outcome_;
}

void Secret::keep(std::shared_ptr<const SealedOutcome> outcome) const {
  const std::lock_guard lock(mutex_);
  if (!outcome_) outcome_ = std::move(outcome);
}

}  // namespace m31::runtime
