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
func TestAVoterThatLostItsDiskElectsNobody(t *testing.T) {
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
func TestAClusterIsFoundedByAllItsVoters(t *testing.T) {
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
