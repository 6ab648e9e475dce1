#!/usr/bin/python3
"""The kernel through jupyter_client: what front ends ask, in the order in which they ask it, and what goes wrong on the way."""
import json
import os
import re
import signal
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from kernel_client import KERNEL, SLOW, TIMEOUT_S, Home, Kernel, KernelCase, shell, text_in  # noqa: E402
import jail  # noqa: E402


class Basics(KernelCase):
    def test_it_says_what_it_is(self):
        info = self.kernel.reply_to(self.kernel.client.kernel_info())["content"]
        self.assertEqual((info["status"], info["implementation"], info["language_info"]["name"]), ("ok", "m31", "m31"))
        self.assertRegex(info["protocol_version"], r"^5\.")
        self.assertEqual(info["language_info"]["file_extension"], ".m31")
        self.assertEqual(info["language_info"]["mimetype"], "text/x-m31")
        self.assertIn("help()", info["banner"])

    def test_what_is_printed_and_the_value(self):
        reply, outputs = self.kernel.run('print("hello, world"); 6 * 7')
        self.assertEqual(reply["status"], "ok")
        self.assertEqual([each["msg_type"] for each in outputs], ["stream", "execute_result"])
        self.assertEqual(outputs[0]["content"], {"name": "stdout", "text": "hello, world\n"})
        self.assertEqual(outputs[1]["content"]["data"]["text/plain"], "42")
        self.assertEqual(outputs[1]["content"]["execution_count"], reply["execution_count"])

    def test_the_input_is_published_before_what_comes_of_it(self):
        message_id = self.kernel.client.execute("1", allow_stdin=False)
        messages = self.kernel.outputs_of(message_id)
        self.assertEqual([each["msg_type"] for each in messages], ["execute_input", "execute_result"])
        self.assertEqual(messages[0]["content"]["code"], "1")
        self.kernel.reply_to(message_id)

    def test_names_live_on_from_cell_to_cell(self):
        self.kernel.run("fn twice(x): 2 * x\ntotal = twice(4)")
        self.assertEqual(self.kernel.text_of("total = twice(total); total"), "16\n")

    def test_a_value_that_is_none_shows_nothing(self):
        self.assertEqual(self.kernel.run("None")[1], [])

    def test_rows_are_a_table_of_html_beside_text(self):
        _, outputs = self.kernel.run('[{name: "<b>", n: 1}, {name: "c", n: 20}]')
        data = outputs[0]["content"]["data"]
        self.assertIn("<table", data["text/html"])
        self.assertIn("&lt;b&gt;", data["text/html"])
        self.assertIn("name", data["text/plain"])

    def test_an_error_has_a_name_a_message_and_its_place_in_bold(self):
        reply, outputs = self.kernel.run("fn f(xs): xs[5]\nf([1])")
        self.assertEqual((reply["status"], reply["ename"]), ("error", "IndexError"))
        error = outputs[-1]["content"]
        self.assertEqual((error["ename"], error["evalue"]), (reply["ename"], reply["evalue"]))
        trace = "\n".join(error["traceback"])
        self.assertIn("\x1b[1merror:", trace)
        self.assertIn("^", trace)
        self.assertIn("in f", trace)

    def test_a_cell_that_does_not_check_does_nothing(self):
        reply, outputs = self.kernel.run('print("ran")\nnoSuchName')
        self.assertEqual((reply["status"], reply["ename"]), ("error", "Refused"))
        self.assertEqual([each["msg_type"] for each in outputs], ["error"])
        self.assertIn("noSuchName", "\n".join(outputs[0]["content"]["traceback"]))

    def test_warnings_go_to_stderr(self):
        _, outputs = self.kernel.run("fn odd(х): 1\nx = 1")   # the parameter is a Cyrillic letter that looks like x
        self.assertTrue(all(each["content"]["name"] == "stderr" for each in outputs if each["msg_type"] == "stream"))

    def test_numbers_of_cells(self):
        first = self.kernel.run("1")[0]["execution_count"]
        self.assertEqual(self.kernel.run("1", store_history=False)[0]["execution_count"], first)
        self.assertEqual(self.kernel.run("1", silent=True)[0]["execution_count"], first)
        self.assertEqual(self.kernel.run("  \n")[0]["execution_count"], first)
        self.assertEqual(self.kernel.run("noName")[0]["execution_count"], first + 1)
        self.assertEqual(self.kernel.run("1")[0]["execution_count"], first + 2)

    def test_a_silent_cell_shows_nothing_and_does_all(self):
        _, outputs = self.kernel.run('quiet = 5; print("nothing of this"); view(1); quiet', silent=True)
        self.assertEqual(outputs, [])
        self.assertEqual(self.kernel.text_of("quiet"), "5\n")

    def test_user_expressions(self):
        reply, _ = self.kernel.run("a = 3", user_expressions={"right": "a + 1", "wrong": "a + noName", "fails": "[a][9]"})
        said = reply["user_expressions"]
        self.assertEqual((said["right"]["status"], said["right"]["data"]["text/plain"]), ("ok", "4"))
        self.assertEqual((said["wrong"]["status"], said["wrong"]["ename"]), ("error", "Refused"))
        self.assertEqual((said["fails"]["status"], said["fails"]["ename"]), ("error", "IndexError"))

    def test_help_goes_to_the_pager(self):
        for code in ("help(map)", "map?"):
            reply, outputs = self.kernel.run(code)
            self.assertEqual(outputs, [])
            self.assertEqual([each["source"] for each in reply["payload"]], ["page"])
            self.assertIn("map(xs, f)", reply["payload"][0]["data"]["text/plain"])

    def test_text_that_is_not_ascii(self):
        self.assertEqual(self.kernel.text_of('print("żółw 🐢 \\u{1F980}")'), "żółw 🐢 🦀\n")

    def test_bytes_that_are_no_text(self):
        _, outputs = self.kernel.run('x = b"\\xff\\xfeA"; print(x); x')
        self.assertEqual(outputs[-1]["msg_type"], "execute_result")
        self.assertIn("data", outputs[-1]["content"])

    def test_time_bench_and_sh_are_functions(self):
        jail.require()
        self.assertRegex(self.kernel.text_of("time(() => 1 + 1)"), r"(?s)^.*\d.*\n2\n$")
        self.assertRegex(self.kernel.text_of("bench(() => 1 + 1)"), r"median")
        self.assertEqual(self.kernel.text_of('sh("echo here")'), 'here\n')


