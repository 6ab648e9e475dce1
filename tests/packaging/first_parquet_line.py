"""A program around the first example of saving.md, and its output."""
import pathlib

PAGE = pathlib.Path(__file__).resolve().parents[2] / "docs/guides/saving.md"
PROGRAM = """host.mkdir("trips")
[{day: 3, km: 120}, {day: 2, km: 80}, {day: 1, km: 101}]
  | host.save("trips/a.parquet")
%s
files("long.csv.gz")""" % PAGE.read_text().split("```")[1]
OUTPUT = "day,km\n1,101\n3,120"
