"""Two nodes on one machine, each in its own namespaces. node.sh has the other safeguards."""

import fcntl
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack, contextmanager, suppress
from pathlib import Path

SOURCE = Path(__file__).resolve().parent
ADDRESSES = {"N1": "192.0.2.1/30", "N2": "192.0.2.2/30"}  # as in corosync.conf
NODES = list(ADDRESSES)
PATH = "/usr/sbin:/usr/bin:/sbin:/bin"
WITHOUT_REBOOT = ["setpriv", "--bounding-set=-sys_boot", "--inh-caps=-sys_boot"]
STOP_SIGNALS = {signal.SIGINT, signal.SIGTERM, signal.SIGHUP}
TIMEOUT = 240  # seconds for one step, many times what it takes on an idle machine


class LabError(Exception):
    """A command failed, or the lab did not reach the expected state."""


def run(*command, stdin=""):
    done = subprocess.run(
        command,
        input=stdin,
        env={"PATH": PATH},
        capture_output=True,
        text=True,
        timeout=TIMEOUT,
        check=False,
    )
    if done.returncode:
        message = f"{' '.join(command)}: {done.stderr.strip()}"
        raise LabError(message)
    return done.stdout


def wait_until(condition, description, interval=0.1):
    deadline = time.monotonic() + TIMEOUT
    while not condition():
        if time.monotonic() > deadline:
            message = f"waited {TIMEOUT} s for {description}"
            raise LabError(message)
        time.sleep(interval)


def start_time(stat):
    """Return when a process started, given the text of its /proc/PID/stat."""
    return stat.rpartition(")")[2].split()[19]


def is_zombie(stat):
    """Return whether a process has ended. The first of a namespace ends after all the others."""
    return stat.rpartition(")")[2].split()[0] == "Z"


class Lab:
    """The nodes of a lab. All state is in `folder`, so any process can operate them."""

    def __init__(self, folder):
        self.folder = Path(folder)

    def pid(self, node):
        """Return the ID of a node's first process, or None if the node is down."""
        with suppress(FileNotFoundError, ProcessLookupError):
            stat = (self.folder / node / "stat").read_text()
            pid = int(stat.split()[0])
            # Process IDs are reused. The start time shows whether this is still the same process.
            now = Path(f"/proc/{pid}/stat").read_text()
            if start_time(now) == start_time(stat) and not is_zombie(now):
                return pid
        return None

    def running_nodes(self):
        return [node for node in NODES if self.pid(node)]

    def run_on(self, node, *command, stdin=""):
        namespaces = ["--mount", "--uts", "--ipc", "--net", "--pid"]
        enter = ["nsenter", f"--target={self.pid(node)}", *namespaces]
        return run(*enter, *WITHOUT_REBOOT, *command, stdin=stdin)

    def start(self, node):
        folder = self.folder / node
        network = ["ip", "netns", "exec", (folder / "namespace").read_text()]
        others = ["unshare", "--mount", "--uts", "--ipc", "--pid", "--fork", "--kill-child"]
        own = [str(link.readlink()) for link in Path("/proc/self/ns").iterdir()]
        with (folder / "log/console.log").open("a") as console:
            # A node must outlive the adapter that starts it. conform ends the adapter's process
            # group, and every process that inherits CLUSCKPT_ADAPTER, so the node gets neither.
            process = subprocess.Popen(
                [*WITHOUT_REBOOT, *network, *others, "bash", SOURCE / "node.sh"],
                env={
                    "PATH": PATH,
                    "LAB": self.folder,
                    "LAB_HOST_NAMESPACES": " ".join(own),
                    "LAB_NODE": node,
                    "LAB_PYTHON": sys.executable,
                    "LAB_SOURCE": SOURCE,
                },
                start_new_session=True,
                stdin=subprocess.DEVNULL,
                stdout=console,
                stderr=console,
            )
        wait_until(lambda: self.pid(node) or process.poll() is not None, f"{node} to start")
        if not self.pid(node):
            message = f"{node} did not start: {Path(console.name).read_text()[-500:].strip()}"
            raise LabError(message)

    def crash(self, node):
        """Kill a node's first process, and wait until the kernel has ended all the others."""
        if pid := self.pid(node):
            with suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
            wait_until(lambda: not self.pid(node), f"{node} to end", interval=0.01)
        (self.folder / node / "stat").unlink(missing_ok=True)
        for marker in (self.folder / node / "running").iterdir():
            marker.unlink()


def create_files(folder):
    (folder / "etc").mkdir()
    shutil.copy(SOURCE / "corosync.conf", folder / "etc")
    shutil.copytree("/usr/lib/ocf/resource.d", folder / "ocf", symlinks=True)
    shutil.copytree(SOURCE / "ocf", folder / "ocf/lab")
    run("chmod", "-R", "a+rX", str(folder / "ocf/lab"))
    (folder / "variant").write_text("correct")
    for node in NODES:
        for name in ("corosync", "log", "running", "pacemaker/cib", "pacemaker/pengine"):
            (folder / node / name).mkdir(parents=True)
        for name in ("log", "pacemaker"):
            run("chown", "-R", "hacluster:haclient", str(folder / node / name))


def connect(namespaces):
    """Join two network namespaces with one veth pair. Neither has a route to anything else."""
    first, second = namespaces.values()
    run("ip", "-n", first, "link", "add", "ring", "type", "veth", "peer", "ring", "netns", second)
    for node, namespace in namespaces.items():
        # IPv6 would send multicast as soon as the link is up.
        setting = "/proc/sys/net/ipv6/conf/ring/disable_ipv6"
        run(
            "ip", "netns", "exec", namespace, "sh", "-c", f"[ ! -e {setting} ] || echo 1 >{setting}"
        )
        run("ip", "-n", namespace, "address", "add", ADDRESSES[node], "dev", "ring")
        run("ip", "-n", namespace, "link", "set", "ring", "multicast", "off", "up")
        run("ip", "-n", namespace, "link", "set", "lo", "up")


@contextmanager
def uninterrupted():
    """Delay Ctrl-C and the other stop signals until the block ends."""
    previous = signal.pthread_sigmask(signal.SIG_BLOCK, STOP_SIGNALS)
    try:
        yield
    finally:
        signal.pthread_sigmask(signal.SIG_SETMASK, previous)


@contextmanager
def running_lab(name, logs):
    """Start both nodes. Afterwards, copy their logs to `logs` and remove what was created."""
    namespaces = {node: f"{name}-{node}" for node in NODES}
    cleanup = ExitStack()
    try:
        with uninterrupted():
            for namespace in namespaces.values():
                run("ip", "netns", "add", namespace)  # fails if the name is taken
                cleanup.callback(run, "ip", "netns", "delete", namespace)
            lab = Lab(cleanup.enter_context(tempfile.TemporaryDirectory(prefix="clusckpt-lab-")))
        connect(namespaces)
        create_files(lab.folder)
        for node, namespace in namespaces.items():
            (lab.folder / node / "namespace").write_text(namespace)
            cleanup.callback(shutil.copytree, lab.folder / node / "log", logs / node)
            cleanup.callback(lab.crash, node)
        fcntl.flock(cleanup.enter_context((lab.folder / "power").open("w")), fcntl.LOCK_EX)
        for node in NODES:
            lab.start(node)
        yield lab
    finally:
        with uninterrupted():
            cleanup.close()
