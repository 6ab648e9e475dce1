#!/usr/bin/python3
"""Each correction of xeus that jupyter/README.md lists."""
import json
import os
import subprocess
import unittest

import zmq
from jupyter_client.session import Session

from kernel_client import KERNEL, TIMEOUT_S, KernelCase, shell, text_in
from sequences_test import FrontCase

WAITS = 'ask("?")'


def hold(front):
    """Starts a cell that runs until the front end answers it."""
    held = front.execute(WAITS, allow_stdin=True)
    front.until(lambda: front.about(held, "stdin"))
    return held


def statuses_of_queued(front, *contents):
    hold(front)
    sent = [front.send("execute", content) for content in contents]
    front.ask("kernel_info")  # The cells have been queued when this returns.
    front.answer("")
    statuses = [front.reply(each)["status"] for each in sent]
    front.settle()
    return statuses


class Requests(FrontCase):
    def test_an_interrupt_reaches_the_cell(self):
        front = self.front()
        held = hold(front)
        self.assertEqual(front.ask("interrupt"), {"status": "ok"})
        self.assertEqual(front.reply(held)["ename"], "Interrupted")
        front.settle()

    def test_the_reply_to_a_shutdown_is_complete(self):
        front = self.front(self.fresh())
        self.assertEqual(front.ask("shutdown", {"restart": True}),
                         {"status": "ok", "restart": True})

    def test_unknown_requests_get_a_reply(self):
        front = self.front()
        self.assertIn("newer_request", front.ask("newer")["evalue"])
        self.assertIs(front.ask("debug")["success"], False)
        front.settle()

    def test_fields_that_are_null_or_of_the_wrong_type(self):
        front = self.front()
        for kind, names in {
                "execute": "code silent store_history allow_stdin "
                           "stop_on_error",
                "complete": "code cursor_pos",
                "inspect": "code cursor_pos detail_level",
                "is_complete": "code",
                "comm_info": "target_name",
                "history": "hist_access_type output session start stop "
                           "pattern unique"}.items():
            for name in names.split():
                with self.subTest(kind=kind, name=name):
                    self.assertIn(front.ask(kind, {name: None})["status"],
                                  ("ok", "complete"))
                    reply = front.ask(kind, {name: []})
                    self.assertEqual(reply["ename"], "BadData")
                    self.assertIn(f"`{name}`", reply["evalue"])

    def test_the_cursor_defaults_to_the_end_and_stays_in_the_code(self):
        front = self.front()
        for cursor in ({}, {"cursor_pos": 2**32}, {"cursor_pos": 1e300}):
            reply = front.ask("complete", {"code": "1; uppe", **cursor})
            self.assertEqual(reply["cursor_start"], 3)

    def test_a_reply_returns_to_the_socket_of_its_request(self):
        front = self.front()
        for channel in ("shell", "control"):
            front.execute("1", channel)
            front.send("complete", {"code": "pri"}, channel)
        front.settle()

    def test_input_needs_consent_and_marks_passwords(self):
        front = self.front()
        self.assertEqual(front.ask("execute", {"code": WAITS})["ename"],
                         "Ended")
        cell = front.execute('askSecret("?")', allow_stdin=True)
        front.until(lambda: front.about(cell, "stdin"))
        self.assertEqual(front.about(cell, "stdin")[0]["content"],
                         {"prompt": "?", "password": True})
        front.answer("")
        front.settle()