class Views(KernelCase):
    def test_views_come_between_what_is_printed(self):
        _, outputs = self.kernel.run('print("a"); view(1); print("b"); view([1, 2]); print("c"); 9')
        self.assertEqual(text_in(outputs), "a\n1\nb\n[1, 2]\nc\n9\n")
        self.assertEqual([each["msg_type"] for each in outputs],
                         ["stream", "display_data", "stream", "display_data", "stream", "execute_result"])

    def test_what_is_shown_at_a_place_is_replaced(self):
        _, outputs = self.kernel.run('view(0, at: "n"); for i in 1..=1000: view(i, at: "n")')
        kinds = [each["msg_type"] for each in outputs]
        self.assertEqual(kinds[0], "display_data")
        self.assertEqual(set(kinds[1:]), {"update_display_data"})
        ids = {each["content"]["transient"]["display_id"] for each in outputs}
        self.assertEqual(len(ids), 1)
        self.assertEqual(outputs[-1]["content"]["data"]["text/plain"], "1000")
        self.assertLess(len(outputs), 500, "what is replaced at once is not sent")

    def test_a_place_is_of_its_cell(self):
        first = self.kernel.run('view(1, at: "p")')[1]
        second = self.kernel.run('view(2, at: "p")')[1]
        self.assertEqual([each[0]["msg_type"] for each in (first, second)], ["display_data"] * 2)
        self.assertNotEqual(*(each[0]["content"]["transient"]["display_id"] for each in (first, second)))

    def test_clear(self):
        _, outputs = self.kernel.run('print("old"); clear(wait: True); print("new")')
        self.assertEqual([each["msg_type"] for each in outputs], ["stream", "clear_output", "stream"])
        self.assertTrue(outputs[1]["content"]["wait"])

    def test_a_plot_is_a_picture_beside_text(self):
        _, outputs = self.kernel.run('bar(["a": 2, "b": 4])')
        data = outputs[0]["content"]["data"]
        self.assertTrue(data["image/svg+xml"].lstrip().startswith("<svg"))
        self.assertIn("█", data["text/plain"])

    def test_rich_values(self):
        for code, mime, part in (('markdown("# Title")', "text/markdown", "# Title"), ('html("<i>x</i>")', "text/html", "<i>x</i>"),
                                 ('latex("$x^2$")', "text/latex", "$x^2$"), ('svg("<svg/>")', "image/svg+xml", "<svg/>")):
            with self.subTest(code=code):
                data = self.kernel.run(code)[1][0]["content"]["data"]
                self.assertIn(part, data[mime])
                self.assertIn("text/plain", data)

    def test_progress_of_what_is_read_is_replaced_in_place_and_goes(self):
        path = os.path.join(self.home.path, "large.txt")
        with open(path, "w", encoding="ascii") as file:
            file.write("some words of a line\n" * (2_000_000 if SLOW == 1 else 20_000))
        _, outputs = self.kernel.run(f'files("{path}") | map(l => len(l.replace("o", "oo").split(" "))) | sum', timeout_s=60 * shell.PATIENCE)
        shown = [each for each in outputs if "<progress" in str(each["content"].get("data", {}).get("text/html", ""))]
        self.assertEqual(outputs[-1]["msg_type"], "execute_result")
        if shown:                              # it took half a second, or more
            self.assertEqual(shown[0]["msg_type"], "display_data")
            self.assertEqual(outputs[-2]["content"]["data"]["text/plain"], "")
            updates = [each for each in outputs if each["msg_type"] == "update_display_data"]
            self.assertEqual(updates[-1]["content"]["data"]["text/plain"], "")

    def test_a_live_view_goes_on_between_cells_until_it_is_stopped(self):
        kernel = self.fresh()
        message_id = kernel.client.execute("n = 0; live(() => fibrils(), 50ms)", allow_stdin=False)
        kernel.reply_to(message_id)
        updates, end = [], time.monotonic() + TIMEOUT_S
        while len(updates) < 4 and time.monotonic() < end:
            message = kernel.client.get_iopub_msg(timeout=TIMEOUT_S)
            if message["msg_type"] == "update_display_data":
                updates.append(message)
        self.assertEqual({each["parent_header"]["msg_id"] for each in updates}, {message_id})
        self.assertIn("<table", updates[-1]["content"]["data"]["text/html"])
        kernel.run(":stop")
        self.wait_until_silent(kernel)
        self.assertEqual(kernel.text_of("n"), "0\n")

    def wait_until_silent(self, kernel):
        end = time.monotonic() + TIMEOUT_S
        while time.monotonic() < end:
            try:
                kernel.client.get_iopub_msg(timeout=0.5 * shell.PATIENCE)
            except Exception:  # pylint: disable=broad-except
                return
        self.fail("it goes on")


