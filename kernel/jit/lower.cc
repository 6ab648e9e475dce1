// Bytecode to nodes: edges, weights, and one look-up for an item of a list that a block uses several times.
#include <algorithm>
#include <utility>

#include "kernel/jit/function.h"
#include "kernel/vm/fast_paths.h"

namespace m31::jit {

namespace {

constexpr std::size_t compiled_instructions_max = 20'000, compiled_regs_max = 4096, narrow_fields_max = 32;
#ifdef M31_TORMENT
constexpr bool allocates_in_line = false;  // each allocation collects
#else
constexpr bool allocates_in_line = true;
#endif

Node::Kind kind_of(const Node& node, const code::FnCode& code) {
  using enum Op;
  constexpr Op steps[] = {
      has_global, pow,       float_floordiv, float_mod,   float_pow, equal,      not_equal,    less,
      less_equal, text_eq,   switch_text,    map_next,    native,    raise,      make_stream,  give,
      end_stream, make_list, make_list_refs, list_extend, make_map,  make_range, make_closure, concat,
      list_slice, map_get,   map_has,        map_find,    map_set,   own_entry,  cast};
  if (node.op == call || node.op == call_closure || node.op == tail_call) return Node::Kind::call;
  const bool is_step = node.op == make_fixed ? !allocates_in_line || code.shapes[node.c].field_count > narrow_fields_max
                       : node.op == box      ? !allocates_in_line
                                             : code::info(node.op).calls_host || std::ranges::count(steps, node.op);
  return is_step ? Node::Kind::step : Node::Kind::in_line;
}

// Its edges are still those between positions of the bytecode.
Node decode_node(Function& function, std::uint32_t pc) {
  const code::FnCode& code = function.code;
  const auto wide = [](code::Instruction word) {
    return static_cast<std::int32_t>(word.b | std::uint32_t{word.c} << 16);
  };
  const code::Instruction word = code.instructions[pc];
  Node node{.op = static_cast<Op>(word.op), .a = word.a, .b = word.b, .c = word.c, .wide = wide(word), .pc = pc};
  const code::OpInfo& info = code::info(node.op);
  node.kind = kind_of(node, code);
  if (info.extra) node.extra = wide(code.instructions[pc + 1]);
  if (const std::size_t at = std::string_view(info.operands).find('d'); at < 3)
    node.result = std::array{node.a, node.b, node.c}[at];
  if (node.op == Op::get_global || node.op == Op::set_global) node.b = function.first_global() + node.wide;
  if (node.op == Op::set_global) node.result = node.b;

  const auto add = [&](std::int32_t distance) {
    if (pc + distance < code.instructions.size()) function.edges.push_back(pc + distance);
  };
  node.successors_begin = function.edges.size();
  if (info.operands[1] == 'J') add(node.wide);
  if (info.operands[2] == 'L' && node.op != Op::make_stream) add(static_cast<std::int16_t>(node.c));
  if (node.op == Op::switch_text) std::ranges::for_each(code.switches[node.b].distances, add);
  if (node.op == Op::map_find || node.op == Op::receive_each) add(2 + info.extra);
  if (!info.ends) add(1 + info.extra);
  node.successors_end = function.edges.size();
  return node;
}

// Eight times for each loop around a node, half for each branch over it.
void weigh_nodes(const Function& function, std::vector<Node>& nodes) {
  std::vector<int> loops(nodes.size() + 1), branches(nodes.size() + 1);
  for (std::size_t i = nodes.size(); i-- > 0;)
    for (const std::uint32_t pc : function.successors(nodes[i])) {
      const std::uint32_t to = function.node_at[pc];
      nodes[to].is_target |= to != i + 1;
      if (to <= i && !std::exchange(nodes[to].is_loop_head, true)) ++loops[to], --loops[i + 1];
      if (to > i + 1 && nodes[i].op != Op::jump) ++branches[i + 1], --branches[to];
    }
  for (std::size_t i = 0; i < nodes.size(); ++i) {
    nodes[i].weight = static_cast<float>(weight_of_once << 3 * std::min(loops[i], 6) >> std::min(branches[i], 2));
    loops[i + 1] += loops[i];
    branches[i + 1] += branches[i];
  }
}

// A step costs about as much more than in the interpreter as four other instructions save.
void mark_loops_of_steps(const Function& function, std::vector<Node>& nodes) {
  for (std::size_t last = nodes.size(); last-- > 0;)  // outer loops first
    for (const std::uint32_t pc : function.successors(nodes[last])) {
      if (function.node_at[pc] > last) continue;
      const std::span loop(&nodes[function.node_at[pc]], &nodes[last] + 1);
      float gain = 0;
      std::uint32_t skipped_until = 0;  // a step that may be jumped over may be rare, as a print of progress is
      for (const Node& node : loop) {
        const bool is_quicker = node.kind != Node::Kind::step || vm::fast_path_for(function.code, node.pc);
        gain += is_quicker ? node.weight : node.pc < skipped_until ? 0 : -4 * node.weight;
        for (const std::uint32_t next : function.successors(node))
          if (next <= loop.back().pc) skipped_until = std::max(skipped_until, next);
      }
      for (Node& node : loop) node.is_among_steps = gain < 0;
    }
}

class ItemCache {
 public:
  explicit ItemCache(Function& function) : function_(function) {}

