#include "kernel/dataflow/kept/persisted_table.h"

#include "kernel/data/codec.h"
#include "kernel/dataflow/exchange/blocking_call.h"
#include "kernel/dataflow/exchange/lookups.h"
#include "kernel/dataflow/exchange/pending_answer.h"
#include "kernel/dataflow/kept/column_packer.h"
#include "kernel/dataflow/kept/segment_source.h"
#include "kernel/formats/segments/segment.h"
#include "kernel/vm/held.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

constexpr std::chrono::milliseconds uncancelled_wait{10};
// Completion and the list of variables only look at these rows, so they never wait for an agent.
constexpr std::size_t rows_in_shell = 256;
constexpr const char* undecodable_rows = "sys.persist: an agent returned rows that cannot be decoded";
constexpr const char* missing_rows = "sys.persist: an agent no longer has its rows; load the table again";

struct SegmentSummary {
  std::uint32_t rows = 0;
  std::string shape;
  std::vector<std::uint64_t> column_ends;
  std::vector<unsigned> key_kinds;
  auto fields() { return std::tie(rows, shape, column_ends, key_kinds); }
};

// Which cells have codes otherwise depends on whether a typed loop has added them.
vm::TableColumn repacked(const vm::TableColumn& column, std::size_t rows) {
  ColumnPacker packer(true);
  std::array<vm::FlatCell, ColumnPacker::batch_cells> cells;
  for (std::size_t first = 0; first < rows; first += cells.size()) {
    const std::size_t count = std::min(cells.size(), rows - first);
    vm::note_cancellable_work(count * sizeof(vm::Box));
    for (std::size_t i = 0; i < count; ++i) cells[i] = column.at(first + i);
    packer.add_batch({cells.data(), count});
  }
  return std::move(packer).finish();
}

}  // namespace

std::string part_of_table(const vm::ColumnTable& table) {
  if (table.row_count == 0) return {};
  SegmentSummary summary{static_cast<std::uint32_t>(table.row_count), formats::encode_shape(table)};
  std::string parcel;
  for (std::size_t field = 0; field < table.columns.size(); ++field) {
    const vm::TableColumn column = repacked(table.columns[field], table.row_count);
    formats::write_segment_column(column, field, parcel);
    summary.column_ends.push_back(parcel.size());
    summary.key_kinds.push_back(formats::key_kinds_of(*column.values));
  }
  return codec::encode(codec::encode(summary)) + parcel;
}

// ---- loading

bool PersistedTable::begin_exchange(FlowRun& flow, vm::Fibril& owner) {
  if (const auto scratch = owner.host->scratch(owner))
    shuffle_ = shuffle_of_flow(flow, {{depot::Arrangement::Kind::rows}, "sys.persist", scratch});
  if (!shuffle_) return true;
  shuffle_->figures().activity = "persisting";
  origin_ = words::retained(flow.origin());
  agents_ = flow.repeatable().agents;
  return true;
}

// If the part has no parcel, the flow passes its receipt to the stage next. So a segment has the number of its parcel.
void PersistedTable::add(std::string_view part, std::size_t loose_items) {
  if (part.empty()) return;
  auto summary = codec::decode<SegmentSummary>(codec::decode<std::string_view>(part_without_parcel(part)).value_or(""));
  const std::optional<vm::ColumnTable> shape = summary ? formats::decode_shape(summary->shape) : std::nullopt;
  if (!summary || !shape || summary->column_ends.size() != shape->columns.size() ||
      shape->is_boxed != vm::is_boxed(item_) || (!shape->is_boxed && shape->row_type != item_))
    throw vm::RowsLost(undecodable_rows);
  BlockingCall::run(shuffle_->scratch(), [this](NativeCall& call) { return shuffle_->make_room(call); });
  if (!parcel_of_part(part).empty()) shuffle_->add(part);
  const Segment last = segments_.empty() ? Segment() : segments_.back();
  const bool is_alike = last.shape && last.shape->row_type == shape->row_type;
  segments_.push_back({last.end_row, last.end_row + summary->rows, loose_items,
                       is_alike ? last.shape : std::make_shared<const vm::ColumnTable>(*shape),
                       std::move(summary->column_ends)});
  key_kinds_.resize(shape->columns.size());
  std::ranges::transform(key_kinds_, summary->key_kinds, key_kinds_.begin(), std::bit_or());
}

