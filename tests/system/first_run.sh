#!/usr/bin/env bash
# Starts `./dev run` as a newcomer would, writes in one region and reads in another. The caller
# provides the system: tools/bare.sh, or other_system.sh.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
ready=$(mktemp -u)
# It shares the machine's network, because it installs packages. So it avoids the usual ports.
./dev run dev --resp 17101 --http 18109 --ready-file "$ready" &
planet=$!
trap 'kill "$planet" 2>/dev/null' EXIT
until [[ -f $ready ]]; do kill -0 "$planet" && sleep 0.5 || exit 1; done

# ask PORT COMMAND: prints the first line of the answer. A bare system has no client.
ask() {
    exec 3<>"/dev/tcp/127.0.0.1/$1"
    printf '%s\r\n' "$2" >&3
    head -n 1 <&3 | tr -d '\r'
}
set -x
[[ $(ask 17101 'SET greeting hello') == +OK ]]
[[ $(ask 17103 'WITH strong STRLEN greeting') == :5 ]]
[[ $(ask 17102 'EVAL "return bit.bor(cjson.decode(4),1)" 0') == :5 ]]
trap - EXIT
kill "$planet"
wait "$planet"
