package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/core/protocol"
)

const featureAbout = `A feature is something that all brokers of a cluster do or none does. Its level changes when an operator says so, and only to one that every
broker knows: so a cluster can still be served by the version before until then.

`

const featureListHelp = featureAbout + `LEVEL is what the cluster has, and KNOWN what the broker that is asked knows. 0 means without the feature.

With --output json there is an object a line.

Exit codes: 0 done, 1 could not be asked, 2 wrong usage.
`

const featureUpgradeHelp = featureAbout + `Without FEATURE=LEVEL, every feature is raised to the highest level that the broker knows which is asked. Do that when all brokers run the
new version, and you do not want to go back.

  barnabas cluster feature upgrade
  barnabas cluster feature upgrade group.version=1

Exit codes: 0 done, 1 refused, and nothing changed, 2 wrong usage.
`

const featureDowngradeHelp = featureAbout + `The cluster goes back to a lower level. metadata.version goes back only as far as all that the metadata say can be said there.

  barnabas cluster feature downgrade group.version=0     the new protocol of consumer groups ends

Exit codes: 0 done, 1 refused, and nothing changed, 2 wrong usage.
`

// The ways in which UpdateFeatures changes a level.
const (
	featureUpgrade         int8 = 1
	featureSafeDowngrade   int8 = 2
	featureUnsafeDowngrade int8 = 3
)

// featureView is a feature as a broker tells it.
type featureView struct {
	Feature string `json:"feature"`
	Level   int16  `json:"level"`
	Min     int16  `json:"known_min"`
	Max     int16  `json:"known_max"`
}

// features asks for the features of the cluster, by name.
func (a *asker) features() (all []featureView, err error) {
	request := protocol.NewApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "barnabas", "1"
	message, err := a.ask(request)
	if err != nil {
		return nil, err
	}
	answer := message.(*protocol.ApiVersionsResponse)
	levels := make(map[string]int16)
	for _, f := range answer.FinalizedFeatures {
		levels[f.Name] = f.MaxVersionLevel
	}
	for _, f := range answer.SupportedFeatures {
		all = append(all, featureView{f.Name, levels[f.Name], f.MinVersion, f.MaxVersion})
	}
	slices.SortFunc(all, func(a, b featureView) int { return strings.Compare(a.Feature, b.Feature) })
	return all, nil
}

func prepareFeatureList(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas cluster feature list"
	var f clusterFlags
	f.declare(p, flags)
	return func() int {
		if err := f.check(); err != nil {
			return p.misused(path, err)
		}
		a, err := f.connect()
		if err != nil {
			return p.failed(path, err)
		}
		defer a.close()
		all, err := a.features()
		if err != nil {
			return p.failed(path, err)
		}
		return p.print(showFeatures(all, f.json()))
	}
}

func showFeatures(all []featureView, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, f := range all {
			writeJSON(&b, f)
		}
		return b.String()
	}
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(table, "FEATURE\tLEVEL\tKNOWN")
	for _, f := range all {
		fmt.Fprintf(table, "%s\t%d\t%d-%d\n", f.Feature, f.Level, f.Min, f.Max)
	}
	_ = table.Flush()
	return b.String()
}

func prepareFeatureUpgrade(p *program, flags *pflag.FlagSet) func() int {
	return p.prepareFeatureChange(flags, "barnabas cluster feature upgrade", func(words []string, a *asker) ([]protocol.FeatureUpdateKey, error) {
		updates, err := updatesOf(words, featureUpgrade)
		if err != nil || len(updates) > 0 {
			return updates, err
		}
		all, err := a.features()
		for _, f := range all {
			if f.Level < f.Max {
				updates = append(updates, protocol.FeatureUpdateKey{Feature: f.Feature, MaxVersionLevel: f.Max, UpgradeType: featureUpgrade})
			}
		}
		return updates, err
	})
}

func prepareFeatureDowngrade(p *program, flags *pflag.FlagSet) func() int {
	unsafe := flags.Bool("unsafe", false, "also if something in the metadata is lost by it")
	return p.prepareFeatureChange(flags, "barnabas cluster feature downgrade", func(words []string, _ *asker) ([]protocol.FeatureUpdateKey, error) {
		if len(words) == 0 {
			return nil, usagef("which feature, and to which level? As in: group.version=0")
		}
		if *unsafe {
			return updatesOf(words, featureUnsafeDowngrade)
		}
		return updatesOf(words, featureSafeDowngrade)
	})
}

// prepareFeatureChange returns a command that changes levels as wanted says.
func (p *program) prepareFeatureChange(
	flags *pflag.FlagSet, path string, wanted func(words []string, a *asker) ([]protocol.FeatureUpdateKey, error),
) func() int {
	var f clusterFlags
	f.declareBrokers(p, flags)
	dry := flags.Bool("dry-run", false, "ask whether it could be done, and change nothing")
	return func() int {
		if err := errors.Join(f.check(), checkUpdates(flags.Args())); err != nil {
			return p.misused(path, err)
		}
		a, err := f.connect()
		if err != nil {
			return p.failed(path, err)
		}
		defer a.close()
		updates, err := wanted(flags.Args(), a)
		if errors.As(err, new(errUsage)) {
			return p.misused(path, err)
		}
		if err == nil {
			err = p.updateFeatures(a, updates, *dry)
		}
		if err != nil {
			return p.failed(path, err)
		}
		return exitDone
	}
}

func (p *program) updateFeatures(a *asker, updates []protocol.FeatureUpdateKey, dry bool) error {
	if len(updates) == 0 {
		p.say("nothing to change: every feature has the highest level that the broker knows")
		return nil
	}
	request := protocol.NewUpdateFeaturesRequest()
	request.FeatureUpdates, request.ValidateOnly = updates, dry
	message, err := a.ask(request)
	if err != nil {
		return err
	}
	if answer := message.(*protocol.UpdateFeaturesResponse); answer.ErrorCode != protocol.ErrNone {
		return fmt.Errorf("%s: %s", answer.ErrorCode.Name(), cmp.Or(answer.ErrorMessage.Value, answer.ErrorCode.Message()))
	}
	for _, u := range updates {
		if dry {
			p.say("%s could be %d", u.Feature, u.MaxVersionLevel)
		} else {
			p.say("%s is %d now", u.Feature, u.MaxVersionLevel)
		}
	}
	return nil
}

func checkUpdates(words []string) error {
	_, err := updatesOf(words, featureUpgrade)
	return err
}

// updatesOf reads FEATURE=LEVEL.
func updatesOf(words []string, how int8) (updates []protocol.FeatureUpdateKey, err error) {
	for _, word := range words {
		name, text, _ := strings.Cut(word, "=")
		level, err := strconv.ParseInt(text, 10, 16)
		if err != nil || name == "" || level < 0 {
			return nil, usagef("%q: name a feature and its level, as in group.version=1", word)
		}
		updates = append(updates, protocol.FeatureUpdateKey{Feature: name, MaxVersionLevel: int16(level), UpgradeType: how})
	}
	return updates, nil
}
