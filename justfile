# List the verbs.
default:
    @just --list --unsorted

# Build, lint and test: run it often.
check: lint test
    .ci/run build

# Run all Go tests.
test:
    go test ./...

# Run the Go tests of every day: no crash explorations, sweeps or real processes.
quick:
    go test -short ./...

# Run the properties that tests state, N cases each, drawn anew. The tests themselves draw the same ones every time.
properties N='3000':
    #!/usr/bin/env bash
    set -euo pipefail
    for folder in $(git grep -l 'barnabas/fuzz/seeded"' -- '*_test.go' | xargs -n1 dirname | sort -u); do
        go test "./$folder" -rapid.seed=0 -rapid.checks={{N}}
    done

# Check formatting, and run shellcheck, vet and staticcheck, with and without build tags.
lint:
    .ci/run format shellcheck vet staticcheck

# Format what is written by hand.
fmt:
    go run mvdan.cc/gofumpt@v0.12.0 -w .

# Write generated code anew.
generate:
    go generate ./...

# Run all that continuous integration runs, before a commit.
ready:
    .ci/run

# Build what is released into a folder: static binaries for Linux, Debian packages, checksums.
package FOLDER='dist':
    cmd/barnabas/package/build {{FOLDER}}

# Simulate one seed, and say what it found.
sim SEED='1':
    go run ./cmd/barnabas sim run --seed {{SEED}}

# Simulate many seeds, half of them with a replicated partition.
swarm N='1000':
    go build -o barnabas ./cmd/barnabas
    ./barnabas sim run --profile swarm --brokers 1 --seeds {{N}} --jobs 2 --keep-going
    ./barnabas sim run --profile replicas --seeds {{N}} --jobs 2 --keep-going

# Simulate so many seeds, and say how much of each package of core they executed; of PACKAGE, name each branch that they did not.
sim-coverage SEEDS='200' PACKAGE='':
    #!/usr/bin/env bash
    set -euo pipefail
    work=$(mktemp -d)
    trap 'rm -rf "$work"' EXIT
    cmd/barnabas/perf/sim-coverage build "$work/barnabas"
    GOCOVERDIR=$work "$work/barnabas" sim run --seeds {{quote(SEEDS)}} --jobs 2 --keep-going | tail -n 1
    cmd/barnabas/perf/sim-coverage packages "$work"
    [[ -z {{quote(PACKAGE)}} ]] || cmd/barnabas/perf/sim-coverage branches "$work" {{quote(PACKAGE)}}

# Measure a broker of its own with the load of `barnabas bench`, on a disk (FOLDER) that should do nothing else.
bench FOLDER='bench-data' *FLAGS='':
    #!/usr/bin/env bash
    set -euo pipefail
    work=$(mktemp -d)
    trap 'kill "${broker:-}" 2>/dev/null || true; wait; rm -rf "$work" {{FOLDER}}' EXIT
    [[ ! -e {{FOLDER}} ]] || { echo "{{FOLDER}} is there already: name a folder that may be made and removed"; exit 2; }
    go build -o "$work/barnabas" ./cmd/barnabas
    "$work/barnabas" start --listen localhost:0 --data {{FOLDER}} --ready-file "$work/ready" & broker=$!
    until [[ -s $work/ready ]]; do kill -0 "$broker"; sleep 0.05; done
    export BARNABAS_BOOTSTRAP_SERVER=$(head -n 1 "$work/ready")
    for mode in produce e2e consume; do "$work/barnabas" bench "$mode" --server-pid "$broker" {{FLAGS}}; done
    "$work/barnabas" bench produce --outstanding 1 --linger 0s --partitions 1 --server-pid "$broker" {{FLAGS}}

# Kill the real broker under load, so many times.
kill-loop ROUNDS='200':
    go test ./cmd/barnabas/e2e -run '^TestRealKill$' -count=1 -v -timeout 1h -kill.rounds {{ROUNDS}}

