#!/usr/bin/python3
"""What front ends that are not packaged here send, in their order, and what upstream's suite for kernels asks.

Each request must get one reply, with the right parent and shape (messaging protocol 5.3), between one busy and one idle.
"""
import os
import sys
import time
import unittest

import zmq
from jupyter_client.session import Session

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from kernel_client import TIMEOUT_S, KernelCase, shell, text_in  # noqa: E402

NUMBER, TEXT, LIST, MAP, BOOL = int, str, list, dict, bool
SHAPES = {
    "execute_reply": {"execution_count": NUMBER, "payload": LIST, "user_expressions": MAP},
    "inspect_reply": {"found": BOOL, "data": MAP, "metadata": MAP},
    "complete_reply": {"matches": LIST, "cursor_start": NUMBER, "cursor_end": NUMBER, "metadata": MAP},
    "history_reply": {"history": LIST},
    "comm_info_reply": {"comms": MAP},
    "connect_reply": {f"{each}_port": NUMBER for each in ("shell", "iopub", "stdin", "hb", "control")},
    "kernel_info_reply": {"protocol_version": TEXT, "implementation": TEXT, "implementation_version": TEXT, "language_info": MAP, "banner": TEXT,
                          "debugger": BOOL, "help_links": LIST},
    "shutdown_reply": {"restart": BOOL},
    "interrupt_reply": {},
    "debug_reply": {"type": TEXT, "request_seq": NUMBER, "success": BOOL, "command": TEXT},
    "stream": {"name": TEXT, "text": TEXT},
    "display_data": {"data": MAP, "metadata": MAP, "transient": MAP},
    "update_display_data": {"data": MAP, "metadata": MAP, "transient": MAP},
    "execute_result": {"execution_count": NUMBER, "data": MAP, "metadata": MAP},
    "clear_output": {"wait": BOOL},
    "execute_input": {"code": TEXT, "execution_count": NUMBER},
    "error": {"ename": TEXT, "evalue": TEXT, "traceback": LIST},
    "status": {"execution_state": TEXT},
    "input_request": {"prompt": TEXT, "password": BOOL},
    "comm_open": {"comm_id": TEXT, "target_name": TEXT, "data": MAP},
    "comm_msg": {"comm_id": TEXT, "data": object},
    "comm_close": {"comm_id": TEXT, "data": MAP},
}
COMM_MESSAGES = ("comm_open", "comm_msg", "comm_close")
WITHOUT_STATUS = ("is_complete_reply", "debug_reply")
CHANNEL_OF = {"kernel_info": "shell", "shutdown": "control", "interrupt": "control", "debug": "control"}
EXECUTE = {"silent": False, "store_history": True, "user_expressions": {}, "allow_stdin": False, "stop_on_error": True}


def fault_of(message):
    """What is wrong with a message's shape, or None."""
    header, content = message["header"], message["content"]
    for key in ("msg_id", "username", "session", "date", "msg_type", "version"):
        if key not in header:
            return f"no {key} in the header"
    if not header["version"].startswith("5."):
        return f"version {header['version']}"
    for key in ("parent_header", "metadata", "content"):
        if not isinstance(message[key], dict):
            return f"{key} is no object"
    kind = header["msg_type"]
    shape = SHAPES.get(kind, {})
    if kind == "is_complete_reply":
        if content.get("status") not in ("complete", "incomplete", "invalid", "unknown"):
            return f"status {content.get('status')}"
        shape = {"indent": TEXT} if content["status"] == "incomplete" else {}
    elif kind.endswith("_reply") and kind not in WITHOUT_STATUS:
        if content.get("status") not in ("ok", "error", "aborted"):
            return f"status {content.get('status')}"
        if content["status"] == "error":
            shape = SHAPES["error"]
        if content["status"] == "aborted":
            shape = {}
    elif kind not in SHAPES:
        return "a message of no known type"
    for key, wanted in shape.items():
        if not isinstance(content.get(key), wanted) or (wanted is NUMBER and isinstance(content[key], bool)):
            return f"{key} of {content}"
    if kind == "status" and content["execution_state"] not in ("busy", "idle", "starting"):
        return f"state {content['execution_state']}"
    if kind == "stream" and content["name"] not in ("stdout", "stderr"):
        return f"stream {content['name']}"
    if "data" in shape and kind.startswith(("display", "update", "execute")) and not all("/" in each for each in content["data"]):
        return f"no MIME types: {list(content['data'])}"
    if "traceback" in shape and not all(isinstance(each, str) for each in content["traceback"]):
        return "a traceback of other things than text"
    if kind == "history_reply" and content["status"] == "ok" and not all(len(each) == 3 for each in content["history"]):
        return "a history of other things than triples"
    return None


