# The steps of `./dev test`, sourced by dev. Each is a function; tools/run_steps.py runs them side by
# side. A step whose subject is missing fails: green means that everything ran.

FUZZ_SECONDS=50  # all fuzzing
SIM_FOR=60s      # simulated time per seed of the swarm of groups
RAFT_SEEDS=${DISTKV_SIM_RAFT_SEEDS:-200}  # of the swarm of groups; half as many with five voters, a quarter with seven
CLUSTER_SEEDS=${DISTKV_SIM_CLUSTER_SEEDS:-80}  # of the swarm of whole nodes
PLANET_SEEDS=${DISTKV_SIM_PLANET_SEEDS:-6}  # of those in three regions
DISASTER_SEEDS=${DISTKV_SIM_DISASTER_SEEDS:-24}  # of those that lose whole regions
TXN_SEEDS=${DISTKV_SIM_TXN_SEEDS:-40}  # of those with transactions; half as many with disasters
SWARM_SECONDS_MAX=1800  # Only against a hang: swarms get the cores last.

# Long traces of allocations cost ASan a tenth of its time. A test that is run by hand keeps them.
export ASAN_OPTIONS=${ASAN_OPTIONS:-malloc_context_size=6}

# name | lane (see tools/run_steps.py) | what it is, for people | steps it cannot do without
# Within a lane, steps start in this order: the long ones of real processes come first.
STEPS=(
    "rules         | quick | house rules                                       |"
    "layout        | quick | clang-format                                      |"
    "python        | quick | flake8                                            |"
    "npm           | fetch | Redis clients from npm                            |"
    "release       | cores | build the program                                 |"
    "tests         | cores | build the unit tests                              | release"
    "unit_tests    | cores | unit tests that only compute                      | tests"
    "swarm         | cores | a short swarm of each kind                        | release"
    "os_tests      | waits | unit tests with real sockets, disks and servers   | tests"
    "patterns      | waits | docs/guide/patterns.md, to the letter             | release"
    "tutorial      | waits | docs/learn/tutorial.md, to the letter             | release"
    "wan           | waits | three continents of real nodes in trouble         | release"
    "bad_disks     | waits | the home's disk is old, hangs or is full          | release"
    "lost_nodes    | waits | nodes die in turn, and come back with empty disks | release"
    "applications  | waits | BullMQ and others work, a node is killed          | release npm"
    "scenarios     | waits | scenarios pass, and their checks can fail         | release"
    "examples      | waits | examples/ keep their promises while the home dies | release"
    "queues        | waits | RQ, Celery and Sidekiq work in database 0         | release"
    "clients       | waits | ioredis and node-redis leave a node, and a region | release npm"
    "same_as_redis | waits | real nodes answer as a real Redis does            | tests"
    "torture       | waits | real nodes are killed, clients are judged         | release"
    "defaults      | waits | the defaults survive the loss of a region         | release"
    "lost_writes   | waits | requests that wait through a loss are told        | release"
    "failover      | waits | docs/operate/failover.md, to the letter           | release"
    "regions       | waits | docs/operate/regions.md, to the letter            | release"
    "active        | waits | docs/guide/active.md, to the letter               | release"
    "global        | waits | docs/guide/global.md, to the letter               | release"
    "places        | waits | docs/guide/places.md, to the letter               | release"
    "advise        | waits | docs/guide/advise.md, to the letter               | release"
    "explain       | waits | docs/guide/explain.md; traces reach a collector   | release"
    "residency     | waits | no frame or file outside a pin has its keys       | release"
    "observe       | waits | staleness, links, light, and the debug bundle     | release"
    "feeds         | waits | docs/guide/feeds.md, to the letter                | release"
    "audit         | waits | docs/guide/audit.md, to the letter                | release"
    "moving        | waits | docs/guide/moving.md, to the letter               | release"
    "backup        | waits | docs/operate/backup.md, to the letter             | release"
    "events        | waits | docs/guide/events.md, to the letter               | release"
    "views         | waits | docs/guide/views.md, to the letter                | release"
    "recovery      | waits | docs/operate/recovery.md, to the letter           | release"
    "operations    | waits | docs/operate/operations.md, to the letter         | release"
    "redis         | waits | docs/guide/redis.md, to the letter                | release"
    "transactions  | waits | docs/guide/transactions.md, to the letter         | release"
    "coordination  | waits | the guides to locks, sagas and their kin          | release"
    "consistency   | waits | the guides to levels, near-caches and hot keys    | release npm"
    "cpp_client    | waits | the C++ client uses a real node                   | release"
    "readme        | waits | the README's first minute, pasted at once         | release"
    "users         | waits | docs/guide/users.md; users in three real regions  | release"
    "page          | waits | the page in a browser, a region is cut and healed | release"
    "shell         | waits | distkv cli at a terminal; all verbs log in        | release"
    "libraries     | waits | seven clients of Redis use real nodes             | release npm"
    "buyers        | waits | a thousand buyers for one item have one winner    | release"
    "openapi       | waits | answers fit OpenAPI; a generated client works     | release npm"
    "leader        | waits | a leader is killed, idle groups sleep             | release"
    "upgrade       | waits | real nodes are upgraded one by one                | release"
    "tls           | waits | real nodes speak TLS, strangers are refused       | release"
    "safe_defaults | waits | TLS for clients, the first password, join tokens  | release"
    "ipv6          | waits | IPv6 and TLS: init, cli, bench, router, recover   | release"
    "compaction    | waits | docs/operate/compaction.md, to the letter         | release"
    "reactors      | waits | several reactors are one server to their clients  | release"
    "cores         | waits | docs/operate/cores.md, to the letter              | release"
    "golden        | waits | the data and backups of tests/golden are read     | release"
    "tls_page      | waits | docs/operate/tls.md, to the letter                | release"
    "deploy        | waits | docs/operate/deploy.md, to the letter             | release"
)

