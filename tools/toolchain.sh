# Sourced by ./dev. Finds GCC, CMake and Node.js, of which Debian's own releases are too old. It takes
# those on the PATH. For one that is missing or too old, micromamba fetches conda-forge's build.
TOOLCHAIN=${XDG_CACHE_HOME:-$HOME/.cache}/distkv/toolchain

# is_recent PROGRAM VERSION: whether the program on the PATH has at least that version.
is_recent() {
    local found
    found=$("$1" --version 2>/dev/null | sed -nE '1s/(.*[ v])([0-9]+\.[0-9.]+).*/\2/p') &&
        [[ $found ]] && printf '%s\n' "$2" "$found" | sort --check=quiet --version-sort
}

# need_tool PROGRAM VERSION NAME PACKAGE: makes sure of that version. conda-forge calls it PACKAGE.
need_tool() {
    ! is_recent "$1" "$2" || return 0
    command -v micromamba >/dev/null ||
        die "DistKV needs $3 $2 or later, and the PATH has no such $1. Install it, or install micromamba," \
            "with which ./dev fetches it; or use Docker (docs/operate/compose.md)"
    say "fetching $3 $2 from conda-forge into $TOOLCHAIN"
    rm -rf "${TOOLCHAIN:?}/$1"
    micromamba create -q -y -p "$TOOLCHAIN/$1" -c conda-forge "$4=$2" ||
        die "$3 could not be fetched. To see why: micromamba create -p $TOOLCHAIN/$1 -c conda-forge $4=$2"
    mkdir -p "$TOOLCHAIN/bin"
    case $1 in
        cmake) ln -sf "$TOOLCHAIN"/cmake/bin/{cmake,ctest} "$TOOLCHAIN/bin" ;;
        node) ln -sf "$TOOLCHAIN"/node/bin/{node,npm} "$TOOLCHAIN/bin" ;;
        g++)
            # This GCC brings a C library of its own, but must use that of the system's libraries.
            local pair
            for pair in gcc:gcc cc:gcc g++:g++ c++:g++; do
                printf '#!/bin/sh\nexec "%s" --sysroot=/ "$@"\n' \
                    "$TOOLCHAIN/g++/bin/$(uname -m)-conda-linux-gnu-${pair#*:}" |
                    install /dev/stdin "$TOOLCHAIN/bin/${pair%:*}"
            done
            ;;
    esac
    hash -r
}

# need_toolchain SECTION: what that section of tools/packages.txt needs beside its packages.
need_toolchain() {
    need_tool g++ 16 GCC "gxx_impl_linux-$(uname -m | sed s/x86_//)"
    need_tool cmake 4.4 CMake cmake
    [[ $1 == build || $1 == package ]] || need_tool node 26 Node.js nodejs
}

# Debian's own programs come first, because what a version manager puts before them starts ten times as
# slowly. Only the folders of the toolchain stand before those.
arrange_path() {
    local program found first=$TOOLCHAIN/bin
    for program in g++ cmake node; do
        found=$(command -v "$program") || continue
        [[ $found == /usr/bin/* || $found == /bin/* ]] || first+=:${found%/*}
    done
    export PATH=$first:/usr/sbin:/usr/bin:/sbin:/bin:$PATH:$PWD/build/servers/usr/bin
}