class Front:
    """A front end: it sends requests of any shape on any channel, and keeps all that comes, channel by channel."""

    def __init__(self, case, kernel):
        self.case, self.kernel, self.client, self.session = case, kernel, kernel.client, kernel.client.session
        # The client's own sockets may be asyncio's: the same, as plain ones.
        self.sockets = {name: zmq.Socket.shadow(getattr(self.client, f"{name}_channel").socket.underlying) for name in ("shell", "control", "stdin", "iopub")}
        self.poller = zmq.Poller()
        for socket in self.sockets.values():
            self.poller.register(socket, zmq.POLLIN)
        self.asked, self.heard = {}, []             # id: (type, channel); (channel, message)
        self.drain(0.1)
        self.heard.clear()

    def send(self, kind, content=None, channel=None, metadata=None, **header):
        channel = channel or CHANNEL_OF.get(kind, "shell")
        message = self.session.msg(kind if kind in COMM_MESSAGES else f"{kind}_request", content or {}, metadata=metadata or {})
        message["header"].update(header)
        self.session.send(self.sockets[channel], message)
        self.asked[message["header"]["msg_id"]] = (kind, channel)
        return message["header"]["msg_id"]

    def execute(self, code, channel=None, metadata=None, **options):
        return self.send("execute", {"code": code, **EXECUTE, **options}, channel, metadata)

    def answer(self, value):
        self.session.send(self.sockets["stdin"], self.session.msg("input_reply", {"value": value, "status": "ok"}))

    def take(self, wait_s):
        ready = dict(self.poller.poll(wait_s * 1000))
        for name, socket in self.sockets.items():
            if socket in ready:
                _, message = self.session.recv(socket, zmq.NOBLOCK)
                self.heard.append((name, message))
        return ready

    def drain(self, wait_s):
        """Takes what is there, and what comes until nothing has come for so long."""
        while self.take(wait_s):
            pass

    def until(self, holds, timeout_s=min(TIMEOUT_S * 2, 60)):
        end = time.monotonic() + timeout_s
        while not holds():
            if time.monotonic() > end:
                self.case.fail(f"it does not come; heard: {[(n, m['msg_type'], str(m['content'])[:80]) for n, m in self.heard[-20:]]}")
            self.take(0.05)

    def about(self, message_id, channel=None, kind=None):
        return [m for n, m in self.heard if m["parent_header"].get("msg_id") == message_id and channel in (None, n) and kind in (None, m["msg_type"])]

    def states(self, message_id):
        return [each["content"]["execution_state"] for each in self.about(message_id, "iopub", "status")]

    def is_done(self, message_id):
        kind, channel = self.asked[message_id]
        return "idle" in self.states(message_id) and (kind in COMM_MESSAGES or bool(self.about(message_id, channel)))

    def reply(self, message_id):
        """The content of its reply, which is waited for."""
        self.until(lambda: self.is_done(message_id))
        return self.about(message_id, self.asked[message_id][1])[0]["content"]

    def ask(self, kind, content=None, channel=None, **header):
        return self.reply(self.send(kind, content, channel, **header))

    def outputs(self, message_id):
        return [each for each in self.about(message_id, "iopub") if each["msg_type"] not in ("status", "execute_input")]

    def settle(self):
        """All are answered, each once, with the right shape; forgets them."""
        for message_id in self.asked:
            self.until(lambda each=message_id: self.is_done(each))
        self.drain(0.1)
        for name, message in self.heard:
            if fault := fault_of(message):
                self.case.fail(f"{name} {message['msg_type']}: {fault}")
        for message_id, (kind, channel) in self.asked.items():
            replies = [(n, m["msg_type"]) for n, m in self.heard if n not in ("iopub", "stdin") and m["parent_header"].get("msg_id") == message_id]
            self.case.assertEqual(replies, [] if kind in COMM_MESSAGES else [(channel, f"{kind}_reply")])
            self.case.assertEqual(self.states(message_id), ["busy", "idle"], kind)
            published = self.about(message_id, "iopub")
            self.case.assertEqual((published[0]["msg_type"], published[0]["content"].get("execution_state")), ("status", "busy"))
            inputs = [each for each in published if each["msg_type"] == "execute_input"]
            if inputs:
                self.case.assertEqual((len(inputs), published[1]["msg_type"]), (1, "execute_input"))
        self.asked.clear()
        self.heard.clear()


