package config

import (
	"fmt"
	"strings"
	"testing"
)

func TestPlacementConfigs(t *testing.T) {
	for config, want := range map[string]string{
		"cordoned.log.dirs=*":                      "[] <nil>",
		"cordoned.log.dirs=/data":                  "[] <nil>",
		"cordoned.log.dirs=/other":                 `"/other" is not the data directory "/data"`,
		"cordoned.log.dirs=*,/data":                "* cannot be combined",
		"metadata.log.dir=/data":                   "metadata.log.dir] <nil>",
		"metadata.log.dir=/other":                  "is stored in log.dirs] <nil>",
		"controller.quorum.auto.join.enable=false": "join.enable] <nil>",
		"controller.quorum.auto.join.enable=true":  "makes it a voter] <nil>",
	} {
		_, warnings, err := Parse(pairs("log.dirs=/data", config))
		if got := fmt.Sprint(warnings, err); !strings.Contains(got, want) {
			t.Errorf("%s: got %s, want %s", config, got, want)
		}
	}
}
