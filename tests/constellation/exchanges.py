"""What the tests of exchanges share."""
import collections
import re
import signal

import agents
import seeds
import shell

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


def harm_when(run, has_come, harm):
    """Holds the shell while it does the harm, so that the phase lasts.
    Returns the output and the errors of the run."""
    agents.eventually(lambda: has_come() or run.poll() is not None)
    run.send_signal(signal.SIGSTOP)
    harm()
    run.send_signal(signal.SIGCONT)
    return run.communicate(timeout=120 * shell.PATIENCE)
