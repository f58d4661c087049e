#!/usr/bin/env python3
"""Checks the rules for C++ and Python files that the compiler and the linters do not enforce.

    source_rules.py [--self-check] ROOT

In both languages, a function has at most 70 lines and a file at most 800. The other rules apply only to C++. Headers
have `#pragma once`. Tests do not sleep to wait for a result. No line has a marker of unfinished work, a path of one
developer's machine, or trailing white space. Code in src/ does not convert case or classify characters with those C
library functions that depend on the locale.

--self-check first verifies that each rule catches a deliberate violation.
"""
import ast
import re
import sys
from collections.abc import Iterator
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent.parent / "support"))
import checks  # noqa: E402

MAX_FUNCTION_LINES = 70
MAX_FILE_LINES = 800

UNFINISHED_MARKERS = re.compile(r"\b(TODO|FIXME|XXX|HACK)\b")
MACHINE_PATHS = re.compile(r"(?<![\w.])/(home|root|work)/\w")
LOCALE_CASE_FUNCTIONS = re.compile(r"\b(tolower|toupper|strcasecmp|strncasecmp|strcasestr)\b")
LOCALE_CLASS_FUNCTIONS = re.compile(r"\bis(alnum|alpha|blank|cntrl|graph|lower|print|punct|space|upper)\b")
SLEEPS = re.compile(
    r"\b(sleep_for|sleep_until|usleep|nanosleep|sleep_unless_stopped|absl::SleepFor)\b|(?<![\w.:>])sleep\("
)
# Tests must not sleep, except in these files. wait_until, with which tests wait for a condition, sleeps between two
# polls. interruptible_sleep_test tests the sleep function itself.
SLEEPS_ALLOWED = re.compile(r"(^|/)(wait_until|interruptible_sleep_test)\.(h|cc)$")

# Matches literals and comments, whose braces and semicolons must not be taken for code.
LITERAL_OR_COMMENT = re.compile(
    r'R"(?P<tag>[^()\s]{0,16})\(.*?\)(?P=tag)"'  # A raw string.
    r'|"(?:\\.|[^"\\\n])*"'
    r"|(?<![0-9a-fA-F])'(?:\\.|[^'\\\n])+'"  # A character literal, but not a digit separator.
    r"|//[^\n]*"
    r"|/\*.*?\*/",
    re.DOTALL,
)
SCOPE = re.compile(
    r"^\s*(?:export\s+)?(?:inline\s+)?(?:template\s*<.*>\s*)?(?:namespace|class|struct|union|enum|extern)\b", re.DOTALL
)
PREPROCESSOR = re.compile(r"^[ \t]*#(?:[^\n]*\\\n)*[^\n]*", re.MULTILINE)


def blank(match: re.Match[str]) -> str:
    """Replaces the match with spaces but keeps its line breaks, so that all positions stay valid."""
    return re.sub(r"[^\n]", " ", match.group(0))


def opens_function(head: str) -> bool:
    """Returns whether `head` begins a function.

    `head` is the text before a `{` at namespace or class scope, back to the previous `;`, `{` or `}`.
    """
    head = re.sub(r"operator\s*[^\s\w(]+", "operator", head)
    parenthesis = head.find("(")
    if parenthesis < 0 or SCOPE.match(head) and ")" not in head:
        return False
    return "=" not in re.sub(r"<[^<>]*>", "", head[:parenthesis])


def cpp_functions(text: str) -> Iterator[tuple[int, int, str]]:
    """Yields the first line, the last line and the head of each function.

    Lambdas and local types count as part of the enclosing function.
    """
    text = PREPROCESSOR.sub(blank, LITERAL_OR_COMMENT.sub(blank, text))
    stack: list[tuple[str, int]] = []  # The kind of each open brace, and the position of its head.
    head_start = 0
    for match in re.finditer(r"[{};]", text):
        at = match.start()
        inside = any(kind == "function" for kind, _ in stack)
        if match.group() == "{":
            head = text[head_start:at]
            if inside or (stack and stack[-1][0] == "other"):
                kind = "other"
            elif opens_function(head):
                # In `Name(...) : member_{value} {`, a brace that directly follows a name is an initializer, not the
                # body.
                kind = (
                    "other"
                    if re.search(r"\)\s*(?:noexcept\s*)?:\s.*\w\s*$|,\s*\w+\s*$", head, re.DOTALL)
                    else "function"
                )
            elif SCOPE.match(head):
                kind = "scope"
            else:
                kind = "other"
            stack.append((kind, head_start + len(head) - len(head.lstrip())))
            if kind != "other":
                head_start = at + 1
        elif match.group() == "}":
            kind, start = stack.pop() if stack else ("other", at)
            if kind == "function":
                yield text.count("\n", 0, start) + 1, text.count("\n", 0, at) + 1, " ".join(
                    text[start:at].split("{")[0].split()
                )
            if kind != "other":
                head_start = at + 1
        elif not inside and not (stack and stack[-1][0] == "other"):
            head_start = at + 1


def python_functions(text: str) -> Iterator[tuple[int, int, str]]:
    """Yields the first line, the last line and the name of each function."""
    for node in ast.walk(ast.parse(text)):
        if isinstance(node, ast.FunctionDef | ast.AsyncFunctionDef):
            yield node.lineno, node.end_lineno or node.lineno, node.name


