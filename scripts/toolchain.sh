# shellcheck shell=bash
# The tools that Parley needs in newer versions than Debian 12 has: GCC, CMake and Node.js.
#
# A tool on the PATH is used if it is new enough. Otherwise, if micromamba is installed, the tool is installed from
# conda-forge into ~/.cache/parley/toolchain. All clones share that folder, because they can share the compiler cache
# only if they use the same compiler.

GCC_VERSION=16 CMAKE_VERSION=4.4 NODE_VERSION=26
TOOLCHAIN=${XDG_CACHE_HOME:-~/.cache}/parley/toolchain
PATH=$TOOLCHAIN/bin:$PATH

# has_version MINIMUM COMMAND…: succeeds if the first version number that the command prints is at least MINIMUM.
has_version() {
  local output
  output=$("${@:2}" 2>/dev/null) && [[ $output =~ [0-9]+(\.[0-9]+)* ]] &&
    printf '%s\n' "$1" "${BASH_REMATCH[0]}" | sort --version-sort --check=quiet
}

# install_from_conda_forge NAME ARGUMENT…: installs packages into $TOOLCHAIN/NAME. Each tool has a folder of its
# own, so that the libraries that come with CMake and Node.js stay out of the compiler's search path.
install_from_conda_forge() {
  heading "installing $1 from conda-forge"
  micromamba create --quiet --yes --prefix "$TOOLCHAIN/$1" --override-channels --channel conda-forge "${@:2}" ||
    die "micromamba could not install $1"
}

# The compiler must use Debian's headers and libraries, because Parley links with Debian's packages. The function
# therefore installs GCC without conda-forge's own system libraries, and wraps g++ in a script that passes --sysroot.
install_gcc() {
  local platform=linux-${HOSTTYPE/x86_64/64} package packages=()
  for package in {gcc_impl,gxx_impl,libgcc-devel,libstdcxx-devel}_"$platform" libgcc libstdcxx; do
    packages+=("$package=$GCC_VERSION")
  done
  install_from_conda_forge gcc --no-deps "${packages[@]}" {binutils_impl,ld_impl}_"$platform"
  # conda-forge's specs file would add the toolchain's folder to the RPATH of every program, even in the package.
  rm "$TOOLCHAIN"/gcc/lib/gcc/*/*/specs
  printf '#!/usr/bin/env bash\nexec %q --sysroot=/ "$@"\n' "$TOOLCHAIN/gcc/bin/$HOSTTYPE-conda-linux-gnu-g++" \
    >"$TOOLCHAIN/bin/g++"
  chmod +x "$TOOLCHAIN/bin/g++"
}

install_cmake() {
  install_from_conda_forge cmake "cmake>=$CMAKE_VERSION"
  ln -sf ../cmake/bin/{cmake,cpack,ctest} "$TOOLCHAIN/bin"
}

install_node() {
  install_from_conda_forge node "nodejs=$NODE_VERSION"
  ln -sf ../node/bin/{node,npm,npx} "$TOOLCHAIN/bin"
}

has_gcc() { has_version "$GCC_VERSION" g++ -dumpversion; }
has_cmake() { has_version "$CMAKE_VERSION" cmake --version; }
has_node() { has_version "$NODE_VERSION" node --version; }

# Installs each tool that is missing or too old. A file lock keeps two runs of ./dev from installing at the same time.
install_missing_tools() (
  mkdir -p "$TOOLCHAIN/bin"
  exec 8>"$TOOLCHAIN/lock" && flock 8
  for tool in gcc cmake node; do "has_$tool" || "install_$tool"; done
)

require_toolchain() {
  local missing=''
  has_gcc || missing+=", GCC $GCC_VERSION (g++)"
  has_cmake || missing+=", CMake $CMAKE_VERSION"
  has_node || missing+=", Node.js $NODE_VERSION"
  [[ -n $missing ]] || return 0
  command -v micromamba >/dev/null ||
    die "Parley needs at least these versions, which are not on the PATH:${missing#,}. Debian 12's are too old." \
      "Install them yourself, or install micromamba and run this command again, which then downloads them."
  install_missing_packages certificates
  install_missing_tools
  hash -r
}
