#!/usr/bin/env bash
# install.sh SUITE --without SECTION: boots a bare Debian with systemd and no network, and follows
# docs/operate/install.md in it, except for that section, which is for another system. Then it tries
# what the page promises in words. Needs root, and the packages in build/package.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
source tools/bare_root.sh "$1"
cp --parents build/package/* tests/system/try_page.py "$root/root"
# The skipped lines become empty, so that a mistake is reported with its line on the real page.
awk -v skipped="## $3" '/^## / { section = $0 } { print section == skipped ? "" : $0 }' \
    docs/operate/install.md >"$root/root/install.md"

# The libraries that the Debian package needs are only fetched: it must install them itself.
container=(systemd-nspawn --quiet --register=no --keep-unit --directory "$root" --console=pipe)
"${container[@]}" --setenv=DEBIAN_FRONTEND=noninteractive bash -ec '
    apt-get -qq update
    apt-get -qq install -y --no-install-recommends systemd python3 redis-tools curl man-db bash-completion zsh fish
    [[ $0 != bookworm ]] || apt-get -qq install -y --download-only /root/build/package/*.deb' "$1" >/dev/null

cat >"$root/root/page.sh" <<'END'
set -euxo pipefail
tests/system/try_page.py install.md

main_pid() { systemctl show --value --property MainPID distkv; }
[[ $(stat -c %U "/proc/$(main_pid)") == distkv ]]
[[ $(grep Seccomp: "/proc/$(main_pid)/status") == *2 && -z $(find /var/lib/distkv -perm /077) ]]
timeout 60 redis-benchmark -q -t set,get -n 20000 -r 20000 -d 1000 -P 16
[[ $(distkv region status) == *us-east* ]]
[[ $(man distkv) == *'distkv keyspace create'* ]]
[[ $(fish -c 'complete -C "distkv keyspace dr"') == drop* ]]
[[ $(zsh -c 'autoload compinit; compinit -D; echo $_comps[distkv]') == _distkv ]]
[[ $(bash -c 'source /usr/share/bash-completion/bash_completion; __load_completion distkv
    COMP_WORDS=(distkv keyspace dr) COMP_CWORD=2; _distkv distkv; echo "$COMPREPLY"') == drop ]]

# The timer is off until the operator wants it.
[[ $(systemctl is-enabled distkv-backup.timer) == disabled ]]
systemctl enable --now distkv-backup.timer
systemctl start distkv-backup
distkv backup verify /var/lib/distkv-backup

# A crash.
kill -9 "$(main_pid)"
until [[ $(redis-cli get greeting 2>&1) == hello ]]; do sleep 0.5; done

# A mistake in the settings.
echo 'colour = "red"' >>/etc/distkv/node.toml
systemctl restart distkv
until systemctl is-failed distkv; do sleep 0.5; done
journalctl --sync
[[ $(journalctl --unit distkv) == *colour* ]]
sed -i '$d' /etc/distkv/node.toml
systemctl start distkv

if dpkg --status distkv &>/dev/null; then
    before=$(main_pid)
    dpkg --install build/package/*.deb
    [[ $(main_pid) == "$before" ]]
    apt-get purge -y distkv
    [[ $(main_pid) == 0 && -n $(ls /var/lib/distkv) ]]
fi
touch /root/passed
END
cat >"$root/etc/systemd/system/page.service" <<END
[Unit]
SuccessAction=poweroff
FailureAction=poweroff
[Service]
Type=oneshot
TimeoutStartSec=300
User=root
WorkingDirectory=/root
ExecStart=/bin/bash page.sh
StandardOutput=append:/root/page.log
END
"${container[@]}" --private-network --boot -- --unit=page.service </dev/null >/dev/null
cat "$root/root/page.log"
[[ -f $root/root/passed ]]
