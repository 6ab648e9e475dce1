#!/usr/bin/python3
"""Each spelling of a flow, and each task of tables.md over streams, runs
with much less memory than its rows would take."""
import filecmp
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "tables"))
import seeds  # noqa: E402
import shell  # noqa: E402
import spellings  # noqa: E402
import tasks  # noqa: E402

LARGE_ENDS = ["sortBy(.b) | take(limit // 2)", "countBy(.b) | top(limit + 1)",
              "sumBy(.b, .a) | top(3)", "meanBy(.b, .a) | count",
              "summarizeBy(.b, SUMMARY) | topBy(.m, 3)",
              "sortBy(.a) | map(.b) | last(3)", "map(.b) | distinct | count",
              "groupBy(.b) | mapValues(SUMMARY) | count",
              "map(.b) | sort | countRuns | count", "sample(9) | count",
              "sample(9, seed: 1) | sumBy(.a)"]


@unittest.skipUnless(shell.RELEASE, "sanitizers need more memory")
class LittleMemory(shell.ShellTest):
    def limited(self, *arguments, **options):
        return self.run_shell("--memory=50MB", *arguments, **options)

    def check_spellings(self, rng, flow):
        forms = spellings.spellings(rng, flow)
        expected = self.code("\n".join(
            [*spellings.PRELUDE, f"print({forms['inline'].pipeline})"]))
        for name, form in forms.items():
            code = "\n".join([*spellings.PRELUDE, *form.statements,
                              form.wrapper % f"print({form.pipeline})", ""])
            done = self.limited(*(["-i"] if form.has_cells else ["-c", code]),
                                stdin=code.encode())
            with self.subTest(name, flow=flow):
                self.assertNotIn("LimitExceeded", done.complaint)
                self.assertEqual(done.text.replace("m31> ", "").strip(),
                                 expected.text.strip())
        return expected

    def test_sorts_and_groups_of_many_keys(self):
        self.write("t.csv", "a,b\n" + "".join(
            f"{n * 31 % 1009},{n * 7919 % 399989:x>45}\n"
            for n in range(400_000)))
        self.assert_fails(self.limited(
            "-c", 'x = files("t.csv") | csv | countBy(.b)'), "LimitExceeded")
        for end in shell.one_in(8, LARGE_ENDS):
            self.assert_ok(self.check_spellings(
                seeds.generator(end), spellings.Flow(
                    ['files("t.csv")', "csv"], spellings.ROW_STAGES[:1], end)))

    def test_generated_flows(self):
        for name, text in spellings.files(seeds.generator("files")).items():
            header, rows = text.split("\n", 1)
            self.write(name, header + "\n" + rows * 15)
        for number in shell.one_in(20, range(20)):
            rng = seeds.generator("spellings", number)
            self.check_spellings(rng, spellings.flow(rng))

    def test_the_fifteen_tasks(self):
        tasks.write_data(self.folder, 600_000)
        for name, code, _, _ in shell.one_in(8, tasks.tasks()):
            streams, lists = (
                re.sub(r"\b[ocwab]\b", rf'files("\g<0>.csv") | {reader}', code)
                for reader in ("csv", "csv | list"))
            with self.subTest(name):
                self.assert_ok(
                    self.limited("-c", streams + ' | host.save("1.csv")'))
                self.assert_ok(self.code(lists + ' | host.save("2.csv")'))
                self.assertTrue(filecmp.cmp(
                    self.path("1.csv"), self.path("2.csv"), shallow=False))

    def test_a_flow_is_split_or_explain_names_the_memory(self):
        self.write("t.csv", "k,v\n" + "abcdef,1234\n" * 400_000)
        code = 'explain(files("t.csv") | csv | sumBy(.k, .v), run: True)'
        for limit, expected in [("150MB", r"(?s)on 2 cores.* \d+ splits"),
                                ("40MB", r"(?s)little memory.*no splits")]:
            self.assertRegex(self.run_shell(
                "--processors=2", "--memory", limit, "-c", code,
                M31_SPLIT_BYTES="100000").text, expected)


if __name__ == "__main__":
    unittest.main()
