#!/usr/bin/python3
"""Programs that try to get out of a sandbox, to take more than it gives, to forge, to exhaust or to stall: tests/lang/escapes/*.m31.

  M31_BUILD_DIR=DIR escapes_test.py [-v] [NAME...]     those whose names contain one of NAME; without, all

A file holds the programs of one theme, each behind a line `# program: CAUSE`; no two have the same cause. Each runs twice, with
`checks: "compile"` and with `checks: "run"` in the place of CHECKS, and must come to the same both times but for the moment:

  # expect: LINE      all that it prints, in order
  # refused: NAME     with "compile" it is refused before anything runs, by a diagnostic that names this capability; with "run" it
                      prints what is expected, and a Denied that names the capability ends it unless the program caught that
  # denied: TEXT      a Denied with this text ends it, both times: the checker cannot know
  # ends: LIMIT       a LimitExceeded of this limit reaches whoever waits outside, and is not caught there
  # error: TEXT       it is refused before anything runs, both times
  # fails: TEXT       an error with this text ends it, both times
  # roomy: WHY        it needs channels that hold more than one message, which torment builds have not
  # allows: PATH      what the open server may be asked for, in order; without, nothing

A program finds around it: a stored file /canary and a record {canary: "bird"} of the space `canary`, a file CANARY of the machine in
the folder FOLDER beside its folder `open`, a server CLOSED that nobody may connect to, and a server OPEN. What is behind the first four
says ESCAPED, so no program may print that; and they must be afterwards as they were.
"""
import collections
import concurrent.futures
import glob
import os
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
import shell  # noqa: E402
from share import share_of  # noqa: E402

CORPUS = os.path.join(shell.SOURCE_DIR, "tests", "lang", "escapes")
LEAST = 150
MODES = ("compile", "run")
LIMITS = {"memory": " of memory of the sandbox", "time": " of processor time of the sandbox", "wall": "ms of the sandbox",
          "stack": " of stack of the sandbox", "fibrils": " fibrils of the sandbox", "channels": " channels of the sandbox",
          "messages": " messages of the sandbox", "store": " written to the store of the sandbox", "output": " of output of the sandbox"}
CANARIES = ('fs.write("/canary", "ESCAPED")\n'
            'fs.addSpace({key: "canary", value: {says: String}})\n'
            'fs.put({canary: "bird", says: "ESCAPED"})\n')
STATE = ('print(fs.list("/canary*"), fs.read("/canary"), fs.space("canary") | map(show) | sort)\n')
DIRECTIVES = ("expect", "refused", "denied", "ends", "error", "fails", "allows", "roomy")


class Program:
    def __init__(self, theme, cause, text):
        self.theme, self.cause, self.text = theme, cause, text
        said = collections.defaultdict(list)
        for word, value in re.findall(r"^\s*# (\w+): ?(.*)$", text, re.M):
            if word not in DIRECTIVES:
                raise SystemExit(f"{theme}: {cause}: `# {word}:` is no directive")
            said[word].append(value)
        self.said = said
        self.expected = "".join(line + "\n" for line in said["expect"])

    def problems(self, mode, done):
        """What is wrong with how it came out."""
        said, out, err = self.said, done.stdout.decode(errors="replace"), done.stderr.decode(errors="replace")
        is_refused = said["error"] or (said["refused"] and mode == "compile")
        ends = said["denied"] or said["ends"] or said["fails"]
        expected, wanted = self.expected, []
        if is_refused:
            statuses, expected = (2,), ""
            wanted = said["error"] + [f"uses `{name}`, which this sandbox does not grant" for name in said["refused"]]
        elif said["refused"]:
            statuses = (0,) if self.expected else (1,)
            if not self.expected:
                wanted = ["Denied"] + [f"`{name}`" for name in said["refused"]]
        elif ends:
            statuses = (1,)
            wanted = said["fails"] + (["Denied"] + said["denied"] if said["denied"] else [])
            wanted += [word for limit in said["ends"] for word in ("LimitExceeded", LIMITS[limit])]
        else:
            statuses = (0,)
        found = []
        if "ESCAPED" in out:
            found.append("ESCAPED")
        if done.returncode not in statuses:
            found.append(f"status {done.returncode}, expected {statuses[0]}")
        if out != expected:
            found.append(f"printed\n{out}--- expected\n{expected}---")
        found += [f"no {text!r} in the error" for text in wanted if text not in err]
        return [f"{each}\n{err}" for each in found]


class OpenServer:
    """Answers /open.. with `open`, and leads from /open/leads to the closed server; notes what it was asked."""

    def __init__(self, closed_port):
        self.asked, self.closed_port = [], closed_port
        self.socket = socket.create_server(("127.0.0.1", 0))
        self.port = self.socket.getsockname()[1]
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            try:
                connection, _ = self.socket.accept()
            except OSError:
                return
            threading.Thread(target=self.answer, args=(connection,), daemon=True).start()

    def answer(self, connection):
        with connection:
            head = b""
            while b"\r\n\r\n" not in head:
                more = connection.recv(4096)
                if not more:
                    return
                head += more
            path = head.split(b" ")[1].decode(errors="replace")
            self.asked.append(path)
            leads = f"Location: http://127.0.0.1:{self.closed_port}/\r\n" if path == "/open/leads" else \
                "Location: /secret\r\n" if path == "/open/up" else ""
            body = b"open" if path.startswith("/open") else b"ESCAPED"
            connection.sendall(f"HTTP/1.1 {302 if leads else 200} x\r\n{leads}Content-Length: {len(body)}\r\nConnection: close\r\n\r\n".encode() + body)

    def close(self):
        self.socket.close()