class FrontCase(KernelCase):
    def front(self, kernel=None):
        return Front(self, kernel or self.kernel)


class JupyterLab(FrontCase):
    CELL = {"cellId": "0a1b2c3d", "deletedCells": [], "recordTiming": True, "trusted": True}

    def test_it_connects(self):
        front = self.front()
        for _ in range(2):
            front.send("kernel_info", channel="control", subshell_id=None)
            front.send("kernel_info", channel="shell", subshell_id=None)
            front.send("comm_info", {}, subshell_id=None)
            front.send("comm_info", {"target_name": "jupyter.widget"}, subshell_id=None)
            front.send("history", {"output": False, "raw": True, "hist_access_type": "tail", "n": 500}, subshell_id=None)
        infos = [each for each, (kind, _) in front.asked.items() if kind == "kernel_info"]
        for each in infos:
            info = front.reply(each)
            self.assertEqual(info["debugger"], False)
            self.assertNotIn("kernel subshells", info.get("supported_features", []))
        front.settle()

    def test_cells_with_all_that_it_sends_with_them(self):
        front = self.front()
        ran = [front.send("execute", {"code": code, **EXECUTE, "allow_stdin": True}, metadata=self.CELL, subshell_id=None)
               for code in ("lab = 40", "lab + 2", 'print("said"); [{n: 1}]', "")]
        self.assertEqual([front.reply(each)["status"] for each in ran], ["ok"] * 4)
        self.assertEqual(text_in(front.outputs(ran[1])), "42\n")
        self.assertEqual([each["msg_type"] for each in front.outputs(ran[2])], ["stream", "execute_result"])
        for each in ran:
            for message in front.about(each):
                self.assertIsNone(message["parent_header"]["subshell_id"], "the parent comes back as it was sent")
        front.settle()

    def test_it_is_helped_while_a_cell_runs_and_interrupted_over_control(self):
        front = self.front()
        front.reply(front.execute("longNameOfMine = [1, 2]"))
        busy = front.execute("while True: None", allow_stdin=True)
        front.until(lambda: front.about(busy, "iopub", "execute_input"))
        helped = [front.send("complete", {"code": "longNameO", "cursor_pos": 9}, subshell_id=None) for _ in range(5)]
        helped += [front.send("inspect", {"code": "longNameOfMine", "cursor_pos": 4, "detail_level": 0}, subshell_id=None) for _ in range(5)]
        for each in helped[:5]:
            self.assertEqual(front.reply(each)["matches"], ["longNameOfMine"])
        for each in helped[5:]:
            self.assertTrue(front.reply(each)["found"])
        self.assertEqual(front.about(busy, "shell"), [])
        behind = front.execute("longNameOfMine = [3]")
        self.assertEqual(front.ask("interrupt"), {"status": "ok"})
        self.assertEqual(front.reply(busy)["ename"], "Interrupted")
        self.assertEqual(front.reply(behind)["status"], "aborted")
        shown = front.execute("longNameOfMine")
        front.reply(shown)
        self.assertEqual(text_in(front.outputs(shown)), "[1, 2]\n")
        front.settle()

    def test_a_failing_cell_of_run_all(self):
        front = self.front()
        ran = [front.execute(code, metadata=self.CELL) for code in ("1", "[1][9]", "2", "3")]
        self.assertEqual([front.reply(each)["status"] for each in ran], ["ok", "error", "aborted", "aborted"])
        self.assertEqual([each["msg_type"] for each in front.outputs(ran[1])], ["error"])
        self.assertEqual(front.outputs(ran[2]), [])
        front.settle()

    def test_history_of_its_console(self):
        front = self.front()
        for code in ("lab1 = 1 # sought", "lab1 = 1 # sought", "lab2 = 2 # sought"):
            front.reply(front.execute(code))
        base = {"hist_access_type": "search", "pattern": "*sought*", "raw": True}
        found = front.ask("history", {**base, "output": False, "unique": True, "n": 10})["history"]
        self.assertEqual([each[2] for each in found], ["lab1 = 1 # sought", "lab2 = 2 # sought"])
        found = front.ask("history", {**base, "output": True, "raw": False, "unique": False})["history"]
        self.assertEqual([each[2][0] for each in found][-3:], ["lab1 = 1 # sought"] * 2 + ["lab2 = 2 # sought"])
        self.assertEqual(front.ask("history", {**base, "pattern": "*none of this*", "output": False})["history"], [])
        self.assertEqual(front.ask("history", {"hist_access_type": "range", "session": 0, "start": 1, "stop": None, "output": False, "raw": True})["status"], "ok")
        front.settle()

    def test_debug_requests_are_told_that_there_is_no_debugger(self):
        front = self.front()
        for command in ("debugInfo", "initialize", "dumpCell"):
            for channel in ("control", "shell"):
                said = front.ask("debug", {"type": "request", "seq": 7, "command": command, "arguments": {}}, channel=channel)
                self.assertEqual((said["type"], said["success"], said["request_seq"], said["command"]), ("response", False, 7, command))
        front.ask("debug", {}, channel="control")
        self.assertEqual(front.ask("kernel_info")["status"], "ok")
        front.settle()

    def test_what_a_newer_protocol_has_is_answered(self):
        front = self.front()
        for kind in ("create_subshell", "list_subshell", "delete_subshell", "usage"):
            self.assertEqual(front.ask(kind, {}, channel="control")["status"], "error")
        front.settle()

    def test_an_answer_that_takes_its_time(self):
        front = self.front()
        asking = front.execute('ask("name: ") + "!"', allow_stdin=True)
        front.until(lambda: front.about(asking, "stdin"))
        shell.let_time_pass(1)
        self.assertIn("complete", front.ask("is_complete", {"code": "1"})["status"])
        front.answer("Ada")
        self.assertEqual(front.reply(asking)["status"], "ok")
        self.assertEqual(text_in(front.outputs(asking)), '"Ada!"\n')
        front.settle()

    def test_comms_of_widgets_that_we_have_not(self):
        front = self.front()
        front.send("comm_open", {"comm_id": "w1", "target_name": "jupyter.widget.control", "data": {}})
        front.send("comm_msg", {"comm_id": "w1", "data": {"method": "request_states"}})
        front.send("comm_close", {"comm_id": "w1", "data": {}})
        front.until(lambda: [m for _, m in front.heard if m["msg_type"] == "comm_close"])
        front.settle()

    def test_restart(self):
        kernel = self.fresh()
        front = self.front(kernel)
        front.reply(front.execute("old = 1"))
        kernel.manager.restart_kernel(now=False)
        kernel.client.wait_for_ready(timeout=TIMEOUT_S)
        front = self.front(kernel)
        self.assertEqual(front.reply(front.execute("old"))["ename"], "Refused")
        front.settle()


