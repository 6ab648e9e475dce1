"""How many cores a job can use, and what idle members cost.

A job saturates at its processor time over that of the shell's busiest thread.
More cores than that cannot help it, and the figure needs no large machine."""
import collections
import glob
import itertools
import pathlib
import random
import statistics
import subprocess
import threading
import time

import books as texts
import etcd_peer
import figure2
import mirror
import replicas

MEMBERS, THREADS, IDLE_S = 16, 64, 5
BOOKS, LINES_IN_BOOK, VOCABULARY, NAMES_IN_BOOK = 600, 50_000, 100_000, 100
CRAWLED_BOOKS, CRAWLED_LINES = 64, 5000
USERS = 2_000_000
AWAIT_AGENTS = ('while (sys.agents() | count(n => n.state == "ready")) < %d:'
                " sys.sleep(50ms)\n")
LINK_BYTES = "sys.links() | sumBy(link => link.sent + link.received)"
CHECKSUM = "| pairs | sumBy(p => len(p[0]) * p[1] * p[1])"
Job = collections.namedtuple("Job", "before code answer")
Cost = collections.namedtuple("Cost",
                              "all_s busiest_s wall_s shell_s link_bytes")


def checksum(counts):
    return sum(len(word) * count * count for word, count in counts.items())


def write_books(folder):
    """Each book has its own choice of lines, whose words follow Zipf's law,
    and some names of its own. Returns the counts of all words."""
    draw, counts = random.Random(1), collections.Counter()
    weights = list(itertools.accumulate(
        1 / rank for rank in range(1, VOCABULARY + 1)))
    words = [f"word{rank}" for rank in range(VOCABULARY)]
    lines = [" ".join(draw.choices(words, cum_weights=weights, k=10)) + "\n"
             for _ in range(500_000)]
    times = collections.Counter()
    for number in range(BOOKS):
        names = [f"name{number}x{each}\n" for each in range(NAMES_IN_BOOK)]
        drawn = names + draw.choices(lines, k=LINES_IN_BOOK)
        times.update(drawn)
        (folder / f"book{number}.txt").write_text("".join(drawn))
    for line, count in times.items():
        for word in line.split():
            counts[word] += count
    return counts


def flow_jobs(folder):
    words = Job("", f'files("{folder}/book*.txt") | split | freq {CHECKSUM}',
                checksum(write_books(folder)))
    with open(folder / "rows.csv", "w") as file:
        file.write("user,amount,note\n")
        file.writelines(f"u{row * 7919 % USERS},{row % 10},some words\n"
                        for row in range(4 * USERS))
    kept = Job("", f'(kept = files("{folder}/rows.csv") | csv'
               ' | countBy(.user); len(kept) + kept["u0"])', USERS + 4)
    return {"the word count": words, "a Map of many keys": kept}


def crawl_job(folder):
    books = []
    for number in range(CRAWLED_BOOKS):
        with open(folder / f"book{number}.txt", "rb") as file:
            books.append((f"{number}.txt",
                          b"".join(itertools.islice(file, CRAWLED_LINES))))
    server = mirror.Mirror(books, page_books=CRAWLED_BOOKS)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    program = pathlib.Path(figure2.PROGRAM).read_text().split("\nseed = ")[0]
    seed = f"//127.0.0.1:{server.port}/robot/harvest"
    return Job(program, f'(_ = sys.spawn(main, ["{seed}"])[1].recv();'
               ' fs.get({word: "word9"})?.freq ?? 0)',
               texts.words_of_all(books)[b"word9"])


def processor_s_with_children(pid):
    """The children that have ended count too."""
    try:
        fields = pathlib.Path(f"/proc/{pid}/stat").read_text().split(")")[-1]
        children = " ".join(pathlib.Path(path).read_text() for path
                            in glob.glob(f"/proc/{pid}/task/*/children"))
    except OSError:
        return 0
    return (sum(map(int, fields.split()[11:15])) / 100
            + sum(map(processor_s_with_children, children.split())))


def seconds_of_threads(pid):
    return {path: int(pathlib.Path(path).read_text().split()[0]) / 1e9
            for path in glob.glob(f"/proc/{pid}/task/*/schedstat")}


