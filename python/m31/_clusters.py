"""Starts agents on the workers of Ray and Dask.

The code that runs on a worker is defined inside functions, so that it is sent
by value, and the worker does not have to import this package.
"""
from __future__ import annotations

import asyncio
import os
import secrets
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path
from threading import Event, Lock
from typing import Any, Iterator

from ._errors import SessionEnded
from ._relay import Relay, Remote, Start

AGENT_SOURCE = (Path(__file__).parent / "_agent.py").read_text()
RAY_PATIENCE_S = 20
DASK_PRIORITY = 1 << 30
DASK_CHECK_EVERY_S = 1


def limits(cores: int, memory_bytes: float | None) -> dict[str, str]:
    return {"M31_AGENT_CORES": str(cores),
            "M31_AGENT_MEMORY": str(int(memory_bytes or 0))}


@contextmanager
def agent_on_ray(node: Any, cores: int, gpus: float, closing: Event,
                 command: list[str]) -> Iterator[Remote]:
    import ray
    from ray.util.scheduling_strategies import NodeAffinitySchedulingStrategy

    def threads_of_user() -> str:
        """Unless the user has set OMP_NUM_THREADS, Ray sets it to the CPUs of
        the actor, and to 1 for a task without CPUs."""
        here = NodeAffinitySchedulingStrategy(
            ray.get_runtime_context().get_node_id(), soft=False)
        task = ray.remote(lambda: os.environ.get("OMP_NUM_THREADS", "1"))
        return str(ray.get(
            task.options(num_cpus=0, scheduling_strategy=here).remote()))

    class M31Agent:
        def start(self, *arguments: Any) -> None:
            if cores > 1 and os.environ.get("OMP_NUM_THREADS") == str(cores):
                if threads_of_user() != str(cores):
                    del os.environ["OMP_NUM_THREADS"]
            scope: dict[str, Any] = {}
            exec(AGENT_SOURCE, scope)
            self.agent = scope["Agent"](*arguments)

        def call(self, method: str, *arguments: Any) -> Any:
            return getattr(self.agent, method)(*arguments)

    # If the node is gone, Ray chooses another one, or has one started.
    actor = ray.remote(M31Agent).options(
        num_cpus=cores, num_gpus=gpus, max_concurrency=3,
        scheduling_strategy=NodeAffinitySchedulingStrategy(
            node["NodeID"], soft=True)).remote()
    try:
        share = cores / node["Resources"]["CPU"]
        started = actor.start.remote(
            command, limits(cores, share * node["Resources"].get("memory", 0)))
        for _ in range(RAY_PATIENCE_S * 10):
            if closing.is_set() or ray.wait([started], timeout=0.1)[0]:
                break
        if not ray.wait([started], timeout=0)[0]:
            asked = f"CPUs ({cores})" + (f" and GPUs ({gpus})" if gpus else "")
            raise TimeoutError(f"Ray has not granted its {asked}: wait "
                               "for other jobs, or pass a smaller `cores`")
        ray.get(started)
        yield lambda *words: ray.get(actor.call.remote(*words))
    finally:
        ray.kill(actor)


def ray_starts(address: bool | str, cores: int | None, gpus: float,
               closing: Event, resources: ExitStack) -> list[Start]:
    import ray
    if isinstance(address, str) and ray.is_initialized():
        raise ValueError("this process is already connected to Ray: pass "
                         "`ray=True` to use that cluster")
    if not ray.is_initialized():
        ray.init(address=address if isinstance(address, str) else "auto")
        resources.callback(ray.shutdown)
    nodes = [node for node in ray.nodes()
             if node["Alive"] and node["Resources"].get("GPU", 0) >= gpus]
    if gpus and not nodes:
        raise SessionEnded(f"no node of Ray has enough GPUs ({gpus}): add "
                           "one, or pass a smaller `gpus`")
    return [partial(agent_on_ray, node, min(own, cores or own), gpus, closing)
            for node in nodes if (own := int(node["Resources"].get("CPU", 0)))]