class VisualStudioCode(FrontCase):
    def test_it_polls_until_the_kernel_is_there(self):
        kernel = self.fresh()
        front = self.front(kernel)
        polled = [front.send("kernel_info") for _ in range(10)]
        for each in polled:
            self.assertEqual(front.reply(each)["language_info"]["name"], "m31")
        front.settle()

    def test_its_setup_in_another_language_is_quiet_and_harmless(self):
        front = self.front()
        front.reply(front.execute("mine = 1"))
        count = front.reply(front.execute("mine"))["execution_count"]
        for code in ("import os", "%matplotlib inline", "import sys\nprint(sys.executable)", "def _f():\n    return [x for x in dir()]\n_f()\ndel _f",
                     'import builtins as _b\n_b.print("__x__")\n', "get_ipython().run_line_magic('matplotlib', 'inline')", "!ls", "//C# comment"):
            setup = front.execute(code, silent=True, store_history=False, stop_on_error=False)
            said = front.reply(setup)
            self.assertEqual(said["execution_count"], count)
            self.assertEqual(front.outputs(setup), [], code)
            self.assertEqual([each["msg_type"] for each in front.about(setup, "iopub")], ["status", "status"])
        shown = front.execute("mine")
        self.assertEqual(front.reply(shown)["execution_count"], count + 1)
        self.assertEqual(text_in(front.outputs(shown)), "1\n")
        front.settle()

    def test_a_silent_cell_that_fails_does_not_take_the_next_one_with_it(self):
        front = self.front()
        front.execute("import os", silent=True, store_history=False, stop_on_error=False)
        self.assertEqual(front.reply(front.execute("6 * 7"))["status"], "ok")
        front.settle()

    def test_completion_at_each_key(self):
        front = self.front()
        front.reply(front.execute("someName = 1; someOther = 2"))
        line = "print(someNa) + someOther"
        sent = {at: front.send("complete", {"code": line, "cursor_pos": at}) for at in range(len(line) + 1)}
        for at, each in sent.items():
            said = front.reply(each)
            self.assertLessEqual(0, said["cursor_start"])
            self.assertLessEqual(said["cursor_start"], at)
            self.assertLessEqual(at, said["cursor_end"])
        self.assertIn("someName", front.reply(sent[12])["matches"])
        for at in (-5, 10_000):
            self.assertEqual(front.ask("complete", {"code": line, "cursor_pos": at})["status"], "ok")
        front.settle()

    def test_empty_code_and_user_expressions(self):
        front = self.front()
        empty = front.execute("")
        self.assertEqual(front.reply(empty)["status"], "ok")
        self.assertEqual(front.outputs(empty), [])
        said = front.reply(front.execute("", silent=True, store_history=False, user_expressions={"a": "1 + 1", "b": "noSuch"}))["user_expressions"]
        self.assertEqual((said["a"]["status"], said["a"]["data"]["text/plain"]), ("ok", "2"))
        self.assertEqual(said["b"]["status"], "error")
        self.assertLessEqual({"ename", "evalue", "traceback"}, set(said["b"]))
        front.settle()

    def test_interrupt_of_an_idle_kernel_and_of_a_sleep(self):
        front = self.front()
        self.assertEqual(front.ask("interrupt", {}), {"status": "ok"})
        sleeping = front.execute("sys.sleep(1h)")
        front.until(lambda: front.about(sleeping, "iopub", "execute_input"))
        self.assertEqual(front.ask("interrupt", {}, channel="shell"), {"status": "ok"})
        self.assertEqual(front.reply(sleeping)["ename"], "Interrupted")
        front.settle()

    def test_shutdown_over_shell(self):
        for restart in (True, False):
            kernel = self.fresh()
            front = self.front(kernel)
            front.reply(front.execute("1"))
            asked = front.send("shutdown", {"restart": restart}, channel="shell")
            front.until(lambda f=front, a=asked: f.about(a, "shell"))
            self.assertEqual(front.about(asked, "shell")[0]["content"], {"status": "ok", "restart": restart})
            shell.eventually(lambda k=kernel: not k.manager.is_alive(), "the kernel ends")


