# Runs before each upgrade and rollback. It drains and removes the nodes of the pods from REPLICAS on,
# and does nothing if there are none. If it fails, Helm stops no pod.
REFUSED=2  # After this exit code the job does not try again.
ACCOUNT=/var/run/secrets/kubernetes.io/serviceaccount

if ! ask_one_of $(addresses_of_pods "$REPLICAS"); then
    # An upgrade may be what mends the region, so it is refused only if it would take a pod away.
    getent hosts "$(host_of "$REPLICAS")" >/dev/null || exit 0
    echo "no node that would stay is ready, so none can be drained; mend the region first"
    exit $REFUSED
fi
all=$(members)
declare -A node_of=()
drains=()
# All drain at once, or replicas would move to a node that is next.
while read -r pod node state; do
    [[ $pod && $pod -ge $REPLICAS ]] || continue
    node_of[$pod]=$node
    [[ $state != joining ]] || continue  # It has no replicas yet.
    distkv cluster drain "$node" &
    drains+=($!)
done <<<"$all"

is_drained=true
for drain in "${drains[@]}"; do wait "$drain" || is_drained=false; done
if ! $is_drained; then
    [[ $(distkv cluster status --json) == *'"stays_because":"'* ]] || exit 1  # The next try goes on.
    for node in "${node_of[@]}"; do distkv cluster undrain "$node"; done
    exit $REFUSED
fi

for pod in "${!node_of[@]}"; do
    # A removed node cannot return, so a later pod of this name needs a new volume. Kubernetes deletes
    # the claim when the pod has ended. This comes first, because a second run would not find a removed node.
    claim=namespaces/$(<$ACCOUNT/namespace)/persistentvolumeclaims/data-$RELEASE-$pod
    code=$(curl -sS -X DELETE -o /dev/null -w '%{http_code}' --cacert $ACCOUNT/ca.crt \
        -H @<(echo "Authorization: Bearer $(<$ACCOUNT/token)") "https://kubernetes.default.svc/api/v1/$claim")
    [[ $code == 20? || $code == 404 ]] || { echo "Kubernetes answers $code to the deletion of $claim" && exit 1; }
    distkv cluster remove "${node_of[$pod]}"
done
