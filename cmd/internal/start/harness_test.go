package start

import (
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/cli/clitest"
	"barnabas/core/mutant"
)

// testProgram runs "start" and "config show" with a fake broker.
type testProgram struct {
	*clitest.Harness
	Runtime
	enabledMutant mutant.ID
}

func newTestProgram() *testProgram {
	p := &testProgram{}
	p.Serve = func(BrokerSpec, <-chan struct{}) error { return nil }
	p.EnableMutant = func(id mutant.ID) { p.enabledMutant = id }
	p.Harness = clitest.New(Command(&p.Runtime), &cli.Command{Name: "config", Subcommands: []*cli.Command{ShowConfigCommand()}})
	return p
}
