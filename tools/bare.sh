#!/usr/bin/env bash
# `./dev test --bare`: tests the committed state in a fresh Debian 12 that has only git. This finds
# packages that tools/packages.txt lacks. Needs root, debootstrap and the network.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/.."

BASE=build/bare/bookworm.tar  # made once; `rm` it to start from the newest Debian

[[ $EUID -eq 0 ]] || exec sudo --preserve-env=TMPDIR "$0" "$@"
# Run in a mount namespace of our own, so that our mounts go when we end, even after kill -9.
[[ ${DISTKV_BARE:-} ]] || DISTKV_BARE=1 exec unshare --mount --propagation private "$0" "$@"
command -v debootstrap >/dev/null || {
    echo "debootstrap is missing: apt-get install debootstrap" >&2
    exit 1
}

mkdir -p build/bare && rm -rf build/bare/log
root=$(mktemp -d "${TMPDIR:-$PWD/build/bare}/bare.XXXXXX")
clean_up() {
    umount -R "$root" 2>/dev/null || true
    # Do not delete through a mount that could not be unmounted.
    rm -rf --one-file-system "$root"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

if [[ ! -f $BASE ]]; then
    echo "making the base system (once)"
    debootstrap --variant=minbase --include=git,ca-certificates bookworm "$root/new" \
        >build/bare/debootstrap.log || { tail build/bare/debootstrap.log && exit 1; }
    tar -C "$root/new" -cf "$BASE.part" . && mv "$BASE.part" "$BASE"
    rm -rf "$root/new"
fi
tar -C "$root" -xf "$BASE"
chmod 755 "$root"
mount --bind "$root" "$root"  # Namespaces can be made inside only if its top is a mount.
mount -t sysfs -o ro sysfs "$root/sys"
mount -t proc proc "$root/proc"
mount --rbind /dev "$root/dev"
mount --make-rslave "$root/dev"
cp /etc/resolv.conf "$root/etc/resolv.conf"
# Behind a company's proxy, npm must trust what this machine trusts.
cp /etc/ssl/certs/ca-certificates.crt "$root/root/trusted.crt"
echo "127.0.0.1 localhost" >"$root/etc/hosts"  # The installer writes it, debootstrap does not.

[[ -z $(git status --porcelain) ]] || echo "note: only what is committed is tested"
# Use a fresh clone, without a build folder or untracked files.
git clone -q --no-hardlinks . "$root/root/distkv"
echo "./dev test in a bare Debian $(cat "$root/etc/debian_version") at commit $(git rev-parse --short HEAD)"
env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin TERM="${TERM:-dumb}" \
    NODE_EXTRA_CA_CERTS=/root/trusted.crt \
    chroot "$root" /bin/bash -c 'cd /root/distkv && exec ./dev test "$@"' bash "$@" || code=$?
if [[ ${code:-0} -ne 0 && -d $root/root/distkv/build/log ]]; then
    rm -rf build/bare/log
    cp -r "$root/root/distkv/build/log" build/bare/log
    echo "logs of the steps: build/bare/log"
fi
exit "${code:-0}"
