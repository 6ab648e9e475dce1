#include "kernel/dataflow/shards/row_records.h"

#include <algorithm>
#include <bit>
#include <unordered_map>

#include "kernel/data/codec.h"
#include "kernel/dataflow/partitions/keyed_records.h"
#include "kernel/dataflow/splits/parcels.h"
#include "kernel/vm/ops.h"
#include "kernel/vm/value_ops.h"
#include "kernel/vm/work.h"

namespace m31::dataflow {
namespace {

// A record begins with this. Its words follow as varints, and then a value for each word that refers to one.
struct [[gnu::packed]] RowPrefix {
  std::uint64_t shape;
  std::uint8_t low_hash;  // A RowSummary has these bits below the 32 of the record.
  std::uint8_t key_size;
  std::uint8_t is_missing_word : 1, has_other_hash : 7;  // The index does not use the hash of the record.
};
constexpr unsigned low_hash_bits = RowSummary::hash_bits - KeyedRecord::hash_bits;

std::uint64_t shape_of_names(Slot names) {
  std::string all;
  for (std::size_t i = 0; i < vm::list_count(names); ++i) data::write_sized(vm::text_of(vm::list_at(names, i)), all);
  return checksum_of_parcel(all);
}

[[noreturn]] void refuse_rows() { throw vm::LimitPassed{"an agent returned rows that cannot be decoded"}; }

// Calls `visit` with each word that has an index into the unpacked values. It returns the index that replaces that.
template <class Visit>
void renumber_references(std::span<Slot> row, std::size_t key_size, Visit visit) {
  for (std::size_t at = 0; at < row.size(); at += at == 0 ? key_size : packed_cell_size(&row[at]))
    if (const PackedTag tag = tag_in_first_word(row[at]); tag == PackedTag::reference || tag == PackedTag::moment)
      row[at] = first_word(tag, visit(row[at] >> packed_number_shift));
}

class RowRecordWriter {
 public:
  RowRecordWriter(vm::Heap& heap, Slot& kept) : heap_(heap), kept_(kept) {}

  void add(const vm::Root& batch) {
    flatten_values(batch);
    const JoinBatch& fields = *batch.as<JoinBatch>();
    const std::string_view bytes = vm::text_of(fields.bytes);
    words_.resize(bytes.size() / sizeof(Slot));
    bytes.copy(reinterpret_cast<char*>(words_.data()), bytes.size());
    const std::uint64_t shape = shape_of_names(fields.stored_names);
    for (const Slot word : std::span(words_).last(fields.count))
      if (const auto summary = std::bit_cast<RowSummary>(word); !summary.is_gap)
        add_row(shape, summary, batch.as<JoinBatch>()->unpacked);
    vm::note_cancellable_work(4 * bytes.size());
  }

  std::string part() const {
    std::string made;
    data::write_sized(codec::encode(types_.all()), made);
    return made += records_.view();
  }

 private:
  // A value is its index among the kept ones plus 1, or 0 and its flat bytes with their size.
  void flatten_values(const vm::Root& batch) {
    values_.assign(vm::list_count(batch.as<JoinBatch>()->unpacked), {});
    for (std::size_t i = 0; i < values_.size(); ++i) {
      const Slot value = vm::list_at(batch.as<JoinBatch>()->unpacked, i);
      record_.clear();
      if (write_flat({types::basic(types::TypeKind::any), value}, types_, record_)) {
        data::write_sized(record_.view(), values_[i] += '\0');
        continue;
      }
      vm::share(value);
      vm::Root kept(heap_, kept_);
      vm::list_append(heap_, kept, value);
      data::write_varint(vm::list_count(kept_), values_[i]);
    }
  }

