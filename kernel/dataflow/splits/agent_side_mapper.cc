#include "kernel/dataflow/splits/agent_side_mapper.h"

#include <utility>

#include "kernel/data/codec.h"
#include "kernel/dataflow/splits/split_codec.h"
#include "kernel/words/text/text_source.h"

namespace m31::dataflow {
namespace {

// Stands in for the source of the flow, as far as one split needs it.
class SentOrigin final : public words::CutSource, private vm::InputSet {
 public:
  SentOrigin(SentTexts texts, words::Counted<vm::ChunkSource> files)
      : texts_(std::move(texts)), files_(std::move(files)) {}

  State poll(vm::Fibril&) override { return State::end; }
  data::Text take() override { return {}; }
  vm::SourceFailure failure() const override { return {}; }
  Cut cut() const override { return Cut::none; }
  void pass() override {}
  bool is_of_several() const override { return texts_.is_of_several; }
  std::string_view text_name(std::size_t text) const override {
    return text < texts_.names.size() ? texts_.names[text] : std::string_view();
  }
  const data::FolderKinds* folder_kinds() const override { return &texts_.folder_kinds; }
  const vm::InputSet& inputs() const override { return *this; }

 private:
  std::size_t count() const override { return texts_.names.size() + (texts_.has_more ? 1 : 0); }
  std::string_view name_of(std::size_t text) const override { return text_name(text); }
  // Only the owner of a flow divides its texts, so their sizes are not sent.
  std::uint64_t bytes_of(std::size_t) const override { return 0; }
  bool can_seek(std::size_t) const override { return false; }
  ChunkSource* open(const vm::TextRange& range, const std::function<void()>& wake) const override {
    ChunkSource* const opened = files_->inputs().open(range, wake);
    return opened->gives_bytes() ? new words::TextSource(opened, range.offset) : opened;
  }

  const SentTexts texts_;
  const words::Counted<vm::ChunkSource> files_;
};

}  // namespace

std::unique_ptr<AgentSideMapper> AgentSideMapper::make(std::string_view job, vm::FindCode find, void* context,
                                                       data::MakeJsonParser make_json_parser,
                                                       const MakeProgram& make_program) {
  auto sent = codec::decode<SentJob>(job);
  if (!sent) return nullptr;
  const code::FnCode* const code = find(context, sent->identity, 0);
  if (!code) return nullptr;
  std::unique_ptr<AgentSideMapper> made(new AgentSideMapper);
  made->job_ = {code, nullptr, std::move(sent->stages), sent->gives_items, true, make_json_parser, sent->packs_parts};
  made->job_.limits = sent->limits;
  made->job_.tables = std::move(sent->tables);
  if (!sent->program.empty() && make_program) made->job_.program = make_program(sent->program);
  if (!sent->program.empty() && !made->job_.program) return nullptr;
  made->mapper_ = Mapper::decode(made->job_, sent->mapper, find, context);
  return made->mapper_ ? std::move(made) : nullptr;
}

bool AgentSideMapper::begin(std::string_view split, words::Counted<vm::ChunkSource> files,
                            const std::function<void()>& wake) {
  auto attempt = std::make_shared<Attempt>();
  SentTexts texts;
  if (!decode_attempt(split, *attempt, texts)) return false;
  if (attempt->carry_before) return mapper_->resume(*attempt->carry_before);
  attempt_ = std::move(attempt);
  const FileRange& range = attempt_->split.range;
  if (!range.empty() && (!files || range.first > range.end || range.end > files->inputs().count())) return false;
  job_.origin = words::Counted<vm::ChunkSource>(new SentOrigin(std::move(texts), std::move(files)));
  mapper_->begin(attempt_, wake);
  return true;
}

std::optional<std::string> AgentSideMapper::take_outcome() {
  const Outcome outcome = mapper_->take_outcome();
  if (outcome.is_paused) return encode_outcome(*attempt_, outcome);
  job_.origin.reset();
  const std::shared_ptr<Attempt> attempt = std::move(attempt_);
  return outcome.could_not_read ? std::nullopt : std::optional(encode_outcome(*attempt, outcome));
}

}  // namespace m31::dataflow
