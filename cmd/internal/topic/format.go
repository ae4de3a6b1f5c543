package topic

import (
	"fmt"
	"strings"
	"text/tabwriter"

	"barnabas/cmd/internal/cli"
	"barnabas/core/protocol"
)

type jsonTopic struct {
	Topic       string `json:"topic"`
	ID          string `json:"id"`
	Partitions  int    `json:"partitions"`
	Replication int    `json:"replication"`
}

// formatList returns one line per topic.
func formatList(topics []protocol.MetadataResponseTopic, asJSON bool) string {
	var b strings.Builder
	table := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	if !asJSON {
		fmt.Fprintln(table, "TOPIC\tID\tPARTITIONS\tREPLICATION")
	}
	for i := range topics {
		t := &topics[i]
		row := jsonTopic{Topic: t.Name.Value, ID: t.TopicId.String(), Partitions: len(t.Partitions)}
		for _, p := range t.Partitions {
			row.Replication = max(row.Replication, len(p.ReplicaNodes))
		}
		if asJSON {
			cli.WriteJSON(&b, row)
		} else {
			fmt.Fprintf(table, "%s\t%s\t%d\t%d\n", row.Topic, row.ID, row.Partitions, row.Replication)
		}
	}
	_ = table.Flush()
	return b.String()
}

// format returns the topics, followed by the brokers.
func (d *description) format(asJSON bool) string {
	var b strings.Builder
	for i := range d.topics {
		if asJSON {
			cli.WriteJSON(&b, d.topics[i])
		} else {
			d.topics[i].write(&b)
		}
	}
	for i := range d.brokers {
		if asJSON {
			cli.WriteJSON(&b, d.brokers[i])
		} else {
			d.brokers[i].write(&b)
		}
	}
	return b.String()
}

func (t *topicView) write(b *strings.Builder) {
	fmt.Fprintf(b, "%s  id %s%s\n", t.Topic, t.ID, t.formatConfigs())
	table := tabwriter.NewWriter(b, 0, 0, 2, ' ', 0)
	header, isTiered := "  PARTITION\tLEADER\tREPLICAS\tISR\tSTART\tEND", t.hasTieredState()
	if isTiered {
		header += tieredColumns
	}
	fmt.Fprintln(table, header)
	for _, p := range t.Partitions {
		fmt.Fprintf(table, "  %d\t%s\t%s\t%s\t%s\t%s", p.Partition, cli.NumberOr(int64(p.Leader), "none"), cli.JoinIDs(p.Replicas),
			cli.JoinIDs(p.ISR), cli.NumberOr(p.Start, "-"), cli.NumberOr(p.End, "-"))
		if isTiered {
			p.Tiered.writeColumns(table)
		}
		if p.LastStable >= 0 && p.LastStable < p.End {
			fmt.Fprintf(table, "\ta transaction is open since offset %d", p.LastStable)
		}
		if p.Error != "" {
			fmt.Fprintf(table, "\t%s", p.Error)
		}
		fmt.Fprintln(table)
	}
	_ = table.Flush()
	fmt.Fprintln(b)
}

// write writes the broker's durability guarantee on one line.
func (v *brokerView) write(b *strings.Builder) {
	fmt.Fprintf(b, "broker %d at %s: ", v.Broker, v.Address)
	switch {
	case v.Error != "":
		fmt.Fprintf(b, "query failed: %s\n", v.Error)
	case v.Durability == "":
		fmt.Fprintln(b, "durability unknown")
	default:
		fmt.Fprintf(b, "durability %s: %s\n", v.Durability, v.Guarantee)
	}
}
