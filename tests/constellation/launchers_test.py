#!/usr/bin/python3
"""Agents that a command starts: their addresses, their copies, their end."""
import glob
import os
import pathlib
import re
import signal
import subprocess
import unittest

import agents
import shell

# In place of ssh, it notes its arguments and runs the command here.
SSH = """echo "$@" | cut -d' ' -f12-15 >> dialled
while [ "$1" != -- ]; do shift; done
[ "$2" != stuck ] || exec sleep 600
exec sh -c "$3"
"""
# It notes what it is told, and only ends when it is killed.
STUBBORN = """trap 'echo terminated >> told' TERM
echo $$ > pid
"$@"
echo input ended >> told
while :; do sleep 0.05; done
"""
# In place of srun, it notes its options and gives the cores that they ask for.
SRUN = """#!/bin/sh
export NODE=any
while case $1 in -*) ;; *) false ;; esac; do
  case $1 in
    --cpus-per-task=*) export SLURM_CPUS_ON_NODE=${1#*=} ;;
    --relative=*) export NODE=${1#*=} ;;
  esac
  OPTIONS="$OPTIONS $1"
  shift
done
export OPTIONS="$OPTIONS $1"
exec "$@"
"""
CONFIGURED_SSH = """#!/bin/sh
[ "$1" != -G ] || exec echo connecttimeout $LIMIT
echo "$@" > options
""" + SSH
# The fourth job reaches its time limit.
# The signal can come twice, and the second one would interrupt a command
# substitution in the trap. The jobs are therefore counted before it is set.
SHORT_JOBS = """#!/bin/sh
echo >> jobs
job=$(wc -l < jobs)
while [ "$1" != /bin/sh ]; do shift; done
trap 'trap "" USR1; [ $job != 4 ] || echo "error: DUE TO TIME LIMIT" >&2
      kill $!; wait' USR1
exec 3<&0
JOB=$$ "$@" <&3 &
wait
"""
# The first job reaches its time limit while the shell is stopped, which may
# then read the last frame of the agent before the message of Slurm.
LATE_MESSAGE = """#!/bin/sh
[ ! -e ended ] || exit 1
while [ "$1" != /bin/sh ]; do shift; done
trap 'trap "" USR1; : > ended; read shell < shell; kill -STOP $shell
      while ps -Lo state= -p $shell | grep -qv T; do :; done
      kill $!; wait; echo "error: DUE TO TIME LIMIT" >&2
      kill -CONT $shell' USR1
exec 3<&0
JOB=$$ "$@" <&3 &
wait
"""
END_JOBS = r"""
while not startsWith(sys.agents()[0].state, "unreachable"):
  try: _ = sh("kill -USR1 \(host.env("JOB", on: "slurm-1"))", jail: False)
  catch e: sys.sleep(10ms)
"""
# Its own mount namespace shows a limit of 1 GiB in both versions of cgroups.
SMALL_POD = """set -e
echo $$ > pid
mount -t tmpfs none /sys/fs/cgroup
mkdir /sys/fs/cgroup/memory
for file in memory.max memory/memory.limit_in_bytes; do
  echo 1073741824 > /sys/fs/cgroup/$file
done
M31_AGENT_CORES=1 exec "$@"
"""
# Like kubectl, it adds a line when its command fails.
KUBECTL = """PATH=$PWD/pod:$PATH "$@" ||
  { echo "command terminated with exit code $?" >&2; exit 1; }
"""
NAMES = 'sys.agents() | map(.name) | join(" ")'


