#!/bin/sh
# without_old_header.sh COMMAND...: runs a compiler, and first removes the precompiled header that it is to write.
#
# CMake precompiles a header by including it. If ccache finds an older result beside that header, it
# takes the command for a use of that result, and does not look at the headers in it. Two branches that
# change a header differently would then both get what the first of them has compiled.
before=
for word; do
    case $before$word in -o*.gch | -o*.pch) rm -f "$word" ;; esac
    before=$word
done
exec "$@"