vm::Slot PersistedTable::finish(NativeCall& call) {
  if (segments_.empty()) return call.args[0];
  shuffle_->end_input(1);
  if (!std::ranges::equal(segments_, shuffle_->placed(), [](const Segment& segment, const Shuffle::Placed& placed) {
        return segment.column_ends.back() == placed.bytes;
      }))
    throw vm::RowsLost("sys.persist: the agents have not kept the rows that they reported; run this again");
  if (vm::list_count(call.args[0]) > 0 || segments_[0].shape != segments_.back().shape) return with_loose_items(call);
  const std::size_t count = segments_.back().end_row;
  if (count < vm::packed_rows_min()) return fetch(0, count, {}).make_list(call.heap);
  vm::ColumnTable first_rows = fetch(0, std::min({count, rows_in_shell, vm::packed_rows_min()}), {});
  for (vm::TableColumn& column : first_rows.columns) column = repacked(column, first_rows.row_count);
  last_ = {};
  shuffle_->figures().kept_rows = count;
  shuffle_->scratch().show_as_kept(call.fibril, *origin_);
  const vm::Root handle(call.heap, vm::make_handle(call.heap, words::retained(*this).release()));
  return vm::make_distant_list(call.heap, std::move(first_rows), count, handle);
}

vm::Slot PersistedTable::with_loose_items(NativeCall& call) {
  vm::warn(call.fibril, rows_stay_in_shell);
  vm::Root all(call.heap, vm::make_list(call.heap, true, segments_.back().end_row + vm::list_count(call.args[0])));
  std::size_t next = 0;
  const auto add_loose = [&](std::size_t end) {
    while (next < end) vm::list_append(call.heap, all, vm::list_at(call.args[0], next++));
  };
  for (std::size_t segment = 0; segment < segments_.size(); ++segment) {
    add_loose(segments_[segment].loose_items);
    const vm::Root rows(call.heap, read(segment, {}).make_list(call.heap));
    for (std::size_t i = 0; i < vm::list_count(rows.get()); ++i)
      vm::list_append(call.heap, all, vm::list_at(rows.get(), i));
  }
  add_loose(vm::list_count(call.args[0]));
  return all.get();
}

// ---- losses

std::unique_lock<std::timed_mutex> PersistedTable::lock_exchange() {
  std::unique_lock lock(exchange_mutex_, std::try_to_lock);
  while (!lock && !lock.try_lock_until(std::chrono::system_clock::now() + uncancelled_wait))
    vm::tell_of_long_work(), cancellation_point();
  shuffle_->exchange()->take_events();
  return lock;
}

std::uint64_t PersistedTable::loss_count() {
  const auto lock = lock_exchange();
  return version_ + (shuffle_->is_whole() ? 0 : 1);
}

// An interrupted repair may have become whole by itself, so the places are compared in any case.
std::uint64_t PersistedTable::make_whole() {
  const auto lock = lock_exchange();
  BlockingCall::run(shuffle_->scratch(), [this](NativeCall& call) { return shuffle_->make_whole(call); });
  if (!std::ranges::equal(sources_, shuffle_->placed(), {}, &depot::Source::lot, &Shuffle::Placed::lot)) note_places();
  return version_;
}

void PersistedTable::note_places() {
  std::vector<depot::Source> sources;
  std::vector<vm::MapperProxies::KeptParcel> parcels;
  std::map<std::string, std::uint64_t> bytes;
  for (const Shuffle::Placed& placed : shuffle_->placed()) {
    sources.push_back(shuffle_->source_of(placed));
    parcels.push_back({shuffle_->exchange()->agent_of(placed.depot), placed.bytes});
    bytes[parcels.back().agent] += placed.bytes;
  }
  const std::scoped_lock lock(mutex_, shuffle_->figures().mutex);
  sources_ = std::move(sources);
  parcels_ = std::move(parcels);
  shuffle_->figures().kept_bytes = std::move(bytes);
  ++version_;
}

// ---- reading

