#!/usr/bin/python3
"""Charts of a table's columns: their numbers, labels and SVG images."""
import csv
import re
import statistics
import unittest
from xml.etree import ElementTree

from penguins import LOAD, STREAM, PenguinTest


class Charts(PenguinTest):
    def picture(self, chart):
        self.assert_ok(self.code(f'{LOAD}{chart} | host.save("a.svg")'))
        return ElementTree.parse(self.path("a.svg"))

    def labels(self, chart):
        return [e.text for e in self.picture(chart).findall(".//{*}text")]

    def column(self, name, species):
        with open(self.path("p.csv"), encoding="utf-8") as file:
            return [float(row[name]) for row in csv.DictReader(file)
                    if row["species"] == species and row["mass"]]

    def test_axes_and_series_are_named(self):
        for chart, names in {
                "hist(.mass)": "mass,count",
                "hist(.mass, color: .sex)": "mass,F,M,(missing)",
                'scatter(.flipper, .mass, color: .sex, y: "g")': "flipper,g,F",
                "typed | line(.when, .mass, color: .island)": "when,Dream",
                "boxPlot(.mass, by: .species)": "mass,species,Gentoo",
                "meanBy(.flipper, .mass) | line": "flipper,mean of mass",
                "countBy(.island) | bar": "island,count"}.items():
            for source in "t", STREAM:
                with self.subTest(f"{source} | {chart}"):
                    self.assertLessEqual(
                        set(names.split(",")),
                        set(self.labels(f"{source} | {chart}")))

    def test_boxes_have_quartiles_whiskers_and_outliers(self):
        [boxes] = self.values("boxPlot(t, .mass, by: .species).series")
        self.assertEqual(len(boxes), 3)
        for box in boxes:
            masses = sorted(self.column("mass", box["name"]))
            q1, median, q3 = statistics.quantiles(masses, method="inclusive")
            reach = 1.5 * (q3 - q1)
            near = [m for m in masses if q1 - reach <= m <= q3 + reach]
            self.assertEqual(box["y"], [near[0], q1, median, q3, near[-1]]
                             + [m for m in masses if m not in near])

    def test_a_box_in_a_terminal(self):
        [text] = self.values("display(boxPlot([0, 2, 3, 4, 10], width: 11))")
        self.assertEqual(text.splitlines()[0], " │├─▒█▒     •")

    def test_each_colour_has_its_own_fitted_line(self):
        labels = self.labels(
            "t | scatter(.flipper, .mass, color: .species) | fitLine")
        slopes = re.findall(r"(\w+): y = (\S+) x", " ".join(labels))
        self.assertEqual(len(slopes), 3)
        for name, slope in slopes:
            fit = statistics.linear_regression(
                self.column("flipper", name), self.column("mass", name))
            self.assertAlmostEqual(float(slope), fit.slope, 3)

    def test_grouped_bars_keep_the_order_of_the_rows(self):
        [series] = self.values(
            r'bar(csv("a,k,n\nq,y,1\np,x,2\np,y,3"), .a, .n, color: .k)'
            ".series | map(s => (s.name, s.labels, s.y.map(y => y > 0)))")
        self.assertEqual(series, [["x", ["q", "p"], [False, True]],
                                  ["y", ["q", "p"], [True, True]]])

    def test_a_map_is_drawn_from_left_to_right_with_its_errors(self):
        self.assertEqual(*self.values(
            "svg(line([2: 5, 3: 1, 1: 4]) | errorBars([2, 3, 1])).text",
            "svg(line([1: 4, 2: 5, 3: 1]) | errorBars([1, 2, 3])).text"))

    def test_pairs_draw_a_path_and_unsorted_rows_warn(self):
        self.assertNotEqual(*self.values(
            "display(line([(2, 5), (3, 1), (1, 4)]))",
            "display(line([(1, 4), (2, 5), (3, 1)]))"))
        for rows, warns in ("t", True), ("t | sortBy(.flipper)", False):
            done = self.code(f"{LOAD}{rows} | line(.flipper, .mass)")
            self.assertEqual("sortBy" in self.assert_ok(done).complaint, warns)

    def test_names_stay_text(self):
        rows = '[{k: "<b>&", n: 1}, {k: "a", n: 2}]'
        for chart in ("boxPlot(.n, by: .k)",
                      "scatter(.n, .n, color: .k) | fitLine"):
            self.assertIn("<b>&", self.labels(f"{rows} | {chart}"))

    def test_odd_data_is_drawn(self):
        charts = ["t | take(0) | boxPlot(.mass, by: .sex)",
                  "t | take(0) | scatter(.mass, .mass, color: .sex) | fitLine",
                  "boxPlot([1])", "boxPlot([-1, 0, 5]) | logY",
                  "boxPlot([Float.inf, Float.nan, 1e308, -1e308])",
                  '{...bar([9, 1, Float.nan, 3, 2]), kind: "box"}',
                  '{...bar([9, 7, 5, 3, 2]), kind: "box fit ordered"}',
                  "scatter([(1e308, 1.0), (-1e308, 2.0)]) | fitLine",
                  "scatter([(0, 9), (1, 1), (9, 0)]) | fitLine | logX | logY"]
        for _, image in self.values(*(f"(display({chart}), svg({chart}).text)"
                                      for chart in charts)):
            ElementTree.fromstring(image)
            self.assertNotRegex(image, r'="[^"]*(nan|inf)')

    def test_many_points_make_a_small_image(self):
        picture = self.picture(
            "0..100_000 | scatter(i => i, i => i % 977, color: i => i % 3)")
        self.assertIn(len(picture.findall(".//{*}circle")), range(500, 4001))

    def test_errors_say_what_to_change(self):
        self.assert_errors({
            "t | scatter(.flipper, .mass, color: .mass)": "at most 18 groups",
            "t | bar(.island, .mass, color: .sex)": "summarizeBy",
            "bar([1]) | fitLine": "lines or points",
            'bar([1]) | host.save("a.jpg")': "chart in .svg, .png or .html"})


if __name__ == "__main__":
    unittest.main()