  void add_row(std::uint64_t shape, RowSummary summary, Slot unpacked) {
    const auto head = std::bit_cast<RowHead>(words_[summary.offset]);
    const std::span row = std::span(words_).subspan(summary.offset + 1, head.size);
    const std::uint32_t hash = shard_hash(hash_of_join_key(ValueUnpacker(heap_, row.data(), unpacked).next_any()));
    const auto high_hash = static_cast<std::uint32_t>(summary.hash >> low_hash_bits);
    used_values_.clear();
    if (!values_.empty())
      renumber_references(row, head.key_size,
                          [&](std::size_t index) { return used_values_.add_text(values_[index]), 0; });
    record_.clear();
    record_.add(RowPrefix{shape, static_cast<std::uint8_t>(summary.hash), static_cast<std::uint8_t>(head.key_size),
                          summary.is_missing_word != 0, hash != high_hash});
    if (hash != high_hash) record_.add_varint(high_hash);
    record_.add_varint(row.size());
    for (const Slot word : row) record_.add_varint(word);
    record_.add_text(used_values_.view());
    KeyedRecord{hash, 0, record_.view()}.append_to(records_);
  }

  vm::Heap& heap_;
  Slot& kept_;
  FlatTypes types_;
  std::vector<Slot> words_;
  std::vector<std::string> values_;
  RecordBytes record_, used_values_, records_;
};

class RowRecordReader {
 public:
  RowRecordReader(vm::Heap& heap, const Slot& facts, FlatTypes& types) : heap_(heap), facts_(facts), types_(types) {
    std::unordered_map<std::string_view, std::size_t> numbers;
    const ShardFacts& known = *vm::as<ShardFacts>(facts);
    for (; width_ < vm::list_count(known.stored_names); ++width_)
      numbers[vm::text_of(vm::list_at(known.stored_names, width_))] = width_;
    full_shape_ = shape_of_names(known.stored_names);
    for (const Slot names : std::span(vm::items_of(known.shapes), vm::list_count(known.shapes))) {
      std::vector<std::size_t>& columns = columns_[shape_of_names(names)];
      for (std::size_t i = 0; i < vm::list_count(names); ++i)
        columns.push_back(numbers[vm::text_of(vm::list_at(names, i))]);
    }
  }

  // It takes as many records as fit into a core's cache.
  Slot take_batch(const types::Type* type, std::string_view& records) {
    constexpr std::size_t words_max = std::size_t{32} << 10;
    vm::Root unpacked(heap_, vm::make_list(heap_, true, 0));
    words_.clear();
    summaries_.clear();
    indices_.clear();
    for (KeyedRecord record; !records.empty() && words_.size() < words_max; add_row(record, unpacked))
      if (!record.take_from(records)) refuse_rows();
    vm::note_cancellable_work(4 * sizeof(Slot) * words_.size());
    words_.insert(words_.end(), summaries_.begin(), summaries_.end());
    const vm::Root bytes(heap_, bytes_of_words(heap_, words_)), no_keys(heap_, vm::make_list(heap_, true, 0));
    auto* const batch = vm::as<JoinBatch>(vm::make_record(heap_, type, 0));
    batch->bytes = bytes.get();
    batch->count = summaries_.size();
    batch->unpacked = unpacked.get();
    vm::share(batch->names = batch->stored_names = vm::as<ShardFacts>(facts_)->stored_names);
    batch->key_kinds = no_keys.get();
    return vm::slot_of(batch);
  }

 private:
  static std::uint64_t take_number(std::string_view& bytes) {
    std::uint64_t number = 0;
    if (!take_varint(bytes, number)) refuse_rows();
    return number;
  }

