package clients

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"barnabas/cmd/internal/cli"
)

// maxListedUses bounds the topics or groups in a cell of the table.
const maxListedUses = 3

func format(all []Client, asJSON bool) string {
	var b strings.Builder
	if asJSON {
		for _, c := range all {
			cli.WriteJSON(&b, c)
		}
		return b.String()
	}
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprintln(w, "CLIENT\tHOST\tUSER\tSOFTWARE\tBROKERS\tCONNECTIONS\tIN/S\tOUT/S\tREQUESTS/S\tTHROTTLED\tGROUPS\tWRITES\tREADS\tERRORS")
	for _, c := range all {
		fmt.Fprintf(w, "%s\t%s\t%s\t%s\t%s\t%s\t%s\t%s\t%.1f\t%v\t%s\t%s\t%s\t%s\n",
			nameOrDash(c.ClientID), nameOrDash(c.Host), nameOrDash(c.User), nameOrDash(strings.TrimSuffix(c.Software+"/"+c.Version, "/")),
			cli.JoinIDs(c.Brokers), c.formatConnections(),
			cli.FormatBytes(int64(c.PerSecond.BytesIn)), cli.FormatBytes(int64(c.PerSecond.BytesOut)), c.PerSecond.Requests,
			time.Duration(c.Total.ThrottleMs)*time.Millisecond,
			c.formatUses(c.Groups), c.formatUses(c.Writes), c.formatUses(c.Reads), c.formatErrors())
	}
	_ = w.Flush() // a strings.Builder does not fail
	return b.String()
}

func nameOrDash(name string) string {
	if name == "" {
		return "-"
	}
	return cli.SafeName(name)
}

func (c *Client) formatConnections() string {
	if c.Connections == 0 {
		return fmt.Sprintf("left %v ago", time.Duration(c.IdleMs/1000)*time.Second)
	}
	if c.ClosedConnections > 0 {
		return fmt.Sprintf("%d (%d closed)", c.Connections, c.ClosedConnections)
	}
	return strconv.Itoa(c.Connections)
}

func (c *Client) formatUses(uses []Use) string {
	var names []string
	for _, u := range uses[:min(len(uses), maxListedUses)] {
		names = append(names, cli.SafeName(u.Name))
	}
	if len(uses) > maxListedUses {
		names = append(names, fmt.Sprintf("+%d", len(uses)-maxListedUses))
	}
	if c.OmitsUses {
		names = append(names, "...")
	}
	return cmp.Or(strings.Join(names, ","), "-")
}

func (c *Client) formatErrors() string {
	if c.LastError == "" {
		return "0"
	}
	return fmt.Sprintf("%.0f, last %s", c.Total.Errors, c.LastError)
}
