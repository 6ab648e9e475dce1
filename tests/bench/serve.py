"""net.serve under wrk, beside the same typed function in FastAPI. The load
generator shares the machine with the server that it measures."""
import contextlib
import http.client
import json
import pathlib
import re
import resource
import shutil
import socket
import statistics
import subprocess
import time

HERE = pathlib.Path(__file__).resolve().parent
TOKEN = "token-of-the-bench"
AUTHORIZATION = {"Authorization": "Bearer " + TOKEN}
CALL = "/price?item=pen&n=2"
PRICE = """prices = ["pen": 2.5, "ink": 7.0]
fn price(item: String, n: Int = 1) -> Float: n * prices[item]
"""
ROWS, READERS, EVENTS = 1_000_000, 1000, 1000
FILL = f"""
fs.addSpace({{key: {{id: Int}}, value: {{level: Int, text: String}}}})
for n in 0..{ROWS}: fs.put({{id: n, level: n % 1000, text: "entry \\(n)"}})
"""
QUERIES = """fn took(f: fn(Int) -> Int):
  began, found = clock.ticks(), 0
  for level in 0..1000: found += f(level)
  print(found, (clock.ticks() - began) / 1s)
took(level => len(fs.search({level})))
took(level => len(net.get("/fs/id?level=\\(level)")))"""


def free_port():
    with socket.create_server(("127.0.0.1", 0)) as probe:
        return probe.getsockname()[1]


def request(port, target, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    connection.request("GET" if body is None else "POST", target, body,
                       AUTHORIZATION)
    return connection.getresponse()


@contextlib.contextmanager
def running(bench, command, port):
    """Yields the process, and the seconds until its first response."""
    began = time.monotonic()
    process = subprocess.Popen(command, env=bench.environment,
                               stdout=subprocess.DEVNULL)
    try:
        while True:
            with contextlib.suppress(ConnectionError):
                request(port, CALL).read()
                break
            if process.poll() is not None:
                raise SystemExit(f"{command[0]} has ended")
            time.sleep(0.001)
        yield process, time.monotonic() - began
    finally:
        process.terminate()
        process.wait()


def ours(bench, port, code=PRICE, routes="price"):
    return running(bench, [
        bench.shell, "-c", f'{code}\nnet.serve({{{routes}}}, port: {port}, '
        f'token: "{TOKEN}").wait()'], port)


def fastapi(bench, port, workers):
    return running(bench, [
        "/usr/bin/python3", "-B", "-m", "uvicorn", "fastapi_price:app",
        "--app-dir", HERE, "--port", str(port), "--workers", str(workers),
        "--log-level", "error", "--no-access-log"], port)


def wrk(port, seconds, *options):
    return subprocess.Popen(
        ["wrk", "-t1", f"-d{seconds}s", "--latency", *options,
         "-H", "Authorization: Bearer " + TOKEN,
         f"http://127.0.0.1:{port}{CALL}"], stdout=subprocess.PIPE, text=True)


def result_of(load):
    """Returns the calls a second, and the 99th percentile in ms."""
    report = load.communicate()[0]
    if load.returncode or re.search("Non-2xx|Socket errors", report):
        raise SystemExit("some calls have failed:\n" + report)
    number, unit = re.search(r"99% +([\d.]+)(\w+)", report).groups()
    return (float(re.search(r"Requests/sec: +([\d.]+)", report)[1]),
            float(number) * {"us": 1e-3, "ms": 1, "s": 1e3}[unit])


def megabytes_of(pid):
    """The anonymous memory of a process and its children. That leaves out the
    store's pages, which belong to the page cache."""
    folder = pathlib.Path(f"/proc/{pid}")
    own = re.search(r"RssAnon:\s+(\d+)", (folder / "status").read_text())
    return int(own[1]) * 1024 / 1e6 + sum(
        megabytes_of(child) for each in folder.glob("task/*/children")
        for child in each.read_text().split())


def compare_calls(bench):
    servers = {"m31sh": lambda port: ours(bench, port)}
    if subprocess.run(["/usr/bin/python3", "-c", "import fastapi, uvicorn"],
                      capture_output=True, check=False).returncode == 0:
        servers["FastAPI, 1 worker"] = lambda port: fastapi(bench, port, 1)
        servers["FastAPI, 2 workers"] = lambda port: fastapi(bench, port, 2)
    samples = {name: [] for name in servers}
    for _ in range(bench.rounds):
        for name, start in servers.items():
            port = free_port()
            with start(port) as (_, first_s):
                answers = [json.load(request(port, target))
                           for target in (CALL, "/price?item=ink")]
                refusal = request(port, "/price?item=pen&n=two").status
                if answers != [5, 7] or refusal not in (400, 422):
                    raise SystemExit(f"{name} answers {answers}, {refusal}")
                result_of(wrk(port, 1, "-c32"))
                samples[name].append(
                    (*result_of(wrk(port, 4, "-c32")), first_s * 1e3))
    medians = {name: list(map(statistics.median, zip(*each)))
               for name, each in samples.items()}
    for name, (rate, slow_ms, first_ms) in medians.items():
        print(f"  {name:20} {rate:7.0f} calls/s, 99 % within {slow_ms:6.2f} "
              f"ms, first response after {first_ms:.0f} ms")
    rate, _, first_ms = medians.pop("m31sh")
    bench.goal("the first response, in ms", first_ms, 30)
    bench.goal("10,000 calls, in seconds", 10_000 / rate, 1)
    if medians:
        bench.goal("the better rate of FastAPI, as a share of ours",
                   max(each[0] for each in medians.values()) / rate, 1 / 3)


def measure_load(bench):
    # wrk has no option for a rate, so each connection pauses for 1 ms.
    script = pathlib.Path(bench.folder, "pause.lua")
    script.write_text("function delay() return 1 end\n")
    port = free_port()
    with ours(bench, port) as (process, _):
        rate, slow_ms = result_of(wrk(port, 10, "-c9", "-s", script))
        bench.goal(f"at {rate:.0f} calls/s, the 99th percentile in ms",
                   slow_ms, 1)
        load, sizes = wrk(port, 61, "-c32"), []
        for _ in range(6):
            time.sleep(10)
            sizes.append(megabytes_of(process.pid))
        print(f"  a minute at {result_of(load)[0]:.0f} calls/s, MB every "
              "10 s:", *(f"{each:.1f}" for each in sizes))
    bench.goal("the growth of memory, in MB", sizes[-1] - sizes[0], 1)


def measure_events(bench):
    most = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (min(most, 4096), most))
    port = free_port()
    with ours(bench, port, "to, events = chan(Int)", "to, events"):
        readers = [request(port, "/events") for _ in range(READERS)]
        began = time.monotonic()
        for first in range(0, EVENTS, 20):
            writers = [http.client.HTTPConnection("127.0.0.1", port)
                       for _ in range(20)]
            for n, each in enumerate(writers, first):
                each.request("POST", "/to", str(n), AUTHORIZATION)
            for each in writers:
                each.getresponse().read()
        size = 3 + sum(len(f"data: {n}\n\n") for n in range(EVENTS))
        texts = {each.read(size) for each in readers}
        took_s = time.monotonic() - began
    if [sorted(map(int, re.findall(rb"\d+", each))) for each in texts] != [
            list(range(EVENTS))]:
        raise SystemExit("the readers have seen different events")
    print(f"  {READERS} readers see {EVENTS} events in the same order, in "
          f"{took_s:.1f} s with the Python client")


