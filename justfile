# The recipes set no Go flags, so they share the build cache with a plain `go build` or `go test`.

# List the recipes.
[group('develop')]
default:
    @just --list --unsorted

# Build, lint and test.
[group('develop')]
check: lint test
    CI_PLAIN_BUILD=1 .ci/run build

# Run the Go tests that need no real processes.
[group('develop')]
test:
    go test ./...

# Run each property test with N new random cases. `go test` uses a fixed seed.
[group('develop')]
properties N='3000':
    #!/usr/bin/env bash
    set -euo pipefail
    for dir in $(git grep -l 'barnabas/fuzz/seeded"' -- '*_test.go' | xargs -n1 dirname | sort -u); do
        go test "./$dir" -rapid.seed=0 -rapid.checks={{N}}
    done

# Check formatting, and run the linters of all languages, with and without build tags.
[group('develop')]
lint:
    CI_PLAIN_BUILD=1 .ci/run format shellcheck script-linters vet staticcheck

# Format the Go code.
[group('develop')]
fmt:
    go run mvdan.cc/gofumpt@v0.12.0 -w .

# Run the searches and slow tests on fresh seeds (ARGS: the seed of a run to resume, and names of parts).
[group('develop')]
nightly *ARGS='':
    .ci/nightly {{ARGS}}

# Build the release artifacts: Linux binaries, Debian packages, archives for macOS and Windows, and checksums.
[group('develop')]
package DIR='dist' *PLATFORMS='':
    cmd/barnabas/package/build {{quote(DIR)}} {{PLATFORMS}}

# Test the Windows build under Wine, which is installed if it is missing.
[group('develop')]
wine:
    .ci/run wine

# Simulate N seeds with one broker, and N with a replicated partition.
[group('simulate')]
swarm N='1000':
    go build -o barnabas ./cmd/barnabas
    ./barnabas sim run --profile swarm --brokers 1 --seeds {{N}} --jobs 2 --keep-going
    ./barnabas sim run --profile replicas --seeds {{N}} --jobs 2 --keep-going

# Run a fuzzing campaign in DIR on all CPUs; the same command resumes it (FLAGS: barnabas help sim campaign).
[group('simulate')]
campaign DURATION='1h' DIR='_campaign' *FLAGS='':
    #!/usr/bin/env bash
    set -euo pipefail
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    dir={{quote(DIR)}}
    if [[ $dir == -* ]]; then
        echo "DIR comes before the flags: just campaign DURATION DIR FLAGS" >&2
        exit 2
    elif [[ ! -e $dir ]]; then
        # Untracked files would change Go's stamp in the binary, and another binary cannot resume.
        mkdir -p "$dir"
        echo '*' >"$dir/.gitignore"
    fi
    go build -o barnabas ./cmd/barnabas
    go build -cover -coverpkg=./core/...,./cmd/barnabas -o "$work/barnabas" ./cmd/barnabas
    GOCOVERDIR=$work "$work/barnabas" sim campaign {{quote(DIR)}} --for {{quote(DURATION)}} --known sim/testdata/campaign/known-findings.txt --html {{quote(DIR / 'report.html')}} {{FLAGS}}

# Benchmark a new broker with `barnabas bench`, in a temporary directory in DIR. The disk should be idle.
[group('measure')]
bench DIR='bench-data' *FLAGS='':
    #!/usr/bin/env bash
    set -euo pipefail
    source {{quote(justfile_directory() / 'cmd/perf/scratch.bash')}}
    create_scratch {{quote(DIR)}}
    work=$(mktemp -d) broker=
    trap '[[ -z $broker ]] || kill "$broker" 2>/dev/null || true; wait; rm -rf "$work"; remove_scratch' EXIT
    go build -o "$work/barnabas" ./cmd/barnabas
    "$work/barnabas" start --listen localhost:0 --data "$scratch/data" --ready-file "$work/ready" & broker=$!
    until [[ -s $work/ready ]]; do kill -0 "$broker"; sleep 0.05; done
    export BARNABAS_BOOTSTRAP_SERVER=$(head -n 1 "$work/ready")
    for mode in produce e2e consume; do "$work/barnabas" bench "$mode" --server-pid "$broker" {{FLAGS}}; done
    "$work/barnabas" bench produce --outstanding 1 --linger 0s --partitions 1 --server-pid "$broker" {{FLAGS}}

# Repeatedly kill a broker under load, and verify every acknowledged record.
[group('test real processes')]
kill-loop ROUNDS='200':
    go test -tags e2e ./cmd/e2e -run '^TestRealKill$' -count=1 -v -timeout 1h -kill.seed 0 -kill.rounds {{ROUNDS}}

