// ExchangedSave: the rows of a save with `parts: True` that wait in the depots of an exchange, already encoded. Headers
// and Parquet types depend on all rows, so depots only write the parts once the owner's encoder has seen all summaries.
#pragma once

#include "kernel/dataflow/exchange/task_repeater.h"
#include "kernel/formats/saving/parts_elsewhere.h"
#include "kernel/formats/saving/row_encoder.h"
#include "kernel/words/streams/native_state.h"

namespace m31::dataflow {

// Returns the encoder's rows as a part with a parcel (parcels.h).
std::string take_parcel_of_rows(formats::RowEncoder& encoder);
// Adds an encoded SavedPart, and returns false if it is malformed or does not fit the earlier ones.
bool add_encoded_rows(formats::RowEncoder& encoder, std::string_view part);

class ExchangedSave {
 public:
  using Plan = formats::PartsElsewhere::Plan;
  static Shuffle::Purpose purpose(std::string function, std::shared_ptr<vm::Scratch> scratch) {
    return {{depot::Arrangement::Kind::rows}, std::move(function), std::move(scratch)};
  }
  ExchangedSave(std::shared_ptr<Shuffle> rows, std::shared_ptr<Plan> plan)
      : rows_(std::move(rows)), plan_(std::move(plan)) {}
  // Depots begin to encode the items of a sort with this SortedRowsJob. Each range of keys becomes one part.
  ExchangedSave(const std::shared_ptr<Shuffle>& sorted, std::string job, Shuffle::Purpose purpose,
                std::shared_ptr<Plan> plan);

  // The result of each native function says whether it has succeeded.
  NativeStatus await_encoding(NativeCall& call,
                              formats::RowEncoder& encoder);  // After a failure, the sort can still be read.
  NativeStatus add(NativeCall& call, formats::RowEncoder& encoder);
  void plan_parts();
  // With the result `needs_permits`, the host has to make them again before the next call.
  static constexpr vm::Slot needs_permits = 2;
  NativeStatus write(NativeCall& call, const formats::RowEncoder& encoder);  // REQUIRES: the host has made the permits.
  // After that has failed, this adds the next rows to the encoder. It fails at the end.
  NativeStatus fetch(NativeCall& call, formats::RowEncoder& encoder);

 private:
  struct Part {
    KeySpan parcels;
    std::optional<vm::DepotId> near;
    unsigned expiries = 0;
  };
  void start_writing(const formats::RowEncoder& encoder);
  NativeStatus repeat_part(NativeCall& call, KeySpan parcels);
  NativeStatus leave_to_host(NativeCall& call);

  const std::shared_ptr<Shuffle> sorted_;
  const std::shared_ptr<TaskRepeater> repeater_;
  const std::shared_ptr<Shuffle> rows_;
  const std::shared_ptr<Plan> plan_;
  std::vector<Part> parts_;
  std::map<std::uint64_t, std::string> answers_;  // The tasks with these first keys have returned them.
  bool is_writing_ = false;
};

}  // namespace m31::dataflow
