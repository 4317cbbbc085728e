#!/bin/bash
# distkv-set-up on|off REGION...: turns replication on or off, and waits until every region says so.
# With "on" it also waits until another region could take over. Each region is also a host name.
set -euo pipefail
WAITS_SECONDS=180
regions=("${@:2}")
case $1 in
    on) verb=resume ;;
    off) verb=pause ;;
    *) echo "REPLICATION cannot be '$1'; use on or off" >&2 && exit 2 ;;
esac

# await PATTERN COMMAND...: repeats the command until its output matches.
await() {
    local said
    until said=$("${@:2}" 2>&1 || true) && grep -qE "$1" <<<"$said"; do
        if [[ $SECONDS -gt $WAITS_SECONDS ]]; then
            printf 'waited in vain for %s from %s, which said: %s\n' "$1" "${*:2}" "$said" >&2
            exit 1
        fi
        sleep 0.2
    done
}
# await_all PATTERN PATH. Each node has its own copy of the directory, so each is asked.
await_all() {
    local region
    for region in "${regions[@]}"; do
        await "$1" curl -sS --max-time 5 "$region:8009$2"
    done
}

await_all '"status":"ready"' /health
await_all "\"healthy_regions\":${#regions[@]}," /stats
# A keyspace that spreads must have reached all regions. An operator's choice of regions stays.
await_all '"spreads":false|"regions":\[[^]]*,[^]]*,' /v1/keyspaces/default
for region in "${regions[@]}"; do
    # A region that has only homes has nothing to pause.
    await '"changed"|nothing is replicated' distkv region "$verb" "$region" --json --at "$2:8009"
done
if [[ $verb == pause ]]; then
    await_all '"replication_enabled":false' /stats
else
    await_all '"paused":\[\].*"protection":"(protected|async|one region)"' /v1/keyspaces/default
    await_all '"voters_settled":true' "/v1/regions/$2/failover"
fi
echo "the regions are ready, and replication is $1"
