package text

import (
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// pathStep matches one step of a path: a name after a dot, an index, a wildcard or a quoted name.
var pathStep = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^(?:\.([^.\[\]*]+)|\.?\[(?:0*(\d+)|\*?|"([^"]+)"|'([^']+)')\])`)
})

// ParseJSONPath converts a path to the form of JSONField.Path. It accepts names and indexes separated
// by dots, and the spellings of JSONPath and jq for those: $.a, .a, a[0], a[*], a[] and a["b"].
func ParseJSONPath(path string) (string, error) {
	rest := path
	switch {
	case path == "", path == "$", path == ".":
		return "", nil
	case strings.HasPrefix(path, "$."), strings.HasPrefix(path, "$["): // $ref is a name
		rest = path[1:]
	case path[0] != '.':
		rest = "." + path
	}
	var steps []string
	for rest != "" {
		match := pathStep().FindStringSubmatch(rest)
		if match == nil {
			return "", fmt.Errorf(`the path %q is not understood at %q; use the forms customer.id, items[0].sku, items[*].sku and a["b"]`, path, rest)
		}
		if step := strings.Join(match[1:], ""); step != "" { // a path continues in every element anyway
			steps = append(steps, step)
		}
		rest = rest[len(match[0]):]
	}
	return strings.Join(steps, "."), nil
}
