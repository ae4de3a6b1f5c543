package access

import (
	"errors"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/change"
	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/metadata"
)

const quotaEntityHelp = `A quota applies to a user, a client ID, a combination of both, or an IP address. '*' sets the default
for each user, client ID or address that has no quota of its own.
`

const quotaSetHelp = quotaEntityHelp + `
  barnabas quota set --user billing --produce 10MB/s --consume 50MB/s
  barnabas quota set --client-id '*' --consume 20MB/s
  barnabas quota set --user billing --client-id reports --consume 500kB/s
  barnabas quota set --ip 10.0.0.7 --connections 20

Each broker enforces a quota separately. A client that exceeds it is throttled and loses no data.
New connections beyond the quota of their address are closed.
The command prints what has changed, and returns once all brokers have the quota.

Exit codes: 0 success, 1 failure, 2 usage error.
`

const quotaRemoveHelp = quotaEntityHelp + `
  barnabas quota remove --user billing              remove all quotas of exactly this entity
  barnabas quota remove --user billing produce      remove only its produce quota

Exit codes: 0 success, 1 failure, 2 usage error.
`

// quotaEntityFlags select the clients that a quota applies to.
type quotaEntityFlags struct{ user, clientID, ip string }

func (f *quotaEntityFlags) register(flags *pflag.FlagSet) {
	flags.StringVarP(&f.user, "user", "u", "", "user `name`, or '*' for the default")
	flags.StringVar(&f.clientID, "client-id", "", "client `id`, or '*' for the default")
	flags.StringVar(&f.ip, "ip", "", "IP `address`, or '*' for the default")
}

// defaultEntity selects the default quota, which applies to entities without one of their own.
const defaultEntity = "*"

// entity converts the flags to a quota entity.
func (f *quotaEntityFlags) entity() (entity []kmsg.AlterClientQuotasRequestEntryEntity, err error) {
	for _, part := range []struct{ kind, name string }{{"user", f.user}, {"client-id", f.clientID}, {"ip", f.ip}} {
		if part.name == "" {
			continue
		}
		e := kmsg.AlterClientQuotasRequestEntryEntity{Type: part.kind}
		if part.name != defaultEntity {
			e.Name = &part.name
		}
		entity = append(entity, e)
	}
	if len(entity) == 0 || len(entity) > 1 && f.ip != "" {
		err = cli.Usagef("specify --user, --client-id or both, or else --ip")
	}
	return entity, err
}

func prepareQuotaSet(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quota set"
	var f change.Flags
	var entityFlags quotaEntityFlags
	f.Register(p, flags)
	entityFlags.register(flags)
	given := make([]string, len(quotaTypes))
	for i, kind := range quotaTypes {
		flags.StringVar(&given[i], kind.flag, "", kind.usage)
	}
	return func() int {
		entity, err := entityFlags.entity()
		if ip := entityFlags.ip; ip != "" && ip != defaultEntity && net.ParseIP(ip) == nil {
			err = errors.Join(err, cli.Usagef("--ip: %q is not an IP address", ip))
		}
		var all []kmsg.AlterClientQuotasRequestEntryOp
		for i, kind := range quotaTypes {
			if !flags.Changed(kind.flag) {
				continue
			}
			value, invalid := kind.parse(given[i])
			if isOfAddress := kind.key == metadata.QuotaConnectionRate; isOfAddress != (entityFlags.ip != "") {
				invalid = errors.New("--ip and --connections can only be used with each other")
			}
			if invalid != nil {
				err = errors.Join(err, cli.Usagef("--%s: %v", kind.flag, invalid))
			}
			all = append(all, kmsg.AlterClientQuotasRequestEntryOp{Key: kind.key, Value: value})
		}
		if len(all) == 0 {
			err = errors.Join(err, cli.Usagef("specify at least one quota: %s", "--"+strings.Join(quotaFlagNames(), ", --")))
		}
		return f.WithSession(path, err, func(s *client.Session) int {
			existing, err := describeQuotas(s, entity)
			if err != nil {
				return p.Fail(path, err)
			}
			return f.Run(path, planQuotas(s, entity, all, existing))
		})
	}
}

