# The beginning of each script. RELEASE and DOMAIN come from the pod, and so does the login of distkv.
set -euo pipefail

host_of() { echo "$RELEASE-$1.$DOMAIN"; }

# Prints the HTTP addresses of the first $1 pods.
addresses_of_pods() {
    local pod
    for ((pod = 0; pod < $1; pod++)); do echo "$(host_of $pod):8009"; done
}

# Makes distkv ask the first of these addresses whose node is ready. Fails if none is.
ask_one_of() {
    local address
    for address; do
        export DISTKV_AT=https://$address
        ! curl -sf -m 3 -o /dev/null --cacert "$DISTKV_CA" "$DISTKV_AT/health" || return 0
    done
    return 1
}

# Prints a line for each member of this release: the number of its pod, that of its node, and its state.
# Fails if the cluster does not say. The exit code of `status` tells of health, which does not matter here.
members() {
    local status pattern='^"node":([0-9]+),"state":"([a-z]+)".*"peer":"'$RELEASE'-([0-9]+)\.'$DOMAIN:
    status=$(distkv cluster status --json) || true
    grep -oP '"node":\d+,"state":.*?"peer":".*?"' <<<"$status" | sed -nE "s/$pattern.*/\3 \1 \2/p"
}

# SIGNERS: a new node needs a running member that holds the authority's key. This is called before a pod
# joins, when its former member has been removed, and after each install and upgrade.
keep_signers() { :; }
