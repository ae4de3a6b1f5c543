package config

import (
	"fmt"
	"math"
	"math/big"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// kafkaTypeRules are the most permissive rules for Kafka's types.
var kafkaTypeRules = map[string][]Rule{
	"BOOLEAN": {{Type: Bool}}, "SHORT": {between(Int, math.MinInt16, math.MaxInt16)}, "INT": {atLeast(Int, math.MinInt32)},
	"LONG": {atLeast(Long, math.MinInt64), atLeast(Duration, math.MinInt64)}, "DOUBLE": {{Type: Ratio}, {Type: Amount}},
	"STRING": {{Type: String}}, "PASSWORD": {{Type: Password}}, "CLASS": {{Type: Class}}, "LIST": {{Type: List}},
}

// kafkaDifferences are the rows with another result here. docs/SETTINGS.md states each kind.
var kafkaDifferences = map[string]string{
	// Unicode spaces are trimmed.
	`BOOLEAN "\u00a0true"`: "true", `INT "\u00a05"`: "5", `LONG "\u00a05"`: "5", `LIST "a\u00a0,b"`: `["a" "b"]`,
	`STRING "\u00a0a\u00a0"`: `"a"`, `STRING "a\u3000"`: `"a"`, `STRING "a\u0085"`: `"a"`, `PASSWORD "\u00a0a"`: `"a"`,
	// Numbers have ASCII decimal digits.
	`INT "\u0665"`: "error", `INT "\uff11\uff12"`: "error", `INT "-\u0967\u0966"`: "error",
	`LONG "\u0665"`: "error", `LONG "\uff11\uff12"`: "error", `LONG "-\u0967\u0966"`: "error",
	`DOUBLE "0x1p-1"`: "error", `DOUBLE "0X.8P0"`: "error", `DOUBLE "0x1.8p1"`: "error", `DOUBLE "0x1p-2d"`: "error",
	`DOUBLE "0x10p20"`: "error", `DOUBLE "NaN"`: "error",
}

// The CI part kafka-tools verifies the table against Kafka's parser.
func TestValuesParseAsInKafka(t *testing.T) {
	table, err := os.ReadFile("testdata/kafka-values.txt")
	if err != nil {
		t.Fatal(err)
	}
	differences := 0
	for _, row := range regexp.MustCompile(`(?m)^([^#\s]+)\t(.*)\t(.*)$`).FindAllStringSubmatch(string(table), -1) {
		name, result := row[1], row[3]
		input, err := strconv.Unquote(row[2])
		if err != nil {
			t.Fatal(row[0], err)
		}
		if other, differs := kafkaDifferences[name+" "+row[2]]; differs && other != result {
			result = other
			differences++
		}
		rules, isType := kafkaTypeRules[name]
		topicRow, isTopicConfig := FindTopic(name)
		if isTopicConfig {
			rules = []Rule{topicRow.Rule}
		} else if !isType {
			rules = []Rule{brokerTable[rowIndex(name)].Rule}
		}
		for _, rule := range rules {
			v, err := rule.parse(input)
			if isTopicConfig {
				err = ValidateTopicConfig(name, input)
			}
			if got, want := formatValue(rule, v, err), expectedValue(t, rule, result); got != want {
				t.Errorf("%s %s as %s: got %s, want %s", name, row[2], rule.Type.Name(), got, want)
			}
		}
	}
	if differences != len(kafkaDifferences) {
		t.Errorf("rows that differ from Kafka: got %d, want %d", differences, len(kafkaDifferences))
	}
}

func formatValue(rule Rule, v value, err error) string {
	switch {
	case err != nil:
		return "error"
	case rule.Type == Bool:
		return strconv.FormatBool(v.number == 1)
	case rule.isNumber(), rule.Type == Ratio, rule.Type == Amount:
		return strconv.FormatInt(v.number, 10)
	case rule.Type == List:
		return strings.ReplaceAll(fmt.Sprintf("%+q", v.list), `\x`, `\u00`)
	}
	return strconv.QuoteToASCII(v.text)
}

// expectedValue converts Kafka's result to the rule's range and representation.
func expectedValue(t *testing.T, rule Rule, result string) string {
	switch {
	case result == "error":
	case rule.ignoresCase:
		return strings.ToLower(result)
	case rule.skipsEmpty:
		words := strings.Fields(strings.Trim(result, "[]"))
		return fmt.Sprint(slices.DeleteFunc(words, func(w string) bool { return w == `""` }))
	case rule.Type == Ratio, rule.Type == Amount:
		n, ok := new(big.Rat).SetString(strings.Replace(result, "Infinity", "1E400", 1))
		if !ok {
			t.Fatalf("invalid result %s", result)
		}
		if n.Sign() < 0 || rule.Type == Ratio && n.Cmp(big.NewRat(1, 1)) > 0 {
			return "error"
		}
		if rule.Type == Ratio {
			n.Mul(n, big.NewRat(1_000_000, 1))
		}
		if whole := new(big.Int).Quo(n.Num(), n.Denom()); whole.IsInt64() {
			return whole.String()
		}
		return strconv.FormatInt(longMax, 10)
	}
	return result
}
