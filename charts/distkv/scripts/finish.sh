# Runs after each install, upgrade and rollback. It waits until all pods are members, and then names the
# signers and makes the user of Prometheus.
until ask_one_of $(addresses_of_pods "$REPLICAS") && [[ $(members | grep -c ' active$') -ge $REPLICAS ]]; do
    echo "fewer than $REPLICAS nodes have joined; the logs of the pods say why"
    sleep 2
done
name_signers "$SIGNERS"

if [[ -d /secrets/monitoring ]]; then
    # Given as its hash, the password needs no quoting and is in no command line.
    hash=$(sha256sum </secrets/monitoring/password | cut -d ' ' -f 1)
    echo "ACL SETUSER $(</secrets/monitoring/username) on resetpass #$hash +admin|monitor" | distkv cli
fi
