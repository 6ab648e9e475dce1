"""A Ray actor that counts. Each line of input has a number of clients and the
calls of each, and is answered with the seconds and the sum of the answers."""
import asyncio
import sys
import time

import ray


@ray.remote
class Counter:
    total = 0

    def add(self, n):
        self.total += n
        return self.total


async def timed(counter, clients, calls):
    async def client():
        return sum([await counter.add.remote(1) for _ in range(calls)])
    await counter.add.remote(0)
    began = time.perf_counter()
    sums = await asyncio.gather(*(client() for _ in range(clients)))
    return time.perf_counter() - began, sum(sums)


def main():
    ray.init(include_dashboard=False, _node_ip_address="127.0.0.1",
             log_to_driver=False, logging_level="error")
    counter = Counter.remote()
    for line in sys.stdin:
        print(*asyncio.run(timed(counter, *map(int, line.split()))),
              flush=True)


if __name__ == "__main__":
    main()
