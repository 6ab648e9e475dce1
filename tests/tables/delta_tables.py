"""Builds Delta tables with deletion vectors and column mapping, following the
Delta Transaction Log Protocol and the Roaring bitmap format specification."""
import itertools
import json
import pathlib
import string
import subprocess
import uuid
import zlib
from struct import pack

from parquet_test import shell

Z85 = string.digits + string.ascii_letters + ".-:+=^!/*?&<>()[]{}@%$#"
MAGIC, COOKIE_WITHOUT_RUNS, COOKIE_WITH_RUNS = 1681511377, 12346, 12347
VECTOR_ID = uuid.UUID("0123abcd-f0e1-4d2c-8b3a-ffeeddcc0099")
CHECKPOINT_COLUMNS = {
    "protocol": "struct(minReaderVersion int, minWriterVersion int, "
    "readerFeatures text[], writerFeatures text[])",
    "metaData": "struct(id text, format struct(provider text, options "
    "map(text, text)), schemaString text, partitionColumns text[], "
    "configuration map(text, text))",
    "add": "struct(path text, partitionValues map(text, text), size long, "
    "modificationTime long, dataChange bool, stats text, deletionVector "
    "struct(storageType text, pathOrInlineDv text, \"offset\" int, "
    "sizeInBytes int, cardinality long))"}


