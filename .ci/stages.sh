# shellcheck shell=bash
# The stages of .ci/run, in the order in which they run, and their groups. .ci/run defines stage, group, the check functions and $results.

: "${results:?.ci/run sources this file}"
declare -a stages
declare -A wanted outcome
veche=src/Veche.Cli/bin/Release/net10.0/veche
native=artifacts/native/veche
# The process that compiles it, once that has begun.
native_build=
# Only the stages with "fresh" in their name use it. Their output shows the seeds, and VECHE_FIRST_SEED repeats them.
first_fresh_seed=${VECHE_FIRST_SEED:-$(((RANDOM << 15 | RANDOM) * 1000000 + 1000000))}
# The gate starts hundreds of short-lived .NET processes, for which the JIT is most of the work. These settings make it cheaper.
short_lived=(env DOTNET_TieredPGO=0 DOTNET_EnableWriteXorExecute=0)

stage build any "" "the solution builds without a warning"
stage_build() {
    check "build" "${short_lived[@]}" dotnet build -c Release Veche.slnx -v quiet -nologo
    begin_native_build
}

stage core-tests any "build" "a part of 'tests': the deterministic core, and the docs"
stage_core_tests() {
    local project
    for project in engine/Veche.{Raft,Log,Replica}.Tests server/Veche.{Store,Archive}.Tests; do
        check_dotnet "${project#*/}" dotnet test -c Release --no-build --project "tests/$project"
    done
    check_dotnet "DocsTests" dotnet test -c Release --no-build --project tests/Veche.Cli.Tests --filter-class '*.DocsTests'
}

stage tests any "build" "the README's test command"
stage_tests() { timed_tests tests; }

peripheral_tests=(
    'Veche.Lab.*' 'Veche.Cli.Tests.Lab*' 'Veche.Exploration.*' 'Veche.Embedding.Testing.*' 'Veche.Cli.Tests.Drills.*'
    'Veche.Cli.Tests.Network.*' 'Veche.Cli.Tests.Verdicts.*' 'Veche.Aspire.*' 'Veche.Orleans.*' 'Veche.Libraries.*' 'Veche.Samples.Jobs.*' 'Shop.*'
    'Veche.Simulation.Tests.TraceTests.*' 'Veche.Simulation.Tests.SweepTests.*' 'Veche.Simulation.Tests.MutationSeedTests.*'
)

stage slow-tests any "build" "the tests of whole processes and of real timeouts, and the simulator's regressions"
stage_slow_tests() { timed_tests slow-tests -p:Slow=true --max-parallel-test-modules 1 --filter-not-method "${peripheral_tests[@]}"; }

stage more-slow-tests any "build" "those of the test tools, integrations and samples, and the sweeps over seeds, networks, broken clusters and traces"
stage_more_slow_tests() { timed_tests more-slow-tests -p:Slow=true --max-parallel-test-modules 1 --filter-method "${peripheral_tests[@]}"; }

# timed_tests NAME [OPTION...] runs tests that are built, and prints the slowest.
timed_tests() {
    check_dotnet "$1" eng/test --no-build "${@:2}" --report-xunit-xml --results-directory "$results/$1"
    eng/slowest-tests "$results/$1"
}

stage smoke any "build" "'veche dev', the dotnet tool and the counter sample"
stage_smoke() {
    check "one command starts a cluster, and Ctrl-C stops it" dev_starts_and_stops
    check "the command packs as a dotnet tool" packs_as_a_tool
    check "the sample counts" counter_counts
}

dev_starts_and_stops() {
    local out=$results/dev.log pid program children
    # A background job of a script ignores SIGINT unless told otherwise.
    env --default-signal=INT dotnet run -c Release --no-build --project src/Veche.Cli -- dev --memory --base-port 2479 >"$out" 2>&1 &
    pid=$!
    for _ in $(seq 1800); do
        grep -qs 'cluster ready: 3 of 3' "$out" && break
        kill -0 $pid 2>/dev/null || break
        sleep 0.1
    done
    # Ctrl-C goes to the program itself; 'dotnet run' waits for it.
    program=$(pgrep -P $pid -x veche)
    children=$(pgrep -P "${program:-$pid}")
    kill -INT "${program:-$pid}"
    wait $pid
    cat "$out"
    grep -q 'cluster ready: 3 of 3' "$out" && grep -q '^stopped' "$out" && [ "$(wc -w <<<"$children")" = 3 ] &&
        ! ps -o pid=,args= -p "$(paste -sd, <<<"$children")"
}