class Papermill(FrontCase):
    """papermill, nteract, Colab: cells one after the other, whatever fails."""

    def test_errors_stop_nothing(self):
        front = self.front()
        ran = [front.execute(code, stop_on_error=False) for code in ("p = 1", "[1][9]", "noSuch", "p + 1")]
        self.assertEqual([front.reply(each)["status"] for each in ran], ["ok", "error", "error", "ok"])
        self.assertEqual(text_in(front.outputs(ran[3])), "2\n")
        counts = [front.reply(each)["execution_count"] for each in ran]
        self.assertEqual(counts, list(range(counts[0], counts[0] + 4)))
        front.settle()

    def test_least_requests(self):
        """What the protocol has defaults for may be missing, or null."""
        front = self.front()
        self.assertEqual(front.ask("execute", {"code": "1"})["status"], "ok")
        self.assertEqual(front.ask("execute", {"code": "1", "user_expressions": None, "allow_stdin": None, "silent": None, "store_history": None, "stop_on_error": None})["status"], "ok")
        self.assertEqual(front.ask("complete", {"code": "uppe", "cursor_pos": None})["matches"], ["upper"])
        self.assertEqual(front.ask("complete", {"code": "uppe"})["matches"], ["upper"])
        self.assertTrue(front.ask("inspect", {"code": "upper", "cursor_pos": 3})["found"])
        self.assertTrue(front.ask("inspect", {"code": "upper", "cursor_pos": 3, "detail_level": None})["found"])
        self.assertEqual(front.ask("history", {"hist_access_type": "tail", "n": 1, "pattern": None, "unique": None, "output": None})["status"], "ok")
        self.assertEqual(front.ask("comm_info", {"target_name": None})["comms"], {})
        self.assertEqual(front.ask("kernel_info", channel="control")["status"], "ok")
        self.assertEqual(front.ask("connect")["status"], "ok")
        front.settle()

    def another_client(self, kernel, **options):
        other = kernel.manager.client(**options)
        other.start_channels()
        self.addCleanup(other.stop_channels)
        other.wait_for_ready(timeout=TIMEOUT_S)
        return other

    def test_a_front_end_that_connects_anew_takes_its_own_place(self):
        """After a network was away, the same identity comes on another connection while the old one is not yet known to be gone."""
        kernel = self.fresh()
        front = self.front(kernel)
        front.reply(front.execute("kept = 7"))
        again = self.another_client(kernel)            # of the same session, and so of the same identity
        self.assertEqual(again.execute_interactive("kept", allow_stdin=False, timeout=TIMEOUT_S, output_hook=lambda _: None)["content"]["status"], "ok")

    def test_cells_while_another_client_is_connected(self):
        other = self.another_client(self.kernel, session=Session(key=self.kernel.manager.session.key))
        front = self.front()
        mine = front.execute('print("mine")')
        front.reply(mine)
        theirs = other.execute('print("theirs")', allow_stdin=False)
        end = time.monotonic() + TIMEOUT_S
        while other.get_shell_msg(timeout=TIMEOUT_S)["parent_header"].get("msg_id") != theirs:
            self.assertLess(time.monotonic(), end)
        front.until(lambda: "idle" in front.states(theirs))
        self.assertEqual(text_in(front.outputs(theirs)), "theirs\n")       # iopub is for all
        self.assertEqual(front.about(theirs, "shell"), [])                 # a reply for who asked
        front.settle()


