#!/usr/bin/python3
"""The state of a service of release 15f4807 is never read as another type.

That release ran each paragraph of retyped.m31 as a cell of the durable
session `shop`, and was then killed. Never replace the archive."""
import unittest

import golden_homes
import machines

TAKE_OVER = """_ = net.service("%s",
  (total: %s, n: Int) => (total, "\\(total)"),
  resume: True).call(0) | print"""


class Retyped(golden_homes.HomesTest):
    golden = golden_homes.RELEASES / "15f4807"
    archive = "retyped.tar.xz"
    address = "127.31.6.{}:31316"

    def take_over(self, name, type_name):
        return self.run_shell("--connect", "local", "--attach", "shop", "-c",
                              TAKE_OVER % (name, type_name), **self.of("solo"))

    def test_each_state_keeps_its_type_or_is_refused(self):
        self.start_member("solo")
        self.assertIn("has the type Int, not Float",
                      self.take_over("redefined", "Float").complaint)
        self.assertEqual(self.take_over("redefined", "Int").text, "7\n")
        self.assertIn("has the type Float, not Int",
                      self.take_over("restarted", "Int").complaint)
        self.assertEqual(self.take_over("restarted", "Float").text, "1.5\n")
        self.assertRegex(self.take_over("unclear", "Int").complaint,
                         "has not saved which of the types Int and Float")


if __name__ == "__main__":
    machines.isolate()
    unittest.main()
