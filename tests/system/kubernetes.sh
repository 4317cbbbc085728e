#!/usr/bin/env bash
# kubernetes.sh COMMAND...: starts a Kubernetes of one machine, runs the command with kubectl and helm in its
# PATH, and ends it all. The images registry.example.com/distkv:1 and :2 hold $PROGRAM, or build/distkv.
# Needs what `./dev kubernetes` fetches. The logs stay in build/kubernetes.
#
# A kubelet takes its machine for its own. So all runs in namespaces and in control groups that end with this
# script, and the kernel's settings are read-only there.
set -euo pipefail
SELF=$(readlink -f "$0")
cd "$(dirname "$SELF")/../.."
SOURCE=$PWD RUN=$PWD/build/kubernetes SERVERS=$PWD/build/servers
PROGRAM=$(readlink -f "${PROGRAM:-build/distkv}")
ADDRESS=10.99.0.1
SECONDS_MAX=5400

# Makes a child of our own control group in each hierarchy, so that the caller's limits still hold.
outside() {
    local name path group file
    # In version 2, a group with processes cannot hand its controllers down to a child.
    [[ $EUID -eq 0 ]] && grep -q :memory: /proc/self/cgroup ||
        { echo "this needs root, and a machine with version 1 of control groups" >&2 && exit 1; }
    exec 9>build/kubernetes.lock
    flock --nonblock 9 || { echo "another Kubernetes runs in $RUN" >&2 && exit 1; }
    rm -rf "$RUN" && mkdir "$RUN"
    groups=()
    trap clean_up EXIT
    trap 'exit 130' INT TERM
    while IFS=: read -r _ name path; do
        name=${name:-unified}
        group=/sys/fs/cgroup/${name#name=}${path%/}/distkv-kubernetes-$$
        mkdir "$group"
        groups+=("$group")
        [[ $name != cpuset ]] || for file in cpus mems; do cat "$group/../cpuset.$file" >"$group/cpuset.$file"; done
        # A group counts as one process. On a busy machine, some twenty would starve on that share.
        [[ ,$name, != *,cpu,* ]] || echo 4096 >"$group/cpu.shares"
    done </proc/self/cgroup
    (
        for group in "${groups[@]}"; do echo $BASHPID >"$group/cgroup.procs"; done
        exec unshare --net --mount --pid --uts --ipc --cgroup --fork --kill-child --mount-proc "$SELF" --inside "$@"
    ) <&0 &
    wait $!
}

clean_up() {
    local group
    jobs -pr | xargs -r kill -KILL
    for group in "${groups[@]}"; do
        # A group cannot be removed before the kernel has ended its last process.
        timeout 60 bash -c 'until find "$0" -depth -type d -exec rmdir {} + 2>/dev/null; do sleep 0.2; done' \
            "$group" || echo "the control group $group is left" >&2
    done
    rm -rf "$RUN"/{containerd,etcd,volumes,image}
}

shield_the_machine() {
    local folder setting name
    for folder in /proc/sys/*; do
        [[ $folder == */net ]] || mount --bind -o ro "$folder" "$folder"  # The network is our own.
    done
    # The kubelet insists on these values, so it is shown files that have them.
    for setting in vm/overcommit_memory=1 vm/panic_on_oom=0 kernel/panic=10 kernel/panic_on_oops=1 \
        kernel/keys/root_maxkeys=1000000 kernel/keys/root_maxbytes=25000000; do
        install -D <(echo "${setting#*=}") "sysctl/${setting%=*}"
        mount --bind "sysctl/${setting%=*}" "/proc/sys/${setting%=*}"
    done
    mount -t sysfs -o ro sysfs /sys
    mount -t tmpfs tmpfs /sys/fs/cgroup
    for name in $(cut -d : -f 2 /proc/self/cgroup); do
        mkdir "/sys/fs/cgroup/${name#name=}"
        mount -t cgroup -o "${name/name=/none,name=}" cgroup "/sys/fs/cgroup/${name#name=}"
    done
    folder=$(findmnt -n -t cgroup -O cpu -o TARGET | tail -n 1)/k8s.io  # That of all pods.
    mkdir "$folder" && echo 8192 >"$folder/cpu.shares"
    for folder in /run /var/lib /var/log /usr/libexec; do mount -t tmpfs tmpfs $folder; done
    echo "nameserver $ADDRESS" >resolv.conf
    [[ -e /etc/resolv.conf ]] || install -D /dev/null "$(readlink -m /etc/resolv.conf)"
    mount --bind resolv.conf /etc/resolv.conf
    mount --make-rshared /
    hostname machine
    ip link set lo up
    ip address add $ADDRESS/32 dev lo
    ip route add 10.96.0.0/24 dev lo src $ADDRESS  # The addresses of Services.
}

