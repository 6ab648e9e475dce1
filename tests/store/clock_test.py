#!/usr/bin/python3
"""Views of a store that was once written under a clock that was ahead."""
import subprocess
import unittest

from verify import shell

AHEAD = """#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int clock_gettime(clockid_t clock, struct timespec* now) {
  const int status = syscall(SYS_clock_gettime, clock, now);
  if (clock == CLOCK_REALTIME) now->tv_sec += 3600;
  return status;
}"""
VIEW = 'print(sandbox({fs: fs.at(%s)}).run(() => fs.get({item: "tea"})?.n))'


class Clock(shell.ShellTest):
    def view(self, moment):
        done = self.assert_ok(self.code(VIEW % moment))
        return done.text.strip(), "clock that was ahead" in done.complaint

    def test_the_present_has_all_writes(self):
        library = self.path("ahead.so")
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library,
                        self.write("ahead.c", AHEAD)], check=True)
        self.assert_ok(self.code("""
fs.addSpace({key: "item", value: {n: Int}, opts: {versioning: True}})
fs.put({item: "tea", n: 1})"""))
        self.assertEqual(self.view("time.now()"), ("1", False))
        self.assert_ok(self.code('fs.put({item: "rice", n: 0})',
                                 LD_PRELOAD=library))
        self.assert_ok(self.code('fs.put({item: "tea", n: 2}); fs.tag("t")'))
        self.assertEqual(self.view("time.now()"), ("2", True))
        self.assertEqual(self.view("time.now() - 1d"), ("None", True))
        self.assertEqual(self.view('"t"'), ("2", False))


if __name__ == "__main__":
    unittest.main()
