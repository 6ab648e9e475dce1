"""The residents of steering.py as actors of Dask, on one worker.

    dask_actor.py IP COUNT...

It prints the address of a scheduler on IP, and waits for a worker to join.
Each actor holds COUNT integers, and the question COUNT - 1 selects it. A call
goes directly from the client to the worker.
"""
import logging
import sys

import numpy
from dask.distributed import Client, LocalCluster

import timed_calls


class Holder:
    def __init__(self, count):
        self.numbers = numpy.arange(count, dtype=numpy.int64)

    def get(self, index):
        return int(self.numbers[index])


def time_actors(client, counts):
    client.wait_for_workers(1, timeout=60)
    actors = {count - 1: client.submit(Holder, count, actor=True).result()
              for count in counts}
    timed_calls.answer_questions(
        lambda index: actors[index].get(index).result())


def main():
    address, *counts = sys.argv[1:]
    with LocalCluster(n_workers=0, host=address, dashboard_address=None,
                      silence_logs=logging.CRITICAL) as cluster, \
            Client(cluster) as client:
        print(cluster.scheduler_address, flush=True)
        time_actors(client, map(int, counts))


if __name__ == "__main__":
    main()
