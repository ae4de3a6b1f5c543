package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"
)

// family is a profile or a scenario, whose seeds are run one after another.
type family struct {
	driver, flag string
	nextSeed     uint64
	trials       []*trial
}

func (f *family) addTrial() *trial {
	group, _, _ := strings.Cut(f.flag, "=")
	t := &trial{group: group, family: f.flag, command: []string{f.driver, fmt.Sprint("-seed=", f.nextSeed), f.flag}}
	f.nextSeed, f.trials = f.nextSeed+1, append(f.trials, t)
	return t
}

// discoveryRate estimates the new sites per CPU second of further seeds. As in Good-Turing estimation,
// the sites that exactly one trial has reached predict those that none has. The constant gives every
// family another chance in the end.
func (f *family) discoveryRate(reachedOnce []site) float64 {
	unique := 1
	for _, t := range f.trials {
		unique += count(reachedOnce, t.reaches)
	}
	return float64(unique) / cpuOf(f.trials).Seconds()
}

func cpuOf(trials []*trial) (total time.Duration) {
	for _, t := range trials {
		total += t.baseline.cpu
	}
	return total
}

// familiesPerRound is how many families get another seed before the rates are estimated again.
const familiesPerRound = 16

// growPool runs simulations without a mutant until -pool is spent. Each family gets one seed, and
// further seeds go to those that are the most likely to reach new sites.
func (o *options) growPool(families []*family, sites []site) (pool []*trial, err error) {
	reachedBy := make([]int, len(sites)+1)
	for chosen := families; len(chosen) > 0 && cpuOf(pool) < o.pool; {
		var round []*trial
		for _, f := range chosen {
			round = append(round, f.addTrial())
		}
		if err := o.measureAll(round, sites); err != nil {
			return nil, err
		}
		pool = append(pool, round...)
		for _, s := range sites {
			reachedBy[s.id] += count(round, func(t *trial) bool { return t.reaches(s) })
		}
		families = slices.DeleteFunc(families, func(f *family) bool { return len(f.trials) == o.seeds })
		reachedOnce := slices.DeleteFunc(slices.Clone(sites), func(s site) bool { return reachedBy[s.id] != 1 })
		rates := map[*family]float64{}
		for _, f := range families {
			rates[f] = f.discoveryRate(reachedOnce)
		}
		slices.SortStableFunc(families, func(a, b *family) int { return cmp.Compare(rates[b], rates[a]) })
		chosen = families[:min(len(families), familiesPerRound)]
	}
	return pool, nil
}

func (o *options) measureAll(trials []*trial, sites []site) error {
	return inParallel(o.jobs, trials, func(t *trial) error { return o.measure(t, len(sites)) })
}
