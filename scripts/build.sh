# shellcheck shell=bash
# ./dev build, package, docs, screenshots and clean: the commands that produce or delete build outputs.

# build_targets PRESET [TARGET…]: builds the targets (default: all), and configures the preset first if necessary.
build_targets() (
  local preset=$1
  shift
  [[ $preset == release ]] || require_packages clang
  mkdir -p "build/$preset"
  # Only one build may use a folder at a time. `./dev test --all`, for example, builds the asan preset both in the
  # background and in the foreground.
  exec 9>"build/$preset/lock" && flock 9
  local log=build/$preset/configure.log
  if [[ ! -f build/$preset/build.ninja || CMakePresets.json -nt $log || cmake/ClangToolchain.cmake -nt $log ]]; then
    echo "configuring build/$preset"
    # configure.log is replaced only if CMake succeeds. After a failure, the condition above therefore still holds, and
    # the next build runs CMake again.
    # --fresh discards CMake's cache. Otherwise CMake would ignore a changed toolchain file, and would forget the
    # preset's other settings if the compiler had changed.
    cmake --fresh --preset "$preset" >"build/$preset/configure.new" 2>&1 || { cat "build/$preset/configure.new"; return 1; }
    mv "build/$preset/configure.new" "$log"
  fi
  NINJA_STATUS='[%f/%t %p %es] ' ninja -C "build/$preset" -j "$CPU_COUNT" "$@"
)

help_build() {
  cat <<'END'
Usage: ./dev build [PRESET… | --ahead]

Builds all programs and tests. The presets are release (the default), debug, asan and tsan.
The programs are build/PRESET/parleyd and build/PRESET/parley.

  --ahead  build only the sanitized tests that ./dev test --all will run
END
}

dev_build() {
  local preset
  if [[ $* == --ahead ]]; then
    require_packages build
    build_asan_tests
    return
  fi
  [[ $# != 0 ]] || set -- release
  for preset; do
    [[ $preset =~ ^(release|debug|asan|tsan)$ ]] || die "unknown preset '$preset'; use release, debug, asan or tsan"
  done
  require_packages build
  for preset; do build_targets "$preset"; done
}

help_package() {
  cat <<'END'
Usage: ./dev package

Builds the Debian package for this machine's architecture, in build/package.
END
}

dev_package() {
  [[ $# == 0 ]] || die './dev package takes no arguments'
  require_packages build package
  build_targets release parley_installed
  rm -rf build/package
  (umask 022 && cpack --config build/release/CPackConfig.cmake -B build/package)
}

help_docs() {
  cat <<'END'
Usage: ./dev docs [--serve]

Builds the documentation into a searchable site in build/docs, with MkDocs. A broken link fails the build.

  --serve  also serve the site at http://localhost:8000 until Ctrl-C; its search does not work without a web server
END
}

dev_docs() {
  [[ $# == 0 || $* == --serve ]] || die 'usage: ./dev docs [--serve]'
  require_packages docs
  PYTHONDONTWRITEBYTECODE=1 mkdocs build --strict
  [[ $# == 0 ]] || python3 -m http.server --bind 127.0.0.1 --directory build/docs 8000
}

help_screenshots() {
  cat <<'END'
Usage: ./dev screenshots

Regenerates the pictures in docs/images, with Chromium and a real cluster.
END
}

dev_screenshots() {
  [[ $# == 0 ]] || die './dev screenshots takes no arguments'
  require_packages build test screenshots
  build_targets release parleyd parley-lab
  npm_run screenshots
}

help_clean() {
  cat <<'END'
Usage: ./dev clean

Deletes build/. The data of ./dev run (parley-data), the compiler cache and the downloaded tools are kept.
END
}

dev_clean() {
  [[ $# == 0 ]] || die './dev clean takes no arguments'
  rm -rf build
}