write_settings() {
    local token
    openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=test -days 1 \
        -addext subjectAltName=IP:$ADDRESS,DNS:kubernetes.default.svc 2>/dev/null
    token=$(openssl rand -hex 16)
    echo "$token,admin,1,system:masters" >tokens.csv
    install -m 600 /dev/stdin kubeconfig <<END
apiVersion: v1
kind: Config
current-context: test
clusters: [{name: test, cluster: {server: "https://$ADDRESS:6443", certificate-authority: $RUN/cert.pem}}]
users: [{name: test, user: {token: "$token"}}]
contexts: [{name: test, context: {cluster: test, user: test}}]
END
    install -D /dev/stdin cni/pods.conflist <<END
{"cniVersion": "1.0.0", "name": "pods", "plugins": [{"type": "bridge", "bridge": "pods", "isGateway": true,
 "hairpinMode": true, "ipam": {"type": "host-local", "subnet": "10.88.0.0/16", "routes": [{"dst": "0.0.0.0/0"}]}}]}
END
    cat >containerd.toml <<END
version = 2
disabled_plugins = ["io.containerd.internal.v1.opt"]  # It would write to /opt.
root = "$RUN/containerd"
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "registry.example.com/pause:1"
restrict_oom_score_adj = true
disable_apparmor = true
cni = {bin_dir = "$SERVERS/usr/lib/cni", conf_dir = "$RUN/cni"}
END
    cat >kubelet.yaml <<END
apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
containerRuntimeEndpoint: unix:///run/containerd/containerd.sock
authentication: {anonymous: {enabled: true}, webhook: {enabled: false}}
authorization: {mode: AlwaysAllow}
cgroupDriver: cgroupfs
cgroupsPerQOS: false
failCgroupV1: false
enforceNodeAllocatable: []
oomScoreAdj: 0
failSwapOn: false
makeIPTablesUtilChains: false
evictionHard: {memory.available: 1Mi}
imageGCHighThresholdPercent: 100
resolvConf: ""
clusterDNS: [$ADDRESS]
clusterDomain: cluster.local
END
    cat >Corefile <<END
. {
    bind $ADDRESS
    kubernetes cluster.local {
        kubeconfig $RUN/kubeconfig test
    }
}
END
}

start() { "$@" >"$1.log" 2>&1 & }

# await WHAT COMMAND...
await() {
    local due=$((SECONDS + 300))
    until "${@:2}" &>awaited.log; do
        [[ $SECONDS -lt $due ]] || { echo "not within 300 s: $1; see $RUN/*.log" >&2 && exit 1; }
        sleep 1
    done
}

start_kubernetes() {
    start etcd --data-dir etcd --unsafe-no-fsync
    start containerd --config containerd.toml
    # From Kubernetes 1.35 on, pods get the label of their zone without this gate.
    start kube-apiserver --etcd-servers http://127.0.0.1:2379 --advertise-address $ADDRESS \
        --tls-cert-file cert.pem --tls-private-key-file key.pem --token-auth-file tokens.csv \
        --authorization-mode RBAC --service-account-issuer https://test --service-account-key-file key.pem \
        --service-account-signing-key-file key.pem --service-cluster-ip-range 10.96.0.0/24 \
        --kubelet-preferred-address-types InternalIP --feature-gates PodTopologyLabelsAdmission=true
    await "the API server is ready" kubectl get --raw /readyz
    start kube-controller-manager --kubeconfig kubeconfig --leader-elect=false --secure-port 0 \
        --service-account-private-key-file key.pem --root-ca-file cert.pem
    start kube-scheduler --kubeconfig kubeconfig --leader-elect=false --secure-port 0
    start kubelet --config kubelet.yaml --kubeconfig kubeconfig --node-ip $ADDRESS \
        --node-labels topology.kubernetes.io/zone=zone-a
    # The size of the table of connections belongs to the whole machine, and 0 leaves it alone.
    start kube-proxy --kubeconfig kubeconfig --masquerade-all --conntrack-max-per-core 0 --oom-score-adj 0
    start coredns -conf Corefile
}

