# The steps of `./dev test`, sourced by dev. Each is a function with a line in tools/steps.txt. A step
# whose subject is missing fails: green means that everything ran.

FUZZ_SECONDS=50  # all fuzzing
SIM_FOR=60s      # simulated time per seed of the swarm of groups
RAFT_SEEDS=${DISTKV_SIM_RAFT_SEEDS:-200}  # of the swarm of groups; half as many with five voters, a quarter with seven
CLUSTER_SEEDS=${DISTKV_SIM_CLUSTER_SEEDS:-80}  # of the swarm of whole nodes
PLANET_SEEDS=${DISTKV_SIM_PLANET_SEEDS:-6}  # of those in three regions
DISASTER_SEEDS=${DISTKV_SIM_DISASTER_SEEDS:-24}  # of those that lose whole regions
MIXED_SEEDS=${DISTKV_SIM_MIXED_SEEDS:-100}  # of those that draw their own features
TXN_SEEDS=${DISTKV_SIM_TXN_SEEDS:-40}  # of those with transactions; half as many with disasters
SWARM_SECONDS_MAX=1800  # Only against a hang: swarms get the cores last.

# Long traces of allocations cost ASan a tenth of its time. A test that is run by hand keeps them.
export ASAN_OPTIONS=${ASAN_OPTIONS:-malloc_context_size=6}

step_rules() { tools/lint/tidy.py; }
# Like a build, it looks only at the files that are newer than its last pass.
step_layout() {
    local passed=build/layout-passed newer=()
    [[ ! $passed -nt .clang-format ]] || newer=(-cnewer "$passed")
    touch "$passed.next"
    cpp_files "${newer[@]}" | xargs -r clang-format-22 --dry-run --Werror
    mv "$passed.next" "$passed"
}
step_python() { flake8 examples tests tools; }
step_runner() { timeout 300 tests/system/step_runner.py; }
step_fixtures() {
    configure lint
    tests/rules/run.py --counts "$COUNTS"
}

step_release() {
    build release distkv
    [[ -x build/distkv ]] || die "the build left no build/distkv"
}
step_tests() { build release all all_tests; }
step_planted() { build planted distkv all_tests; }

BUG_SUITES='*Bug.*:*Bugs.*:*Mutants.*'
# These simulate for minutes. The last four are in no Long suite, because the sanitizers must see them.
LONG_SUITES='*Long.*:LogSim.HoldsWhatItAcknowledgedThroughEveryFault:VersionsOnRocks.MatchTheModel'
LONG_SUITES+=:RocksConformance.CrashesGoBackToAFlushedPrefix:RocksConformance.TheLargestValues
OS_TESTS='^(cli|resp|http|os|wal|rocks_engine)_test(_[0-9])?$'
everyday_tests() {
    GTEST_FILTER=-$BUG_SUITES:$LONG_SUITES DISTKV_SIM_FEW_SEEDS=1 DISTKV_COMPARE_LINES=500 run_ctest release "$@"
}
step_unit_tests() { everyday_tests -E "$OS_TESTS"; }
step_os_tests() { everyday_tests -R "$OS_TESTS"; }
# Between them these three run each unit test once, with all its seeds.
step_bug_tests() { GTEST_FILTER=$BUG_SUITES MAY_BE_EMPTY=yes run_ctest planted; }
step_long_tests() { GTEST_FILTER=$LONG_SUITES MAY_BE_EMPTY=yes run_ctest planted; }
step_all_seeds() { GTEST_FILTER=-$BUG_SUITES:$LONG_SUITES run_ctest planted; }

step_dev() { build dev all all_tests; }
step_dev_tests() { run_ctest dev -E "$OS_TESTS|^scenario_test"; }
step_dev_node_tests() { run_ctest dev -R '^scenario_test'; }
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
    grep -aoq 'mutant:[a-z_]*' build/planted/bin/distkv ||
        die "no planted bug is in the preset planted either, so the search above proves nothing"
}

