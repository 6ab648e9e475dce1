#include "kernel/formats/csv/header_survey.h"

#include <algorithm>

#include "kernel/base/utf8.h"
#include "kernel/formats/csv/table_form.h"

namespace m31::formats {

HeaderSurvey::HeaderSurvey(const vm::InputSet& files, std::vector<std::string> names)
    : files_(files), unseen_files_(vm::surveyed_inputs(files.count())), names_(std::move(names)) {}

void HeaderSurvey::add_names_in(std::string_view line) {
  if (line.starts_with("\uFEFF")) line.remove_prefix(3);
  while (!line.empty()) {
    const bool is_quoted = line.starts_with('"');
    line.remove_prefix(is_quoted ? 1 : 0);
    const std::string_view cell = line.substr(0, line.find_first_of(is_quoted ? "\"" : ",;\t|"));
    if (std::erase(names_, words::trim(cell)) > 0) found_.emplace_back(words::trim(cell));
    line.remove_prefix(std::min(line.size(), cell.size() + 1));
  }
}

// It begins with the last file, which most likely has all columns, and leaves the first one to the reader.
vm::ChunkSource::State HeaderSurvey::run(vm::Fibril& fibril) {
  using State = vm::ChunkSource::State;
  while (unseen_files_.size() > 1 && !names_.empty()) {
    if (!file_) file_.reset(files_.open({unseen_files_.back(), unseen_files_.back() + 1, 0, form_bytes_max}, nullptr));
    const State state = file_->poll(fibril);
    if (state == State::wait || state == State::again) return state;
    if (state == State::ready) head_ += file_->take().view().substr(0, form_bytes_max);
    if (state == State::ready && !head_.contains('\n') && head_.size() < form_bytes_max) continue;
    add_names_in(std::string_view(head_).substr(0, head_.find('\n')));
    head_.clear();
    file_.reset();
    unseen_files_.pop_back();
  }
  return State::ready;
}

}  // namespace m31::formats
