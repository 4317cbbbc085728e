#!/bin/bash
# compile.sh NAME [FLAG...]: makes the helper NAME in this folder from its C file, unless it is up to date.
# Tests run side by side, and may all need it at once. So it gets its name only when it is whole.
set -euo pipefail
made=$(dirname "$(realpath "$0")")/$1
source=${made%.so}.c
[[ ! $made -nt $source ]] || exit 0
trap 'rm -f "$made.$$.part"' EXIT
gcc -std=gnu23 -O2 "${@:2}" -o "$made.$$.part" "$source"
mv "$made.$$.part" "$made"
