"""Checks that a history of reads and writes of records is linearizable.

Every write of a record adds one to its version and stores its own id as the
record's writer, and every answer shows a version. The versions therefore
give the only possible order of the writes, and the checker needs no search.
Keys are checked one by one, because linearizability is a local property.
"""
import collections
import math
import typing

OK = "ok"
CONFLICT = "conflict"  # The record had another version than `expected`.
REFUSED = "refused"  # The store said that nothing was written or read.
UNKNOWN = "unknown"  # The write may take effect at any later time, or never.


class Operation(typing.NamedTuple):
    """One call by a client. All times come from one clock."""
    key: object
    began: float
    ended: float
    outcome: str = OK
    id: int | None = None  # This identifies a write, and is None for a read.
    expected: int | None = None  # This is the condition of a write.
    version: int | None = None  # The answer showed this; 0 means no record.
    writer: int | None = None  # The answer showed this id in the record.
    client: str = ""


class Violation(AssertionError):
    def __init__(self, what, *operations):
        super().__init__("\n  ".join([what, *map(repr, operations)]))


def check(history):
    """Raises Violation unless the history is linearizable. To show that no
    write is lost, the history must end with a read of each key."""
    by_key = collections.defaultdict(list)
    for operation in history:
        by_key[operation.key].append(operation)
    for operations in by_key.values():
        writes = {each.id: each for each in operations if each.id is not None}
        answers = [each for each in operations
                   if each.outcome in (OK, CONFLICT)]
        check_answers(answers)
        makers = makers_of_versions(answers, writes)
        proofs = earliest_proofs(answers)
        check_real_time(answers, makers, proofs)
        check_unseen_versions(writes, makers, proofs)


def check_answers(answers):
    for each in answers:
        if each.outcome == CONFLICT:
            if each.expected in (None, each.version):
                raise Violation("a write had a conflict without a cause", each)
        elif each.id is not None and (each.writer != each.id
                                      or each.version < 1):
            raise Violation("a write did not return its own record", each)


def makers_of_versions(answers, writes):
    """Maps each version whose writer was seen to the write that made it."""
    by_version, by_writer = {}, {}
    for each in answers:
        if each.writer is None:
            continue
        other = by_version.setdefault(each.version, each)
        if other.writer != each.writer:
            raise Violation("a write was lost: two writes have one version",
                            other, each)
        other = by_writer.setdefault(each.writer, each)
        if other.version != each.version:
            raise Violation("a write was applied twice", other, each)
        write = writes.get(each.writer)
        if write is None:
            raise Violation("a record was never written", each)
        if write.outcome in (REFUSED, CONFLICT):
            raise Violation("a refused write took effect", write, each)
        if write.expected not in (None, each.version - 1):
            raise Violation("a write ignored its condition", write, each)
    return {version: writes[each.writer]
            for version, each in by_version.items()}


def earliest_proofs(answers):
    """Maps each version from 1 on to the first answer that showed this
    version or a later one. The version was made before that answer ended."""
    first = {}
    for each in sorted(answers, key=lambda each: each.ended):
        for version in range(len(first) + 1, each.version + 1):
            first[version] = each
    return first


def check_real_time(answers, makers, proofs):
    for each in answers:
        newer = proofs.get(each.version + 1)
        if newer and newer.ended < each.began:
            raise Violation("a read is stale, or a write was lost: an earlier "
                            "answer showed a later version", newer, each)
    for version, write in makers.items():
        if proofs[version].ended < write.began:
            raise Violation("a version was seen before its write began",
                            proofs[version], write)


def check_unseen_versions(writes, makers, proofs):
    """Each remaining version needs its own write with an unknown outcome.
    A conditional write fits only one version, so it is used first."""
    seen = {write.id for write in makers.values()}
    began = collections.defaultdict(list)
    for write in sorted(writes.values(), key=lambda each: -each.began):
        if write.outcome == UNKNOWN and write.id not in seen:
            began[write.expected].append(write.began)
    for version, proof in proofs.items():
        if version in makers:
            continue
        for expected in (version - 1, None):
            if (began[expected] or [math.inf])[-1] <= proof.ended:
                began[expected].pop()
                break
        else:
            raise Violation(
                f"no write explains version {version}: a write was applied "
                "twice, or a refused write took effect", proof)