class Asking(KernelCase):
    def answer(self, kernel, value, expected_prompt=None, password=False):
        message = kernel.client.get_stdin_msg(timeout=TIMEOUT_S)
        self.assertEqual(message["msg_type"], "input_request")
        self.assertEqual(message["content"]["password"], password)
        if expected_prompt is not None:
            self.assertEqual(message["content"]["prompt"], expected_prompt)
        kernel.client.input(value)

    def test_questions_and_passwords(self):
        message_id = self.kernel.client.execute('n = ask("name: "); p = askSecret("word: "); n + "/" + p', allow_stdin=True)
        self.answer(self.kernel, "żuk", "name: ")
        self.answer(self.kernel, "geheim", "word: ", password=True)
        self.assertEqual(text_in(self.kernel.outputs_of(message_id)), 'n: \n'.join([]) or '"żuk/geheim"\n')

    def test_two_fibrils_ask_one_after_the_other(self):
        message_id = self.kernel.client.execute('cs = [spawn ask(q) for q in ["a", "b"]]; sort(sys.gather(cs))', allow_stdin=True)
        for _ in range(2):
            self.answer(self.kernel, "x")
        self.assertEqual(text_in(self.kernel.outputs_of(message_id)), '["x", "x"]\n')

    def test_a_front_end_that_answers_nothing_is_not_asked(self):
        reply, _ = self.kernel.run('ask("?")', allow_stdin=False)
        self.assertEqual((reply["status"], reply["ename"]), ("error", "Ended"))

    def test_an_interrupt_ends_the_question_and_a_late_answer_is_for_nobody(self):
        message_id = self.kernel.client.execute('ask("never")', allow_stdin=True)
        self.kernel.client.get_stdin_msg(timeout=TIMEOUT_S)
        self.kernel.manager.interrupt_kernel()
        self.assertEqual(self.kernel.reply_to(message_id)["content"]["ename"], "Interrupted")
        self.kernel.client.input("late")
        message_id = self.kernel.client.execute('ask("second")', allow_stdin=True)
        self.answer(self.kernel, "right", "second")
        self.assertEqual(text_in(self.kernel.outputs_of(message_id)), '"right"\n')


