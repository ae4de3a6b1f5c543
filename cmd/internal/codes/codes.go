// Package codes implements "barnabas explain", which gives the usual cause of each Kafka error code
// and its remedy. The one-line meaning comes from core/protocol, as in the broker's responses.
package codes

import (
	"fmt"
	"strconv"
	"strings"

	"barnabas/core/config"
	"barnabas/core/protocol"
)

// Code is an error code with its explanation.
type Code struct {
	Number    int16  `json:"code"`
	Name      string `json:"name"`
	Retriable bool   `json:"retriable"` // clients retry automatically
	Meaning   string `json:"meaning"`
	Cause     string `json:"cause"`
	Remedy    string `json:"do"`
}

func explain(e protocol.Error) Code {
	x := adviceByCode[e]
	return Code{int16(e), e.Name(), e.Retriable(), e.Message(), x.cause, x.remedy}
}

// All returns all error codes in ascending order.
func All() []Code {
	var all []Code
	for e := protocol.ErrUnknownServerError; e.Known(); e++ {
		all = append(all, explain(e))
	}
	return all
}

// Find looks up a code by number or name. It ignores case and separators, and accepts Java
// exception names such as NotLeaderOrFollowerException. The error suggests the closest name.
func Find(word string) (Code, error) {
	if n, err := strconv.ParseInt(word, 10, 16); err == nil {
		if e := protocol.Error(n); e.Known() {
			return explain(e), nil
		}
		return Code{}, fmt.Errorf("unknown error code %d: Kafka's codes are -1 to %d", n, All()[len(All())-1].Number)
	}
	var names []string
	for _, c := range All() {
		if normalize(c.Name) == normalize(word) || normalize(c.Name)+"exception" == normalize(word) {
			return c, nil
		}
		names = append(names, c.Name)
	}
	upper := strings.ToUpper(strings.NewReplacer("-", "_", " ", "_").Replace(word))
	return Code{}, fmt.Errorf("unknown error %q%s", word, config.Hint(upper, names))
}

func normalize(name string) string {
	return strings.ToLower(strings.NewReplacer("_", "", "-", "", " ", "").Replace(name))
}