# What `./dev test --deep` adds. It also sets DEEP, with which the unit tests leave nothing out.
DEEP_STEPS=(
    "planted       | cores | build the program with planted bugs               | tests"
    "no_mutants    | cores | the release holds no planted bug                  | tests"
    "torture_judge | waits | the judge of real nodes catches a planted bug     | planted"
    "scenario_bugs | waits | scenarios catch planted bugs                      | planted"
    "wan_active    | waits | an active keyspace, all links cut for ten minutes | release"
    "active_judge  | waits | the judge of that cut catches a planted bug       | planted"
    "page_deep     | waits | the buttons of all views of the console           | release"
    "bad_disks_3   | waits | the same disks fail in regions of three nodes     | release"
    "histories     | waits | transactions while real nodes and regions die     | release"
    "large         | waits | large requests succeed on three real nodes        | release npm"
    "torture_cores | waits | real nodes with three reactors are killed         | release"
    "delivery      | waits | messages take effect once while the home dies     | release"
    "scenarios_all | waits | all scenarios, with five seeds and on distkv dev  | release"
    "auction_12    | waits | examples/auction in 12 regions, the home dies     | release"
    "clocks        | waits | docs/learn/clocks.md, to the letter               | release"
    "moving_redis  | waits | a real Redis under load moves in and out          | release"
    "moving_faults | waits | an import follows Redis while regions die         | release"
    "moving_newer  | fetch | current Redis and Valkey move in and out          | release"
    "same_as_newer | fetch | new commands answer as in Redis 8 and Valkey 9    | tests"
    "moving_memory | waits | an import of 2 GB takes the memory of 200 MB      | release"
    "backup_faults | waits | backups while they, a node and a region die       | release"
    "backup_memory | waits | a backup of 2 GB takes the memory of 200 MB       | release"
    "backup_s3     | fetch | backups to a real S3 server                       | release"
    "monitoring    | fetch | alerts and dashboard, with a real Prometheus      | release"
    "packages      | fetch | the packages, in bare Debian 12 and 13            | release"
    "compose       | fetch | docs/operate/compose.md, with podman              | release"
    "dev           | cores | build dev (ASan, UBSan), fuzzers                  |"
    "dev_os_tests  | cores | tests with real sockets and disks (ASan, UBSan)   | dev"
    "lint          | cores | clang-tidy                                        |"
    "other_system  | cores | ./dev names its needs on another system, builds   | release"
    "fixtures      | cores | every house rule refuses its fixture              |"
    "txn_swarm     | cores | simulator swarm of transactions                   | release"
    "example_swarm | cores | simulator swarm of auction, ledger and their kin  | release"
    "cluster_swarm | cores | simulator swarm of whole nodes with clients       | release"
    "raft_swarm    | cores | simulator swarm of replicated groups              | release"
    "dev_tests     | cores | tests that only compute (ASan, UBSan)             | dev"
    "hashes        | cores | the swarms' first seeds again, same hashes (ASan) | raft_swarm cluster_swarm txn_swarm dev"
    "fuzz          | cores | fuzzers                                           | dev"
    "tsan          | cores | build tsan                                        |"
    "tsan_tests    | cores | os and world tests (TSan)                         | tsan"
)

