"""A command on 50 hosts beside parallel-ssh, and 2,000 short programs beside
GNU parallel. The hosts are names of one OpenSSH server on loopback."""
import os
import pathlib
import shutil
import socket
import subprocess

import processes

HOSTS, PROGRAMS = 50, 2000
SSHD = pathlib.Path(__file__).parents[2] / "build/servers/usr/sbin/sshd"
# The server runs as a user of its own, whose home is the benchmark's folder.
AS_USER = ('mount --bind passwd /etc/passwd &&'
           ' exec unshare --map-user=1000 --map-group=1000 "$@"')


def compare(bench, name, commands, goal):
    runs = processes.in_turns(bench, commands)
    ours, theirs = runs.values()
    answers = [sorted(line for line in run.output.split("\n")
                      if line.startswith("answer")) for run in (ours, theirs)]
    if not answers[0] or answers[0] != answers[1]:
        raise SystemExit(f"{name}: the answers differ: {runs}")
    print(f"  {name:24}" + "".join(f"{who:>14} {run.seconds:5.2f} s"
                                   for who, run in runs.items()))
    if goal:
        bench.goal(f"{name}, times {list(runs)[1]}",
                   ours.seconds / theirs.seconds, goal)


def start_sshd(folder):
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    for key in ("id", "host"):
        subprocess.run(["ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f",
                        folder / key], check=True)
    (folder / "passwd").write_text(f"me:x:1000:1000::{folder}:/bin/sh\n")
    (folder / "known").write_text(
        f"[127.0.0.1]:{port} " + (folder / "host.pub").read_text())
    (folder / "ssh_config").write_text(
        f"HostName 127.0.0.1\nPort {port}\nUser me\nIdentityFile {folder}/id\n"
        f"IdentityAgent none\nUserKnownHostsFile {folder}/known\n")
    settings = (f"ListenAddress 127.0.0.1:{port}", "AuthorizedKeysFile id.pub",
                "StrictModes no", "PidFile none", f"MaxStartups {2 * HOSTS}")
    server = subprocess.Popen(
        ["unshare", "-rm", "sh", "-c", AS_USER, "sh", SSHD, "-D", "-f",
         "/dev/null", "-h", folder / "host", "-E", folder / "sshd.log",
         *(word for each in settings for word in ("-o", each))], cwd=folder)
    while subprocess.run(["ssh", "-F", folder / "ssh_config", "h", "true"],
                         capture_output=True).returncode:
        if server.poll() is not None:
            raise SystemExit(f"sshd has ended: see {folder}/sshd.log")
    return server


def measure_hosts(bench):
    folder = pathlib.Path(bench.folder)
    (folder / "hosts").write_text("".join(f"h{n}\n" for n in range(HOSTS)))
    ours = ["env", f"M31_SSH=ssh -F {folder}/ssh_config", bench.shell,
            "--connect"]
    each = ["-c", 'sh.each("echo answer", jail: False) | map(.output)']
    with start_sshd(folder) as server:
        try:
            processes.once(bench, [*ours, "ssh:h0", *each])  # copies the agent
            compare(bench, f"{HOSTS} hosts", {
                "m31sh": [*ours, "@hosts", *each],
                "parallel-ssh": ["parallel-ssh", "-i", "-h", "hosts", "-p",
                                 str(HOSTS), "-x", f"-F {folder}/ssh_config",
                                 "echo answer"]}, 1)
        finally:
            server.terminate()


def measure(bench):
    print(f"machines: whole processes on {len(os.sched_getaffinity(0))} cores")
    if SSHD.exists() and shutil.which("parallel-ssh"):
        measure_hosts(bench)
    else:
        print("  hosts: not measured, for sshd or parallel-ssh is missing")
    if not shutil.which("parallel"):
        return print("  programs: not measured, for GNU parallel is missing")
    # GNU parallel has no jail, so only the first is a comparison of equals.
    for jail, goal in (("False", 0.5), ("True", None)):
        compare(bench, f"{PROGRAMS} programs, jail: {jail}", {
            "m31sh": [bench.shell, "-c",
                      f'0..{PROGRAMS} | parallel(n => sh("/bin/echo answer'
                      f' \\(n)", jail: {jail}).trim())'],
            "GNU parallel": ["env", f"PARALLEL_HOME={bench.folder}",
                             "parallel", "-k", "/bin/echo", "answer", ":::",
                             *map(str, range(PROGRAMS))]}, goal)