class Writing(KernelCase):
    def complete(self, code, cursor=None):
        return self.kernel.reply_to(self.kernel.client.complete(code, cursor))["content"]

    def inspect(self, code, cursor=None, level=0):
        return self.kernel.reply_to(self.kernel.client.inspect(code, cursor, level))["content"]

    def test_completion(self):
        self.kernel.run('someLongName = [1]; fn someFunction(a: Int) -> Int: a')
        found = self.complete("1 + someL")
        self.assertEqual((found["matches"], found["cursor_start"], found["cursor_end"]), (["someLongName"], 4, 9))
        self.assertIn("someFunction", self.complete("some")["matches"])
        types = {each["text"]: each for each in self.complete("some")["metadata"]["_jupyter_types_experimental"]}
        self.assertEqual(types["someLongName"]["signature"], "List[Int]")
        self.assertIn("-> Int", types["someFunction"]["signature"])
        self.assertIn("date", self.complete("time.da")["matches"])

    def test_completion_counts_code_points(self):
        found = self.complete('s = "🐢🐢"; uppe')
        self.assertEqual((found["cursor_start"], found["cursor_end"]), (10, 14))
        self.assertIn("upper", found["matches"])
        middle = self.complete('uppe("🐢")', 4)
        self.assertEqual((middle["cursor_start"], middle["cursor_end"]), (0, 4))

    def test_inspection(self):
        self.kernel.run("## Doubles a number.\nfn doubled(n: Int) -> Int: n * 2")
        brief, whole = self.inspect("doubled(3)", 4), self.inspect("doubled(3)", 4, 1)
        self.assertTrue(brief["found"] and whole["found"])
        self.assertIn("doubled(n: Int) -> Int", brief["data"]["text/plain"])
        self.assertIn("Doubles a number", brief["data"]["text/plain"])
        self.assertIn("n * 2", whole["data"]["text/plain"])
        self.assertFalse(self.inspect("noSuchThing", 5)["found"])

    def test_is_complete(self):
        ask = lambda code: self.kernel.reply_to(self.kernel.client.is_complete(code))["content"]   # noqa: E731
        self.assertEqual(ask("1 + 1")["status"], "complete")
        self.assertEqual((ask("fn f(x):")["status"], ask("fn f(x):")["indent"]), ("incomplete", "  "))
        self.assertEqual(ask("xs = [1,")["status"], "incomplete")
        self.assertEqual(ask("1 + )")["status"], "invalid")

    def test_it_is_answered_while_a_cell_runs(self):
        self.kernel.run("beforehand = 1")
        message_id = self.kernel.begin("while True: None")
        self.assertEqual(self.complete("beforeh")["matches"], ["beforehand"])
        self.assertTrue(self.inspect("map", 2)["found"])
        self.assertEqual(self.kernel.reply_to(self.kernel.client.kernel_info())["content"]["status"], "ok")
        self.kernel.manager.interrupt_kernel()
        self.assertEqual(self.kernel.reply_to(message_id)["content"]["ename"], "Interrupted")

    def test_history(self):
        kernel = self.fresh()
        for code in ("h = 1", "h + 2 # needle", "h + 2 # needle", "noSuch"):
            kernel.run(code)
        kernel.run("hidden = 1", store_history=False)
        ask = lambda **what: [tuple(each) for each in kernel.reply_to(kernel.client.history(**what))["content"]["history"]]   # noqa: E731
        tail = ask(hist_access_type="tail", n=3)
        self.assertEqual([each[2] for each in tail], ["h + 2 # needle", "h + 2 # needle", "noSuch"])
        self.assertEqual([each[1:] for each in ask(hist_access_type="range", session=0, start=1, stop=3)], [(1, "h = 1"), (2, "h + 2 # needle")])
        self.assertEqual([each[2] for each in ask(hist_access_type="search", pattern="*needle*", n=5, unique=True)], ["h + 2 # needle"])
        self.assertNotIn("hidden = 1", [each[2] for each in ask(hist_access_type="tail", n=100)])
        again = Kernel(self.home)
        self.addCleanup(again.stop)
        found = again.reply_to(again.client.history(hist_access_type="search", pattern="*needle*", n=5))["content"]["history"]
        self.assertIn("h + 2 # needle", [each[2] for each in found])