step_rules() { tools/lint/tidy.py; }
step_layout() { verb_fmt --check; }
step_python() { flake8 examples tests tools; }
step_fixtures() {
    configure lint
    tests/rules/run.py --counts "$COUNTS"
}

step_release() {
    build release distkv
    [[ -x build/distkv ]] || die "the build left no build/distkv"
}
step_tests() { build release all all_tests; }
step_planted() { build release distkv_planted; }

# The suites that simulate for minutes, or that look for planted bugs.
DEEP_SUITES='*Long.*:*Bug.*:*Bugs.*:*Mutants.*'
# These take minutes too. They are in no Long suite, because the sanitizers must see them.
DEEP_SUITES+=:LogSim.HoldsWhatItAcknowledgedThroughEveryFault:VersionsOnRocks.MatchTheModel
DEEP_SUITES+=:RocksConformance.CrashesGoBackToAFlushedPrefix:RocksConformance.TheLargestValues
OS_TESTS='^(cli|resp|http|os|wal|rocks_engine)_test(_[0-9])?$'
# The deep tests of RocksDB compute for minutes. Beside real processes they would near their timeout.
[[ -z ${DEEP:-} ]] || OS_TESTS=${OS_TESTS/|rocks_engine/}
run_unit_tests() {
    [[ ${DEEP:-} ]] || export GTEST_FILTER=-$DEEP_SUITES DISTKV_COMPARE_LINES=1000
    run_ctest release "$@"
}
step_unit_tests() { run_unit_tests -E "$OS_TESTS"; }
step_os_tests() { run_unit_tests -R "$OS_TESTS"; }

step_dev() { build dev; }
step_dev_tests() { run_ctest dev -E "$OS_TESTS"; }
step_dev_os_tests() { run_ctest dev -R "$OS_TESTS"; }
# Only these own threads. The rest of the code shares nothing between reactors but messages.
step_tsan() { build tsan os_test world_test; }
step_tsan_tests() { run_ctest tsan -R '^(os|world)_test$'; }

# `MUTANT(name)` leaves the text "mutant:name" in the program. The second search shows that the
# first one could have found something.
step_no_mutants() {
    if grep -aq 'mutant:' build/distkv; then
        say "build/distkv holds planted bugs: $(grep -ao 'mutant:[a-z_]*' build/distkv | sort -u)"
        return 1
    fi
    grep -aoq 'mutant:[a-z_]*' build/release/bin/cli_test ||
        die "no planted bug is in the tests either, so the search above proves nothing"
}

# swarm NAME SEEDS WORDS...: `distkv sim WORDS` for so many seeds.
swarm() {
    local out=build/sim/$1
    mkdir -p build/sim
    timeout "$SWARM_SECONDS_MAX" build/distkv sim "${@:3}" --seeds "$2" --json --hash-list "$out.txt" >"$out.json" ||
        die "sim ${*:3}: exit code $? (124: over its time; 1: a violation in the last lines of $out.json)"
    SEEDS_RUN=$((${SEEDS_RUN:-0} + $2))
    echo "$SEEDS_RUN 0 0" >"$COUNTS"
}

# Is also red when a kind of fault never fired, or too few outcomes were definite.
strict_swarm() {
    swarm "$@" --strict
    tail -n 1 "build/sim/$1.json" | tools/swarm_note.py >>"$NOTE"
}

# has_counted NAME FIGURE: a checker whose reads all fail finds no violation either.
has_counted() { tail -n 1 "build/sim/$1.json" | grep "\"$2\":[1-9]" >/dev/null || die "the swarm $1 has no $2"; }

