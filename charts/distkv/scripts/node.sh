# Starts the node of a pod. On an empty volume it first joins the cluster, or founds it.
POD=${HOSTNAME##*-}
EMPTY_PORT=7401  # A pod answers here while its volume is empty.
KEY=/secrets/authority/ca.key  # Only pod 0 has it.

# These are files, so that a change restarts no pod.
replicas() { cat /release/replicas; }
other_nodes() { addresses_of_pods "$(replicas)" | grep -vxF "$(host_of "$POD"):8009" || true; cat /release/join; }

# A member that is down is as silent as a pod that does not exist yet. So silence is not enough to found
# a cluster: each pod must say that its volume is empty too.
may_found() {
    local pod
    [[ $POD == 0 && ! -s /release/join && -s $KEY ]] || return 1
    for ((pod = 1; pod < $(replicas); pod++)); do
        curl -s -m 3 -o /dev/null "http://$(host_of $pod):$EMPTY_PORT/health" ||
            { echo "pod $pod has not said that its volume is empty" && return 1; }
    done
}

# A member with this pod's address has lost its volume. Its replicas are made again once it is removed.
prepare_to_join() {
    local all former
    all=$(members) || return 1
    for former in $(grep "^$POD " <<<"$all" | cut -d ' ' -f 2); do
        distkv cluster remove "$former" --dead || return 1
    done
    distkv cluster add --region "$DISTKV_NODE_REGION" --host "$(host_of "$POD")" 2>/tmp/said |
        grep -oP '^token = "\K[^"]+' >/tmp/token || { cat /tmp/said && return 1; }
}

DISTKV_CLUSTER_JOIN=$(other_nodes | paste -sd ,)
export DISTKV_CLUSTER_JOIN
if ! grep -qs '^node ' "$DISTKV_NODE_DATA/identity" && [[ ! -e $DISTKV_NODE_DATA/store ]]; then
    rm -rf "$DISTKV_NODE_DATA"  # What an interrupted attempt to join has left.
    trap exit TERM
    # Any server would do, and the image has this one. It has nowhere to pass a request on to.
    distkv router --insecure --listen "0.0.0.0:$EMPTY_PORT" us-east=127.0.0.1:1 &
    while true; do
        if ask_one_of $(other_nodes); then
            prepare_to_join && export DISTKV_CLUSTER_TOKEN_FILE=/tmp/token && break
        elif may_found; then
            echo "all volumes are empty, so this pod founds the cluster"
            export DISTKV_CLUSTER_JOIN= DISTKV_TLS_CA=$DISTKV_CA DISTKV_TLS_CA_KEY=$KEY
            break
        else
            echo "the volume is empty, and no node is ready that this one could join:" $(other_nodes)
        fi
        sleep 2
    done
    kill $! && wait $! || true
    # If the former node was a signer, this one takes its place.
    ((POD >= $(</release/signers))) ||
        (until ask_one_of "$(host_of "$POD"):8009" && name_signers "$(</release/signers)"; do sleep 5; done) &
fi
exec distkv server --config /etc/distkv/node.toml
