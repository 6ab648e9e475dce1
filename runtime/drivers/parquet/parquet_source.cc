#include "runtime/drivers/parquet/parquet_source.h"

#include <algorithm>
#include <deque>
#include <iterator>
#include <mutex>
#include <utility>

#include "kernel/data/codec.h"
#include "kernel/formats/parquet/file_columns.h"
#include "kernel/vm/fibril.h"
#include "runtime/drivers/parquet/parquet_batches.h"
#include "runtime/drivers/sources/file_pruning.h"
#include "runtime/drivers/tables/table_folder.h"

namespace m31::runtime {
namespace {

using words::Counted;
using words::CountedSource;
using words::retained;

// If no file would be left, the first one is read for the sake of its error.
std::deque<std::size_t> files_with_rows(const Flow& flow) {
  const bool wants_unfinished = std::ranges::all_of(flow.paths, is_of_unfinished_task);
  std::deque<std::size_t> files;
  for (std::size_t i = 0; i < flow.paths.size(); ++i)
    if (may_hold_parquet_rows(flow.paths[i]) && (wants_unfinished || !is_of_unfinished_task(flow.paths[i])))
      files.push_back(i);
  if (files.empty() && !flow.paths.empty()) files.push_back(0);
  return files;
}

// Ranges go by the sizes that the files had when they were listed.
bool are_as_listed(const Flow& flow) {
  for (std::size_t i = 0; flow.from == Flow::From::files && i < flow.stamps.size(); ++i)
    if (struct stat status{};
        ::stat(path_from(flow.folder, flow.paths[i]).c_str(), &status) != 0 || FileStamp::of(status) != flow.stamps[i])
      return false;
  return true;
}

// What the readers of one source have in common.
struct ParquetFlow {
  const Counted<FlowSource> files;
  const Refusal refusal;
  const std::shared_ptr<RangeCache> cache = std::make_shared<RangeCache>();
  std::mutex mutex;  // It guards the selection.
  ColumnSelection selection;
};

class ParquetSource final : public CountedSource<vm::ColumnSource> {
 public:
  ParquetSource(FlowSource& files, Refusal refusal, bool reads_again = false)
      : flow_(new ParquetFlow{retained(files), refusal}),
        texts_(files_with_rows(*files.flow())),
        is_streamed_(!files.inputs().can_seek(0)),
        reads_again_(reads_again) {}

  void select(const std::vector<std::string>& names, bool is_sparse) override {
    flow_->selection.columns = is_sparse ? ColumnSelection::Columns::sparse : ColumnSelection::Columns::named;
    flow_->selection.names = names;
  }
  State set_conditions(vm::Fibril& fibril, std::vector<data::RowCondition> conditions) override {
    if (!pruning_) {
      pruning_ = std::make_unique<FilePruning>(*files().flow(), texts_, conditions);
      if (!is_streamed_ && pruning_->needs_sample()) sample_.reset(survey_of({pruning_->kept().front()}));
      if (sample_ && can_check_footers()) unchecked_ = pruning_->skipped();
    }
    for (State state{}; sample_ && (state = sample_->poll(fibril)) != State::end && state != State::failed;) {
      if (state != State::ready) return state;
      pruning_->add_columns(formats::SurveyedFile::of(sample_->take().view()).columns);
    }
    sample_.reset();
    if (const State state = check_skipped_files(fibril); state != State::end) return state;
    if (can_prune()) {
      texts_ = pruning_->kept();
      // The scan would give up at the first condition on a column that is not in the file.
      std::erase_if(conditions, [&](const data::RowCondition& each) { return pruning_->has_used(each.column); });
    }
    pruning_.reset();
    // A join adds the range of its keys with a second call.
    std::ranges::move(conditions, std::back_inserter(flow_->selection.conditions));
    return State::end;
  }
  std::string_view refusal() const override { return files().flow()->tables.refusal; }
  FlowSource& files() const override { return *flow_->files; }
  ColumnSource* reopen() const override { return new ParquetSource(files(), flow_->refusal, true); }
  ColumnSource* open_survey() const override {
    const std::deque<std::size_t> all = files_with_rows(*files().flow());  // A filter does not change the columns.
    if (all.size() < 2 || files().flow()->tables.is_one_table(all.size()) || is_streamed_) return nullptr;
    // The parts of one save have the same columns, and only those have the same version.
    const auto version_of = [&](std::size_t text) { return version_of_part(files().text_name(text)).value_or(""); };
    const auto is_like_first = [&](std::size_t text) {
      return version_of(text) == version_of(all[0]) &&
             table_folder_of(files().text_name(text)) == table_folder_of(files().text_name(all[0]));
    };
    if (!version_of(all[0]).empty() && std::ranges::all_of(all, is_like_first)) return survey_of({texts_.front()});
    std::deque<std::size_t> texts;
    for (const std::size_t number : vm::surveyed_inputs(all.size())) texts.push_back(all[number]);
    return survey_of(std::move(texts));
  }

  State poll(vm::Fibril& fibril) override { return noting_end(whole().poll(fibril)); }
  bool can_look() const override { return true; }
  State look(vm::Fibril& fibril) override { return noting_end(whole().look(fibril)); }
  data::Text take() override { return whole_->take(); }
  vm::SourceFailure failure() const override { return whole_ ? whole_->failure() : vm::SourceFailure(); }
  // A streamed file has arrived whole before its first row, but a later one may take any time.
  bool is_all_there() const override { return !is_streamed_ || texts_.size() <= 1; }
  std::function<void()> wake_of(vm::Fibril& fibril) override { return files().wake_of(fibril); }
  const data::FolderKinds* folder_kinds() const override { return files().folder_kinds(); }
  std::string plan() const override { return files().plan(); }

