#!/usr/bin/env bash
# install_program.sh PREFIX: puts build/distkv into PREFIX/bin, for a package or an image.
#
# The program needs the C++ library of its compiler, and a server's own may be older. So that library goes
# into PREFIX/lib/distkv. It cannot be linked in, because Debian's C++ libraries would load a second one.
set -euo pipefail
install -D build/distkv "$1/bin/distkv"
for library in libstdc++.so.6 libgcc_s.so.1; do
    install -D -m 644 -t "$1/lib/distkv" "$(ldd build/distkv | grep -F $library | cut -d " " -f 3)"
done
strip --strip-debug "$1/bin/distkv" "$1"/lib/distkv/*
patchelf --force-rpath --set-rpath '$ORIGIN/../lib/distkv' "$1/bin/distkv"
