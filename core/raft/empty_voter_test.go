package raft

import "testing"

// loseDisk crashes a voter and erases its disk.
func (c *cluster) loseDisk(m *member) {
	if m.node != nil {
		c.crash(m)
	}
	m.disk = disk{state: Initial()}
}

// A voter that lost its disk may have held the only other copy of committed records, so it must not
// elect a candidate that lacks them.
func TestVoterThatLostItsDiskElectsNoLeader(t *testing.T) {
	for seed := range uint64(100) {
		c := newCluster(t, 3, seed)
		if c.runUntilCommitted(200) < 0 {
			t.Fatal("no initial leader")
		}
		first, second, behind := c.members[0], c.members[1], c.members[2]
		c.crash(behind)
		if c.runUntilCommitted(200) < 0 {
			t.Fatal("two of three voters make no progress")
		}
		c.crash(first)
		c.loseDisk(second)
		c.start(second)
		c.start(behind)
		if c.runUntilCommitted(200) >= 0 {
			t.Fatalf("%s: records were committed although earlier committed records are unavailable", c.name)
		}
		c.start(first)
		if c.runUntilCommitted(200) < 0 {
			t.Fatalf("%s: no leader after all voters restarted", c.name)
		}
		c.crash(first)
		if c.runUntilCommitted(200) < 0 {
			t.Fatalf("%s: the voter with the new disk does not vote though it has the log", c.name)
		}
	}
}

// Two empty voters out of three must not bootstrap a new cluster: the third may hold an existing
// log.
func TestBootstrapNeedsAllVoters(t *testing.T) {
	c := newCluster(t, 3, 1)
	c.crash(c.members[0])
	if c.runUntilCommitted(200) >= 0 {
		t.Fatal("two new voters founded a cluster without the third")
	}
	c.start(c.members[0])
	if c.runUntilCommitted(200) < 0 {
		t.Fatal("three new voters do not found a cluster")
	}
	for _, m := range c.members[1:] {
		c.loseDisk(m)
		c.start(m)
	}
	c.crash(c.members[0]) // a surviving leader would catch them up
	c.start(c.members[0])
	if c.runUntilCommitted(200) >= 0 {
		t.Fatal("two voters lost their disks, but the cluster keeps committing")
	}
}

// A rival's pre-vote arrives while the first candidate still waits for its votes. The candidate
// then wins, so it has the only nonempty log, and must remain electable.
func TestBootstrapSurvivesARivalCandidate(t *testing.T) {
	c := newCluster(t, 3, 1)
	first, rival, third := c.members[0], c.members[1], c.members[2]
	request := func(from, to *member, preVote bool) (deliverResponse func()) {
		v := Vote{Epoch: from.node.state.Epoch, Candidate: from.id, Directory: from.node.options.Directory, LastEpoch: -1, PreVote: preVote}
		response := to.node.HandleVote(v)
		return func() { from.node.HandleVoteResponse(&v, to.id, response) }
	}
	first.node.startPreVote()
	request(first, rival, true)()
	request(first, third, true)()
	first.node.OnPersisted(first.node.State())
	votes := []func(){request(first, rival, false), request(first, third, false)}

	rival.node.startPreVote()
	request(rival, first, true)()
	request(rival, third, true)()
	if rival.node.Role() == Candidate {
		request(rival, third, false)()
	}

	for _, deliver := range votes {
		deliver()
	}
	if first.node.Role() != Leader {
		t.Fatalf("role of the first candidate: got %v, want leader", first.node.Role())
	}
	for _, m := range c.members {
		c.afterCall(m)
	}
	if c.runUntilCommitted(200) < 0 {
		t.Fatal("the cluster never bootstraps")
	}
}
