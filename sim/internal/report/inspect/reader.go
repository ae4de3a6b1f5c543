package inspect

import (
	"maps"
	"slices"
	"time"
)

// Reader is the progress of a consumer on a partition, or that of a group while no member owns the
// partition. Numbers that do not exist or are unknown are -1.
type Reader struct {
	Name      string `json:"name"`  // of the consumer, or ""
	Group     string `json:"group"` // or ""
	Position  int64  `json:"position"`
	Committed int64  `json:"committed"`
	// Lag is the distance of the high watermark from the committed offset or, without one, from the
	// position.
	Lag int64 `json:"lag"`
}

// consumer identifies a consumer or a group member of the plan.
type consumer struct {
	client, name, group string
	index               int // among the client's consumers or members
}

// positionTrack is the history of one consumer's position on a partition.
type positionTrack struct {
	consumer
	track[optionalOffset]
}

type optionalOffset struct {
	offset int64
	exists bool
}

// ReadersAt returns the consumers and groups of the partition at the instant.
func (l *Log) ReadersAt(when time.Duration) []Reader {
	readers := []Reader{}
	for _, history := range l.positions {
		if position := history.at(when); position.exists {
			readers = append(readers, l.readerAt(when, history.name, history.group, position.offset))
		}
	}
	for _, group := range slices.Sorted(maps.Keys(l.committed)) {
		hasOwner := slices.ContainsFunc(readers, func(r Reader) bool { return r.Group == group })
		if !hasOwner && l.committed[group].at(when).exists {
			readers = append(readers, l.readerAt(when, "", group, -1))
		}
	}
	return readers
}

func (l *Log) readerAt(when time.Duration, name, group string, position int64) Reader {
	r, from := Reader{Name: name, Group: group, Position: position, Committed: -1, Lag: -1}, position
	if history := l.committed[group]; history != nil && history.at(when).exists {
		r.Committed = history.at(when).offset
		from = r.Committed
	}
	if m := l.metadata.at(when); m != nil {
		if leader := l.replicaAt(m.leader, when); leader.Role == roleLeader {
			r.Lag = max(leader.HighWatermark-from, 0)
		}
	}
	return r
}

// ClientsOf returns the clients whose members of the group ever own the partition, or with an empty
// group those that consume it in any way. A client may be repeated.
func (l *Log) ClientsOf(group string) (clients []string) {
	for _, history := range l.positions {
		if group == "" || history.group == group {
			clients = append(clients, history.client)
		}
	}
	return clients
}
