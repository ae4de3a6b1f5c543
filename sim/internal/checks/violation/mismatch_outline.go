package violation

import (
	"fmt"
	"reflect"
	"regexp"
	"strings"

	"barnabas/core/protocol"
)

// identifyingField matches the fields that say which resource a row of a response is about.
var identifyingField = regexp.MustCompile(`^(Name|Topic|TopicName|ResourceName|User|GroupId|LogDir|Index|Partition|PartitionIndex)$`)

// Outline describes which rows a response has, or a part of one: their names, indexes and error
// codes. An example is "[orders [0, 7 UNKNOWN_TOPIC_OR_PARTITION]]".
func Outline(rows any) string { return outline(reflect.ValueOf(rows)) }

func outline(v reflect.Value) string {
	var parts, codes []string
	switch v = reflect.Indirect(v); v.Kind() {
	case reflect.Invalid:
		return "none"
	case reflect.Slice:
		for i := range v.Len() {
			parts = append(parts, outline(v.Index(i)))
		}
		return "[" + strings.Join(parts, ", ") + "]"
	case reflect.Struct:
		for i := range v.NumField() {
			switch name, field := v.Type().Field(i).Name, v.Field(i); {
			case field.Type() == reflect.TypeFor[protocol.Error]() && !field.IsZero():
				codes = append(codes, protocol.Error(field.Int()).Name())
			case identifyingField.MatchString(name) && field.Kind() == reflect.Struct: // a nullable string
				parts = append(parts, fmt.Sprint(field.FieldByName("Value")))
			case identifyingField.MatchString(name):
				parts = append(parts, fmt.Sprint(field))
			case field.Kind() == reflect.Slice && field.Type().Elem().Kind() == reflect.Struct && field.Len() > 0:
				parts = append(parts, outline(field))
			}
		}
	}
	if parts = append(parts, codes...); len(parts) == 0 {
		return "success"
	}
	return strings.Join(parts, " ")
}
