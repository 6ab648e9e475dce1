#!/usr/bin/python3
"""Writes parts of the replica with bugs in them, for the simulator to
find. $M31_PLANTED names the one that is on.

    plant.py OUTPUT SOURCE...
"""
import importlib.util
import pathlib
import sys

# name: (what stands in the source, what takes its place)
BUGS = {
    "an answer before the sync": [(
        "if (ready->sends_early)", "if (ready->sends_early || PLANTED)")],
    "row a in another transaction": [(
        "Applied applied = read_applied(tables);\n",
        "Applied applied = read_applied(tables);"
        "if (PLANTED && late.contains(this)) applied = late[this];"
        "const Applied before = applied;"), (
        "tables.put(Database::meta, store::applied_row, codec::encode(applied)"
        ");\n    if (tables.failure())",
        "late[this] = applied;"
        "tables.put(Database::meta, store::applied_row,"
        "           codec::encode(PLANTED ? before : applied));"
        "if (tables.failure())"), (
        "if (written) return summary();",
        "if (written) { auto now = summary();"
        "  if (PLANTED && now) now->applied = late[this]; return now; }"), (
        "      committed_(applied().index),\n"
        "      digests_{{applied().index, applied().digest}} {",
        "committed_(applied().index),"
        "digests_{{applied().index, applied().digest}} {"
        "late.erase(state_.get());")],
    "a forgotten request": [(
        "if (write.number == row->number)",
        "if (write.number == row->number && !PLANTED)")],
    "a read without ReadIndex": [(
        "parts_.consensus.raft().read_index(context);",
        "if (PLANTED) return void(confirmed_.emplace("
        "    parts_.consensus.committed(), std::exchange(unconfirmed_, {})));"
        "parts_.consensus.raft().read_index(context);")],
    "the local clock in apply": [(
        "machine_.apply(tables, {context.clock_ns,",
        "machine_.apply(tables, {context.clock_ns + (PLANTED ? ++clock_read"
        " : 0),")],
    "a vote on a log that has lost its end": [(
        "if (std::exchange(floor_, floor) != floor)",
        "if (std::exchange(floor_, floor) != floor && !PLANTED)")],
    "a block deleted during its upload": [(
        "if (facts.is_open)", "if (facts.is_open && !PLANTED)")],
}
HEAD = """#include <map>
#include "runtime/shared_store/replica/raft/raft.h"
static std::map<void*, m31::runtime::replication::Applied> late;
static std::uint64_t clock_read = 0;
"""

if __name__ == "__main__":
    spec = importlib.util.spec_from_file_location(
        "sim_plant", pathlib.Path(__file__).parents[1] / "sim/plant.py")
    assert spec and spec.loader
    planter = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(planter)
    planter.main(*sys.argv[1:], bugs=BUGS, head=HEAD)
