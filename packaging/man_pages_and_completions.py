#!/usr/bin/env python3
"""Generates man pages, and completions for bash, zsh and fish, from the programs' --help, so that they stay up to date.

    man_pages_and_completions.py BUILD SHARE
"""
import gzip
import re
import shlex
import subprocess
import sys
from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

Rows = list[tuple[str, str]]  # The rows of a section of --help: what the user types, and its description.
OPTION_TITLES = r"Options|\w+ options"  # parleyd groups its options by task, as in "TLS options".
PATHS = ("FILE", "DIR", "PATH")
FILES = [
    ("/etc/parley/parleyd.toml", "The settings of the service parleyd"),
    ("/etc/parley/tls", "The cluster's certificate authority"),
    ("/var/lib/parley", "The node's data"),
    ("/var/backups/parley", "The backups, unless parley setup was given another place"),
    ("$XDG_CONFIG_HOME/parley, ~/.config/parley", "A user's profiles"),
]
CHECK_CONFIG = ("check-config", "Check the settings and certificates without starting the node")


@dataclass
class Command:
    name: str  # The full name, such as "parley cluster add".
    about: str
    usage: str
    arguments: Rows
    options: Rows
    commands: Rows
    footer: str


def rows(text: str, title: str) -> Rows:
    sections = "".join(re.findall(rf"^(?:{title}):\n((?:  .*\n)+)", text, re.MULTILINE))
    return re.findall(r"^  (\S+(?: \S+)??)(?:\s{2,}|(?<=.{27}) )(\S.*)$", sections, re.MULTILINE)


def read_commands(build: Path, name: str) -> Iterator[Command]:
    """Parses the --help of a command. Yields the command and then all its subcommands."""
    program, *words = name.split()
    text = subprocess.run([build / program, *words, "--help"], capture_output=True, text=True, check=True).stdout
    about, usage = text.splitlines()[:2]
    footer = re.split(rf"^(?:{OPTION_TITLES}|Subcommands):\n(?:  .*\n)+", text, flags=re.MULTILINE)[-1].strip()
    command = Command(
        name,
        about,
        usage.removeprefix("Usage: "),
        rows(text, "Arguments"),
        rows(text, OPTION_TITLES),
        rows(text, "Subcommands"),
        footer,
    )
    yield command
    for below, _ in command.commands:
        yield from read_commands(build, f"{name} {below}")


def roff(text: str) -> str:
    escaped = text.replace("\\", r"\e").replace("-", r"\-")
    return "\n".join(r"\&" + line for line in escaped.splitlines())


def man_page(commands: list[Command], section: int, summary: str, other: str) -> str:
    def listed(items: Rows) -> str:
        return "".join(f".TP\n\\fB{roff(typed)}\\fR\n{roff(about)}\n" for typed, about in items)

    top = commands[0]
    page = (
        f'.TH {top.name.upper()} {section} "" Parley\n.nh\n.ad l\n.SH NAME\n{top.name} \\- {summary}\n'
        f".SH SYNOPSIS\n{roff(top.usage)}\n.SH DESCRIPTION\n{roff(top.about)}\n.PP\n{roff(top.footer)}\n"
        f".SH OPTIONS\n{listed(top.options)}" + (".SH COMMANDS\n" if commands[1:] else "")
    )
    for command in commands[1:]:
        page += (
            f".SS {roff(command.usage)}\n{roff(command.about)}.\n{listed(command.arguments + command.options[1:])}"
            f".PP\n.nf\n{roff(command.footer)}\n.fi\n"
        )
    return page + f".SH FILES\n{listed(FILES)}.SH SEE ALSO\n{other}, /usr/share/doc/parley/docs/operating.md\n"


def split_flag(typed: str) -> tuple[str, str]:
    """Splits a row's "-d, --data DIR" into ("--data", "DIR")."""
    flag, _, value = typed[typed.index("--") :].partition(" ")
    return flag, value


def completions(command: Command, commands: list[Command]) -> dict[str, str]:
    """Returns the words that may follow the command, with their descriptions. They include its parent commands'
    options.
    """
    ancestors = [candidate for candidate in commands if f"{command.name} ".startswith(f"{candidate.name} ")]
    return dict(command.commands) | {
        split_flag(typed)[0]: about for ancestor in ancestors for typed, about in ancestor.options
    }


