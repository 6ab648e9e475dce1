#!/usr/bin/python3
"""M31 is required to use xeus, cppzmq, Boost.Context, LMDB and Catch2.

Including or linking a library is not enough, so this test reads which of its
functions our own object files refer to."""
import pathlib
import subprocess
import sys
import unittest

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "support"))
import shell  # noqa: E402

BUILD = pathlib.Path(shell.BUILD_DIR)


def symbols(*files):
    listing = subprocess.check_output(["nm", "--demangle", *files], text=True)
    # The compiler tags a function whose result contains a std::string.
    return listing.replace("[abi:cxx11]", "")


class RequiredLibraries(unittest.TestCase):
    def assert_uses(self, program, target, *names):
        """Our code in `target` refers to the names, and `program` has them."""
        objects = list(BUILD.glob(f"**/CMakeFiles/{target}.dir/**/*.o"))
        self.assertTrue(objects, f"the build has left out {target}")
        for listing in (symbols(*objects), symbols(BUILD / program)):
            self.assertEqual([name for name in names if name not in listing],
                             [])

    def test_xeus_dispatches_the_requests_of_the_kernel(self):
        self.assert_uses(
            "m31-kernel", "m31_jupyter", "xeus::xkernel::xkernel(",
            "xeus::xinterpreter::parent_header(",
            "xeus::xserver::notify_shell_listener(",
            "xeus::xserver::notify_control_listener(",
            "xeus::xhistory_manager::store_inputs(")

    def test_cppzmq_carries_the_messages_of_the_kernel(self):
        self.assert_uses("m31-kernel", "m31_jupyter", "zmq::message_t",
                         "zmq_bind")

    def test_boost_context_switches_native_fibrils(self):
        self.assert_uses("m31sh", "m31_runtime", "boost::context::fiber",
                         "jump_fcontext")

    def test_lmdb_holds_the_store(self):
        self.assert_uses("m31sh", "m31_store", "mdb_env_open",
                         "mdb_txn_commit")

    def test_catch2_runs_the_unit_tests(self):
        self.assert_uses("m31_tests_store", "m31_tests_store",
                         "Catch::AutoReg::AutoReg(", "Catch::AssertionHandler")

    def test_the_shell_does_not_carry_xeus(self):
        self.assertFalse("xeus" in symbols(BUILD / "m31sh"))


if __name__ == "__main__":
    unittest.main()
