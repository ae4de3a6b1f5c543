package cluster

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

const featureIntroHelp = `A feature level applies to the whole cluster. It changes only on request, and only to a level that
every broker supports. Until then, the brokers can be rolled back to the previous release.

`

const featureListHelp = featureIntroHelp + `LEVEL is the cluster's finalized level, and KNOWN is the range that the contacted broker supports.
Level 0 means that the feature is disabled. --output json prints one object per line.

Exit codes: 0 success, 1 failure, 2 usage error.
`

const featureUpgradeHelp = featureIntroHelp + `Without FEATURE=LEVEL, raises every feature to the highest level that the contacted broker
supports. Do that once all brokers run the new release and you no longer need to roll back.

  barnabas cluster feature upgrade
  barnabas cluster feature upgrade group.version=1

Exit codes: 0 success, 1 rejected with nothing changed, 2 usage error.
`

const featureDowngradeHelp = featureIntroHelp + `Lowers feature levels. metadata.version can be lowered only if no metadata is lost.

  barnabas cluster feature downgrade group.version=0     disable the KIP-848 consumer protocol

Exit codes: 0 success, 1 rejected with nothing changed, 2 usage error.
`

// The upgrade types of an UpdateFeatures request.
const (
	featureUpgrade         int8 = 1
	featureSafeDowngrade   int8 = 2
	featureUnsafeDowngrade int8 = 3
)

// featureView is a feature's finalized level and the range that one broker supports.
type featureView struct {
	Feature string `json:"feature"`
	Level   int16  `json:"level"`
	Min     int16  `json:"known_min"`
	Max     int16  `json:"known_max"`
}

// describeFeatures returns the cluster's features, sorted by name.
func describeFeatures(a *client.Conn) (all []featureView, err error) {
	request := protocol.NewApiVersionsRequest()
	request.ClientSoftwareName, request.ClientSoftwareVersion = "barnabas", "1"
	message, err := a.Request(request)
	if err != nil {
		return nil, err
	}
	response := message.(*protocol.ApiVersionsResponse)
	levels := make(map[string]int16)
	for _, f := range response.FinalizedFeatures {
		levels[f.Name] = f.MaxVersionLevel
	}
	for _, f := range response.SupportedFeatures {
		all = append(all, featureView{f.Name, levels[f.Name], f.MinVersion, f.MaxVersion})
	}
	slices.SortFunc(all, func(a, b featureView) int { return strings.Compare(a.Feature, b.Feature) })
	return all, nil
}

func prepareFeatureList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas cluster feature list"
	var f client.ClusterFlags
	f.Register(p, flags)
	return func() int {
		if err := f.Load(); err != nil {
			return p.FailUsage(path, err)
		}
		a, err := f.Connect()
		if err != nil {
			return p.Fail(path, err)
		}
		defer a.Close()
		all, err := describeFeatures(a)
		if err != nil {
			return p.Fail(path, err)
		}
		return p.Print(formatFeatures(all, f.JSON()))
	}
}

func formatFeatures(all []featureView, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, f := range all {
			cli.WriteJSON(&b, f)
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

func prepareFeatureUpgrade(p *cli.Program, flags *pflag.FlagSet) func() int {
	return prepareFeatureChange(p, flags, "barnabas cluster feature upgrade", func(words []string, a *client.Conn) ([]protocol.FeatureUpdateKey, error) {
		updates, err := parseFeatureUpdates(words, featureUpgrade)
		if err != nil || len(updates) > 0 {
			return updates, err
		}
		all, err := describeFeatures(a)
		for _, f := range all {
			if f.Level < f.Max {
				updates = append(updates, protocol.FeatureUpdateKey{Feature: f.Feature, MaxVersionLevel: f.Max, UpgradeType: featureUpgrade})
			}
		}
		return updates, err
	})
}

func prepareFeatureDowngrade(p *cli.Program, flags *pflag.FlagSet) func() int {
	unsafe := flags.Bool("unsafe", false, "request the downgrade even if it loses metadata")
	return prepareFeatureChange(p, flags, "barnabas cluster feature downgrade", func(words []string, _ *client.Conn) ([]protocol.FeatureUpdateKey, error) {
		if len(words) == 0 {
			return nil, cli.Usagef("specify a feature and a level, as in group.version=0")
		}
		if *unsafe {
			return parseFeatureUpdates(words, featureUnsafeDowngrade)
		}
		return parseFeatureUpdates(words, featureSafeDowngrade)
	})
}

// prepareFeatureChange prepares a command that applies the updates that wanted returns.
func prepareFeatureChange(
	p *cli.Program, flags *pflag.FlagSet, path string, wanted func(words []string, a *client.Conn) ([]protocol.FeatureUpdateKey, error),
) func() int {
	var f change.Flags
	f.Register(p, flags)
	return func() int {
		if err := errors.Join(f.Load(), validateFeatureUpdates(flags.Args())); err != nil {
			return p.FailUsage(path, err)
		}
		a, err := f.Connect()
		if err != nil {
			return p.Fail(path, err)
		}
		defer a.Close()
		updates, err := wanted(flags.Args(), a)
		if errors.As(err, new(cli.UsageError)) {
			return p.FailUsage(path, err)
		}
		var differences []change.Difference
		if err == nil {
			differences, err = compareFeatures(a, updates)
		}
		if err == nil {
			err = updateFeatures(p, a, updates, f.IsDryRun)
		}
		if err != nil {
			return p.Fail(path, err)
		}
		return f.Print(differences...)
	}
}

// compareFeatures returns the updates that differ from the finalized levels.
func compareFeatures(a *client.Conn, updates []protocol.FeatureUpdateKey) (differences []change.Difference, _ error) {
	all, err := describeFeatures(a)
	levels := make(map[string]int16)
	for _, f := range all {
		levels[f.Feature] = f.Level
	}
	for _, u := range updates {
		if from, to := fmt.Sprint(levels[u.Feature]), fmt.Sprint(u.MaxVersionLevel); from != to {
			differences = append(differences, change.OfSetting(change.Named("feature", u.Feature), "level", &from, &to))
		}
	}
	return differences, err
}

func updateFeatures(p *cli.Program, a *client.Conn, updates []protocol.FeatureUpdateKey, dryRun bool) error {
	if len(updates) == 0 {
		p.Logf("nothing to change: every feature is at the highest level that the broker supports")
		return nil
	}
	request := protocol.NewUpdateFeaturesRequest()
	request.FeatureUpdates, request.ValidateOnly = updates, dryRun
	message, err := a.Request(request)
	if err != nil {
		return err
	}
	if response := message.(*protocol.UpdateFeaturesResponse); response.ErrorCode != protocol.ErrNone {
		return fmt.Errorf("%s: %s", response.ErrorCode.Name(), cmp.Or(response.ErrorMessage.Value, response.ErrorCode.Message()))
	}
	return nil
}

func validateFeatureUpdates(words []string) error {
	_, err := parseFeatureUpdates(words, featureUpgrade)
	return err
}

// parseFeatureUpdates parses FEATURE=LEVEL arguments.
func parseFeatureUpdates(words []string, upgradeType int8) (updates []protocol.FeatureUpdateKey, err error) {
	for _, word := range words {
		name, text, _ := strings.Cut(word, "=")
		level, err := strconv.ParseInt(text, 10, 16)
		if err != nil || name == "" || level < 0 {
			return nil, cli.Usagef("%q: want FEATURE=LEVEL, as in group.version=1", word)
		}
		updates = append(updates, protocol.FeatureUpdateKey{Feature: name, MaxVersionLevel: int16(level), UpgradeType: upgradeType})
	}
	return updates, nil
}
