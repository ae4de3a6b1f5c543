package access

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"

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
	{"producer_byte_rate", "produce", "produce byte `rate`, such as 10MB/s", parseByteRate, formatByteRate},
	{"consumer_byte_rate", "consume", "fetch byte `rate`, such as 10MB/s", parseByteRate, formatByteRate},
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

// byteUnits lists the accepted units, largest first.
var byteUnits = []struct {
	name  string
	bytes float64
}{{"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6}, {"KiB", 1 << 10}, {"kB", 1e3}, {"B", 1}}

// parseByteRate parses a rate with an optional unit.
func parseByteRate(text string) (float64, error) {
	number := strings.TrimSpace(strings.TrimSuffix(text, "/s"))
	factor := 1.0
	for _, unit := range byteUnits {
		if n := len(number) - len(unit.name); n > 0 && strings.EqualFold(number[n:], unit.name) {
			number, factor = strings.TrimSpace(number[:n]), unit.bytes
			break
		}
	}
	value, err := strconv.ParseFloat(number, 64)
	if value *= factor; err != nil || value != math.Trunc(value) || value < 1 || value > math.MaxInt64 {
		return 0, errors.New("want bytes per second, such as 10MB/s, 512KiB/s or 1000000")
	}
	return value, nil
}

// formatByteRate uses the largest unit that gives a whole number.
func formatByteRate(value float64) string {
	for _, unit := range byteUnits {
		if n := value / unit.bytes; n >= 1 && n == math.Trunc(n) {
			return fmt.Sprintf("%.0f %s/s", n, unit.name)
		}
	}
	return fmt.Sprintf("%g B/s", value)
}

func parsePositive(text, want string) (float64, error) {
	value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(value > 0) || math.IsInf(value, 0) {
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
	value, err := strconv.ParseInt(strings.TrimSuffix(text, "/s"), 10, 32)
	if err != nil || value < 1 {
		return 0, errors.New("want a whole number of connections per second, such as 20")
	}
	return float64(value), nil
}

func formatPerSecond(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) + "/s" }
