#!/usr/bin/env python3
"""Generates the diagrams in docs/images/lab that the README and the manual show, with `parley-lab replay --svg`.

NAME.svg shows src/lab/counterexamples/NAME.json under its own protocol, and NAME-raft.svg shows the same faults under
Raft. To add a diagram, link to it from a page and run this script.
"""
import json
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from reference_page import ROOT, parse_arguments

IMAGES = ROOT / "docs/images/lab"
TRACES = ROOT / "src/lab/counterexamples"


def linked_names() -> set[str]:
    pages = [ROOT / "README.md", *(ROOT / "docs").rglob("*.md")]
    return {
        name for page in pages for name in re.findall(r"images/lab/([\w-]+)\.svg", page.read_text(encoding="utf-8"))
    }


def draw(build: Path, name: str) -> bytes:
    source = TRACES / f"{name.removesuffix('-raft')}.json"
    if not source.exists():
        sys.exit(f"A page links to {name}.svg, but {source.relative_to(ROOT)} does not exist.")
    trace = json.loads(source.read_text(encoding="utf-8"))
    if name.endswith("-raft"):
        trace |= {"protocol": "raft", "title": "The same faults"}
    with tempfile.TemporaryDirectory() as folder:
        trace_file, output = Path(folder) / "trace.json", Path(folder) / "diagram.svg"
        trace_file.write_text(json.dumps(trace), encoding="utf-8")
        subprocess.run(
            [build / "parley-lab", "replay", trace_file, "--svg", output], stdout=subprocess.DEVNULL, check=True
        )
        return output.read_bytes()


def main() -> None:
    arguments = parse_arguments(__doc__, needs_programs=True)
    wanted = {IMAGES / f"{name}.svg": draw(arguments.build, name) for name in sorted(linked_names())}
    present = {path: path.read_bytes() for path in IMAGES.glob("*.svg")}
    outdated = sorted(path for path in wanted | present if wanted.get(path) != present.get(path))
    if arguments.check and outdated:
        names = ", ".join(path.name for path in outdated)
        sys.exit(
            f"These diagrams are missing, unused or out of date: {names}. "
            "To update them, run docs/tools/lab_diagrams.py."
        )
    IMAGES.mkdir(exist_ok=True)
    for path in outdated:
        if path in wanted:
            path.write_bytes(wanted[path])
        else:
            path.unlink()


if __name__ == "__main__":
    main()