step_swarm() {
    swarm short-raft 20 raft --voters 3 --for "$SIM_FOR"
    swarm short-cluster 5 cluster
    swarm short-disasters 6 cluster --regions 3 --disasters
    swarm short-active 4 cluster --active --regions 3 --nodes-per-region 1
    swarm short-events 2 cluster --feeds --event-streams --regions 3 --nodes-per-region 1 --disasters
    swarm short-audit 4 cluster --feeds --event-streams
    swarm short-places 3 cluster --global --places --regions 3 --nodes-per-region 1 --disasters
    swarm short-lifetimes 8 cluster --lifetimes --for 1m
    swarm short-txn 3 cluster --transactions
    swarm short-txn-disasters 3 cluster --transactions --regions 3 --disasters
    has_counted short-audit "journals verified"
    has_counted short-places "deposits found"
}
step_raft_swarm() {
    strict_swarm raft-3 "$RAFT_SEEDS" raft --voters 3 --for "$SIM_FOR"
    strict_swarm raft-5 $((RAFT_SEEDS / 2)) raft --voters 5 --for "$SIM_FOR"
    strict_swarm raft-7 $((RAFT_SEEDS / 4)) raft --voters 7 --for "$SIM_FOR"
}
step_cluster_swarm() {
    strict_swarm cluster "$CLUSTER_SEEDS" cluster
    swarm planet "$PLANET_SEEDS" cluster --regions 3
    swarm lifetimes "$CLUSTER_SEEDS" cluster --lifetimes --for 1m
    swarm lifetimes-disasters "$PLANET_SEEDS" cluster --lifetimes --regions 3 --disasters
    swarm active "$PLANET_SEEDS" cluster --active --regions 3
    swarm disasters "$DISASTER_SEEDS" cluster --regions 3 --disasters
}
step_txn_swarm() {
    swarm txn "$TXN_SEEDS" cluster --transactions
    swarm txn-events "$PLANET_SEEDS" cluster --transactions --feeds --event-streams --regions 3 --disasters
    swarm txn-places $((PLANET_SEEDS * 3 / 2)) cluster --transactions --global --places --regions 3 --disasters
    swarm txn-planet "$PLANET_SEEDS" cluster --transactions --regions 3
    swarm txn-disasters $((TXN_SEEDS / 2)) cluster --transactions --regions 3 --disasters
    # Every fourth seed is audited. Two minutes of disasters seldom leave time for two anchors.
    swarm audit 1 cluster --feeds --event-streams --regions 3 --nodes-per-region 1 --disasters --seed 2 --for 8m
    has_counted audit "journals verified"
}
step_example_swarm() {
    swarm examples $((PLANET_SEEDS * 2)) cluster --example all
    swarm examples-disasters "$PLANET_SEEDS" cluster --example all --regions 3 --disasters
    swarm examples-global $((PLANET_SEEDS / 2)) cluster --example auction --regions 3 --disasters --global
}

# Compares hashes across builds and processes, to find whatever depends on those or on addresses.
# These are also the only runs with all faults under sanitizers.
step_hashes() {
    local name seeds words
    while read -r name seeds words; do
        timeout "$SWARM_SECONDS_MAX" build/dev/bin/distkv sim $words --seeds "$seeds" --hash-list build/sim/again.txt \
            </dev/null >/dev/null || die "sim $words: exit code $?"
        diff <(head -n "$seeds" "build/sim/$name.txt") build/sim/again.txt
    done <<END
raft-5 8 raft --voters 5 --for $SIM_FOR
cluster 2 cluster
disasters 2 cluster --regions 3 --disasters
txn-disasters 1 cluster --transactions --regions 3 --disasters
END
}

# The time is not judged here: that is for ./dev bench leader, on a machine that does nothing else.
step_leader() { timeout 180 tools/bench/bench_leader.py --kills 2 --no-target; }

# Only the faults that work on any machine. `./dev torture` has more.
step_torture() {
    timeout 240 tests/system/torture.py --for 25 --seed 1 --faults kill,stop,term,sync
    echo "1 0 1" >"$COUNTS"  # The second is skipped where no disk can lose its power.
    if tools/faults/powercut.sh possible; then
        timeout 120 tests/system/torture.py --for 3 --seed 1 --faults power
        echo "2 0 0" >"$COUNTS"
    fi
}