# Run real brokers with default configs at full speed under process faults, and verify every acknowledged record (FLAGS: --help).
soak DURATION='3m' *FLAGS='':
    go build -o barnabas ./cmd/barnabas
    go run ./fuzz/soak --duration {{quote(DURATION)}} {{FLAGS}}

# Send N request sequences of each workload to Apache Kafka and to Barnabas, and compare the results (needs Java; FLAGS: --help).
differential N='500' *FLAGS='':
    cmd/barnabas/compat/kafka/differential run --sequences {{quote(N)}} {{FLAGS}}

# Cut the power of the real broker's disk under load, so many times; then have a broker with a bug lose something (root).
power-cut CUTS='50':
    go test ./cmd/barnabas/e2e -run '^TestPowerCut$' -count=1 -v -timeout 2h -power.cuts {{CUTS}}
    go test -tags mutants ./cmd/barnabas/e2e -run '^TestPowerCut$' -count=1 -v -timeout 2h -power.cuts {{CUTS}} -power.mutant ack-before-sync

# Send the real broker the hostile corpus; measure what its heaviest requests cost, and strangers before they log in, alone on the machine (Linux).
hostile:
    go test ./cmd/barnabas/e2e -run '^TestRealCorpus$' -count=1 -v -timeout 30m -hostile.all
    go test ./cmd/barnabas/e2e -run '^$' -bench '^BenchmarkReal(Hostile|Strangers)$' -benchtime 1x -timeout 30m

# How many events a core-second the simulator does.
sim-speed:
    go build -o barnabas ./cmd/barnabas
    GOMAXPROCS=1 ./barnabas sim run --profile speed --brokers 1 --clients 8 --minutes 10

# The simulator at the reference load (rule O6), on one core: 5 brokers, then 3 and 1; and where the time goes with 5.
sim-reference MINUTES='10':
    go build -o barnabas ./cmd/barnabas
    for n in 5 3 1; do GOMAXPROCS=1 ./barnabas sim run --profile reference --brokers $n --minutes {{MINUTES}}; done
    go test ./sim -run '^$' -bench Reference -benchtime 1x -cpuprofile sim.profile -o sim.test
    go tool pprof -top -nodecount 40 sim.test sim.profile

# Write down what quiet worlds cost, as that of this release: from then on TestCosts of package sim compares with it.
costs RELEASE:
    go test ./sim -run '^TestCosts$' -count=1 -costs.write {{RELEASE}}

# Shrink what ten mutants or more do in the swarm, five minutes each at most, and say how small it became.
perf-shrink BUDGET='5m':
    go build -tags mutants -o barnabas ./cmd/barnabas
    cmd/barnabas/perf/shrink {{BUDGET}}

# Find all mutants in the swarm, and note that in sim/testdata/campaign/mutant-seeds.txt: until their package changes, CI tries them in turns only.
mutants:
    BARNABAS_MUTANTS=all .ci/run mutants

# Fuzz every target. CI fuzzes a third of them in each run.
fuzz:
    BARNABAS_FUZZ=all .ci/run fuzz

