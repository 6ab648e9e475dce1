#!/usr/bin/python3
"""Groups and joins use the scratch file where the manual says so, within
their memory and their rights, and leave nothing behind."""
import os
import signal
import subprocess
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

SPILLING = {"M31_TABLE_KEYS": "2", "M31_SORT_BYTES": "1000"}
ROWS = 'files("t.csv") | csv'
SUMMARY = ROWS + " | summarizeBy(.k, g => {n: len(g)})"
ENDLESS = ("fn spin(g):\n  while len(g) > 0: None\n  0\n"
           f"fn main(): {ROWS} | groupBy(.k) | values | map(spin) | count\n")


class Scratch(shell.ShellTest):
    def setUp(self):
        super().setUp()
        self.write("t.csv", "k,v\n" + "".join(
            f"{n % 150},{n}\n" for n in range(300)))
        os.mkdir(self.path("scratch"))
        self.environment.update(SPILLING, TMPDIR=self.path("scratch"))

    def without_scratch(self, code):
        return self.code(code, TMPDIR=self.path("missing"))

    def test_these_go_through_the_scratch_file(self):
        for function, code in (
                ("summarizeBy", SUMMARY), ("summarizeBy", "x = " + SUMMARY),
                ("groupBy", f"for k, g in {ROWS} | groupBy(.k): print(k)"),
                ("groupBy", ROWS + " | groupBy(.k) | mapValues(g => g[0])"),
                ("columnsBy", ROWS + " | columnsBy(.k, t => t, orderBy: .v)"),
                ("countBy", ROWS + " | countBy(.k) | top(1)"),
                ("freq", ROWS + ' | map(.k) | freq | host.save("o.csv")'),
                ("sumBy", ROWS + " | sumBy(.k, .v) | len"),
                ("sumBy", f"rows = {ROWS}; rows | sumBy(.k, .v) | top(1)"),
                ("meanBy", ROWS + " | meanBy(.k, .v) | values | max"),
                ("distinct", ROWS + " | map(.k) | distinct | count"),
                ("uniq", ROWS + " | uniqBy(.k)"),
                ("joinBy", f"{ROWS} | joinBy({ROWS}, .k) | count"),
                ("countBy", "fn f(rows, n): rows | countBy(.k) "
                            f"| filter((k, c) => c > n)\nf({ROWS}, 1)")):
            with self.subTest(code):
                self.assert_fails(self.without_scratch(code), "set TMPDIR",
                                  f"IoError: {function}:")

    def test_these_keep_one_table(self):
        for code in (f"x = {ROWS} | groupBy(.k)", f"x = {ROWS} | countBy(.k)",
                     ROWS + " | groupBy(.k) | map((k, g) => print(len(g)))",
                     ROWS + " | summarize(g => g.map(.v).median())"):
            with self.subTest(code):
                self.assert_ok(self.without_scratch(code))

    def test_values_that_cannot_leave_the_heap_stay_in_one_table(self):
        self.assert_prints(
            "fn item(i) -> (Int, List[fn() -> Int]):\n"
            "  (i % 7, if i < 20: [] else: [() => i])\n"
            "0..30 | spread | map(item) | groupBy(x => x[0]) "
            "| mapValues(g => [len(x[1]) for x in g]) | values | first",
            "0\n0\n0\n1\n1")

    def test_rows_of_several_shapes_are_shown_as_a_list_is(self):
        self.write("t.jsonl", '{"k":1}\n{"k":2,"a":5}\n{"b":6,"k":3}\n')
        for flags in [], ["--csv"], ["--json"]:
            flow, whole = (self.run_shell(
                *flags, "-c", f'files("t.jsonl") | json {middle} '
                "| groupBy(.k) | values | map(g => g[0])").out
                for middle in ("", "| list"))
            self.assertEqual(flow, whole, flags)

    def test_a_sandbox_only_spills_if_it_may_write_any_file(self):
        for flow in SUMMARY, f"{ROWS} | joinBy({ROWS}, .k) | count":
            def run_in(grants):
                return self.without_scratch(
                    f"sandbox({{{grants}}}).run(() => {flow})"
                    .replace("t.csv", self.path("t.csv")))
            self.assert_fails(run_in("host"), "set TMPDIR")
            self.assert_ok(run_in("host: host.readonly()"))
            self.assert_ok(run_in(f'host: host.only("{self.folder}/**")'))

    def test_reducers_are_held_to_the_limits_of_their_sandbox(self):
        run = "sandbox({host}, limits: {%s}).run(main)"
        self.assert_fails(self.code(ENDLESS + run % "time: 1s"),
                          "LimitExceeded")
        self.assert_fails(self.code(
            f"fn main(): {ROWS} | take(4) | groupBy(.k) | values "
            "| map(g => sort(list(0..len(g) * 5_000_000))[1])\n"
            + run % "memory: 8mb"), "LimitExceeded")

    def test_explain_says_where_groups_go(self):
        self.assertIn("groups   in partitions",
                      self.code(f"explain({SUMMARY})").text)
        self.assertIn("gets no scratch file", self.code(
            "sandbox({host: host.readonly()})"
            f".run(() => explain({SUMMARY}))").text)

    def test_a_full_disk_is_an_error_and_leaves_nothing(self):
        if subprocess.run(["unshare", "-rm", "true"], check=False).returncode:
            self.skipTest("this machine has no user namespaces")
        script = ('mount -t tmpfs -o size=32k none scratch; "$0" -c "$1"; '
                  "echo $?; ls -A scratch; stat -fc %f scratch; ls *.csv")
        for flow in SUMMARY, f"{ROWS} | joinBy({ROWS}, .k)":
            done = subprocess.run(
                ["unshare", "-rm", "sh", "-c", script, shell.SHELL,
                 flow + ' | host.save("o.csv")'], cwd=self.folder, text=True,
                env=self.environment, capture_output=True, check=False,
                timeout=60 * shell.PATIENCE)
            self.assertEqual(done.stdout.split(), ["1", "8", "t.csv"])
            self.assertRegex(done.stderr, "IoError: .*scratch.*TMPDIR")

    def test_the_phase_is_shown_and_a_signal_leaves_nothing(self):
        self.environment["TERM"] = "xterm"
        for number in signal.SIGINT, signal.SIGKILL:
            ours, terminal = os.openpty()
            self.addCleanup(os.close, ours)
            process = self.start("-c", ENDLESS + "main()", stderr=terminal)
            os.close(terminal)
            shown = b""
            while b"grouping" not in shown:
                shown += os.read(ours, 4096)
            process.send_signal(number)
            self.assertIn(process.wait(60 * shell.PATIENCE),
                          (-number, 128 + number))
            self.assertEqual(os.listdir(self.path("scratch")), [])


