# shellcheck shell=bash
# ./dev run: starts a local cluster and supervises it until Ctrl-C. tests/process/dev_run_suite.cc parses the output.

node_count=''
data_folder=''
# These arrays are indexed by node id. node_pids holds only the nodes that are still running.
client_addresses=() peer_addresses=() http_addresses=() node_commands=() node_pids=()

count_of_nodes() { [[ $1 == 1 ]] && echo '1 node' || echo "$1 nodes"; }

# Sets node_count and data_folder from the command line. Without --nodes, node_count is the number of node folders that
# already exist in data_folder, or 5 if there are none.
parse_run_arguments() {
  local existing
  data_folder=$REPO_ROOT/parley-data
  while [[ $# != 0 ]]; do
    case $1 in
      --nodes) node_count=${2:?--nodes needs a number}; shift 2 ;;
      --data) data_folder=${2:?--data needs a folder}; shift 2 ;;
      *) die "unknown option '$1'; see ./dev run --help" ;;
    esac
  done
  mkdir -p "$data_folder"
  data_folder=$(cd "$data_folder" && pwd)
  existing=$(find "$data_folder" -mindepth 1 -maxdepth 1 -type d -name 'node-[0-9]*' | wc -l)
  ((existing == 0)) || [[ -z $node_count || $node_count == "$existing" ]] ||
    die "$data_folder holds $(count_of_nodes "$existing"), not $node_count; choose another folder with --data"
  [[ -n $node_count ]] || node_count=$((existing > 0 ? existing : 5))
  [[ $node_count =~ ^[1-9]$ ]] || die "--nodes must be a number from 1 to 9, not '$node_count'"
}

port_is_free() { ! { exec 3<>"/dev/tcp/127.0.0.1/$1"; } 2>/dev/null; }

# first_free_port FROM: prints the lowest free port that is FROM or higher.
first_free_port() {
  local port=$1
  until port_is_free "$port"; do
    ((++port < 65536)) || die "no port from $1 upwards is free"
  done
  echo "$port"
}

# Prints the start of a block of 100 ports in which the client and peer ports of all nine possible nodes are free.
# If any of these 18 ports is in use, another cluster may be running in the block, so the whole block is skipped. A free
# port in such a block may belong to a stopped node of that cluster. That cluster's running nodes keep dialling the
# port, and would reach our node if we used it.
first_free_port_block() {
  local first offset
  for ((first = 7700; first < 60000; first += 100)); do
    for ((offset = 0; offset < 90; offset += 10)); do
      port_is_free $((first + offset)) && port_is_free $((first + offset + 1)) || continue 2
    done
    echo "$first"
    return
  done
  die 'no block of ports from 7700 upwards is free'
}

choose_addresses() {
  local id first http_port=8079
  first=$(first_free_port_block)
  for ((id = 1; id <= node_count; ++id)); do
    http_port=$(first_free_port $((http_port + 1)))
    client_addresses[id]=127.0.0.1:$((first + 10 * (id - 1)))
    peer_addresses[id]=127.0.0.1:$((first + 10 * (id - 1) + 1))
    http_addresses[id]=127.0.0.1:$http_port
  done
}

# shell_quoted WORD…: prints a command line that can be pasted into a shell, with quoting only where it is needed.
shell_quoted() {
  local word
  for word; do
    [[ $word =~ ^[[:alnum:]_./:=,-]+$ ]] || printf -v word %q "$word"
    printf '%s ' "$word"
  done
}

# Starts the nodes in the background. The log of each node, and that of its previous run, are beside its data folder.
start_nodes() {
  local id members='' folder command
  umask 077 # other users of the machine must not read the data or the logs
  for id in "${!peer_addresses[@]}"; do members+=${members:+,}$id=${peer_addresses[id]}; done
  for id in "${!peer_addresses[@]}"; do
    folder=$data_folder/node-$id
    command=("$REPO_ROOT/build/release/parleyd" --id "$id" --data "$folder" --client "${client_addresses[id]}"
      --peer "${peer_addresses[id]}" --http "${http_addresses[id]}" --cluster "$members")
    mkdir -p "$folder"
    [[ ! -f $folder.log ]] || mv "$folder.log" "$folder.log.1"
    "${command[@]}" >"$folder.log" 2>&1 </dev/null &
    node_pids[id]=$!
    node_commands[id]=$(shell_quoted "${command[@]}")
  done
}