class Trouble(KernelCase):
    def interrupted(self, kernel, message_id, limit_s=0.5):
        before_s = shell.process_s(kernel.pid)
        kernel.manager.interrupt_kernel()
        reply = kernel.reply_to(message_id)["content"]
        self.assertEqual((reply["status"], reply["ename"]), ("error", "Interrupted"))
        self.assertLess(shell.process_s(kernel.pid) - before_s, limit_s * SLOW * os.cpu_count())

    def test_interrupt_idle_and_busy(self):
        self.kernel.run("kept = 7")
        self.kernel.interrupt()
        self.assertEqual(self.kernel.text_of("kept"), "7\n")
        for code in ("while True: None", "sys.sleep(1h)", "s, r = chan(Int); sys.spawn(() => (sys.sleep(1h); s.send(1)), []); r.recv()", "xs = [0]; while True: xs.append(1)"):
            with self.subTest(code=code):
                message_id = self.kernel.begin(code)
                shell.let_time_pass(0.1)
                self.interrupted(self.kernel, message_id)
        self.assertEqual(self.kernel.text_of("kept"), "7\n")

    def test_interrupt_a_thousand_fibrils(self):
        code = 'fn work(): (while True: None)\nfor i in 1..=1000: sys.spawn(work, [])\nprint("begun")\nwhile True: None'
        self.kernel.run(":stop")    # An interrupt leaves the fibrils of earlier tests alone.
        message_id = self.kernel.client.execute(code, allow_stdin=False)
        while self.kernel.client.get_iopub_msg(timeout=TIMEOUT_S)["content"].get("text") != "begun\n":
            pass
        self.interrupted(self.kernel, message_id, 1.0)
        self.assertEqual(self.kernel.text_of("len(fibrils())"), "1\n")

    def test_an_interrupt_that_comes_at_once_is_not_lost(self):
        for _ in range(20 if SLOW == 1 and not shell.SHORT else 4):
            # On another socket than the cell, so that it may come before it, beside it or after it.
            message_id = self.kernel.client.execute("while True: None", allow_stdin=False)
            self.kernel.client.session.send(self.kernel.client.control_channel.socket, self.kernel.client.session.msg("interrupt_request"))
            try:
                reply = self.kernel.reply_to(message_id, 3 * shell.PATIENCE)["content"]
            except Exception:  # the interrupt was before the cell: pylint: disable=broad-except
                self.kernel.manager.interrupt_kernel()
                reply = self.kernel.reply_to(message_id)["content"]
            self.assertIn(reply["status"], ("error", "aborted"))

    def test_a_cell_that_fails_aborts_those_behind_it(self):
        sent = [self.kernel.client.execute(code, allow_stdin=False) for code in ("ran = 0", "[1][9]", "ran = 1", "ran = 2")]
        self.assertEqual([self.kernel.reply_to(each)["content"]["status"] for each in sent], ["ok", "error", "aborted", "aborted"])
        self.assertEqual(self.kernel.text_of("ran"), "0\n")
        sent = [self.kernel.client.execute(code, allow_stdin=False, stop_on_error=False) for code in ("[1][9]", "ran = 1")]
        self.assertEqual([self.kernel.reply_to(each)["content"]["status"] for each in sent], ["error", "ok"])

    def test_a_hundred_thousand_lines(self):
        lines = 100_000 if SLOW == 1 else 1_000
        _, outputs = self.kernel.run(f"for i in 0..{lines}: print(i)", timeout_s=TIMEOUT_S * 3)
        self.assertEqual(text_in(outputs), "".join(f"{i}\n" for i in range(lines)))

    def test_eight_fibrils_print_at_once(self):
        lines = 2_000 if SLOW == 1 else 100
        code = f"fn say(k):\n  for i in 0..{lines}: print(\"\\(k) \\(i)\")\n  k\ndone = sys.gather([spawn say(k) for k in 0..8])"
        _, outputs = self.kernel.run(code, timeout_s=TIMEOUT_S * 3)
        heard = text_in(outputs).splitlines()
        self.assertEqual(len(heard), 8 * lines)
        for k in range(8):
            self.assertEqual([line for line in heard if line.startswith(f"{k} ")], [f"{k} {i}" for i in range(lines)])

    def heard_below(self, message_id, wanted):
        """The text below a cell that has ended, as soon as `wanted` is in it."""
        end, text = time.monotonic() + TIMEOUT_S, ""
        while wanted not in text:
            message = self.kernel.client.get_iopub_msg(timeout=max(0.01, end - time.monotonic()))
            if message["msg_type"] == "stream" and message["parent_header"]["msg_id"] == message_id:
                text += message["content"]["text"]
        return text

    def test_an_error_that_nobody_receives_stands_below_the_cell_of_its_fibril(self):
        code = "fn bad():\n  sys.sleep(200ms)\n  print([1][4])\nspawn bad()\nNone"
        message_id = self.kernel.client.execute(code, allow_stdin=False)
        self.assertEqual(self.kernel.reply_to(message_id)["content"]["status"], "ok")
        text = self.heard_below(message_id, "never received")
        self.assertIn("error: IndexError", text)
        self.assertIn("[1][4]", text)
        self.assertEqual(self.kernel.text_of("1 + 1"), "2\n")

    def test_what_a_fibril_says_later_goes_under_its_cell(self):
        code = 'sys.spawn(() => (sys.sleep(300ms); print("early bird"); sys.sleep(600ms); print("late bird")), []); None'
        first = self.kernel.client.execute(code, allow_stdin=False)
        second = self.kernel.client.execute("sys.sleep(500ms)", allow_stdin=False)
        heard = []                               # one is heard while the second cell runs, the other one after it
        while len(heard) < 2:
            message = self.kernel.client.get_iopub_msg(timeout=TIMEOUT_S)
            if message["msg_type"] == "stream":
                heard.append((message["parent_header"]["msg_id"], message["content"]["text"]))
        self.assertEqual(heard, [(first, "early bird\n"), (first, "late bird\n")])
        for each in (first, second):
            self.kernel.reply_to(each)

    def test_a_hundred_megabytes_are_cut_and_that_is_said(self):
        count = 1_000_000 if SLOW == 1 else 2_000
        kernel = self.kernel if SLOW == 1 else self.fresh(M31_CELL_TEXT_BYTES="50000")
        _, outputs = kernel.run(f'line = repeat("x", 99); for i in 0..{count}: print(line)\nprint("the end")', timeout_s=60 * shell.PATIENCE)
        text = text_in(outputs)
        self.assertLess(len(text), 3_000_000)
        self.assertIn("further output is dropped", text)
        self.assertTrue(text.endswith("the end\n"))
        self.assertEqual(kernel.text_of("1 + 1"), "2\n")

    def test_many_views_are_cut_and_that_is_said(self):
        count, size = (2000, 19_000) if SLOW == 1 else (40, 1_000_000)
        _, outputs = self.kernel.run(f'for i in 0..{count}: view(html(raw(repeat("y", {size}))))', timeout_s=60 * shell.PATIENCE)
        self.assertLess(len([each for each in outputs if each["msg_type"] == "display_data"]), count)
        self.assertTrue("further output is dropped" in text_in(outputs))

    def test_a_driver_that_fails(self):
        self.kernel.run("kept = 1")
        reply, _ = self.kernel.run('jam.unzip(b"PK no zip at all")')
        self.assertEqual(reply["status"], "error")
        helpers = subprocess.run(["pgrep", "-P", str(self.kernel.pid), "m31-parse"], stdout=subprocess.PIPE, text=True, check=False).stdout.split()
        self.assertTrue(helpers, "the parser runs in a process of its own")
        for each in helpers:
            os.kill(int(each), signal.SIGKILL)
        reply, _ = self.kernel.run('jam.unzip(b"PK no zip at all")')
        self.assertEqual(reply["status"], "error")
        self.assertEqual(self.kernel.text_of("kept"), "1\n")

    def test_messages_that_are_none(self):
        client = self.kernel.client
        socket = client.shell_channel.socket
        message = client.session.msg("execute_request", {"code": "1"})
        parts = client.session.serialize(message)
        broken = list(parts)
        broken[1] = b"0" * len(broken[1])                          # the signature
        for frames in (broken, [b"<IDS|MSG>"], [b"x"] * 3, parts[:3]):
            socket.send_multipart(frames)
        invalid = list(parts)
        invalid[5] = b'{"code": "print(\\"\xff\xfe\\")"}'           # signed, but no UTF-8
        invalid[1] = client.session.sign(invalid[2:6])
        socket.send_multipart(invalid)
        for content in ({"code": 5, "stop_on_error": False}, {"code": ["a"], "silent": "no", "stop_on_error": False}, {}):
            client.session.send(socket, client.session.msg("execute_request", content))
            client.session.send(socket, client.session.msg("complete_request", content))
            client.session.send(socket, client.session.msg("history_request", {"hist_access_type": 3, "n": "x"}))
        client.session.send(socket, client.session.msg("no_such_request", {}))
        self.assertEqual(self.kernel.text_of("1 + 1"), "2\n")

    def test_comms(self):
        client = self.kernel.client
        self.kernel.run('comm.serve("double", {n: Int}, (x: {n: Int}) => {n: 2 * x.n})')

        def send(kind, **content):
            client.session.send(client.shell_channel.socket, client.session.msg(kind, content))

        def hear(kind):
            while True:
                message = client.get_iopub_msg(timeout=TIMEOUT_S)
                if message["msg_type"] == kind:
                    return message["content"]
        send("comm_open", comm_id="c1", target_name="double", data={})
        for n in (1, 20):
            send("comm_msg", comm_id="c1", data={"n": n})
            self.assertEqual(hear("comm_msg"), {"comm_id": "c1", "data": {"n": 2 * n}})
        self.assertEqual(self.kernel.reply_to(client.comm_info("double"))["content"]["comms"], {"c1": {"target_name": "double"}})
        # One that it cannot answer is told below the cell, and the next one is answered.
        send("comm_msg", comm_id="c1", data={"n": "x"})
        self.assertIn("BadData", hear("stream")["text"])
        send("comm_msg", comm_id="c1", data={"n": 4})
        self.assertEqual(hear("comm_msg"), {"comm_id": "c1", "data": {"n": 8}})
        send("comm_close", comm_id="c1", data={})
        send("comm_open", comm_id="c2", target_name="nobody there", data={})
        self.assertEqual(hear("comm_close")["comm_id"], "c2")
        _, outputs = self.kernel.run('c = comm.open("page", {start: 1}); comm.send(c, [1, 2]); comm.close(c)')
        self.assertEqual([each["msg_type"] for each in outputs], ["comm_open", "comm_msg", "comm_close"])
        self.assertEqual([each["content"]["data"] for each in outputs], [{"start": 1}, {"value": [1, 2]}, {}])
        self.assertEqual(self.kernel.reply_to(client.comm_info())["content"]["comms"], {})


