#!/usr/bin/python3
"""Runs a command as a default container would:  container.py COMMAND..

The command and its children cannot create namespaces, so they get no jail.
Nothing else on the machine is affected.
"""
import ctypes
import errno
import os
import signal
import sys

ALLOW, FAIL_WITH, MASKED_EQUAL = 0x7FFF0000, 0x50000, 7  # from seccomp.h
NAMESPACE_FLAGS = [1 << 17, *(1 << bit for bit in range(25, 31))]
PREFIX = [sys.executable, os.path.abspath(__file__)]


class Comparison(ctypes.Structure):
    _fields_ = [("argument", ctypes.c_uint), ("operation", ctypes.c_int),
                ("mask", ctypes.c_uint64), ("value", ctypes.c_uint64)]


def refuse_namespaces():
    library = ctypes.CDLL("libseccomp.so.2")
    library.seccomp_init.restype = ctypes.c_void_p
    rules = ctypes.c_void_p(library.seccomp_init(ALLOW))

    def refuse(call, error, *comparisons):
        assert 0 == library.seccomp_rule_add_array(
            rules, FAIL_WITH | error,
            library.seccomp_syscall_resolve_name(call), len(comparisons),
            (Comparison * len(comparisons))(*comparisons))
    refuse(b"unshare", errno.EPERM)
    # A filter cannot see the flags of clone3. Programs then use clone.
    refuse(b"clone3", errno.ENOSYS)
    for flag in NAMESPACE_FLAGS:
        refuse(b"clone", errno.EPERM, Comparison(0, MASKED_EQUAL, flag, flag))
    assert library.seccomp_load(rules) == 0


if __name__ == "__main__":
    refuse_namespaces()
    for ignored_by_python in signal.SIGPIPE, signal.SIGXFSZ:
        signal.signal(ignored_by_python, signal.SIG_DFL)
    os.execvp(sys.argv[1], sys.argv[1:])