# import_image NAME COMMAND: makes an image of image/layer.tar. COMMAND is JSON.
import_image() {
    cat >image/config.json <<END
{"architecture": "$(uname -m | sed 's/x86_64/amd64/; s/aarch64/arm64/')", "os": "linux",
 "config": {"Env": ["PATH=/usr/local/bin:/usr/bin"], "Entrypoint": $2},
 "rootfs": {"type": "layers", "diff_ids": ["sha256:$(sha256sum <image/layer.tar | cut -c -64)"]}}
END
    echo "[{\"Config\": \"config.json\", \"RepoTags\": [\"$1\"], \"Layers\": [\"layer.tar\"]}]" >image/manifest.json
    tar -C image -c manifest.json config.json layer.tar | ctr -n k8s.io images import - >/dev/null
}

# The Dockerfile would compile the program again. This is a part of its image: the program, and those tools
# of Debian's base system and curl that the chart uses.
pack_image() {
    local file root=image/root
    install -D "$PROGRAM" $root/usr/local/bin/distkv
    strip --strip-debug $root/usr/local/bin/distkv
    install -D -m 644 "$SOURCE/docs/examples/node.toml" $root/etc/distkv/node.toml
    install -D -t $root/usr/bin /usr/bin/{bash,cat,curl,cut,getent,grep,ls,paste,rm,sed,sha256sum,sleep,sort,tr}
    for file in $(ldd "$PROGRAM" $root/usr/bin/* | grep -oP '\s\K/\S+(?= \()' | sort -u); do
        [[ $file == */ld-linux* ]] && install -D "$file" "$root$file" || install -D -t $root/usr/lib "$file"
    done
    tar -C $root -cf image/layer.tar .
}

# A claim binds one of these. None is used twice, so a new claim always gets an empty volume.
make_volumes() {
    local n
    for n in {1..40}; do
        mkdir -p "volumes/$n"
        cat <<END
---
apiVersion: v1
kind: PersistentVolume
metadata: {name: volume-$n}
spec:
  capacity: {storage: 50Gi}
  accessModes: [ReadWriteOnce]
  local: {path: $RUN/volumes/$n}
  nodeAffinity:
    required: {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/hostname, operator: Exists}]}]}
END
    done | kubectl create -f - >/dev/null
}

inside() {
    cd "$RUN"
    umask 022
    pack_image
    export PATH=$RUN/image/root/usr/local/bin:$SERVERS/kubernetes/bin:$SERVERS/usr/bin:/usr/sbin:/usr/bin
    export KUBECONFIG=$RUN/kubeconfig HOME=$RUN
    unset {http,https}_proxy {HTTP,HTTPS}_PROXY
    shield_the_machine
    write_settings
    start_kubernetes
    await "containerd is ready" ctr version
    import_image registry.example.com/pause:1 '["sleep", "infinity"]'
    import_image registry.example.com/distkv:1 '["distkv"]'
    ctr -n k8s.io images tag registry.example.com/distkv:{1,2} >/dev/null
    make_volumes
    await "the machine is ready" kubectl wait --for condition=Ready node/machine
    await "Services work" curl -s -m 2 --cacert cert.pem --connect-to ::kubernetes.default.svc.cluster.local: \
        https://kubernetes.default.svc
    echo "$(kubelet --version) is ready after $SECONDS s, with Helm $(helm version --short)"
    cd "$SOURCE"
    timeout --foreground $SECONDS_MAX "$@"
}

if [[ ${1:?name a command} == --inside ]]; then inside "${@:2}"; else outside "$@"; fi
