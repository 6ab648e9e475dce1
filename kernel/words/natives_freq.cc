// freq: how often each item of a list or stream occurs, as a map in the order of the keys.
#include "kernel/data/varint.h"
#include "kernel/vm/fibril.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/map_ops.h"
#include "kernel/dataflow/sorting/radix_order.h"
#include "kernel/dataflow/splits/mapper.h"
#include "kernel/words/streams/counted_texts.h"
#include "kernel/dataflow/splits/flow_run.h"
#include "kernel/dataflow/sums/count_merger.h"
#include "kernel/dataflow/sums/exchanged_counts.h"
#include "kernel/words/slot_order.h"
#include "kernel/words/streams/native_state.h"
#include "kernel/words/streams/ranking.h"
#include "kernel/words/streams/stream_pass.h"

namespace m31::words {
namespace {

// A part with fewer words is merged too quickly to be worth encoding or passing to another thread.
constexpr std::size_t many_words = 4096;

// Counts texts in a table, puts the table in order, makes a map of it.
class FreqJob final : public NativeObject {
 public:
  ~FreqJob() override {
    if (merger_) merger_->abandon();
  }

  // Each of these is called until it is done. The first argument of the call is the stream or list.
  NativeStatus add(NativeCall& call);
  NativeStatus merge(NativeCall& call, FreqJob& other);
  NativeStatus gather(NativeCall& call);  // It takes in what other threads have merged.
  // These two may leave out the words that are not among the `wanted` most frequent ones.
  NativeStatus complete_exchange(NativeCall& call, std::size_t wanted);
  NativeStatus make_map(NativeCall& call, std::size_t wanted = SIZE_MAX);
  NativeStatus run(NativeCall& call);    // add, and then make_map

  void consider_exchange(dataflow::FlowRun& flow, vm::Fibril& owner);
  std::string take_counts();
  FreqTable& table() { return table_; }
  std::size_t size() const { return table_.size() + received_count_; }
  // It stands for the table of a mapper, and can only be merged. Returns false if the bytes are malformed.
  bool receive(std::string_view bytes);

  // Once the owner has merged a mapper's table, the mapper counts in it again, and finds most words there already.
  enum class Use : std::uint8_t { counting, spare, retired };
  std::atomic<Use> use{Use::counting};
  void release(bool is_cleared = false);
  void reuse() {
    if (!is_cleared_) table_.clear_counts();
    use = Use::counting;
  }

 private:
  NativeStatus count_list(NativeCall& call, Slot list);
  NativeStatus count_stream(NativeCall& call, Slot stream);
  NativeStatus merge_received(NativeCall& call, FreqJob& other);
  bool passes_on(NativeCall& call, FreqJob& other);
  bool merges_table(NativeCall& call, const FreqTable& other);
  NativeStatus within_memory(NativeCall& call, NativeStatus status);