def check(name: str, text: str) -> Iterator[str]:
    """Yields the problems of one file; `name` is relative to the root."""
    is_python = name.endswith(".py")
    line_count = text.count("\n")
    if line_count > MAX_FILE_LINES:
        yield f"{name}: {line_count} lines, at most {MAX_FILE_LINES}; split the file by subject"
    for first, last, head in python_functions(text) if is_python else cpp_functions(text):
        if last - first + 1 > MAX_FUNCTION_LINES:
            yield f"{name}:{first}: {last - first + 1} lines in one function, at most {MAX_FUNCTION_LINES}: {head[:80]}"
    if not is_python:
        yield from check_cpp_rules(name, text)


def check_cpp_rules(name: str, text: str) -> Iterator[str]:
    if name.endswith(".h") and not re.search(r"^#pragma once$", text, re.MULTILINE):
        yield f"{name}: a header without #pragma once"
    for number, line in enumerate(text.split("\n"), 1):
        if UNFINISHED_MARKERS.search(line):
            yield f"{name}:{number}: unfinished work: {line.strip()[:80]}"
        if MACHINE_PATHS.search(line):
            yield f"{name}:{number}: names a folder of one machine: {line.strip()[:80]}"
        if name.startswith("tests/") and SLEEPS.search(line) and not SLEEPS_ALLOWED.search(name):
            yield f"{name}:{number}: sleeps; wait for a condition with a deadline: {line.strip()[:80]}"
        if name.startswith("src/") and LOCALE_CASE_FUNCTIONS.search(line):
            yield f"{name}:{number}: depends on the locale; use base/text/ascii_case.h: {line.strip()[:80]}"
        if name.startswith("src/") and LOCALE_CLASS_FUNCTIONS.search(line):
            yield f"{name}:{number}: depends on the locale; use base/text/ascii.h: {line.strip()[:80]}"
        if line.rstrip() != line:
            yield f"{name}:{number}: white space at the end of the line"


def self_check() -> Iterator[str]:
    """Tests check() on the samples below: each of `clean` must yield no problem, and each of `violations` one."""
    body = "  step();\n" * (MAX_FUNCTION_LINES + 1)
    short = "  step();\n" * (MAX_FUNCTION_LINES - 2)
    clean = {
        "src/a/a.h": (
            "#pragma once\nnamespace a {\n"
            "class A {\n public:\n  A() : x_{1}, y_(2) {}\n  int f() { return '\"'; }\n};\n}\n"
        ),
        "src/a/a.cc": f"namespace a {{\nint f(int a = 3) {{\n{short}}}\nint g() {{\n{short}}}\n}}\n",
        "src/a/table.cc": "namespace a {\nconst int kTable[] = {\n" + "  1,\n" * 100 + "};\n}\n",
        "tests/a/wait_until.h": "#pragma once\nvoid f() { std::this_thread::sleep_for(step); }\n",
        "tests/a/a.py": "def f():\n" + "    step()\n" * (MAX_FUNCTION_LINES - 1),
    }
    violations = {
        "src/a/b.cc": f"namespace a {{\nint f() {{\n{body}}}\n}}\n",
        "src/a/c.cc": f"namespace a {{\nstruct S {{\n  bool operator==(const S& o) const {{\n{body}  }}\n}};\n}}\n",
        "src/a/d.cc": f"A::A(int x) : x_{{x}}, y_{{x}} {{\n{body}}}\n",
        "src/a/e.cc": f"TEST(Suite, Name) {{\n  auto f = [] {{\n{body}  }};\n}}\n",
        "src/a/f.cc": "\n" * (MAX_FILE_LINES + 1),
        "src/a/g.h": "int f();\n",
        "src/a/h.cc": "// TO" + "DO: later\n",
        "tests/a/i.cc": "void f() { std::this_thread::sleep_for(100ms); }\n",
        "src/a/j.cc": "int x; \n",
        "src/a/k.cc": 'auto folder = "/ho' + 'me/ann/data";\n',
        "src/a/l.cc": "int f(int c) { return std::tolower(c); }\n",
        "src/a/m.cc": "int f(int c) { return std::isalnum(c); }\n",
        "tests/a/n.py": "class A:\n    def f(self):\n" + "        step()\n" * MAX_FUNCTION_LINES,
    }
    for name, text in clean.items():
        for problem in check(name, text):
            yield f"self-check: clean, but: {problem}"
    for name, text in violations.items():
        if len(list(check(name, text))) != 1:
            yield f"self-check: the violation in {name} gave {list(check(name, text))}"


def check_tree(root: str) -> tuple[int, list[str]]:
    files = list(checks.sources(root, "src", "tests", "bench"))
    for path in checks.project_files(root, "bench", "cmake", "docs", "examples", "packaging", "tests"):
        if path.suffix == ".py":
            files.append((path.as_posix(), (root / path).read_text(encoding="utf-8")))
    return len(files), [problem for file in files for problem in check(*file)]


if __name__ == "__main__":
    sys.exit(checks.run("source rules", __doc__, self_check, check_tree))
