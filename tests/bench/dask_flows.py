"""The queries of agent_flows.py in Dask, on two workers of one thread each.
Each partition is reduced by the quickest means that Python and pandas have.

    dask_flows.py words|json
"""
import collections
import io
import logging
import sys

import dask.bytes
from dask.distributed import Client, LocalCluster

BLOCK = "16MiB"


def count_words(block):
    return collections.Counter(block.decode().split())


def top_words():
    _, (blocks,) = dask.bytes.read_bytes("words.txt", delimiter=b"\n",
                                         blocksize=BLOCK, sample=False)
    total = collections.Counter()
    for counts in dask.compute(*map(dask.delayed(count_words), blocks)):
        total.update(counts)
    return total.most_common(3)


def read_with_arrow(file, **options):
    import pandas
    return pandas.read_json(io.BytesIO(file.read().encode()), lines=True,
                            engine="pyarrow")


def top_cities():
    import dask.dataframe
    events = dask.dataframe.read_json("events.jsonl", lines=True,
                                      blocksize=BLOCK, engine=read_with_arrow)
    failed = events[events.status == 500]
    return failed.groupby("city").ms.sum().nlargest(3).compute().items()


def main():
    with LocalCluster(n_workers=2, threads_per_worker=1, host="127.0.0.1",
                      dashboard_address=None,
                      silence_logs=logging.CRITICAL) as cluster, \
            Client(cluster):
        rows = top_words() if sys.argv[1] == "words" else top_cities()
        print(*(cell for row in rows for cell in row), flush=True)


if __name__ == "__main__":
    main()
