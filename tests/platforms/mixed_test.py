#!/usr/bin/python3
"""An x86-64 shell prints the same with an arm64 agent as alone. The agent is
launched by `ssh:`, and has to be the one that is installed on its machine."""
import pathlib
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "constellation"))
import agents  # noqa: E402
import arm64_machine  # noqa: E402
import crawl  # noqa: E402
import flow_agents  # noqa: E402
import programs_test  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402
from share import share_of  # noqa: E402

ARM = ("--connect", "ssh:arm")
FLOATS = """
fn results(x: Float, y: Float) -> List[Float]:
  [x * y + x, x / y - y * y, x % y, abs(x) ** y, sqrt(x), cbrt(x), hypot(x, y),
   exp(x), log(x), log2(x), log10(x), sin(x), cos(x), tan(x), asin(x), acos(x),
   atan(x), atan2(x, y), sinh(x), cosh(x), tanh(x), min(x, y), max(x, y)]
fn report() -> String:
  inf = Float.inf
  xs = [toFloat(i * 7919 % 10007 - 4000) / 997.0 for i in 0..2000]
  edges = [1e-320, -0.0, 1e308, inf, -inf, inf - inf, Float.nan, 9.3e18]
  rows = [show(results(x, 0.3 + x * x)) for x in xs]
  rows += [show(results(x, y)) for x in edges for y in edges if y != 0.0]
  rows.append(show([sum(xs), mean(xs), variance(xs), median(xs)]))
  rows.append(show((correlation(xs, map(xs, sin)), sort(edges), freq(edges))))
  rows += [fixed(x, 3) + scientific(x, 3) for x in edges]
  rows.append(toCsv([{x: x} for x in edges]))
  rows.join("\\n")
"""


class Mixed(crawl.CrawlTest):
    @classmethod
    def setUpClass(cls):
        folder = cls.enterClassContext(tempfile.TemporaryDirectory())
        cls.machine = arm64_machine.Machine(pathlib.Path(folder))
        cls.addClassCleanup(cls.machine.stop)
        shell.eventually(cls.machine.is_ready, cls.machine)

    def setUp(self):
        super().setUp()
        self.environment["M31_SSH"] = self.machine.ssh

    def printed(self, *arguments, **options):
        done = self.run_shell(*arguments, **options)
        self.assertEqual(done.status, 0, f"{done.complaint}{self.machine}")
        return done

    def on_the_machine(self, code):
        """Returns what the arm64 shell prints there."""
        return subprocess.check_output(
            [*self.machine.ssh.split(), '.local/bin/m31sh -c "$(cat)" 2>&1'],
            input=code, text=True, timeout=60 * shell.PATIENCE)

    def test_info_says_that_functions_are_interpreted(self):
        self.assertIn("all is interpreted: machine code is generated only for"
                      " x86-64", self.on_the_machine(":info"))

    def test_the_jail_and_the_helpers_work_under_their_filters(self):
        self.assertEqual(self.on_the_machine("""
rows = toXlsx([{n: 1}, {n: 2}]) | xlsx | list
print(rows | sql("select sum(n) as s from rows") | map(.s))
print(sh("uname -m") | trim, sh.run("touch here").status)
print(sh.run("unshare -U true").status)"""), "[3]\naarch64 1\n1\n")

    def test_figure_2(self):
        ran, *_ = self.crawl(*ARM, "--place", "agents")
        self.assertGreater(ran, 0)

    def test_floats(self):
        alone = self.printed("-c", FLOATS + "print(report())").text
        self.assertGreater(alone.count("\n"), 2000)
        mixed = self.printed(*ARM, "-c",
                             FLOATS + 'print(sys.on("arm", report))').text
        for expected, line in zip(alone.splitlines(), mixed.splitlines(),
                                  strict=True):
            self.assertEqual(line, expected)

    def test_flows_over_words_and_tables(self):
        generator = seeds.generator("rows")
        names = ["Ada", "zoë", '"b, c"', "ÆON", "x y\tZ", "n" * 70]
        self.write("rows.csv", "name,x\n" + "".join(
            f"{generator.choice(names)},{generator.uniform(-9, 9)}\n"
            for _ in range(100_000)))
        for flow in ("words | lower | freq", "split | countBy(len)",
                     'lines | map(l => len(l.split(","))) | sum',
                     "csv | countBy(.name)", "csv | map(.x) | sum"):
            with self.subTest(flow):
                code = f'files("rows.csv") | {flow}'
                mixed = self.printed(*ARM, "--place", "away", "--trace=nodes",
                                     "-c", code, M31_SPLIT_BYTES="20000")
                self.assertEqual(mixed.text, self.printed("-c", code).text)
                self.assertIn("arm", flow_agents.traffic(mixed.complaint)[1])

    def test_the_programs_of_the_language_tests(self):
        directives = programs_test.directives
        programs = [(name, text) for path in programs_test.programs()
                    for name, text in programs_test.parts(path)
                    if directives(text, "expect") and not directives(
                        text, "(?:error|fails|stdin|heavy)")
                    and "sys.sleep" not in text]
        turns = 0
        for name, text in share_of(programs, 8, "programs"):
            with self.subTest(name), tempfile.TemporaryDirectory() as home:
                done = self.printed(*ARM, "--place", "away", "--trace=nodes",
                                    "-c", text, XDG_DATA_HOME=home)
                self.assertEqual(done.text, "".join(
                    line + "\n" for line in directives(text, "expect")))
                turns += agents.turn_counts(done.complaint)[0]
        self.assertGreater(turns, 0)


if __name__ == "__main__":
    unittest.main()
