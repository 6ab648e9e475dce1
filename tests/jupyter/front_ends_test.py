#!/usr/bin/python3
"""What JupyterLab and other front ends rely on beside the messages' order."""
import datetime
import os
import pathlib
import re
import time
import unittest

from kernel_client import KernelCase, text_in, shell


class FrontEnds(KernelCase):
    def run_cell(self, cell_id, code):
        client = self.kernel.client
        request = client.session.msg("execute_request", {"code": code},
                                     metadata={"cellId": cell_id})
        client.shell_channel.send(request)
        return text_in(self.kernel.outputs_of(request["header"]["msg_id"]))

    def test_an_edited_cell_replaces_its_functions(self):
        self.run_cell("a", "fn cost(n: Int): n * 7")
        self.run_cell("b", "fn cost(s: String): len(s)")
        self.assertEqual(self.run_cell("a", "fn cost(n: Float): n * 1.5"), "")
        self.assertEqual(self.run_cell("c", 'print(cost(2), cost("ab"))'),
                         "3.0 2\n")
        self.assertIn("still defined", self.run_cell("d", "fn cost(n): 0"))

    def test_a_cell_replaces_its_own_server_only(self):
        port = self.run_cell(
            "a", "s = net.serve({n: 1}, public: True)").split(":")[2][:-2]
        serve = f"s = net.serve({{n: 2}}, public: True, port: {port})"
        self.assertIn("IoError", self.run_cell(
            "b", f"try: ({serve})\ncatch e: print(show(e))"))
        self.assertIn(port, self.run_cell("a", serve))
        self.assertEqual(self.run_cell(
            "c", 'print(json(text(http.req(s.url + "/n").body)))'), "2\n")

    def test_a_cell_without_a_port_replaces_its_server(self):
        self.run_cell("a", "s = net.serve({n: 1})")
        self.run_cell("b", "old = s")
        self.run_cell("a", "s = net.serve({n: 1})")
        self.assertIn("this server has stopped",
                      self.run_cell("c", 'old.token("x")'))

    def test_outputs_hold_no_token(self):
        for code in ("s = net.serve({n: 7})", 's.token("a")',
                     '[{token: s.token("b")}]',
                     'raise ValueError(s.token("c"))'):
            outputs = self.kernel.run(code)[1]
            path = re.search(r"\$\(cat (\S+)\)", text_in(outputs))[1]
            self.assertEqual(os.stat(path).st_mode & 0o777, 0o600)
            token = pathlib.Path(path).read_text().strip()
            self.assertNotIn(token[-32:-16], str(outputs))
            self.assertEqual(self.kernel.text_of(
                f'print(http.req(s.url + "/n?token={token}").status)'),
                "200\n")

    def test_outputs_hold_no_chosen_token(self):
        self.run_cell("a", 't = "made-up" + "made-up"\n'
                      's = net.serve({n: 7}, token: t)')
        for code in "t", "[{t}]", "raise ValueError(t)":
            outputs = str(self.kernel.run(code)[1])
            self.assertIn("(a token)", outputs)
            self.assertNotIn("made-upmade-up", outputs)

    def test_fibrils_says_how_long_one_sleeps(self):
        self.kernel.run("_ = spawn (() => sys.sleep(300s))()\n"
                        "while not any(fibrils(), f => \"sleeps\" in f.state):"
                        " sys.sleep(1ms)")
        self.assertRegex(self.kernel.text_of("fibrils() | map(.state)"),
                         r"sleeps for (2\d\d|300)\.\d s")

    def test_dates_just_behind_a_full_second(self):
        shell.let_time_pass(1.002 - time.time() % 1)
        before = datetime.datetime.now(datetime.timezone.utc)
        reply = self.kernel.reply_to(self.kernel.client.kernel_info())
        after = datetime.datetime.now(datetime.timezone.utc)
        self.assertTrue(before <= reply["header"]["date"] <= after)

    def test_mathjax_skips_all_cells_of_a_table(self):
        _, (table,) = self.kernel.run('[["$a$": "$5 to $10"]]')
        html = table["content"]["data"]["text/html"]
        for tag in ("thead", "tbody"):
            self.assertIn(f'<{tag} class="mathjax_ignore tex2jax_ignore">',
                          html)

    def test_a_few_prints_and_eprints_keep_their_order(self):
        self.assertEqual(
            self.kernel.text_of("for i in 0..10: (print(i); eprint(i))"),
            "".join(f"{i}\n{i}\n" for i in range(10)))

    @unittest.skipUnless(shell.RELEASE, "a slow cell has time for each line")
    def test_many_prints_and_eprints_are_combined(self):
        _, outputs = self.kernel.run("for i in 0..3000: (print(i); eprint(i))")
        self.assertLess(len(outputs), 300)
        for stream in ("stdout", "stderr"):
            self.assertEqual(text_in(each for each in outputs
                                     if each["content"]["name"] == stream),
                             "".join(f"{i}\n" for i in range(3000)))

    def test_an_empty_key_means_no_signatures(self):
        kernel = self.fresh(key=b"")
        self.assertEqual(kernel.text_of("1 + 1"), "2\n")


if __name__ == "__main__":
    unittest.main()