class QtConsole(FrontCase):
    def test_its_start(self):
        front = self.front()
        front.reply(front.execute("q = 1"))
        history = front.ask("history", {"output": False, "raw": True, "hist_access_type": "tail", "n": 1000})["history"]
        self.assertEqual(history[-1][2], "q = 1")
        said = front.reply(front.execute("", silent=True, user_expressions={}))
        self.assertEqual((said["status"], said["user_expressions"]), ("ok", {}))
        front.settle()

    def test_enter_after_enter(self):
        """A console asks before it puts the new line in: a last line that is blank ends the block."""
        front = self.front()
        text = ""
        for typed, status, indent in (("fn f(x: Int):", "incomplete", "  "), ("if x > 1:", "incomplete", "    "), ("x * 2", "incomplete", "    "), ("", "complete", None)):
            text += typed
            said = front.ask("is_complete", {"code": text})
            self.assertEqual((said["status"], said.get("indent")), (status, indent), text)
            text += "\n" + (indent or "")
        for code, status in (("fn f(x: Int):\n  ", "incomplete"), ("xs = [1,\n", "incomplete"), ('"""a\n', "incomplete"), ("1\n", "complete"), ("", "complete"), ("\n", "complete")):
            self.assertEqual(front.ask("is_complete", {"code": code})["status"], status, code)
        front.settle()

    def test_calltips(self):
        front = self.front()
        for code in ("map(", "[1] | map(", "map(xs,"):
            said = front.ask("inspect", {"code": code, "cursor_pos": len(code), "detail_level": 0})
            self.assertTrue(said["found"], code)
            self.assertIn("map(xs, f)", said["data"]["text/plain"])
        self.assertFalse(front.ask("inspect", {"code": "", "cursor_pos": 0, "detail_level": 0})["found"])
        front.settle()


