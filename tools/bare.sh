#!/usr/bin/env bash
# `./dev test --bare`: tests the committed state in a fresh Debian 12 that has only git and micromamba.
# This finds packages that tools/packages.txt lacks. Needs root, debootstrap, micromamba and the network.
# With `--run RELEASE` it only tries `./dev run` there. With CCACHE_DIR set, it uses that cache.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."

[[ $EUID -eq 0 ]] || exec sudo --preserve-env=TMPDIR,CCACHE_DIR "$0" "$@"
# Run in a mount namespace of our own, so that our mounts go when we end, even after kill -9.
[[ ${DISTKV_BARE:-} ]] || DISTKV_BARE=1 exec unshare --mount --propagation private "$0" "$@"
command -v debootstrap >/dev/null || {
    echo "debootstrap is missing: apt-get install debootstrap" >&2
    exit 1
}
command -v micromamba >/dev/null || {
    echo "micromamba is missing, with which the bare system fetches its compiler" >&2
    exit 1
}

suite=bookworm
inside=(./dev test "$@")
if [[ ${1:-} == --run ]]; then
    case ${2:-} in
        12) ;;
        13) suite=trixie ;;
        *) echo "--run needs a release of Debian: 12 or 13" >&2 && exit 1 ;;
    esac
    inside=(tests/system/first_run.sh)
fi

rm -rf build/bare/log
source tools/bare_root.sh "$suite"
# Debian's installer and its images have the security updates, but debootstrap leaves them out.
# Debian 12 has clang 22 only there.
echo "$(cut -d ' ' -f 1,2 "$root/etc/apt/sources.list")-security $suite-security main" \
    >"$root/etc/apt/sources.list.d/security.list"
mount --bind "$root" "$root"  # Namespaces can be made inside only if its top is a mount.
mount -t sysfs -o ro sysfs "$root/sys"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
mount --make-rslave "$root/dev"
if [[ ${CCACHE_DIR:-} ]]; then
    mkdir -p "$root/root/.cache/ccache"
    mount --bind "$CCACHE_DIR" "$root/root/.cache/ccache"
fi
install "$(command -v micromamba)" "$root/usr/bin"
# Behind a company's proxy, npm and micromamba must trust what this machine trusts.
cp /etc/ssl/certs/ca-certificates.crt "$root/root/trusted.crt"

[[ -z $(git status --porcelain) ]] || echo "note: only what is committed is tested"
# Use a fresh clone, without a build folder or untracked files.
git clone -q --no-hardlinks . "$root/root/distkv"
echo "${inside[*]} in a bare Debian $(cat "$root/etc/debian_version") at commit $(git rev-parse --short HEAD)"
env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin TERM="${TERM:-dumb}" \
    NODE_EXTRA_CA_CERTS=/root/trusted.crt MAMBA_SSL_VERIFY=/root/trusted.crt \
    chroot "$root" /bin/bash -c 'cd /root/distkv && exec "$@"' bash "${inside[@]}" || code=$?
if [[ ${code:-0} -ne 0 && -d $root/root/distkv/build/log ]]; then
    rm -rf build/bare/log
    cp -r "$root/root/distkv/build/log" build/bare/log
    echo "logs of the steps: build/bare/log"
fi
exit "${code:-0}"
