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
        "{context.clock_ns, std::move(changes),",
        "{context.clock_ns + (PLANTED ? ++clock_read : 0),"
        " std::move(changes),")],
    "a vote on a log that has lost its end": [(
        "if (std::exchange(floor_, floor) != floor)",
        "if (std::exchange(floor_, floor) != floor && !PLANTED)")],
    "a block deleted during its upload": [(
        "if (facts.is_open)", "if (facts.is_open && !PLANTED)")],
    "a base of a shard that is not rolled forward": [(
        "row.end.stamp > base.stamp &&",
        "row.end.stamp > base.stamp && !PLANTED &&")],
    "a base of a shard from before the trim": [(
        "base.stamp >= row.trimmed.stamp",
        "(base.stamp >= row.trimmed.stamp || PLANTED)"), (
        "hold && hold->shard == shard)",
        "hold && hold->shard == shard && !PLANTED)")],
    "a shard's ceiling that is ignored": [(
        "return attributes_[attribute].magnitude",
        "return !PLANTED && attributes_[attribute].magnitude")],
    "a row of a shard without its predecessor": [(
        "row->previous != report_.received)",
        "(PLANTED ? row->end.stamp <= report_.received.stamp"
        "         : row->previous != report_.received))"), (
        "row->previous == head.position",
        "(PLANTED || row->previous == head.position)")],
    "a shard that is searched at a later moment": [(
        "at->is_exact &&", "at->is_exact && !PLANTED &&"), (
        "stop.value_or(row.last.stamp)",
        "PLANTED ? UINT64_MAX : stop.value_or(row.last.stamp)")],
    "a trim that does not wait for an arriving shard": [(
        "stamp = std::min(stamp, seen ?",
        "if (copy.is_held || !PLANTED) stamp = std::min(stamp, seen ?")],
    "a report on a shard that names no copy": [(
        "found->second.report.name != copy.name",
        "(found->second.report.name != copy.name && !PLANTED)")],
    "a shard that is dropped before it is replaced": [(
        "if (count(Standing::sound) >= wanted_) drop_surplus();",
        "if (count(Standing::sound) >= (PLANTED ? 1 : wanted_))"
        "  drop_surplus();")],
    "a shard that is deleted on late orders": [(
        "place.name <= visit.index",
        "(place.name <= visit.index || PLANTED)")],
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
