"""Reading from PostgreSQL, MariaDB and SQLite, compared with ConnectorX, and
saving to them. M31_BENCH_ROWS sets the size of the table. Processor times are
those of the client, with its helper processes."""
import os
import pathlib
import sys

import processes

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tables"))
import database_servers  # noqa: E402

ROWS = int(os.environ.get("M31_BENCH_ROWS") or 2_000_000)
PEER = pathlib.Path(database_servers.ROOT).parents[1] / "connectorx/bin/python"
SAVE = """day = time.Date(2020, 1, 1)
(0..{rows}) | spread | map(id => {{id, shop: id * 7919 % 1000,
  region: "r\\(id % 13)", weight: id % 977 / 8,
  note: "order \\(id * 31 % 100003)", day: day + id % 1500}})
  | db.save("{address}", "t", mode: "replace")"""
# Both programs use every column.
READ = """totals = db.query("{address}", "select * from t")
  | summarizeBy(.region, g => {{ids: sum(g.id), shops: sum(g.shop),
      weight: sum(g.weight), note: max(g.note), day: max(g.day)}})
for r in totals | sortBy(.region):
  print(r.region, r.ids, r.shops, r.weight, r.note, r.day)"""
PEER_READ = """import connectorx
table = connectorx.read_sql("{address}", "select * from t",
                            return_type="arrow")
totals = table.group_by("region").aggregate([("id", "sum"), ("shop", "sum"),
    ("weight", "sum"), ("note", "max"), ("day", "max")])
names = "region id_sum shop_sum weight_sum note_max day_max".split()
for row in sorted(zip(*(totals[name].to_pylist() for name in names))):
    print(*(each.decode() if type(each) is bytes else each for each in row))"""


def shown(who, run):
    return (f"   {who} {run.seconds:5.2f} s ({run.processor_seconds:5.2f} s "
            f"of processor time) {run.megabytes:4.0f} MB")


def measure_system(bench, name, address, peer_address):
    saved = processes.once(
        bench, [bench.shell, "-c", SAVE.format(rows=ROWS, address=address)])
    print(f"  {name:10} save" + shown("M31", saved), flush=True)
    commands = {"M31": [bench.shell, "-c", READ.format(address=address)]}
    if PEER.exists():
        commands["ConnectorX"] = [PEER, "-c",
                                  PEER_READ.format(address=peer_address)]
    if len({processes.once(bench, each).output
            for each in commands.values()}) > 1:
        raise SystemExit(f"{name}: the answers differ")
    runs = processes.in_turns(bench, commands)
    print(f"  {name:10} read" + "".join(map(shown, runs, runs.values())))
    if PEER.exists():
        ours, theirs = (each.processor_seconds for each in runs.values())
        bench.goal(f"{name}, processor time, times ConnectorX",
                   ours / theirs, 1)


def measure(bench):
    print(f"databases: {ROWS:,} rows of six columns", flush=True)
    file = os.path.join(bench.folder, "shop.db")
    measure_system(bench, "SQLite", "sqlite:" + file, "sqlite://" + file)
    if not database_servers.IS_UNPACKED:
        print("  the servers are skipped, because they are not unpacked")
        return
    # ConnectorX does not use TLS by default.
    for kind in database_servers.Postgres, database_servers.Mariadb:
        server = kind()
        try:
            server.clear()
            address = server.address().replace(
                "@", f":{database_servers.PASSWORD}@")
            measure_system(bench, kind.__name__, address + "?sslmode=disable",
                           address)
        finally:
            server.stop()
