// The sources of a flow whose files lie on several nodes (share/m31/remote_flows.m31). Every node calls the same
// function, which ends in a reduction:
//
//   each node    reads its files through a ShareSource. The reduction stops before it makes its result, and leaves its
//                partial result there.
//   the owner    reads a PartsSource, which has no text. The reduction merges the nodes' partial results.
#pragma once

#include <vector>

#include "kernel/data/datum.h"
#include "kernel/words/streams/cut_source.h"
#include "kernel/words/streams/text_stream.h"

namespace m31::dataflow {

class NodeSource : public words::CutSource {
 public:
  // Returns the one that this stream of lines or rows reads, or null.
  static NodeSource* under(vm::Slot stream);
  Cut cut() const final { return Cut::none; }
  void pass() final {}

  bool is_reduced = false;  // A reduction has recognised it.

 protected:
  NodeSource() { ++count_of_all; }
  ~NodeSource() override { --count_of_all; }

 private:
  static inline std::atomic<unsigned> count_of_all{0};  // Most programs have none, and their flows need not look.
};

class ShareSource final : public NodeSource {
 public:
  explicit ShareSource(words::Counted<vm::ChunkSource> text) : text_(std::move(text)) {}

  State poll(vm::Fibril& fibril) override { return text_->poll(fibril); }
  data::Text take() override { return text_->take(); }
  vm::SourceFailure failure() const override { return text_->failure(); }
  bool is_of_several() const override { return text_->is_of_several(); }
  bool is_all_there() const override { return text_->is_all_there(); }
  std::span<const TextBegin> text_begins() const override { return text_->text_begins(); }
  std::string_view text_name(std::size_t text) const override { return text_->text_name(text); }
  const data::FolderKinds* folder_kinds() const override { return text_->folder_kinds(); }
  std::uint64_t size_bytes() const override { return text_->size_bytes(); }
  bool can_look() const override { return text_->can_look(); }
  State look(vm::Fibril& fibril) override { return text_->look(fibril); }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return text_->wake_of(fibril); }
  const vm::InputSet& inputs() const override { return text_->inputs(); }

  // Keeps the partial result, and raises an error to leave the reduction.
  vm::NativeStatus hand_over(vm::NativeCall& call, const types::Type* type, vm::Slot part);
  std::vector<data::Datum> take_parts() { return std::exchange(parts_, {}); }  // It returns one Any, or none.

 private:
  words::Counted<vm::ChunkSource> text_;
  std::vector<data::Datum> parts_;
};

class PartsSource final : public NodeSource {
 public:
  explicit PartsSource(std::vector<data::Datum> parts) : parts_(std::move(parts)) {}

  State poll(vm::Fibril&) override { return State::end; }
  data::Text take() override { return {}; }
  vm::SourceFailure failure() const override { return {}; }

  bool has_part() const { return next_ < parts_.size(); }
  vm::NativeStatus take_part(vm::NativeCall& call);
  // Merging would not give the result of the sequential run. It raises an error to leave the reduction.
  vm::NativeStatus refuse(vm::NativeCall& call);
  bool was_refused() const { return was_refused_; }

 private:
  std::vector<data::Datum> parts_;
  std::size_t next_ = 0;
  bool was_refused_ = false;
};

}  // namespace m31::dataflow
