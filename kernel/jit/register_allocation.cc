// Priority-based colouring of webs. A web is one life of a register: the definitions and uses that reach each other. It
// ends at calls and steps, where all is in memory, and has one home throughout, so no edge needs a move.
#include <algorithm>
#include <utility>

#include "kernel/jit/function.h"

namespace m31::jit {

namespace {

constexpr std::size_t live_points_max = 500'000;

enum class Use : std::int8_t { general = -1, either, real };

// `operand`: 0 for a, 1 for b, 2 for c.
Use use_of(Op op, int operand) {
  using enum Op;
  if ((op >= float_add && op <= float_sqrt) || (op >= jump_float_eq && op <= jump_float_nle_loop)) return Use::real;
  if (op >= float_eq && op <= int_to_float) return (operand == 0) == (op == int_to_float) ? Use::real : Use::general;
  const bool is_copied = operand == 0
                             ? op == load_int || op == load_const || op == field || op == variant_field ||
                                   op == list_get || op == unbox || op == get_global || op == set_global || op == ret
                         : operand == 1 ? op == list_append || op == box || op == list_next
                                        : op == list_set || op == set_field || op == call || op == call_closure;
  return is_copied || op == move ? Use::either : Use::general;
}

template <class Visit>
void for_each_use(const code::FnCode& code, const Node& node, Visit visit) {
  for (int k = 0; k < 3; ++k)
    if (const char role = code::info(node.op).operands[k]; role == 'u' || role == 'm')
      visit(std::array{node.a, node.b, node.c}[k], use_of(node.op, k));
  if (advances(node.op)) visit(node.a + 1, Use::general);
  if (node.op == Op::float_mul_add) visit(node.extra, Use::real);
  if (node.op == Op::get_global) visit(node.b, Use::either);
  if (node.op == Op::ret)
    for (const Reg each : code.var_parameters) visit(each, Use::either);
  if (node.op == Op::make_fixed)
    for (int i = 0; i < code.shapes[node.c].field_count - (code.shapes[node.c].tag >= 0); ++i)
      visit(node.b + i, Use::either);
}

class Allocator {
 public:
  explicit Allocator(Function& function)
      : function_(function), nodes_(function.nodes), words_((function.reg_count() + 63) / 64) {}

  bool run() {
    find_liveness();
    if (!number_points()) return false;
    join_webs();
    count_uses();
    count_transfers();
    colour();
    return true;
  }

 private:
  struct Point {                       // a register that is live before a node
    std::uint32_t node, parent, next;  // next: in the ring of its web
    Reg reg;
    // Of the web, at its root:
    bool is_dirty = false;
    float gain = 0, real_votes = 0;
  };

  std::uint64_t* live(std::size_t node) { return &live_[node * words_]; }

  // What the collector, a handler or a window needs is in the bitmaps of the safepoints.
  void find_liveness() {
    const code::FnCode& code = function_.code;
    live_.resize(nodes_.size() * words_);
    for (const code::Safepoint& point : code.safepoints)
      for (const std::uint32_t offset : {point.bitmap_offset, point.scalars_offset})
        for (std::size_t w = 0; offset != UINT32_MAX && 64 * w < code.register_count; ++w)
          live(function_.node_at[point.key / 2])[w] |= code.bitmaps[offset + w];
    for (std::size_t i = 0; i < nodes_.size(); ++i)
      for_each_use(code, nodes_[i], [&](Reg reg, Use) { live(i)[reg / 64] |= std::uint64_t{1} << reg % 64; });
    for (bool changed = true; std::exchange(changed, false);)
      for (std::size_t i = nodes_.size(); i-- > 0;)
        for (const std::uint32_t next : function_.successors(nodes_[i]))
          for (std::size_t w = 0; w < words_; ++w) {
            const std::uint64_t defined = std::uint64_t{nodes_[i].result / 64U == w} << nodes_[i].result % 64;
            const std::uint64_t more = live(next)[w] & ~defined & ~live(i)[w];
            live(i)[w] |= more;
            changed |= more != 0;
          }
  }

  bool number_points() {
    first_points_.assign(live_.size() + 1, 0);
    for (std::size_t i = 0; i < live_.size(); ++i) first_points_[i + 1] = first_points_[i] + std::popcount(live_[i]);
    if (first_points_.back() > live_points_max) return false;
    points_.reserve(first_points_.back());
    for (std::uint32_t node = 0; node < nodes_.size(); ++node)
      for (std::size_t w = 0; w < words_; ++w)
        for_each_bit(live(node)[w], [&](unsigned bit) {
          const auto self = static_cast<std::uint32_t>(points_.size());
          points_.push_back({node, self, self, static_cast<Reg>(64 * w + bit)});
        });
    return true;
  }

