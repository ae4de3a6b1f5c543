package group

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const describeHelp = `Without GROUP, describes all groups. COMMITTED is the offset from which the group resumes, LAG is
the number of offsets after it, and MEMBER is the partition's current owner. A lag that is denied or
unavailable is shown as unknown, or null in JSON. As in Kafka, it includes transaction markers and
records that were aborted or compacted away. Offsets that retention or a trim deleted before the
group committed them are not lag. They are listed below the table, or as "expired" in JSON.

In a share group, several members can read one partition. COMMITTED is then the first unfinished
record, and LAG is the number of records that remain.

` + cli.WatchHelp + `
Exit codes: 0 success, 1 failure or a group does not exist, 2 usage error.
`

func prepareDescribe(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas group describe"
	var f client.ClusterFlags
	f.Register(p, flags)
	watch := cli.RegisterWatch(flags)
	return func() int {
		return f.WithSession(path, watch.Validate(), func(s *client.Session) int {
			if watch.Enabled {
				return watch.Run(s.Ctx, p, f.JSON(), func() cli.Frame {
					groups, errs := describeNamed(describer{s, client.BriefTimeout}, flags.Args())
					if slices.ContainsFunc(errs, client.IsUnavailable) {
						s.Reconnect(&f)
					}
					return cli.Frame{Text: formatGroups(groups, false), JSON: map[string]any{"groups": cli.NonNil(groups)}, Errors: errs}
				})
			}
			var errs []error
			groups, _ := client.RetryAtCoordinator(s.Ctx, s.Admin, func() (groups []*groupView, _ error) {
				groups, errs = describeNamed(describer{s, client.RetryTimeout}, flags.Args())
				return groups, errors.Join(errs...)
			})
			code := p.Print(formatGroups(groups, f.JSON()))
			for _, err := range errs {
				code = p.Fail(path, err)
			}
			return code
		})
	}
}

// describeNamed describes the named groups, or all groups if there are no names. A group whose lag
// is unknown is returned along with the error.
func describeNamed(d describer, names []string) (described []*groupView, errs []error) {
	if len(names) == 0 {
		ctx, cancel := d.context()
		defer cancel()
		all, err := d.session.Admin.ListGroups(ctx)
		if err != nil {
			errs = append(errs, client.IncompleteList(err))
		}
		names = all.Groups()
	}
	byName := make(map[string]*groupView)
	var groups []*groupView
	for _, name := range names {
		if byName[name] == nil {
			byName[name] = newGroupView(name)
			groups = append(groups, byName[name])
		}
	}
	d.describe(groups)
	for _, g := range groups {
		if g.err != nil {
			errs = append(errs, groupError(g.Group, g.err))
		}
		if g.isDescribed() {
			described = append(described, g)
		}
	}
	return described, errs
}

func groupError(group string, err error) error {
	return fmt.Errorf("group %s: %w", cli.SafeName(group), client.ExplainUnavailable(err))
}

func formatGroups(groups []*groupView, asJSON bool) string {
	var b strings.Builder
	for _, g := range groups {
		g.write(&b, asJSON)
	}
	return b.String()
}