def cost_of(group, job, options, agents):
    code = (AWAIT_AGENTS % len(agents) + job.before
            + f'\nprint("ready")\nfor _ in stdin: print({job.code})'
            + f"\nprint({LINK_BYTES})")
    environment = {**group.environment(), "XDG_DATA_HOME": str(
        group.folder / f"data{time.monotonic_ns()}")}
    with subprocess.Popen(["m31sh", *options, "-c", code], env=environment,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE,
                          text=True) as shell:
        def used():
            return (sum(map(processor_s_with_children, [shell.pid, *agents])),
                    seconds_of_threads(shell.pid), time.perf_counter(),
                    processor_s_with_children(shell.pid))
        shell.stdout.readline()
        before = used()
        print(file=shell.stdin, flush=True)
        answer = shell.stdout.readline().strip()
        if answer != str(job.answer):
            raise SystemExit(f"{job.code} gives {answer}, not {job.answer}")
        after = used()
        link_bytes = int(shell.communicate()[0])
    return Cost(after[0] - before[0],
                max(seconds - before[1].get(thread, 0)
                    for thread, seconds in after[1].items()),
                after[2] - before[2], after[3] - before[3], link_bytes)


def start_members(group):
    names = [replicas.NAMES[0], *(f"m{n}" for n in range(1, MEMBERS))]
    for name in names:
        address = f"127.0.0.1:{etcd_peer.free_ports(1)[0]}"
        group.start(name, "--listen", address, "--advertise", address,
                    "--cores", "1", "--allow-login",
                    *(["--join", group.invitation()] if group.agents else []))
    group.run("m31d", "join", "--name", "shell",
              group.run("m31d", "invite", "--login", on=names[0]))
    return [agent.pid for agent in group.agents.values()]


def measure_idle(agents):
    time.sleep(IDLE_S)
    before = replicas.processor_s(agents)
    time.sleep(IDLE_S)
    share = (replicas.processor_s(agents) - before) / IDLE_S / len(agents)
    print(f"  an idle member takes {100 * share:.2f} % of a core")


def measure(bench):
    print(f"scale: {MEMBERS} members with one core each, or {THREADS} threads")
    with replicas.Group(bench) as group:
        jobs = flow_jobs(group.folder)
        size = sum(book.stat().st_size for book in group.folder.glob("book*"))
        print(f"  the {BOOKS} books have {size / 1e6:.0f} MB")
        jobs["Figure 2"] = crawl_job(group.folder)
        agents = start_members(group)
        measure_idle(agents)
        places = {
            "one thread": (["--processors", "1"], []),
            "threads": (["--processors", str(THREADS)], []),
            "members": (["--connect", replicas.NAMES[0], "--place", "agents"],
                        agents)}
        runs = collections.defaultdict(list)
        for _ in range(min(bench.rounds, 3)):
            for name, place in itertools.product(jobs, places):
                runs[name, place].append(
                    cost_of(group, jobs[name], *places[place]))
    cores = {key: statistics.median(run.all_s / run.busiest_s for run in each)
             for key, each in runs.items()}
    for (name, place), each in runs.items():
        all_s, _, wall_s, shell_s, link_bytes = replicas.medians(each)
        print(f"  {name}, {place}: {wall_s:.1f} s, {all_s:.1f} s of processor"
              f" time, saturates at {cores[name, place]:.1f} cores")
        if place == "members":
            print(f"    the shell: {shell_s:.2f} s of processor time, and"
                  f" {link_bytes / 1e6:.1f} MB on its links")
    for name, place, least in [("the word count", "members", 100),
                               ("the word count", "threads", 20),
                               ("a Map of many keys", "members", 10),
                               ("Figure 2", "members", 12)]:
        bench.goal(f"{name}, {place}: the busiest thread's share, in %",
                   100 / cores[name, place], 100 / least)
    bench.goal("the word count, threads: processor time, in that of one",
               statistics.median(many.all_s / one.all_s for one, many in zip(
                   runs["the word count", "one thread"],
                   runs["the word count", "threads"])), 1.5)
