package main

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const quotaListHelp = `Of several quotas that fit a client, the first counts: for the user with the client id, for the user with each client id, for the user, then the
same for each user, and last for the client id.

Exit codes: 0 done, 1 could not be asked, 2 wrong usage.
`

func prepareQuotaList(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quota list"
	return p.onCluster(path, flags, func(s *session, f *clusterFlags) int {
		answer, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(s.ctx, s.Client)
		if err == nil {
			err = coded(answer.ErrorCode, answer.ErrorMessage)
		}
		if err != nil {
			return p.failed(path, refusal(err, ""))
		}
		return p.print(showQuotas(answer.Entries, f.json()))
	})
}

// quotaView is what an entity may do, as JSON shows it, in Kafka's words. The name null stands for all that have no quota by their names.
type quotaView struct {
	Entity map[string]*string `json:"entity"`
	Quotas map[string]float64 `json:"quotas"`
}

func showQuotas(all []kmsg.DescribeClientQuotasResponseEntry, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "FOR\t"+strings.ToUpper(strings.Join(quotaWords(), "\t")))
	}
	for _, entry := range all {
		view := quotaView{make(map[string]*string), make(map[string]float64)}
		for _, e := range entry.Entity {
			view.Entity[e.Type] = e.Name
		}
		for _, v := range entry.Values {
			view.Quotas[v.Key] = v.Value
		}
		if asJSON {
			writeJSON(&b, view)
			continue
		}
		fmt.Fprint(table, view.whom())
		for _, kind := range quotaKinds {
			text := "-"
			if value, has := view.Quotas[kind.key]; has {
				text = kind.write(value)
			}
			fmt.Fprint(table, "\t", text)
		}
		fmt.Fprintln(table)
	}
	_ = table.Flush()
	return b.String()
}

// whom says for whom the quotas are, in words.
func (v *quotaView) whom() string {
	var parts []string
	for _, kind := range []string{"user", "client-id", "ip"} {
		name, has := v.Entity[kind]
		switch word := strings.ReplaceAll(kind, "-", " "); {
		case !has:
		case name == nil:
			parts = append(parts, "each "+word)
		default:
			parts = append(parts, word+" "+plainWord(*name))
		}
	}
	return strings.Join(parts, ", ")
}
