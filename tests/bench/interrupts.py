"""The wall time from Ctrl-C to the end of m31sh. The tests bound only its
processor time, because they run beside each other."""
import signal
import statistics
import subprocess
import time

PROGRAMS = {
    "a loop": "n = 0\nwhile True: n += 1",
    "a sleep": "sys.sleep(1h)",
    "a wait for a fibril": "s, r = spawn sys.sleep(1h)\nr.recv()",
    "20 busy fibrils": "fn f():\n  while True: x = 1\n"
                       "for _ in 0..20: spawn f()\nwhile True: y = 2",
}


def milliseconds(bench, code):
    with subprocess.Popen([bench.shell, "-c", "print(1)\n" + code],
                          env=bench.environment, stdout=subprocess.PIPE,
                          stderr=subprocess.DEVNULL) as process:
        process.stdout.readline()
        time.sleep(0.1)
        pressed_s = time.monotonic()
        process.send_signal(signal.SIGINT)
        if process.wait() != 128 + signal.SIGINT:
            raise SystemExit(f"status {process.returncode} after: {code}")
        return 1000 * (time.monotonic() - pressed_s)


def measure(bench):
    print("interrupts: from Ctrl-C to the end of the process, medians")
    for name, code in PROGRAMS.items():
        times = [milliseconds(bench, code) for _ in range(bench.rounds)]
        bench.goal(f"Ctrl-C ends {name}, ms", statistics.median(times), 50)
