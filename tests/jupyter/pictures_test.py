#!/usr/bin/python3
"""The SVG of every kind of plot is XML, refers to nothing outside, and has what the data say."""
import os
import subprocess
import sys
import unittest
import xml.etree.ElementTree as xml

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

M31SH = os.path.join(os.environ["M31_BUILD_DIR"], "m31sh")
SVG = "{http://www.w3.org/2000/svg}"
HOSTILE = r"""<script>alert(\"x\")</script> & ' \n ]]> \u{1}"""


def picture(code):
    done = subprocess.run([M31SH, "-c", f"svg({code}).text"], stdin=subprocess.DEVNULL, capture_output=True, timeout=120 * shell.PATIENCE)
    assert done.returncode == 0, done.stderr.decode()
    return xml.fromstring(done.stdout)


def texts(root):
    return [each.text for each in root.iter(SVG + "text")]


class Pictures(unittest.TestCase):
    def check(self, code, tag, count):
        root = picture(code)
        self.assertEqual(root.tag, SVG + "svg")
        self.assertEqual(sum(1 for each in root.iter(SVG + tag)), count, code)
        for each in root.iter():
            self.assertIn(each.tag.removeprefix(SVG), {"svg", "title", "text", "path", "rect", "circle"})
            self.assertFalse([name for name in each.attrib if name.startswith("on") or "href" in name], code)
        return root

    def test_each_kind(self):
        self.check('bar(["a": 1, "b": -2])', "rect", 2)
        self.check('bar(["x": ["a": 1, "b": 2], "y": ["a": 3]])', "rect", 2 + 3)
        self.check("line([1, 4, 9])", "circle", 3)
        self.check("plot([1, 4, 9, 16])", "circle", 4)
        self.check("scatter([(1, 2), (3, 4)])", "circle", 2)
        self.check("hist([1, 2, 2, 5], bins: 2)", "rect", 2)
        self.check('timeline([("a", 0, 1, "x"), ("b", 1, 2, "x")])', "rect", 2)
        self.check("timeline(() => 1)", "rect", 1)

    def test_nothing_and_what_is_no_number(self):
        self.assertIn("nothing to draw", texts(picture("hist([1.5] | filter(x => x > 2.0))")))
        self.check("scatter([(1.0, Float.nan), (2.0, 3.0)])", "circle", 1)
        self.check("line([Float.inf, 1.0, 2.0])", "circle", 2)
        self.check("bar([Float.nan, 1.0])", "rect", 1)

    def test_texts_are_texts(self):
        for code in (f'bar([("{HOSTILE}", 1)], title: "{HOSTILE}", x: "{HOSTILE}", y: "{HOSTILE}")',
                     f'line(["{HOSTILE}": [1, 2], "b": [2, 1]], title: "{HOSTILE}")', f'timeline([("{HOSTILE}", 0, 1, "{HOSTILE}")])'):
            root = picture(code)
            self.assertTrue(any("<script>" in (text or "") for text in texts(root)), code)

    def test_axes_are_named(self):
        def axes(code):
            found = [each for each in picture(code).iter(SVG + "text") if each.text.isalpha()]
            return tuple(" ".join(each.text for each in found if ("transform" in each.attrib) == is_upright) for is_upright in (False, True))
        rows = "[{day: 1, rain: 5}, {day: 2, rain: 7}]"
        for kind in ("bar", "line", "scatter"):
            self.assertEqual(axes(f"{rows} | {kind}(.day, .rain)"), ("day", "rain"))
        self.assertEqual(axes(f'{rows} | spread | line(r => r.day, .rain, y: "mm") | logY'), ("day", "mm"))
        self.assertEqual(axes(f"{rows} | line(.day, r => r.rain * 2)"), ("day", ""))
        self.assertEqual(axes('csv("day,rain\\n1,5") | scatter(.day, r => r["rain"])'), ("day", "rain"))
        self.assertEqual(axes('hist([1, 2], x: "age")'), ("age", "count"))
        self.assertEqual(axes("line([1, 2])"), ("", ""))

    def test_text_has_only_the_labels_that_were_given(self):
        code = "a, b = [{a: 1, b: 5}] | bar(.a, .b), bar([(1, 5)])\na == b and toJson(a) == toJson(b) and display(a) == display(b)"
        self.assertEqual(subprocess.check_output([M31SH, "-c", code], stdin=subprocess.DEVNULL), b"True\n")

    def test_many_points(self):
        root = picture("line([sin(toFloat(i)) for i in 0..1_000_000])")
        self.assertTrue(any(text.endswith(" of 1,000,000 points drawn") for text in texts(root)))
        root = picture("scatter([(toFloat(i % 997), toFloat(i % 1009)) for i in 0..200_000])")
        self.assertLess(sum(1 for each in root.iter(SVG + "circle")), 4_001)


if __name__ == "__main__":
    sys.exit(unittest.main())
