# The steps of `./dev test`, sourced by dev. Each is a function; STEPS gives their order.
# A step whose subject is missing fails: green means that everything ran.

FUZZ_SECONDS=50   # all fuzzing
SIM_FOR=60s       # simulated time per seed of the swarm of groups
RAFT_SEEDS=${DISTKV_SIM_RAFT_SEEDS:-200}  # seeds of the swarm of groups; half with five voters, a quarter with seven
CLUSTER_SEEDS=${DISTKV_SIM_CLUSTER_SEEDS:-80}  # seeds of the swarm of whole nodes
PLANET_SEEDS=${DISTKV_SIM_PLANET_SEEDS:-6}  # and of those in three regions: half a minute
DISASTER_SEEDS=${DISTKV_SIM_DISASTER_SEEDS:-24}  # and of those that lose whole regions
SWARM_SECONDS_MAX=1800  # Only against a hang: swarms get the cores last, see EARLY.

# Long traces of allocations cost ASan a tenth of its time. A test that is run by hand keeps them.
export ASAN_OPTIONS=${ASAN_OPTIONS:-malloc_context_size=6}

# name | what it is, for people | steps it cannot do without
# What fails most often comes first, and what takes long to build comes last.
STEPS=(
    "packages|packages installed|"
    "rules|house rules|packages"
    "fixtures|every house rule refuses its fixture|packages"
    "layout|clang-format|packages"
    "release|build release|packages"
    "release_tests|tests as optimised, planted bugs are caught|release"
    "no_mutants|release holds no planted bug|release_tests"
    "leader|a leader is killed, idle groups sleep|release"
    "regions|docs/regions.md, to the letter|release"
    "failover|docs/failover.md, to the letter|release"
    "torture|real nodes are killed, clients are judged|release"
    "upgrade|real nodes of a former program get this one|release"
    "tls|real nodes speak TLS, strangers are refused|release"
    "wan|three continents of real nodes in trouble|release"
    "golden|data directories of all formats open|release"
    "recovery|docs/recovery.md, to the letter|release"
    "operations|docs/operations.md, to the letter|release"
    "page|the page in a browser, a region cut off and healed|release"
    "consistency|docs/consistency.md, to the letter|release"
    "clients|ioredis and node-redis leave a node, and a region|release"
    "same_as_redis|real nodes answer as a real Redis does|release_tests"
    "libraries|seven clients of Redis use real nodes|release"
    "applications|BullMQ and others work, a node is killed|release"
    "redis|docs/redis.md, to the letter|release"
    "lint|clang-tidy|packages"
    "raft_swarm|simulator swarm of replicated groups|release"
    "cluster_swarm|simulator swarm of whole nodes with clients|release"
    "dev|build dev (ASan, UBSan), fuzzers|packages"
    "dev_tests|tests that only compute (ASan, UBSan)|dev"
    "dev_os_tests|tests with real sockets and disks (ASan, UBSan)|dev"
    "hashes|the swarms' first seeds again, same hashes (ASan)|raft_swarm cluster_swarm dev"
    "fuzz|fuzzers|dev"
    "tsan|build tsan|packages"
    "tsan_tests|os and world tests (TSan)|tsan"
)

# Tests of real processes wait much of their time. These steps only compute, so the full test starts
# them after the release build, one after the other and at the lowest priority.
EARLY=(lint raft_swarm cluster_swarm dev dev_tests hashes tsan)

step_packages() { install_packages; }
step_rules() { tools/tidy.py; }
step_layout() { verb_fmt --check; }
step_fixtures() {
    configure lint
    tests/rules/run.py --counts "$COUNTS"
}

step_release() {
    build release
    [[ -x build/distkv ]] || die "the build left no build/distkv"
}
step_release_tests() {
    build release all_tests
    run_ctest release
}
step_dev() { build dev; }
OS_TESTS='^(distkv|gateway|os|storage_log|storage_rocksdb)_test$'
step_dev_tests() { run_ctest dev -E "$OS_TESTS"; }
step_dev_os_tests() { run_ctest dev -R "$OS_TESTS"; }
# Only these own threads or are handed between them; the rest is single-threaded by construction.
step_tsan() { build tsan os_test world_test; }
step_tsan_tests() { run_ctest tsan -R '^(os|world)_test$'; }

# `MUTANT(name)` leaves the text "mutant:name" in the program. The second search shows that the
# first one could have found something.
step_no_mutants() {
    if grep -aq 'mutant:' build/distkv; then
        say "build/distkv holds planted bugs: $(grep -ao 'mutant:[a-z_]*' build/distkv | sort -u)"
        return 1
    fi
    grep -aoq 'mutant:[a-z_]*' build/release/bin/distkv_test ||
        die "no planted bug is in the tests either, so the search above proves nothing"
}

