#!/usr/bin/env python3
"""Runs libFuzzer on each parser for the given time.

    fuzz.py SECONDS [PARSER…]

The corpus, the log and any failing input are kept in build/fuzz/PARSER.
"""
import os
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from seed_inputs import seed_inputs

ROOT = Path(__file__).resolve().parents[2]
BUILD = ROOT / "build/fuzz"


def fuzz(parser: str, inputs: list[bytes], seconds: int) -> bool:
    folder = BUILD / parser
    (folder / "corpus").mkdir(parents=True, exist_ok=True)
    for number, content in enumerate(inputs):
        (folder / f"corpus/first-{number}").write_bytes(content)
    # -max_total_time and -timeout count wall-clock time, of which a busy machine gives the fuzzer only a part. The
    # result therefore also reports the CPU time.
    # -len_control makes libFuzzer try short inputs first. A custom mutator would otherwise turn that off.
    command = [
        BUILD / "tests/fuzz/parsers_fuzz",
        f"-max_total_time={seconds}",
        f"-timeout={max(20, seconds // 10)}",
        "-len_control=100",
        "corpus",
    ]
    with (folder / "log").open("wb") as log:
        fuzzer = subprocess.Popen(
            command, cwd=folder, env=os.environ | {"PARLEY_PARSER": parser}, stdout=log, stderr=log
        )
        _, status, usage = os.wait4(fuzzer.pid, 0)
    output = (folder / "log").read_text(errors="replace")
    summary = re.search(r"#(\d+)\s+DONE\s+cov: (\d+)", output) if status == 0 else None
    if summary is None:
        print(f"{parser}: FAILED\n{output[-5_000:]}", flush=True)
        return False
    print(
        f"{parser}: clean after {int(summary[1]):,} inputs and "
        f"{usage.ru_utime + usage.ru_stime:,.0f} s of CPU time, {summary[2]} edges",
        flush=True,
    )
    return True


def main() -> int:
    inputs = seed_inputs()
    if len(sys.argv) < 2 or not sys.argv[1].isdigit() or not set(sys.argv[2:]) <= set(inputs):
        sys.exit(f"{__doc__}\nParsers: {' '.join(inputs)}")
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        are_clean = list(
            pool.map(lambda parser: fuzz(parser, inputs[parser], int(sys.argv[1])), sys.argv[2:] or inputs)
        )
    return 0 if all(are_clean) else 1


if __name__ == "__main__":
    sys.exit(main())