  std::span<Point> points_at(std::size_t node) {
    return {points_.data() + first_points_[node * words_], points_.data() + first_points_[(node + 1) * words_]};
  }

  Point& root_of(Point& point) {
    Point* at = &point;
    while (&points_[at->parent] != at) at = &points_[at->parent = points_[at->parent].parent];
    return *at;
  }

  Point* web(std::size_t node, Reg reg) {
    if (reg == no_reg || !(live(node)[reg / 64] >> reg % 64 & 1)) return nullptr;
    const std::uint64_t below = live(node)[reg / 64] & ((std::uint64_t{1} << reg % 64) - 1);
    return &root_of(points_[first_points_[node * words_ + reg / 64] + std::popcount(below)]);
  }

  Point* result_web(const Node& node) {
    const auto next = function_.successors(node);
    return node.kind == Node::Kind::step || next.empty() ? nullptr : web(next[0], node.result);
  }

  void join_webs() {
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const Node& node = nodes_[i];
      if (node.kind != Node::Kind::in_line) continue;
      for (const std::uint32_t next : function_.successors(node))
        for (Point& point : points_at(next)) {
          if (point.reg == node.result && !advances(node.op)) continue;  // a loop that ends keeps its element
          Point *before = web(i, point.reg), &after = root_of(point);
          if (!before || before == &after) continue;
          after.parent = before->parent;
          std::swap(before->next, after.next);
        }
    }
  }

  void count_uses() {
    std::vector<std::pair<Point*, Point*>> copies;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const Node& node = nodes_[i];
      const auto count = [&](Point& web, Use use, bool defines) {
        web.gain += node.weight;
        web.real_votes += node.weight * static_cast<float>(use);
        web.is_dirty |= defines && web.reg < function_.first_item();  // globals are written through
      };
      if (node.kind == Node::Kind::in_line)
        for_each_use(function_.code, node, [&](Reg reg, Use use) { count(*web(i, reg), use, false); });
      if (advances(node.op)) count(*web(i, node.a + (node.op == Op::list_next)), Use::general, true);
      Point* result = result_web(node);
      if (!result) continue;
      count(*result, use_of(node.op, node.kind == Node::Kind::call ? 2 : advances(node.op)), true);
      if (node.op == Op::move || node.op == Op::get_global || node.op == Op::set_global)
        copies.emplace_back(result, web(i, node.op == Op::set_global ? node.a : node.b));
    }
    for (const auto& [to, from] : copies)
      if (to->real_votes == 0 || from->real_votes == 0) to->real_votes = from->real_votes += to->real_votes;
  }

  void count_transfers() {
    for (Point& point : points_at(0)) root_of(point).gain -= weight_of_once;
    for (std::size_t i = 0; i < nodes_.size(); ++i) {
      const Node& node = nodes_[i];
      if (node.kind == Node::Kind::in_line) continue;
      for (Point& point : points_at(i))
        if (root_of(point).is_dirty) root_of(point).gain -= node.weight;
      for (const std::uint32_t next : function_.successors(node))
        for (Point& point : points_at(next))
          if (node.kind == Node::Kind::step || point.reg != node.result) root_of(point).gain -= node.weight;
    }
  }

  template <class Visit>
  void for_each_map(const Point& web, Visit visit) {
    const Point* point = &web;
    do visit(nodes_[point->node].map);
    while ((point = &points_[point->next]) != &web);
  }

  void colour() {
    std::vector<const Point*> webs;
    for (const Point& point : points_) {
      if (point.gain > 0) webs.push_back(&point);
      nodes_[point.node].needs_item |= point.reg >= function_.first_item() && point.reg < function_.first_global();
    }
    std::ranges::stable_sort(webs, std::greater(), &Point::gain);
    constexpr HomeSet general = (1U << general_homes) - 1, real = (1U << all_homes) - 1 - general;
    for (const Point* web : webs) {
      HomeSet free = web->real_votes > 0 ? real : general;
      for_each_map(*web, [&](const RegisterMap& map) { free &= ~map.used; });
      if (free == 0) continue;
      const Home home = std::countr_zero(free);
      for_each_map(*web, [&](RegisterMap& map) {
        map.used |= 1U << home;
        map.dirty |= HomeSet{web->is_dirty} << home;
        map.holds[home] = web->reg;
      });
    }
    for (Node& node : nodes_)
      if (const Point* result = result_web(node)) node.result_home = nodes_[result->node].map.home_of(node.result);
  }

  Function& function_;
  std::vector<Node>& nodes_;
  const std::size_t words_;
  std::vector<std::uint64_t> live_;
  std::vector<std::uint32_t> first_points_;  // of each word of live_
  std::vector<Point> points_;
};

}  // namespace

bool allocate_registers(Function& function) { return Allocator(function).run(); }

}  // namespace m31::jit
