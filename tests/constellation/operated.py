"""A durable job in a shared store, and what is done to its machines."""
import durable
import machines
import shared_store
from block_holders import poll, shared

DURABLE = ("--attach", "nightly", "--durable", "--store", "shared")
# The two numbers differ if a write is lost or repeated.
TICKING = """fs.addSpace({key: "job", value: {stored: Int, counted: Int}})
_ = fs.put({job: "tick", stored: 0, counted: 0}).job
fn tick():
  for counted in 1..10**9:
    _ = fs.invoke({job: "tick", stored: Int.incr, counted}).job
    sys.sleep(100ms)
job = spawn tick()"""
TICKS = 'for row in fs.space("job"): print(row.stored, row.counted)'


def assert_job_goes_on(member):
    def ticks():
        return member.run(*shared(TICKS))[1].split()
    before = poll(ticks, bool, "the count of the job")
    stored, counted = poll(ticks, lambda now: now and now != before,
                           "a further tick")
    member.test.assertEqual(stored, counted)


def power_off(member):
    shared_store.crash(member.agent)
    durable.await_end(durable.signal_sessions(f"{member.home}/"))


def set_host_name(member, name):
    machines.sh(f"hostname {name}", member.as_root)
