"""Figure 2 on agents, once or again and again beside fibrils that compute."""
import pathlib
import subprocess
import threading

import agents
import books as texts
import figure2
import figure2_test
import mirror
import shell

# Until its input ends. Prints how often it has crawled.
REPEATED = agents.COUNT + """
fn awaitEnd() -> Int: stdin | lines | len
fn compute() -> Bool:
  exact = True
  while True:
    exact = count(5s) and exact
    select:
      _n = PARENT.recv() => return exact
      after 0s => None
_, ended = spawn awaitEnd()
beside = [spawn compute() for _ in 0..3]
crawls = 0
while True:
  assert(sys.collect([spawn main(seed)]) == sys.SUCCESS)
  crawls += 1
  select:
    _n = ended.recv() => break
    after 0s => None
for c in beside: c[0].send(0)
assert(sys.gather(beside) == [True, True, True])
crawls
"""


class CrawlTest(agents.AgentTest):
    def crawl(self, *options, meanwhile=None, seed=1):
        """Checks every count in the store. Gives the counts of turns."""
        books = figure2_test.small_books(seed)
        server = mirror.Mirror(books)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        run = figure2.Run(shell.SHELL, server.port)
        self.addCleanup(run.close)
        code = pathlib.Path(run.program).read_text()
        if meanwhile:
            code = code[:code.index("s,r = ")] + REPEATED
        self.environment["XDG_DATA_HOME"] = run.environment["XDG_DATA_HOME"]
        process = self.start(*options, "--trace=nodes", "-c", code,
                             stdin=subprocess.PIPE, text=True)
        if meanwhile:
            meanwhile()
        out, err = process.communicate("", timeout=120 * shell.PATIENCE)
        process.stdin = None
        self.assertEqual(process.returncode, 0, err)
        crawls = int(out) if meanwhile else 1
        expected = {word: count * crawls
                    for word, count in texts.words_of_all(books).items()}
        self.assertEqual(figure2.differences(expected, run.table()[0]), [])
        return agents.turn_counts(err)
