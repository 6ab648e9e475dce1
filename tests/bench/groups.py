"""Fibrils that talk to each other on one agent, beside one local core."""
import statistics
import subprocess
import sys

import delayed_link
import shaped_network
import steering

WORK = """
fn work(x: Int, steps: Int) -> Int:
  total = x
  for i in 0..steps: total = (total * 31 + i) % 1000003
  total
fn timed(f: fn() -> Int):
  began = clock.ticks()
  answer = f()
  print(answer, (clock.ticks() - began) / 1s)
"""
TREE = """
fn tree(depth: Int, x: Int) -> Int:
  if depth == 0: return work(x, {steps})
  sys.gather([spawn tree(depth - 1, 2 * x + i) for i in 0..2]) | sum
timed(() => sys.gather([spawn tree({depth}, 1)])[0])
"""
JOBS = {
    "a pair, 4 million messages": """
fn ping(s: Sender[Int], r: Receiver[Int]) -> Int:
  total = 0
  for i in 0..2_000_000:
    s.send(i)
    total += r.recv()
  total
fn pong(r: Receiver[Int], s: Sender[Int]):
  for _ in 0..2_000_000: s.send(r.recv() + 1)
there, back = (chan(Int), chan(Int))
spawn pong(there[1], back[0])
timed(() => sys.gather([spawn ping(there[0], back[1])])[0])
""",
    "a pipeline of four, 1 million items": """
fn source(to: Sender[Int]):
  for i in 0..1_000_000: to.send(i)
  to.close()
fn stage(from: Receiver[Int], to: Sender[Int]):
  for x in from: to.send(work(x, 50))
  to.close()
fn sink(from: Receiver[Int]) -> Int:
  total = 0
  for x in from: total += x
  total
fn run() -> Int:
  links = [chan(Int) for _ in 0..3]
  spawn source(links[0][0])
  for i in 0..2: spawn stage(links[i][1], links[i + 1][0])
  sys.gather([spawn sink(links[2][1])])[0]
timed(run)
""",
    "a tree of 524,287 spawns": TREE.format(depth=18, steps=100),
    "a tree with 1,024 leaves of 1 ms": TREE.format(depth=10, steps=200_000),
}


def timed_run(cluster, code, *options):
    connect = ["--connect", *cluster.addresses] if options else []
    printed = subprocess.run(
        [*cluster.near, cluster.bench.shell, "--processors=1", *connect,
         *options, "-c", WORK + code], env=cluster.environment, text=True,
        stdout=subprocess.PIPE, check=True).stdout.split()
    return printed[0], float(printed[1])


def measure(bench):
    print(f"groups: {__doc__} The link has a round trip of 10 ms.")
    if obstacle := shaped_network.obstacle() or delayed_link.obstacle():
        print("  not measured, because the link needs network namespaces, tc"
              f" and TUN devices: {obstacle}")
        return
    with steering.Cluster(bench, 0.01) as cluster:
        cluster.add_agents("far")
        for name, code in JOBS.items():
            rounds = [(timed_run(cluster, code),
                       timed_run(cluster, code, "--place=agents"))
                      for _ in range(bench.rounds)]
            if len({answer for pair in rounds for answer, _ in pair}) != 1:
                sys.exit(f"{name}: the answers differ: {rounds}")
            here, there = (statistics.median(seconds for _, seconds in runs)
                           for runs in zip(*rounds))
            print(f"  {name}: {there:.2f} s against {here:.2f} s")
            bench.goal(f"{name}, on the agent / here", there / here, 2)
