#!/usr/bin/env bash
# Usage: compile.sh COMPILER ARGUMENT… SOURCE
#
# Runs the compiler through ccache, so that clones in different folders share their results. All presets use this script
# as CMake's compiler launcher.
set -euo pipefail
root=${BASH_SOURCE[0]%/cmake/compile.sh}

# ccache makes the paths below CCACHE_BASEDIR relative, and leaves the working directory out of the cache key.
export CCACHE_BASEDIR=$root CCACHE_NOHASHDIR=1

# CMake writes absolute paths into the source file of a unity build, so that file differs between clones, and ccache
# would have to run the slow preprocessor to find a match. Compile a copy with relative paths instead.
source=${!#}
if [[ $source == */Unity/*.cxx ]]; then
  text=$(<"$source")
  copy=${source%.cxx}.relative.cxx
  echo "${text//"#include \"$root/"/'#include "'}" >"$copy"
  touch -r "$source" "$copy" # Otherwise Ninja could take the copy for an input that changed during the compilation.
  set -- "${@:1:$#-1}" "-iquote$root" "$copy"
fi

# Clang needs about 10% less CPU time with jemalloc and transparent huge pages than with glibc's allocator.
jemalloc=/usr/lib/$HOSTTYPE-linux-gnu/libjemalloc.so.2
[[ ! -f $jemalloc ]] || export LD_PRELOAD=$jemalloc MALLOC_CONF=thp:always,dirty_decay_ms:-1

exec ccache "$@"
