package restore

import (
	"crypto/rand"
	"encoding/base64"
	"encoding/binary"
	"fmt"
	"slices"
	"time"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/core/protocol"
	"barnabas/core/record"
)

// Each node of a cluster is restored on its own machine, and all must write the same metadata. That
// is a function of the restore point, the layout and the identity.

// layout holds the operator's choices. Its slices are sorted.
type layout struct {
	brokers, voters []int32
	topics          []string // nil for all
	noRetention     bool
}

func (o *options) newLayout(settings *config.Settings) (layout, error) {
	self := int32(settings.Int("node.id"))
	l := layout{brokers: sortedSet(o.point.brokers), topics: sortedSet(o.point.topics), noRetention: o.noRetention}
	for _, v := range settings.Voters() {
		l.voters = append(l.voters, v.ID)
	}
	if len(l.voters) == 0 && len(l.brokers) <= 1 && settings.IsBroker() && settings.IsVoter() {
		l.voters = []int32{self}
	}
	if len(l.brokers) == 0 && settings.IsBroker() && slices.Equal(l.voters, []int32{self}) {
		l.brokers = l.voters
	}
	switch {
	case len(l.voters) == 0:
		return l, cli.Usagef("to restore several nodes, list the new cluster's controllers in controller.quorum.voters")
	case len(l.brokers) == 0:
		return l, cli.Usagef("the config is for one of several nodes; add --brokers with the node IDs of all brokers")
	case l.brokers[0] < 0:
		return l, cli.Usagef("--brokers: node ID %d is negative", l.brokers[0])
	case settings.IsBroker() != slices.Contains(l.brokers, self):
		return l, cli.Usagef("--brokers must list node %d if its process.roles includes broker, and otherwise not", self)
	}
	return l, nil
}

// flags returns the flags that select the layout and the restore point.
func (l layout) flags(point string) string {
	text := fmt.Sprintf("--point %s --brokers %s", cli.ShellQuoteIfNeeded(point), cli.JoinIDs(l.brokers))
	for _, topic := range l.topics {
		text += " --topic " + topic
	}
	if l.noRetention {
		text += " --no-retention"
	}
	return text
}

// identity is the new cluster's ID. It has the time at which the new history begins, random bytes,
// and a checksum that shows whether another node is restored with the same choices.
type identity struct{ protocol.UUID }

const (
	identityRandomAt   = 6 // after 48 bits of Unix milliseconds
	identityChecksumAt = 12

	// metadataRevision enters the checksum, so that releases that write different metadata cannot
	// restore nodes of one cluster.
	metadataRevision = 1
)

// newIdentity returns a new identity, or the one in join.
func (l layout) newIdentity(point, join string) (id identity, err error) {
	binary.BigEndian.PutUint64(id.UUID[:], uint64(time.Now().UnixMilli())<<16)
	_, _ = rand.Read(id.UUID[identityRandomAt:])          // it does not fail
	joined, _ := base64.RawURLEncoding.DecodeString(join) // a malformed one fails the comparison below
	copy(id.UUID[:], joined)
	checksum := record.ChecksumOf(id.UUID[:identityChecksumAt], fmt.Append(nil, l.flags(point), l.voters, metadataRevision))
	binary.BigEndian.PutUint32(id.UUID[identityChecksumAt:], checksum)
	if join != "" && join != id.String() {
		return id, fmt.Errorf("--join %q does not fit: all nodes need the same release and controller.quorum.voters, "+
			"and the flags that the first restore has printed", join)
	}
	return id, nil
}

func (id identity) unixMilli() int64 { return int64(binary.BigEndian.Uint64(id.UUID[:]) >> 16) }