# The same judge must catch nodes that ignore their writes in flight.
step_torture_judge() {
    TMPDIR=$(mktemp -d) && export TMPDIR
    PROGRAM=$PWD/build/release/bin/planted/distkv DISTKV_MUTANT=partition_ignores_overlay \
        timeout 120 tests/system/torture.py --for 3 --seed 1 --faults stop | tee "$TMPDIR/said" || true
    grep -q "reached [0-9]* twice" "$TMPDIR/said" || die "a planted bug was not seen"
    rm -r "$TMPDIR"
}

step_active() { timeout 300 tests/system/try_page.sh docs/guide/active.md; }

step_feeds() { timeout 180 tests/system/try_page.sh docs/guide/feeds.md; }

step_audit() { timeout 180 tests/system/try_page.sh docs/guide/audit.md; }

step_moving() { timeout 180 tests/system/try_page.sh docs/guide/moving.md; }
step_moving_redis() { timeout 400 tests/system/moving.py; }
step_moving_faults() { timeout 400 tests/system/moving.py failover; }

# with_newer_servers COMMAND...: runs it with the path of a current Redis, and of a current Valkey.
with_newer_servers() {
    command -v micromamba >/dev/null || { skip "micromamba, which fetches Redis and Valkey" && return; }
    local name
    for name in redis-server valkey-server; do
        [[ -x build/servers/$name/bin/$name ]] ||
            micromamba create -q -y -p "$PWD/build/servers/$name" -c conda-forge "$name"
        "$@" "build/servers/$name/bin/$name"
    done
}
compare_with_newer() { DISTKV_COMPARE_NEWER=$1 timeout 400 tests/system/same_as_redis.py 3000; }
step_same_as_newer() { with_newer_servers compare_with_newer; }
step_moving_newer() { with_newer_servers timeout 400 tests/system/moving.py; }
step_moving_memory() { timeout 1800 tests/system/moving.py memory; }
step_backup() { timeout 180 tests/system/try_page.sh docs/operate/backup.md; }
step_backup_faults() { timeout 600 tests/system/backup.py killed archived under_load whole_cluster pinned; }
step_backup_memory() { timeout 1800 tests/system/backup.py memory; }
step_backup_s3() {
    command -v micromamba >/dev/null || { skip "micromamba, which fetches seaweedfs" && return; }
    timeout 900 tests/system/backup.py s3
}

# Installing Prometheus would start a service. Newer Debians have a package of its own for promtool.
step_monitoring() {
    command -v prometheus >/dev/null && command -v promtool >/dev/null ||
        unpack prometheus $(apt-cache pkgnames promtool)
    timeout 300 tests/system/monitoring.py
}

step_regions() { timeout 300 tests/system/try_page.sh docs/operate/regions.md; }

step_failover() { timeout 300 tests/system/try_page.sh docs/operate/failover.md; }

