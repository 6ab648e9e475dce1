// FlowPlan: decides when a flow is split, and into what sizes. It only ever costs or saves time: the result of a flow
// does not depend on it.
//
// It is pure: it is told what happened and how long that took, and answers questions.
#pragma once

#include <cstddef>
#include <cstdint>

namespace m31::words {

class FlowPlan {
 public:
  // With `forced_bytes` it splits whatever that costs, from the first byte on.
  FlowPlan(unsigned threads, bool gives_items, std::size_t forced_bytes)
      : threads_(threads), gives_items_(gives_items), forced_bytes_(forced_bytes) {}

  struct Work {
    std::size_t bytes = 0, files = 0;
    std::uint64_t read_ns = 0;     // The mapper needed this to read the split.
    std::uint64_t copy_ns = 0;     // It needed this to copy its result.
    std::uint64_t merge_ns = 0;    // The owner needed this to take and merge that.
    std::uint64_t elapsed_ns = 0;  // The owner got over the split in this time, including what it waited.
  };
  void owner_read(std::size_t bytes, std::uint64_t ns);
  void owner_waited(std::uint64_t ns) { waited_ns_ += ns; }  // It had no input.
  void committed(const Work& work);
  void guess_failed();
  void cut_was_in_vain();             // Nothing could be split off there.
  void go_alone(unsigned times = 1);  // The owner reads so many times the input so far by itself.
  void mapper_was_made(std::uint64_t ns) { mappers_ns_ += ns; }

  bool wants_splits() const;
  // Returns whether so much unread text justifies waking other threads.
  bool is_worth_splitting(std::size_t bytes) const;
  // Returns whether a mapper may be made now, if its copy of the program's values takes about so long.
  bool affords_mapper(std::uint64_t ns) const;
  // The owner takes its text in portions, so that a slow function is noticed in a small input.
  std::size_t portion_bytes() const;
  std::size_t split_bytes() const;
  std::size_t files_per_split() const;
  // A mapper gives up when it has taken longer than this for so many bytes. A function may never return on an item that
  // the sequential run would not have reached, and the owner must not wait for that.
  struct Patience {
    double ns_per_byte = 0;
    bool is_over(std::size_t bytes, std::uint64_t ns) const {
      return static_cast<double>(ns) > 250e6 + 20 * ns_per_byte * static_cast<double>(bytes);
    }
  };
  Patience patience() const { return {forced_bytes_ > 0 ? 0 : ns_per_byte_}; }
  std::size_t window() const { return splits_per_thread * threads_; }  // So many splits may be waiting for their turn.
  // Tests want wrong guesses too.
  bool spoils_guess(std::uint64_t split) const { return forced_bytes_ > 0 && split % 3 == 2; }

 private:
  static constexpr std::size_t splits_per_thread = 3;
  static constexpr double first_split_ns = 2e6;
  std::size_t forced_size() const;
  bool are_parts_too_large() const;
  bool is_quicker_with_splits() const;
  bool is_bound_by_reading() const;

  const unsigned threads_;
  const bool gives_items_;
  const std::size_t forced_bytes_;
  std::uint64_t bytes_ = 0, work_ns_ = 0, mappers_ns_ = 0, steps_ = 0;
  std::uint64_t alone_until_bytes_ = 0;
  std::size_t pause_bytes_ = 0;
  double ns_per_byte_ = 0, ns_per_file_ = 0, split_ns_ = first_split_ns;
  // These are about the splits since it last went alone.
  unsigned commits_ = 0, failures_ = 0;
  Work split_work_;
  std::uint64_t own_bytes_ = 0, own_ns_ = 0;  // The owner has read this by itself since then.
  std::uint64_t waited_ns_ = 0;
};

}  // namespace m31::words