SIMULATOR=build/distkv
# swarm NAME SEEDS WORDS...: `distkv sim WORDS` for so many seeds.
swarm() {
    local out=build/sim/$1
    mkdir -p build/sim
    timeout "$SWARM_SECONDS_MAX" "$SIMULATOR" sim "${@:3}" --seeds "$2" --json >"$out.json" ||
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

# The deep test has more seeds, and a swarm for each feature.
step_swarm() {
    swarm short-raft 10 raft --voters 3 --for "$SIM_FOR"
    mixed_swarm 5
}
# mixed_swarm SEEDS
mixed_swarm() {
    swarm mixed "$1" cluster --mixed
    has_counted mixed "answers of restores compared"
    has_counted mixed "starts with a wrong clock"
}
step_mixed_swarm() {
    mixed_swarm "$MIXED_SEEDS"
    has_counted mixed "keyspaces renamed"
    has_counted mixed "secrets replaced"
    has_counted mixed "feeds of dropped keyspaces tried"
}
step_feature_swarm() {
    swarm lone-active "$PLANET_SEEDS" cluster --active --regions 3 --nodes-per-region 1
    swarm events "$PLANET_SEEDS" cluster --feeds --event-streams --regions 3 --nodes-per-region 1 --disasters
    # Every fourth seed is audited, and not each of those gets as far as to verify an anchor.
    swarm journals $((PLANET_SEEDS * 3)) cluster --feeds --event-streams
    swarm places "$PLANET_SEEDS" cluster --global --places --regions 3 --nodes-per-region 1 --disasters
    swarm splits "$PLANET_SEEDS" cluster --splits --transactions --regions 3 --nodes-per-region 1 --disasters
    has_counted splits "splits"
    has_counted journals "journals verified"
    has_counted places "deposits found"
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
# These are also the only runs of the deep test with all faults under sanitizers.
step_hashes() {
    local words preset
    mkdir -p build/sim
    while read -r words; do
        for preset in release dev; do
            timeout "$SWARM_SECONDS_MAX" "build/$preset/bin/distkv" sim $words --hash-list "build/sim/$preset.txt" \
                </dev/null >/dev/null || die "sim $words in the preset $preset: exit code $?"
        done
        diff build/sim/{release,dev}.txt
    done <<END
raft --voters 5 --for $SIM_FOR --seeds 8
cluster --seeds 2
cluster --regions 3 --disasters --seeds 2
cluster --transactions --regions 3 --disasters --seeds 1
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
    PROGRAM=$PWD/build/planted/bin/distkv DISTKV_MUTANT=partition_ignores_pending \
        timeout 120 tests/system/torture.py --for 3 --seed 1 --faults stop | tee "$TMPDIR/said" || true
    grep -q "reached [0-9]* twice" "$TMPDIR/said" || die "a planted bug was not seen"
    rm -r "$TMPDIR"
}

step_active() { timeout 300 tests/system/try_page.py docs/guide/active.md; }

step_feeds() { timeout 180 tests/system/try_page.py docs/guide/feeds.md; }

step_audit() { timeout 180 tests/system/try_page.py docs/guide/audit.md; }

step_moving() { timeout 180 tests/system/try_page.py docs/guide/moving.md; }
step_moving_redis() { timeout 400 tests/system/moving.py; }
step_moving_cluster() { timeout 400 tests/system/moving_cluster.py; }
step_moving_faults() { timeout 400 tests/system/moving.py failover; }

# with_newer_servers COMMAND...: runs it with the path of a current Redis, and of a current Valkey.
with_newer_servers() {
    command -v micromamba >/dev/null || { skip "micromamba, which fetches Redis and Valkey" && return; }
    local name
    for name in redis-server valkey-server; do
        from_conda_forge "$name" "$name"
        "$@" "build/servers/$name/bin/$name"
    done
}
compare_with_newer() { DISTKV_COMPARE_NEWER=$1 timeout 400 tests/system/same_as_redis.py 3000; }
step_same_as_newer() { with_newer_servers compare_with_newer; }
step_moving_newer() {
    with_newer_servers timeout 400 tests/system/moving.py
    with_newer_servers timeout 400 tests/system/moving_cluster.py
}
step_moving_memory() { timeout 1800 tests/system/moving.py memory; }
step_backup() { timeout 180 tests/system/try_page.py docs/operate/backup.md; }
step_backup_faults() {
    timeout 600 tests/system/backup.py killed archived under_load whole_cluster pinned changing_mode \
        older_cluster omitted children renamed child_elsewhere exported_children damaged_stream shared_place \
        second_place swapped_children swapped_families swapped_after_take_over swapped_and_pruned \
        pinned_later later_child
}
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

step_exporter() {
    command -v prometheus-redis-exporter >/dev/null || unpack prometheus-redis-exporter
    timeout 120 tests/system/exporter.py
}

# Installing HAProxy would start a service.
step_haproxy() {
    command -v haproxy >/dev/null || [[ -x build/servers/usr/sbin/haproxy ]] || unpack haproxy
    PATH=$PATH:$PWD/build/servers/usr/sbin timeout 300 tests/system/try_page.py docs/operate/haproxy.md
}

# `./dev kubernetes` runs the chart. This only renders it.
step_chart() {
    command -v micromamba >/dev/null || { skip "micromamba, which fetches Helm" && return; }
    from_conda_forge helm kubernetes-helm
    PATH=$PWD/build/servers/helm/bin:$PATH timeout 120 tests/system/chart_templates.py
}

step_regions() { timeout 300 tests/system/try_page.py docs/operate/regions.md; }

step_failover() { timeout 300 tests/system/try_page.py docs/operate/failover.md; }

step_packages() {
    tools/package/package.sh
    lintian --fail-on error,warning build/package/*.deb
    timeout 300 tests/system/package.py
    echo "1 0 2" >"$COUNTS"  # The others are skipped where no container can be started.
    if can_mount; then
        timeout 900 tests/system/install.sh bookworm --without "Other distributions"
        timeout 900 tests/system/install.sh trixie --without "Debian 12"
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

# The program of the release is kept outside of the tree, so that all clones share it.
RELEASE_1_0=${XDG_CACHE_HOME:-$HOME/.cache}/distkv/1.0.0/distkv
RELEASE_1_0_COMMIT=3f59993d
step_release_1_0() {
    [[ ! -x $RELEASE_1_0 ]] || return 0
    git cat-file -e "$RELEASE_1_0_COMMIT^{commit}" ||
        die "this clone lacks release 1.0.0 ($RELEASE_1_0_COMMIT); git fetch --unshallow gets it"
    mkdir -p build/1.0.0
    git archive "$RELEASE_1_0_COMMIT" | tar -x -C build/1.0.0
    env -u DEV_IS_PLACED build/1.0.0/dev build release distkv
    install -D build/1.0.0/build/distkv "$RELEASE_1_0.part"
    mv "$RELEASE_1_0.part" "$RELEASE_1_0"
    rm -r build/1.0.0
}
step_secrets_from_1_0() { timeout 600 tests/system/replacing.py --from "$RELEASE_1_0"; }
step_upgrade_from_1_0() { timeout 900 tests/system/upgrade.py "$RELEASE_1_0"; }

step_private_files() { timeout 120 tests/system/private_files.py; }
step_tls() { timeout 240 tests/system/tls.py; }
step_replacing() { timeout 600 tests/system/replacing.py; }
step_secrets_page() { timeout 120 tests/system/try_page.py docs/operate/secrets.md; }
step_safe_defaults() { timeout 240 tests/system/safe_defaults.py; }
step_ipv6() {
    local alone=(unshare --net)
    [[ $EUID -eq 0 ]] || alone+=(--map-root-user)  # A chroot allows no user namespace.
    "${alone[@]}" ip address add fd00::1 dev lo || { skip "namespaces, and IPv6" && return; }
    timeout 240 "${alone[@]}" tests/system/ipv6.py
}
step_tls_page() { timeout 120 tests/system/try_page.py docs/operate/tls.md; }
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
step_active_journal() {
    can_mount || { skip "root, and namespaces" && return; }
    timeout 300 tests/system/active_journal.py --seed 1
}
step_active_judge() {
    can_mount || { skip "root, and namespaces" && return; }
    TMPDIR=$(mktemp -d) && export TMPDIR
    PROGRAM=$PWD/build/planted/bin/distkv DISTKV_MUTANT=active_logs_no_loser \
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
step_stopped_store() {
    can_mount || { skip "root, and namespaces" && return; }
    timeout 240 tests/system/bad_disks.py stopped
}
step_forgotten() {
    timeout 240 tests/system/forgotten.py failover
    timeout 240 tests/system/forgotten.py order
    timeout 240 tests/system/forgotten.py position
    timeout 240 tests/system/forgotten.py founder
}

step_operations() { timeout 300 tests/system/try_page.py docs/operate/operations.md; }
step_healing() { timeout 180 tests/system/try_page.py docs/operate/healing.md; }
step_deleting() { timeout 120 tests/system/try_page.py docs/guide/deleting.md; }
step_deleting_faults() { timeout 300 tests/system/deleting.py; }
step_releasing() { timeout 300 tests/system/releasing.py; }
step_rename() { timeout 120 tests/system/try_page.py docs/operate/rename.md; }
step_recovery() { timeout 180 tests/system/try_page.py docs/operate/recovery.md; }

step_page() { timeout 300 tests/system/page.py; }
step_page_deep() { timeout 600 tests/system/page.py --deep; }
step_page_on_call() {
    can_mount || { skip "root, and namespaces" && return; }
    timeout 600 tests/system/page_on_call.py
}
step_console_page() { timeout 120 tests/system/try_page.py docs/guide/console.md; }
step_shell() { timeout 180 tests/system/shell.py; }

step_npm() {
    local installed=tests/clients/node_modules/installed-lock.json
    ! cmp -s tests/clients/package-lock.json "$installed" || return 0
    npm ci --prefix tests/clients --prefer-offline --ignore-scripts --no-audit --no-fund
    cp tests/clients/package-lock.json "$installed"
}
step_clients() { timeout 240 tests/system/clients.py; }
step_libraries() { timeout 300 tests/system/libraries.py; }
step_openapi() { timeout 180 tests/system/openapi.py; }
step_openapi_client() { timeout 180 tests/system/openapi.py client; }
step_applications() { timeout 600 tests/system/applications.py; }
step_examples() { timeout 400 tests/system/examples.py; }
step_scenarios() { timeout 400 tests/system/scenarios.py; }
step_scenarios_page() { timeout 400 tests/system/try_page.py docs/guide/scenarios.md; }
step_scenario_seeds() { timeout 900 tests/system/scenarios.py seeds; }
step_scenarios_dev() { timeout 900 tests/system/scenarios.py dev; }
step_own_planet() { timeout 400 tests/system/scenarios.py planet; }
step_real_scenarios() { timeout 900 tests/system/real_scenarios.py; }
step_scenario_bugs() {
    PROGRAM=$PWD/build/planted/bin/distkv timeout 600 tests/system/scenarios.py bugs
}
step_auction_12() { timeout 600 tests/system/examples.py twelve; }
step_around_a_split() { timeout 900 tests/system/around_a_split.py; }
step_queues() { timeout 300 tests/system/queues.py; }
step_reactors() { timeout 240 tests/system/reactors.py; }
step_golden() { timeout 120 tests/system/golden.py; }
step_torture_cores() { DISTKV_NODE_REACTORS=3 step_torture; }
step_pairs() { timeout 1800 tests/system/pairs.py; }
step_large() { timeout 600 tests/system/large.py; }
step_hot_split() { timeout 300 tests/system/hot_split.py; }
step_memory() { timeout 900 tests/system/memory.py; }
step_instructions() { timeout 1200 tools/bench/instructions.py; }
step_delivery() { timeout 300 tests/system/delivery.py; }
step_histories() { timeout 600 tests/system/histories.py 3; }

step_buyers() { timeout 180 tests/system/buyers.py; }
step_same_as_redis() { timeout 600 tests/system/same_as_redis.py 150; }
step_same_as_redis_4() { timeout 600 tests/system/same_as_redis.py 600; }

step_redis() { timeout 300 tests/system/try_page.py docs/guide/redis.md; }

step_readme() { timeout 150 tests/system/try_page.py README.md; }
step_page_checker() { timeout 120 tests/system/wrong_pages.py; }
step_site() { ./dev docs; }
step_doctor() {
    timeout 120 tests/system/try_page.py docs/operate/doctor.md
    timeout 300 tests/system/doctor.py
}

step_tenants() { timeout 120 tests/system/tenants.py; }

# Installing rsyslog would start a service.
step_system_log() {
    command -v rsyslogd >/dev/null || unpack rsyslog libestr0 libfastjson4 liblognorm5
    PATH=$PATH:$PWD/build/servers/usr/sbin timeout 180 tests/system/system_log.py
}

step_site_browser() { timeout 600 tests/system/site_in_browser.py; }

step_users() {
    timeout 120 tests/system/try_page.py docs/guide/users.md
    timeout 180 tests/system/users.py
}

step_urls() { timeout 120 tests/system/try_page.py docs/guide/urls.md; }

step_coordination() {
    timeout 240 tests/system/try_page.py docs/guide/{idempotency,locks,reservations,ids,sagas}.md
    echo "5 0 0" >"$COUNTS"
}

step_caches() { timeout 120 tests/system/try_page.py docs/guide/caches.md; }
step_global() { timeout 180 tests/system/try_page.py docs/guide/global.md; }
step_places() { timeout 180 tests/system/try_page.py docs/guide/places.md; }
step_patterns() { timeout 300 tests/system/try_page.py docs/guide/patterns.md; }
step_compaction() { timeout 120 tests/system/try_page.py docs/operate/compaction.md; }
step_memory_page() { timeout 120 tests/system/try_page.py docs/operate/memory.md; }
step_bug_reports() { timeout 120 tests/system/try_page.py docs/operate/bug-reports.md; }
step_simulator_page() { timeout 180 tests/system/try_page.py docs/guide/simulator.md; }
step_cores() { timeout 120 tests/system/try_page.py docs/operate/cores.md; }
step_growth_page() { timeout 120 tests/system/try_page.py docs/operate/growth.md; }
step_growth() { timeout 600 tests/system/growth.py; }
step_tutorial() { timeout 300 tests/system/try_page.py docs/learn/tutorial.md; }
step_clocks() { timeout 300 tests/system/try_page.py docs/learn/clocks.md; }
step_advise() { timeout 180 tests/system/try_page.py docs/guide/advise.md; }
step_explain() {
    timeout 180 tests/system/try_page.py docs/guide/explain.md
    timeout 120 tests/system/traces.py
}
step_residency() { timeout 240 tests/system/residency.py; }
step_observe() { timeout 300 tests/system/observe.py; }
step_views() { timeout 180 tests/system/try_page.py docs/guide/views.md; }

step_events() { timeout 180 tests/system/try_page.py docs/guide/events.md; }

step_transactions() { timeout 180 tests/system/try_page.py docs/guide/transactions.md; }

step_consistency() {
    NODE_PATH=$PWD/tests/clients/node_modules CXX=clang++-22 timeout 300 tests/system/try_page.py \
        docs/guide/{near-cache,consistency}.md docs/operate/hot.md
    echo "3 0 0" >"$COUNTS"
}

# each_page PAGE...: these do not share a planet, since a page may kill one of its regions.
each_page() {
    local page
    for page in "$@"; do
        NODE_PATH=$PWD/tests/clients/node_modules timeout 300 tests/system/try_page.py "$page"
    done
    echo "$# 0 0" >"$COUNTS"
}
step_languages() { each_page docs/languages/*.md; }
step_frameworks() { each_page docs/frameworks/*.md; }

step_cpp_client() { timeout 300 tests/system/cpp_client.py; }

# Uses the stored corpus and a fixed seed, so that a commit always gets the same verdict.
# `./dev fuzz` searches for new inputs.
step_fuzz() {
    rm -rf build/fuzz/corpus
    DISTKV_FUZZ_SEED=1 tools/fuzz.sh "" "$FUZZ_SECONDS" "$COUNTS"
}
# lint_modules [MODULE...]: all of them, unless some are named.
lint_modules() {
    configure dev
    env "${FAST_HEAP[@]}" tools/lint/lint.py --all "$@"
}
step_lint() { lint_modules; }

# `./dev sanitize` names the modules in CHANGED_MODULES. A change can show in any higher module, and some
# modules have no tests of their own. So whole nodes run too, with the features that most code belongs to.
step_changed_build() { build dev distkv $(printf '%s_checks ' ${CHANGED_MODULES:?./dev sanitize sets it}); }
step_changed_tests() {
    [[ $(find $(folders_of $CHANGED_MODULES) -name '*_test.cc' -o -name '*_fuzz.cc') ]] ||
        { skip "a module with tests" && return; }
    run_ctest dev -L "^(${CHANGED_MODULES// /|})\$"
}
step_changed_swarm() {
    SIMULATOR=build/dev/bin/distkv
    swarm changed-txn 2 cluster --transactions --feeds --for 1m
    swarm changed-active 2 cluster --active --regions 3 --nodes-per-region 1
    swarm changed-disasters 2 cluster --global --places --regions 3 --nodes-per-region 1 --disasters
}
step_changed_lint() { lint_modules ${CHANGED_MODULES:?./dev sanitize sets it}; }

# Two steps may run different tests of one preset at once, so each has its own report.
run_ctest() {
    local preset=$1 report=${COUNTS%.count}.xml code=0
    shift
    rm -f "$report"
    ctest --test-dir "build/$preset" -j "$JOBS" --output-on-failure --no-tests=error \
        --output-junit "$report" "$@" || code=$?
    tools/counts.py "$report" "build/$preset/test-results" ${MAY_BE_EMPTY:+--may-be-empty} >"$COUNTS"
    return "$code"
}

# Prints the folders of these modules, or without arguments those of all modules.
folders_of() {
    local names=${*:-[a-z_]+}
    grep -oP "^([a-z]+/)?(${names// /|})(?=:)" src/layers.txt | sed 's|^|src/|'
}

# Prints the modules in which the working tree differs from a commit.
modules_changed_since() {
    local folder
    for folder in $(folders_of); do
        [[ -z $(git diff --name-only "$1" -- "$folder" && git ls-files --others --exclude-standard "$folder") ]] ||
            echo "${folder##*/}"
    done
}

# The quick check while editing: rules, then the release tests of the named or touched modules.
test_fast() {
    local modules=("$@") module folder tests=() code=0
    [[ $# -gt 0 ]] || mapfile -t modules < <(modules_changed_since HEAD)
    tools/lint/tidy.py || code=1
    [[ ${#modules[@]} -gt 0 ]] || die "test --fast: nothing under src is touched; name a module"
    configure release
    for module in "${modules[@]}"; do
        folder=$(folders_of "$module") || die "test --fast: src/layers.txt has no module $module"
        [[ -z $(find "$folder" -name '*_test.cc') ]] || tests+=("${module}_test")
    done
    [[ ${#tests[@]} -gt 0 ]] || die "test --fast: no tests in: ${modules[*]}"
    build release "${tests[@]}"
    ctest --test-dir build/release -j "$JOBS" --output-on-failure --no-tests=error \
        -L "^($(IFS='|' && echo "${modules[*]}"))\$" || code=1
    return "$code"
}