class Cells(FrontCase):
    def test_only_stored_cells_are_counted(self):
        front = self.front(self.fresh())
        for code, is_stored, count in (("1", True, 1), ("1", False, 1),
                                       (" ", True, 1), ("1", True, 2)):
            cell = front.execute(code, store_history=is_stored)
            front.reply(cell)
            self.assertEqual({each["content"]["execution_count"]
                              for each in front.about(cell)
                              if each["msg_type"] != "status"}, {count})

    def test_an_error_aborts_the_queue_by_default(self):
        for failing in ("[1][9]", 5):
            self.assertEqual(statuses_of_queued(
                self.front(), {"code": failing}, {"code": "1"}),
                ["error", "aborted"])

    def test_a_silent_request_aborts_nothing(self):
        for failing in ("[1][9]", "import json as _json", 5):
            self.assertEqual(statuses_of_queued(
                self.front(), {"code": failing, "silent": True},
                {"code": "1"}), ["error", "ok"])

    def test_a_cell_that_follows_the_reply_to_an_error_runs(self):
        front = self.front()
        failing = front.execute("[1][9]")
        front.until(lambda: front.about(failing, "shell"))
        self.assertEqual(front.reply(front.execute("1"))["status"], "ok")

    def test_the_id_of_a_cell_reaches_the_session(self):
        front = self.front()
        for code in ("fn fee(n: Int): 1", "fn fee(n: Float): 2"):
            front.execute(code, metadata={"cellId": "edited"})
        call = front.execute("fee(0)")
        front.reply(call)
        self.assertEqual(text_in(front.outputs(call)), "2\n")

    def test_the_history_has_each_cell_once_from_its_start(self):
        front = self.front(self.fresh())
        for line in range(1, 13):
            front.execute(str(line))
        hold(front)
        expected = [[2, line, str(line)] for line in range(1, 13)]
        for access in ("range", "tail", "search", "unknown"):
            for count in (None, -1, "all"):
                reply = front.ask("history", {"hist_access_type": access,
                                              "n": count, "raw": None})
                self.assertEqual(reply["history"][-13:],
                                 [*expected, [2, 13, WAITS]])


class Process(KernelCase):
    def start(self, key):
        """Starts a kernel whose connection file names no signature scheme."""
        path = os.path.join(self.home.path, self.id()[-16:])
        with open(path, "w", encoding="ascii") as file:
            json.dump({"transport": "ipc", "ip": path, "key": key,
                       "shell_port": 1, "iopub_port": 2, "stdin_port": 3,
                       "control_port": 4, "hb_port": 5}, file)
        process = subprocess.Popen(
            [KERNEL, "-f", path], env=self.home.environment,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.addCleanup(shell.end, process)
        self.socket = zmq.Context.instance().socket(zmq.DEALER)
        self.addCleanup(self.socket.close, 0)
        self.socket.rcvtimeo = TIMEOUT_S * 1000
        self.socket.connect(f"ipc://{path}-1")
        self.session = Session(key=key.encode())
        return process

    def ask(self, kind, **content):
        """Returns the header and the content of the reply, as they came."""
        self.session.send(self.socket, kind + "_request", content)
        frames = self.socket.recv_multipart()
        return json.loads(frames[2]), json.loads(frames[5])

    def test_a_key_counts_without_a_signature_scheme(self):
        self.start("secret")
        Session(key=b"").send(self.socket, "execute_request",
                              {"code": "unsigned = 1"})
        self.assertEqual(self.ask("execute", code="unsigned")[1].get("ename"),
                         "Refused")

    def test_it_runs_without_a_key_and_prints_no_banner(self):
        process = self.start("")
        self.assertEqual(self.ask("execute", code="1")[1]["status"], "ok")
        self.ask("shutdown")
        self.assertEqual(process.communicate(timeout=TIMEOUT_S)[0], b"")
        self.assertEqual(process.returncode, 0)

    def test_all_headers_have_one_session_and_whole_dates(self):
        self.start("")
        sessions = set()

        def has_leading_zero(kind):
            header, _ = self.ask(kind)
            sessions.add(header["session"])
            self.assertRegex(header["date"], r"T\d\d:\d\d:\d\d\.\d{6}Z$")
            return ".0" in header["date"]

        for kind in ("execute", "kernel_info", "comm_info"):
            shell.eventually(lambda: has_leading_zero(kind), kind)
        self.assertEqual(len(sessions), 1)


if __name__ == "__main__":
    unittest.main()
