// SegmentSource: the segments of a persisted table as the source of a flow, which divides them like held files.
#pragma once

#include "kernel/data/codec.h"
#include "kernel/dataflow/kept/persisted_table.h"
#include "kernel/formats/segments/segment_reader.h"
#include "kernel/formats/segments/table_scan.h"
#include "kernel/vm/layout.h"

namespace m31::dataflow {

class SegmentSource final : public words::CountedSource<vm::DivisibleSource>, public formats::SegmentFields {
 public:
  SegmentSource(PersistedTable& table, words::Counted<vm::ChunkSource> files)
      : table_(words::retained(table)), files_(std::move(files)) {}

  void fetch_only(std::vector<std::uint32_t> fields) override { fields_ = std::move(fields); }
  State poll(vm::Fibril& fibril) override {
    if (!whole_) whole_.reset(open_rows({0, is_divided_ ? 0 : files_->inputs().count()}, nullptr));
    return whole_->poll(fibril);
  }
  data::Text take() override { return whole_->take(); }
  vm::SourceFailure failure() const override { return whole_ ? whole_->failure() : vm::SourceFailure(); }
  bool is_all_there() const override { return true; }
  bool can_look() const override { return true; }
  State look(vm::Fibril& fibril) override { return poll(fibril); }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return fibril.host->wake_of(fibril); }
  std::string plan() const override { return files_->plan(); }

  ChunkSource& files() const override { return *files_; }
  HostObject* distant_table() const override { return table_.get(); }
  bool divide() override { return !whole_ && !std::exchange(is_divided_, true); }
  const vm::InputSet& inputs() const override { return is_divided_ ? files_->inputs() : vm::InputSet::empty(); }
  ChunkSource* open_rows(const vm::RowRange& range, const std::function<void()>& wake) const override {
    const auto fetch = [table = table_, fields = fields_, is_mapper = wake != nullptr](std::size_t segment) {
      return is_mapper ? table->bytes_unless_lost(segment, fields) : table->bytes_of(segment, fields);
    };
    return new formats::SegmentReader(fetch, range.first, range.end);
  }
  std::string request_for(const vm::RowRange& range) const override {
    std::vector<std::string> lookups;
    for (std::size_t segment = range.first; segment < range.end; ++segment)
      lookups.push_back(table_->lookup_for(segment, fields_));
    return codec::encode(lookups);
  }
  std::uint64_t group_bytes() const override { return 0; }

 private:
  const std::shared_ptr<PersistedTable> table_;
  const words::Counted<vm::ChunkSource> files_;
  std::vector<std::uint32_t> fields_;
  words::Counted<vm::ChunkSource> whole_;
  bool is_divided_ = false;
};

}  // namespace m31::dataflow
