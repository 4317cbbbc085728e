# `source tools/bare_root.sh SUITE` unpacks a fresh Debian that has only git into $root, and removes
# it when the shell exits. The base system is made once; `rm` it to start from the newest Debian.
base=build/bare/$1.tar
mkdir -p build/bare
root=$(mktemp -d "${TMPDIR:-$PWD/build/bare}/bare.XXXXXX")
clean_up() {
    umount -R "$root" 2>/dev/null || true
    # Do not delete through a mount that could not be unmounted.
    rm -rf --one-file-system "$root"
}
trap clean_up EXIT
trap 'exit 130' INT TERM

if [[ ! -f $base ]]; then
    echo "making the base system of $1 (once)"
    debootstrap --variant=minbase --include=git,ca-certificates "$1" "$root/new" \
        >build/bare/debootstrap.log || { tail build/bare/debootstrap.log && exit 1; }
    tar -C "$root/new" -cf "$base.part" . && mv "$base.part" "$base"
    rm -rf "$root/new"
fi
tar -C "$root" -xf "$base"
chmod 755 "$root"
cp /etc/resolv.conf "$root/etc/resolv.conf"
echo "127.0.0.1 localhost" >"$root/etc/hosts"  # The installer writes it, debootstrap does not.
