"""A program around the first example of parquet.md, and its output."""
import pathlib

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/parquet.md"
EXAMPLE = PAGE.read_text().split("```")[1].partition("\n")[2]
PROGRAM = """host.mkdir("trips")
[{day: 3, km: 120}, {day: 2, km: 80}, {day: 1, km: 101}]
  | host.save("trips/a.parquet")
%s
files("long.csv.gz")""" % EXAMPLE
OUTPUT = "day,km\n1,101\n3,120"