class Upstream(FrontCase):
    """What jupyter_kernel_test checks of every kernel."""
    RESULTS = (("6 * 7", "text/plain", "42"), ('"a" + "b"', "text/plain", '"ab"'), ("[{n: 1}]", "text/html", None), ('bar(["a": 1])', "image/svg+xml", None),
               ('markdown("**b**")', "text/markdown", "**b**"), ('latex("$x$")', "text/latex", "$x$"), ('html("<i>x</i>")', "text/html", "<i>x</i>"))

    def run_cell(self, front, code):
        ran = front.execute(code)
        reply = front.reply(ran)
        return reply, front.outputs(ran)

    def test_kernel_info(self):
        front = self.front()
        info = front.ask("kernel_info")
        self.assertEqual((info["language_info"]["name"], info["language_info"]["file_extension"]), ("m31", ".m31"))
        self.assertLessEqual({"name", "version", "mimetype", "file_extension", "pygments_lexer", "codemirror_mode", "nbconvert_exporter"}, set(info["language_info"]))
        front.settle()

    def test_stdout_and_stderr(self):
        front = self.front()
        reply, outputs = self.run_cell(front, 'print("hello, world")')
        self.assertEqual(reply["status"], "ok")
        self.assertEqual([each["content"] for each in outputs], [{"name": "stdout", "text": "hello, world\n"}])
        self.run_cell(front, "fn warned(n: Int): n + 1\nfn caller(): warned(1) + 1")
        reply, outputs = self.run_cell(front, 'fn warned(n: Int): "a"')
        self.assertEqual(reply["status"], "ok")
        self.assertEqual([(each["msg_type"], each["content"]["name"]) for each in outputs], [("stream", "stderr")])
        self.assertIn("no longer checks", outputs[0]["content"]["text"])
        front.settle()

    def test_completion(self):
        front = self.front()
        for text, wanted in (("uppe", "upper"), ('"a" | uppe', "upper"), ("time.da", "date"), ("sys.gat", "gather"), ("whi", "while")):
            said = front.ask("complete", {"code": text, "cursor_pos": len(text)})
            self.assertIn(wanted, said["matches"])
            self.assertEqual(said["cursor_end"], len(text))
        front.settle()

    def test_is_complete(self):
        front = self.front()
        samples = {"complete": ("1", 'print("hello, world")', "fn f(x):\n  x * 2\n\n\n", "if True: 1", "f = x => x"),
                   "incomplete": ('print("""hello', "fn f(x):\n  x * 2", "print(", "for i in 0..3:", "1 +"),
                   "invalid": ("1 + )", "fn fn", "x = (]")}
        for status, codes in samples.items():
            for code in codes:
                self.assertEqual(front.ask("is_complete", {"code": code})["status"], status, code)
        front.settle()

    def test_pager(self):
        front = self.front()
        for code in ("map?", "help(map)", "help()"):
            reply, _ = self.run_cell(front, code)
            self.assertEqual([each["source"] for each in reply["payload"]], ["page"])
            self.assertTrue(reply["payload"][0]["data"]["text/plain"])
        front.settle()

    def test_error(self):
        front = self.front()
        for code in ("noSuch", "[1][9]", "1 +", 'Int.parse("x")'):
            reply, outputs = self.run_cell(front, code)
            self.assertEqual(reply["status"], "error")
            self.assertEqual([each["msg_type"] for each in outputs], ["error"])
            self.assertEqual({key: reply[key] for key in ("ename", "evalue", "traceback")}, outputs[0]["content"])
        front.settle()

    def test_results_and_displays_by_type(self):
        front = self.front()
        for code, mime, value in self.RESULTS:
            for given, kind in ((code, "execute_result"), (f"view({code})", "display_data")):
                reply, outputs = self.run_cell(front, given)
                self.assertEqual((reply["status"], [each["msg_type"] for each in outputs]), ("ok", [kind]), given)
                self.assertIn(mime, outputs[0]["content"]["data"])
                self.assertIn("text/plain", outputs[0]["content"]["data"])
                if value is not None:
                    self.assertEqual(outputs[0]["content"]["data"][mime], value)
        front.settle()

    def test_history(self):
        front = self.front()
        codes = [code for code, _, _ in self.RESULTS]
        for code in codes:
            front.reply(front.execute(code))
        count = len(codes)
        tail = front.ask("history", {"output": False, "raw": True, "hist_access_type": "tail", "n": count})["history"]
        self.assertEqual([each[2] for each in tail], codes)
        with_outputs = front.ask("history", {"output": True, "raw": True, "hist_access_type": "tail", "n": count})["history"]
        self.assertEqual([len(each[2]) for each in with_outputs], [2] * count)
        session, line = tail[0][:2]
        one = front.ask("history", {"output": False, "raw": True, "hist_access_type": "range", "session": session, "start": line, "stop": line + 1})["history"]
        self.assertEqual(one, [[session, line, codes[0]]])
        search = {"output": False, "raw": True, "hist_access_type": "search", "pattern": "6 * 7"}
        for code in ("6 * 7", "6 * 7"):
            front.reply(front.execute(code))
        self.assertGreaterEqual(len(front.ask("history", search)["history"]), 3)
        self.assertEqual(len(front.ask("history", {**search, "unique": True})["history"]), 1)
        self.assertEqual(len(front.ask("history", {**search, "n": 3})["history"]), 3)
        front.settle()

    def test_inspect(self):
        front = self.front()
        said = front.ask("inspect", {"code": "upper", "cursor_pos": 5, "detail_level": 0})
        self.assertTrue(said["found"] and said["data"])
        front.settle()

    def test_clear_output(self):
        front = self.front()
        for code, wait in (("clear()", False), ("clear(wait: True)", True)):
            _, outputs = self.run_cell(front, code)
            self.assertEqual([(each["msg_type"], each["content"]) for each in outputs], [("clear_output", {"wait": wait})])
        front.settle()

    def test_comms(self):
        front = self.front()
        self.run_cell(front, 'comm.serve("echo", {n: Int}, (x: {n: Int}) => {n: x.n})')
        front.send("comm_open", {"comm_id": "u1", "target_name": "echo", "data": {}})
        front.send("comm_msg", {"comm_id": "u1", "data": {"n": 5}})
        front.until(lambda: [m for _, m in front.heard if m["msg_type"] == "comm_msg"])
        self.assertEqual(front.ask("comm_info", {"target_name": "echo"})["comms"], {"u1": {"target_name": "echo"}})
        front.send("comm_close", {"comm_id": "u1", "data": {}})
        front.until(lambda: front.ask("comm_info", {})["comms"] == {})
        front.settle()

    def test_interrupt(self):
        front = self.front()
        busy = front.execute('print("begun"); while True: None')
        front.until(lambda: front.about(busy, "iopub", "stream"))
        self.assertEqual(front.ask("interrupt"), {"status": "ok"})
        reply = front.reply(busy)
        self.assertEqual((reply["status"], reply["ename"]), ("error", "Interrupted"))
        self.assertEqual(text_in(self.run_cell(front, "1 + 1")[1]), "2\n")
        front.settle()


if __name__ == "__main__":
    unittest.main()