func prepareQuotaRemove(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quota remove"
	var f change.Flags
	var entityFlags quotaEntityFlags
	f.Register(p, flags)
	entityFlags.register(flags)
	ifExists := flags.Bool("if-exists", false, "succeed if no quota matches")
	return func() int {
		entity, err := entityFlags.entity()
		for _, word := range flags.Args() {
			if !slices.Contains(quotaFlagNames(), word) {
				err = errors.Join(err, cli.Usagef("unknown quota %q; use %s", word, strings.Join(quotaFlagNames(), ", ")))
			}
		}
		return f.WithSession(path, err, func(s *client.Session) int {
			existing, err := describeQuotas(s, entity)
			if err != nil {
				return p.Fail(path, err)
			}
			var removals []kmsg.AlterClientQuotasRequestEntryOp
			var keys []string
			for _, q := range existing {
				if kind := findQuotaType(q.Key); flags.NArg() == 0 || kind != nil && slices.Contains(flags.Args(), kind.flag) {
					removals = append(removals, kmsg.AlterClientQuotasRequestEntryOp{Key: q.Key, Remove: true})
					keys = append(keys, q.Key)
				}
			}
			if len(removals) == 0 && *ifExists {
				return cli.ExitOK
			}
			if len(removals) == 0 {
				return p.Fail(path, errors.New("no quota matches; see barnabas quota list"))
			}
			if !f.IsDryRun {
				s.Announce("remove " + strings.Join(keys, ", ") + " of " + describeEntity(entity))
			}
			return f.Run(path, planQuotas(s, entity, removals, existing))
		})
	}
}

// describeEntity returns text such as "user alice, default client-id".
func describeEntity(entity []kmsg.AlterClientQuotasRequestEntryEntity) string {
	var parts []string
	for _, e := range entity {
		if e.Name == nil {
			parts = append(parts, "default "+e.Type)
		} else {
			parts = append(parts, e.Type+" "+cli.SafeName(*e.Name))
		}
	}
	return strings.Join(parts, ", ")
}

// planQuotas returns the plan that applies operations to an entity with the existing quotas.
func planQuotas(
	s *client.Session, entity []kmsg.AlterClientQuotasRequestEntryEntity, operations []kmsg.AlterClientQuotasRequestEntryOp,
	existing []kmsg.DescribeClientQuotasResponseEntryValue,
) change.Plan {
	names := make(map[string]*string)
	for _, e := range entity {
		names[e.Type] = e.Name
	}
	resource := change.Resource{Kind: "quota", Fields: names, Label: describeEntity(entity)}
	entry := kmsg.AlterClientQuotasRequestEntry{Entity: entity, Ops: operations}
	step := change.Step{
		Validate: func() error { return alterQuotas(s, entry, true) },
		Apply:    func() error { return alterQuotas(s, entry, false) },
	}
	format := func(value float64) *string { return new(strconv.FormatFloat(value, 'f', -1, 64)) }
	for _, o := range operations {
		var from, to *string
		for _, q := range existing {
			if q.Key == o.Key {
				from = format(q.Value)
			}
		}
		if !o.Remove {
			to = format(o.Value)
		}
		if client.StringOrEmpty(from) != client.StringOrEmpty(to) {
			step.Differences = append(step.Differences, change.OfSetting(resource, o.Key, from, to))
		}
	}
	return change.Plan{Steps: []change.Step{step}}
}

func alterQuotas(s *client.Session, entry kmsg.AlterClientQuotasRequestEntry, validatesOnly bool) error {
	m := kmsg.NewPtrAlterClientQuotasRequest()
	m.Entries, m.ValidateOnly = []kmsg.AlterClientQuotasRequestEntry{entry}, validatesOnly
	response, err := m.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return change.RequestError(err)
	}
	for _, row := range response.Entries {
		if err := client.ResponseError(row.ErrorCode, row.ErrorMessage); err != nil {
			return err
		}
	}
	return nil
}

// describeQuotas returns the quotas of exactly this entity.
func describeQuotas(s *client.Session, entity []kmsg.AlterClientQuotasRequestEntryEntity) ([]kmsg.DescribeClientQuotasResponseEntryValue, error) {
	m := kmsg.NewPtrDescribeClientQuotasRequest()
	m.Strict = true
	for _, e := range entity {
		c := kmsg.DescribeClientQuotasRequestComponent{EntityType: e.Type, Match: e.Name}
		if e.Name == nil {
			c.MatchType = kmsg.QuotasMatchTypeDefault
		}
		m.Components = append(m.Components, c)
	}
	response, err := m.RequestWith(s.Ctx, s.Client)
	if err != nil {
		return nil, client.BrokerError(err, "")
	}
	if err := client.ResponseError(response.ErrorCode, response.ErrorMessage); err != nil || len(response.Entries) == 0 {
		return nil, err
	}
	return response.Entries[0].Values, nil
}
