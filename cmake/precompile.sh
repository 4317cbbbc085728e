#!/bin/sh
# precompile.sh COMMAND...: runs the compiler that precompiles a header, so that ccache gives no stale result.
#
# CMake precompiles a header by including it. If ccache finds an older result beside that header, it
# takes the command for a use of that result, and does not look at the headers in it. Two branches that
# change a header differently would then both get what the first of them has compiled.
before=
for word; do
    case $before$word in -o*.gch | -o*.pch) rm -f "$word" ;; esac
    before=$word
done

# Normally ccache also reuses a result if the preprocessed text is the same, as it is after a comment
# has changed. But GCC recognises a file with `#pragma once` by all its bytes. It would take the changed
# header for another one than that which it has precompiled, and find everything defined twice.
export CCACHE_DEPEND=1
exec "$@"