class Ends(KernelCase):
    def assert_ends(self, pid):
        def has_ended():
            state = subprocess.run(["ps", "-o", "stat=", "-p", str(pid)], stdout=subprocess.PIPE, text=True, check=False).stdout.strip()
            return not state or state.startswith("Z")
        shell.eventually(has_ended, f"process {pid} ends")

    def test_shutdown_idle_and_busy(self):
        for code in ("1", "while True: None", 'fn f(): (while True: None)\nfor i in 0..100: sys.spawn(f, [])\nsys.sleep(1h)'):
            with self.subTest(code=code):
                kernel = self.fresh()
                kernel.begin(code)
                reply = kernel.reply_to(kernel.client.shutdown(), channel="control")["content"]
                self.assertEqual((reply["status"], reply["restart"]), ("ok", False))
                self.assert_ends(kernel.pid)

    def test_restart_begins_anew(self):
        kernel = self.fresh()
        kernel.run("old = 1")
        kernel.manager.restart_kernel(now=False)
        kernel.client.wait_for_ready(timeout=TIMEOUT_S)
        self.assertEqual(kernel.run("old")[0]["ename"], "Refused")

    def test_exit(self):
        kernel = self.fresh()
        reply, _ = kernel.run("shell.exit(0)")
        self.assertEqual([each["source"] for each in reply["payload"]], ["ask_exit"])
        self.assert_ends(kernel.pid)

    def test_sigint_does_not_end_it_and_sigterm_does(self):
        kernel = self.fresh()
        os.kill(kernel.pid, signal.SIGINT)
        self.assertEqual(kernel.text_of("1"), "1\n")
        message_id = kernel.begin("while True: None")
        os.kill(kernel.pid, signal.SIGINT)
        self.assertEqual(kernel.reply_to(message_id)["content"]["ename"], "Interrupted")
        os.kill(kernel.pid, signal.SIGTERM)
        self.assert_ends(kernel.pid)

    def test_a_kernel_that_was_stopped_for_a_while_goes_on(self):
        kernel = self.fresh()
        for _ in range(5):
            os.kill(kernel.pid, signal.SIGSTOP)
            shell.let_time_pass(0.05)
            os.kill(kernel.pid, signal.SIGCONT)
        self.assertEqual(kernel.text_of("1 + 1"), "2\n")

    def test_the_kernel_of_a_front_end_that_was_killed_ends(self):
        script = ("import sys, time; sys.path.insert(0, sys.argv[1])\nfrom kernel_client import Home, Kernel\n"
                  "kernel = Kernel(Home())\nkernel.client.execute('while True: None', allow_stdin=False)\nprint(kernel.pid, flush=True)\ntime.sleep(600)\n")
        front_end = subprocess.Popen([sys.executable, "-c", script, os.path.dirname(os.path.abspath(__file__))], stdout=subprocess.PIPE, text=True)
        pid = int(front_end.stdout.readline())
        front_end.kill()
        front_end.wait()
        front_end.stdout.close()
        self.assert_ends(pid)

    def test_two_notebooks_over_one_store(self):
        one, other = self.fresh(), self.fresh()
        one.run('fs.addSpace({key: "word", value: {n: Int}}); mine = 1')
        other.run("mine = 2")
        for kernel in (one, other):
            self.assertEqual(kernel.run('for i in 0..100: fs.invoke({word: "w", n: Int.incr})')[0]["status"], "ok")
        self.assertEqual((one.text_of("mine"), other.text_of("mine")), ("1\n", "2\n"))
        self.assertIn("200", one.text_of('fs.search({word: "w"})'))


