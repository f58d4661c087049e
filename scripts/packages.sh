# shellcheck shell=bash disable=SC2034  # require_packages looks the lists up by name
# The Debian 12 packages that each command needs, and the code that installs them.
#
# An entry PACKAGE=PROGRAM counts as present if the program is found, wherever it came from. A plain entry is looked up
# with dpkg-query.

packages_build=(
  git=git python3=python3 ninja-build=ninja ccache=ccache mold=mold pkg-config=pkg-config binutils libc6-dev
  libjemalloc2
  libgrpc++-dev libprotobuf-dev protobuf-compiler=protoc protobuf-compiler-grpc=grpc_cpp_plugin
  libboost1.81-dev libnghttp2-dev prometheus-cpp-dev libsqlite3-dev libsqlitecpp-dev libsodium-dev libspdlog-dev
  libfmt-dev libtomlplusplus-dev libreadline-dev libutf8proc-dev nlohmann-json3-dev
  libssl-dev zlib1g-dev libzstd-dev libsystemd-dev libgoogle-perftools-dev libzxcvbn-dev libzip-dev
  libstemmer-dev libmd4c-dev libabsl-dev tzdata libcurl4-openssl-dev libidn2-dev libpugixml-dev libqrencode-dev
  libcbor-dev libcjose-dev liboath-dev
  libgtest-dev libgmock-dev librapidcheck-dev libbenchmark-dev
)
# The presets other than release compile with Clang.
packages_clang=(clang-22=clang++-22 libclang-rt-22-dev llvm-22=llvm-symbolizer-22)
packages_certificates=(ca-certificates)
packages_package=(dpkg-dev=dpkg-shlibdeps file=file)
packages_test=(
  curl=curl iproute2=ip iptables=iptables tmux=tmux faketime=faketime procps=pgrep chromium=chromium
  apache2-bin=apache2 python3-grpcio python3-yaml grpc-proto nghttp2-client=h2load openssl=openssl
  libnss3-tools=certutil zbar-tools=zbarimg zstd=zstd zsh=zsh fish=fish chromium-headless-shell=chromium-headless-shell
  apprise=apprise python3-protobuf oathtool=oathtool locales
  "${packages_package[@]}"
)
packages_lint=(
  clang-format-22=clang-format-22 clang-tidy-22=clang-tidy-22 codespell=codespell shellcheck=shellcheck flake8=flake8
  black=black mypy=mypy python3-protobuf
  "${packages_clang[@]}"
)
# Older releases, which the tests of upgrades build, need these packages too.
packages_old_releases=(clang-19=clang++-19 libstdc++-12-dev libcli11-dev)
packages_debian_cmake=(cmake) # CMake 3.25, the oldest version that the Raft library supports.
packages_docs=(mkdocs=mkdocs)
packages_screenshots=(fonts-noto-color-emoji)
packages_webkit=(webkit2gtk-driver=WebKitWebDriver xvfb=xvfb-run xauth=xauth python3-selenium)
packages_gnu_time=(time)
packages_testssl=(testssl.sh=testssl)
packages_manual=(debootstrap=debootstrap systemd-container=systemd-nspawn lintian=lintian)
packages_containers=(
  podman=podman podman-compose=podman-compose runc=runc golang-github-containernetworking-plugin-dnsname dnsmasq-base
)

# Installing these packages would start a service. They are only unpacked into build/unpacked, where the tests find them.
unpacked_test=(
  nginx=nginx caddy=caddy prometheus=prometheus pebble=pebble prometheus-alertmanager=prometheus-alertmanager
)

# apt_get ARGUMENT…: runs apt-get without prompts, as root or through sudo.
apt_get() {
  local as_root=()
  if [[ $EUID != 0 ]]; then
    command -v sudo >/dev/null || die "apt-get $* needs root; run it as root, or install sudo"
    as_root=(sudo)
  fi
  "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive NEEDRESTART_MODE=a apt-get -qq \
    -o DPkg::Lock::Timeout=600 -o Acquire::Retries=3 -o Dpkg::Use-Pty=0 -o Dpkg::Options::=--force-confold "$@" </dev/null
}

install_packages() {
  command -v apt-get >/dev/null || die "these packages are missing, and there is no apt-get to install them: $*"
  heading "installing Debian packages, which can take a few minutes: $*"
  mkdir -p build
  apt_get update
  if ! apt_get install -y --no-install-recommends "$@" >build/apt.log 2>&1; then
    tail -n 40 build/apt.log
    die "apt-get could not install $*"
  fi
}

# unpack_packages PACKAGE…: extracts the packages into build/unpacked without installing them.
unpack_packages() {
  local folder=$REPO_ROOT/build/unpacked package
  heading "unpacking $*"
  mkdir -p "$folder/packages"
  rm -f "$folder"/packages/*
  (
    cd "$folder/packages" || exit
    download=(apt-get -qq -o Acquire::Retries=3 -o APT::Sandbox::User="$(id -un)" download "$@")
    # The first attempt fails if apt's package lists are missing or out of date.
    "${download[@]}" 2>/dev/null || { apt_get update && "${download[@]}"; }
  ) || die "apt-get could not download $*"
  for package in "$folder"/packages/*.deb; do dpkg-deb -x "$package" "$folder"; done
}

has_program() { command -v "$1" >/dev/null || [[ -x /usr/sbin/$1 ]]; }

# is_installed ENTRY: ENTRY is PACKAGE or PACKAGE=PROGRAM, from one of the packages_GROUP arrays above. Succeeds if the
# program is found or, for an entry without a program, if the package is installed.
is_installed() {
  if [[ $1 == *=* ]]; then
    has_program "${1#*=}"
  else
    command -v dpkg-query >/dev/null ||
      die 'this system is not Debian; install the equivalents of the packages in scripts/packages.sh by hand'
    [[ $(dpkg-query -W -f '${db:Status-Status}' "$1" 2>/dev/null) == installed ]]
  fi
}

# is_unpacked ENTRY: ENTRY is a PACKAGE=PROGRAM pair from one of the unpacked_GROUP arrays above. Succeeds if the
# program has been extracted into build/unpacked, or is installed on the system.
is_unpacked() {
  local program=${1#*=}
  [[ -x build/unpacked/usr/sbin/$program || -x build/unpacked/usr/bin/$program ]] || has_program "$program"
}

# require_packages GROUP…: provides what these groups need, such as `build` or `test`. The group `build` also needs the
# toolchain, which is checked first, so that a machine without it fails before any package is installed.
require_packages() {
  [[ " $* " != *' build '* ]] || require_toolchain
  install_missing_packages "$@"
}

# install_missing_packages GROUP…: installs or unpacks the missing packages of these groups.
install_missing_packages() {
  local group entry to_install=() to_unpack=()
  for group; do
    local -n installed=packages_$group unpacked=unpacked_$group
    for entry in "${installed[@]}"; do is_installed "$entry" || to_install+=("${entry%%=*}"); done
    for entry in "${unpacked[@]}"; do is_unpacked "$entry" || to_unpack+=("${entry%%=*}"); done
  done
  [[ ${#to_install[@]} == 0 ]] || install_packages "${to_install[@]}"
  [[ ${#to_unpack[@]} == 0 ]] || unpack_packages "${to_unpack[@]}"
}
