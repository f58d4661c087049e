"""Tests that clones share the compiler cache, and that the cache never returns outdated object code.

Each test builds a tiny project with Parley's real presets and the scripts in the folder cmake, using a cache of its
own. The project's program prints two values: one from a precompiled header, and one from a source file of a unity
build.

The environment variable PARLEY_PRESET names the preset to test: release compiles with GCC, and asan with Clang.
"""
import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
PRESET = os.environ["PARLEY_PRESET"]

PROJECT_FILES = {
    "CMakeLists.txt": """
        cmake_minimum_required(VERSION 4.4)
        project(tiny LANGUAGES CXX)
        add_library(parley_options INTERFACE)
        add_library(fmt::fmt INTERFACE IMPORTED)
        add_subdirectory(src/tiny)
        include(cmake/PrecompiledHeaders.cmake)
        """,
    "src/tiny/CMakeLists.txt": "add_executable(tiny main.cc)\n",
    "cmake/precompiled/standard.h": '#include "src/tiny/type.h"\n#include "src/tiny/value.h"\n',
    # main.cc includes type.h again, so it compiles only if the compiler recognizes the file as already precompiled.
    "src/tiny/type.h": "#pragma once\nstruct DefinedOnce {};\n",
    "src/tiny/value.h": "#define HEADER_VALUE 1\n",
    "src/tiny/main.cc": """
        #include <stdio.h>
        #include "src/tiny/type.h"
        int main() { printf("header %d, source 1", HEADER_VALUE); }
        """,
}


class Clone:
    def __init__(self, folder, cache):
        self.folder = folder
        self.statistics_log = folder / "ccache_statistics.log"
        self.environment = {**os.environ, "CCACHE_DIR": str(cache), "CCACHE_STATSLOG": str(self.statistics_log)}
        shutil.copytree(ROOT / "cmake", folder / "cmake")
        shutil.copy(ROOT / "CMakePresets.json", folder)
        for name, text in PROJECT_FILES.items():
            (folder / name).parent.mkdir(parents=True, exist_ok=True)
            (folder / name).write_text(text)
        self.run("cmake", "--preset", PRESET)

    def run(self, *command):
        done = subprocess.run(
            command, cwd=self.folder, env=self.environment, text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT
        )
        if done.returncode != 0:
            raise RuntimeError(done.stdout)
        return done.stdout

    def edit(self, name, old, new):
        file = self.folder / name
        file.write_text(file.read_text().replace(old, new))

    def build_and_run(self):
        self.run("ninja", "-C", f"build/{PRESET}")
        return self.run(f"build/{PRESET}/src/tiny/tiny")

    def compiled_files(self):
        """Returns the names of the files that this clone's builds did not find in the cache."""
        # ccache's log has a line "# PATH" for each compilation. The following lines name the statistics counters that
        # the compilation incremented, such as cache_miss.
        entries = [entry.splitlines() for entry in self.statistics_log.read_text().split("# ")[1:]]
        return [Path(path).name for path, *counters in entries if "cache_miss" in counters]


class CompilerCacheTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()

    def clone(self, name):
        return Clone(self.folder / name, self.folder / "cache")

    def test_second_clone_compiles_no_source_file(self):
        first = self.clone("first")
        first.build_and_run()
        self.assertEqual(first.compiled_files(), ["standard.h", "unity_0_cxx.relative.cxx"])
        shutil.rmtree(first.folder)  # The cached files must not refer to the first clone.
        second = self.clone("elsewhere/second")
        self.assertEqual(second.build_and_run(), "header 1, source 1")
        # Clones share GCC's precompiled headers, but not Clang's.
        self.assertEqual(second.compiled_files(), [] if PRESET == "release" else ["standard.h"])

    def test_second_clone_compiles_a_changed_source_whether_or_not_the_first_clone_exists(self):
        first = self.clone("first")
        first.build_and_run()
        second = self.clone("second")
        second.edit("src/tiny/main.cc", "source 1", "source 2")
        self.assertEqual(second.build_and_run(), "header 1, source 2")
        shutil.rmtree(first.folder)
        second.edit("src/tiny/main.cc", "source 2", "source 3")
        self.assertEqual(second.build_and_run(), "header 1, source 3")

    def test_changed_macro_and_changed_source_are_compiled_again(self):
        clone = self.clone("clone")
        clone.build_and_run()
        clone.edit("src/tiny/value.h", "1", "2")
        self.assertEqual(clone.build_and_run(), "header 2, source 1")
        clone.edit("src/tiny/main.cc", "source 1", "source 2")
        self.assertEqual(clone.build_and_run(), "header 2, source 2")

    def test_two_versions_of_a_header_do_not_share_a_cache_entry(self):
        # The original and the edited header differ only in a comment, which ccache leaves out of its key. However, a
        # precompiled header is valid only for the exact text of its source. Without the checksums from
        # compile_header.sh, both versions would share one cache entry, so a clone with one version could get the
        # precompiled header of the other.
        first = self.clone("clone")
        first.build_and_run()
        first.edit("src/tiny/value.h", "\n", "  // A comment.\n")
        first.build_and_run()
        shutil.rmtree(first.folder)
        second = self.clone("clone")
        # Change the source file, so that it must be compiled against the cached precompiled header.
        second.edit("src/tiny/main.cc", "source 1", "source 2")
        self.assertEqual(second.build_and_run(), "header 1, source 2")

    def test_header_saved_during_build_fails_the_build_and_is_not_cached(self):
        clone = self.clone("clone")
        clone.build_and_run()
        # Keep the header's old modification time, so that Ninja does not precompile it again. The source file is then
        # compiled against the outdated precompiled header, as if the header had been saved in the middle of a build.
        header = clone.folder / "src/tiny/value.h"
        before = header.stat()
        clone.edit("src/tiny/value.h", "1", "2")
        os.utime(header, ns=(before.st_atime_ns, before.st_mtime_ns))
        clone.edit("src/tiny/main.cc", "source 1", "source 2")
        with self.assertRaisesRegex(RuntimeError, "has changed since it was precompiled"):
            clone.build_and_run()
        header.touch()
        self.assertEqual(clone.build_and_run(), "header 2, source 2")

    def test_clone_with_space_in_its_path_builds(self):
        clone = self.clone("my projects/parley")
        self.assertEqual(clone.build_and_run(), "header 1, source 1")
        clone.edit("src/tiny/value.h", "1", "2")
        self.assertEqual(clone.build_and_run(), "header 2, source 1")


if __name__ == "__main__":
    unittest.main()