class DaskWorkers:
    """Gives each agent a worker of its own. Calls go through the scheduler,
    because a client can often reach nothing else."""

    def __init__(self, client: Any, cores: int | None) -> None:
        if not hasattr(client, "nthreads") or client.asynchronous:
            raise TypeError("`dask` takes a synchronous distributed.Client")
        self._client, self._cores = client, cores
        self._taken: set[str] = set()
        self._lock = Lock()

    def starts(self) -> list[Start]:
        return [self._agent] * len(self._client.nthreads())

    @contextmanager
    def _agent(self, command: list[str]) -> Iterator[Remote]:
        threads = self._client.nthreads()
        with self._lock:
            worker = min(threads.keys() - self._taken, default=None)
            if worker is None:
                raise LookupError("Dask has no worker left for this agent")
            self._taken.add(worker)
        with ExitStack() as stack:
            stack.callback(self._taken.remove, worker)
            name = f"m31-{secrets.token_hex(16)}"
            cores = min(threads[worker], self._cores or threads[worker])
            self._start(worker, name, command, limits(cores, None))
            stack.callback(self._release, worker, name)
            stack.callback(self._occupy(worker, name).release)
            yield partial(self._call, worker, name)

    def _occupy(self, worker: str, name: str) -> Any:
        """Submits a task that lasts as long as the agent. Dask does not retire
        a worker with a task that has seceded, and keeps using its threads."""
        def occupy() -> None:
            from distributed import get_worker, secede
            secede()
            if handle := get_worker().handlers.get(name):
                handle.await_stop()
        return self._client.submit(occupy, key=name, workers=[worker],
                                   priority=DASK_PRIORITY)

    def _start(self, worker: str, name: str, command: list[str],
               granted: dict[str, str]) -> None:
        """It adds a handler, because `run` writes a line of log each time."""
        def start(dask_worker: Any) -> None:
            scope: dict[str, Any] = {}
            exec(AGENT_SOURCE, scope)
            memory = str(dask_worker.memory_manager.memory_limit or 0)
            agent = scope["Agent"](command,
                                   {**granted, "M31_AGENT_MEMORY": memory})

            async def handle(method: str, arguments: Any) -> Any:
                if method == "release":
                    del dask_worker.handlers[name]
                    method = "stop"
                return await asyncio.to_thread(getattr(agent, method),
                                               *arguments)
            setattr(handle, "await_stop", agent.await_stop)
            dask_worker.handlers[name] = handle
        self._client.run(start, workers=[worker])

    def _call(self, worker: str, name: str, method: str, *words: Any) -> Any:
        return self._client.sync(
            self._send, worker,
            {"op": name, "method": method, "arguments": words},
            callback_timeout=5 if method == "release" else None)

    async def _send(self, worker: str, message: dict[str, Any]) -> Any:
        """Gives up once the worker has left the cluster. The scheduler would
        keep trying to connect to it, by default for 30 seconds."""
        scheduler = self._client.scheduler
        reply = asyncio.ensure_future(
            scheduler.broadcast(workers=[worker], msg=message))
        try:
            while True:
                await asyncio.wait([reply], timeout=DASK_CHECK_EVERY_S)
                if reply.done():
                    return reply.result()[worker]
                if not await scheduler.ncores(workers=[worker]):
                    raise ConnectionError(f"Dask has lost the worker {worker}")
        finally:
            reply.cancel()

    def _release(self, worker: str, name: str) -> None:
        with suppress(Exception):  # The worker or the client may be gone.
            if worker in self._client.nthreads():
                self._call(worker, name, "release")


def addresses_on(ray: bool | str, dask: Any, cores: int | None, gpus: float,
                 resources: ExitStack) -> list[str]:
    """Returns an address for each worker, until `resources` is closed."""
    closing = Event()
    clusters = {
        "ray": ray_starts(ray, cores, gpus, closing, resources) if ray else [],
        "dask": [] if dask is None else DaskWorkers(dask, cores).starts()}
    if not any(clusters.values()):
        raise SessionEnded("the cluster has no worker with a core: start "
                           "some, and wait until they have joined")
    relay = Relay({f"{name}-{number}": start
                   for name, starts in clusters.items()
                   for number, start in enumerate(starts, 1)})
    resources.callback(relay.close)
    resources.callback(closing.set)
    return relay.addresses()
