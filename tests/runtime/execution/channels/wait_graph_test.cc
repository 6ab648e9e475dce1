// Whom nobody can wake: cycles are found, and what is held outside, or not known, never is.
#include "runtime/execution/channels/wait_graph.h"

#include <catch2/catch.hpp>

#include "runtime/execution/channels/channel.h"

using namespace m31::runtime;

namespace {

struct Channels {
  Channel a{nullptr, 1, 0, false}, b{nullptr, 2, 0, false};
};

// 1 waits to receive from a and holds b's sender; 2 waits to receive from b and holds a's.
WaitGraph cycle(Channels& of) {
  WaitGraph graph;
  graph.add(1, 0);
  graph.needs(end_key(of.a, true));
  graph.holds(end_key(of.b, true));
  graph.add(2, 0);
  graph.needs(end_key(of.b, true));
  graph.holds(end_key(of.a, true));
  graph.counts = {{end_key(of.a, true), 1}, {end_key(of.b, true), 1}};
  return graph;
}

}  // namespace

TEST_CASE("two that wait for each other are unreachable", "[wait_graph]") {
  Channels channels;
  CHECK(cycle(channels).unreachable() == std::vector<std::size_t>{0, 1});
}

TEST_CASE("one handle outside reaches both", "[wait_graph]") {
  Channels channels;
  WaitGraph graph = cycle(channels);
  graph.counts[end_key(channels.a, true)] = 2;
  CHECK(graph.unreachable().empty());
}

TEST_CASE("an end whose count is not known, or that nobody holds any more, counts as reachable", "[wait_graph]") {
  Channels channels;
  WaitGraph graph = cycle(channels);
  graph.counts.erase(end_key(channels.b, true));
  CHECK(graph.unreachable().empty());
  graph.counts[end_key(channels.b, true)] = 0;
  CHECK(graph.unreachable().empty());
}

TEST_CASE("who may be on its way to run reaches what it holds", "[wait_graph]") {
  Channels channels;
  WaitGraph graph = cycle(channels);
  graph.nodes[1].is_certain = false;
  CHECK(graph.unreachable().empty());
}

TEST_CASE("what is in a message is had by who can receive it", "[wait_graph]") {
  Channels channels;
  WaitGraph graph;
  graph.add(1, 0);                               // waits to receive from a; the sender of a is in b's queue
  graph.needs(end_key(channels.a, true));
  graph.add(0, 0);
  graph.needs(end_key(channels.b, false));
  graph.holds(end_key(channels.a, true));
  graph.counts = {{end_key(channels.a, true), 1}, {end_key(channels.b, false), 1}};
  CHECK(graph.unreachable().empty());            // somebody outside holds b's receiver
  graph.add(2, 0);                               // unless that is who waits for a, too
  graph.needs(end_key(channels.a, true));
  graph.holds(end_key(channels.b, false));
  CHECK(graph.unreachable() == std::vector<std::size_t>{0, 2});
}

TEST_CASE("graphs of several processors are one", "[wait_graph]") {
  Channels channels;
  WaitGraph all = cycle(channels), more;
  more.add(3, 7);
  more.needs(end_key(channels.a, true));
  more.holds(end_key(channels.b, true));
  more.counts = {{end_key(channels.b, true), 1}};
  all.append(more);
  CHECK(all.counts[end_key(channels.b, true)] == 2);
  CHECK(all.unreachable() == std::vector<std::size_t>{0, 1, 2});
}
