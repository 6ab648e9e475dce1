#!/usr/bin/python3
"""Transactions, watchers and alterations, with several shells at once."""
import concurrent.futures
import json
import unittest

from verify import shell, verify
import seeds  # It is found once verify has been imported.

ACCOUNTS = """
fs.addSpace({key: {id: Int}, value: {sum: Int}})
"""
# An empty account is deleted, so its version begins again at 1.
TRANSFERS = ACCOUNTS + """
fn transfer(source: Int, target: Int, wish: Int):
  have = fs.get({id: source})?.sum ?? 0
  if have <= wish: fs.delete({id: source})
  else: fs.put({id: source, sum: have - wish})
  if have > 0: fs.invoke({id: target, sum: Int.incr(min(have, wish))})
n = Int.parse(sys.args()[0])
while True:
  n = (n * 1103515245 + 12345) % 2147483648
  fs.atomic(() => transfer(n // 7 % 6, n // 101 % 6, 1 + n // 997 % 90))
  print(fs.atomic(() => sum([fs.get({id})?.sum ?? 0 for id in 0..6])))
"""
WATCHER = ACCOUNTS + """
table: Map[Int, Int] = [:]
changes = fs.watch("id")
print("ready")
for c in changes:
  id = (c.after ?? c.before)?.id ?? 0
  if id < 0: break
  assert get(table, id) == c.before?.sum
  if c.after == None: table.remove(id)
  else: table[id] = c.after.sum
print(sort([[id, sum] for id, sum in table]))
"""
OLD_SCRIPT = """
fs.addSpace({key: "word", value: {freq: Int, lang: String}})
n = fs.get({word: "pi"})?.freq ?? 0
while True:
  n += 1
  assert fs.invoke({word: "pi", freq: Int.incr}).freq == n
  assert (fs.search({freq: n}) | map(.word)) == ["pi"]
  if n == 1: print("running")
  if fs.exists("/stop"): break
print(n)
"""


class Together(shell.ShellTest):
    def test_transfers_under_kill_keep_their_sum_and_a_watcher_follows(self):
        watcher = self.start("-c", WATCHER)
        self.assertEqual(watcher.stdout.readline(), b"ready\n")
        self.assert_ok(self.code("for id in 0..6: fs.put({id, sum: 100})"))
        script = self.write("transfers.m31", TRANSFERS)

        def transfer_and_be_killed(number):
            chance = seeds.generator("transfers", number)
            for _ in range(3):
                process = self.start(script, str(chance.randrange(2**30)))
                for _ in range(chance.randint(1, 12)):
                    if (line := process.stdout.readline()) != b"600\n":
                        process.kill()
                        self.fail(f"{line} {process.stderr.read()}")
                process.kill()
                process.wait()

        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            list(pool.map(transfer_and_be_killed, range(8)))
        # The last commit of a killed shell may only appear with a later write.
        stored = json.loads(self.assert_ok(self.code(
            '_ = fs.put({id: -1})\n'
            'print(fs.search({id: 0..6}) | map(r => [r.id, r.sum]))')).text)
        self.assertEqual(sum(amount for _, amount in stored), 600)
        table, complaint = watcher.communicate(timeout=60 * shell.PATIENCE)
        self.assertEqual(json.loads(table or "0"), stored, complaint)
        verify(self)

    def test_an_old_script_runs_during_and_after_each_alteration(self):
        script = self.write("old.m31", OLD_SCRIPT)
        running = self.start(script)
        self.assertEqual(running.stdout.readline(), b"running\n")
        for alteration in ('add: {seen: Bool}', 'rename: {freq: "times"}',
                           'drop: ["seen"]', 'rename: {times: "n"}',
                           'opts: {versioning: True, keep: 7d}'):
            self.assert_ok(self.code(
                f'fs.alterSpace("word", {{{alteration}}})\n'
                'changes = fs.watch("word")\n'
                '_ = (changes.recv(), changes.recv())'))
        self.assert_ok(self.code('fs.write("/stop", "")'))
        last, complaint = running.communicate()
        self.assertEqual(running.returncode, 0, complaint)
        self.assertEqual(int(self.assert_ok(self.run_shell(script)).out),
                         int(last) + 1)
        self.assert_ok(self.code('fs.alterSpace("word", {drop: ["lang"]})'))
        self.assert_fails(
            self.code(OLD_SCRIPT.splitlines()[1]
                      + '\n_ = fs.put({word: "e", lang: "en"})'),
            "has no attribute lang any more")
        verify(self)


if __name__ == "__main__":
    unittest.main()
