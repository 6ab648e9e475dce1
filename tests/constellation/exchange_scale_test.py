#!/usr/bin/python3
"""Four members join, group, sort and save millions of stored rows. Each test
needs all cores, so they run one after the other."""
import filecmp
import re
import unittest

import agents
import exchanges
import machines
import shared_store
import shell
from exchange_network_test import MembersTest
from exchanges import depots_of, stages

# Each file has three blocks, so some of its row groups lie on several members.
# The shell reads the first row group itself, which has to be a small share.
TRIPS = [f"""copy (select i as id, 'u' || hash(i) % 4000000 as user,
  (hash(i + 1) % 500)::int as km, md5(i::text) as note
  from range({n} * 1000000, {n + 1} * 1000000) t(i))
  to 'corpus/{n}.parquet' (row_group_size 20000)""" for n in range(6)]
USERS = [f"""copy (select 'u' || i as user, i % 80 as age, i % 50 as land
  from range({n} * 1000000, {n + 1} * 1000000) t(i))
  to 'corpus/{n}.csv'""" for n in range(4)]
STORED = 'fs.files("/corpus/*.parquet") | parquet'
# These are the same question in M31 and in SQL.
QUESTIONS = [
    (STORED + ' | joinBy(fs.files("/corpus/*.csv") | csv, .user)'
     " | summarizeBy(.user, g => {trips: len(g), km: g.sumBy(.km),"
     " years: g.sumBy(.age)})",
     "select user, count(*) as trips, sum(km) as km, sum(age) as years from"
     " 'corpus/*.parquet' left join 'corpus/*.csv' using (user)"
     " group by user order by min(id)"),
    (STORED + " | sortBy(.user)",
     "from 'corpus/*.parquet' order by user, id")]


@unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
class Scale(MembersTest):
    def assert_saved_like_duckdb(self, member, query):
        member.output("m31-duck", f"copy ({query}) to 'duck.csv'")
        member.output(
            "m31sh", "--store", "shared", "-c",
            'fs.files("/o.parquet") | parquet | host.save("m31.csv")')
        self.assertTrue(filecmp.cmp(member.home / "duck.csv",
                                    member.home / "m31.csv", shallow=False))

    def test_the_other_holders_repeat_the_work_of_a_dead_writer(self):
        self.survives_loss_of_writer(
            lambda victim: shared_store.crash(victim.agent))

    def test_a_writer_is_cut_off(self):
        def cut_off(victim):
            for other in {self.laptop, *self.members.values()} - {victim}:
                victim.cut(other)
        self.survives_loss_of_writer(cut_off)

    def survives_loss_of_writer(self, harm):
        a = self.start_members(**dict.fromkeys("abcd", ""))
        a.output("m31-duck", *TRIPS[:2], *USERS)
        a.store_files()
        # Only the members that hold a block of the first table write parts.
        writers = sorted(set(a.holders("/corpus/*.parquet")[0]) - {"a"})
        user_holders = sum(a.holders("/corpus/*.csv"), [])
        victim = self.members[max(writers, key=user_holders.count)]
        pid = victim.agent.process.pid
        items, query = QUESTIONS[0]
        run = self.laptop.start(
            *self.command(items + ' | fs.save("/o.parquet", parts: True)'))
        _, trace = exchanges.harm_when(
            run, lambda: any(agents.children_named(depot, "m31-jail")
                             for depot in depots_of(pid)),
            lambda: harm(victim))
        self.assertEqual(run.returncode, 0, trace)
        later = stages(trace)
        joining = later.pop("joining")
        self.assertEqual([0 < each.repeated < 0.8 for each in later.values()],
                         [True] * 3, trace)
        # The victim only loses users if it was the holder that read some.
        self.assertLess(joining.repeated, 0.8, trace)
        self.assertTrue(joining.repeated > 0 or joining.agents < 4, trace)
        self.assert_saved_like_duckdb(a, query)

    def test_the_shell_only_plans_and_commits(self):
        a = self.start_members(**dict.fromkeys("abcd", "--memory 160MB"))
        a.output("m31-duck", *TRIPS, *USERS)
        a.store_files()
        for items, query in QUESTIONS:
            before = self.laptop.network_bytes()
            status, report, trace = self.laptop.run(*self.command(
                f'explain({items} | fs.save("/o.parquet", parts: True),'
                " run: True)"))
            carried = self.laptop.network_bytes() - before
            self.assertEqual(status, 0, trace)
            size = sum(each.stat().st_size for each in a.home.glob("corpus/*")
                       if each.suffix in items)
            peak_mb = float(re.search(r"(?m)^memory +(\S+)", report)[1])
            print(f"The shell needed {peak_mb} MB, and its link carried"
                  f" {carried} of {size} bytes.\n{report}")
            self.assertLess(peak_mb, 150)
            self.assertLess(carried, size / 50, trace)
            self.assert_saved_like_duckdb(a, query)


if __name__ == "__main__":
    shell.PATIENCE *= 4  # One query takes about a minute on two cores.
    machines.isolate()
    unittest.main()
