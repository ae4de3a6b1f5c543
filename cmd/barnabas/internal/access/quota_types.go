package main

import (
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
)

// quotaKind is one thing that clients may do only so much of.
type quotaKind struct {
	key     string // Kafka's
	word    string // a flag of quota set, and a word of quota remove
	meaning string
	read    func(string) (float64, error)
	write   func(float64) string
}

var quotaKinds = []quotaKind{
	{"producer_byte_rate", "produce", "bytes that producers send, as `10MB/s`", readByteRate, writeByteRate},
	{"consumer_byte_rate", "consume", "bytes that consumers get, as `10MB/s`", readByteRate, writeByteRate},
	{"request_percentage", "requests", "`percent` of one processor's time that the broker spends on requests, as 25%", readPercent, writePercent},
	{"controller_mutation_rate", "changes", "`partitions` made and deleted in a second, as 2.5", readChanges, writeChanges},
}

func quotaWords() []string {
	words := make([]string, len(quotaKinds))
	for i := range quotaKinds {
		words[i] = quotaKinds[i].word
	}
	return words
}

func quotaKindOf(key string) *quotaKind {
	for i := range quotaKinds {
		if quotaKinds[i].key == key {
			return &quotaKinds[i]
		}
	}
	return nil
}

// byteUnits are what people count bytes in, the greatest first.
var byteUnits = []struct {
	name  string
	bytes float64
}{{"GiB", 1 << 30}, {"GB", 1e9}, {"MiB", 1 << 20}, {"MB", 1e6}, {"KiB", 1 << 10}, {"kB", 1e3}, {"B", 1}}

// readByteRate reads a rate in any of the units, or without one.
func readByteRate(text string) (float64, error) {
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
		return 0, errors.New("want a number of bytes in a second, as 10MB/s, 512KiB/s or 1000000")
	}
	return value, nil
}

// writeByteRate writes a rate in the greatest unit in which it is a whole number.
func writeByteRate(value float64) string {
	for _, unit := range byteUnits {
		if n := value / unit.bytes; n >= 1 && n == math.Trunc(n) {
			return fmt.Sprintf("%.0f %s/s", n, unit.name)
		}
	}
	return fmt.Sprintf("%g B/s", value)
}

func readAmount(text, want string) (float64, error) {
	value, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(value > 0) || math.IsInf(value, 0) {
		return 0, errors.New(want)
	}
	return value, nil
}

func readPercent(text string) (float64, error) {
	return readAmount(strings.TrimSuffix(text, "%"), "want a percentage, as 25%")
}

func writePercent(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) + "%" }

func readChanges(text string) (float64, error) {
	return readAmount(strings.TrimSuffix(text, "/s"), "want a number of partitions in a second, as 2.5")
}

func writeChanges(value float64) string { return strconv.FormatFloat(value, 'f', -1, 64) + "/s" }