stop_nodes() {
  local id pid deadline=$((SECONDS + 15))
  trap '' INT TERM HUP
  [[ ${#node_pids[@]} == 0 ]] || printf '\nstopping\n'
  for pid in "${node_pids[@]}"; do kill -TERM "$pid" 2>/dev/null || true; done
  for id in "${!node_pids[@]}"; do
    pid=${node_pids[id]}
    while kill -0 "$pid" 2>/dev/null && ((SECONDS < deadline)); do sleep 0.05; done
    ! kill -KILL "$pid" 2>/dev/null || echo "node $id did not stop within 15 s and was killed"
  done
}

# Waits until the log of any node names a leader.
wait_for_leader() {
  local id deadline=$((SECONDS + 60))
  until grep -Eqs 'node [0-9]+ leads' "$data_folder"/node-*.log; do
    for id in "${!node_pids[@]}"; do
      if ! kill -0 "${node_pids[id]}" 2>/dev/null; then
        tail -n 20 "$data_folder/node-$id.log"
        die "node $id did not start; stopping the other nodes"
      fi
    done
    ((SECONDS < deadline)) || { tail -n 5 "$data_folder"/node-*.log; die 'no leader was elected within 60 s'; }
    sleep 0.1
  done
}

print_instructions() {
  local id user servers
  servers=$(IFS=,; echo "${client_addresses[*]}")
  heading "Parley is running with $(count_of_nodes "$node_count"). Data and logs are in $data_folder"
  for id in "${!node_pids[@]}"; do
    printf 'node %d  client %s  peer %s  http %s  process %d\n' \
      "$id" "${client_addresses[id]}" "${peer_addresses[id]}" "${http_addresses[id]}" "${node_pids[id]}"
  done
  printf '\nOpen http://localhost:%s in a browser (every node serves the web app),\n' "${http_addresses[1]##*:}"
  printf 'or use the command line in another terminal:\n'
  for user in alice bob; do
    printf "  alias %s='%q --profile %s --servers %s'\n" "$user" "$REPO_ROOT/build/release/parley" "$user" "$servers"
  done
  printf 'Then, for example:\n  alice register alice\n  alice --help\n\nCtrl-C stops all nodes.\n'
}

# Reports each node that exits, with the command that restarts it. Fails when no node is left.
supervise_nodes() {
  local id code
  while [[ ${#node_pids[@]} != 0 ]]; do
    code=0
    wait -n "${node_pids[@]}" 2>/dev/null || code=$?
    for id in "${!node_pids[@]}"; do
      ! kill -0 "${node_pids[id]}" 2>/dev/null || continue
      printf '\nnode %d (process %d) exited with code %d. To start it again, run this in another terminal:\n  %s\n' \
        "$id" "${node_pids[id]}" "$code" "${node_commands[id]}"
      unset "node_pids[$id]"
    done
  done
  die 'all nodes have exited'
}

help_run() {
  cat <<'END'
Usage: ./dev run [--nodes N] [--data DIR]

Builds the server and the command-line client, starts a local cluster with one process per node, and prints how to
connect to it. Ctrl-C stops all nodes. The data is kept, so the next run continues with the same accounts and messages.

  --nodes N   the number of nodes, from 1 to 9 (default: as many as DIR holds, or else 5)
  --data DIR  the folder for the data and the logs (default: parley-data); a relative path starts at the
              repository's root

The nodes use the ports 7700, 7710, … for clients, 7701, 7711, … for peers, and 8080, 8081, … for browsers. If those are
taken, higher ports are chosen.

To see a failover, kill a node by the process id that is printed. The command that restarts the node is then shown.
END
}

dev_run() {
  parse_run_arguments "$@"
  require_packages build
  heading 'building parleyd and parley (the first build takes a while; later ones compile only what has changed)'
  build_targets release parleyd parley
  choose_addresses
  trap stop_nodes EXIT
  trap 'exit 130' INT
  trap 'exit 143' TERM HUP
  start_nodes
  wait_for_leader
  print_instructions
  supervise_nodes
}
