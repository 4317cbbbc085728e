#!/usr/bin/env bash
# `./dev package`: makes a Debian package and a tarball of build/distkv, in build/package.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
umask 022

PROGRAM=$(readlink -f build/distkv)
OUT=$PWD/build/package
WORK=$OUT/work
# Between releases, the time of the commit orders the versions.
VERSION=$("$PROGRAM" --version | cut -d ' ' -f 2)+$(TZ=UTC git log -1 --format=%cd.%h --date=format-local:%Y%m%d%H%M)
# The Debian packages whose code is inside the program. The step `packages` compares it with the build.
LINKED_IN=(librocksdb-dev liblua5.1-0-dev lua-cjson-dev lua-bitop-dev libnghttp2-dev libsodium-dev
    libcli11-dev)

# Prints the licences of Debian packages.
licences_of() {
    local package
    for package in "$@"; do
        printf '\n---- %s\n\n' "$package"
        cat "/usr/share/doc/$package/copyright"
    done
}

# versions_of HOW PACKAGE...: prints a line for the source of each Debian package, with its version.
versions_of() { dpkg-query --show --showformat "\${source:Package} \${source:Version} $1\n" "${@:2}" | sort -u; }

# What both forms have, as it stands below a prefix.
make_tree() {
    local tree=$WORK/tree
    tools/package/install_program.sh "$tree"
    install -D -m 644 docs/examples/node.toml "$tree/etc/distkv/node.toml"
    mkdir -p "$tree"/share/{man/man1,bash-completion/completions,zsh/vendor-completions,fish/vendor_completions.d,doc/distkv}
    tools/package/manual.py "$PROGRAM" "$(git log -1 --format=%cs)" >"$tree/share/man/man1/distkv.1"
    "$PROGRAM" completions bash >"$tree/share/bash-completion/completions/distkv"
    "$PROGRAM" completions zsh >"$tree/share/zsh/vendor-completions/_distkv"
    "$PROGRAM" completions fish >"$tree/share/fish/vendor_completions.d/distkv.fish"
    cp -r docs/{concepts,guide,operate,reference,examples,faq.md,glossary.md,limits.md} "$tree/share/doc/distkv"
    install -D -m 644 -t "$tree/share/distkv/monitoring" monitoring/*
    {
        echo "# The libraries that come with this program, and that updates of the system do not reach."
        versions_of static "${LINKED_IN[@]}"
        echo "gcc $(g++ -dumpfullversion) bundled"
    } >"$tree/share/doc/distkv/libraries.txt"
    cp -r tools/package/debian "$WORK"
    licences_of "${LINKED_IN[@]}" >>"$WORK/debian/copyright"
    { printf '\n---- uPlot\n\n' && cat console/vendor/uPlot.LICENSE; } >>"$WORK/debian/copyright"
}

make_debian_package() {
    cat >"$WORK/debian/changelog" <<END
distkv ($VERSION) unstable; urgency=medium

  * Built from commit $(git rev-parse --short HEAD).

 -- $(sed -n 's/^Maintainer: //p' tools/package/debian/control)  $(git log -1 --format=%cD)
END
    versions_of "" "${LINKED_IN[@]}" | sed -E 's/ (\S+) $/ (= \1)/' | paste -sd , >"$WORK/built-using"
    (cd "$WORK" && DEB_BUILD_OPTIONS=noautodbgsym dpkg-buildpackage --build=binary --no-sign) \
        >"$OUT/log.txt" 2>&1 || { tail -n 20 "$OUT/log.txt" && exit 1; }
    rm "$OUT"/*.{buildinfo,changes}
}

# The tarball brings every library but the C library, which must be the system's own.
make_tarball() {
    local name unit library packages=()
    name=distkv-$VERSION-linux-$(uname -m)
    mv "$WORK/tree" "$WORK/$name"
    cd "$WORK/$name"
    mv share/zsh/vendor-completions share/zsh/site-functions
    for library in $(ldd bin/distkv | grep -oP '=> \K/\S+' | grep -vE '/lib[cm]\.so|/lib/distkv/'); do
        install -m 644 "$library" lib/distkv
        packages+=("$(dpkg-query --search "*/$(basename "$(readlink -f "$library")")" | head -n 1 | cut -d : -f 1)")
    done
    { cat ../debian/copyright && licences_of $(printf '%s\n' "${packages[@]}" | sort -u); } \
        >share/doc/distkv/copyright
    versions_of bundled "${packages[@]}" >>share/doc/distkv/libraries.txt
    install -D -m 644 ../debian/distkv.sysusers lib/sysusers.d/distkv.conf
    mkdir -p lib/systemd/system
    for unit in distkv.service distkv.distkv-backup.{service,timer}; do
        sed 's|/usr/bin/distkv|/usr/local/bin/distkv|' "../debian/$unit" \
            >"lib/systemd/system/${unit/distkv.distkv/distkv}"
    done
    tar -C .. --owner=0 --group=0 -czf "$OUT/$name.tar.gz" "$name"
}

rm -rf "$OUT" && mkdir -p "$WORK"
make_tree
echo "making the Debian package"
make_debian_package
echo "making the tarball"
(make_tarball)
rm -r "$WORK" "$OUT/log.txt"
du -h build/package/*