# swarm NAME SEEDS WORDS...: `distkv sim WORDS` for so many seeds; says what they have shown. Strict:
# also red when a kind of fault never fired, or too few outcomes were definite.
swarm() {
    local out=build/sim/$1
    mkdir -p build/sim
    timeout "$SWARM_SECONDS_MAX" build/distkv sim "${@:3}" --seeds "$2" --strict --json --hash-list "$out.txt" >"$out.json" ||
        die "sim ${*:3}: exit code $? (124: over its time; 1: a violation in the last lines of $out.json)"
    tail -n 1 "$out.json" | tools/swarm_note.py >>"$NOTE"
}

step_raft_swarm() {
    swarm raft-3 "$RAFT_SEEDS" raft --voters 3 --for "$SIM_FOR"
    swarm raft-5 $((RAFT_SEEDS / 2)) raft --voters 5 --for "$SIM_FOR"
    swarm raft-7 $((RAFT_SEEDS / 4)) raft --voters 7 --for "$SIM_FOR"
    echo "$((RAFT_SEEDS + RAFT_SEEDS / 2 + RAFT_SEEDS / 4)) 0 0" >"$COUNTS"
}
step_cluster_swarm() {
    swarm cluster "$CLUSTER_SEEDS" cluster
    timeout "$SWARM_SECONDS_MAX" build/distkv sim cluster --regions 3 --seeds "$PLANET_SEEDS" --json >build/sim/planet.json ||
        die "sim cluster --regions 3: exit code $? (124: over its time; 1: see the last lines of build/sim/planet.json)"
    timeout "$SWARM_SECONDS_MAX" build/distkv sim cluster --regions 3 --disasters --seeds "$DISASTER_SEEDS" \
        --json --hash-list build/sim/disasters.txt >build/sim/disasters.json ||
        die "sim cluster --disasters: exit code $?; see build/sim/disasters.json"
    echo "$((CLUSTER_SEEDS + PLANET_SEEDS + DISASTER_SEEDS)) 0 0" >"$COUNTS"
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
END
}

# The time is not judged here: that is for ./dev bench leader, on a machine that does nothing else.
step_leader() { timeout 180 tools/bench_leader.py --kills 2 --no-target; }

# Only the faults that work on any machine. `./dev torture` has more.
step_torture() {
    timeout 240 tools/torture.py --for 25 --seed 1 --faults kill,stop,term,sync
    # The same judge must catch nodes that ignore their writes in flight.
    build release distkv_planted
    TMPDIR=$(mktemp -d) && export TMPDIR
    PROGRAM=$PWD/build/release/bin/planted/distkv DISTKV_MUTANT=partition_ignores_overlay \
        timeout 120 tools/torture.py --for 3 --seed 1 --faults stop | tee "$TMPDIR/said" || true
    grep -q "came to [0-9]* twice" "$TMPDIR/said" || die "a planted bug was not seen"
    echo "2 0 1" >"$COUNTS"  # The last is skipped where no disk can lose its power.
    if tools/faults/powercut.sh possible; then
        timeout 120 tools/torture.py --for 3 --seed 1 --faults power
        echo "3 0 0" >"$COUNTS"
    fi
    rm -r "$TMPDIR"
}

# The page ends when a region that was paused has what was written meanwhile.
step_regions() {
    timeout 300 tools/try_page.sh docs/regions.md
    echo "1 0 0" >"$COUNTS"
}

step_failover() {
    timeout 300 tools/try_page.sh docs/failover.md
    echo "1 0 0" >"$COUNTS"
}

step_upgrade() { timeout 180 tools/upgrade.py; }
step_tls() { timeout 240 tools/tls.py; }
step_wan() {
    unshare --net true 2>/dev/null || {
        echo "0 0 1" >"$COUNTS"  # Skipped: no network namespaces can be made here.
        return 0
    }
    timeout 240 tools/wan/planet.py --for 45s --seed 1
    # The home's nodes die in either case. A power cut also loses what they have not synced.
    local death=(--kills 1 --power 0)
    ! tools/faults/powercut.sh possible || death=(--kills 0 --power 1)
    timeout 240 tools/wan/failover.py "${death[@]}" --cuts 1 --seed 1
}
step_golden() { tests/golden/golden.py open; }

step_operations() {
    local greetings
    # The page reads its value after each fault. redis-cli exits with 0 anyway, so count them.
    greetings=$(timeout 300 tools/try_page.sh docs/operations.md | tee /dev/stderr | grep -c '^hello$')
    [[ $greetings -eq $(grep -c 'get greeting' docs/operations.md) ]] || die "a value was lost"
    echo "1 0 0" >"$COUNTS"
}