  bool divide() override {
    if (whole_ || reads_again_ || is_streamed_ || !are_as_listed(*files().flow())) return false;
    whole_.reset(batches_for({}, nullptr));
    return is_divided_ = true;
  }
  const vm::InputSet& inputs() const override { return is_divided_ ? files().inputs() : vm::InputSet::empty(); }
  ChunkSource* open_rows(const vm::RowRange& range, const std::function<void()>& wake) const override {
    return batches_for(request_for_rows(range, wake ? Reader::mapper : Reader::owner), wake);
  }
  // The inputs of a mapper on an agent are only the files of its range.
  std::string request_for(const vm::RowRange& range) const override {
    RowRequest request = request_for_rows(range, Reader::mapper);
    for (FileOrder& file : request.files) file.text -= range.first;
    return codec::encode(request);
  }
  std::uint64_t group_bytes() const override { return flow_->cache->largest_group_bytes(); }
  void set_found_columns(const std::vector<std::string>& names) override {
    const std::lock_guard lock(flow_->mutex);
    flow_->selection.found = names;
  }

 private:
  using Reader = ColumnSelection::Reader;

  bool can_prune() const {
    const bool is_named = flow_->selection.columns == ColumnSelection::Columns::named;
    return pruning_->is_safe(is_named ? flow_->selection.names : std::vector<std::string>());
  }

  // In a bucket, that check would cost a request for each skipped object.
  bool can_check_footers() const {
    return files().flow()->from == Flow::From::files || files().flow()->from == Flow::From::stored;
  }

  // A damaged file ends a survey, so another survey begins after it.
  State check_skipped_files(vm::Fibril& fibril) {
    while ((footers_ || !unchecked_.empty()) && can_prune()) {
      if (!footers_) footers_.reset(survey_of(unchecked_));
      const State state = footers_->poll(fibril);
      if (state == State::wait || state == State::again) return state;
      if (state == State::end) break;
      if (state == State::ready) {
        const auto file = formats::SurveyedFile::of(footers_->take().view());
        if (file.path.empty()) continue;
        pruning_->add_skipped_columns(file.columns);
      } else {
        footers_.reset();
      }
      if (!unchecked_.empty()) unchecked_.pop_front();
    }
    footers_.reset();
    unchecked_.clear();
    return State::end;
  }

  ParquetSource* survey_of(std::deque<std::size_t> texts) const {
    Counted<ParquetSource> survey(new ParquetSource(files(), flow_->refusal, true));
    survey->select({}, true);
    survey->flow_->selection.has_rows = false;
    survey->texts_ = std::move(texts);
    return survey.release();
  }

  RowRequest request_for_rows(const vm::RowRange& range, Reader reader) const {
    RowRequest request;
    const TableFacts& tables = files().flow()->tables;
    std::optional<std::uint64_t> last_schema;
    for (auto text = std::ranges::lower_bound(texts_, range.first); text != texts_.end() && *text < range.end; ++text) {
      FileOrder& file =
          request.files.emplace_back(path_from(files().flow()->folder, std::string(files().text_name(*text))), *text,
                                     *text == texts_.back(), range.earlier_from, range.from, range.to);
      const TableFacts::File* const logged = tables.find(*text);
      if (!logged) continue;
      if (last_schema != logged->schema) request.schemas.push_back(tables.schemas[logged->schema]);
      last_schema = logged->schema;
      file.schema = request.schemas.size() - 1;
      file.keys = logged->keys;
      file.deleted_rows = logged->deleted_rows;
    }
    if (texts_.empty() && !tables.schemas.empty()) request.schemas = {tables.schemas[0]};
    const std::lock_guard lock(flow_->mutex);
    request.selection = flow_->selection;
    request.selection.reader = reader;
    return request;
  }

  // `wake` is that of a mapper, or null. Other sources than local files ask for their capability by themselves.
  ParquetBatches* batches_for(RowRequest request, const std::function<void()>& wake) const {
    using Way = ParquetBatches::Way;
    const Way streamed = files().is_of_several() || reads_again_ ? Way::streamed : Way::streamed_itself;
    return new ParquetBatches(
        std::move(request), {retained<ChunkSource>(files()), flow_->cache, wake, is_streamed_ ? streamed : Way::fetched,
                             !wake && files().flow()->from == Flow::From::files ? flow_->refusal : nullptr});
  }

  ParquetBatches& whole() {
    if (!whole_) whole_.reset(batches_for(request_for_rows({0, SIZE_MAX}, Reader::only_one), nullptr));
    return *whole_;
  }

  // The progress bar would otherwise wait for the bytes that are never fetched.
  State noting_end(State state) const {
    if (state == State::end && !is_divided_ && flow_->selection.has_rows) files().flow()->has_ended = true;
    return state;
  }

  const std::shared_ptr<ParquetFlow> flow_;
  std::deque<std::size_t> texts_;
  const bool is_streamed_, reads_again_;
  bool is_divided_ = false;
  Counted<ParquetBatches> whole_;
  std::unique_ptr<FilePruning> pruning_;
  Counted<ColumnSource> sample_, footers_;
  std::deque<std::size_t> unchecked_;  // The footers of these skipped files have yet to be read.
};

}  // namespace

vm::ColumnSource* make_parquet_source(FlowSource& files, Refusal refusal) {
  const Flow& flow = *files.flow();
  if (flow.paths.size() > 1 && flow.sizes.empty()) return nullptr;
  return new ParquetSource(files, refusal);
}

}  // namespace m31::runtime
