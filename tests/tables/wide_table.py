"""A Parquet file with many row groups, of which queries use a small part."""
import os
import subprocess

import shell

SUMS = " | parquet | sumBy(.k, .n) | values | sum"


def write(path, rows, group_rows=20480):
    """Returns the size of the file. `n` and `k` are under a tenth of it."""
    subprocess.run(
        [os.path.join(shell.BUILD_DIR, "m31-duck"),
         "copy (select md5(i::text) a, i n, 'k' || i % 5 k, "
         "{x: md5('x' || i), y: [i % 3]} b, i % 7 m "
         f"from range({rows}) t(i)) "
         f"to '{path}' (format parquet, row_group_size {group_rows})"],
        check=True, env={**os.environ, "TMPDIR": os.path.dirname(path)})
    return os.path.getsize(path)