@unittest.skipUnless(shell.RELEASE, "its inputs are large")
class Large(shell.ShellTest):
    WIDE = '0..%d | spread | map(i => {i, s: padLeft(show(i), 400, "x")})'

    def test_more_than_the_memory_of_a_sandbox_can_be_handled(self):
        rows = self.WIDE % 100_000
        for flow, expected in shell.one_in(3, (
                ("summarizeBy(.s, g => {n: len(g)}) | sumBy(.n)", 100_000),
                ("groupBy(r => r.i % 900) | values | map(g => g[-1].i) | min",
                 99_100),
                ("uniqBy(.s) | sumBy(r => 1)", 100_000),
                (f"joinBy({rows}, .i) | count(r => r.s == r.s2)", 100_000),
                ("flatMap(r => 0..51) | median", 25.0))):
            code = "sandbox({%s}, limits: {memory: 32mb})" \
                   f".run(() => {rows} | {flow.replace('%', '%%')})"
            with self.subTest(flow):
                self.assert_prints(code % "host", str(expected))
                self.assert_fails(self.code(code % ""), "LimitExceeded")

    @shell.long_case
    def test_the_error_names_a_key_whose_rows_do_not_fit(self):
        self.assert_fails(self.run_shell(
            "--memory", "100MB", "-c", self.WIDE % 600_000 +
            ' | groupBy(r => if r.i % 9 == 0: show(r.i) else: "other")'
            " | values | map(g => g[0].i) | count"),
            'groupBy: the rows with the key "other" do not fit in memory')


if __name__ == "__main__":
    unittest.main()