  void append(Node node) {
    if (node.is_target) items_ = {};
    if (node.op == Op::list_field || node.op == Op::own_item) {
      node.b = look_up(node);
      node.c = node.extra;
      node.op = node.op == Op::own_item ? Op::move : Op::field;
    }
    function_.nodes.push_back(node);
    const bool changes_items = node.op == Op::list_set || node.op == Op::share || node.op == Op::move_share;
    if (node.kind != Node::Kind::in_line || changes_items || advances(node.op) || code::info(node.op).ends) items_ = {};
    for (Item& item : items_)
      if (item.list == node.result || item.index == node.result) item = {};
  }

 private:
  struct Item {
    Reg list = no_reg, index = no_reg;
    bool is_owned = false;
  };

  Reg look_up(Node& node) {
    const bool owns = node.op == Op::own_item;
    auto* item =
        std::ranges::find_if(items_, [&](const Item& each) { return each.list == node.b && each.index == node.c; });
    const bool is_known = item != items_.end();
    if (!is_known) item = &items_[next_++ % item_regs];
    const Reg reg = function_.first_item() + (item - items_.begin());
    if (is_known && item->is_owned >= owns) return reg;
    *item = {node.b, node.c, owns};
    Node& first = function_.nodes.emplace_back(node);
    first.op = owns ? Op::own_item : Op::list_get;
    first.a = first.result = reg;
    first.successors_begin = function_.edges.size();
    first.successors_end = first.successors_begin + 1;
    function_.edges.push_back(function_.nodes.size());
    node.is_target = node.is_loop_head = false;
    return reg;
  }

  Function& function_;
  std::array<Item, item_regs> items_;
  unsigned next_ = 0;
};

}  // namespace

bool lower(Function& function) {
  const std::size_t words = function.code.instructions.size();
  if (words > compiled_instructions_max || function.reg_count() > compiled_regs_max) return false;
  std::vector<Node> decoded;
  decoded.reserve(words);
  function.node_at.resize(words);
  for (std::uint32_t pc = 0; pc < words; pc += 1 + code::info(decoded.back().op).extra) {
    function.node_at[pc] = decoded.size();
    decoded.push_back(decode_node(function, pc));
  }
  weigh_nodes(function, decoded);
  mark_loops_of_steps(function, decoded);
  const std::size_t edges_by_pc = function.edges.size();
  function.nodes.reserve(words);
  for (ItemCache items(function); const Node& node : decoded) {
    function.node_at[node.pc] = function.nodes.size();
    items.append(node);
  }
  for (std::size_t i = 0; i < edges_by_pc; ++i) function.edges[i] = function.node_at[function.edges[i]];
  return true;
}

}  // namespace m31::jit