std::string PersistedTable::lookup_for(std::size_t segment, std::span<const std::uint32_t> fields) const {
  const std::vector<std::uint64_t>& ends = segments_[segment].column_ends;
  const std::lock_guard lock(mutex_);
  depot::ParcelQuery query{sources_[segment], shuffle_->stage(), segment};
  for (const std::uint32_t field : fields) query.spans.push_back({field == 0 ? 0 : ends[field - 1], ends[field]});
  return codec::encode(depot::Lookup{.parcel = std::move(query)});
}

std::string PersistedTable::ask_for(std::size_t segment, std::span<const std::uint32_t> fields) {
  const auto answer = std::make_shared<PendingAnswer>();
  depots().look_up(lookup_for(segment, fields), std::bind_front(&PendingAnswer::set, answer));
  std::optional<std::string> bytes;
  BlockingCall::run(shuffle_->scratch(), [&](NativeCall& call) {
    bytes = answer->take([&] { return shuffle_->wake_of(call.fibril); });
    return bytes ? (vm::note_work(bytes->size()), NativeStatus::done) : NativeStatus::blocked;
  });
  return std::move(bytes).value_or("");
}

std::string PersistedTable::bytes_of(std::size_t segment, std::span<const std::uint32_t> fields) {
  for (std::uint64_t tried = 0, version = make_whole(); std::exchange(tried, version) != version;
       version = make_whole())
    if (std::string bytes = ask_for(segment, fields); !bytes.empty()) return bytes;
  throw vm::RowsLost(missing_rows);
}

std::string PersistedTable::bytes_unless_lost(std::size_t segment, std::span<const std::uint32_t> fields) {
  std::string bytes = ask_for(segment, fields);
  if (bytes.empty()) throw vm::RowsLost(missing_rows);
  return bytes;
}

vm::ColumnTable PersistedTable::read(std::size_t segment, std::span<const std::uint32_t> fields) {
  const Segment& known = segments_[segment];
  std::vector<std::uint32_t> wanted(fields.begin(), fields.end());
  while (fields.empty() && wanted.size() < known.column_ends.size()) wanted.push_back(wanted.size());
  if (const std::lock_guard lock(mutex_); last_.segment == segment && std::ranges::includes(last_.fields, wanted))
    return last_.table;
  const std::optional<vm::ColumnTable> table = formats::read_segment(bytes_of(segment, wanted), *known.shape, wanted);
  if (!table || table->row_count != known.end_row - known.first_row) throw vm::RowsLost(undecodable_rows);
  const std::lock_guard lock(mutex_);
  last_ = {segment, std::move(wanted), *table};
  return *table;
}

vm::ColumnTable PersistedTable::fetch(std::size_t first, std::size_t count, std::span<const std::uint32_t> fields) {
  ENSURE(count > 0 && first + count <= segments_.back().end_row, first, count);
  if (count >= vm::no_row) throw vm::LimitPassed("a list in the shell can have at most 4,294,967,294 items");
  vm::ColumnTable all = *segments_[0].shape;
  std::vector<ColumnPacker> columns(all.columns.size());
  for (auto segment = std::ranges::upper_bound(segments_, first, {}, &Segment::end_row); all.row_count < count;
       ++segment) {
    const std::size_t from = first + all.row_count, more = std::min(segment->end_row, first + count) - from;
    vm::ColumnTable part = read(segment - segments_.begin(), fields).slice(from - segment->first_row, more);
    if (more == count) return part;
    std::size_t bytes = 0;
    for (std::uint32_t field = 0; field < columns.size(); bytes += columns[field++].bytes())
      if (fields.empty() || std::ranges::binary_search(fields, field))
        columns[field].append_copy(part.columns[field], more);
    cancellation_point(bytes);
    all.row_count += more;
  }
  std::ranges::transform(columns, all.columns.begin(), [](ColumnPacker& each) { return std::move(each).finish(); });
  return all;
}

words::RowStream* PersistedTable::scan() {
  make_whole();
  const std::lock_guard lock(mutex_);
  words::Counted<vm::ChunkSource> files(agents_->source_for(parcels_));
  return formats::TableScan::open(new SegmentSource(*this, std::move(files)), *segments_[0].shape, key_kinds_);
}

}  // namespace m31::dataflow
