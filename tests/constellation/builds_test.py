#!/usr/bin/python3
"""What an agent serves to a client of another build, and what it refuses."""
import unittest

import agents
import protocol

OTHER_BUILD = b"0.0.9-000000000000"
LOG = protocol.SERVICES.index("log")


class Builds(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.server = self.agent("--name", "a", "--cores", "1")
        self.build = self.m31d("--version").stdout.split()[1].encode()

    def connect(self):
        return self.enterContext(protocol.connect(self.path("m31/a.socket")))

    def test_another_build_gets_no_slots(self):
        for build, slots in [(self.build, 2), (OTHER_BUILD, 0)]:
            link = protocol.Link(self.connect(), build)
            self.assertEqual(link.receive(),
                             protocol.encode(protocol.SLOTS, 1, slots))

    def test_the_turn_messages_of_another_build_are_refused(self):
        link = protocol.Link(self.connect(), OTHER_BUILD)
        link.receive()
        link.send(protocol.encode(protocol.FORGET, 1))
        with self.assertRaisesRegex(EOFError, "turns need the same build"):
            link.receive()

    def test_another_build_gets_the_log_but_no_login_or_mapper(self):
        link = protocol.Link(self.connect(), OTHER_BUILD)
        for name in ["call", "attach", "sessions", "end_session", "map"]:
            kind, text = link.ask(protocol.SERVICES.index(name))
            self.assertEqual(kind, "refused")
            self.assertRegex(text, "test has 0.0.9-0+: install the same build")
        kind, text = link.ask(LOG)
        self.assertEqual(kind, "done")
        self.assertIn("is ready", text)

    def test_an_unknown_service_only_ends_its_tunnel(self):
        link = protocol.Link(self.connect(), self.build)
        for service in [100, 256 + LOG, 1 << 63]:
            kind, text = link.ask(service)
            self.assertEqual(kind, "refused")
            self.assertIn(f"does not know service {service}:", text)
        self.assertEqual(link.ask(LOG)[0], "done")

    def test_another_wire_version_is_refused(self):
        for version in [b"", b"+", b"+0", b"+11", b"+1+2"]:
            self.connect().sendall(
                protocol.framed(protocol.hello(self.build, version)))
            theirs = (self.build + version).decode().replace("+", r"\+")
            self.server.await_log(
                f"refused: .* test has {theirs}: install the same build")

    def test_commands_accept_another_build(self):
        self.agent_of_another_build()
        status = self.m31d("status")
        self.assertEqual(status.returncode, 0, status.stderr)
        self.assertRegex(status.stdout, r"\na +ready .*\nb +other build +1 ")
        self.assertRegex(status.stdout, r"\nb has m31 \S+-0{12}, and this")
        self.assertIn("is ready", self.m31d("log", "b").stdout)

    def test_a_shell_refuses_another_build(self):
        self.agent_of_another_build()
        self.assert_fails(self.on_agents("1", connect="local:b"),
                          "-000000000000: install the same build")

    def agent_of_another_build(self):
        # The prefix drops the path of the usual m31d, which follows it.
        self.agent("--name", "b", "--cores", "1", prefix=(
            "sh", "-c", 'shift; exec "$0" "$@"', self.other_build("m31d")))


if __name__ == "__main__":
    unittest.main()