step_recovery() {
    timeout 180 tools/try_page.sh docs/recovery.md
    echo "1 0 0" >"$COUNTS"
}

step_page() { timeout 180 tools/page.py; }

install_clients() {
    npm ci --prefix tools/clients --prefer-offline --ignore-scripts --no-audit --no-fund
}
step_clients() { install_clients && timeout 240 tools/clients.py; }
step_libraries() { install_clients && timeout 300 tools/libraries.py; }
step_applications() { install_clients && timeout 600 tools/applications.py; }
step_same_as_redis() { timeout 600 tools/same_as_redis.py; }

step_redis() {
    timeout 300 tools/try_page.sh docs/redis.md
    echo "1 0 0" >"$COUNTS"
}

step_consistency() {
    local said
    said=$(timeout 120 tools/try_page.sh docs/consistency.md | tee /dev/stderr)
    # What was written in Virginia is read in Tokyo, over RESP and over HTTP.
    grep -qx hello-again <<<"$said" && grep -q '^{"value":"hello",.*"ASIA-PAC"' <<<"$said" ||
        die "a client did not see what it had written"
    echo "1 0 0" >"$COUNTS"
}

# Uses the stored corpus and a fixed seed, so that a commit always gets the same verdict.
# `./dev fuzz` searches for new inputs.
step_fuzz() {
    rm -rf build/fuzz/corpus
    DISTKV_FUZZ_SEED=1 tools/fuzz.sh "" "$FUZZ_SECONDS" "$COUNTS"
}
step_lint() {
    build dev distkv_pch_std  # clang-tidy needs this preset's precompiled header.
    env "$HUGE_PAGES" tools/lint.py --all
}

run_ctest() {
    local preset=$1 code=0
    shift
    rm -rf "build/$preset/test-results"
    ctest --test-dir "build/$preset" -j "$JOBS" --output-on-failure --no-tests=error \
        --output-junit test-results/ctest.xml "$@" || code=$?
    tools/counts.py "build/$preset/test-results" >"$COUNTS"
    return "$code"
}

list_steps() {
    local name what needs
    for step in "${STEPS[@]}"; do
        IFS='|' read -r name what needs <<<"$step"
        printf '%-14s %s%s\n' "$name" "$what" "${needs:+ (after $needs)}"
    done
}

