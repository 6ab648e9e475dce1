#!/usr/bin/python3
"""Writes Link and Dispatcher with five bugs in them, for the simulator to
find. $M31_PLANTED names the one that is on.

    plant.py OUTPUT SOURCE...
"""
import pathlib
import sys

# name: (what stands in the source, what takes its place)
BUGS = {
    "seen before the part is taken": [(
        "frame.body = Seen{received_};",
        "frame.body = Seen{received_ + (PLANTED && !partial_.empty())};")],
    "result of a turn that is not open": [(
        "return close(turn).done;",
        "if (PLANTED) closed[{this, turn->first}] = turn->second.done;"
        "return close(turn).done;"), (
        "const auto found = turns_.find(result.id);",
        "const auto found = turns_.find(result.id);"
        "if (PLANTED && found == turns_.end())"
        "  closed[{this, result.id}](result);")],
    "incarnation not compared": [(
        "hello.incarnation != peer_incarnation_",
        "hello.incarnation != peer_incarnation_ && !PLANTED")],
    "turn of a lost worker forgotten": [(
        "done({id, TurnEnd::lost});",
        "if (!PLANTED) done({id, TurnEnd::lost});")],
    "window without what is sent again": [(
        "in_flight_ = in_flight_bytes_ = 0;",
        "if (PLANTED) again[incarnation_] = first_unseen_ + in_flight_;"
        "in_flight_ = in_flight_bytes_ = 0;"), (
        "in_flight_bytes_ += part",
        "if (!PLANTED || first_unseen_ + in_flight_ > again[incarnation_])"
        "  in_flight_bytes_ += part"), (
        "in_flight_bytes_ -= unseen_",
        "if (!PLANTED || first_unseen_ >= again[incarnation_])"
        "  in_flight_bytes_ -= unseen_")],
}
SWITCH = """#include <string>
static const std::string planted = std::getenv("M31_PLANTED");
"""
HEAD = """#include "runtime/cluster/offload/dispatcher.h"
static std::map<std::uint64_t, std::uint64_t> again;
static std::map<std::pair<void*, std::uint64_t>,
                m31::runtime::Dispatcher::Done> closed;
"""


def main(output, *sources, bugs=BUGS, head=HEAD):
    text = "".join(pathlib.Path(each).read_text() for each in sources)
    for name, edits in bugs.items():
        for old, new in edits:
            if text.count(old) != 1:
                sys.exit(f"plant.py: `{old}` is not in the sources once")
            text = text.replace(
                old, new.replace("PLANTED", f'(planted == "{name}")'))
    pathlib.Path(output).write_text(SWITCH + head + text)


if __name__ == "__main__":
    main(*sys.argv[1:])