# Run real brokers with default configs at full speed under process faults, and verify every acknowledged record (FLAGS: --help).
[group('test real processes')]
soak DURATION='3m' *FLAGS='':
    go build -o barnabas ./cmd/barnabas
    go run ./fuzz/soak --duration {{quote(DURATION)}} {{FLAGS}}

# Send N request sequences of each workload to Apache Kafka and to Barnabas, and compare the results (needs Java; FLAGS: --help).
[group('test real processes')]
differential N='500' *FLAGS='':
    cmd/barnabas/compat/kafka/differential run --sequences {{quote(N)}} {{FLAGS}}

# Run the Flink, Debezium, Iceberg and Spring jobs and the example pipeline (needs Java, kcat, PostgreSQL, SQLite and micromamba).
[group('test real processes')]
ecosystem:
    for job in cmd/barnabas/compat/ecosystem/*/run; do "$job" || exit; done

# Cut the power of a broker's emulated disk under load; then check that a mutant loses data (needs root).
[group('test real processes')]
power-cut CUTS='50':
    go test -tags e2e ./cmd/e2e -run '^TestPowerCut$' -count=1 -v -timeout 2h -power.seed 0 -power.cuts {{CUTS}}
    go test -tags e2e,mutants ./cmd/e2e -run '^TestPowerCut$' -count=1 -v -timeout 2h -power.seed 0 -power.cuts {{CUTS}} -power.mutant ack-before-sync

# Send malformed input to a broker; measure the cost of heavy requests and unauthenticated clients (idle Linux machine).
[group('test real processes')]
hostile:
    go test -tags e2e ./cmd/e2e -run '^TestRealCorpus$' -count=1 -v -timeout 30m -hostile.all
    go test -tags e2e ./cmd/e2e -run '^$' -bench '^BenchmarkReal(Hostile|Unauthenticated)$' -benchtime 1x -timeout 30m

# Measure the simulator at the reference load (rule O6) on one core with 5, 3 and 1 brokers, and profile it with 5.
[group('measure')]
sim-reference MINUTES='10':
    go build -o barnabas ./cmd/barnabas
    for n in 5 3 1; do GOMAXPROCS=1 ./barnabas sim run --profile reference --brokers $n --minutes {{MINUTES}}; done
    go test ./sim -run '^$' -bench Reference -benchtime 1x -cpuprofile sim.prof -o sim.test
    go tool pprof -top -nodecount 40 sim.test sim.prof

# Simulate clusters with 2,000 replicas per broker through a rolling restart of RESTARTS brokers and the loss of a rack, and count the costs (needs 14 GB).
[group('measure')]
sim-scale BROKERS='10,100' RESTARTS='100':
    GOGC=400 GOMEMLIMIT=13GiB go test ./sim -run '^TestLargeCluster$' -count=1 -v -timeout 2h -large.brokers {{BROKERS}} -large.restarts {{RESTARTS}} -large.replicas 2000 -large.sampled

# Run all 4,096 patterns of corruption of four batches on three replicas. SEED varies the flipped bits.
[group('simulate')]
sim-matrix SEED='0':
    GOGC=400 go test ./sim -run '^TestCorruptionMatrix$' -count=1 -v -matrix.all -matrix.seed {{SEED}}

# Record the costs of fault-free simulations as this release's baseline for TestCosts in package sim.
[group('develop')]
costs RELEASE:
    go test ./sim -run '^TestCosts$' -count=1 -costs.write {{RELEASE}}

# Measure the simulator and the unit tests with mechanical mutants (ARGS: packages, -changed COMMIT, or -help; Linux).
[group('test the checks with planted bugs')]
mutate *ARGS='':
    go run ./cmd/ci/mutate {{ARGS}}

# Plant one bug, and print the violations that its plans report (docs/internals/DESIGN.md has examples).
[group('test the checks with planted bugs')]
mutant NAME:
    go run -tags mutants ./cmd/ci/mutants -show {{quote(NAME)}}

# Check that plans meet their expectations in 8 of 10 seeds (ARGS: -help, or names of plans or mutants).
[group('test the checks with planted bugs')]
mutant-plans *ARGS='':
    go run -tags mutants ./cmd/ci/mutants -seeds 10 -at-least 8 {{ARGS}}

# Measure the seeds that the bugs of Kafka and Redpanda need, and write docs/internals/CHECKS.md (MUTANTS: names, or none).
[group('test the checks with planted bugs')]
tickets *MUTANTS='':
    go run -tags mutants ./cmd/ci/mutants -tickets {{MUTANTS}}

# Measure how often each rule's mutant is found, and write docs/internals/CHECKS.md (ARGS: -help, rules, mutants, or none).
[group('test the checks with planted bugs')]
rule-checks *ARGS='':
    go run -tags mutants ./cmd/ci/mutants -rules {{ARGS}}

# Record the shrunk plan of a mutant again, once TestPlansFindTheirMutants asks for that. New regressions are written plans.
[group('test the checks with planted bugs')]
regression MUTANT FIRST='50001':
    #!/usr/bin/env bash
    set -euo pipefail
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    go build -tags mutants -o barnabas ./cmd/barnabas
    ./barnabas sim run --mutant {{quote(MUTANT)}} --seeds 200 --first-seed {{quote(FIRST)}} --save "$work" || true
    ./barnabas sim shrink "$work"/*.plan --out sim/testdata/regressions/{{quote(MUTANT)}}.plan

# Regenerate the three failure reports that docs/SIMULATOR.md links to.
[group('develop')]
failures:
    #!/usr/bin/env bash
    set -euo pipefail
    # Without a commit, a page changes only if its run does.
    go build -buildvcs=false -tags mutants -o barnabas-mutants ./cmd/barnabas
    for name in ack-before-sync unclean-elected lost-long-poll-wakeup; do
        code=0
        ./barnabas-mutants sim replay "sim/testdata/regressions/$name.plan" --report "docs/failures/$name.html" >/dev/null || code=$?
        ((code == 6)) || { echo "$name: exit code $code, want 6"; exit 1; }
    done

# Measure the event loop steps of requests that name very many partitions (rule T2).
[group('measure')]
turns PARTITIONS='10000':
    go test ./core/api -run '^$' -bench '^BenchmarkTurns$' -benchtime 1x -turns.figures {{PARTITIONS}}

# Check for this long that three schema registries are linearizable under random faults.
[group('simulate')]
sim-registry TIME='10m':
    CLUSTERTEST_SEEDS=random CLUSTERTEST_TIME={{TIME}} go test -tags synctests ./net/registry/internal/simtest -run '^TestLinearizable' -count=1 -timeout 0

# Explore all crash states of small storage models (100,000), up to STATES states of each quorum and partition model, and the replication model.
[group('simulate')]
explore STATES='3000000':
    go test ./core/storage ./core/storage/internal/journal -run '^TestEveryCrashOfASmallModelRecovers' -count=1 -v -timeout 30m -explore.seeds 5
    go test ./core/raft ./core/controller -run '^TestSmall(Quorums|Partitions)$' -count=1 -v -timeout 2h -explore.most {{STATES}}
    go test ./fuzz/explore -run '^Test.*(Invariants|Ranking)$' -count=1 -v -timeout 1h -explore.large
    TEST_FULL=1 go test ./fuzz/explore -run '^TestStaleISR' -count=1 -v

# Print the shortest trace that violates an invariant of a model (docs/internals/DESIGN.md has examples).
[group('simulate')]
counterexample NAME:
    TEST_FULL=1 go test ./fuzz/explore -v -skip '^TestReplicationNeedsItsRules$' -run '^Test(.*NeedsItsRules|RemovalLimits|ReplicationRankingNeedsItsConditions)$/^'{{quote(NAME)}}'$'

# Inject every kind of failure into every disk operation of a data directory.
[group('simulate')]
sweep:
    go test ./core/storage -run '^TestEveryOperationFails$' -count=1 -v -timeout 1h -sweep.sites 0

# Alternate a data directory between Apache Kafka and Barnabas (needs Java).
[group('test real processes')]
kafka-and-back DIR:
    cmd/barnabas/compat/kafka/create-data-dir {{quote(DIR)}}
    cmd/barnabas/compat/kafka/round-trip {{quote(DIR)}}

# Regenerate the Apache Kafka message fixtures of core/protocol (needs a JDK).
[group('develop')]
kafka-messages:
    cmd/barnabas/compat/kafka/messages

# Benchmark Barnabas against Apache Kafka on an idle disk (DIR). WHAT lists loads, such as volume (needs Java; FLAGS: --help).
[group('measure')]
compare DIR='compare-data' ROUNDS='3' WHAT='published' *FLAGS='':
    cmd/perf/compare/run {{quote(DIR)}} {{quote(ROUNDS)}} {{quote(WHAT)}} {{FLAGS}}

# Measure a static binary under the loads WHAT, and write the results into docs/PERFORMANCE.md and README.md (idle machine; needs Java).
[group('measure')]
compare-publish WHAT='published' *FLAGS='':
    CGO_ENABLED=0 GOFLAGS="-trimpath ${GOFLAGS-}" cmd/perf/compare/run compare-data {{ if WHAT =~ '^(endurance[^,]*,?)+$' { '1' } else { '3' } }} {{quote(WHAT)}} {{ if WHAT =~ 'volume|endurance' { '' } else { '--limit 18m' } }} --rows docs/performance.jsonl --page docs/PERFORMANCE.md --summary README.md {{FLAGS}}

# Benchmark the working tree against an earlier binary (BEFORE), in a short form of the loads WHAT (FLAGS: --help).
[group('measure')]
compare-change BEFORE WHAT='published' ROUNDS='3' *FLAGS='':
    cmd/perf/compare/run compare-data {{quote(ROUNDS)}} {{quote(WHAT)}} --duration 2s --before {{quote(BEFORE)}} {{FLAGS}}

# Measure the time from process start to the first record consumed in a group, also on Apache Kafka (idle machine; needs Java).
[group('measure')]
perf-startup ROUNDS='5':
    cmd/perf/startup {{ROUNDS}}

# Measure the event loop's share of a broker's CPU under six loads (DIR; needs perf and openssl).
[group('measure')]
perf-event-loop DIR='loop-data' SECONDS='5':
    go build -o barnabas ./cmd/barnabas
    cmd/perf/event-loop ./barnabas {{quote(DIR)}} {{quote(SECONDS)}}

# Measure failover time and the cost of thousands of partitions, with three brokers on one machine.
[group('measure')]
perf-cluster KILLS='20':
    go test -tags e2e ./cmd/e2e -run '^$' -bench '^BenchmarkRealCluster$' -benchtime 1x -timeout 1h -cluster.kills {{KILLS}}

# Measure the traffic and a consumer's wait for the repair of one batch in a partition of 2 GiB.
[group('measure')]
perf-repair:
    go test -tags e2e ./cmd/e2e -run '^$' -bench '^BenchmarkRepair$' -benchtime 1x

# Measure real brokers at N and 10 N in DIR. WHAT is partitions, producers, cold-reads, wide-requests or cluster (Linux; ARGS: sizes, or --help).
[group('measure')]
perf-scale WHAT='partitions' DIR='scale-data' *ARGS='':
    go build -o barnabas ./cmd/barnabas
    go run ./cmd/perf/scale ./barnabas {{quote(DIR)}} {{quote(WHAT)}} {{ARGS}}

# Saturate a broker with a memory budget of MIB MiB, with small and with large batches, and fail if its resident size exceeds that (Linux).
[group('measure')]
perf-memory MIB='256' DIR='memory-data' *ARGS='':
    go build -o barnabas ./cmd/barnabas
    go run ./cmd/perf/scale --phase 20s {{ARGS}} ./barnabas {{quote(DIR)}} memory {{quote(MIB)}}
    go run ./cmd/perf/scale --phase 20s --batch-bytes 1000000 {{ARGS}} ./barnabas {{quote(DIR)}} memory {{quote(MIB)}}

# Measure one client's latencies beside CLIENTS slow, frozen or greedy ones, and fail if the broker exceeds its memory budget (Linux).
[group('measure')]
perf-neighbors CLIENTS='200' DIR='neighbors-data' *ARGS='':
    go build -o barnabas ./cmd/barnabas
    go run ./cmd/perf/scale {{ARGS}} ./barnabas {{quote(DIR)}} neighbors {{quote(CLIENTS)}}
    go run ./cmd/perf/scale --batch-bytes 500000 {{ARGS}} ./barnabas {{quote(DIR)}} neighbors {{quote(CLIENTS)}}

# Measure tiered storage against a loopback S3 server in DIR: produce latency, cold reads, memory, and a new replica of MIB MiB (idle Linux machine).
[group('measure')]
perf-tiered DIR='tiered-data' MIB='10240':
    go build -o barnabas ./cmd/barnabas
    go run ./cmd/perf/scale ./barnabas {{quote(DIR)}} tiered-latency
    go run ./cmd/perf/scale ./barnabas {{quote(DIR)}} tiered-reads
    go run ./cmd/perf/scale ./barnabas {{quote(DIR)}} tiered-memory
    go run ./cmd/perf/scale ./barnabas {{quote(DIR)}} tiered-replica {{quote(MIB)}}

# Time the commands whose rows match ROWS at N and 10 N in DIR, and fail if a cost grows faster (Linux; needs kcat; FLAGS: --help).
[group('measure')]
perf-commands ROWS='' DIR='commands-data' *FLAGS='':
    cmd/perf/commands/run {{quote(DIR)}} {{quote(ROWS)}} {{FLAGS}}

# Build the page of barnabas sim view as static files in DIR, with the simulator as WebAssembly.
[group('develop')]
playground DIR='_playground':
    cmd/internal/simview/playground/build {{quote(DIR)}}
