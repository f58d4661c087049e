"""Reads the operator's pages in docs/operate, so that tests can run the commands exactly as they are documented."""
import re
from collections.abc import Iterable

from fixtures import ROOT

PAGES = {page.stem: page.read_text() for page in sorted((ROOT / "docs/operate").glob("*.md"))}


def shell_blocks(pages: Iterable[str]) -> dict[str, str]:
    """Returns the script of each `sh` block in the pages. The key is the comment in the block's first line."""
    scripts: dict[str, str] = {}
    for page in pages:
        for first_line, script in re.findall(r"^```sh\n(.*?)\n(.*?)^```", PAGES[page], re.MULTILINE | re.DOTALL):
            comment = first_line.removeprefix("# ")
            assert comment != first_line, f"{page}: a shell block must start with a comment that says where to run it"
            assert comment not in scripts, f"{page}: two shell blocks start with the comment '{comment}'"
            scripts[comment] = script
    return scripts
