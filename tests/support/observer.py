"""A program that notes the signal that it gets, and a comparison of what it
observes under m31sh and under bash."""
import os
import pathlib
import random
import signal
import subprocess

import shell

# It writes to both outputs while it cleans up, and that takes a moment.
SCRIPT = r'''
import os, signal, sys, time
def note(name, text):
    with open(name + ".new", "w") as file:
        file.write(text)
    os.rename(name + ".new", name)
def on_signal(number, frame):
    if not os.path.exists("signal"):
        note("signal", signal.Signals(number).name)
    if sys.argv[1] == "stubborn":
        return
    if number != signal.SIGPIPE:
        os.write(1, b"cleaning up\n")
    os.write(2, b"cleaning up\n")
    time.sleep(0.03)
    note("cleaned", "")
    os._exit(0)
for each in signal.SIGINT, signal.SIGTERM, signal.SIGHUP, signal.SIGPIPE:
    signal.signal(each, on_signal)
note("pid", str(os.getpid()))
while True:
    try:
        if sys.argv[1] == "talkative":
            os.write(1, b"line\n")
    except BrokenPipeError:
        pass
    time.sleep(0.005)
'''
WRAPPERS = ["exec {}", "{}", "true | {}", "sh -c '{}'"]


def is_running(pid):
    try:
        return (
            pathlib.Path(f"/proc/{pid}/stat")
            .read_text()
            .rpartition(")")[2]
            .split()[0]
            != "Z"
        )
    except OSError:
        return False


def default_signals():
    for each in signal.SIGINT, signal.SIGHUP:
        signal.signal(each, signal.SIG_DFL)


class Observing:
    """This is mixed into a ShellTest. The program runs in the test's
    folder."""

    def command(self, mode="quiet"):
        self.write("observer.py", SCRIPT)
        return f"/usr/bin/python3 -S observer.py {mode}"

    def noted(self, name):
        file = pathlib.Path(self.path(name))
        return file.read_text() if file.exists() else None

    def launch(self, program, *arguments):
        for name in "pid", "signal", "cleaned":
            pathlib.Path(self.path(name)).unlink(missing_ok=True)
        process = subprocess.Popen(
            [program, *arguments],
            cwd=self.folder,
            env=self.environment,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.PIPE,
            start_new_session=True,
            preexec_fn=default_signals,
        )
        self.addCleanup(shell.end, process)
        shell.eventually(lambda: self.noted("pid"), "the program starts")
        return process

    def await_end(self):
        """Returns the signal that the program got, and whether it finished
        cleaning up."""
        shell.eventually(
            lambda: not is_running(self.noted("pid")), "the program ends"
        )
        return self.noted("signal"), self.noted("cleaned") is not None

    def observe(self, program, code, event):
        process = self.launch(program, "-c", code)
        if event == signal.SIGPIPE:
            process.stdout.close()
            process.stdout = None
        else:
            os.killpg(process.pid, event)
        process.wait(timeout=30 * shell.PATIENCE)
        if program == shell.SHELL:
            self.assertIsNotNone(
                self.noted("cleaned"), "the shell waits for its program"
            )
            self.assertEqual(
                process.returncode, 130 if event == signal.SIGINT else -event
            )
        return self.await_end()

    def compare_with_bash(self, calls, streams):
        """Both are lists of code in which @ stands for the arguments. The
        streams print their lines."""
        events = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP] + [
            signal.SIGPIPE
        ] * bool(streams)
        for seed in range(int(os.environ.get("M31_TEST_ROUNDS") or 20)):
            chance = random.Random(seed)
            event = events[seed % len(events)]
            mode = (
                "talkative"
                if event == signal.SIGPIPE
                else chance.choice(["quiet", "talkative"])
            )
            command = chance.choice(WRAPPERS).format(self.command(mode))
            code = chance.choice(
                streams + calls * (event != signal.SIGPIPE)
            ).replace("@", f'"{command}", jail: False')
            with self.subTest(seed=seed, event=event, code=code):
                self.assertEqual(
                    self.observe(shell.SHELL, code, event),
                    self.observe("bash", command, event),
                )

    def check_second_ctrl_c(self, call):
        """The program dies before a timer of its own tells it that most of its
        time is over."""
        command = (
            "trap 'setsid sh -c \\\"sleep 2.8; kill -USR1 $$\\\" > /dev/null"
            " 2>&1 & echo INT > signal' INT; trap 'touch cleaned' USR1; echo"
            " $$ | tr -d '\\\\n' > pid; while :; do sleep 0.01; done"
        )
        process = self.launch(
            shell.SHELL, "-c", call.replace("@", f'"{command}", jail: False')
        )
        process.send_signal(signal.SIGINT)
        shell.eventually(
            lambda: self.noted("signal"), "the program gets the signal"
        )
        shell.let_time_pass(0.05)
        self.assertTrue(is_running(self.noted("pid")))
        process.send_signal(signal.SIGINT)
        self.assertEqual(self.await_end(), ("INT\n", False))
        self.assertEqual(process.wait(timeout=30 * shell.PATIENCE), 130)
