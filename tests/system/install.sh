#!/usr/bin/env bash
# install.sh SUITE SECTION: boots a bare Debian with systemd, without a network, and follows
# docs/operate/install.md in it: that section, and those from "Start the node" on. Then it tries
# what the page promises in words. Needs root, and the packages in build/package.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
source tools/bare_root.sh "$1"
cp build/package/* "$root/root"

# The libraries that the Debian package needs are only fetched: it must install them itself.
container=(systemd-nspawn --quiet --register=no --keep-unit --directory "$root" --console=pipe)
"${container[@]}" --setenv=DEBIAN_FRONTEND=noninteractive bash -ec '
    apt-get -qq update
    apt-get -qq install -y --no-install-recommends systemd redis-tools curl man-db bash-completion zsh fish
    [[ $0 != bookworm ]] || apt-get -qq install -y --download-only /root/*.deb' "$1" >/dev/null

{
    echo 'set -euxo pipefail'
    awk -v wanted="## $2" '/^## / { always = always || $0 == "## Start the node"; on = always || $0 == wanted }
        /^```/ { inside = $0 == "```sh"; next } on && inside' docs/operate/install.md
    cat <<'END'
main_pid() { systemctl show --value --property MainPID distkv; }
[[ $(redis-cli get greeting) == hello ]]
[[ $(stat -c %U "/proc/$(main_pid)") == distkv ]]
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
    dpkg --install ./*.deb
    [[ $(main_pid) == "$before" ]]
    apt-get purge -y distkv
    [[ $(main_pid) == 0 && -n $(ls /var/lib/distkv) ]]
fi
touch /root/passed
END
} >"$root/root/page.sh"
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
