package config

import (
	"fmt"
	"strconv"
	"strings"
)

// Name returns the type's name, as in Kafka's documentation where that has one.
func (t Type) Name() string {
	return [...]string{"int", "long", "ms", "boolean", "string", "list", "one of", "decimal", "double", "short", "double", "class", "password", "unknown"}[t]
}

// ValidValues describes the values that the rule accepts.
func (r Rule) ValidValues() string {
	switch r.Type {
	case Int, Long, Duration:
		return r.describeRange()
	case Bool:
		return "true, false"
	case Enum:
		return strings.Join(r.Values, ", ")
	case List:
		if len(r.Values) > 0 {
			return "of " + strings.Join(r.Values, ", ")
		}
		return "a comma-separated list"
	case Ratio:
		return "0 to 1"
	case Amount:
		return strconv.FormatInt(r.Min, 10) + " or more"
	case String, Short, Double, Class, Password, Unknown:
	}
	return "any text"
}

func (r Rule) describeRange() string {
	text := ""
	switch {
	case r.Min < -1 && r.Max >= intMax:
		text = "any number"
	case r.Max >= intMax:
		text = strconv.FormatInt(r.Min, 10) + " or more"
	default:
		text = fmt.Sprintf("%d to %d", r.Min, r.Max)
	}
	if r.Multiple > 0 {
		text += fmt.Sprintf(", in steps of %d", r.Multiple)
	}
	return text
}

// IgnoredConfigs returns the sorted names of Kafka's broker configs that have no effect here.
func IgnoredConfigs() []string {
	all := make([]string, len(ignoredConfigs))
	for i, row := range ignoredConfigs {
		all[i] = row.name
	}
	return all
}
