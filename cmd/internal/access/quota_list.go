package access

import (
	"fmt"
	"slices"
	"strings"
	"text/tabwriter"

	"github.com/spf13/pflag"
	"github.com/twmb/franz-go/pkg/kmsg"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
)

const quotaListHelp = `If several quotas match a client, the most specific applies, in this order: user and client ID,
user and default client ID, user, the same three for the default user, and finally client ID.
The column CONNECTIONS appears if an IP address has a quota.

Exit codes: 0 success, 1 failure, 2 usage error.
`

func prepareQuotaList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas quota list"
	return client.PrepareWithSession(p, path, flags, func(s *client.Session, f *client.ClusterFlags) int {
		response, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(s.Ctx, s.Client)
		if err == nil {
			err = client.ResponseError(response.ErrorCode, response.ErrorMessage)
		}
		if err != nil {
			return p.Fail(path, client.BrokerError(err, ""))
		}
		return p.Print(formatQuotas(response.Entries, f.JSON()))
	})
}

// quotaView is the JSON form of an entity's quotas, with Kafka's names. A null name is the default
// entity.
type quotaView struct {
	Entity map[string]*string `json:"entity"`
	Quotas map[string]float64 `json:"quotas"`
}

func formatQuotas(all []kmsg.DescribeClientQuotasResponseEntry, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	columns := len(quotaTypes)
	if !slices.ContainsFunc(all, isIPEntity) {
		columns-- // CONNECTIONS
	}
	if !asJSON {
		fmt.Fprintln(table, "FOR\t"+strings.ToUpper(strings.Join(quotaFlagNames()[:columns], "\t")))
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
			cli.WriteJSON(&b, view)
			continue
		}
		fmt.Fprint(table, view.formatEntity())
		for _, kind := range quotaTypes[:columns] {
			text := "-"
			if value, has := view.Quotas[kind.key]; has {
				text = kind.format(value)
			}
			fmt.Fprint(table, "\t", text)
		}
		fmt.Fprintln(table)
	}
	_ = table.Flush()
	return b.String()
}

func isIPEntity(entry kmsg.DescribeClientQuotasResponseEntry) bool {
	return len(entry.Entity) == 1 && entry.Entity[0].Type == "ip"
}

// formatEntity describes the entity for the table.
func (v *quotaView) formatEntity() string {
	var parts []string
	for _, kind := range []string{"user", "client-id", "ip"} {
		name, has := v.Entity[kind]
		switch word := strings.ReplaceAll(kind, "-", " "); {
		case !has:
		case name == nil:
			parts = append(parts, "each "+word)
		default:
			parts = append(parts, word+" "+cli.SafeName(*name))
		}
	}
	return strings.Join(parts, ", ")
}
