#!/bin/bash
# failsync.sh: runs a command under failsync.so, or makes its next syncs fail.
# Run: failsync.sh FILE CMD ARGS...
# Set: failsync.sh set FILE COUNT
if [ "$1" = set ]; then python3 -c "import struct,sys;f=open(sys.argv[1],'r+b');f.write(struct.pack('<q',int(sys.argv[2])))" "$2" "$3"; exit; fi
F=$1; shift; [ -s "$F" ] || head -c 8 /dev/zero > "$F"; S=$(dirname "$(realpath "$0")")
"$S/compile.sh" failsync.so -shared -fPIC || exit 1
FAILSYNC=$(realpath "$F") LD_PRELOAD=$S/failsync.so${LD_PRELOAD:+:$LD_PRELOAD} exec "$@"
