// Command barnabas is a Kafka-compatible broker, its admin and client tools, and the front end of
// its simulator. Run "barnabas help" for the list of commands.
//
// Data goes to stdout and diagnostics go to stderr. The exit code is 0 for success, 1 for failure,
// 2 for a usage error, and 6 if a check found a violation.
//
// Each command family is a package under internal; commands.go assembles the tree.
//
// # Input limits
//
// Input beyond a limit is an error that names the limit. A regular file is rejected by its size,
// before it is read.
//
//   - Config file, --command-config file: 16 MiB and 10,000 entries.
//   - Password, JAAS file, key store, trust store, other small files: 16 MiB.
//   - JWKS, OAuth token file: 1 MiB.
//   - Simulator plan, file of a campaign directory: 256 MiB.
//   - History for "barnabas check": 4 GiB; 64 MiB per line.
//   - File of a metadata log, for recover-quorum: 2 GiB.
//   - Line for "barnabas produce": --batch-bytes; 12 times that with "--input json".
//   - Keys of a compacted topic that "barnabas produce" looks up: 5 million.
//   - Compressed batch in a Produce request: decompressed.max.bytes.
//   - Compressed batch for consume and "quarantine export": 1 GiB of decoded records and headers.
//     Outside a share group, consume decodes about 128 MiB at a time.
//   - Records for a console page: 10 seconds. They are streamed, so their size does not matter.
//   - zstd back-reference: 8 MiB.
//
// Parsing takes linear time. This command measures it at two sizes:
//
//	go test -tags e2e ./cmd/e2e ./cmd/internal/batches -run '^$' -bench 'ReadInput|Decode'
package main

//go:generate go test . -run ^TestReferencesAreFresh$ -count=1 -references.update

import (
	"os"

	"barnabas/cmd/internal/cli"
	_ "barnabas/cmd/internal/gctune/headroom"
	"barnabas/cmd/internal/simulate"
	"barnabas/cmd/internal/start"
	"barnabas/core/mutant"
)

func main() {
	root := commands(start.NewRuntime(), simulate.NewSimulator())
	os.Exit(cli.NewProgram(root, mutant.Available).Run(os.Args[1:]))
}
