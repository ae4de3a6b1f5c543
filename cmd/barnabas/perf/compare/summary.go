//go:build linux

package main

import "fmt"

// summaryFormat is worded so that it holds whichever broker wins.
const summaryFormat = `- Per core, one broker on a fast local disk has %s times Kafka's throughput with 16 KiB batches, in %s MB of memory against %s.
  The factor is %s for keyed records, %s for transactions, %s for 1 MB batches, and %s for a lagging consumer.
- With three replicas on shared cores, it is %s for 16 KiB batches and %s for transactions.
- With one broker on an emulated cloud volume, it is %s for 16 KiB batches. A backlog reader there leaves producers a p99 of %s ms,
  against %s ms with Kafka.
`

// formatSummary returns the main results with both brokers' defaults, for the README.
func formatSummary(results []result) string {
	factor := func(id string, m metric) string {
		return formatFactor(lead(find(results, id, fsync), find(results, id, kafka), m))
	}
	median := func(id, system string, m metric) string { return formatMedian(find(results, id, system), m) }
	return fmt.Sprintf(summaryFormat,
		factor("16k", megabytes), median("16k", fsync, memory), median("16k", kafka, memory),
		factor("keyed", megabytes), factor("transactions", operations),
		factor("1m", megabytes), factor("lagging-1", megabytes),
		factor("cluster-16k", megabytes), factor("cluster-transactions", operations),
		factor("volume-16k", megabytes), median("volume-reader", fsync, ackP99), median("volume-reader", kafka, ackP99))
}

func formatFactor(s spread) string {
	switch {
	case s.n == 0:
		return "–"
	case !isConclusive(s):
		return fmt.Sprintf("≈ %.1f", s.median)
	}
	return fmt.Sprintf("%.1f", s.median)
}
