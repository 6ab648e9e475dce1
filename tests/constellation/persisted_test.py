#!/usr/bin/python3
"""Tables that `sys.persist` keeps on agents (docs/guides/loaded-tables.md)."""
import collections
import json
import os
import re
import subprocess
import sys
import unittest

for folder in "support", "tables":
    sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", folder))
import agents  # noqa: E402
import durable  # noqa: E402
import exchanges  # noqa: E402
import kept_cases  # noqa: E402
import seeds  # noqa: E402
import shell  # noqa: E402
from flow_agents import FlowAgentTest  # noqa: E402
from prompts import Prompt  # noqa: E402
from shared_store import crash  # noqa: E402

ROWS = 40_000 if shell.RELEASE else 12_000
NAMES = ["ant", "bee", "cat"]
LOAD = 't = files("t.csv") | csv | sys.persist'
SUMS = "print(t | filter(r => r.km > 10) | sumBy(.city, .id) | toJson)"


class Persisted(FlowAgentTest):
    def setUp(self):
        super().setUp()
        self.environment.update(M31_SPLIT_BYTES=str(ROWS),
                                M31_PACKED_ROWS="100")
        self.agents = [self.local(name) for name in NAMES]
        self.text = exchanges.trips(ROWS)
        self.write("t.csv", self.text)
        self.sums = collections.Counter()
        for line in self.text.splitlines()[1:]:
            number, _, km, city = line.split(",")
            self.sums[city] += int(number) if float(km) > 10 else 0

    def prompt(self, *flags):
        return Prompt(self.start(*flags, "-i", stdin=subprocess.PIPE,
                                 stderr=subprocess.STDOUT))

    def loaded(self, load=LOAD, *flags):
        prompt = self.prompt("--connect", "local", *flags)
        self.assertEqual(prompt.run(load), "")
        self.assertTrue(self.keepers(prompt))
        return prompt

    def keepers(self, prompt):
        return re.findall(r"rows +(ant|bee|cat) +\d", prompt.run(":top"))

    def crash_a_keeper(self, prompt):
        """The first agent that is ready may get all of a small table."""
        crash(self.agents[NAMES.index(self.keepers(prompt)[0])])

    def depots(self):
        return sum(len(exchanges.depots_of(each.pid)) for each in self.agents)

    def assert_sums(self, prompt, code=SUMS):
        answer = prompt.run(code)
        self.assertTrue(answer.startswith("{"), answer)
        self.assertEqual(json.loads(answer), self.sums)

    def test_later_cells_read_no_file_and_run_on_the_agents(self):
        prompt = self.loaded()
        os.remove(self.path("t.csv"))
        self.assert_sums(prompt)
        plan = prompt.run("print(explain(t | sumBy(.city, .km), run: True))")
        self.assertIn("source   a persisted table", plan)
        self.assertRegex(plan, r"\d+ splits? on (ant|bee|cat)")
        # Only the parts that the shell has accepted count as typed.
        self.assertRegex(prompt.run(
            "print(explain(t | maxBy(.km), run: True))"), r"typed +\d{4}")
        prompt.run('t | host.save("o.csv")')
        with open(self.path("o.csv")) as saved:
            self.assertTrue(saved.read() == self.text)

    def test_reflect_counts_the_gaps_of_all_rows(self):
        self.write("t.csv", self.text + "7,x,,Rome\n")
        prompt = self.loaded()
        self.assertIn("persisted on agents, or read again", prompt.run("t?"))
        self.assertEqual(prompt.run("reflect(t).columns[2].missing"), "1\n")

    def test_answers_survive_the_loss_of_each_agent(self):
        prompt = self.loaded()
        prompt.run("u = t | map(r => {r.id, r.km, r.city})")
        for victim in self.agents:
            crash(victim)
            self.assert_sums(prompt, SUMS.replace("t |", "u |"))
            self.assertEqual(prompt.run("print(t[-1].id)"), f"{ROWS - 1}\n")
            self.assert_sums(prompt)

    def test_an_agent_is_killed_during_a_question_or_the_load(self):
        slow = "| filter(r => work(9000) == 0) | "
        for victim, load, question in [
                (self.agents[0], LOAD.replace("| sys", slow + "sys"), SUMS),
                (self.agents[1], LOAD + '; host.write("loaded", "")',
                 SUMS.replace("| ", slow, 1))]:
            run = self.start("--connect", "local", "-c",
                             f"{exchanges.WORK}{load}\n{question}", text=True)
            output, errors = exchanges.harm_when(run, lambda: (
                (question == SUMS or os.path.exists(self.path("loaded")))
                and exchanges.depots_of(victim.pid) and victim.computing()),
                lambda: crash(victim))
            self.assertEqual(errors, "")
            self.assertEqual(json.loads(output), self.sums)

    def test_rows_that_cannot_be_made_again_are_an_error(self):
        prompt = self.loaded()
        self.write("new.csv", exchanges.trips(ROWS + 1))
        os.replace(self.path("new.csv"), self.path("t.csv"))
        self.crash_a_keeper(prompt)
        for cell in (SUMS, "t", "t[-1]", "describe(t)", "[r.id for r in t]",
                     "sandbox({}).run(() => t)",
                     "sys.spawn(() => t)[1].recv()"):
            self.assertRegex(prompt.run(cell), "IoError: sys.persist: .* "
                             "t.csv cannot be read again")
        self.assertEqual(prompt.run(LOAD + "; print(len(t))"), f"{ROWS + 1}\n")

    def test_the_space_is_freed_with_the_last_variable(self):
        prompt = self.loaded()
        for cell in "t", "u = t | filter(r => r.km > 1)", "len(u)":
            prompt.run(cell)
        both = self.depots()
        prompt.run("u = None")
        agents.eventually(lambda: self.depots() < both)
        self.assert_sums(prompt)
        prompt.run(":forget t")
        agents.eventually(lambda: self.depots() == 0)
        self.assertEqual(self.keepers(prompt), [])

    def test_other_sources_and_items(self):
        self.code('t = files("t.csv") | csv | list; host.save(t, "t.jsonl"); '
                  'host.save(t, "t.parquet")')
        sources = ['files("t.csv") | csv({id: Int, km: Float?, city: String})',
                   'files("t.jsonl") | json | map(r => {r.id, r.km, r.city})']
        if shell.HAS_DUCKDB:
            sources.append('files("t.parquet") | parquet')
        for source in sources:
            self.assert_sums(self.loaded(f"t = {source} | sys.persist"))
        prompt = self.loaded('t = files("t.csv") | lines | sys.persist')
        self.assertEqual(prompt.run("print(t[-1])").strip(),
                         self.text.split()[-1])

    def test_it_is_a_list_where_nothing_can_stay_on_agents(self):
        odd = "| map(r => if r.id == 9000: {...r, more: [1]} else: r) | sys"
        for flags in [], ["--connect", "local"]:
            prompt = self.prompt(*flags)
            said = prompt.run(LOAD.replace("| sys", odd))
            self.assertEqual("stays in the shell" in said, bool(flags), said)
            self.assert_sums(prompt)
            self.assertEqual(prompt.run(
                "print(t | enumerate | all((i, r) => r.id == i))"), "True\n")

    def test_two_persisted_tables_are_joined(self):
        prompt = self.loaded()
        prompt.run('u = t | dropColumns(["user"])')
        for other in "u", exchanges.TRIPS:
            warning, sums = prompt.run(
                f"print(t | joinBy({other}, .id) | filter(r => r.km2 > 10)"
                " | sumBy(.city2, .id) | toJson)").splitlines()
            self.assertIn("`km` is called `km2`", warning)
            self.assertEqual(json.loads(sums), self.sums)
        prompt.run('t | filter(r => r.km < 0) | host.save("o.csv")')
        self.assertEqual(prompt.run('print(trim(host.read("o.csv")))'),
                         "id,user,km,city\n")

    def test_agents_without_logins_are_sent_the_text_once(self):
        far = self.without_login("ant")
        prompt = self.prompt("--connect", far.address)
        prompt.run(LOAD)
        os.remove(self.path("t.csv"))
        self.assertEqual(self.keepers(prompt), ["ant"])
        self.assert_sums(prompt)

    def test_ctrl_c_ends_a_question_and_keeps_the_table(self):
        prompt = self.loaded()
        prompt.run("fn spin(): while True: None")
        prompt.run('print("spinning"); t | count(r => r.id != 9000 or '
                   "(spin(); True))", interrupts=True)
        self.assert_sums(prompt)

    def test_fibrils_and_sandboxes_share_it(self):
        prompt = self.loaded(LOAD, "--place", "agents")
        prompt.run(f"fn ask(t): {SUMS[5:]}")
        self.crash_a_keeper(prompt)
        self.assert_sums(prompt, "print([sys.spawn(() => ask(t)) for _ in "
                         '0..4] | map(f => f[1].recv()) | uniq | join(""))')
        self.assert_sums(prompt, "print(sandbox({}).run(() => ask(t)))")

    def test_values_equal_those_of_a_list(self):
        rng = seeds.generator("tables")
        cells = shell.one_in(4, [
            *("t | " + steps for steps in kept_cases.ON_COLUMNS),
            *(each for each in kept_cases.OTHERS if "for b in t" not in each)])
        # The torment build collects garbage at each allocation, so its time
        # for the plain list grows with the square of the rows. It gets few
        # rows, which are wide because a small file stays in the shell.
        rounds, rows, line_end = (
            (1, 1_000, f",{'w' * 300}\n") if shell.TORMENT
            else (6 if shell.RELEASE else 1, 20_000, "\n"))
        for _ in range(int(os.environ.get("M31_TEST_ROUNDS", rounds))):
            kinds = [rng.choice(list(kept_cases.KINDS)),
                     rng.choice(["ints", "floats"])]
            self.write("t.csv", kept_cases.table(rng, rows, kinds).replace(
                "\n", line_end))
            self.write("u.csv", kept_cases.table(rng, 6, kinds))
            both = self.prompt(), self.loaded()
            both[0].run(LOAD.replace("sys.persist", "list"))
            for cell in [*kept_cases.FUNCTIONS.splitlines(),
                         'u = files("u.csv") | csv | list']:
                for prompt in both:
                    prompt.run(cell)
            for cell in cells:
                before, last = kept_cases.parts_of(cell)
                code = f'{before}; print("=", sha256(show({last})))'
                # It has the errors of a stream. A stream also counts an
                # empty cell and NA under the one that comes first.
                as_stream = re.search(r"countBy|freq|nope: 0", cell)
                oracle = code.replace("show(t |", f"show({exchanges.TRIPS} |")
                oracle = oracle.replace("nope: 0})", "nope: 0}) | list")
                expected, found = (
                    re.findall(r"(?m)^= .*|error: \w+", prompt.run(text))
                    for prompt, text
                    in zip(both, [oracle if as_stream else code, code]))
                with self.subTest(cell, kinds=kinds):
                    self.assertEqual((found, len(found)), (expected, 1))

    @unittest.skipUnless(shell.RELEASE, "a sanitizer needs more memory")
    def test_the_table_may_be_larger_than_the_shell(self):
        del self.environment["M31_SPLIT_BYTES"]
        with open(self.path("t.csv"), "w") as file:
            file.write("id,note\n")
            file.writelines(f"{i},{i:x>200}\n" for i in range(1_000_000))
        prompt = self.loaded(LOAD, "--memory", "150mb")
        self.assertEqual(self.keepers(prompt), NAMES)
        self.crash_a_keeper(prompt)
        self.assertEqual(prompt.run("print(t | sumBy(r => len(r.note)))"),
                         "200000000\n")
        self.assertLess(int(agents.status_of(prompt.process.pid, "VmHWM")),
                        100_000)


class InDurableSession(durable.DurableTest):
    def test_it_is_a_list_that_survives_the_session(self):
        self.start_agent()
        self.write("t.csv", exchanges.trips(ROWS))
        self.output(LOAD)
        os.remove(self.path("t.csv"))
        self.kill_session()
        self.assertEqual(self.output("t | sumBy(.id)"), str(sum(range(ROWS))))


if __name__ == "__main__":
    unittest.main()
