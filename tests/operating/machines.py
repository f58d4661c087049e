"""Virtual Debian 12 machines for the test of the manual. Needs root.

Each machine is a container that boots systemd, with its own root file system and network namespace. The machines share
one switch, which has no route to any other network.
"""
import contextlib
import os
import re
import shutil
import signal
import subprocess
from pathlib import Path

from fixtures import ROOT, wait_until

BASE_IMAGE = ROOT / "build/bare-debian"
PATH = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"


def run(*arguments: object) -> str:
    done = subprocess.run(
        [str(word) for word in arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=900
    )
    assert done.returncode == 0, f"{arguments}\n{done.stdout[-3_000:]}{done.stderr[-3_000:]}"
    return done.stdout


def prepare_base_image(package: Path, others: list[str]) -> None:
    """Creates or updates the base image. The machines cannot reach a mirror, so this function downloads everything that
    they need to install `package` and the Debian packages `others`, but does not install those.
    """
    sources = sorted(
        set(
            run(
                "apt-get",
                "indextargets",
                "--format",
                "deb $(REPO_URI) $(RELEASE) $(COMPONENT)",
                "Created-By: Packages",
                "Origin: Debian",
            ).splitlines()
        )
    )
    network = [line for line in run("apt-config", "dump", "Acquire").splitlines() if re.search("Proxy|Check-", line)]
    if not BASE_IMAGE.exists():
        proxy = [f"http_proxy={url}" for url in re.findall(r'::http::Proxy "(.+)"', "\n".join(network))]
        mirror = next(source.split()[1] for source in sources if source.split()[2] == "bookworm")
        shutil.rmtree(f"{BASE_IMAGE}.new", ignore_errors=True)
        run(
            "env",
            *proxy,
            "unshare",
            "--mount",
            "debootstrap",
            "--variant=minbase",
            "--include=systemd-sysv,dbus",
            "bookworm",
            f"{BASE_IMAGE}.new",
            mirror,
        )
        os.rename(f"{BASE_IMAGE}.new", BASE_IMAGE)
    (BASE_IMAGE / "etc/apt/sources.list").write_text("\n".join(sources))
    (BASE_IMAGE / "etc/apt/apt.conf.d/99here").write_text("\n".join([*network, 'APT::Install-Recommends "false";']))
    shutil.copy("/etc/hosts", BASE_IMAGE / "etc")
    for old in BASE_IMAGE.glob("root/*.deb"):
        old.unlink()
    shutil.copy(package, BASE_IMAGE / "root")
    run("chroot", BASE_IMAGE, "apt-get", "update")
    run("chroot", BASE_IMAGE, "apt-get", "install", "-y", "--download-only", f"/root/{package.name}", *others)
    (BASE_IMAGE / "etc/hosts").write_text("127.0.0.1 localhost\n")


class Namespace(contextlib.ExitStack):
    def __init__(self, name: str) -> None:
        super().__init__()
        self.name = f"parley-{os.getpid()}-{name}"
        run("ip", "netns", "add", self.name)
        self.callback(run, "ip", "netns", "delete", self.name)

    def ip(self, arguments: str) -> None:
        run("ip", "-n", self.name, *arguments.split())


class Machine(Namespace):
    """A machine with the address 192.0.2.`number`. close() kills it without a shutdown and deletes its disk."""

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
        run(
            "mount",
            "-t",
            "overlay",
            "overlay",
            "-o",
            f"lowerdir={BASE_IMAGE},upperdir={folder}/own,workdir={folder}/work,volatile",
            self.root,
        )
        self.callback(run, "umount", "--lazy", self.root)
        group = self.create_cgroups()
        container = self.enter_context(
            subprocess.Popen(
                [
                    "systemd-nspawn",
                    "--quiet",
                    "--boot",
                    "--register=no",
                    "--keep-unit",
                    "--console=passive",
                    "--link-journal=no",
                    "--resolv-conf=off",
                    "--capability=CAP_NET_ADMIN",
                    f"--machine={self.name}",
                    f"--directory={self.root}",
                    f"--network-namespace-path=/run/netns/{self.name}",
                ],
                stdin=subprocess.DEVNULL,
                stdout=subprocess.DEVNULL,
                stderr=self.enter_context((folder / "log").open("w")),
                preexec_fn=lambda: [(cgroup / "cgroup.procs").write_text("0") for cgroup in group],
            )
        )

        def find_init() -> str:
            assert container.poll() is None, f"machine {self.number} does not boot: {(folder / 'log').read_text()}"
            return subprocess.run(
                ["pgrep", "-P", str(container.pid), "-x", "systemd"], capture_output=True, text=True
            ).stdout

        self.init = int(wait_until(find_init, "systemd runs"))
        self.callback(os.kill, self.init, signal.SIGKILL)
        self.retry("systemctl is-active multi-user.target")

    def create_cgroups(self) -> list[Path]:
        """Creates cgroups for this machine below those of this process.

        Each machine needs its own, because systemd takes over all processes in the cgroup in which it starts.
        """
        groups = []
        for line in Path("/proc/self/cgroup").read_text().splitlines():
            _, kind, own = line.split(":", 2)
            tops = {"name=systemd": ["systemd"], "": ["unified", ""]}.get(kind, [])
            groups += [
                Path(f"/sys/fs/cgroup/{top}{own}") / self.name
                for top in tops
                if Path(f"/sys/fs/cgroup/{top}/cgroup.procs").exists()
            ]
        for group in groups:
            group.mkdir()
            self.callback(run, "find", group, "-depth", "-type", "d", "-delete")
        return groups

    def sh(self, script: str, **variables: str) -> str:
        """Runs a shell script as root on the machine, and returns its output."""
        return run(
            "nsenter",
            "--all",
            "--target",
            self.init,
            "env",
            "-i",
            "--chdir=/root",
            PATH,
            "HOME=/root",
            f"N={self.number}",
            *(f"{name}={value}" for name, value in variables.items()),
            "sh",
            "-ec",
            script,
        )

    def retry(self, script: str) -> str:
        """Repeats a shell script on the machine until it succeeds, for at most two minutes."""
        return self.sh(f"end=$(($(date +%s) + 120)); until {script}; do [ $(date +%s) -lt $end ]; sleep 0.2; done")
