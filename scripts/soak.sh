# shellcheck shell=bash
# ./dev soak: tests and measurements that take too long to run on every change.
#
# `./dev soak NAME` calls the function soak_NAME, so the name of a helper function must not begin with "soak_".
# tests/lint/scenarios.py finds the soak tests by searching this file for functions with that prefix.

help_soak() {
  cat <<'END'
Usage: ./dev soak NAME [ARGUMENT…]

Runs a test or a measurement that takes too long to run on every change.

Randomized tests
  sim [SEEDS]               run the simulator from a random first seed (default 100,000 seeds); `nodes` is an alias
  sim FROM..TO              run these seeds, such as the remaining seeds that an interrupted run printed last
  plants [NAME…]            plant known bugs one at a time, and check that the simulator finds each (default: all)
  raft [FACTOR]             run FACTOR times the usual number of randomized tests of the Raft core (default 50)
  wal [N]                   run N randomized tests of the log on a faulty disk (default 100,000)
  blobs [N]                 run N randomized tests of blob replication (default 10,000)
  delivery [N]              run N seeds of the simulator for the delivery of pushes and webhooks (default 100,000)
  fuzz [SECONDS [NAME…]]    run libFuzzer on each parser of untrusted input (default 60 seconds each)

The lab
  lab_raft [N [SEED]]       check that Raft breaks no promise in N of the lab's schedules (default 100,000, random seed)
  model_check [ARGUMENT…]   explore every interleaving of the Raft core, by default within the large preset bounds

Repeated and sanitized test runs
  process [N]               run the process suites N times, or until one fails (default 10; needs root)
  asan                      run the simulator's tests and all process suites under AddressSanitizer and UBSan (needs root)
  tsan                      run the tests of the log and the node under ThreadSanitizer; do so after changing threads

Faults on real processes
  faults [N]                damage files on a minority and cut the power, N times each (default 3; needs root)
  history [N]               check linearizability in N rounds of faults and member changes (default 200; needs root)
  members [N]               replace all members N times under load; report the gaps between sends (default 10)
  file_membership [N]       check N files while nodes are wiped, replaced, added and removed (default 5,000)
  steady [SECONDS [N]]      send from N clients to three nodes on one disk; fail on any election (default 600 and 64)

Operations
  upgrade [VERSION|COMMIT]  upgrade node by node under load (default: from 0.1.4; see docs/releases.md)
  replay                    check that the earlier releases compute the state hashes that tests/chat/replay expects
  raft_library              build and test the Raft library alone with Clang 19, libstdc++ 12 and CMake 3.25
  backup [N]                back up N messages under load, and restore them (default 1,000,000)
  s3 [MB]                   make, damage and restore scheduled backups of MB of files on SeaweedFS (default 5,000)
  file_store [N]            move N files to SeaweedFS and back while nodes are killed (default 10,000)
  ca_rotation [N]           rotate the CA N times under load; fail on any loss or a pause of a second (default 20)
  acme [TEST…]              issue and renew certificates from pebble on three nodes, while the leader or pebble fails
  manual                    run the commands of the operator's manual on bare Debian 12 machines (needs root)
  containers [IMAGE]        run the compose file with podman, with IMAGE or a newly built image (needs root)

Push and webhooks
  push [PART]               failover: 10,000 messages to 1,000 subscriptions while the leader is killed 20 times;
                            latency: the time from a send to its push; cost: a send's CPU time beside idle and hanging
                            subscriptions (default: all three parts)
  push cost COMMIT          compare the cost of a send with that in an older release, which is built from COMMIT
  alerts [N]                post Alertmanager's alerts while the leader is killed N times, and in storms (default 20)

Hostile clients
  crowd                     measure sends beside 10,000 idle connections and 1,000 slow readers, over TLS
  starvation [PATTERN [S]]  send each method's most expensive requests, floods and a burst, for S seconds each;
                            check for elections, and measure another client's p99
  guesses                   try 100,000 wrong passwords from 50 addresses; measure how long the account's owner waits
  testssl                   scan the web app's port with testssl.sh

Measurements
  bench                     run the microbenchmarks of the log and the state machine
  load [ARGUMENT…]          measure sends per second with 1, 16, 64 and 256 clients, on 3 and on 5 local nodes
  send_cost [RELEASE [N]]   compare the CPU time per send with that of a version or commit (default: 0.1.4), in N pairs
                            of runs (default 60, at least 20); pass if the ratio's 95% confidence interval is below 1.03
  tls_cost [S]              compare sends with and without TLS, in five pairs of runs of S seconds each (default 5)
  gap [N]                   kill the leader N times under load, then freeze it N times; measure each outage (default 100)
  delete [N]                measure other clients' sends while an account with N messages is deleted (default 1,000,000)
  watchers [ARGUMENT…]      measure memory and delivery time of 50,000 watches on one node, then kill that node
  rooms [PART]              town: 300 users chat in 40 rooms while leaders are killed; large: a room with 5,000 members
                            (default: both parts)
  search [N]                measure searches, a purge and a rebuild of the index with N messages (default 1,000,000)
  disk [N]                  measure the disk space per message, part by part, with N messages (default 1,000,000)
  import [N [PART]]         import N messages (default 1,000,000); Speed: compare the rate with batched sends; Kills:
                            kill the importer and the leader ten times each (default: both parts)
  export [N]                measure the export of a chat with N messages (default 1,000,000)
  erasure [N]               erase a person, delete a room and expire all of N messages (default 1,000,000)
  scale [N]                 compare CPU time and memory per operation with N and 10 N messages (default 200,000), and
                            with one file for every 20 messages
  activity [PART]           counts: 300 users with threads while leaders are killed, compared with a model; lists: the
                            cost of Activity and the room list; replies: the cost of a thread reply (default: all)
  files [N [GB]]            compare start-up, memory and latency with and without N files (default 100,000 and 20 GB)
  snapshot [PART…]          measure how fast a new node takes the state: quiet, over 20ms or 80ms, or beside a steady or
                            busy load (default: all five parts)
  distance [MS…]            measure sends and reads with MS of round trip between three nodes (default 0, 20 and 80)
  transfers [MB [N [R]]]    measure a large upload, its download and N small uploads, R times (default 200, 2,000, 5);
                            --json FILE also writes the results to FILE
END
}