class Launchers(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.environment["M31_SSH"] = "sh " + self.write("ssh", SSH)

    def on(self, connect, code=NAMES, *options, **environment):
        return self.run_shell("--connect", connect, *options, "-c", code,
                              **environment)

    def text_of(self, name):
        file = pathlib.Path(self.path(name))
        return file.read_text() if file.exists() else ""

    def await_end_of_launcher(self):
        pid = self.text_of("pid").strip()
        agents.eventually(lambda: agents.status_of(pid, "State") in ("", "Z"))

    def test_ranges_ports_and_host_files(self):
        self.write("hosts", "\ufeff# web\r\nweb[09-10]\r\n\r\n"
                   "ann@db:2222 # old\r\nexec:pod=env A=1,2 B='#'\r\n")
        self.assertEqual(self.assert_ok(self.on("@hosts,ssh:web10")).text,
                         "web09 web10 ann@db pod\n")
        self.assertIn("-p 2222 -- ann@db\n", self.text_of("dialled"))

    def test_a_command_gets_its_words_as_they_are(self):
        done = self.on("exec:a=env 'WHO=$(touch bad) x,y' \"B=;\"",
                       'host.env("WHO", on: "a") + host.env("B", on: "a")',
                       "--connect", "ssh:b")
        self.assertEqual(self.assert_ok(done).text, "$(touch bad) x,y;\n")
        self.assertFalse(os.path.exists(self.path("bad")))

    def test_each_mistake_gives_one_sentence(self):
        self.write("bad", "good\nweb;rm\n")
        self.write("wide", "web\n".encode("utf-16"))
        self.write("empty", "# none\n")
        for connect, status, *said in [
                ("ssh:$(reboot)", 2, "not an agent address", "ssh:HOST"),
                ("ssh:web[3-1]", 2, "web[1-20]"),
                ("ssh:a[1-999]b[1-999]", 2, "at most 4096"),
                ("ssh:web:99999", 2, "not an agent address"),
                ("@missing/hosts", 2, "cannot read the host file"),
                ("@bad", 2, "bad, line 2"),
                ("@wide", 2, "UTF-8"),
                ("@empty", 2, "is empty"),
                ("slurm:", 2, "slurm:4"),
                ("slurm:x", 2, "slurm:4"),
                ("exec:kubectl exec pod", 2, "exec:pod1=kubectl"),
                ("exec:a=env 'x", 2, "quote"),
                ("exec:a=no-such-program x", 1, "no-such-program", "install"),
                ("exec:a=false", 1, "`false sh -c cat`"),
                ("slurm:2", 1, "cannot run srun", "login node")]:
            done = self.on(connect, PATH=self.path_without_srun())
            self.assertEqual((done.status, done.complaint.count("\n")),
                             (status, 1), done.complaint)
            for each in said:
                self.assertIn(each, done.complaint)

    def path_without_srun(self):
        if not os.path.exists(self.path("bin")):
            os.mkdir(self.path("bin"))
            os.symlink("/bin/false", self.path("bin/false"))
        return self.path("bin")

    def test_the_cause_before_a_line_about_the_exit_code_is_shown(self):
        self.write("kubectl", KUBECTL)
        os.mkdir(self.path("pod"))
        os.chmod(self.write("pod/uname", "#!/bin/sh\necho Linux vax"), 0o755)
        self.assertRegex(self.on("exec:pod=sh kubectl").complaint,
                         "it is Linux vax.*exit code 1")

    def in_job(self, connect, code, *options, **variables):
        """Returns what `code` prints for each agent `n` of a Slurm job."""
        os.chmod(self.write("srun", SRUN), 0o755)
        variables = {"SLURM_" + name: str(value)
                     for name, value in variables.items()}
        return self.assert_ok(self.on(
            connect, f"for n in sys.agents(): print({code})", *options,
            PATH=self.folder + ":" + os.environ["PATH"], SLURM_JOB_ID="1",
            **variables)).text.splitlines()

    def test_agents_divide_the_cores_of_their_job(self):
        place = 'n.cores, host.env("NODE", on: n.name)'
        job = {"JOB_NUM_NODES": 3, "JOB_CPUS_PER_NODE": "3(x2),2"}
        for connect, more, expected in [
                ("slurm:", {}, ["3 0", "3 1", "2 2"]),
                ("slurm:3", {}, ["3 0", "3 1", "2 2"]),
                ("slurm:", {"NTASKS": 4}, ["2 0", "3 1", "2 2", "1 0"]),
                ("slurm:", {"CPUS_PER_TASK": 2}, ["2 any"] * 3),
                ("slurm:2", {}, ["1 any"] * 2),
                ("slurm:3 -wn1", {}, ["1 any"] * 3),
                ("slurm:2", {"STEP_ID": 0}, ["1 0", "1 1"])]:
            with self.subTest(connect=connect, **more):
                self.assertEqual(self.in_job(connect, place, **job, **more),
                                 expected)

    def test_only_a_shell_inside_a_step_overlaps(self):
        options = 'host.env("OPTIONS", on: n.name)'
        self.assertIn("--overlap",
                      self.in_job("slurm:1", options, STEP_ID=0)[0])
        self.assertNotIn("--overlap", self.in_job("slurm:1", options)[0])

    def test_a_job_that_exports_nothing_still_starts_agents(self):
        options, = self.in_job("slurm:1", 'host.env("OPTIONS", on: n.name)',
                               EXPORT_ENV="NONE")
        self.assertIn("--export=ALL /bin/sh", options)

    def test_agents_divide_or_share_the_gpus_of_their_job(self):
        os.chmod(self.write("squeue", "#!/bin/sh\necho $SLURM_ASKED"), 0o755)
        first = 'split(host.env("OPTIONS", on: n.name))[0]'
        job = {"NTASKS": 2, "JOB_CPUS_PER_NODE": 4, "CPUS_PER_TASK": 2}
        for connect, asked, expected in [
                ("slurm:", "gres:gpu:3", ["--gres=gpu:2", "--gres=gpu:1"]),
                ("slurm:", "gres/gpu:a100:2", ["--gres=gpu:a100:1"] * 2),
                ("slurm:", "gres:gpu", ["--overlap"] * 2),
                ("slurm:1", "gres:gpu:2", ["--overlap"]),
                ("slurm:1 --gres=none", "gres:gpu:2", ["-u"]),
                ("slurm:1", "N/A", ["-u"])]:
            self.assertEqual(self.in_job(connect, first, ASKED=asked, **job),
                             expected)

    def test_only_failures_in_a_row_end_the_submissions(self):
        os.chmod(self.write("srun", SHORT_JOBS), 0o755)
        done = self.on("slurm:1", END_JOBS,
                       PATH=self.folder + ":" + os.environ["PATH"])
        self.assertEqual(
            re.findall(r"submitted again(?:: (.))?", done.complaint),
            ["1", "2", "3", "", "1", "2", "3", ""], done.complaint)

    def test_a_time_limit_is_noticed_after_the_agent_has_ended(self):
        os.chmod(self.write("srun", LATE_MESSAGE), 0o755)
        note_pid = '_ = sh("echo $PPID > shell", jail: False)'
        # The order in which the shell reads its sockets still varies.
        for _ in range(10):
            done = self.on("slurm:1", note_pid + END_JOBS,
                           PATH=self.folder + ":" + os.environ["PATH"])
            self.assertIn("(its job reached its time limit), so it is "
                          "submitted again\n", done.complaint)
            os.remove(self.path("ended"))

    def test_an_agent_leaves_room_below_the_limit_of_its_container(self):
        if subprocess.run(["unshare", "-rm", "true"]).returncode != 0:
            self.skipTest("this machine refuses user namespaces")
        pod = "exec:a=unshare -rm sh " + self.write("pod", SMALL_POD)
        done = self.on(pod, agents.COUNT + """
_ = sys.gather([spawn count(10ms)])
sh("ps -o args= --ppid $(cat pid)", jail: False)""", "--place", "agents")
        # Two processes for turns share 448 MiB. Their arguments show that.
        self.assertIn(f" {224 << 20}\n", self.assert_ok(done).text)

    def test_a_launcher_may_lose_the_first_output(self):
        late = self.write("late", '"$@" | { read -r lost; exec cat; }')
        self.assertEqual(self.assert_ok(self.on(f"exec:a=sh {late}")).text,
                         "a\n")

    def test_the_timeout_in_the_configuration_of_ssh_holds(self):
        os.chmod(self.write("ssh", CONFIGURED_SSH), 0o755)
        for seconds, is_passed in ("60", False), ("none", True):
            self.assert_ok(self.on(
                "ssh:a", M31_SSH="", LIMIT=seconds,
                PATH=self.folder + ":" + os.environ["PATH"]))
            self.assertEqual("ConnectTimeout" in self.text_of("options"),
                             is_passed)

    def test_empty_items_of_a_list_are_skipped(self):
        for done in (self.on(",ssh:a,,ssh:b,"),
                     self.on("", NAMES, "--connect", "ssh:a,ssh:b"),
                     self.run_shell("-c", NAMES,
                                    M31_CONSTELLATION="ssh:a,,ssh:b,")):
            self.assertEqual((done.text, done.complaint), ("a b\n", ""))

    def test_an_empty_list_leaves_the_choice_to_the_environment(self):
        done = self.on("", M31_CONSTELLATION="ssh:a")
        self.assertEqual(done.text, "a\n")
        self.assertIn("empty list", done.complaint)

    def test_a_hanging_login_holds_up_no_other_host(self):
        done = self.assert_ok(self.on("ssh:stuck,ssh:good", """
print(sh.each("echo hey") | map(r => (r.node, r.state)))
print(sh.each("echo hey", timeout: 1s) | map(.state) | first)"""))
        self.assertEqual(done.text,
                         '[("stuck", "down"), ("good", "ok")]\ntimeout\n')
        self.assertIn("still waiting for stuck", done.complaint)

    def test_a_launcher_is_ended_in_order_however_the_shell_ends(self):
        self.write("stubborn", STUBBORN)
        for number in (signal.SIGINT, signal.SIGKILL):
            self.write("told", "")
            process = self.start("--connect", "exec:a=sh stubborn", "-c",
                                 'print("up"); stdin | count',
                                 stdin=subprocess.PIPE)
            self.assertEqual(process.stdout.readline(), b"up\n")
            process.send_signal(number)
            self.await_end_of_launcher()
            self.assertEqual(sorted(self.text_of("told").splitlines()),
                             ["input ended", "terminated"])

    def test_a_launcher_that_still_waits_is_ended(self):
        process = self.start(
            "--connect", "exec:a=sh -c 'echo $$ > pid; exec sleep 600'")
        agents.eventually(lambda: self.text_of("pid"))
        process.terminate()
        self.await_end_of_launcher()

    def test_a_damaged_copy_is_replaced(self):
        query = 'print([{n: 1}] | sql("select n + 1 as n from rows"))'
        damages = [
            lambda to: os.truncate(to + "/m31d", 100_000),
            lambda to: os.remove(to + "/libsqlite3.so.0"),
            lambda to: os.chmod(to + "/m31-parse", 0o600),
            lambda to: pathlib.Path(to, "m31-parse").write_bytes(
                bytes(os.path.getsize(to + "/m31-parse")))]
        for damage in [*damages, None]:
            done = self.assert_ok(self.on("ssh:a", query, "--attach"))
            self.assertEqual(done.text, "[{n: 2}]\n")
            copy, = glob.glob(self.path("cache/m31/*"))
            if damage:
                agents.eventually(lambda: not agents.runs_from(copy))
                damage(copy)

    @unittest.skipUnless(shell.RELEASE, "sanitizers need libraries")
    def test_the_copy_takes_only_the_c_library_from_its_machine(self):
        self.assert_ok(self.on("ssh:a"))
        copy, = glob.glob(self.path("cache/m31/*"))
        listed = subprocess.run(
            ["ldd", "m31d", "m31-parse", "m31-duck", "m31_json.so"], cwd=copy,
            capture_output=True, text=True, check=True).stdout
        taken = {line.split()[0] for line in listed.splitlines()
                 if "=>" in line and copy not in line}
        # A libstdc++ that was built for an older glibc also names libdl.
        self.assertEqual(taken - {"libdl.so.2"}, {"libc.so.6", "libm.so.6"})

    def test_without_a_home_a_temporary_folder_is_used(self):
        os.mkdir(self.path("tmp"))
        for home in ("-u HOME", "HOME=/dev/null"):
            self.assert_ok(self.on(f"exec:a=env -u XDG_CACHE_HOME {home}",
                                   TMPDIR=self.path("tmp")))
        self.assertEqual(len(glob.glob(self.path("tmp/*/*/m31d"))), 1)

    def test_an_installed_agent_of_the_same_build_is_not_copied(self):
        self.assert_ok(self.on(f"exec:a=env PATH={shell.BUILD_DIR}:/bin"))
        self.assertFalse(os.path.exists(self.path("cache/m31")))

    def on_another_architecture(self):
        """Lets `uname` report one, and returns where the home has its m31d."""
        os.makedirs(self.path("far/.local/bin"))
        os.chmod(self.write("far/uname", "#!/bin/sh\necho Linux vax"), 0o755)
        self.environment.update(HOME=self.path("far"),
                                PATH=self.path("far") + ":/usr/sbin:/bin")
        return self.path("far/.local/bin/m31d")

    def test_another_architecture_uses_its_installed_agent(self):
        os.symlink(os.path.join(shell.BUILD_DIR, "m31d"),
                   self.on_another_architecture())
        self.assertEqual(self.on("ssh:a").text, "a\n")
        self.assertFalse(os.path.exists(self.path("cache/m31")))

    def test_another_architecture_is_told_which_build_to_install(self):
        self.assert_ok(self.on("ssh:a"))  # A shared home may have a copy.
        installed = self.on_another_architecture()
        wanted = self.m31d("-V").stdout.strip()
        self.assertRegex(self.on("ssh:a").complaint,
                         f"it is Linux vax.* install {wanted} there(?! in)")
        os.chmod(self.write(installed, "#!/bin/sh\necho m31d 0.1-a"), 0o755)
        self.assertIn(f"install {wanted} there in place of m31d 0.1-a",
                      self.on("ssh:a").complaint)

    def test_names_are_unique_and_an_agent_is_listed_once(self):
        self.assertEqual(
            self.on("ssh:a:1,ssh:a:2,ssh:a-2,ssh:here,ssh:a:1").text,
            "a a-3 a-2 here-2\n")
        agent = self.agent("--name", "b", "--listen", "127.0.0.1:0")
        self.assertEqual(self.on(agent.address + ",local,ssh:b").text, "b\n")

    def test_a_machine_that_is_reached_twice_causes_no_warning(self):
        self.agent("--name", "b")
        done = self.on("local,ssh:b")
        self.assertEqual((done.text, done.complaint), ("b\n", ""))

    def test_a_local_agent_is_kept_beside_a_host_of_its_name(self):
        self.agent("--local", "1", "--name", "b")
        done = self.on("local,exec:b=env WHO=launched", """
for n in sys.agents(): print(host.env("WHO", on: n.name))""")
        self.assertEqual((sorted(done.text.splitlines()), done.complaint),
                         (["", "launched"], ""))

    def test_an_attached_session_computes_on_the_other_agents(self):
        self.assertEqual(self.on("ssh:web[1-3]", NAMES, "--attach").text,
                         "web2 web3\n")
        self.agent("--local", "1", "--name", "x")
        self.agent("--local", "1", "--name", "y")
        self.assertIn("y", self.on("local", NAMES, "--attach").text)

    def test_an_agent_makes_its_socket_again_after_a_logout(self):
        self.agent("--local", "1", "--name", "x")
        os.rename(self.path("m31"), self.path("removed"))
        agents.eventually(lambda: self.on("local").text == "x\n")


if __name__ == "__main__":
    unittest.main()