def measure_store(bench):
    def run(code):
        return subprocess.run([bench.shell, "-c", code], env=bench.environment,
                              stdout=subprocess.PIPE, text=True,
                              check=True).stdout.split()

    run(FILL)
    ratios = []
    for _ in range(bench.rounds):
        expected, search_s, found, named_s = run(QUERIES)
        if found != expected:
            raise SystemExit(f"net.get finds {found} rows of {expected}")
        ratios.append(float(named_s) / float(search_s))
    bench.goal("a query by an index, in calls of fs.search",
               statistics.median(ratios), 2)
    port = free_port()
    with ours(bench, port, "", "fs") as (process, _):
        query, rows, peak = "?fmt=csv&limit=10000", 0, 0
        began = time.monotonic()
        while query:
            response = request(port, "/fs/id" + query)
            rows += response.read().count(b"\n") - 1
            query = (response.headers["Link"] or "")[1:].partition(">")[0]
            peak = max(peak, megabytes_of(process.pid))
        took_s = time.monotonic() - began
    if rows != ROWS:
        raise SystemExit(f"the pages have {rows} rows")
    bench.goal(f"{ROWS} rows as CSV in {took_s:.1f} s, MB", peak, 64)


def measure(bench):
    print("serve: a typed function with a token, over 32 connections; "
          "medians of interleaved runs")
    if shutil.which("wrk"):
        compare_calls(bench)
        measure_load(bench)
    else:
        print("  calls are not measured: wrk is not installed")
    measure_events(bench)
    measure_store(bench)