def z85(data):
    data += bytes(-len(data) % 4)
    return "".join(Z85[int.from_bytes(data[at:at + 4]) // 85 ** power % 85]
                   for at in range(0, len(data), 4)
                   for power in (4, 3, 2, 1, 0))


def container(numbers):
    """Returns the shortest form of sorted 16-bit numbers, and whether it
    consists of runs."""
    runs = [[number for _, number in run] for _, run in itertools.groupby(
        enumerate(numbers), lambda pair: pair[1] - pair[0])]
    if 2 + 4 * len(runs) < min(2 * len(numbers), 8192):
        return pack("<H", len(runs)) + b"".join(
            pack("<2H", run[0], len(run) - 1) for run in runs), True
    if len(numbers) <= 4096:
        return pack(f"<{len(numbers)}H", *numbers), False
    return sum(1 << n for n in numbers).to_bytes(8192, "little"), False


def bitmap(rows):
    """Returns the portable 64-bit form of row numbers below 2 ** 32."""
    groups = {key: [row & 0xffff for row in group] for key, group
              in itertools.groupby(sorted(rows), lambda row: row >> 16)}
    bodies, are_runs = zip(*map(container, groups.values()))
    count = len(groups)
    if any(are_runs):
        flags = sum(is_run << i for i, is_run in enumerate(are_runs))
        head = (pack("<2H", COOKIE_WITH_RUNS, count - 1)
                + flags.to_bytes((count + 7) // 8, "little"))
    else:
        head = pack("<2I", COOKIE_WITHOUT_RUNS, count)
    head += b"".join(pack("<2H", key, len(numbers) - 1)
                     for key, numbers in groups.items())
    if not any(are_runs) or count >= 4:
        head += pack(f"<{count}I", *itertools.accumulate(
            map(len, bodies[:-1]), initial=len(head) + 4 * count))
    return pack("<IQI", MAGIC, 1, 0) + head + b"".join(bodies)


def inline_vector(rows):
    data = bitmap(rows)
    return {"storageType": "i", "pathOrInlineDv": z85(data),
            "sizeInBytes": len(data), "cardinality": len(rows)}


def struct(fields):
    """`fields` maps each name to a type. With column mapping, it maps the name
    to a tuple of the type, the field id and the name in the files."""
    def field(name, kind):
        mapping = {}
        if isinstance(kind, tuple):
            kind, number, stored = kind
            mapping = {"delta.columnMapping.id": number,
                       "delta.columnMapping.physicalName": stored}
        return {"name": name, "type": kind, "nullable": True,
                "metadata": mapping}
    return {"type": "struct",
            "fields": list(itertools.starmap(field, fields.items()))}


class Table:
    """A table in the folder of `test`. DuckDB writes its Parquet files."""

    def __init__(self, test, name, fields, keys=(), mapping=None):
        self.test, self.name, self.mapping = test, name, mapping
        self.root = pathlib.Path(test.path(name))
        (self.root / "_delta_log").mkdir(parents=True)
        self.version, self.actions, self.row_counts = -1, [], {}
        features = ["deletionVectors"] + ["columnMapping"] * bool(mapping)
        self.commit(self.schema(fields, keys), {"protocol": {
            "minReaderVersion": 3, "minWriterVersion": 7,
            "readerFeatures": features, "writerFeatures": features}})

    def duck(self, *statements):
        subprocess.run([f"{shell.BUILD_DIR}/m31-duck", *statements],
                       cwd=self.test.folder, check=True)

    def schema(self, fields, keys=()):
        configuration = {"delta.enableDeletionVectors": "true"}
        if self.mapping:
            configuration |= {"delta.columnMapping.mode": self.mapping,
                              "delta.columnMapping.maxColumnId": "99"}
        return {"metaData": {
            "id": str(uuid.UUID(int=1)),
            "format": {"provider": "parquet", "options": {}},
            "schemaString": json.dumps(struct(fields)),
            "partitionColumns": keys, "configuration": configuration}}

    def add(self, name, query=None, deleted=None, keys=None, ids="'auto'"):
        """Returns the action that adds a file, which `query` writes first.
        `deleted` is a deletion vector, or the row numbers for an inline one.
        """
        path = self.root / f"{name}.parquet"
        if query:
            path.parent.mkdir(exist_ok=True)
            self.duck(f"copy ({query}) to '{path}' "
                      f"(row_group_size 10240, field_ids {ids})",
                      f"copy (select count(*) from ({query})) to 'count' "
                      "(header false)")
            self.row_counts[name] = int(
                pathlib.Path(self.test.path("count")).read_text())
        action = {"path": f"{name}.parquet", "partitionValues": keys or {},
                  "size": path.stat().st_size, "modificationTime": 0,
                  "dataChange": True,
                  "stats": json.dumps({"numRecords": self.row_counts[name]})}
        if deleted:
            action["deletionVector"] = (deleted if isinstance(deleted, dict)
                                        else inline_vector(deleted))
        return {"add": action}

    def vector_file(self, prefix=""):
        return self.root / prefix / f"deletion_vector_{VECTOR_ID}.bin"

    def stored_vector(self, rows, prefix=""):
        """Appends a vector to the file of vectors in the folder `prefix`."""
        path, data = self.vector_file(prefix), bitmap(rows)
        path.parent.mkdir(exist_ok=True)
        before = path.read_bytes() if path.exists() else b"\1"
        path.write_bytes(before + pack(">I", len(data)) + data
                         + pack(">I", zlib.crc32(data)))
        return {"storageType": "u", "offset": len(before),
                "pathOrInlineDv": prefix + z85(VECTOR_ID.bytes),
                "sizeInBytes": len(data), "cardinality": len(rows)}

    def log(self, version, ending="json"):
        return self.root / f"_delta_log/{version:020}.{ending}"

    def commit(self, *actions):
        self.version += 1
        self.actions += actions
        self.log(self.version).write_text("\n".join(map(json.dumps, actions)))

    def checkpoint(self):
        """Replaces all commits by a checkpoint. It keeps the last `add` of
        each path, so no file may have been removed for good."""
        latest = {(kind, body.get("path")): {kind: body}
                  for action in self.actions for kind, body in action.items()
                  if kind != "remove"}
        self.test.write("actions.json", json.dumps(list(latest.values())))
        self.duck(
            "copy (from read_json('actions.json', columns = "
            f"{CHECKPOINT_COLUMNS})) to "
            f"'{self.log(self.version, 'checkpoint.parquet')}'")
        for version in range(self.version):
            self.log(version).unlink(missing_ok=True)


def removal(action):
    return {"remove": action["add"]}
