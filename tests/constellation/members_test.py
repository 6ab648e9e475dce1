#!/usr/bin/python3
"""Members come and go, on machines made of namespaces.

M31_TEST_RUNS=20 repeats the run of Figure 2.
"""
import os
import re
import unittest

import agents
import crawl
import machines
import seeds
import shell

NAMES = 'sys.nodes() | map(n => sh("hostname", on: n.name).trim()) | join(" ")'
WORK = """_ = sys.gather([spawn Int.incr(n, on: "{}") for n in 0..20])
[n.name for n in sys.nodes() if n.turns > 0]"""
WAITING = """waiting = [spawn Int.incr(n, on: "{}") for n in 0..20]
while len(sys.fibrils() | filter(f => "run" not in f.state)) < 20: None
print([n.name for n in sys.nodes() if n.turns > 0])
exit()"""


def on(member, code):
    return "m31sh", "--connect", member, "-c", code


class Members(crawl.CrawlTest):
    def machine(self, name):
        return machines.Machine(self, name)

    def setUp(self):
        super().setUp()
        self.big = self.machine("big").start_agent()
        self.laptop = self.machine("laptop").join_as_shell(self.big, "--login")

    def test_one_open_port_is_enough(self):
        old = self.machine("old").join(self.big, "--allow-login")
        far = self.machine("far").join(self.big, "--allow-login",
                                       "--listen", "0.0.0.0")
        self.assertNotRegex(old.output("ss", "-Hltn"), r"0\.0\.0\.0:\d")
        machines.sh(f"ip route add unreachable {far.ip}", self.laptop.as_root)
        self.assertEqual(self.laptop.output(*on("big", NAMES)),
                         "laptop big far old")
        self.assertEqual(self.big.output(*on("old", NAMES)), "big far old")
        self.assertEqual(self.laptop.output(*on("big", NAMES), "--attach"),
                         "big far old")
        self.assertEqual(self.laptop.output(
            *on("old", 'sh("hostname", on: "old")'), "--attach"), "old")
        self.assertRegex(self.laptop.output("m31d", "status"),
                         r"far +ready .* via big\nlaptop +shell .*\nold ")

    def test_no_member_is_special_and_each_restarts_as_it_was(self):
        far = self.machine("far").join(self.big, "--listen", "0.0.0.0:4000",
                                       "--label", "gpu")
        self.laptop.output("m31d", "status")
        self.big.agent.kill()
        far.agent.kill()
        self.machine("new").join(far.start_agent(), "--label", "ssd")
        for label, name in [("gpu", "far"), ("ssd", "new")]:
            self.assertEqual(
                self.laptop.output(*on("big", WORK.format(label))), name)
        self.assertIn("could not reach big",
                      far.run("m31d", "remove", "new")[2])
        self.big.start_agent().agent.await_log("members: new .*: removed")

    def test_drain(self):
        self.machine("old").join(self.big)
        self.laptop.output("m31d", "drain", "old")
        self.assertRegex(self.big.output("m31d", "status"), "old +draining")
        _, out, err = self.laptop.run(*on("big", WAITING.format("old")))
        self.assertEqual(out, "[]\n")
        self.assertEqual(err.count("so its fibrils wait"), 1)
        self.big.output("m31d", "drain", "--undo", "old")
        self.assertEqual(self.laptop.output(*on("big", WORK.format("old"))),
                         "old")
        self.assertIn("draining", self.laptop.output("m31d", "log", "old"))

    def test_a_removed_key_is_refused_at_once_everywhere(self):
        far = self.machine("far").join(self.big, "--allow-login",
                                       "--listen", "0.0.0.0")
        old = self.machine("old").join(self.big, "--allow-login")
        far.output("m31d", "admit", self.laptop.output("m31d", "key"))
        calls = [self.laptop.start(*on("big", f'''
sh("touch began; sleep 600", jail: False, on: "{each.name}")'''))
                 for each in (self.big, far, old)]
        for each in (self.big, far, old):
            agents.eventually((each.home / "began").exists)
        members = self.laptop.home / ".local/state/m31/constellation/members"
        before = members.read_text()
        self.assertEqual(old.run("m31d", "remove", "laptop"),
                         (0, "laptop: removed\n", ""))
        for call in calls:
            _, err = call.communicate(timeout=60 * shell.PATIENCE)
            self.assertIn("Unknown", err)
        self.assertIn("was removed", self.laptop.complaint(*on("big", "1")))
        members.write_text(before)
        said = self.laptop.complaint("m31d", "status")
        self.assertEqual(said.count("does not know this key"), 2)
        self.assertIn("m31d: old: ", said)
        members.unlink()
        self.assertIn("does not know this key", self.laptop.complaint(
            *on(f"m31://far/{far.output('m31d', 'key')}", "1")))
        self.laptop.join_as_shell(self.big, "--login")
        self.assertEqual(self.laptop.output(*on("big", NAMES)),
                         "laptop big far old")

    def test_a_login_has_to_be_asked_for_and_allowed(self):
        old = self.machine("old").join(self.big)
        self.assertIn("Denied: on old: that machine does not allow logins: "
                      "run `m31d --allow-login` there",
                      self.laptop.complaint(*on("big", NAMES)))
        old.output("m31d", "--allow-login")
        self.laptop.output(*on("big", NAMES))
        self.assertIn("cannot grant others",
                      old.complaint("m31d", "invite", "--login"))
        members = old.home / ".local/state/m31/constellation/members"
        members.write_text(members.read_text().replace("work ", "work,login "))
        for more in ([], ["--attach"]):
            said = old.complaint(*on("big", NAMES), *more)
            advice = re.search(r"m31d admit --login \w+", said)[0]
        self.big.output(*advice.split())
        self.assertEqual(old.output(*on("big", NAMES)), "old big")

    def test_no_other_member_is_attached_for_one_that_is_gone(self):
        self.machine("old").join(self.big, "--allow-login")
        self.laptop.output("m31d", "status")
        self.big.output("m31d", "remove", "old")
        self.assertIn("m31d status", self.laptop.complaint(
            *on("old", 'sh("hostname")'), "--attach"))

    def test_consent_to_logins_is_for_one_constellation(self):
        old = self.machine("old").join(self.big, "--allow-login")
        self.big.output("m31d", "remove", "old")
        old.agent.await_log("members: old .*: removed")
        other = self.machine("other").start_agent()
        old.output("m31d", "--join", other.invite())
        old.agent.await_log("nodes: other is ready")
        old.agent.await_log("members: other ")  # from then on it admits it
        self.assertIn("does not allow logins",
                      other.complaint(*on("old", NAMES)))

    def test_no_login_through_a_relay_that_may_not_log_in(self):
        self.machine("hub").join(self.big, "--listen", "0.0.0.0")
        old = self.machine("old").join(self.big, "--allow-login")
        old.agent.await_log("nodes: hub is ready")
        self.laptop.output("m31d", "status")
        self.big.agent.kill()
        said = self.laptop.complaint(*on("hub", 'sh("hostname", on: "old")'))
        self.assertIn("relays the connection is not allowed to log in", said)

    def test_single_roles(self):
        lent, user = (self.machine(role).start_agent(
            "--join", self.big.invite("--only", role))
            for role in ("work", "run"))
        self.assertEqual(lent.output(*on("big", WAITING.format("big"))), "[]")
        self.assertEqual(user.output(*on("big", WORK.format("work"))), "work")
        self.assertNotIn("run", self.laptop.output(*on("big", "sys.nodes()")))
        self.assertIn("roles", lent.complaint("m31d", "remove", "big"))

    def test_an_invitation_holds_once_and_not_for_long(self):
        one, other = self.machine("one"), self.machine("other")
        brief, once = self.big.invite("--seconds", "1"), self.big.invite()
        self.assertIn("--name", one.complaint("m31d", "join", once,
                                              "--name", "big"))
        one.output("sh", "-c", f"echo {once} | m31d join -")
        shell.let_time_pass(1.2)
        for invitation in (brief, once):
            self.assertIn("has expired or was already used",
                          other.complaint("m31d", "--join", invitation))
        self.big.complaint("m31d", "invite", "--seconds", "601")
        self.assertNotIn(once[-64:], str(self.big.agent))

    def test_an_agent_that_leaves_and_joins_again_keeps_its_port(self):
        new = self.machine("new").join(self.big, "--listen", "0.0.0.0")
        new.output("m31d", "leave")
        new.output("m31d", "--join", self.big.invite())
        saved = new.home / ".local/state/m31/constellation/listen"
        agents.eventually(saved.exists)
        new.agent.kill()
        new.start_agent()
        self.assertIn("new:3131", new.output("m31d", "status"))

    def test_mistakes_say_what_to_type(self):
        new, invitation = self.machine("new"), self.big.invite()
        for command, advice in [
                (("m31d", "invite"), "m31d &"),
                (("m31d", "status"), "m31d &"),
                (("m31d", "leave"), "m31d invite"),
                (("m31d", "join", invitation[:-1]), "m31d invite"),
                (("m31d", "join", invitation.replace(":3131", ":3132")),
                 "check the host and port"),
                (on(invitation[:-65], "1"), "m31d admit"),
                (on(invitation, "1"), "m31d join"),
                (on("big", "1"), "ssh:big")]:
            self.assertIn(advice, new.complaint(*command))
        self.assertIn("--connect AGENT --attach NAME", self.laptop.complaint(
            *on("big", "1"), "--attach", "big:work"))
        other = self.other_build("m31sh")
        self.assertIn("install the same build",
                      self.laptop.complaint(other, *on("big", "1")[1:]))

    def test_members_of_two_builds_join_and_relay(self):
        other = self.other_build("m31d")
        new = self.machine("new")
        new.start(other, "--cores", "1", "--join", self.big.invite())
        self.big.agent.await_log(r"link: new \(key \w+\) is connected")
        # The agent of `new` has no open port, so `big` relays to it.
        agents.eventually(
            lambda: re.search(r"(?s)big +ready .*\nnew +other build +1 .*",
                              self.laptop.run("m31d", "status")[1]))
        self.assertRegex(self.laptop.output("m31d", "status"),
                         r"via big\nnew has m31 \S+-0{12}, and this program")
        self.assertRegex(self.laptop.output(other, "status"),
                         r"big +other build .*\nlaptop .*\nnew +ready ")
        self.assertIn("is ready", self.laptop.output("m31d", "log", "new"))
        self.laptop.output("m31d", "drain", "new")
        agents.eventually(lambda: re.search(
            r"new +draining ", new.output(other, "status")))

    def test_a_host_name_that_is_loopback(self):
        new = self.machine("new")
        self.write("hosts", "127.0.1.1 big\n")
        self.assertRegex(self.laptop.complaint("m31d", "status"),
                         "`big` resolves to 127.0.1.1.*m31d --advertise IP")
        self.assertIn(self.big.ip, self.big.invite())
        new.join(self.big)

    def test_figure_2_while_members_come_and_go(self):
        others = [self.machine(name) for name in "abc"]
        invitation = self.big.invite("--advertise", self.big.ip)
        self.assertEqual(self.m31d("join", invitation).returncode, 0)

        def come_and_go():
            rng.shuffle(others)
            for each in others:
                each.join(self.big, *rng.choice([[], ["--listen", each.ip]]))
                agents.eventually(each.agent.computing, each.name)
            others[0].output("m31d", "drain")
            others[1].output("m31d", "leave")
            self.laptop.output("m31d", "remove", others[2].name)
            for each in others:
                agents.eventually(lambda: not each.agent.computing())
            others[0].output("m31d", "leave")
            for each in others:
                each.agent.kill()

        for seed in range(int(os.environ.get("M31_TEST_RUNS", 1))):
            rng = seeds.generator(seed)
            ran, _, _, lost, _ = self.crawl(
                "--connect", "big", "--place", ("agents", "away")[seed % 2],
                seed=seed, meanwhile=come_and_go)
            print(f"exact; {ran} turns ran, {lost} were lost")

    @unittest.skipUnless(shell.RELEASE, "its logs are too long")
    def test_the_commonest_errors_of_five_machines(self):
        everybody = [self.laptop, self.big] + [
            self.machine(name).join(self.big, "--allow-login")
            for name in "abc"]
        size = sum((each.home / "x.log").write_text("".join(
            f"info {n} {i}\nerror {n}\n" for n in range(30)
            for i in range(200 * n))) for each in everybody)
        before = self.big.network_bytes()
        found = self.laptop.output(*on(
            "big", 'sys.nodes() | flatMap(n => files("*.log", on: n.name)'
            ' | filter(l => "error" in l) | freq | pairs)'
            ' | sumBy(p => p[0], p => p[1]) | top(10)'))
        sent = self.big.network_bytes() - before
        print(f"{sent} bytes through the relay for {size} of logs")
        self.assertEqual(found, "\n".join(
            f"error {n}\t{1000 * n}" for n in range(29, 19, -1)))
        self.assertLess(sent, size / 20)


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
