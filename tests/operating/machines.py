"""Bare Debian 12 machines that boot systemd, each with a root and a network namespace of its own, on one switch that leads
nowhere. Needs root."""
import contextlib
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from ground import ROOT, wait_until

BASE = ROOT / "build/bare-debian"
PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def run(*words: object) -> str:
    done = subprocess.run([str(word) for word in words], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=900)
    assert done.returncode == 0, f"{words}\n{done.stdout[-3_000:]}{done.stderr[-3_000:]}"
    return done.stdout


def prepare(package: Path, others: list[str]) -> None:
    """The machines reach no mirror: what they will install is downloaded for them, from this machine's."""
    sources = sorted(set(run("apt-get", "indextargets", "--format", "deb $(REPO_URI) $(RELEASE) $(COMPONENT)",
                             "Created-By: Packages", "Origin: Debian").splitlines()))
    network = [line for line in run("apt-config", "dump", "Acquire").splitlines() if re.search("Proxy|Check-", line)]
    if not BASE.exists():
        proxy = [f"http_proxy={url}" for url in re.findall(r'::http::Proxy "(.+)"', "\n".join(network))]
        mirror = next(source.split()[1] for source in sources if source.split()[2] == "bookworm")
        shutil.rmtree(f"{BASE}.new", ignore_errors=True)
        run("env", *proxy, "unshare", "--mount", "debootstrap", "--variant=minbase", "--include=systemd-sysv,dbus", "bookworm",
            f"{BASE}.new", mirror)
        os.rename(f"{BASE}.new", BASE)
    (BASE / "etc/apt/sources.list").write_text("\n".join(sources))
    (BASE / "etc/apt/apt.conf.d/99here").write_text("\n".join([*network, 'APT::Install-Recommends "false";']))
    shutil.copy("/etc/hosts", BASE / "etc")
    for old in BASE.glob("root/*.deb"):
        old.unlink()
    shutil.copy(package, BASE / "root")
    run("chroot", BASE, "apt-get", "update")
    run("chroot", BASE, "apt-get", "install", "-y", "--download-only", f"/root/{package.name}", *others)
    (BASE / "etc/hosts").write_text("127.0.0.1 localhost\n")


class Namespace(contextlib.ExitStack):
    def __init__(self, name: str) -> None:
        super().__init__()
        self.name = f"parley-{os.getpid()}-{name}"
        run("ip", "netns", "add", self.name)
        self.callback(run, "ip", "netns", "delete", self.name)

    def ip(self, words: str) -> None:
        run("ip", "-n", self.name, *words.split())


class Machine(Namespace):
    """At 192.0.2.`number`. close() pulls its plug, and its disk is gone."""

    def __init__(self, number: int) -> None:
        super().__init__(str(number))
        self.number = number

    def boot(self, switch: Namespace, folder: Path) -> None:
        switch.ip(f"link add port{self.number} up master switch type veth peer name eth0 netns {self.name}")
        self.callback(switch.ip, f"link delete port{self.number}")
        self.ip(f"address add 192.0.2.{self.number}/24 dev eth0")
        self.ip("link set eth0 up")
        self.root = folder / "root"
        for name in ("root", "own", "work"):
            (folder / name).mkdir(parents=True)
        self.callback(shutil.rmtree, folder)
        run("mount", "-t", "overlay", "overlay", "-o", f"lowerdir={BASE},upperdir={folder}/own,workdir={folder}/work,volatile", self.root)
        self.callback(run, "umount", "--lazy", self.root)
        group = self.make_groups()
        booted = self.enter_context(subprocess.Popen(
            ["systemd-nspawn", "--quiet", "--boot", "--register=no", "--keep-unit", "--console=passive", "--link-journal=no", "--resolv-conf=off",
             "--capability=CAP_NET_ADMIN", f"--machine={self.name}", f"--directory={self.root}", f"--network-namespace-path=/run/netns/{self.name}"],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=self.enter_context((folder / "log").open("w")),
            preexec_fn=lambda: [(each / "cgroup.procs").write_text("0") for each in group]))

        def find_init() -> str:
            assert booted.poll() is None, f"machine {self.number} does not boot: {(folder / 'log').read_text()}"
            return subprocess.run(["pgrep", "-P", str(booted.pid), "-x", "systemd"], capture_output=True, text=True).stdout
        self.init = int(wait_until(find_init, "systemd runs"))
        self.callback(os.kill, self.init, signal.SIGKILL)
        self.until("systemctl is-active multi-user.target")

    def make_groups(self) -> list[Path]:
        """Below this process's own control groups: each systemd takes all in its group for its own."""
        groups = []
        for line in Path("/proc/self/cgroup").read_text().splitlines():
            _, kind, own = line.split(":", 2)
            tops = {"name=systemd": ["systemd"], "": ["unified", ""]}.get(kind, [])
            groups += [Path(f"/sys/fs/cgroup/{top}{own}") / self.name for top in tops if Path(f"/sys/fs/cgroup/{top}/cgroup.procs").exists()]
        for group in groups:
            group.mkdir()
            self.callback(run, "find", group, "-depth", "-type", "d", "-delete")
        return groups

    def sh(self, script: str, **variables: str) -> str:
        return run("nsenter", "--all", "--target", self.init, "env", "-i", "--chdir=/root", PATH, "HOME=/root", f"N={self.number}",
                   *(f"{name}={value}" for name, value in variables.items()), "sh", "-ec", script)

    def until(self, script: str) -> str:
        return self.sh(f'end=$(($(date +%s) + 120)); until {script}; do [ $(date +%s) -lt $end ]; sleep 0.2; done')
