"""A test case for the stores and sessions that release 99c04c60 has written.

In every store, make.m31, change.m31, tasks.m31 and derive.m31 made spaces with
history, dropped spaces, the records of three tasks, and files with lineage.
session.m31 started the services of each session, buy.m31 then ran twice, and
last.m31 ran last. In the shared store, all spaces are spread with two copies
of each shard. Never replace the archive. Its keys protect nothing.

  solo        a home with a local store and the durable session `shop`
  a, b, c     the homes of three killed members, with the session `shop`;
              c was killed before last.m31, so its shards lack those writes
  backup.mdb  a full backup of their store, made while c was down
  project     the files of the tasks, which ran in /mnt
  build       the output of `m31d -V`"""
import golden_homes
import golden_tasks

LOOK_AT_SESSION = """print(len(table), table[0], some | sumBy(.km), twice(2),
      net.lookup("/service/twice", Service[Int, Int]).call(21))"""


class SpacesTest(golden_tasks.TasksTest):
    golden = golden_homes.RELEASES / "99c04c60"
    address = "127.31.7.{}:31316"
    task_outputs = ("first", "count")

    def assert_session_is_back(self, home, store, agent):
        """The service answers before anybody attaches."""
        self.assert_service_has_its_state(home, store)
        self.assertEqual(self.m31sh(home, "--connect", agent, "--attach",
                                    "shop", "-c", LOOK_AT_SESSION),
                         self.expected("expected-session.txt"))
