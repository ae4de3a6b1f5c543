package change

import (
	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

// Flags are the cluster's flags and --dry-run.
type Flags struct {
	client.ClusterFlags
	IsDryRun bool
	program  *cli.Program
}

// Register declares the flags.
func (f *Flags) Register(p *cli.Program, flags *pflag.FlagSet) {
	f.program = p
	f.ClusterFlags.Register(p, flags)
	flags.BoolVar(&f.IsDryRun, "dry-run", false, "print the changes without applying them")
}

// Print prints differences that the command has applied, or with --dry-run would apply. It returns
// the exit code.
func (f *Flags) Print(all ...Difference) int {
	if len(all) == 0 {
		return cli.ExitOK
	}
	return f.program.Print(Format(f.IsDryRun, f.JSON(), all...))
}
