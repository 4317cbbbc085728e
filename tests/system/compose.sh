#!/usr/bin/env bash
# Builds the Dockerfile, and follows docs/operate/compose.md with the real Docker Compose. Then it
# tries what the page promises in words. podman stands in for the Docker engine, and a Debian from
# debootstrap for the base image, so no registry of images is needed. Needs root and micromamba.
set -euo pipefail
cd "$(dirname "$(readlink -f "$0")")/../.."
HERE=$PWD/build/compose
BRIDGE_MAC=02:00:00:00:00:01

# Runs in the machine's network, because the Dockerfile installs packages.
build_image() {
    [[ -x $HERE/tool/bin/docker-compose ]] ||
        micromamba create -q -y -p "$HERE/tool" -c conda-forge docker-compose
    [[ -f build/bare/bookworm.tar ]] || (source tools/bare_root.sh bookworm)
    mkdir -p "$HERE"/{storage,tmp} /var/lib/containers
    mount --bind "$HERE/storage" /var/lib/containers
    mount --bind "$HERE/tmp" /var/tmp
    resolver=$(cat /etc/resolv.conf)
    mount -t tmpfs tmpfs /run
    [[ -e /etc/resolv.conf ]] || install -D <(echo "$resolver") "$(readlink -m /etc/resolv.conf)"
    export CONTAINERS_CONF=/run/containers.conf
    cat >$CONTAINERS_CONF <<END
[containers]
log_driver = "k8s-file"
default_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]
[network]
network_backend = "netavark"
network_config_dir = "/run/networks"
[engine]
runtime = "runc"  # Debian's crun refuses hosts with hybrid cgroups.
cgroup_manager = "cgroupfs"
events_logger = "file"
END
    podman rm --all --force --time 0 && podman volume prune --force  # Of a run that was killed.
    podman image prune --all --force --filter until=24h
    podman image exists debian:12-slim ||
        podman import --quiet --change 'ENV PATH=/usr/local/bin:/usr/sbin:/usr/bin' \
            build/bare/bookworm.tar docker.io/library/debian:12-slim
    podman image exists mambaorg/micromamba:2 ||
        tar -C "$(dirname "$(command -v micromamba)")" --dereference --transform 's,^,bin/,' -c micromamba |
        podman import --quiet - docker.io/mambaorg/micromamba:2

    # The build shares this machine's ccache. For hits it needs this machine's headers, which may
    # differ from those that it installs by a security update.
    mkdir -p /var/tmp/buildah-cache{,-0}/distkv
    for cache in /var/tmp/buildah-cache{,-0}/distkv; do
        mount --bind "$(ccache --get-config cache_dir)" "$cache"
    done
    # Behind a company's proxy, micromamba must trust what this machine trusts.
    podman build --format docker --layers --network host --volume /usr/include:/usr/include:O \
        --volume /etc/ssl/certs:/etc/ssl/certs:O .
}

start_engine() {
    ip link set lo up
    # This netavark lets its bridge change its MAC address when a container joins. The others then
    # lose their gateway and DNS for half a minute. An address that was set by hand stays.
    ip -oneline monitor link | while read -r _ name facts; do
        [[ $name != podman?: || $facts == *$BRIDGE_MAC* ]] ||
            ip link set "${name%:}" address $BRIDGE_MAC || true
    done &
    podman system service --time 0 unix:///run/podman.sock 2>"$HERE/podman.log" &
    until [[ -S /run/podman.sock ]]; do kill -0 $! && sleep 0.1 || exit 1; done
    export DOCKER_HOST=unix:///run/podman.sock DOCKER_BUILDKIT=0
    install -D /dev/stdin /run/bin/docker <<END
#!/bin/bash
exec "$HERE/tool/bin/docker-compose" "\${@:2}"
END
    export PATH=/run/bin:$PATH
}

end() {
    local code=$?
    [[ $code -eq 0 ]] || docker compose logs --tail 15
    docker compose down --volumes --timeout 0
    podman rmi --no-prune distkv
    exit "$code"
}

# served_by REGION: whether that region answers a client in us-east.
served_by() {
    [[ $(curl -sf -m 5 -H 'X-Region: us-east' 'localhost:8009/read/greeting?level=eventual') == \
        *"\"region\":\"$1"* ]]
}

try_promises() {
    set -x
    [[ $(redis-cli -p 7001 get greeting) == hello && $(redis-cli -p 7002 get greeting) == hello ]]
    [[ $(curl -sf localhost:8009/stats) == *'"healthy_regions":3,"replication_enabled":true'* ]]
    [[ $(podman ps --format '{{.Ports}}' | grep -o '[^ ]*:[0-9]*->' | sort | tr -d '\n') == \
        '127.0.0.1:7001->127.0.0.1:7002->127.0.0.1:7003->127.0.0.1:8009->' ]]
    [[ $(docker compose exec -T router id -un) == distkv ]]
    docker compose exec -T eu-west curl -sf router:8009/read/greeting
    [[ $(curl -s -H 'Host: rebound.example' localhost:8009/read/greeting) == *foreign-host* ]]
    [[ $(curl -s -u nobody:wrong localhost:8009/read/greeting) == *'"status":401'* ]]
    podman healthcheck run distkv-router-1
    podman healthcheck run distkv-us-east-1

    # A region hangs, and then dies without a word. It returns at another address.
    local address='{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}' before
    before=$(podman inspect --format "$address" distkv-us-east-1)
    served_by US-EAST
    docker compose kill -s STOP us-east
    until served_by EU-WEST; do sleep 0.2; done
    docker compose rm --stop --force us-east
    served_by EU-WEST
    docker compose up -d --no-deps us-east
    [[ $(podman inspect --format "$address" distkv-us-east-1) != "$before" ]]
    until served_by US-EAST; do sleep 0.2; done

    # The image alone runs a node. Its health check can fail.
    podman run --detach --rm --name alone distkv
    until podman healthcheck run alone; do sleep 0.5; done
    podman run --detach --rm --name lost distkv router us-east=127.0.0.1:1
    podman healthcheck run lost && exit 1
    podman stop alone lost
    set +x
    local size='{{.Size}}'
    echo "the image adds $((($(podman inspect --format "$size" distkv:latest) -
        $(podman inspect --format "$size" debian:12-slim)) >> 20)) MiB to its base" | tee -a "${NOTE:-/dev/null}"
}

# Whatever podman starts or mounts ends with these namespaces.
case ${1:-} in
    "") exec unshare --mount --pid --fork --kill-child --mount-proc bash -c 'tests/system/compose.sh build; exit' ;;
    build)
        build_image
        timeout --foreground 900 unshare --net "$0" run
        ;;
    run)
        start_engine
        trap end EXIT
        trap 'exit 124' TERM
        tests/system/try_page.py docs/operate/compose.md
        try_promises
        ;;
esac
