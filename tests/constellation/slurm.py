"""A real Slurm with three nodes, on a machine of the test's own."""
import glob

import agents
import machines

NODES = ("n1", "n2", "n3")
CONFIGURATION = """ClusterName=test
SlurmctldHost=localhost
SlurmUser=user
SlurmdUser=user
AuthInfo=socket={home}/munge
PluginDir={plugins}
MailProg=/bin/true
StateSaveLocation={home}
SlurmdSpoolDir={home}/%n
SlurmctldPidFile={home}/controller.pid
SlurmdPidFile={home}/%n.pid
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SelectTypeParameters=CR_CPU_Memory
DefMemPerCPU=500
PreemptType=preempt/partition_prio
PreemptMode=CANCEL
SchedulerParameters=sched_interval=1
SlurmdParameters=config_overrides
NodeName=n[1-3] NodeHostname=localhost Port=[7001-7003] CPUs=4 RealMemory=4000
PartitionName=usual Nodes=ALL Default=YES PriorityTier=1
PartitionName=urgent Nodes=ALL PriorityTier=2
"""


class Cluster(machines.Machine):
    def __init__(self, test):
        super().__init__(test, "localhost")
        plugins, = glob.glob(f"{machines.SERVERS}/usr/lib/*/slurm-wlm")
        (self.home / "slurm.conf").write_text(
            CONFIGURATION.format(home=self.home, plugins=plugins))
        path = next(each for each in self.prefix if each.startswith("PATH="))
        self.prefix += [
            f"{path}:{machines.SERVERS}/usr/bin:{machines.SERVERS}/usr/sbin",
            f"LD_LIBRARY_PATH={plugins}", f"SLURM_CONF={self.home}/slurm.conf"]
        self.output("mungekey", "-k", "key")
        self.serve("munged", "-Ff", "--key-file=key", "--pid-file=munge.pid",
                   f"--socket={self.home}/munge", "--seed-file=seed")
        agents.eventually((self.home / "munge").exists)
        self.serve("slurmctld-wlm", "-D")
        for node in NODES:
            (self.home / node).mkdir()
            self.serve("slurmd-wlm", "-D", "-N", node, "-d",
                       machines.SERVERS / "usr/sbin/slurmstepd-wlm")
        idle = ("sinfo", "-h", "-p", "usual", "-t", "idle", "-o", "%D")
        agents.eventually(lambda: self.run(*idle)[1] == "3\n",
                          (self.home / "servers.log").read_text)

    def serve(self, *command):
        with open(self.home / "servers.log", "a") as log:
            self.start(*command, stdout=log, stderr=log)

    def jobs(self, *options):
        """Returns the numbers of the jobs of agents."""
        return self.output("squeue", "-h", "-n", "m31", "-o", "%A",
                           *options).split()
