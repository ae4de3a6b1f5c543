package main

import "barnabas/core/mutant"

// startTrial runs "start" and "config show" with a fake broker.
type startTrial struct {
	*harness
	startRuntime
	given mutant.ID
}

func newStartTrial() *startTrial {
	p := &startTrial{}
	p.serve = func(site, <-chan struct{}) error { return nil }
	p.give = func(id mutant.ID) { p.given = id }
	p.harness = newHarness(startCommand(&p.startRuntime), &command{name: "config", below: []*command{configShowCommand()}})
	return p
}
