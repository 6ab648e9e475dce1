#!/usr/bin/python3
"""Users of other tools are led to the function that they need."""
import os
import re
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402

TABLE = 'df = csv("name,age,last name\\nann,30,x") | typed\n'


class Finding(shell.ShellTest):
    def test_a_column_of_a_table(self):
        for code, advice in [
                ('df["age"]', "map(.age)"), ("df.age", "map(.age)"),
                ('(df | spread)["age"]', "map(.age)"),
                ("df | spread | .age", "map(.age)"),
                ("[{age: 1}].age", "map(.age)"), ("df.title", "map(.title)"),
                ('df["last name"]', 'map(."last name")'),
                ('df[["age", "last name"]]',
                 'keepColumns([.age, ."last name"])')]:
            self.assert_refused(self.code(TABLE + code), f"`{advice}`")
            if "title" not in code:
                self.assert_ok(self.code(f"{TABLE}df | {advice}"))
        self.assert_refused(self.code(TABLE + 'df["0"]'), "write `0`")

    def test_names_from_pandas(self):
        for name, advice in [("rolling(2)", "window"), ("melt", "unpivot"),
                             ("dropna()", "compact"), ("corr", "correlation"),
                             ('sort_values("age")', "sortBy")]:
            self.assert_refused(self.code(f"{TABLE}df | {name}"), advice)
        self.assert_refused(self.code(f"{TABLE}df.rolling(2)"), "window")

    def first_line(self, topic):
        done = self.assert_ok(self.code(f'help("{topic}")'))
        return done.text.split("\n")[0]

    def test_the_help_is_searched_by_topic(self):
        for topic, name in [("sliding windows", "window"), ("Sorting", "sort"),
                            ("join two tables", "joinBy"),
                            ("standard deviation", "stdev"),
                            ("rename columns", "renameColumns")]:
            self.assertEqual(self.first_line(topic).split()[0], name)
        self.assertIn("`window(xs, n)`", self.first_line("moving average"))
        for topic in "zzyzx", "":
            self.assertIn("Nothing matches", self.first_line(topic))

    def test_each_task_of_the_first_page_leads_to_its_page(self):
        first = self.code("help()").text
        self.assertLess(len(first.splitlines()), 24)
        self.assertLess(max(map(len, first.splitlines())), 80)
        tasks = re.findall(r'(?m)^  (.+?)  +(.+?) +(help\(".*"\))$', first)
        self.assertGreater(len(tasks), 10)
        for task, example, further in tasks:
            self.assertIn("Its sections are", self.code(further).text)
            self.assertIn(further, self.code(f'help("{task}")').text)
            if not example.startswith((":", "m31sh")):
                self.assert_ok(self.run_shell("check", self.write(
                    "example.m31", f"fn price(n: Int): n\n{example}")))

    def test_the_manual_is_searched_and_shown_as_plain_text(self):
        for question, topic in [("cluster", "constellation"),
                                ("nohup", "durable"), ("slurm", "machines#")]:
            self.assertIn(f'In the manual:\n  help("{topic}',
                          self.code(f'help("{question}")').text)
        self.assertIn("constellation",
                      self.run_shell("-i", stdin=b"help cluster\n").text)
        pages = re.findall(r"(?m)^  (\S+)", self.code('help("manual")').text)
        text = self.code("\n".join(f'help("{page}")' for page in pages)).text
        sections = re.findall(r'(?m)^    (help\(".*#.*"\))$', text)
        text += self.assert_ok(self.code("\n".join(sections))).text
        self.assertEqual(text.count("lists the other sections"), len(sections))
        self.assertEqual(re.findall(r".*(?:\]\(\S*\.md|\|---).*", text), [])

    def test_a_topic_needs_no_quotes_at_the_prompt(self):
        done = self.run_shell("-i", stdin=b"help sliding window\n")
        self.assertIn("`help(window)` shows", done.text)


if __name__ == "__main__":
    unittest.main()
