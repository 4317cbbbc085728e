#!/usr/bin/env bash
# Follows docs/operate/deploy.md on five machines. Each is a network and a mount namespace, with an
# /etc and a /var/lib of its own. `ssh` enters a machine. `systemctl` runs the command of the
# package's unit as its user; install.sh tries that unit under a real systemd. Needs root.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
if [[ ${1:-} != inside ]]; then  # All processes end with the first one.
    WORK=$(mktemp -d) && export WORK
    trap 'rm -rf "$WORK"' EXIT
    unshare --net --mount --pid --fork --kill-child --mount-proc tests/system/deploy.sh inside
    exit
fi

chmod 755 "$WORK"
install -D build/distkv "$WORK/bin/distkv"
# The package brings the compiler's libraries. A compiler that ./dev has fetched lies in our home, which
# the unit's user may not read.
ldd build/distkv | grep -oP '=> \K\S+/lib(stdc\+\+|gcc_s)\S+' | xargs install -D -t "$WORK/lib"
cp tools/package/debian/distkv.service "$WORK"
export PATH=$WORK/bin:$PATH
cat >"$WORK/bin/ssh" <<'END'
#!/bin/bash
MACHINE=$WORK/${1#root@} && export MACHINE
# Without --root, entering a mount namespace would leave the chroot of `./dev test --bare`.
exec nsenter --net="$MACHINE/net" --mount="$MACHINE/mount" --root="$MACHINE/root" \
    --wd="$MACHINE/root" bash -c "${*:2}"
END
cat >"$WORK/bin/systemctl" <<'END'
#!/bin/bash
unit() { sed -n "s/^$1=//p" "$WORK/distkv.service"; }
case $* in
"enable --now distkv")
    setsid setpriv --reuid "$(unit User)" --regid "$(unit User)" --clear-groups \
        env -i LD_LIBRARY_PATH="$WORK/lib" $(unit ExecStart | sed "s|/usr|$WORK|") \
        </dev/null &>>"$MACHINE/log" &
    echo $! >"$MACHINE/pid" ;;
"kill --signal "*" distkv") kill -s "$3" "$(cat "$MACHINE/pid")" ;;
*) exit 1 ;;
esac
END
chmod +x "$WORK"/bin/*

ip link set lo up
ip link add internet type bridge
ip address add 10.0.0.1/16 dev internet
ip link set internet up
for host in 10.0.1.1 10.0.2.1 10.0.3.1 10.0.2.2 10.0.2.3; do
    machine=$WORK/$host
    mkdir -p "$machine"/{etc,etc.work,lib/distkv}
    # The first process of a machine keeps its namespaces alive, and says when they are there.
    read -r first < <(unshare --net --mount bash -c 'echo $$ && exec sleep infinity')
    ln -s "/proc/$first/ns/net" "$machine/net"
    ln -s "/proc/$first/ns/mnt" "$machine/mount"
    ln -s "/proc/$first/root" "$machine/root"
    ip link add "to$host" master internet up type veth peer eth0 netns "$first"
    ssh "root@$host" "set -e
        ip link set lo up && ip link set eth0 up && ip address add $host/16 dev eth0
        mount -t overlay -o lowerdir=/etc,upperdir=$machine/etc,workdir=$machine/etc.work none /etc
        mount --bind $machine/lib /var/lib
        id distkv &>/dev/null || useradd --system --user-group --no-log-init distkv
        chown distkv /var/lib/distkv
        install -D -m 644 $PWD/docs/examples/node.toml /etc/distkv/node.toml"
done

fail() {
    tail -n 8 "$WORK"/*/log
    echo "$1" && exit 1
}
timeout 150 tests/system/try_page.py docs/operate/deploy.md || fail "a command failed"
! curl -sf http://10.0.2.1:8009/health || fail "a node speaks plain HTTP"
[[ $(redis-cli --tls --insecure -h 10.0.2.2 get greeting) == NOAUTH* ]] || fail "a node is open"
ssh root@10.0.2.1 "test ! -e /etc/distkv/password" || fail "a machine that does not found has the password"
ssh root@10.0.2.1 "cat >/etc/distkv/password" <"$WORK"/10.0.1.1/etc/distkv/password
ssh root@10.0.2.1 "$(grep -E '^DISTKV_(AT|CA)=' docs/operate/backup.md | xargs) \
    distkv keyspace list --password-file /etc/distkv/password" || fail "backup.env of backup.md reaches no node"
cat "$WORK"/10.0.2.1/{etc/distkv/{password,token},lib/distkv/secret} >"$WORK/secrets"
! grep -Ff "$WORK/secrets" "$WORK"/*/log || fail "a secret is in a log"