# Make the regression plan of a mutant anew.
regression MUTANT FIRST='50001':
    go build -tags mutants -o barnabas ./cmd/barnabas
    rm -rf regression.tmp
    -./barnabas sim run --mutant {{MUTANT}} --seeds 200 --first-seed {{FIRST}} --save regression.tmp
    ./barnabas sim shrink regression.tmp/*.plan --out sim/testdata/regressions/{{MUTANT}}.plan
    rm -rf regression.tmp

# Make the pages about three failures anew, which docs/SIMULATOR.md shows.
failures:
    #!/usr/bin/env bash
    set -euo pipefail
    go build -tags mutants -o barnabas-mutants ./cmd/barnabas
    for name in ack-before-sync unclean-elected lost-long-poll-wakeup; do
        code=0
        ./barnabas-mutants sim replay "sim/testdata/regressions/$name.plan" --picture "docs/failures/$name.html" >/dev/null || code=$?
        ((code == 6)) || { echo "$name: exit code $code, and not 6"; exit 1; }
    done

# What the heap gives for a produce request, and how many commits one needs, in a running broker.
perf-allocations FOLDER='requests-data':
    go build -o barnabas ./cmd/barnabas
    cmd/barnabas/perf/allocations ./barnabas {{FOLDER}}

# How long the steps are that requests about very many partitions take (rule T2).
turns PARTITIONS='10000':
    go test ./core/api -run '^$' -bench '^BenchmarkTurns$' -benchtime 1x -turns.figures {{PARTITIONS}}

# How many operations of a history a second are judged, and read.
checker-speed:
    go test ./linearizability -run '^$' -bench . -benchtime 5x

# Measure time to ready, bytes written, and commit latency on this machine, which should do nothing else.
perf-broker FOLDER='':
    go test ./cmd/barnabas/e2e -run '^$' -bench '^BenchmarkRealFigures$' -benchtime 1x -timeout 1h -figures.folder '{{FOLDER}}'

# Crash small worlds of the storage everywhere, in every way (100,000 states); then walk so many states of each small quorum and partition.
explore STATES='3000000':
    go test ./core/storage ./core/storage/journal -run '^TestEveryCrashOfASmallWorldRecovers' -count=1 -v -timeout 30m -explore.seeds 5
    go test ./core/raft ./core/controller -run '^TestSmall(Worlds|Partitions)$' -count=1 -v -timeout 2h -explore.most {{STATES}}

# Fail every disk operation of a log directory in every way.
sweep:
    go test ./core/storage -run '^TestEveryOperationFails$' -count=1 -v -timeout 1h -sweep.sites 0

# Take a folder from Apache Kafka, give it back, and take it again (needs Java).
kafka-and-back FOLDER:
    cmd/barnabas/compat/kafka/create-data-dir {{FOLDER}}
    cmd/barnabas/compat/kafka/round-trip {{FOLDER}}

# Write anew what Apache Kafka makes of its messages, for the tests of core/protocol (needs a JDK).
kafka-messages:
    cmd/barnabas/compat/kafka/messages

# Measure this broker and Apache Kafka with the same load, alternately, on a disk (FOLDER) that does nothing else; WHAT is
# durability, or tls (needs Java).
compare FOLDER='compare-data' ROUNDS='5' WHAT='durability':
    cmd/barnabas/perf/compare {{FOLDER}} {{ROUNDS}} {{WHAT}}

# Measure transactions a second, and what a commit takes, here and in Apache Kafka, on a disk (FOLDER) that does nothing else (needs Java).
perf-transactions FOLDER='transaction-data' SECONDS='10':
    cmd/barnabas/perf/transactions {{FOLDER}} {{SECONDS}}

# Measure a share group of ten members beside plain consumers, here and in Apache Kafka, on a disk (FOLDER) that does nothing else (needs Java).
perf-share-groups FOLDER='share-data' BYTES='500000000':
    cmd/barnabas/perf/share-groups {{FOLDER}} {{BYTES}}

# Measure three brokers on one machine: how long a partition has no leader, and what thousands of partitions cost.
perf-cluster KILLS='20':
    go test ./cmd/barnabas/e2e -run '^$' -bench '^BenchmarkRealCluster$' -benchtime 1x -timeout 1h -cluster.kills {{KILLS}}

# Measure what consumer groups and compaction cost, on a disk (FOLDER) that does nothing else.
perf-groups FOLDER='group-data' *FIGURES='':
    go build -o barnabas ./cmd/barnabas
    go run ./cmd/barnabas/perf/groups ./barnabas {{FOLDER}} {{FIGURES}}

# Former names.
alias transaction-figures := perf-transactions
alias share-figures := perf-share-groups
alias cluster-figures := perf-cluster
alias group-figures := perf-groups
alias shrink-figures := perf-shrink
alias figures := perf-broker
alias requests := perf-allocations
alias unreached := sim-coverage