class CommandLine(unittest.TestCase):
    def test_install_and_what_it_writes(self):
        home = Home()
        self.addCleanup(home.remove)
        prefix = os.path.join(home.path, "prefix")
        done = subprocess.run([KERNEL, "--install", "--prefix", prefix], stdout=subprocess.PIPE, text=True, check=True)
        folder = os.path.join(prefix, "share", "jupyter", "kernels", "m31")
        self.assertEqual(done.stdout, f"installed the kernel m31 in {folder}\n")
        with open(os.path.join(folder, "kernel.json"), encoding="utf-8") as file:
            spec = json.load(file)
        self.assertEqual((spec["language"], spec["interrupt_mode"], spec["argv"][1:]), ("m31", "message", ["-f", "{connection_file}"]))
        self.assertTrue(os.access(spec["argv"][0], os.X_OK))
        self.assertLessEqual({"kernel.js", "logo-32x32.png", "logo-64x64.png"}, set(os.listdir(folder)))

    def test_what_is_wrong_is_said(self):
        for arguments, status, said in (([], 2, "usage"), (["--no"], 2, "--no"), (["-f", "/no/such/file"], 1, "/no/such/file"),
                                        (["--install", "--prefix"], 2, "--prefix DIR"), (["--install", "--prefix", "/proc/none"], 1, "cannot")):
            done = subprocess.run([KERNEL, *arguments], stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, check=False)
            self.assertEqual(done.returncode, status, arguments)
            self.assertIn(said, done.stderr)
        self.assertTrue(re.match(r"m31-kernel \d", subprocess.run([KERNEL, "--version"], stdout=subprocess.PIPE, text=True, check=True).stdout))


if __name__ == "__main__":
    unittest.main()