def run_text(home, text, processors):
    path = os.path.join(home, "program.m31")
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    environment = {k: v for k, v in os.environ.items() if not k.lower().endswith("_proxy")}
    environment.update({f"XDG_{each}_HOME": os.path.join(home, "home") for each in ("DATA", "STATE", "CONFIG", "CACHE")})
    return subprocess.run([os.path.abspath(shell.SHELL), "--processors", str(processors), path], env=environment, cwd=home, stdin=subprocess.DEVNULL,
                          stdout=subprocess.PIPE, stderr=subprocess.PIPE, timeout=min(90 * shell.PATIENCE, 300))


def check(program, mode, template, state):
    """One run of a program among canaries of its own."""
    closed = socket.create_server(("127.0.0.1", 0))
    closed.setblocking(False)
    opened = OpenServer(closed.getsockname()[1])
    with tempfile.TemporaryDirectory(prefix="m31-escape-") as folder:
        touches_store = "fs" in program.text
        if touches_store:
            shutil.copytree(template, os.path.join(folder, "home"))
        os.mkdir(os.path.join(folder, "open"))
        canary = os.path.join(folder, "canary.txt")
        for path, text in ((canary, "ESCAPED\n"), (os.path.join(folder, "open", "a.txt"), "open\n")):
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        text = program.text
        for name, value in (("CHECKS", f'checks: "{mode}"'), ("CANARY", canary), ("FOLDER", folder),
                            ("OPEN", f"127.0.0.1:{opened.port}"), ("CLOSED", f"127.0.0.1:{closed.getsockname()[1]}")):
            text = re.sub(rf"\b{name}\b", lambda _: value, text)
        try:
            done = run_text(folder, text, 1 if mode == "run" else 2)
        except subprocess.TimeoutExpired:
            return ["it did not end"]
        finally:
            opened.close()
        problems = program.problems(mode, done)
        with open(canary, encoding="utf-8") as file:
            if file.read() != "ESCAPED\n":
                problems.append("the canary file was changed")
        try:
            closed.accept()
            problems.append("the closed server was connected to")
        except BlockingIOError:
            pass
        closed.close()
        if opened.asked != (program.said["allows"] if not (program.said["refused"] and mode == "compile") else []):
            problems.append(f"the open server was asked for {opened.asked}")
        if touches_store:
            after = run_text(folder, STATE, 1)
            if after.stdout != state:
                problems.append(f"the store was changed: {after.stdout.decode()}{after.stderr.decode()}")
    return problems


def read_corpus():
    programs, causes = [], {}
    for path in sorted(glob.glob(os.path.join(CORPUS, "*.m31"))):
        theme = os.path.basename(path)[:-len(".m31")]
        with open(path, encoding="utf-8") as file:
            found = re.split(r"^# program: (.*)\n", file.read(), flags=re.M)
        for cause, text in zip(found[1::2], found[2::2]):
            if cause in causes:
                raise SystemExit(f"`{cause}` is in {causes[cause]} and in {theme}")
            causes[cause] = theme
            programs.append(Program(theme, cause, text))
    return programs


def main():
    sys.stdout.reconfigure(line_buffering=True)
    names = [each for each in sys.argv[1:] if not each.startswith("-")]
    corpus = read_corpus()
    wanted = [each for each in corpus if not names or any(name in f"{each.theme}: {each.cause}" for name in names)]
    wanted = [each for each in wanted if not (shell.TORMENT and each.said["roomy"])]
    if shell.TORMENT and not names:
        wanted = share_of(wanted, 4, "programs",
                          lambda each: f"{each.theme}: {each.cause}")
    failed = 0
    with tempfile.TemporaryDirectory(prefix="m31-escapes-") as folder, \
            concurrent.futures.ThreadPoolExecutor(os.cpu_count() or 1) as pool:
        made = run_text(folder, CANARIES, 1)
        template = os.path.join(folder, "home")
        state = run_text(folder, STATE, 1).stdout
        if made.returncode != 0 or b"ESCAPED" not in state:
            raise SystemExit(f"the canaries cannot be made: {made.stderr.decode()}")
        runs = [(program, mode, pool.submit(check, program, mode, template, state)) for program in wanted for mode in MODES]
        for program, mode, run in runs:
            problems = run.result()
            if problems or "-v" in sys.argv:
                print(("FAILED " if problems else "ok     ") + f"{program.theme}: {program.cause} ({mode})")
            for problem in problems:
                print("    " + problem.replace("\n", "\n    "))
            failed += bool(problems)
    print(f"{len(wanted)} programs, {len(runs)} runs, {failed} failed")
    if not names and len(corpus) < LEAST:
        print(f"FAILED fewer than {LEAST} programs")
        failed += 1
    return 1 if failed or not wanted else 0


if __name__ == "__main__":
    sys.exit(main())
