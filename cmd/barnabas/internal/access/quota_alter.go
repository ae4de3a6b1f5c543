package main

import (
	"errors"
	"slices"
	"strings"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const quotaWhom = `A quota is for a user, for a client id, or for a user with a client id. '*' stands for each user, or each client id, that has none by its name.
`

const quotaSetHelp = quotaWhom + `
  barnabas quota set --user billing --produce 10MB/s --consume 50MB/s
  barnabas quota set --client-id '*' --consume 20MB/s
  barnabas quota set --user billing --client-id reports --consume 500kB/s

Each broker counts for itself. Who does more is asked to wait, and loses nothing. It returns when all brokers go by it.

Exit codes: 0 done, 1 not done, 2 wrong usage.
`

const quotaRemoveHelp = quotaWhom + `
  barnabas quota remove --user billing              all that were set for exactly that
  barnabas quota remove --user billing produce      one of them

Exit codes: 0 done, 1 not done, 2 wrong usage.
`

// quotaFlags say whom a quota is for.
type quotaFlags struct{ user, clientID string }

func (f *quotaFlags) declare(flags *pflag.FlagSet) {
	flags.StringVarP(&f.user, "user", "u", "", "this `user`, or '*'")
	flags.StringVar(&f.clientID, "client-id", "", "clients with this `id`, or '*'")
}

// everyOther is what stands for all that have no quota of their own.
const everyOther = "*"

// entity returns whom the flags name, as requests do.
func (f *quotaFlags) entity() (entity []kmsg.AlterClientQuotasRequestEntryEntity, err error) {
	for _, part := range []struct{ kind, name string }{{"user", f.user}, {"client-id", f.clientID}} {
		if part.name == "" {
			continue
		}
		e := kmsg.AlterClientQuotasRequestEntryEntity{Type: part.kind}
		if part.name != everyOther {
			e.Name = &part.name
		}
		entity = append(entity, e)
	}
	if len(entity) == 0 {
		err = usagef("say for whom: --user, --client-id or both")
	}
	return entity, err
}

func prepareQuotaSet(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quota set"
	var f clusterFlags
	var whom quotaFlags
	f.declareBrokers(p, flags)
	whom.declare(flags)
	given := make([]string, len(quotaKinds))
	for i, kind := range quotaKinds {
		flags.StringVar(&given[i], kind.word, "", kind.meaning)
	}
	return func() int {
		entity, err := whom.entity()
		var all []kmsg.AlterClientQuotasRequestEntryOp
		for i, kind := range quotaKinds {
			if !flags.Changed(kind.word) {
				continue
			}
			value, wrong := kind.read(given[i])
			if wrong != nil {
				err = errors.Join(err, usagef("--%s: %v", kind.word, wrong))
			}
			all = append(all, kmsg.AlterClientQuotasRequestEntryOp{Key: kind.key, Value: value})
		}
		if len(all) == 0 {
			err = errors.Join(err, usagef("say how much: %s", "--"+strings.Join(quotaWords(), ", --")))
		}
		return f.withCluster(path, err, func(s *session) int {
			if err := s.alterQuotas(entity, all); err != nil {
				return p.failed(path, err)
			}
			return exitDone
		})
	}
}

func prepareQuotaRemove(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quota remove"
	var f clusterFlags
	var whom quotaFlags
	f.declareBrokers(p, flags)
	whom.declare(flags)
	return func() int {
		entity, err := whom.entity()
		for _, word := range flags.Args() {
			if !slices.Contains(quotaWords(), word) {
				err = errors.Join(err, usagef("%q is no quota; take %s", word, strings.Join(quotaWords(), ", ")))
			}
		}
		return f.withCluster(path, err, func(s *session) int {
			there, err := s.quotasOf(entity)
			if err != nil {
				return p.failed(path, err)
			}
			var gone []kmsg.AlterClientQuotasRequestEntryOp
			for _, q := range there {
				if kind := quotaKindOf(q.Key); flags.NArg() == 0 || kind != nil && slices.Contains(flags.Args(), kind.word) {
					gone = append(gone, kmsg.AlterClientQuotasRequestEntryOp{Key: q.Key, Remove: true})
				}
			}
			if len(gone) == 0 {
				return p.failed(path, errors.New("there is no such quota; see barnabas quota list"))
			}
			if err := s.alterQuotas(entity, gone); err != nil {
				return p.failed(path, err)
			}
			return exitDone
		})
	}
}

func (s *session) alterQuotas(entity []kmsg.AlterClientQuotasRequestEntryEntity, changes []kmsg.AlterClientQuotasRequestEntryOp) error {
	m := kmsg.NewPtrAlterClientQuotasRequest()
	m.Entries = []kmsg.AlterClientQuotasRequestEntry{{Entity: entity, Ops: changes}}
	answer, err := m.RequestWith(s.ctx, s.Client)
	if err != nil {
		return refusal(err, "")
	}
	for _, row := range answer.Entries {
		if err := coded(row.ErrorCode, row.ErrorMessage); err != nil {
			return err
		}
	}
	return nil
}

// quotasOf returns the quotas of exactly this entity.
func (s *session) quotasOf(entity []kmsg.AlterClientQuotasRequestEntryEntity) ([]kmsg.DescribeClientQuotasResponseEntryValue, error) {
	m := kmsg.NewPtrDescribeClientQuotasRequest()
	m.Strict = true
	for _, e := range entity {
		c := kmsg.DescribeClientQuotasRequestComponent{EntityType: e.Type, Match: e.Name}
		if e.Name == nil {
			c.MatchType = kmsg.QuotasMatchTypeDefault
		}
		m.Components = append(m.Components, c)
	}
	answer, err := m.RequestWith(s.ctx, s.Client)
	if err != nil {
		return nil, refusal(err, "")
	}
	if err := coded(answer.ErrorCode, answer.ErrorMessage); err != nil || len(answer.Entries) == 0 {
		return nil, err
	}
	return answer.Entries[0].Values, nil
}