def flags_with_values(commands: list[Command]) -> list[str]:
    """Returns the flags that take a value."""
    return sorted(
        {flag for command in commands for flag, value in (split_flag(typed) for typed, _ in command.options) if value}
    )


def find_command(commands: list[Command], words: str) -> str:
    """Returns code for bash and zsh that scans the words typed so far.

    The code sets `at` to the current command, and `value` to 1 if the next word is the value of an option.
    """
    return f"""  local at={commands[0].name} word value=''
  for word in {words}; do
    if [[ -n $value ]]; then [[ $word == '=' ]] || value=''; continue; fi
    case $word in {'|'.join(flags_with_values(commands))}) value=1 ;; esac
    case "$at $word" in {'|'.join(shlex.quote(command.name) for command in commands)}) at="$at $word" ;; esac
  done
"""


def bash(commands: list[Command]) -> str:
    name = commands[0].name
    cases = "".join(
        f"    '{command.name}') offers='{' '.join(completions(command, commands))}' ;;\n" for command in commands
    )
    return f"""_{name}() {{
{find_command(commands, '"${COMP_WORDS[@]:1:COMP_CWORD-1}"')}  [[ -z $value ]] || return 0
  local offers
  case $at in
{cases}  esac
  [[ $2 == -* ]] || offers=${{offers%%--*}}
  mapfile -t COMPREPLY < <(compgen -W "$offers" -- "$2")
}}
complete -o default -F _{name} {name}
"""


def zsh(commands: list[Command]) -> str:
    cases = "".join(
        f"    '{command.name}') "
        f"offers=({shlex.join(f'{word}:{about}' for word, about in completions(command, commands).items())}) ;;\n"
        for command in commands
    )
    return f"""#compdef {commands[0].name}
{find_command(commands, '"${(@)words[2,CURRENT-1]}"')}  local -a offers
  [[ -n $value ]] || case $at in
{cases}  esac
  [[ $PREFIX == -* ]] || offers=(${{offers:#-*}})
  _describe word offers || _files
"""


def fish(commands: list[Command]) -> str:
    name = commands[0].name
    text = f"""function __{name}_at
  set -l at {name}
  set -l before ''
  for word in (commandline -opc)[2..]
    if not contains -- $before {' '.join(flags_with_values(commands))}
      contains -- "$at $word" {shlex.join(command.name for command in commands)}; and set at "$at $word"
    end
    set before $word
  end
  string match -q -- $argv[1] "$at "
end
complete -c {name} -f
"""
    for command in commands:
        here, below = (f"complete -c {name} -n \"__{name}_at '{command.name} {more}'\"" for more in ("", "*"))
        text += "".join(f"{here} -a {word} -d {shlex.quote(about)}\n" for word, about in command.commands)
        for typed, about in command.options:
            flag, value = split_flag(typed)
            text += (
                f"{below} -l {flag[2:]} {'-rF' if value in PATHS else '-x' if value else ''} -d {shlex.quote(about)}\n"
            )
        if any(typed in PATHS for typed, _ in command.arguments):
            text += f"{here} -F\n"
    return text


def main(build: Path, share: Path) -> None:
    def write(name: str, text: str) -> None:
        (share / name).parent.mkdir(parents=True, exist_ok=True)
        (share / name).write_bytes(gzip.compress(text.encode(), mtime=0) if name.endswith(".gz") else text.encode())

    node, client = list(read_commands(build, "parleyd")), list(read_commands(build, "parley"))
    node[0].commands.append(CHECK_CONFIG)
    for commands in (node, client):
        name = commands[0].name
        write(f"bash-completion/completions/{name}", bash(commands))
        write(f"zsh/vendor-completions/_{name}", zsh(commands))
        write(f"fish/vendor_completions.d/{name}.fish", fish(commands))
    write("man/man8/parleyd.8.gz", man_page(node, 8, "one node of a replicated chat", "parley(1)"))
    write(
        "man/man1/parley.1.gz",
        man_page(client, 1, "command-line client and administration tool for Parley", "parleyd(8)"),
    )


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(Path(sys.argv[1]), Path(sys.argv[2]))