  void add_row(const KeyedRecord& record, vm::Root& unpacked) {
    RowPrefix prefix{};
    if (record.bytes.copy(reinterpret_cast<char*>(&prefix), sizeof prefix) < sizeof prefix) refuse_rows();
    std::string_view rest = record.bytes.substr(sizeof prefix);
    const std::uint64_t high_hash = prefix.has_other_hash ? take_number(rest) : record.hash, size = take_number(rest);
    if (size > rest.size() || prefix.key_size == 0 || prefix.key_size > std::min(size, packed_words_max)) refuse_rows();
    const std::size_t offset = words_.size();
    words_.resize(offset + 1 + size);
    const std::span row = std::span(words_).last(size);
    for (Slot& word : row) word = take_number(rest);
    if (!rest.empty())
      renumber_references(row, prefix.key_size, [&](std::size_t) { return take_value(rest, unpacked); });
    if (prefix.shape != full_shape_) widen(prefix.shape, offset + 1 + prefix.key_size);
    words_[offset] = std::bit_cast<Slot>(RowHead{words_.size() - offset - 1, prefix.key_size, 0});
    summaries_.push_back(std::bit_cast<Slot>(
        RowSummary{offset, 0, prefix.is_missing_word, high_hash << low_hash_bits | prefix.low_hash}));
  }

  // Returns its index. The dates of a column share a few examples.
  std::size_t take_value(std::string_view& bytes, vm::Root& unpacked) {
    const std::size_t index = vm::list_count(unpacked.get());
    Slot value = 0;
    if (const std::uint64_t number = take_number(bytes); number > 0) {
      const Slot kept = vm::as<ShardFacts>(facts_)->kept;
      if (number > vm::list_count(kept)) refuse_rows();
      vm::share(value = vm::list_at(kept, number - 1));
    } else {
      std::string_view flat;
      if (!data::read_sized(bytes, flat)) refuse_rows();
      if (const auto [known, is_new] = indices_.try_emplace(flat, index); !is_new) return known->second;
      value = read_flat(heap_, types::basic(types::TypeKind::any), types_, flat);
    }
    vm::list_append(heap_, unpacked, value);
    return index;
  }

  // Gives the last row all columns. The rows of a key keep their order only if they can share a batch.
  void widen(std::uint64_t shape, std::size_t first_cell) {
    const auto columns = columns_.find(shape);
    if (columns == columns_.end()) refuse_rows();
    narrow_row_.assign(words_.begin() + static_cast<std::ptrdiff_t>(first_cell), words_.end());
    words_.resize(first_cell);
    static const Slot none = first_word(PackedTag::none, 0);
    cells_.assign(width_, {&none, 1});
    std::span<const Slot> rest = narrow_row_;
    for (const std::size_t column : columns->second) {
      if (rest.empty() || packed_cell_size(rest.data()) > rest.size()) refuse_rows();
      cells_[column] = rest.first(packed_cell_size(rest.data()));
      rest = rest.subspan(cells_[column].size());
    }
    for (const std::span<const Slot> cell : cells_) words_.insert(words_.end(), cell.begin(), cell.end());
  }

  vm::Heap& heap_;
  const Slot& facts_;
  FlatTypes& types_;
  std::size_t width_ = 0;
  std::uint64_t full_shape_ = 0;
  std::unordered_map<std::uint64_t, std::vector<std::size_t>> columns_;
  std::unordered_map<std::string_view, std::size_t> indices_;
  std::vector<Slot> words_, summaries_, narrow_row_;
  std::vector<std::span<const Slot>> cells_;
};

}  // namespace

std::string records_of_batches(vm::Heap& heap, const Slot& batches, Slot& kept) {
  kept = vm::own(heap, kept);
  RowRecordWriter writer(heap, kept);
  for (std::size_t i = 0; i < vm::list_count(batches); ++i) writer.add(vm::Root(heap, vm::list_at(batches, i)));
  return writer.part();
}

Slot batches_of_records(vm::Heap& heap, const types::Type* batch_type, const Slot& facts, FlatTypes& types,
                        std::string_view records) {
  vm::Root batches(heap, vm::make_list(heap, true, 0));
  for (RowRecordReader reader(heap, facts, types); !records.empty();) {
    const Slot batch = reader.take_batch(batch_type, records);
    vm::list_append(heap, batches, batch);
  }
  return batches.get();
}

}  // namespace m31::dataflow
