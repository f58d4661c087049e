"""Helpers that the generators of the pages in docs/reference share."""
import argparse
import re
import sys
import textwrap
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def wrap(paragraph: str) -> str:
    return textwrap.fill(paragraph, 120, break_long_words=False, break_on_hyphens=False)


def table(header: list[str], rows: list[list[str]]) -> str:
    lines = ["| " + " | ".join(cell.replace("|", r"\|") for cell in row) + " |" for row in [header, *rows]]
    lines.insert(1, "|---" * len(header) + "|")
    return "\n".join(lines)


def help_to_markdown(text: str) -> str:
    """Turns a line of --help into a sentence. Flags and words with Markdown's special characters become code."""
    text = re.sub(r"(?:parleyd )?--[a-z][a-z0-9-]*|[^\s(]*[*<\[][^\s,;:)]*", r"`\g<0>`", text)
    return text if text.endswith(".") else f"{text}."


def parse_arguments(description: str, needs_programs: bool = False) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=description)
    parser.add_argument("--check", action="store_true", help="write nothing, and fail if the page is out of date")
    if needs_programs:
        parser.add_argument(
            "build",
            type=Path,
            nargs="?",
            default=ROOT / "build/release",
            help="the folder with the programs (default: build/release)",
        )
    return parser.parse_args()


def write_or_check(page: str, script: str, blocks: Iterable[str], check: bool) -> None:
    """Writes the Markdown blocks to the page.

    With `check`, exits with an error instead if that would change the page.
    """
    text = "\n\n".join(blocks) + "\n"
    headings = re.findall(r"^#+ (.+)$", text.lower(), re.MULTILINE)
    if repeated := sorted({heading for heading in headings if headings.count(heading) > 1}):
        sys.exit(f"Links would be ambiguous, because these headings occur twice: {', '.join(repeated)}")

    path = ROOT / page
    if not check:
        path.write_text(text, encoding="utf-8")
    elif not path.exists() or path.read_text(encoding="utf-8") != text:
        sys.exit(f"{page} is out of date. To update it, run {script}.")