dev_soak() {
  local name=${1:-}
  [[ -n $name ]] || die "$(help_soak)"
  shift
  declare -F "soak_$name" >/dev/null || die "unknown soak test '$name'; see ./dev soak --help"
  require_packages build test
  "soak_$name" "$@"
}

# run_cxx_soak NAME ROUNDS [WRAPPER]: runs a program of tests/soak, through the script WRAPPER if one is given. Set
# PARLEY_SEED to repeat the faults of an earlier run.
run_cxx_soak() {
  build_targets release "$1_soak"
  PARLEY_ROUNDS=$2 PARLEY_SOURCE_DIR=$REPO_ROOT PARLEY_BINARY_DIR=$REPO_ROOT/build/release \
    "${@:3}" "build/release/tests/$1_soak" --gtest_brief=1
}

# run_python_soak NAME [ARGUMENT…]: runs tests/operating/soak/NAME_soak.py.
run_python_soak() {
  build_targets release parley_installed
  PYTHONPATH=tests/operating PARLEY_BINARY_DIR=$REPO_ROOT/build/release \
    /usr/bin/python3 -B "tests/operating/soak/$1_soak.py" "${@:2}"
}

# ---- Randomized tests

soak_sim() {
  local seeds=${1:-100000} first=$((RANDOM * 1000000 + 1))
  [[ $seeds == *..* ]] || seeds=$first..$((first + seeds - 1))
  dev_sim --seeds "$seeds"
}
soak_nodes() { soak_sim "$@"; }
soak_plants() { python3 tests/sim/plants/plants.py "$@"; }
soak_raft() {
  build_targets release raft_random_runs_test
  PARLEY_RUNS_FACTOR=${1:-50} build/release/tests/raft_random_runs_test
}
soak_wal() {
  local iterations=${1:-100000} seed=$((RANDOM * 1000000))
  build_targets release wal_model_test
  heading "$iterations randomized tests of the log, from seed $seed"
  PARLEY_WAL_RUNS=$iterations PARLEY_WAL_SEED=$seed build/release/tests/wal_model_test
}
soak_blobs() {
  build_targets release blobs_test
  PARLEY_RUNS=${1:-10000} PARLEY_SEED=$((RANDOM * 1000000)) build/release/tests/blobs_test
}
soak_delivery() {
  build_targets release delivery_test
  PARLEY_RUNS=${1:-100000} PARLEY_SEED=$((RANDOM * 1000000)) build/release/tests/delivery_test \
    --gtest_filter=DeliverySimulator.NothingDueIsSkipped
}
soak_fuzz() {
  build_targets fuzz parsers_fuzz
  python3 -B tests/fuzz/fuzz.py "${1:-60}" "${@:2}"
}

