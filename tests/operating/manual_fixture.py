"""The base class of the tests that follow the operator's manual on simulated machines (systemd-nspawn containers), and
the ACME server that they use.
"""
import json
import os
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

from fixtures import NEW_KEY_OPTIONS, PASSWORD, ROOT, TIMEOUT_S, ProgramTest
from machines import Machine, Namespace, prepare_base_image
from manual import PAGES, shell_blocks

DNS_RECORDS = re.findall(r"^chat\.example\.org\. \d+ IN A (\S+)", PAGES["one-address"], re.MULTILINE)
DOCTOR = "parley cluster doctor"
INVITATION_LINK = re.compile(r"^https://[\w.]+/#/invite/\w+", re.MULTILINE)
# The machines have no terminal, so this shell function answers the password prompt of `parley`.
TYPE_PASSWORD = f'parley() {{ echo {PASSWORD} | command parley --password-stdin "$@"; }}\n'
# The machines that run no node, each identified by the last byte of its IP address.
LAPTOP, PROXY, ACME = 50, 60, 70

LETS_ENCRYPT = "acme-v02.api.letsencrypt.org"
PEBBLE_SETTINGS = {
    "listenAddress": "127.0.0.1:14000",
    "managementListenAddress": "127.0.0.1:15000",
    "certificate": "/root/acme.crt",
    "privateKey": "/root/acme.key",
    "tlsPort": 443,
    "httpPort": 80,
}
# An nginx configuration that lets Pebble, the test ACME server, stand in for Let's Encrypt. The two servers publish the
# ACME directory (the list of an ACME server's URLs) under different paths. Only that path must be translated, because
# Pebble builds all further URLs from the Host header.
PEBBLE_PROXY = """server {
    listen 443 ssl; ssl_certificate /root/acme.crt; ssl_certificate_key /root/acme.key;
    proxy_set_header Host $host;
    location = /directory { proxy_pass https://127.0.0.1:14000/dir; }
    location / { proxy_pass https://127.0.0.1:14000; }
}"""


class ManualTest(ProgramTest):
    def load_steps(self, pages: Iterable[str]) -> None:
        """Reads the shell blocks of these pages. The test must run every one of them."""
        self.steps = shell_blocks(pages)
        self.steps_run: set[str] = set()
        self.nodes: dict[int, Machine] = {}

    def prepare_machines(self, package: Path) -> None:
        prepare_base_image(package, ["caddy", "curl", "keepalived", "nginx"])
        self.switch = self.enterContext(Namespace("switch"))
        self.switch.ip("link add switch up type bridge")

    def step(self, comment: str, *machines: Machine, prelude: str = "", **variables: str) -> str:
        """Runs the manual's shell block that starts with `comment` on each machine, and returns the output. The shell
        code `prelude` runs before the block, and `variables` are added to the environment.
        """
        print(f"{[machine.number for machine in machines]}: {comment}", flush=True)
        self.steps_run.add(comment)
        return "".join(machine.sh(prelude + self.steps[comment], **variables) for machine in machines)

    def step_on_host(self, comment: str) -> None:
        """Runs a shell block in the top folder of this source tree."""
        self.steps_run.add(comment)
        subprocess.run(["sh", "-ec", self.steps[comment]], cwd=ROOT, check=True)

    def boot(self, number: int) -> Machine:
        machine = self.enterContext(Machine(number))
        machine.boot(self.switch, self.folder / str(number))
        self.point_name_at(machine, *DNS_RECORDS)
        if (self.folder / "acme.crt").exists():
            # Make the machine trust the test ACME server's certificate. That takes effect later, when the package
            # ca-certificates is installed. The installation adds every file in /usr/local/share/ca-certificates to the
            # trusted CAs.
            (machine.root / "usr/local/share/ca-certificates").mkdir(parents=True, exist_ok=True)
            shutil.copy(self.folder / "acme.crt", machine.root / "usr/local/share/ca-certificates")
        return machine

    def point_name_at(self, machine: Machine, *addresses: str) -> None:
        """Makes chat.example.org resolve to these addresses on the machine."""
        (machine.root / "etc/hosts").write_text(
            f"127.0.0.1 localhost\n192.0.2.{ACME} {LETS_ENCRYPT}\n"
            + "".join(f"{address} chat.example.org\n" for address in addresses)
        )

    def start_acme_server(self) -> None:
        """Starts pebble under Let's Encrypt's name, so that the manual's commands need no extra flags.

        The machines that boot afterwards trust that server. None of them has a route to the real Let's Encrypt.
        """
        self.command(
            "openssl",
            "req",
            "-x509",
            *NEW_KEY_OPTIONS,
            "-keyout",
            "acme.key",
            "-out",
            "acme.crt",
            "-subj",
            "/CN=Test ACME server",
            "-addext",
            f"subjectAltName=DNS:{LETS_ENCRYPT}",
        )
        self.acme = self.boot(ACME)
        for file in (
            self.folder / "acme.key",
            self.folder / "acme.crt",
            shutil.which("pebble") or ROOT / "build/unpacked/usr/bin/pebble",
        ):
            shutil.copy(file, self.acme.root / "root")
        (self.acme.root / "root/pebble.json").write_text(json.dumps({"pebble": PEBBLE_SETTINGS}))
        self.acme.sh(
            """apt-get install -y nginx curl
                        echo "$PROXY" >/etc/nginx/conf.d/pebble.conf
                        systemctl restart nginx
                        systemd-run --unit=pebble --setenv=PEBBLE_VA_NOSLEEP=1 /root/pebble """
            "-config /root/pebble.json",
            PROXY=PEBBLE_PROXY,
        )
        (self.folder / "pebble-root.crt").write_text(self.acme.retry("curl -fsk https://127.0.0.1:15000/roots/0"))

    def open_in_chromium(self, machine: Machine, url: str, address: str, trusts_pebble: bool = True) -> str:
        """Opens `url` in Chromium on the machine's network, with chat.example.org resolving to `address`. Returns
        Chromium's error output and the page that it shows.
        """
        home = self.folder / f"browser-{trusts_pebble}"
        if not home.exists():
            (home / ".pki/nssdb").mkdir(parents=True)
            self.command("certutil", "-d", f"sql:{home}/.pki/nssdb", "-N", "--empty-password")
            if trusts_pebble:
                self.command(
                    "certutil",
                    "-d",
                    f"sql:{home}/.pki/nssdb",
                    "-A",
                    "-t",
                    "C,,",
                    "-n",
                    "pebble",
                    "-i",
                    "pebble-root.crt",
                )
        return subprocess.run(
            [
                "ip",
                "netns",
                "exec",
                machine.name,
                "chromium",
                "--headless",
                "--no-sandbox",
                "--disable-gpu",
                "--disable-background-networking",
                "--no-proxy-server",
                f"--host-resolver-rules=MAP chat.example.org {address}",
                "--virtual-time-budget=10000",
                "--dump-dom",
                url,
            ],
            env={"PATH": os.environ["PATH"], "HOME": str(home)},
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=TIMEOUT_S,
        ).stdout

    def expect_all_vote(self) -> None:
        self.nodes[1].retry(f"{DOCTOR} && {DOCTOR} | grep 'working voters: {len(self.nodes)} of {len(self.nodes)}'")

    def inbox(self, machine: Machine) -> list[str]:
        return [json.loads(line)["body"] for line in machine.sh("parley --json --timeout 60 inbox").splitlines()]
