// The storage behind xeus's history manager: the history file that the prompt uses too.
//
// Session 1 is what the file held when this kernel started, and session 2 is this kernel. xeus's own in-memory storage
// is unfit, because it reports session and line numbers as strings, and ignores the session of a range.
//
// Thread: any.
#pragma once

#include <mutex>
#include <string>
#include <vector>
#include <xeus/xhistory_manager.hpp>

#include "runtime/sessions/session/history.h"

namespace m31::jupyter {

class CellHistory final : public xeus::xhistory_manager {
 public:
  static constexpr int past_session = 1, present_session = 2;

  explicit CellHistory(std::string path);

 private:
  struct Entry {
    int session;
    int line;
    std::string input;
  };

  void configure_impl() override {}
  void store_inputs_impl(int session, int line, const std::string& input, const std::string& output) override;
  nlohmann::json get_tail_impl(int count, bool raw, bool with_output) const override;
  nlohmann::json get_range_impl(int session, int start, int stop, bool raw, bool with_output) const override;
  nlohmann::json search_impl(const std::string& pattern, bool raw, bool with_output, int count,
                             bool unique) const override;

  // Returns the reply with the latest `count` entries that match, or with all of them if `count` is negative.
  template <typename Predicate>
  nlohmann::json latest(int count, bool with_output, Predicate matches) const;

  mutable std::mutex mutex_;
  runtime::History file_;
  std::vector<Entry> entries_;
};

}  // namespace m31::jupyter
