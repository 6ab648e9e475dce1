"""A test case for the stores and sessions that release 15f4807 has written.

In every store, make.m31 saved folders of parts and results of `parallel`, and
tasks.m31 recorded three tasks. session.m31 started the services and the server
of each session, and buy.m31 then ran twice. Never replace the archive. Its
keys and its token protect nothing.

  solo        a home with a local store and the durable session `shop`
  a, b, c     the homes of three killed members, with the session `shop`;
              b has the session only in its log, and c may not log in
  backup.mdb  a full backup of their store
  project     the files of the tasks, which ran in /mnt
  build       the output of `m31d -V`"""
import contextlib
import http.client
import unittest

import golden_homes
import golden_tasks
import agents
import shell

GOLDEN = golden_homes.RELEASES / "15f4807"
# buy.m31 prints this if the service has started again with its first state.
SALE_WITH_FIRST_STATE = "97 9\n"


def call_server(token):
    """Returns the status and the body, or None if no server answers."""
    connection = http.client.HTTPConnection("127.31.6.9", 31316,
                                            timeout=30 * shell.PATIENCE)
    with contextlib.closing(connection), contextlib.suppress(ConnectionError):
        connection.request("GET", f"/twice?n=4&token={token}")
        response = connection.getresponse()
        return response.status, response.read().strip()
    return None


@unittest.skipUnless(shell.HAS_DUCKDB, "needs duckdb")
class ServicesTest(golden_tasks.TasksTest):
    golden = GOLDEN
    address = "127.31.6.{}:31316"
    task_outputs = ("first",)

    def assert_session_is_back(self, home, store, agent):
        """The services have their states. Only the build that wrote the
        archive also resumes the server."""
        def cell(code):
            return self.assert_ok(self.run_shell(
                "--connect", agent, "--attach", "shop", "-c", code,
                **self.of(home)))

        first = cell("print(prices, twice(2), sales.name)")
        self.assertEqual(first.text + self.script(home, store, "services.m31"),
                         (GOLDEN / "expected-session.txt").read_text())
        self.assert_service_has_its_state(home, store)
        if self.m31d("-V").stdout != (self.root / "build").read_text():
            self.assertIn("sales", first.complaint)
            lines = (GOLDEN / "session.m31").read_text().splitlines()
            cell(next(line for line in lines if "net.serve(" in line))
        agents.eventually(
            lambda: call_server("the-token-of-this-archive") == (200, b"8"),
            "the server answers")
        self.assertEqual(call_server("another")[0], 401)
