#include "store/records/prepare.h"

#include <algorithm>
#include <span>

#include "kernel/data/shape.h"
#include "store/lmdb/key.h"

namespace m31::store {
namespace {

constexpr std::size_t body_bytes_max = 4096;  // a larger one is not kept twice
constexpr std::size_t bodies_bytes_max = std::size_t{256} << 20;
constexpr std::size_t kept_bytes_max = std::size_t{16} << 20;

}  // namespace

std::string fault_of(const KnownSpace& known, const Command& command) {
  const Space& space = known.space;
  if (!data::fits(space.key.type, command.key))
    return "key " + space.key.name + ": " + data::misfit(space.key.type, command.key);
  for (const AttributeChange& change : command.changes) {
    const int position = known.position_of(change.attribute);
    if (position < 0) return "there is no attribute " + std::to_string(change.attribute) + "; it may have been dropped";
    const Attribute& attribute = space.attributes[position];
    if (change.operation == Operation::add && attribute.type->kind != types::TypeKind::int_)
      return attribute.name + " is a " + types::show(attribute.type) + ": only an Int can be added to";
    if (!data::fits(attribute.type, change.operand))
      return attribute.name + ": " + data::misfit(attribute.type, change.operand);
  }
  return {};
}

namespace {

// Gives its size, or 0 where the record cannot be told from the command alone.
std::size_t append_body(const KnownSpace& space, const Command& command, std::vector<const data::Datum*>& operands,
                        std::string& to) {
  if (!command.replace && command.changes.size() < space.zeros.size()) return 0;
  if (command.deletes || command.if_version || command.if_stamp || command.only_checks) return 0;
  operands.assign(space.zeros.size(), nullptr);
  for (const AttributeChange& change : command.changes) {
    if (change.operation != Operation::assign || change.operand.text.view().size() > body_bytes_max) return 0;
    operands[space.position_of(change.attribute)] = &change.operand;
  }
  if (!command.replace && std::ranges::count(operands, nullptr) > 0) return 0;
  const std::size_t begin = to.size();
  data::encode(space.field_types[0], command.key, to);
  for (std::size_t i = 0; i < operands.size(); ++i) {
    if (operands[i])
      data::encode(space.field_types[i + 1], *operands[i], to);
    else
      to += space.zeros[i];
  }
  if (to.size() - begin > body_bytes_max) to.resize(begin);
  return to.size() - begin;
}

void sort_partition(const Prepared& prepared, std::span<std::uint32_t> order) {
  const auto key_of = [&](std::uint32_t step) {
    return prepared.key_of(prepared.steps[step]).substr(record_key_prefix_bytes);
  };
  struct Entry {
    std::uint64_t head;
    std::uint32_t step;
  };
  const auto is_before = [&](const Entry& a, const Entry& b) {
    if (a.head != b.head) return a.head < b.head;
    const int by_key = key_of(a.step).compare(key_of(b.step));
    return by_key != 0 ? by_key < 0 : a.step < b.step;
  };
  std::vector<Entry> entries(order.size());
  std::ranges::transform(order, entries.begin(), [&](std::uint32_t i) { return Entry{head_of(key_of(i)), i}; });
  if (std::ranges::is_sorted(entries, is_before)) return;
  std::ranges::sort(entries, is_before);
  std::ranges::transform(entries, order.begin(), &Entry::step);
}

// By partition first, with a counting sort: keys that came in order are then in order.
void sort_steps(Prepared& prepared) {
  const auto partition_of = [&](const Step& step) { return read_u32(prepared.key_of(step)); };
  std::vector<std::size_t> ends;
  for (const Step& step : prepared.steps) {
    const std::uint32_t partition = partition_of(step);
    if (ends.size() <= partition) ends.resize(partition + 1);
    ++ends[partition];
  }
  std::size_t count = 0;
  for (std::size_t& end : ends) count += std::exchange(end, count);
  prepared.order.resize(count);
  for (std::uint32_t i = 0; i < count; ++i) prepared.order[ends[partition_of(prepared.steps[i])]++] = i;
  for (std::size_t begin = 0; const std::size_t end : ends)
    sort_partition(prepared, {prepared.order.data() + std::exchange(begin, end), prepared.order.data() + end});
}

std::optional<Error> add_steps(const Catalogue& catalogue, const Batch& batch, std::uint32_t number, Prepared& to) {
  std::vector<const data::Datum*> operands;
  for (std::size_t i = 0; i < batch.commands.size(); ++i) {
    prefetch_commands(batch.commands.size() - i, [&](std::size_t ahead) { return &batch.commands[i + ahead]; });
    const Command& command = batch.commands[i];
    const KnownSpace* space = catalogue.find(command.space);
    if (!space) return no_such_space(command.space);
    if (const std::string fault = fault_of(*space, command); !fault.empty())
      return in_space(*space, ErrorCode::bad_record, fault);
    Step& step = (space->is_spread ? to.spread : to.steps).emplace_back();
    step = {.command = &command, .space = space, .batch = number, .at = static_cast<std::uint32_t>(to.bytes.size())};
    append_record_key(space->first_partition, space->space.options.partitions, space->space.key.type, command.key,
                      to.bytes);
    step.key_size = static_cast<std::uint16_t>(to.bytes.size() - step.at);
    if (step.at < bodies_bytes_max && !space->is_spread)
      step.body_size = static_cast<std::uint16_t>(append_body(*space, command, operands, to.bytes));
    step.is_wanted = batch.wants_last && i + 1 == batch.commands.size();
    step.forgets_labels = command.deletes || command.forgets_labels;
  }
  return std::nullopt;
}

}  // namespace

void Prepared::clear() {
  steps.clear();
  order.clear();
  spread.clear();
  bytes.clear();
  if (bytes.capacity() <= kept_bytes_max) return;
  steps.shrink_to_fit();
  order.shrink_to_fit();
  spread.shrink_to_fit();
  bytes.shrink_to_fit();
}

void prepare(const Catalogue& catalogue, std::span<const Batch> batches, std::vector<Verdict>& verdicts,
             Prepared& prepared) {
  constexpr std::size_t usual_bytes = 128;  // of a key and a body
  std::size_t commands = 0;
  for (const Batch& batch : batches) commands += batch.commands.size();
  prepared.steps.reserve(commands);
  prepared.bytes.reserve(commands * usual_bytes);
  for (std::uint32_t i = 0; i < batches.size(); ++i) {
    if (verdicts[i]) continue;
    const std::size_t steps_before = prepared.steps.size(), spread_before = prepared.spread.size();
    if (auto error = add_steps(catalogue, batches[i], i, prepared)) {
      verdicts[i] = std::unexpected(std::move(*error));
      prepared.steps.resize(steps_before);
      prepared.spread.resize(spread_before);
    }
  }
  sort_steps(prepared);
}

}  // namespace m31::store