  FreqTable table_;
  std::string received_;
  std::size_t received_count_ = 0;
  std::size_t merged_count_ = 0;         // The parts that it has merged itself had so many words together.
  std::shared_ptr<dataflow::CountMerger> merger_;
  std::size_t gathered_ = 0;             // It has taken in so many tables of the merger.
  std::unique_ptr<StreamPass> pass_;     // of the stream that is being added
  bool counted_ = false, is_cleared_ = false;
  std::size_t next_ = 0;                 // item of the list, slot of the other table, or item of the ranking
  std::optional<Ranking> ranking_;
  bool has_considered_exchange_ = false;
  std::unique_ptr<dataflow::ExchangedCounts> exchanged_;
};

enum Slots : std::uint32_t { argument, job, map, slot_count };

NativeStatus FreqJob::count_list(NativeCall& call, Slot list) {
  const std::size_t count = vm::list_count(list);
  for (std::size_t worked = 0; next_ < count;) {
    if (worked >= quantum_bytes) {
      if (spent(call, worked)) return NativeStatus::again;
      worked = 0;
    }
    const std::string_view text = vm::text_of(vm::list_at(list, next_));
    if (!table_.growing() && table_.try_add(text)) {
      ++next_;
      worked += text.size() + 16;
    } else {
      table_.grow_step(quantum_items);
      worked += quantum_items;
    }
  }
  return NativeStatus::done;
}

NativeStatus FreqJob::make_map(NativeCall& call, std::size_t wanted) {
  if (!ranking_) ranking_.emplace(table_, wanted < table_.size() ? Ranking::Order::by_count : Ranking::Order::by_word, wanted);
  while (!ranking_->step(quantum_items)) {
    if (spent(call, 16 * quantum_items)) return NativeStatus::again;
  }
  if (state_slot(call, map) == 0) {
    const Slot made = vm::make_map(call.heap, true, false, ranking_->size());
    state_slot(call, map) = made;
  }
  vm::Root result(call.heap, state_slot(call, map));
  for (std::size_t made = 0; next_ < ranking_->size(); ++next_, ++made) {
    if (made == quantum_items && (made = 0, spent(call, 16 * quantum_items))) return NativeStatus::again;
    ranking_->prefetch(next_ + 8);
    const FreqTable::Entry entry = (*ranking_)[next_];
    const auto count = static_cast<Slot>(entry.count);
    if (count == 0) continue;            // A function in the middle of a flow has got a spare table.
    if (char* const storage = table_.give_away(entry.word)) {
      const Slot key = vm::make_string(call.heap, text_of_storage(storage, entry.word.size()));
      vm::map_set(call.heap, result, types::basic(types::TypeKind::string), key, count);
    } else {
      vm::map_put_text(call.heap, result, entry.word, count);
    }
  }
  return done(call, result.get());
}

NativeStatus FreqJob::count_stream(NativeCall& call, Slot handle) {
  if (!pass_) {
    TextStream* const stream = TextStream::behind(handle);
    if (!stream) return call.raise(ErrorKind::type_error, "this is not a stream of text");
    if (!stream->can_use()) return call.raise(ErrorKind::value_error, "this stream was used before: a stream can be used only once");
    pass_ = std::make_unique<StreamPass>(*stream, table_);
  }
  return pass_->run(call);
}

NativeStatus FreqJob::within_memory(NativeCall& call, NativeStatus status) {
  if (table_.bytes() + (merger_ ? merger_->bytes() : 0) > vm::room_bytes(call.heap)) {
    vm::kill(call.fibril, ErrorKind::limit_exceeded, "the memory limit was reached while counting " + std::to_string(table_.size()) + " distinct strings");
    return NativeStatus::again;
  }
  if (status != NativeStatus::done) return status;
  pass_.reset();
  next_ = 0;
  return status;
}

NativeStatus FreqJob::add(NativeCall& call) {
  const bool is_list = call.types[0]->kind == types::TypeKind::list;
  return within_memory(call, is_list ? count_list(call, first_argument(call)) : count_stream(call, first_argument(call)));
}

bool FreqJob::receive(std::string_view bytes) {
  received_.reserve(bytes.size() + FreqTable::padding);
  received_ = bytes;
  std::uint64_t count = 0;
  for (std::string_view text; !bytes.empty(); ++received_count_)
    if (!data::read_sized(bytes, text) || !data::read_varint(bytes, count)) return false;
  return true;
}

NativeStatus FreqJob::merge_received(NativeCall& call, FreqJob& other) {
  // The texts come in the order of their hashes, so they would pile up at one end of a table that is too small.
  if (next_ == 0) table_.reserve(other.received_count_);
  for (std::size_t added = 1; next_ < other.received_.size(); ++added) {
    std::string_view rest = std::string_view(other.received_).substr(next_), text;
    std::uint64_t count = 0;
    data::read_sized(rest, text);
    data::read_varint(rest, count);
    if (!table_.growing() && table_.try_add(text, static_cast<std::int64_t>(count))) next_ = other.received_.size() - rest.size();
    else table_.grow_step(quantum_items);
    if (added % quantum_items == 0 && spent(call, 16 * quantum_items)) return within_memory(call, NativeStatus::again);
  }
  std::string().swap(other.received_);   // No heap counts its memory, so a collection might come late.
  return within_memory(call, NativeStatus::done);
}

// This only saves work if the parts keep having the same words, since each word is merged here in the end.
bool FreqJob::passes_on(NativeCall& call, FreqJob& other) {
  if (other.received_count_ < many_words || merged_count_ < 2 * table_.size() || !call.fibril.host) return false;
  if (!merger_) {
    std::shared_ptr<vm::Scratch> scratch = call.fibril.host->scratch(call.fibril);
    // The words may be in both tables until the end.
    if (!scratch || scratch->thread_count() == 1 || scratch->is_needed_for(4 * table_.bytes())) return false;
    merger_ = std::make_shared<dataflow::CountMerger>(std::move(scratch));
  }
  return merger_->offer(other.received_);
}

// Returns false if it has to be called again.
bool FreqJob::merges_table(NativeCall& call, const FreqTable& other) {
  while (next_ < other.slots()) {
    if (table_.growing()) table_.grow_step(quantum_items);
    else next_ = table_.try_merge(other, next_, quantum_items);
    if (spent(call, 4 * quantum_items)) return false;
  }
  return true;
}

NativeStatus FreqJob::merge(NativeCall& call, FreqJob& other) {
  if (next_ == 0 && passes_on(call, other)) return within_memory(call, NativeStatus::done);
  merged_count_ += next_ == 0 ? other.size() : 0;
  if (!other.received_.empty()) return merge_received(call, other);
  if (!merges_table(call, other.table_)) return within_memory(call, NativeStatus::again);
  other.release();
  return within_memory(call, NativeStatus::done);
}

NativeStatus FreqJob::gather(NativeCall& call) {
  if (!merger_) return NativeStatus::done;
  if (const NativeStatus status = merger_->await_jobs(call); status != NativeStatus::done) return status;
  for (; gathered_ < dataflow::CountMerger::table_count; next_ = 0) {
    if (!merges_table(call, merger_->table(gathered_))) return within_memory(call, NativeStatus::again);
    merger_->free_table(gathered_++);
  }
  merger_.reset();
  return within_memory(call, NativeStatus::done);
}

void FreqJob::consider_exchange(dataflow::FlowRun& flow, vm::Fibril& owner) {
  if (std::exchange(has_considered_exchange_, true) || !flow.may_get_depots(owner)) return;
  flow.offer_exchange([job = std::shared_ptr(retained(*this))](dataflow::FlowRun& run, vm::Fibril& fibril) {
    job->exchanged_ = dataflow::ExchangedCounts::begin(run, fibril, job->table_);
    return job->exchanged_ != nullptr;
  });
}

NativeStatus FreqJob::complete_exchange(NativeCall& call, std::size_t wanted) {
  if (!exchanged_) return NativeStatus::done;
  const NativeStatus status = exchanged_->complete(call, table_, wanted);
  // The depots must not wait for the next collection.
  if (status == NativeStatus::done || status == NativeStatus::raised) exchanged_.reset();
  return status == NativeStatus::raised ? status : within_memory(call, status);
}

std::string FreqJob::take_counts() {
  if (!received_.empty()) return std::exchange(received_, {});
  std::string bytes = table_.take_counts();
  release(true);
  return bytes;
}

void FreqJob::release(bool is_cleared) {
  is_cleared_ = is_cleared;
  constexpr std::size_t spare_bytes_max = std::size_t{8} << 20;
  const bool is_spare = table_.bytes() <= spare_bytes_max;
  if (!is_spare) table_ = {};            // No heap counts its memory, so a collection might come late.
  use = is_spare ? Use::spare : Use::retired;
}

NativeStatus FreqJob::run(NativeCall& call) {
  if (!counted_)
    if (const NativeStatus status = add(call); status != NativeStatus::done) return status;
  counted_ = true;
  return make_map(call);
}

// args: a stream or list of strings.
NativeStatus freq_texts(NativeCall& call) {
  if (!resumed(call)) {
    suspend_with(call, slot_count, slot_count);
    const Slot handle = vm::make_handle(call.heap, new FreqJob);
    state_slot(call, job) = handle;
  }
  return native_object<FreqJob>(state_slot(call, job))->run(call);
}

// A flow takes the same steps one by one. Its table is the only item of a list, since the checker lets a stream be used once.
FreqJob& job_in(Slot list) { return *native_object<FreqJob>(vm::list_at(list, 0)); }

FreqJob* job_for(dataflow::Mapper* mapper) {
  constexpr std::size_t kept_max = 4;
  if (!mapper) return new FreqJob;
  std::vector<Counted<NativeObject>>& kept = mapper->kept();
  std::erase_if(kept, [](const auto& each) { return static_cast<FreqJob&>(*each).use == FreqJob::Use::retired; });
  for (const auto& each : kept)
    if (auto& job = static_cast<FreqJob&>(*each); job.use == FreqJob::Use::spare) {
      job.reuse();
      return retained(job).release();
    }
  Counted<FreqJob> made(new FreqJob);
  if (kept.size() < kept_max) kept.push_back(retained(*made));
  return made.release();
}

NativeStatus freq_start(NativeCall& call) {
  vm::Root list(call.heap, vm::make_list(call.heap, true, 1));
  vm::list_append(call.heap, list, vm::make_handle(call.heap, job_for(dynamic_cast<dataflow::Mapper*>(call.fibril.host))));
  return done(call, list.get());
}

// args: a stream, the table, the flow.
NativeStatus freq_add(NativeCall& call) {
  if (auto* const flow = native_object<dataflow::FlowRun>(call.args[2])) job_in(call.args[1]).consider_exchange(*flow, call.fibril);
  const NativeStatus status = job_in(call.args[1]).add(call);
  return status == NativeStatus::done ? done(call, 0) : status;
}

// args: the table, another one.
NativeStatus freq_merge(NativeCall& call) {
  const NativeStatus status = job_in(call.args[0]).merge(call, job_in(call.args[1]));
  return status == NativeStatus::done ? done(call, 0) : status;
}

// args: the table.
NativeStatus freq_size(NativeCall& call) { return done(call, job_in(call.args[0]).size()); }

// args: the table, how many of the most frequent words are wanted.
NativeStatus freq_finish(NativeCall& call) {
  if (!resumed(call)) suspend_with(call, slot_count, slot_count);
  job_in(first_argument(call)).use = FreqJob::Use::retired;
  if (const NativeStatus status = job_in(first_argument(call)).gather(call); status != NativeStatus::done) return status;
  const auto wanted = static_cast<std::size_t>(std::max<std::int64_t>(static_cast<std::int64_t>(call.args[1]), 0));
  if (const NativeStatus status = job_in(first_argument(call)).complete_exchange(call, wanted); status != NativeStatus::done) return status;
  return job_in(first_argument(call)).make_map(call, wanted);
}

NativeStatus count_neighbours(NativeCall& call, const std::vector<std::uint32_t>& order) {
  const types::Type* const type = call.types[0]->args[0];
  vm::Root list(call.heap, first_argument(call));
  vm::Root counts(call.heap, vm::make_map(call.heap, type->is_ref, false, 0));
  const auto item = [&](std::size_t i) { return vm::list_at(list.get(), order[i]); };
  const auto add = [&](Slot key, std::size_t count) {
    if (vm::MapEntry* const known = type->is_ref ? vm::map_find(counts.get(), type, key) : nullptr) {
      known->value += count;
      return;
    }
    if (type->is_ref) vm::share(key);
    vm::map_set(call.heap, counts, type, key, static_cast<Slot>(count));
  };
  for (std::size_t i = 0; i < order.size();) {
    std::size_t end = i + 1;
    while (end < order.size() && vm::is_same_key(type, item(i), item(end))) ++end;
    // Equal keys may be spelt differently, and the first one counts, as in a stream.
    add(vm::list_at(list.get(), std::ranges::min(std::span(order).subspan(i, end - i))), end - i);
    i = end;
  }
  return done(call, counts.get());
}

// Items of any other type: sorted, then equal neighbours are counted.
NativeStatus freq_items(NativeCall& call) {
  const types::Type* const type = call.types[0]->args[0];
  if (!resumed(call))
    if (const auto order = dataflow::radix_order(type, {items_of(call.args[0]), vm::list_count(call.args[0])}))
      return count_neighbours(call, *order);
  OrderJob& sorting = job_of<OrderJob>(call, [&] { return new OrderJob(vm::list_count(first_argument(call))); });
  const bool sorted = with_less(type, [&](auto less) {
    const Slot* const items = items_of(first_argument(call));
    return sorting.run(call, [&](std::uint32_t a, std::uint32_t b) { return less(items[a], items[b]); });
  });
  return sorted ? count_neighbours(call, sorting.order()) : NativeStatus::again;
}

NativeStatus freq_list(NativeCall& call) {
  if (call.types[0]->args[0]->kind != types::TypeKind::string) return freq_items(call);
  return freq_texts(call);
}

constexpr vm::NativeEntry freq_entries[] = {{"freq.list", freq_list}, {"freq.stream", freq_texts}, {"freq.start", freq_start},
                                            {"freq.add", freq_add},   {"freq.merge", freq_merge},  {"freq.finish", freq_finish},
                                            {"freq.size", freq_size}};

}  // namespace

std::string encode_counts(Slot table) { return job_in(table).take_counts(); }

Slot decode_counts(vm::Heap& heap, std::string_view bytes) {
  Counted<FreqJob> made(new FreqJob);
  if (!made->receive(bytes)) return 0;
  vm::Root list(heap, vm::make_list(heap, true, 1));
  vm::list_append(heap, list, vm::make_handle(heap, made.release()));
  return list.get();
}

Slot compact_counts(vm::Heap& heap, Slot table) {
  const FreqTable& counts = job_in(table).table();
  if (counts.size() < many_words) return table;
  // The slots are in the order of the hashes, so the first ones are a fair sample.
  std::int64_t words = 0, occurrences = 0;
  for (std::size_t slot = 0; slot < many_words; ++slot) {
    words += counts.entry(slot).count != 0;
    occurrences += counts.entry(slot).count;
  }
  return occurrences < 2 * words ? table : decode_counts(heap, encode_counts(table));
}

}  // namespace m31::words

namespace m31::vm {
extern const NativeTable freq_natives;
const NativeTable freq_natives = words::freq_entries;
}  // namespace m31::vm
