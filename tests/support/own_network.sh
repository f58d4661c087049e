#!/bin/sh
# Usage: own_network.sh PROGRAM [ARGUMENT…]
# Runs the program in a new network namespace that has only a loopback interface. Requires root.
exec unshare --net sh -c 'ip link set lo up && exec "$@"' sh "$@"
