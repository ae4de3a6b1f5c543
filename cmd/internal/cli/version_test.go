package cli

import (
	"runtime/debug"
	"strings"
	"testing"
)

func TestVersion(t *testing.T) {
	setting := func(key, value string) debug.BuildSetting { return debug.BuildSetting{Key: key, Value: value} }
	for _, c := range []struct {
		info    *debug.BuildInfo
		mutants bool
		want    string
	}{
		{&debug.BuildInfo{Main: debug.Module{Version: "v0.0.0-20260101000000-0123456789ab"}}, false, "barnabas v0.10.0 (commit 0123456789ab, go"},
		{nil, false, "barnabas v0.10.0 (go"},
		{&debug.BuildInfo{Main: debug.Module{Version: "(devel)"}}, true, "barnabas v0.10.0 (with mutants, go"},
		{
			&debug.BuildInfo{
				Main:     debug.Module{Version: "v1.2.3"},
				Settings: []debug.BuildSetting{setting("vcs.revision", "0123456789abcdef"), setting("vcs.modified", "true")},
			}, false, "barnabas v1.2.3 (commit 0123456789ab, with changes, go",
		},
		{&debug.BuildInfo{Main: debug.Module{Version: "v0.0.0", Replace: &debug.Module{Version: "v1.2.4"}}}, false, "barnabas v1.2.4 (go"},
		{&debug.BuildInfo{Settings: []debug.BuildSetting{setting("vcs.revision", "01"), setting("vcs.modified", "false")}}, false, "barnabas v0.10.0 (commit 01, go"},
	} {
		if got := Version(c.info, c.mutants); !strings.HasPrefix(got, c.want) {
			t.Errorf("got %s, want %s", got, c.want)
		}
	}
}
