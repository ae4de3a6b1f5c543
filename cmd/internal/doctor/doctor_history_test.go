package doctor

import (
	"fmt"
	"strings"
	"testing"

	"barnabas/core/quorum"
	"barnabas/core/storage"
	"barnabas/core/tier"
)

// A node that was stopped in a running cluster does not know its peers' later writers.
func TestUnknownWriterOfAPeer(t *testing.T) {
	for _, c := range []struct {
		broker      int32
		isSoleVoter bool
		want        string
	}{{2, false, "undecided: object"}, {1, false, "error: object"}, {2, true, "error: object"}} {
		node := &quorum.Survivor{Identity: storage.Identity{NodeID: 1}, IsSoleVoter: c.isSoleVoter}
		got, err := compareWriters(node, []tier.Writer{{Epoch: 7, Broker: c.broker}})
		if err != nil {
			got = fmt.Sprint("error: ", err)
		}
		if !strings.HasPrefix(got, c.want) || !strings.Contains(got, "barnabas restore") {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}
