#!/usr/bin/python3
"""A damaged checkpoint and a full disk are reported, and cost a durable
session nothing that the store has acknowledged."""
import pathlib
import unittest
import zlib

import durable
import machines
import seeds

PAGE = 4096
WRITE = 'fs.addSpace({key: "k", value: {n: Int}})\n' \
        'fs.invoke({k: "a", n: Int.incr}).n\n'


class Faults(durable.DurableTest):
    def damage_large_rows(self):
        """Only the pages in the middle of a sealed row are all random."""
        self.own_agent.kill()
        durable.await_end(durable.signal_sessions(self.folder))
        path, = pathlib.Path(self.path("data")).rglob("data.mdb")
        image = bytearray(path.read_bytes())
        for at in range(0, len(image), PAGE):
            if len(zlib.compress(image[at:at + PAGE])) > PAGE:
                image[at + PAGE // 2] ^= 1
        path.write_bytes(image)
        self.start_agent()

    def test_a_damaged_name_is_lost_alone(self):
        self.start_agent()
        self.output('small = 1; large = repeat("x", 100000)\n' + WRITE)
        self.damage_large_rows()
        done = self.cell('small + (fs.get({k: "a"})?.n ?? 0)')
        self.assertEqual(done.text, "2\n")
        self.assertIn("large (its saved value is damaged)", done.complaint)
        self.kill_session()
        self.assertNotIn("damaged", self.cell("small").complaint)

    def test_a_damaged_cell_ends_the_session_but_not_its_records(self):
        self.start_agent()
        text = seeds.generator().randbytes(50000).hex()
        self.output(f'fn f(): len("{text}")\n' + WRITE)
        self.damage_large_rows()
        self.assertRegex(self.cell("f()").complaint,
                         "checkpoint is damaged.*--end work")
        self.assertRegex(self.run_shell("sessions").text,
                         "work +died, durable .*damaged")
        self.assert_ok(self.run_shell("sessions", "--end", "work"))
        self.assertEqual(self.output(WRITE), "2")

    def test_on_a_full_disk_the_session_waits_and_says_why(self):
        machines.sh(f"mkdir {self.path('data')};"
                    f" mount -t tmpfs -o size=4m none {self.path('data')}")
        self.addCleanup(machines.sh, f"umount -l {self.path('data')}")
        self.start_agent()
        self.output("x = 1\n" + WRITE)
        machines.sh(f"cat /dev/zero >{self.path('data/other')} 2>&1 || true")
        process = self.start(*self.arguments(
            'large = repeat("x", 1000000)\n' + WRITE))
        self.assertRegex(process.stderr.readline().decode(),
                         "cannot be saved.*(full|space)")
        self.assertEqual(self.stored('fs.get({k: "a"})?.n'), "1")
        self.kill_session()
        pathlib.Path(self.path("data/other")).unlink()
        self.assertEqual(self.finish(process)[0], "2\n")
        self.assertEqual(self.output("x + len(large)"), "1000001")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
