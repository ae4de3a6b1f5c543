package access

import (
	"errors"
	"math"
	"strconv"
	"strings"

	"barnabas/cmd/internal/cli"
	"barnabas/core/metadata"
)

// quotaType describes one of Kafka's client quotas.
type quotaType struct {
	key    string // Kafka's config name
	flag   string // flag of "quota set" and argument of "quota remove"
	usage  string
	parse  func(string) (float64, error)
	format func(float64) string
}

var quotaTypes = []quotaType{
	{"producer_byte_rate", "produce", "produce byte `rate`, such as 10MB/s", cli.ParseByteRate, cli.FormatByteRate},
	{"consumer_byte_rate", "consume", "fetch byte `rate`, such as 10MB/s", cli.ParseByteRate, cli.FormatByteRate},
	{"request_percentage", "requests", "request handling time in `percent` of one CPU, such as 25%", parsePercent, formatPercent},
	{"controller_mutation_rate", "changes", "`rate` of partition creations and deletions per second, such as 2.5", parseMutationRate, formatPerSecond},
	{metadata.QuotaConnectionRate, "connections", "`rate` of new connections per second, with --ip", parseConnectionRate, formatPerSecond},
}

func quotaFlagNames() []string {
	words := make([]string, len(quotaTypes))
	for i := range quotaTypes {
		words[i] = quotaTypes[i].flag
	}
	return words
}

func findQuotaType(key string) *quotaType {
	for i := range quotaTypes {
		if quotaTypes[i].key == key {
			return &quotaTypes[i]
		}
	}
	return nil
}

func parsePositive(text, want string) (float64, error) {
	value, err := cli.ParseFloat(text)
	if err != nil || value <= 0 {
		return 0, errors.New(want)
	}
	return value, nil
}

func parsePercent(text string) (float64, error) {
	return parsePositive(strings.TrimSuffix(text, "%"), "want a percentage, such as 25%")
}

func formatPercent(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) + "%" }

func parseMutationRate(text string) (float64, error) {
	return parsePositive(strings.TrimSuffix(text, "/s"), "want partitions per second, such as 2.5")
}

func parseConnectionRate(text string) (float64, error) {
	value, err := cli.ParseInt(strings.TrimSuffix(text, "/s"), 1, math.MaxInt32)
	if err != nil {
		return 0, errors.New("want a whole number of connections per second, such as 20")
	}
	return float64(value), nil
}

func formatPerSecond(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) + "/s" }