packs_as_a_tool() {
    local version
    dotnet pack -c Release --no-build src/Veche.Cli -o "$results/packages" -v quiet -nologo || return 1
    version=$(printf '%s\n' "$results"/packages/* | sed -n 's|.*/Veche\.Cli\.\([0-9].*\)\.nupkg$|\1|p')
    dotnet tool install Veche.Cli --tool-path "$results/tool" --add-source "$results/packages" --version "$version" >/dev/null && "$results/tool/veche" version
}

counter_counts() {
    dotnet run -c Release --no-build --project samples/Veche.Samples.Counter | tee "$results/counter.log" && grep -q ': 55$' "$results/counter.log"
}

# Each of these two needs one core, as does the end of the native build, so they run during that wait.
stage lint any "" "flake8, mypy, ShellCheck, ESLint and actionlint"
stage_lint() { check_sum "linters" eng/lint; }

stage scripts any "" "the unit tests of the scripts; every mutation patch applies"
stage_scripts() {
    local folder
    for folder in $(git ls-files --cached --others --exclude-standard 'eng/test_*.py' 'eng/*/test_*.py' | xargs -rn1 dirname | sort -u); do
        check_unittest "unit tests in $folder" python3 -B -m unittest discover -s "$folder" -t eng
    done
    check "every mutation patch applies" eng/mutation-board --fits
}

stage native-build any "build" "the native program compiles without a warning"
stage_native_build() {
    wait "$native_build"
    check "native build" replay "$results/native-build.log" $?
}

# replay LOG STATUS
replay() { cat "$1" && return "$2"; }

# The native build runs beside the tests. It takes the libraries as the solution's build left them, and writes nothing that the tests read.
# 'timeout 0' sets no limit. It makes a process group, so that the kill at the end of the run reaches the compiler too.
begin_native_build() {
    [ -n "${wanted["native-build"]:-}" ] || return 0
    timeout 0 "${short_lived[@]}" eng/publish-native "$(dirname "$native")" -p:BuildProjectReferences=false -p:RestoreRecursive=false \
        -nodeReuse:false -p:RunAnalyzers=false >"$results/native-build.log" 2>&1 </dev/null &
    native_build=$!
}

# The native program starts and simulates several times as fast, so stages that can use either take it when this run has built it.
fastest_program() { if [ "${outcome["native-build"]:-}" = passed ]; then echo "$native"; else echo "$veche"; fi; }

stage seeds any "build" "the simulator on fixed seeds, a tenth of them in two processes"
stage_seeds() { fixed_seeds 1; }

stage more-seeds any "build" "the same on five times as many seeds"
stage_more_seeds() { fixed_seeds 5; }

# fixed_seeds FACTOR. Each range begins where SweepTests ends.
fixed_seeds() {
    check "faults of all kinds cause no violation" simulate 251 $((400 * $1))
    check "healthy members serve beside unhealthy ones" simulate 151 $((80 * $1)) --scenario gray
    check "a primary and its standby show no violation" simulate 61 $((30 * $1)) --scenario standby
    check "autopilot shows none" simulate 201 $((30 * $1)) --scenario autopilot
    check "an operator's mistakes show none" simulate 101 $((50 * $1)) --scenario mistakes
    check "those on servers show none" simulate 101 $((30 * $1)) --scenario server-mistakes
    check "both together, with full disks, torn logs and a deployment, show none" simulate 61 $((10 * $1)) --scenario combined
    check "archives restore every revision" simulate 160 $((10 * $1)) --scenario archives
    check "embedded members show no violation" simulate 41 $((10 * $1)) --scenario embedded
    check "a replicated file keeps its commits" simulate 41 $((10 * $1)) --scenario pages
}

# simulate FIRST COUNT [OPTION...] repeats a tenth of the seeds in a second process, so that nothing that differs between processes can affect a simulation:
# hash seeds, addresses, timing.
simulate() {
    local one=$results/worlds1 other=$results/worlds2 repeated=$((($2 + 9) / 10)) status=0 program
    program=$(fastest_program)
    echo "$program sim --seeds $1..$(($1 + $2 - 1)) ${*:3}"
    "$program" sim --seeds "$1..$(($1 + $2 - 1))" "${@:3}" --hashes >"$one" || status=1
    grep -v ' event hash ' "$one"
    [ $status = 0 ] || return 1
    "$program" sim --seeds "$1..$(($1 + repeated - 1))" "${@:3}" --hashes >"$other" 2>/dev/null
    same_hashes "$repeated" "$other" <(grep -m "$repeated" '^seed .* event hash ' "$one")
}

# same_hashes COUNT FILE FILE
same_hashes() {
    local line='^seed .* event hash ' found
    found=$(grep -c "$line" "$2")
    [ "$found" = "$1" ] || { echo "$found event hashes for $1 seeds"; return 1; }
    diff <(grep "$line" "$2") <(grep "$line" "$3") && echo "$1 seeds left the same event hash in two processes"
}

stage promises any "build" "every concern of docs/semantics.md on real members, in every combination"
stage_promises() {
    check_dotnet "each promise holds where a weaker one fails" env VECHE_ALL_PROMISES=1 \
        dotnet test -c Release --no-build --project tests/Veche.Cli.Tests -p:Slow=true --filter-class '*.PromiseTableTests'
}

stage fresh-seeds any "build" "the property tests and the simulator on random seeds"
stage_fresh_seeds() {
    local count=${VECHE_FRESH_SEEDS:-10000} project
    for project in Raft Log Replica; do
        check_dotnet "the properties of Veche.$project hold for seed $first_fresh_seed" env VECHE_FIRST_SEED="$first_fresh_seed" \
            dotnet test -c Release --no-build --project "tests/engine/Veche.$project.Tests" --filter-trait Category=Property
    done
    check "$count seeds from $first_fresh_seed show no violation" simulate "$first_fresh_seed" "$count"
    check "healthy members serve beside unhealthy ones in 5000 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 5000 --scenario gray
    check "archives restore every revision in 300 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 300 --scenario archives
    check "a primary and its standby show no violation in 2000 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 2000 --scenario standby
    check "autopilot shows none in 5000 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 5000 --scenario autopilot
    check "an operator's mistakes show none in 5000 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 5000 --scenario mistakes
    check "those on servers show none in 5000 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 5000 --scenario server-mistakes
    check "both together show none in 500 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 500 --scenario combined
    check "a replicated file keeps its commits in 2000 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 2000 --scenario pages
    check "logs stay bounded in 300 seeds from $first_fresh_seed" simulate "$first_fresh_seed" 300 --scenario restarts
}

stage explore any "build" "every state of the protocol core within bounds"
stage_explore() { check "no state breaks a rule" "$veche" explore; }

stage lab any "build" "the laboratory's published advice and comparison are what the program prints"
stage_lab() { check_sum "the laboratory's results" eng/check-lab --binary "$(fastest_program)"; }

stage mutations any "" "every bug of the mutation board is caught"
stage_mutations() { check "every mutation is caught" eng/mutation-board; }

stage fresh-mutants any "" "the tests catch at least 55% of a fresh sample of generated bugs"
stage_fresh_mutants() {
    check "enough mutants are caught" eng/mutants --set-aside --seed $((first_fresh_seed % 1000000007 + 1)) --seconds-each 20 --minutes 30 --min-percent 55
}

stage formal root "" "the formal model, with and without each rule"
stage_formal() { check "the model holds, and fails without each rule" eng/formal; }

stage etcd-tools root "" "installs Debian's etcd and etcdctl"
stage_etcd_tools() { check "etcd and etcdctl are installed" eng/setup-conformance; }

stage conformance root "build etcd-tools" "etcdctl and dotnet-etcd against real processes"
stage_conformance() {
    check "the conformance tests build" "${short_lived[@]}" dotnet build -c Release --no-dependencies tests/server/Veche.Conformance -v quiet -nologo
    check_dotnet "conformance tests" \
        "${short_lived[@]}" VECHE_CONFORMANCE_BINARY="$(fastest_program)" dotnet test -c Release --no-build --project tests/server/Veche.Conformance
}

stage kestrel root "conformance" "the same tests without the HTTP/2 front"
stage_kestrel() {
    check_dotnet "conformance tests through Kestrel alone" \
        "${short_lived[@]}" VECHE_VECHE_KESTREL_ONLY=true dotnet test -c Release --no-build --project tests/server/Veche.Conformance
}

stage conformance-etcd root "conformance" "the same tests against etcd, to test the tests"
stage_conformance_etcd() {
    check_dotnet "conformance tests against etcd" env VECHE_CONFORMANCE_TARGET=etcd dotnet test -c Release --no-build --project tests/server/Veche.Conformance
}

stage native root "native-build etcd-tools" "the native program, used as an operator does"
stage_native() {
    check_sum "the native program" eng/check-native --binary "$native"
    check "a seed gives the same laboratory run in both builds" same_in_both_builds lab --seeds 1..10 --markdown --detection same --only redis-cluster
}

same_in_both_builds() { "$veche" "$@" >"$results/jit.out" && "$native" "$@" >"$results/native.out" && diff "$results/jit.out" "$results/native.out"; }

# Between them, these seeds have every fault and every operation but the upgrade, which builds an older commit.
stage chaos root "native-build" "operations and faults on real clusters, on fixed seeds"
stage_chaos() { check_sum "fixed seeds" eng/chaos --binary "$native" --seeds 42,176,188 --jobs 3 --shrink 0; }

stage fresh-chaos root "native-build" "the same on seeds 1 to 12, with upgrades, and on random seeds"
stage_fresh_chaos() {
    check_sum "seeds 1 to 12" eng/chaos --binary "$native" --seeds 1..12 --jobs 3
    check_sum "30 seeds from $first_fresh_seed" eng/chaos --binary "$native" --seeds "$first_fresh_seed..$((first_fresh_seed + 29))" --jobs 3
}

stage autopilot root "native-build" "members that replace, add and remove each other under faults"
stage_autopilot() { check_sum "autopilot" eng/chaos --autopilot --binary "$native" --seeds 1..3; }

# Each test of etcd's suites starts servers and has 15 seconds on any machine, which is enough only for the native program.
stage etcd-3.4 root "native-build etcd-tools" "etcd 3.4's end-to-end suite"
stage_etcd_3_4() { check "etcd 3.4's suite" eng/conformance/etcd-e2e --binary "$native" --out "$results/etcd-e2e.md"; }

stage etcd-3.5 root "native-build etcd-tools" "etcd 3.5's end-to-end suite"
stage_etcd_3_5() { check "etcd 3.5's suite" eng/conformance/etcd-e2e --version 3.5 --binary "$native" --out "$results/etcd-e2e-3.5.md"; }

stage etcd-integration root "native-build" "etcd 3.5's integration tests, on Veche and on etcd"
stage_etcd_integration() { check_sum "etcd's integration tests" eng/conformance/etcd-integration --binary "$native"; }

stage go-clients root "native-build etcd-tools" "etcd's Go clients move on from a learner and a standby"
stage_go_clients() { check_sum "Go clients" eng/conformance/go-clients --binary "$native"; }

stage kubernetes root "native-build etcd-tools" "Kubernetes, the Helm chart, Vault and Traefik"
stage_kubernetes() { check_sum "Kubernetes" eng/conformance/kubernetes --binary "$native"; }

stage clients root "build etcd-tools" "etcdctl and the etcd clients of Python, Node.js and .NET"
stage_clients() { check_sum "etcd clients" eng/conformance/clients; }

stage http2 root "native-build" "other HTTP/2 stacks and proxies; floods against a member with 512 MiB"
stage_http2() { check_sum "HTTP/2 clients and limits" eng/conformance/http2 --binary "$native"; }

stage fuzz root "" "coverage-guided fuzzing of the frame, HPACK, protobuf and configuration readers"
stage_fuzz() { check_sum "fuzzing" eng/fuzz 300 "$results/fuzz"; }

stage patroni root "build etcd-tools" "PostgreSQL under Patroni"
stage_patroni() { check_sum "Patroni" eng/conformance/patroni --out "$results/patroni.md"; }

stage migration root "native-build etcd-tools" "moving from a running etcd, with Kubernetes and Patroni"
stage_migration() { check_sum "moving from etcd" eng/conformance/migration --binary "$native" --out "$results/migration.md"; }

stage lab-recorded any "build" "the laboratory's models beside the recorded runs of the real systems"
stage_lab_recorded() { check_sum "models and recorded runs" eng/conformance/lab --recorded; }

stage lab-cures root "build" "the cures of veche lab check, on the real systems"
stage_lab_cures() {
    check_sum "cures" eng/conformance/lab-cures
}

stage lab-real root "native-build" "the laboratory's models beside the real systems, under the same faults"
stage_lab_real() {
    check_sum "models and real systems" eng/conformance/lab --binary "$native" --results "$results/laboratory-real.jsonl" --logs "$results/laboratory-real"
}

stage chaos-faults root "build etcd-tools" "each process, network and disk fault once, under load"
stage_chaos_faults() { check_sum "faults" eng/chaos --short --out "$results/chaos.md"; }

stage upgrade root "build" "a rolling upgrade from the oldest supported build, of servers and embedded members"
stage_upgrade() {
    check_sum "servers and a state machine" eng/check-upgrade
    check_sum "a replicated database" eng/check-database --no-build upgrade
    check_sum "replacements in a mixed cluster" eng/check-upgrade --replace
}

stage archive root "native-build etcd-tools" "point-in-time restore from a disk and from S3"
stage_archive() { check_sum "archives" eng/check-archive --binary "$native"; }

stage standby root "native-build" "two clusters: copy, switch over, fail over, and bad input"
stage_standby() { check_sum "a standby" eng/check-standby --binary "$native" --logs "$results/standby"; }

stage gray root "native-build" "what a slow, cut-off or restarting member costs etcd's Go client, beside etcd"
stage_gray() { check_sum "gray failures" eng/check-gray --binary "$native" --logs "$results/gray"; }

stage memory root "native-build etcd-tools" "a member and its standby in 256 MiB each: large reads, a deletion of everything, and a kill"
stage_memory() { check_sum "bounded memory" eng/check-memory --binary "$native" --logs "$results/memory"; }

stage few-crowds root "native-build" "four crowds of clients against members with little memory"
stage_few_crowds() { check_sum "crowds" eng/check-crowds --binary "$native" --logs "$results/crowds" large-puts 8 12 42; }

stage crowds root "native-build" "generated crowds of clients against members with little memory"
stage_crowds() { check_sum "crowds" eng/check-crowds --binary "$native" --logs "$results/crowds"; }

stage few-twins root "native-build" "four days on Veche and on etcd: what etcd serves, Veche serves, with the same effects"
stage_few_twins() {
    check_sum "twins" eng/check-twins --binary "$native" --logs "$results/twins" killed-leader stalled-disk retried-locks behind-caddy
}

stage twins root "native-build" "generated days on Veche and on etcd"
stage_twins() { check_sum "twins" eng/check-twins --binary "$native" --logs "$results/twins"; }

stage drill root "native-build etcd-tools" "veche drill finds what weak concerns lose, and nothing with the defaults, on Veche and etcd"
stage_drill() { check_sum "drills" eng/check-drill --binary "$native" --logs "$results/drill"; }

stage everyday root "native-build etcd-tools" "history, undo, top and holders: on etcd, under Kubernetes, and with a million keys"
stage_everyday() { check_sum "everyday commands" eng/check-everyday --binary "$native" --logs "$results/everyday"; }

stage member-folder root "native-build etcd-tools" "member/ is copied, moved, replaced and deleted, beside etcd; layout 1 is upgraded"
stage_member_folder() { check_sum "the folder member/" eng/check-member-folder --binary "$native" --logs "$results/member-folder"; }

stage runbooks root "native-build" "the runbooks and the backup page, by their own commands, with mutual TLS, users and running clients"
stage_runbooks() { check_sum "runbooks" eng/check-runbooks --binary "$native" --logs "$results/runbooks"; }

stage deb root "native-build etcd-tools" "the Debian package on three machines"
stage_deb() { check_sum "Debian package" eng/check-deb --native "$(dirname "$native")"; }

stage image root "native-build etcd-tools" "the container image, as Kubernetes runs it"
stage_image() { check_sum "container image" eng/check-image --native "$(dirname "$native")"; }

stage alerts root "native-build etcd-tools" "alerts and dashboard queries in a real Prometheus"
stage_alerts() { check_sum "alerts" eng/check-alerts --binary "$native"; }

stage packages root "build" "the NuGet packages, used outside the checkout"
stage_packages() { check_sum "NuGet packages" eng/check-packages --no-build; }

stage mixed-packages any "build" "a mix of versions of the NuGet packages works, or fails the build and names what to update"
stage_mixed_packages() { check_sum "mixed packages" eng/check-mixed-packages --no-build; }

stage windows root "build" "clusters, the inventory sample and tests on the runtime for Windows, under Wine"
stage_windows() { check_sum "Windows under Wine" eng/check-platform windows; }

stage arm64 root "build" "the same on the runtime for ARM64, under QEMU"
stage_arm64() { check_sum "ARM64 under QEMU" eng/check-platform arm64; }

stage tutorials root "build" "the commands of the tutorials print what their pages show"
stage_tutorials() { check_sum "tutorials" eng/check-tutorials --no-build; }

stage tutorial-sqlite root "build" "the template with SQLite does what its tutorial shows"
stage_tutorial_sqlite() { check_sum "tutorial of SQLite" eng/check-tutorials --no-build --only sqlite; }

stage database root "build" "a replicated SQLite database under generated SQL, faults, full disks and crowds"
stage_database() {
    local tests=Veche.Embedding.EntityFrameworkCore.Tests
    check "generated SQL" env VECHE_SQL_SEEDS=100 "tests/sqlite/$tests/bin/Release/net10.0/$tests" --filter-class '*GeneratedSqlTests'
    check "generated programs" env VECHE_PROGRAM_SEEDS=50 "tests/sqlite/$tests/bin/Release/net10.0/$tests" --filter-class '*ProgramTests'
    check_sum "real processes" eng/check-database --no-build faults full pauses overflow large
}

stage soak root "build native-build" "four minutes of the soak: a server and a replicated database keep their writes under random faults"
stage_soak() { check_sum "a short soak" eng/soak --minutes 4 --seed 1 --no-build --binary "$native" --logs "$results/soak"; }

stage efcore any "build" "EF Core's own tests pass on a replicated database as on plain SQLite"
stage_efcore() { check_sum "EF Core's specification tests" eng/check-efcore; }

stage api-reference any "build" "the API reference renders without a warning or a broken link"
stage_api_reference() { check "the API reference" eng/api-reference "$results/api"; }

stage browser root "build" "the dashboard and the report pages in Chromium"
stage_browser() { check_sum "pages" eng/check-report; }

stage counts root "native-build" "context switches, system calls and bytes written per put and per read"
stage_counts() { check_sum "puts and reads stay within their counts" eng/check-counts --binary "$native"; }

stage bench root "build" "the comparison with etcd runs without a failed request"
stage_bench() {
    check "the comparison with etcd, as deployed" eng/bench-vs-etcd --quick --jit
    check "the comparison with etcd, without TLS" eng/bench-vs-etcd --quick --jit --plain
    check "every call of the API, beside etcd" eng/bench-calls --quick --binary "$veche"
    check "a failover fails no call" eng/bench-failover --binary "$veche" --systems veche --rounds 1 --only kill freeze
}

stage bench-postgres root "build" "the comparison with PostgreSQL runs, and neither loses an update"
stage_bench_postgres() { check_sum "the comparison with PostgreSQL" eng/bench-vs-postgres --no-build --rounds 1 --seconds 1; }

stage bench-embedding any "build" "the embedded engine's benchmark runs, and every member counts every proposal"
stage_bench_embedding() { check "the comparison with dotNext" eng/bench-embedding --seconds 1 --megabytes 20; }

stage release root "native-build" "a trial release, installed outside the checkout"
stage_release() {
    check "its tools are installed" eng/install umoci gcc-aarch64-linux-gnu libc6-dev-arm64-cross qemu-user-static
    check "a trial release" eng/release --trial --native "$(dirname "$native")" "$results/release"
    check "its checksums" env -C "$results/release" sha256sum --check --quiet SHA256SUMS
}

group quick build core-tests smoke lint scripts
group gate build tests slow-tests smoke lint scripts seeds conformance native chaos few-twins counts
# Every stage but core-tests, which is a part of tests.
read -ra every_stage <<<"${stages[*]/#core-tests/}"
group all "${every_stage[@]}"
