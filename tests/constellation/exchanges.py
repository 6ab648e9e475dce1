"""What the tests of exchanges share."""
import collections
import re
import signal

import agents
import seeds
import shell
from flow_agents import FlowAgentTest

UNITS = {"kB": 1e3, "MB": 1e6}
SIZE = r"([\d.]+ .B)"
STAGE = re.compile(
    rf"(\w+) {SIZE} on (\d+) agents?: {SIZE} went from agent to agent, and "
    rf"{SIZE} through the shell(?:; (\d+) of (\d+) partial)?")
Stage = collections.namedtuple("Stage", "size agents direct relayed repeated")

# It takes about a microsecond for each 300 steps, and returns 0.
WORK = """fn work(steps: Int) -> Int:
  total = 0
  for i in 0..steps: total = (total + i) % 1000003
  total // 1000003
"""
# The first 128 KiB of a table are not divided among agents.
ROWS = 20_000 if shell.RELEASE else 9000
TRIPS = 'files("t.csv") | csv'
SUMMARY = TRIPS + " | summarizeBy(.user, g => {n: len(g), km: g.sumBy(.km)})"
SLOW_GROUPS = (f"{WORK}{TRIPS} | filter(r => work(15000) == 0) "
               "| groupBy(.user) "
               "| map((user, rows) => (user, rows[-1].id + work(25000)))")
SLOW_JOIN = (f"{WORK}{TRIPS} | joinBy({TRIPS} | filter(r => work(9000) == 0),"
             " .user) | filter(r => work(5000) == 0) | groupBy(.user)"
             " | map((user, rows) => (user, rows[-1].km2, work(20000)))")


def stages(text):
    """Returns the stages by their activities, as `explain` and
    --trace=nodes report them. `repeated` is a fraction."""
    def size(shown):
        return float(shown.split()[0]) * UNITS[shown.split()[1]]
    return {activity: Stage(size(kept), int(count), size(direct),
                            size(relayed), int(lost or 0) / int(made or 1))
            for activity, kept, count, direct, relayed, lost, made
            in STAGE.findall(text)}


def without_trace(errors):
    return re.sub(r"(?m)^nodes: .*\n", "", errors)


def trips(count):
    """Returns a CSV file in which most users have one or two rows."""
    rng = seeds.generator("trips")
    return "id,user,km,city\n" + "".join(
        f"{n},u{rng.randrange(count)},{rng.randrange(5000) / 10},c{n % 7}\n"
        for n in range(count))


def depots_of(pid):
    return [depot for depot in agents.children_named(pid, "m31d-depot")
            if not (agents.status_of(depot, "State") or "Z").startswith("Z")]


def reducers_of(pid):
    return [reducer for depot in depots_of(pid)
            for reducer in agents.children_named(depot, "m31d-reducer")]


# These return whether an agent has come to that phase of SLOW_JOIN.
PHASES_OF_JOIN = {"the second table": depots_of,
                  "the first table": lambda pid: len(depots_of(pid)) > 1,
                  "the groups": reducers_of}


def harm_when(run, has_come, harm):
    """Holds the shell while it does the harm, so that the phase lasts.
    Returns the output and the errors of the run."""
    agents.eventually(lambda: has_come() or run.poll() is not None)
    run.send_signal(signal.SIGSTOP)
    harm()
    run.send_signal(signal.SIGCONT)
    return run.communicate(timeout=120 * shell.PATIENCE)


class ExchangeTest(FlowAgentTest):
    def setUp(self):
        super().setUp()
        self.write("t.csv", trips(ROWS))
        self.small = {"M31_TABLE_KEYS": "50", "M31_SPLIT_BYTES": str(ROWS)}
        self.connect = "local"

    def arguments(self, code):
        return ("--connect", self.connect, "--place", "agents",
                "--trace=nodes", "-c", code)

    def alone(self, code):
        quick = code.replace("0..steps", "0..0")
        done = self.run_shell("--processors=1", "-c", quick, M31_TYPED="off")
        return done.status, done.text, done.complaint

    def compare(self, expected, status, output, trace):
        self.assertEqual((status, without_trace(trace)),
                         (expected[0], expected[2]), trace)
        self.assertTrue(output == expected[1], trace)
        return stages(trace)

    def same_as_alone(self, code, status=None):
        """Returns the stages of the exchange."""
        expected = self.alone(code)
        self.assertIn(status, (None, expected[0]), expected[2])
        done = self.run_shell(*self.arguments(code), **self.small)
        return self.compare(expected, done.status, done.text, done.complaint)

    def assert_run_by_two_agents(self, activity, codes):
        """An agent whose depot starts slowly loses its first split to the
        other one, and may then rest until a short flow has ended."""
        counts = set()
        for code in codes:
            with self.subTest(code):
                counts.add(self.same_as_alone(code)[activity].agents)
        self.assertIn(counts, [{2}, {1, 2}])

    def begin(self, code, **options):
        self.environment.update(self.small)
        return self.start(*self.arguments(code), text=True, **options)

    def survives(self, code, has_come, harm):
        expected = self.alone(code)
        run = self.begin(code)
        said = harm_when(run, has_come, harm)
        return self.compare(expected, run.returncode, *said)
