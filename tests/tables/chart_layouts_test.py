#!/usr/bin/python3
"""Facets, stacks, heat maps and limits, and saving pictures and reports."""
import html.parser
import json
import os
import pathlib
import shutil
import struct
import sys
import unittest
from xml.etree import ElementTree

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import shell  # noqa: E402

SALES = """year,month,shop,sold,low
2024,Mar,north,10,1
2024,Jan,north,20,2
2024,Jan,south,5,3
2025,Feb,south,200,4
2025,Jan,south,-40,5
"""
LOAD = 't = files("sales.csv") | csv | list\n'
MARKUP = "<script>alert(1)</script> & <b>"


class LayoutTest(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("sales.csv", SALES)

    def value(self, code):
        done = self.assert_ok(self.code(f"{LOAD}print(toJson({code}))"))
        return json.loads(done.text)

    def picture(self, chart):
        return ElementTree.fromstring(self.value(f"svg({chart}).text"))

    def labels(self, part):
        return [each.text for each in part.findall("{*}text")]

    def shapes(self, part):
        return {each.findtext("{*}title"): each.attrib
                for each in part.iter() if each.findtext("{*}title")}


class Layouts(LayoutTest):
    def test_facets_share_scales_colours_and_a_legend(self):
        picture = self.picture(
            "t | scatter(.low, .sold, color: .shop, facet: .year)")
        first, second = panels = picture.findall("{*}g")
        self.assertEqual([self.labels(each)[0] for each in panels],
                         ["2024", "2025"])
        self.assertEqual(self.labels(first)[1:], self.labels(second)[1:])
        self.assertEqual(self.labels(picture), ["north", "south"])
        self.assertEqual(self.shapes(first)["south: 3, 5"]["fill"],
                         self.shapes(second)["south: 4, 200"]["fill"])

    def test_each_chart_of_rows_takes_a_facet_alone(self):
        for chart in ["line(.low, .sold", "scatter(.low, .sold",
                      "bar(.low, .sold", "hist(.sold"]:
            with self.subTest(chart):
                picture = self.picture(f"t | {chart}, facet: .shop)")
                self.assertEqual(len(picture.findall("{*}g")), 2)
        self.assert_fails(self.code(
            "0..25 | map(i => {i}) | scatter(.i, .i, facet: .i)"),
            "at most 24")

    def test_stacked_bars_grow_from_zero_in_both_directions(self):
        chart = "t | bar(.month, .sold, color: r => (r.year, r.shop), " \
                "stacked: True, width: 24)"
        bars = self.shapes(self.picture(chart))
        low, high, loss = (bars[name] for name in (
            '(2024, "north"): Jan: 20', '(2024, "south"): Jan: 5',
            '(2025, "south"): Jan: -40'))

        def bottom(bar):
            return float(bar["y"]) + float(bar["height"])
        self.assertEqual({low["x"], high["x"]}, {loss["x"]})
        self.assertAlmostEqual(bottom(high), float(low["y"]), delta=0.15)
        self.assertAlmostEqual(bottom(low), float(loss["y"]), delta=0.15)
        self.assertEqual(self.value(f"display({chart})").splitlines()[1:4], [
            "Jan    ▓▓▓▓██░ -15", "Feb        " + "▓" * 20 + " 200",
            "Mar        █ 10"])

    def test_several_columns_are_several_series(self):
        series = self.value("(t | line(.year, [.sold, .low])).series")
        self.assertEqual([(each["name"], each["y"]) for each in series], [
            ("sold", [10, 20, 5, 200, -40]), ("low", [1, 2, 3, 4, 5])])

    def test_a_heat_map_combines_the_rows_of_a_cell(self):
        for more, south in [(", .sold", [-17.5, 200, None]),
                            (", .sold, combine: sum", [-35, 200, None]),
                            ("", [2, 1, None])]:
            self.assertEqual(self.value(
                f"(row = (t | heatmap(.month, .shop{more})).series[1]; "
                "(row.labels, [if isNan(y): None else: y for y in row.y]))"),
                [["Jan", "Feb", "Mar"], south])
        chart = "t | heatmap(.month, .shop, .sold)"
        self.assertIn("south, Feb: 200", self.shapes(self.picture(chart)))
        self.assertIn("south │·····█████\n", self.value(f"display({chart})"))

    def test_limits_end_the_axis_and_leave_points_out(self):
        picture = self.picture("t | scatter(.low, .sold) | limits(y: (0, 25))")
        self.assertEqual(len(picture.findall("{*}circle")), 3)
        self.assertLessEqual({"25", "outside the limits: 2"},
                             set(self.labels(picture)))
        self.assertNotIn("30", self.labels(picture))
        self.assert_fails(self.code("line([1, 2]) | limits(y: (3, 1))"),
                          "must be below")

    def test_years_are_whole_and_months_run_from_left_to_right(self):
        self.assertLessEqual({"2024", "2025"}, set(self.labels(
            self.picture("t | scatter(.year, .sold)"))))
        bars = self.shapes(self.picture(
            '["2026-\\(12 - i % 3)-\\(10 + i)": 1 for i in 0..15] | bar'))
        days = sorted(name for name in bars if name.startswith("2026"))
        places = [float(bars[day]["x"]) for day in days]
        self.assertEqual(places, sorted(set(places)))

    def test_fifty_long_labels_are_all_shown(self):
        rows = '[{k: "the long name \\(i)", n: i} for i in 0..50]'
        for chart in "bar(.k, .n)", "heatmap(.k, r => 1, .n)":
            self.assertLessEqual(
                {f"the long name {i}" for i in range(50)},
                set(self.labels(self.picture(f"{rows} | {chart}"))))

    def test_a_name_has_one_colour_in_plots_side_by_side(self):
        picture = ElementTree.fromstring(self.value(
            "beside([g | scatter(.low, .sold, color: .month) "
            "for _, g in groupBy(t, .year)]).text"))
        shapes = self.shapes(picture)
        self.assertEqual(shapes["Jan: 2, 20"]["fill"],
                         shapes["Jan: 5, -40"]["fill"])
        self.assertNotEqual(shapes["Mar: 1, 10"]["fill"],
                            shapes["Feb: 4, 200"]["fill"])


class Page(html.parser.HTMLParser):
    def __init__(self, path):
        super().__init__()
        self.tags, self.texts = [], []
        self.feed(pathlib.Path(path).read_text())

    def handle_starttag(self, tag, attrs):
        self.tags.append(tag)

    def handle_data(self, data):
        self.texts.append(data.strip())


class Saving(LayoutTest):
    def page(self, parts):
        self.assert_ok(self.code(f'{LOAD}{parts} | host.save("a.html")'))
        return Page(self.path("a.html"))

    def test_markup_in_a_report_stays_text(self):
        page = self.page(
            f'm = "{MARKUP}"\n[markdown("# Title\\n" + m), m, [{{"{MARKUP}": '
            'm}], [m: 1], bar([m: 1], title: m)]')
        self.assertFalse({"script", "b"} & set(page.tags))
        self.assertGreaterEqual(page.texts.count(MARKUP), 6)
        self.assertLessEqual({"h1", "table", "svg"}, set(page.tags))

    def test_a_long_table_is_cut_with_a_notice(self):
        page = self.page("[{n: i} for i in 0..2500]")
        self.assertEqual(page.tags.count("td"), 1000)
        self.assertIn("These are the first 1,000 of 2,500 rows.", page.texts)

    def test_strings_are_still_saved_as_lines(self):
        for lines in '["<b>", "x"]', 'json("[\\"<b>\\", \\"x\\"]")':
            self.assertEqual(self.page(lines).tags, ["b"])

    def test_what_cannot_be_saved_is_refused(self):
        for code, advice in [
                ('p = "a.html"; [{a: 1}] | host.save(p)', "report(parts)"),
                ('p = "a.png"; bar([1]) | host.save(p)', "`png`"),
                ('[vegaLite({}), 1] | host.save("a.html")', "needs scripts")]:
            self.assert_fails(self.code(code), advice)

    def test_the_example_saves_a_report(self):
        examples = os.path.join(shell.SOURCE_DIR, "share", "examples")
        self.assert_ok(self.run_shell(
            examples + "/scripts/messier_report.m31",
            examples + "/data/messier.csv", "a.html"))
        page = Page(self.path("a.html"))
        self.assertEqual([page.tags.count(tag) for tag in ("svg", "table")],
                         [2, 2])
        self.assertIn("family=open cluster", page.texts)

    @unittest.skipUnless(shutil.which("rsvg-convert"), "needs rsvg-convert")
    def test_a_chart_is_saved_as_png(self):
        self.assert_ok(self.code('bar([1, 2]) | host.save("a.png")'))
        content = pathlib.Path(self.path("a.png")).read_bytes()
        self.assertEqual((content[:4], struct.unpack(">II", content[16:24])),
                         (b"\x89PNG", (1280, 800)))


if __name__ == "__main__":
    unittest.main()
