"""How a table is read does not depend on where buffers end."""
import gzip
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(__file__), "..", "support"))
from shell import TORMENT, ShellTest  # noqa: E402

BUFFER_BYTES = 1024 if TORMENT else 1 << 20
FIRST_OF_B = "filter(r => r.n == 2) | map(r => show(r.a)) | take(1)"


class LookAhead(ShellTest):
    def check(self, reader, rows, expected):
        """The second file starts at several distances from a buffer's end."""
        mark = b"," if reader == "csv" else b"\t"
        header = b"a" + mark + b"n\n"
        for distance in (BUFFER_BYTES - 100, 8000, 200, 8):
            count = (BUFFER_BYTES - distance % BUFFER_BYTES) // 8
            self.write("a.txt", header + (b"10001" + mark + b"1\n") * count)
            for pack in (bytes, gzip.compress):
                self.write("b.txt", pack(header + rows))
                self.assert_prints(
                    f'files("?.txt") | {reader} | {FIRST_OF_B}', expected)

    def test_a_code_anywhere_makes_the_column_one_of_strings(self):
        for count in 8000, 8200:
            self.check("csv", b"10002,2\n" * count + b"01234,2\n", '"10002"')

    def test_a_path_within_reach_rules_out_escapes(self):
        start, path = b"x\\ty\t2\n", b"C:\\data\t2\n"
        self.check("tsv", start + b"x\t2\n" * 16000 + path, '"x\\\\ty"')
        self.write("b.txt", b"a\tn\n" + start + b"x\t2\n" * 17000 + path)
        self.assert_fails(self.code('files("b.txt") | tsv | count'), "escapes")


if __name__ == "__main__":
    unittest.main()