# ---- The lab

soak_lab_raft() {
  build_targets release parley-lab
  build/release/parley-lab compare --protocol raft --check --schedules "${1:-100000}" --seed "${2:-$RANDOM}"
}
soak_model_check() {
  build_targets release parley-lab
  [[ $# != 0 ]] || set -- --preset soak
  build/release/parley-lab check-raft "$@"
}

# ---- Repeated and sanitized test runs

soak_process() {
  build_targets release tests_process
  ctest --test-dir build/release --output-on-failure -L '^process$' --repeat "until-fail:${1:-10}" --stop-on-failure
}
soak_asan() {
  build_targets asan tests_sim tests_process
  ctest --test-dir build/asan --output-on-failure --no-tests=error -L '^(sim|process)$'
}
# The Raft core and the simulator are left out because they are single-threaded.
soak_tsan() {
  build_targets tsan tests_wal tests_node
  test_labels tsan wal node
}

# ---- Faults on real processes

soak_faults() { run_cxx_soak faults "${1:-3}" tests/support/own_network.sh; }
soak_history() { run_cxx_soak history "${1:-200}" tests/support/own_network.sh; }
soak_members() { run_cxx_soak members "${1:-10}"; }
soak_file_membership() { run_python_soak file_membership "$@"; }
soak_steady() { run_python_soak stable_leader "$@"; }

# ---- Operations

# release_commit [VERSION|COMMIT]: prints the git commit that the argument stands for:
# - For a version that docs/releases.md lists with a single commit, that commit. The default is the last such version.
# - For a version that ends in "+gCOMMIT", that commit.
# - Any other argument is treated as a commit.
release_commit() {
  local listed
  listed=$(awk -v version="${1:-}" '$2 ~ /^[0-9]/ && $4 ~ /^[0-9a-f]+$/ && (version == "" || $2 == version) { commit = $4 }
    END { print commit }' docs/releases.md)
  git rev-parse -q --verify --short "${listed:-${1##*+g}}^{commit}" ||
    die "unknown release or commit '${listed:-$1}'; see docs/releases.md"
}
# This flag makes Clang use Debian's C++ library, libstdc++ 12. Clang might otherwise choose a newer GCC's library.
debian_cxx_library_flag=--gcc-install-dir=/usr/lib/gcc/$HOSTTYPE-linux-gnu/12
# The options for the older releases that compile with Clang 19 and libstdc++ 12. -Wno-author hides CMake's warnings
# about the deprecated names that those releases use.
old_release_options=(-Wno-author "-DCMAKE_CXX_FLAGS=$debian_cxx_library_flag")

# build_release COMMIT: builds the parleyd of an older release in build/released/COMMIT, unless it is there already.
build_release() {
  local folder=$REPO_ROOT/build/released/$1 options=(-Wno-author)
  if [[ ! -x $folder/build/release/parleyd ]]; then
    heading "building the release $1"
    mkdir -p "$folder"
    git archive "$1" | tar -x -C "$folder"
    if grep -qF clang++-19 "$folder/CMakePresets.json"; then
      require_packages old_releases
      options=("${old_release_options[@]}")
    fi
    (cd "$folder" && cmake --preset release "${options[@]}" >/dev/null)
    ninja -C "$folder/build/release" -j "$CPU_COUNT" parleyd
  fi
}
soak_upgrade() {
  local commit
  commit=$(release_commit "${1:-}")
  build_release "$commit"
  PARLEY_RELEASED=$REPO_ROOT/build/released/$commit/build/release/parleyd run_cxx_soak upgrade 1
}

# Runs Debian's CMake 3.25 by its full path, because the first cmake on the PATH is a newer one.
soak_raft_library() {
  require_packages build old_releases debian_cmake
  CXXFLAGS=$debian_cxx_library_flag /usr/bin/cmake -DROOT="$REPO_ROOT" -DFOLDER="$REPO_ROOT/build/raft_oldest_tools" \
    -DCOMPILER=clang++-19 -P tests/raft/library_test.cmake
}

# The earlier releases that `./dev soak replay` builds. Each is written as COMMIT:FORMAT, where FORMAT is the newest
# state format that the release supports. The commits are those in docs/releases.md, with two exceptions:
# - bc351cd stands for the 0.3 releases, whose last commit does not compile.
# - 031b96a stands for the 0.7 releases, for which that page names no commit.
# The releases before state format 2 are left out, because they compute no state hash.
replayed_releases=(50be34e:2 91f5c07:3 d3f51be:4 bc351cd:5 58b8e8a:6 348f67e:7 27df334:8 031b96a:9)

# build_replay_program COMMIT: compiles replay_log.cc against the state machine of an older release, in
# build/replay/COMMIT. In every release, CMake builds all folders in src/ that have a CMakeLists.txt. The function can
# therefore choose what is built without editing the release's files: it extracts only the folders that the program
# needs, and adds a folder for the program.
build_replay_program() (
  mkdir -p "build/replay/$1/src/replay"
  git archive "$1" CMakeLists.txt CMakePresets.json cmake proto src/base src/chat | tar -x -C "build/replay/$1"
  cd "build/replay/$1" || exit
  echo "parley_program(replay_log SOURCES \"$REPO_ROOT/tests/chat/replay/replay_log.cc\" DEPENDS parley_chat)" \
    >src/replay/CMakeLists.txt
  cmake --preset release -DCMAKE_CXX_FLAGS_PARLEY=-O0 -DBUILD_TESTING=OFF -DPARLEY_PRECOMPILE_HEADERS=OFF \
    "${old_release_options[@]}" --no-warn-unused-cli >/dev/null
  ninja -C build/release -j "$CPU_COUNT" replay_log
)
# Replays the logs that state_hashes.txt and hash_sums.txt list with each earlier release, and compares each result
# with the value in the file. Skips the formats that a release does not know. A line of hash_sums.txt has a fourth
# field, the row budget, which makes replay_log print a sum of hashes.
soak_replay() {
  local release commit newest_format log format expected budget actual folder passed=0 failed=0
  require_packages old_releases
  for release in "${replayed_releases[@]}"; do
    commit=${release%:*} newest_format=${release#*:}
    heading "replaying the recorded logs with the release $commit, up to state format $newest_format"
    build_replay_program "$commit"
    folder=build/replay/$commit/build/release
    while read -r log format expected budget; do
      ((format <= newest_format)) || continue
      rm -f "$folder"/state.db*
      actual=$("$folder/replay_log" "tests/chat/replay/logs/$log" "$format" "$folder/state.db" ${budget:+"$budget"}) ||
        actual=none
      if [[ $actual == "$expected" ]]; then
        ((++passed))
      else
        ((++failed))
        echo "FAILED: $commit replays $log in format $format${budget:+ with the row budget $budget} to $actual," \
          "but $expected is expected"
      fi
    done < <(cat tests/chat/replay/{state_hashes,hash_sums}.txt)
  done
  echo "$passed passed, $failed failed"
  ((passed > 0 && failed == 0))
}

soak_backup() { run_python_soak backup "${1:-1000000}"; }
# Sets PARLEY_WEED to the program of SeaweedFS, an S3 server. Debian 12 has no package of SeaweedFS, so the program
# is taken from the PATH or installed from conda-forge.
require_seaweedfs() {
  local weed
  weed=$(command -v weed) || weed=$REPO_ROOT/build/seaweedfs/bin/weed
  if [[ ! -x $weed ]]; then
    command -v micromamba >/dev/null ||
      die "this test needs SeaweedFS: put its program weed on the PATH, or install micromamba, which can fetch it"
    heading "installing SeaweedFS from conda-forge"
    micromamba create -y -p "$REPO_ROOT/build/seaweedfs" --override-channels -c conda-forge seaweedfs
  fi
  export PARLEY_WEED=$weed
}
soak_s3() {
  require_seaweedfs
  build_targets release backup_s3_soak
  run_python_soak s3 "$@"
}
soak_file_store() {
  require_seaweedfs
  run_python_soak file_store "$@"
}
soak_ca_rotation() { run_python_soak ca_rotation "$@"; }
soak_acme() { run_python_soak acme "$@"; }
soak_manual() { require_packages manual && run_python_soak manual; }
soak_containers() { require_packages containers && run_python_soak containers "$@"; }

# ---- Push and webhooks

soak_push() {
  local commit
  if [[ ${1:-} == cost && $# == 2 ]]; then
    commit=$(release_commit "$2")
    build_release "$commit"
    PARLEY_BASELINE=$REPO_ROOT/build/released/$commit/build/release run_python_soak push cost
  else
    run_python_soak push "$@"
  fi
}
soak_alerts() { run_python_soak alerts "$@"; }

# ---- Hostile clients

soak_crowd() { run_python_soak many_connections; }
soak_starvation() { run_python_soak starvation "$@"; }
soak_guesses() { run_python_soak failed_logins; }
soak_testssl() { require_packages testssl && run_python_soak testssl; }

# ---- Measurements

soak_bench() {
  local name
  build_targets release wal_bench chat_bench
  for name in wal chat; do
    heading "$name"
    "build/release/${name}_bench" "$@"
  done
}
soak_load() {
  local nodes
  build_targets release parleyd parley_load
  for nodes in 3 5; do build/release/parley_load --nodes "$nodes" --clients 1 16 64 256 "$@"; done
}
soak_send_cost() {
  local commit
  commit=$(release_commit "${1:-}")
  build_release "$commit"
  run_python_soak send_cost "$REPO_ROOT/build/released/$commit/build/release" "${@:2}"
}
soak_tls_cost() { run_python_soak tls_cost "$@"; }
soak_gap() {
  build_targets release parleyd parley_load
  build/release/parley_load --nodes 3 --clients 64 --kills "${1:-100}"
  build/release/parley_load --nodes 3 --clients 64 --kills "${1:-100}" --freeze
}
soak_delete() {
  build_targets release parleyd parley_load
  build/release/parley_load --nodes 3 --clients 64 --delete "${1:-1000000}" --seconds 30
}
soak_watchers() {
  build_targets release watch_clients
  run_python_soak watchers "$@"
}
soak_rooms() { run_python_soak rooms "$@"; }
soak_search() { run_python_soak search "$@"; }
soak_import() { require_packages gnu_time && run_python_soak import "${1:-1000000}" "${@:2}"; }
soak_export() { require_packages gnu_time && run_python_soak export "${1:-1000000}"; }
soak_erasure() { run_python_soak erasure "${1:-1000000}"; }
soak_disk() { run_python_soak disk "$@"; }
soak_scale() { run_python_soak scale "$@"; }
soak_activity() { run_python_soak activity "$@"; }
soak_snapshot() { run_python_soak snapshot "$@"; }
soak_distance() {
  build_targets release parleyd peer_load
  /usr/bin/python3 -B bench/peers/distance.py "$@"
}
soak_files() { run_python_soak files "$@"; }
soak_transfers() { run_python_soak transfers "$@"; }
