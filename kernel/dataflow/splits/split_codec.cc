#include "kernel/dataflow/splits/split_codec.h"

#include <utility>

#include "kernel/data/codec.h"
#include "kernel/data/compression.h"
#include "kernel/dataflow/splits/part_packing.h"
#include "kernel/formats/csv/table_state.h"
#include "kernel/formats/json/json_lines.h"
#include "kernel/formats/parquet/parquet_stream.h"
#include "kernel/formats/records/record_reader.h"
#include "kernel/formats/segments/table_scan.h"
#include "kernel/vm/layout.h"
#include "kernel/vm/state_code.h"
#include "kernel/vm/verify.h"
#include "kernel/words/streams/counted_texts.h"

namespace m31::dataflow {
namespace {

constexpr std::string_view part_symbol = "part of the flow", table_symbol = "counts of the flow";
constexpr char table_mark = 't', value_mark = 'v', packed_table_mark = 'T', packed_value_mark = 'V';
constexpr std::size_t packed_part_bytes_min = 1024;

struct SentPiece {
  std::string_view bytes;
  std::size_t text = 0;
  bool is_its_start = false;
  auto fields() { return std::tie(bytes, text, is_its_start); }
};

struct SentAttempt {
  SentTexts texts;
  std::vector<SentPiece> pieces;
  FileRange range;
  bool ends_text = false, wants_records = false, is_repetition = false;
  std::string entry;
  std::uint64_t picoseconds_per_byte = 0;
  std::optional<std::string> carry;  // With this, the order only resumes a paused mapper.
  auto fields() {
    return std::tie(texts, pieces, range, ends_text, wants_records, is_repetition, entry, picoseconds_per_byte, carry);
  }
};

template <class AnyOutcome>
auto plain_fields(AnyOutcome& outcome) {
  return std::tie(outcome.has_succeeded, outcome.scalar_part, outcome.encoded_part, outcome.counts, outcome.last_text,
                  outcome.ends, outcome.warnings, outcome.work, outcome.places, outcome.item_counts, outcome.is_paused,
                  outcome.carry, outcome.program_errors, outcome.program_failure, outcome.program_node, outcome.receipt,
                  outcome.part_aside);
}

std::string marked_part(const FlowJob& job, char mark, const std::string& bytes) {
  if (!job.packs_parts || bytes.size() < packed_part_bytes_min) return mark + bytes;
  return mark == table_mark ? packed_table_mark + pack_counts(bytes) : packed_value_mark + data::compress(bytes);
}

OwnedFibril decode_table(const FlowJob& job, std::string_view bytes) {
  OwnedFibril carrier(vm::make_fibril(job.code, {}));
  const vm::Slot table = words::decode_counts(carrier->heap, bytes);
  vm::set_global(*carrier, table_symbol, types::list_of(types::basic(types::TypeKind::any)), table);
  return table ? std::move(carrier) : nullptr;
}

OwnedFibril decode_carrier(std::string_view bytes, vm::MapperProxies& agents) {
  OwnedFibril carrier(
      vm::restore(bytes, find_code_of_agents, &agents, {}, {}, types::Writer::foreign).value_or(nullptr));
  const bool has_part = carrier && vm::get_global(*carrier, part_symbol) && !vm::global_type(*carrier, table_symbol);
  return has_part ? std::move(carrier) : nullptr;
}

}  // namespace

const code::FnCode* find_code_of_agents(void* agents, std::string_view identity, std::uint64_t) {
  return static_cast<vm::MapperProxies*>(agents)->find_code(identity);
}

words::SharedState decode_state(std::string_view bytes) {
  if (bytes.starts_with(formats::TableState::tag) || bytes.starts_with(formats::TableState::short_tag))
    return formats::TableState::decode(bytes);
  if (bytes.starts_with(formats::ParquetStream::state_tag)) return formats::ParquetStream::decode_state(bytes);
  if (bytes.starts_with(formats::TableScan::state_tag)) return formats::TableScan::decode_state(bytes);
  if (bytes.starts_with(formats::RecordReader::state_tag)) return formats::RecordReader::only_state();
  return bytes.starts_with(formats::JsonLines::state_tag) ? formats::JsonLines::decode_state(bytes) : nullptr;
}

vm::MapperProxies::Order encode_attempt(const Attempt& attempt, const vm::ChunkSource& origin) {
  const Split& split = attempt.split;
  const std::size_t first = split.first_text(), end = split.end_text();
  SentAttempt sent{.texts = {{}, origin.is_of_several(), end < origin.inputs().count()},
                   .range = split.range,
                   .ends_text = split.ends_text,
                   .wants_records = attempt.wants_records,
                   .is_repetition = attempt.is_repetition,
                   .entry = attempt.entry ? attempt.entry->encode() : "",
                   .picoseconds_per_byte = static_cast<std::uint64_t>(1000 * attempt.patience.ns_per_byte)};
  for (std::size_t text = first; text < end; ++text) sent.texts.names.emplace_back(origin.text_name(text));
  if (const data::FolderKinds* const kinds = origin.folder_kinds()) sent.texts.folder_kinds = *kinds;
  for (const words::Piece& piece : split.pieces)
    sent.pieces.push_back({piece.bytes.view(), piece.text - first, piece.is_its_start});
  sent.range.end -= std::exchange(sent.range.first, 0);
  vm::MapperProxies::Order order{codec::encode(sent), split.range.with_margin(), split.bytes()};
  order.leaves_parcel = attempt.leaves_parcel;
  if (split.range.has_rows)
    order.row_request = static_cast<const vm::DivisibleSource&>(origin).request_for(split.range.rows());
  return order;
}

vm::MapperProxies::Order encode_resumption(const std::string& carry) {
  return {.split = codec::encode(SentAttempt{.carry = carry}), .is_resumption = true};
}

bool decode_attempt(std::string_view bytes, Attempt& attempt, SentTexts& texts) {
  auto sent = codec::decode<SentAttempt>(bytes);
  if (sent && sent->carry) {
    attempt.carry_before = std::make_shared<std::string>(std::move(*sent->carry));
    return true;
  }
  if (!sent || sent->pieces.empty() == sent->range.empty()) return false;
  texts = std::move(sent->texts);
  attempt.split = {{}, sent->range, sent->ends_text};
  for (const SentPiece& piece : sent->pieces)
    attempt.split.pieces.push_back({data::Text(piece.bytes), piece.text, piece.is_its_start});
  attempt.patience.ns_per_byte = static_cast<double>(sent->picoseconds_per_byte) / 1000;
  attempt.wants_records = sent->wants_records;
  attempt.is_repetition = sent->is_repetition;
  attempt.entry = decode_state(sent->entry);
  return attempt.entry || sent->entry.empty();
}

// Mostly the reader ends in the state in which it began, and then that is not sent.
std::string encode_outcome(const Attempt& attempt, const Outcome& outcome) {
  const std::string exit = outcome.exit ? outcome.exit->encode() : "";
  std::string bytes = codec::encode(attempt.entry && exit == attempt.entry->encode() ? "" : exit);
  std::apply([&](const auto&... field) { (codec::write(field, bytes), ...); }, plain_fields(outcome));
  return bytes;
}

bool decode_outcome(std::string_view bytes, const Attempt& attempt, Outcome& outcome) {
  const auto read_all = [&](auto&... field) { return (codec::read(bytes, field) && ...); };
  std::string_view exit;
  if (!read_all(exit) || !std::apply(read_all, plain_fields(outcome))) return false;
  if (outcome.receipt && (!attempt.leaves_parcel || outcome.receipt->depot == vm::depot_here)) return false;
  outcome.last_text += attempt.split.first_text();
  outcome.work.result_bytes = outcome.encoded_part.size();
  outcome.exit = exit.empty() ? attempt.entry : decode_state(exit);
  if (!attempt.entry) return !outcome.exit;
  const words::ReaderState *const before = attempt.entry.get(), *const after = outcome.exit.get();
  return after && typeid(*after) == typeid(*before);
}

std::string encode_part(const FlowJob& job, const types::Type* type, vm::Slot part) {
  if (words::is_count_table(type)) return marked_part(job, table_mark, words::encode_counts(part));
  const OwnedFibril carrier(vm::make_fibril(job.code, {}));
  vm::set_global(*carrier, part_symbol, type, vm::copy_to(carrier->heap, part, true));
  std::vector<vm::HostObject*> handles;
  const std::string bytes = vm::serialise(*carrier, handles);
  if (!handles.empty()) throw vm::LimitPassed("a stream cannot be sent to another process");
  return marked_part(job, value_mark, bytes);
}

OwnedFibril decode_part(const FlowJob& job, std::string_view bytes, vm::MapperProxies& agents) {
  if (bytes.starts_with(table_mark)) return decode_table(job, bytes.substr(1));
  if (bytes.starts_with(value_mark)) return decode_carrier(bytes.substr(1), agents);
  const bool is_value = bytes.starts_with(packed_value_mark);
  const std::optional<std::string> plain = is_value ? decompress_part(bytes.substr(1)) : unpack_counts(bytes.substr(1));
  if (!plain) return nullptr;
  return is_value ? decode_carrier(*plain, agents) : decode_table(job, *plain);
}

vm::Slot copy_part(vm::Fibril& decoded, const types::Type* type, vm::Heap& to) {
  if (words::is_count_table(type)) return vm::copy_to(to, vm::get_global(decoded, table_symbol), true);
  const vm::Slot part = vm::get_global(decoded, part_symbol);
  if (!type->is_ref || vm::global_type(decoded, part_symbol) != type) return 0;
  return vm::verify_value(decoded, type, part).empty() ? vm::copy_to(to, part, true) : 0;
}

// The tables of a job may be large, so only its first two fields are read.
std::vector<std::string> identities_in_job(std::string_view job) {
  std::string_view identity, mapper;
  if (!codec::read(job, identity) || !codec::read(job, mapper)) return {};
  std::vector<std::string> identities = vm::identities_in_state(mapper);
  identities.emplace_back(identity);
  return identities;
}

}  // namespace m31::dataflow
