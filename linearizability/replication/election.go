package replication

import "math"

// The model does not rank logs. It checks the outcome of an election against what leaders have
// committed, so it also rejects a ranking that is wrong by design.

// keepsCommitted reports whether the replicas that a log comparison promotes have every committed
// record, or no intact member took part. A lone member must wait for a second one (rule S10), so if
// it did not, the absent members count too.
func (m *Model) keepsCommitted(before *Metadata, promoted, compared Set) bool {
	if m.withCommitted(promoted) == promoted || !m.Observed.Has(before.Members()|compared) {
		return true
	}
	if compared.Len() == 1 {
		compared |= before.Members()
	}
	if compared != 0 {
		return m.intact(compared) == 0
	}
	// The members that took part are unknown. Any one that knew of the comparison may have been alone.
	for id := range before.Members().All {
		if r := m.Replica(id, math.MaxInt64); r != nil && r.Epoch != None && m.Version(r.Epoch).LeaderEpoch == before.LeaderEpoch {
			compared |= id
		}
	}
	return m.intact(compared) != compared
}

// intact returns those of the replicas that have every committed record, and no corruption.
func (m *Model) intact(ids Set) Set {
	for id := range ids.All {
		if r := m.Replica(id, math.MaxInt64); r == nil || r.Corrupt {
			ids &^= id
		}
	}
	return m.withCommitted(ids)
}

// withCommitted returns those of the replicas that are not known to lack a committed record.
func (m *Model) withCommitted(ids Set) Set {
	for id := range ids.All {
		r := m.Replica(id, math.MaxInt64)
		for i := 0; r != nil && i < len(m.Terms); i++ {
			t := &m.Terms[i]
			if t.LeaderEpoch < m.lossAcceptedIn || t.Committed <= r.Start {
				continue
			}
			if shared, _ := m.Shared(r.Log, t.Log()); shared < t.Committed {
				ids &^= id
			}
		}
	}
	return ids
}
