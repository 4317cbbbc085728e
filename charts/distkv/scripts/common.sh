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

# A new node needs a running signer, which is a member that holds the authority's key. This makes the
# nodes of the first $1 pods the signers of this release, and leaves those of other releases as they are.
name_signers() {
    local all status named wanted node
    all=$(members) && status=$(distkv secrets status --json) || return 1
    named=$(grep -oP '"signers":\[\K[\d,]*' <<<"$status" | tr , '\n' | sort)
    wanted=$(for node in $(grep -oP '"node":\K\d+' <<<"$status"); do
        if pod=$(grep -oP "^\d+(?= $node )" <<<"$all"); then
            ((pod >= $1)) || echo "$node"
        else
            grep -x "$node" <<<"$named" || true
        fi
    done | sort)
    [[ -z $wanted || $wanted == "$named" ]] || distkv secrets signers $wanted
}
