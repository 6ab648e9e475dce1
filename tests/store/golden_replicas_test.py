#!/usr/bin/python3
"""The replicas that release 551ca8e has written open whole.

All stores in the archive were made by make.m31 and make-more.m31. In
`members` and `shared-local`, the second replica has make-more.m31 only in its
log. In `shared-local`, the third has to catch up."""
import pathlib
import sys
import tarfile
import unittest

TESTS = pathlib.Path(__file__).resolve().parent.parent
sys.path.append(str(TESTS / "constellation"))
import agents  # noqa: E402
import shared_store  # noqa: E402

GOLDEN = TESTS / "store/golden/551ca8e"


class GoldenReplicas(agents.AgentTest):
    def setUp(self):
        super().setUp()
        self.data = pathlib.Path(self.path("data/m31"))
        with tarfile.open(GOLDEN / "stores.tar.xz") as archive:
            archive.extractall(self.data)

    def output(self, *arguments):
        return self.assert_ok(self.run_shell(*arguments)).text

    def assert_whole(self, store):
        printed = "".join(self.output("--store", store, GOLDEN / script)
                          for script in ("look.m31", "change.m31"))
        self.assertEqual(printed, (GOLDEN / "expected.txt").read_text())
        self.assertIn("is sound",
                      self.output("store", "check", "--store", store))

    def test_the_local_store_and_the_backup(self):
        self.assert_whole(self.data / "local")
        self.output("store", "restore", self.data / "backup.mdb")
        self.assert_whole("local")

    def start_member(self, name):
        agent = self.agent("--name", name, "--cores", "1",
                           "--listen", "127.0.0.1:0")
        self.addCleanup(shared_store.crash, agent)
        return agent

    def assert_recovers(self, name):
        """Moves a replica to a machine that has a new key."""
        folder = self.data / "shared" / name
        folder.mkdir(parents=True)
        (self.data / "members" / name / "replica").rename(folder / "replica")
        self.start_member(name)
        self.assertEqual(self.m31d("invite").returncode, 0)
        agents.eventually(
            lambda: self.m31d("store", "recover", "--force").returncode == 0,
            "the store is recovered")
        self.assertIn("guest may only read",
                      self.m31d("store", "status").stdout)
        self.assert_whole("shared")

    def test_a_member_is_recovered_from_its_state(self):
        self.assert_recovers("a")

    def test_a_member_is_recovered_from_its_log(self):
        self.assert_recovers("b")

    def test_the_backup_is_restored_to_a_shared_store(self):
        self.start_member("fresh")
        self.assertEqual(self.m31d("store", "init").returncode, 0)
        self.output("store", "restore", "--store", "shared",
                    self.data / "backup.mdb")
        self.assert_whole("shared")

    def test_three_replicas_go_on_as_one_group(self):
        agent = self.agent("--local", "3", "--cores", "1")
        self.addCleanup(shared_store.crash, agent)
        shared_store.await_replicas(
            lambda: self.m31d("store", "status").stdout, voters=3)
        self.assert_whole("shared")
        read = ("--store", "shared", "-c",
                'sha256(fs.read("/notes/large.txt"))[0..16]')
        before = self.output(*read)
        agents.eventually(
            lambda: self.output(
                "--store", "shared", "-c",
                'fs.where("/notes/large.txt") | map(b => len(b.nodes))')
            == "2\n", "the large file becomes a block with two copies")
        self.assertEqual(self.output(*read), before)
        exported = self.output("store", "export", "--store", "shared")
        for replica in self.data.glob("shared-local/*/replica"):
            agents.eventually(
                lambda: self.run_shell("-c", 'fs.read("/notes/large.txt")',
                                       M31_STORE=str(replica)).status == 1,
                "the file is no longer in the state")
            self.assertTrue(
                self.output("store", "export", "--store", replica) == exported)
        self.assertEqual(list(self.data.glob("*/*/replaced-*")), [])
        self.assertNotIn("has stopped", str(agent))


if __name__ == "__main__":
    unittest.main()