# Runs all steps, or the named ones; prints a line each and the log of those that fail.
run_steps() {
    local step name what needs k=0 passed=0 failed=0 skipped=0 started=$SECONDS
    local early_pid=
    declare -A broken=()
    [[ $# -eq 0 ]] || keep_steps "$@"
    mkdir -p build/log
    for step in "${STEPS[@]}"; do
        IFS='|' read -r name what needs <<<"$step"
        k=$((k + 1))
        run_step "$k/${#STEPS[@]}" "$name" "$what" "$needs" || broken[$name]=yes
        [[ $# -gt 0 || $name != release || ${broken[release]:-} ]] || start_early
        passed=$((passed + STEP_PASSED))
        failed=$((failed + STEP_FAILED))
        skipped=$((skipped + STEP_SKIPPED))
    done
    say
    # Repeat the failed cases at the end, because often only the end of the output is kept.
    for name in "${!broken[@]}"; do
        grep -s -m 10 '^failed: ' "build/log/$name.txt" || true
    done
    [[ ${#broken[@]} -eq 0 ]] || say "broken: ${!broken[*]} (logs in build/log)"
    say "$(clock $((SECONDS - started))) in all, $skipped skipped"
    say "$passed passed, $failed failed"
    [[ $failed -eq 0 && ${#broken[@]} -eq 0 ]]
}

# Runs in a shell of its own, because bash ignores `set -e` left of `||`, even in subshells.
# A step that passes can still leave a message in NOTE.
exec_step() {
    local at=$PWD/build/log/$1
    rm -f "$at.count" "$at.note"
    COUNTS=$at.count NOTE=$at.note "${@:2}" ./dev test --step "$1" </dev/null >"$at.txt" 2>&1
}

start_early() {
    local name code
    rm -f build/log/*.code
    set -m
    for name in "${EARLY[@]}"; do
        exec_step "$name" nice -n 19 && code=0 || code=$?
        echo "$code" >"build/log/$name.code"
    done &
    early_pid=$!
    set +m
    trap 'kill -- -'"$early_pid"' 2>/dev/null || true' EXIT
}

await_early() {
    while [[ ! -s build/log/$1.code ]] && kill -0 "$early_pid" 2>/dev/null; do sleep 0.3; done
    return "$(cat "build/log/$1.code" || echo 1)"
}

keep_steps() {
    local step kept=()
    for step in "${STEPS[@]}"; do
        [[ " $* " != *" ${step%%|*} "* ]] || kept+=("$step")
    done
    [[ ${#kept[@]} -eq $# ]] || die "test: unknown step among: $* (./dev test --steps)"
    STEPS=("${kept[@]}")
}

run_step() {
    local k=$1 name=$2 what=$3 need log=build/log/$2.txt began=$SECONDS code=0
    STEP_PASSED=0 STEP_FAILED=1 STEP_SKIPPED=0
    for need in $4; do
        if [[ ${broken[$need]:-} ]]; then
            printf '[%5s] %-42s not run: needs %s\n' "$k" "$what" "$need"
            return 1
        fi
    done
    COUNTS=$PWD/build/log/$name.count
    NOTE=$PWD/build/log/$name.note
    [[ -t 1 ]] || printf '[%5s] %-42s ...\n' "$k" "$what"
    set -m  # A process group of its own, so that ^C reaches compilers and simulators too.
    if [[ $early_pid && " ${EARLY[*]} " == *" $name "* ]]; then
        await_early "$name" &
    else
        exec_step "$name" &
    fi
    local pid=$!
    set +m
    trap 'kill -- -'"$pid"' 2>/dev/null; exit 130' INT TERM
    watch_step "$pid" "$k" "$what" "$log" "$began"
    wait "$pid" || code=$?
    trap - INT TERM
    read_counts "$code"
    printf '[%5s] %-42s %s  %6s  %s\n' "$k" "$what" "$([[ $code -eq 0 ]] && echo ok || echo FAILED)" \
        "$(clock $((SECONDS - began)))" "$(counts_text)"
    [[ ! -s $NOTE ]] || sed 's/^/        /' "$NOTE"
    [[ $code -eq 0 ]] || { tail -n 60 "$log" && echo "exit code $code"; } | sed 's/^/        /'
    return "$code"
}

# A step that reports no counts is counted as one test.
read_counts() {
    local code=$1
    if [[ -s $COUNTS ]]; then
        read -r STEP_PASSED STEP_FAILED STEP_SKIPPED <"$COUNTS"
        [[ $code -eq 0 || $STEP_FAILED -gt 0 ]] || STEP_FAILED=1
    elif [[ $code -eq 0 ]]; then
        STEP_PASSED=1 STEP_FAILED=0
    fi
}

counts_text() {
    [[ -s $COUNTS ]] || return 0
    printf '%s passed, %s failed' "$STEP_PASSED" "$STEP_FAILED"
    [[ $STEP_SKIPPED -eq 0 ]] || printf ', %s skipped' "$STEP_SKIPPED"
}

# Shows the log's last line on a terminal. Elsewhere it prints a sign of life each minute.
watch_step() {
    local pid=$1 k=$2 what=$3 log=$4 began=$5 spoke=$SECONDS last
    while kill -0 "$pid" 2>/dev/null; do
        sleep 0.3
        last=$(tail -n 1 "$log" 2>/dev/null | tr -d '\r' | cut -c 1-60)
        if [[ -t 1 ]]; then
            printf '\r\033[K[%5s] %-30.30s %6s  %s' "$k" "$what" "$(clock $((SECONDS - began)))" "$last"
        elif ((SECONDS - spoke >= 60)); then
            spoke=$SECONDS
            printf '        %s  %s\n' "$(clock $((SECONDS - began)))" "$last"
        fi
    done
    [[ ! -t 1 ]] || printf '\r\033[K'
}

clock() { printf '%dm%02ds' $(($1 / 60)) $(($1 % 60)); }

# The quick check while editing: rules, then the release tests of the named or touched modules.
test_fast() {
    local modules=("$@") module tests=() code=0
    if [[ $# -eq 0 ]]; then
        mapfile -t modules < <(git status --porcelain -- src | sed -n 's|^...src/\([a-z0-9_]*\)/.*|\1|p' |
            sort -u)
    fi
    tools/tidy.py || code=1
    [[ ${#modules[@]} -gt 0 ]] || die "test --fast: nothing under src is touched; name a module"
    configure release
    for module in "${modules[@]}"; do
        ! compgen -G "src/$module/*_test.cc" >/dev/null || tests+=("${module}_test")
    done
    [[ ${#tests[@]} -gt 0 ]] || die "test --fast: no tests in: ${modules[*]}"
    build release "${tests[@]}"
    ctest --test-dir build/release -j "$JOBS" --output-on-failure --no-tests=error \
        -R "^($(IFS='|' && echo "${tests[*]}"))(_[0-9]+)?\$" || code=1
    return "$code"
}