step_packages() {
    tools/package/package.sh
    lintian --fail-on error,warning build/package/*.deb
    echo "1 0 2" >"$COUNTS"  # The others are skipped where no container can be started.
    if can_mount; then
        timeout 900 tests/system/install.sh bookworm "Debian 12"
        timeout 900 tests/system/install.sh trixie "Other distributions"
        echo "3 0 0" >"$COUNTS"
    fi
}

# skip WHAT: the step cannot run here.
skip() {
    echo "skipped: it needs $1" >"$NOTE"
    echo "0 0 1" >"$COUNTS"
}
can_mount() { [[ $EUID -eq 0 ]] && unshare --mount --net --pid --fork true 2>/dev/null; }

step_compose() {
    command -v micromamba >/dev/null || { skip "micromamba, which fetches Docker Compose" && return; }
    can_mount || { skip "root, and namespaces" && return; }
    timeout 3600 tests/system/compose.sh
}
step_other_system() {
    can_mount || { skip "root, and namespaces" && return; }
    timeout 1800 tests/system/other_system.sh
}

step_upgrade() { timeout 180 tests/system/upgrade.py; }
step_tls() { timeout 240 tests/system/tls.py; }
step_safe_defaults() { timeout 240 tests/system/safe_defaults.py; }
step_ipv6() {
    local alone=(unshare --net)
    [[ $EUID -eq 0 ]] || alone+=(--map-root-user)  # A chroot allows no user namespace.
    "${alone[@]}" ip address add fd00::1 dev lo || { skip "namespaces, and IPv6" && return; }
    timeout 240 "${alone[@]}" tests/system/ipv6.py
}
step_tls_page() {
    local said
    said=$(timeout 120 tests/system/try_page.sh docs/operate/tls.md | tee /dev/stderr)
    grep -qx hello <<<"$said" || die "a client with a certificate could not read"
}
step_deploy() {
    echo "0 0 1" >"$COUNTS"  # Skipped where no namespaces can be made.
    if [[ $EUID -eq 0 ]] && unshare --net --mount --pid --fork true 2>/dev/null; then
        tests/system/deploy.sh
        echo "1 0 0" >"$COUNTS"
    fi
}
step_wan() {
    unshare --net true 2>/dev/null || {
        echo "0 0 1" >"$COUNTS"  # Skipped: no network namespaces can be made here.
        return 0
    }
    timeout 240 tests/system/wan_planet.py --for 45s --seed 1
    # The home's nodes die in either case. A power cut also loses what they have not synced.
    local death=(--kills 1 --power 0)
    ! tools/faults/powercut.sh possible || death=(--kills 0 --power 1)
    timeout 240 tests/system/wan_failover.py "${death[@]}" --cuts 1 --seed 1
}
step_wan_active() {
    can_mount || { skip "root, and namespaces" && return; }
    timeout 1200 tests/system/wan_active.py --seed 1
}
step_active_judge() {
    can_mount || { skip "root, and namespaces" && return; }
    TMPDIR=$(mktemp -d) && export TMPDIR
    PROGRAM=$PWD/build/release/bin/planted/distkv DISTKV_MUTANT=active_logs_no_loser \
        timeout 300 tests/system/wan_active.py --cut 30s --seed 1 2>&1 | tee "$TMPDIR/said" || true
    grep -q "is gone without a trace" "$TMPDIR/said" || die "a planted bug was not seen"
    rm -r "$TMPDIR"
}
step_lost_nodes() { timeout 300 tests/system/lost_nodes.py; }
step_lost_writes() { timeout 180 tests/system/lost_writes.py; }
step_defaults() {
    timeout 180 tests/system/defaults.py servers
    timeout 180 tests/system/defaults.py dev
    timeout 180 tests/system/defaults.py abroad
}

# bad_disks NODES: with so many nodes in each region.
bad_disks() {
    timeout 240 tests/system/bad_disks.py old "$1"
    echo "1 0 2" >"$COUNTS"  # The others are skipped where no file system can be made.
    if tools/faults/powercut.sh possible; then
        timeout 240 tests/system/bad_disks.py hang "$1"
        timeout 240 tests/system/bad_disks.py full "$1"
        echo "3 0 0" >"$COUNTS"
    fi
}
step_bad_disks() { bad_disks 1; }
step_bad_disks_3() { bad_disks 3; }

step_operations() {
    local greetings
    # The page reads its value after each fault. redis-cli exits with 0 anyway, so count them.
    greetings=$(timeout 300 tests/system/try_page.sh docs/operate/operations.md | tee /dev/stderr | grep -c '^hello$')
    [[ $greetings -eq $(grep -c 'get greeting' docs/operate/operations.md) ]] || die "a value was lost"
}

step_recovery() { timeout 180 tests/system/try_page.sh docs/operate/recovery.md; }

step_page() { timeout 300 tests/system/page.py; }
step_page_deep() { timeout 600 tests/system/page.py --deep; }
step_shell() { timeout 180 tests/system/shell.py; }

step_npm() { npm ci --prefix tests/clients --prefer-offline --ignore-scripts --no-audit --no-fund; }
step_clients() { timeout 240 tests/system/clients.py; }
step_libraries() { timeout 300 tests/system/libraries.py; }
step_openapi() { timeout 180 tests/system/openapi.py; }
step_applications() { timeout 600 tests/system/applications.py ${DEEP:+all}; }
step_examples() { timeout 400 tests/system/examples.py; }
step_scenarios() {
    timeout 400 tests/system/scenarios.py
    timeout 300 tests/system/try_page.sh docs/guide/scenarios.md
}
step_scenarios_all() {
    timeout 900 tests/system/scenarios.py seeds
    timeout 900 tests/system/scenarios.py dev
}
step_scenario_bugs() {
    PROGRAM=$PWD/build/release/bin/planted/distkv timeout 600 tests/system/scenarios.py bugs
}
step_auction_12() { timeout 600 tests/system/examples.py twelve; }
step_queues() { timeout 300 tests/system/queues.py; }
step_reactors() { timeout 240 tests/system/reactors.py; }
step_golden() { timeout 120 tests/system/golden.py; }
step_torture_cores() { DISTKV_NODE_REACTORS=3 step_torture; }
step_large() { timeout 600 tests/system/large.py; }
step_delivery() { timeout 300 tests/system/delivery.py; }
step_histories() { timeout 600 tests/system/histories.py 3; }

step_buyers() { timeout 180 tests/system/buyers.py; }
step_same_as_redis() {
    local lines=150
    [[ -z ${DEEP:-} ]] || lines=600
    timeout 600 tests/system/same_as_redis.py "$lines"
}

step_redis() { timeout 300 tests/system/try_page.sh docs/guide/redis.md; }

step_readme() {
    local folder said
    folder=$(mktemp -d)
    timeout 150 build/distkv dev --ready-file "$folder/ready" >"$folder/log" 2>&1 &
    until [[ -e $folder/ready ]]; do kill -0 $! && sleep 0.05 || die "the planet did not start"; done
    said=$(awk '/^```/ {inside = $0 == "```sh"; next} inside' README.md | bash -ex | tee /dev/stderr) || said=
    kill $! && wait $!
    rm -r "$folder"
    [[ $(grep -cx hello <<<"$said") -eq 2 ]] && grep -qx 11 <<<"$said" || die "the first minute went wrong"
}

step_users() {
    timeout 120 tests/system/try_page.sh docs/guide/users.md
    timeout 180 tests/system/users.py
}

step_coordination() {
    timeout 240 tests/system/try_page.sh docs/guide/{idempotency,locks,reservations,ids,sagas}.md
    echo "5 0 0" >"$COUNTS"
}

step_global() { timeout 180 tests/system/try_page.sh docs/guide/global.md; }
step_places() { timeout 180 tests/system/try_page.sh docs/guide/places.md; }
step_patterns() { timeout 300 tests/system/try_page.sh docs/guide/patterns.md; }
step_compaction() { timeout 120 tests/system/try_page.sh docs/operate/compaction.md; }
step_cores() { timeout 120 tests/system/try_page.sh docs/operate/cores.md; }
step_tutorial() { timeout 300 tests/system/try_page.sh docs/learn/tutorial.md; }
step_clocks() { timeout 300 tests/system/try_page.sh docs/learn/clocks.md; }
step_advise() { timeout 180 tests/system/try_page.sh docs/guide/advise.md; }
step_explain() {
    timeout 180 tests/system/try_page.sh docs/guide/explain.md
    timeout 120 tests/system/traces.py
}
step_residency() { timeout 240 tests/system/residency.py; }
step_observe() { timeout 300 tests/system/observe.py; }
step_views() { timeout 180 tests/system/try_page.sh docs/guide/views.md; }

step_events() { timeout 180 tests/system/try_page.sh docs/guide/events.md; }

step_transactions() { timeout 180 tests/system/try_page.sh docs/guide/transactions.md; }

step_consistency() {
    local said
    said=$(SOURCE=$PWD NODE_PATH=$PWD/tests/clients/node_modules CXX=clang++-19 \
        timeout 300 tests/system/try_page.sh docs/guide/{near-cache,consistency}.md \
        docs/operate/hot.md | tee /dev/stderr)
    # What was written in Virginia is read in Tokyo, over RESP and over HTTP.
    grep -qx hello-again <<<"$said" && grep -q '^{"value":"hello",.*"ASIA-PAC"' <<<"$said" ||
        die "a client did not see what it had written"
    echo "3 0 0" >"$COUNTS"
}
step_cpp_client() { timeout 300 tests/system/cpp_client.py; }

# Uses the stored corpus and a fixed seed, so that a commit always gets the same verdict.
# `./dev fuzz` searches for new inputs.
step_fuzz() {
    rm -rf build/fuzz/corpus
    DISTKV_FUZZ_SEED=1 tools/fuzz.sh "" "$FUZZ_SECONDS" "$COUNTS"
}
step_lint() {
    build dev distkv_pch_std  # clang-tidy needs this preset's precompiled header.
    env "$HUGE_PAGES" tools/lint/lint.py --all
}

# Two steps may run different tests of one preset at once, so each has its own report.
run_ctest() {
    local preset=$1 report=${COUNTS%.count}.xml code=0
    shift
    rm -f "$report"
    ctest --test-dir "build/$preset" -j "$JOBS" --output-on-failure --no-tests=error \
        --output-junit "$report" "$@" || code=$?
    tools/counts.py "$report" "build/$preset/test-results" >"$COUNTS"
    return "$code"
}

list_steps() {
    echo "./dev test:"
    printf '  %s\n' "${STEPS[@]}"
    echo "./dev test --deep adds:"
    printf '  %s\n' "${DEEP_STEPS[@]}"
}

run_steps() { printf '%s\n' "$@" | tools/run_steps.py; }

test_only() {
    local step kept=()
    for step in "${STEPS[@]}" "${DEEP_STEPS[@]}"; do
        [[ " $* " != *" ${step%% *} "* ]] || kept+=("$step")
    done
    [[ ${#kept[@]} -eq $# && $# -gt 0 ]] || die "test: unknown step among: $* (./dev test --steps)"
    # clang-tidy and the sanitizers are not installed before a step needs them.
    [[ " ${DEEP_STEPS[*]} " != *" ${kept[-1]} "* ]] || install_packages deep
    run_steps "${kept[@]}"
}

# Only a tree without changes can vouch for its commit.
# The long steps of real processes keep the cores nearly full. Tests that compute would starve beside
# them until their timeouts, so only builds and lints run then. What fails more often comes earlier.
test_deep() {
    local tested step swarms=() real=() computing=()
    tested=$(git rev-parse HEAD && git status --porcelain)
    rm -f build/deep-passed
    for step in "${STEPS[@]}" "${DEEP_STEPS[@]}"; do
        if [[ $step =~ ^(release|[a-z_]*swarm)\  || $step == *"| quick |"* ]]; then
            swarms+=("$step")
        elif [[ $step =~ ^(tests|planted|dev|lint|tsan)\  || $step != *"| cores |"* ]]; then
            real+=("$step")
        else
            computing+=("$step")
        fi
    done
    run_steps "${swarms[@]}"
    run_steps "${real[@]}"
    run_steps "${computing[@]}"
    if [[ $tested == "$(git rev-parse HEAD)" && -z $(git status --porcelain) ]]; then
        echo "$tested" >build/deep-passed
    else
        say "build/deep-passed is not written: the tree differs from its commit"
    fi
}

# Prints a module's folder, or without an argument those of all modules.
folder_of() { grep -oP "^([a-z]+/)?${1:-[a-z_]+}(?=:)" src/layers.txt | sed 's|^|src/|'; }

# The quick check while editing: rules, then the release tests of the named or touched modules.
test_fast() {
    local modules=("$@") module folder tests=() code=0
    if [[ $# -eq 0 ]]; then
        for folder in $(folder_of); do
            [[ -z $(git status --porcelain -- "$folder") ]] || modules+=("${folder##*/}")
        done
    fi
    tools/lint/tidy.py || code=1
    [[ ${#modules[@]} -gt 0 ]] || die "test --fast: nothing under src is touched; name a module"
    configure release
    for module in "${modules[@]}"; do
        folder=$(folder_of "$module") || die "test --fast: src/layers.txt has no module $module"
        [[ -z $(find "$folder" -name '*_test.cc') ]] || tests+=("${module}_test")
    done
    [[ ${#tests[@]} -gt 0 ]] || die "test --fast: no tests in: ${modules[*]}"
    build release "${tests[@]}"
    ctest --test-dir build/release -j "$JOBS" --output-on-failure --no-tests=error \
        -R "^($(IFS='|' && echo "${tests[*]}"))(_[0-9]+)?\$" || code=1
    return "$code"
}
