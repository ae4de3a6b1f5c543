// Package restore rebuilds the data directory of one broker from the objects of a lost cluster.
//
// Read verifies the objects and turns their names, topic objects and newest trailers into a Plan,
// and Plan.Write formats a directory from it. No records are copied: each log begins empty at its
// tiered end, and the broker reads the rest from the store. Nothing here writes to the store.
package restore

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"barnabas/core/env"
	"barnabas/core/metadata"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/task"
)

// Plan is what can be restored of one cluster.
type Plan struct {
	ClusterID string
	Topics    []*Topic  // sorted by name
	Deleted   []Deleted // topics that are evidently deleted, and so are left out
	Problems  []Problem // the user must accept their workarounds before the plan is written
	Ignored   []string  // names below the cluster's prefix that no broker has written

	metadataEnd record.Offset // the highest image end in any topic object
}

// Topic is a topic to restore.
type Topic struct {
	Name       string
	ID         protocol.UUID
	Configs    ordered.Map[string, string] // topic-level overrides
	Partitions []*Partition                // by index
}

// Problem is a corrupt or missing object, or evidence of two histories.
type Problem struct {
	Err        error  // names the object
	Workaround string // what the plan does about it, as the predicate of a sentence; "" forbids writing it
	IsConflict bool   // objects contradict each other
}

// Deleted is a topic that still has a topic object, but is not restored.
type Deleted struct {
	Name   string
	ID     protocol.UUID
	Reason string
}

// Options configure how a plan is made.
type Options struct {
	// SkipVerification reads only the newest trailers and the ends of overlaps, so that the plan
	// misses most corruption.
	SkipVerification bool
	// Timeout is how long a request is retried while the store is unavailable. Each gets a few attempts
	// even if it is zero.
	Timeout time.Duration
	// OnRetry, if set, is called with the error of a request that has failed repeatedly.
	OnRetry func(error)
	// OnVerify, if set, is called with the amount of data before it is verified.
	OnVerify func(objects int, bytes int64)
	// OnBatches, if set, is called with the verified batches of each chunk. It must not retain them.
	OnBatches func(batches []byte)
}

// Read is Options.Read with the defaults.
func Read(t *task.Task, e env.Env, cluster string) (*Plan, error) {
	return Options{}.Read(t, e, cluster)
}

// Read makes the plan for a cluster. It fails only if the store does; what is wrong with the
// objects themselves is in Problems.
func (o Options) Read(t *task.Task, e env.Env, cluster string) (*Plan, error) {
	s := storeReader{e, o}
	found, err := s.listCluster(t, cluster)
	if err != nil {
		return nil, err
	}
	p := &Plan{ClusterID: cluster, Ignored: found.ignored, metadataEnd: found.lastWriter}
	if err := forEach(t, found.topics, s.readTopicObject); err != nil {
		return nil, err
	}
	p.chooseTopics(found.topics)
	var partitions []*Partition
	for _, topic := range p.Topics {
		partitions = append(partitions, topic.Partitions...)
	}
	if !o.SkipVerification {
		objects, bytes := objectsToVerify(partitions)
		if o.OnVerify != nil {
			o.OnVerify(len(objects), bytes)
		}
		verify := func(t *task.Task, object storedObject) error { return s.verifyObject(t, object, o.OnBatches) }
		if err := forEach(t, objects, verify); err != nil {
			return nil, err
		}
	}
	if err := forEach(t, partitions, s.readPartition); err != nil {
		return nil, err
	}
	for _, partition := range partitions {
		p.Problems = append(p.Problems, partition.problems...)
	}
	return p, nil
}

// chooseTopics decides which of the listed topic IDs are restored. Within one history, only the last
// of several IDs with one name can have existed, and its topic object is from the newest image.
func (p *Plan) chooseTopics(all []*listedTopic) {
	var readable []*listedTopic
	for _, l := range all {
		if l.problem != nil {
			p.Problems = append(p.Problems, Problem{Err: l.problem, Workaround: "leaves out the topic with ID " + l.id.String()})
			continue
		}
		readable = append(readable, l)
		p.metadataEnd = max(p.metadataEnd, l.object.ImageEnd)
	}
	slices.SortStableFunc(readable, func(a, b *listedTopic) int {
		return cmp.Or(cmp.Compare(a.object.Name, b.object.Name), cmp.Compare(b.object.ImageEnd, a.object.ImageEnd))
	})
	for i, l := range readable {
		switch name := l.object.Name; {
		case i > 0 && readable[i-1].object.Name == name:
			p.Deleted = append(p.Deleted, Deleted{name, l.id, "it was deleted, and a later topic has its name"})
			if l.partitions.Len() > 0 {
				err := fmt.Errorf("two topics are named %s, as after it was created again or in two histories: "+
					"ID %s at metadata offset %d, and ID %s at %d",
					name, readable[i-1].id, readable[i-1].object.ImageEnd, l.id, l.object.ImageEnd)
				workaround := "leaves out the second, and the restored broker deletes its objects"
				p.Problems = append(p.Problems, Problem{Err: err, Workaround: workaround, IsConflict: true})
			}
		case l.partitions.Len() == 0:
			p.Deleted = append(p.Deleted, Deleted{name, l.id, "the object store has none of its records"})
		default:
			p.addTopic(l)
		}
	}
}

// MaxAddedPartitions is how many partitions a topic can have gained since its topic object was
// written. A higher index is taken for a stray copy, instead of creating all partitions below it.
const MaxAddedPartitions = 10_000

func (p *Plan) addTopic(l *listedTopic) {
	topic := &Topic{Name: l.object.Name, ID: l.id}
	for _, c := range l.object.Configs {
		topic.Configs.Set(c.Name, c.Value)
	}
	count := l.object.Partitions
	for index, partition := range l.partitions.All {
		if index-l.object.Partitions < MaxAddedPartitions {
			count = max(count, index+1)
			continue
		}
		err := fmt.Errorf("topic %s has %d partitions, but there are objects under %s", topic.Name, l.object.Partitions, partition.prefix)
		p.Problems = append(p.Problems, Problem{Err: err, Workaround: "leaves them out"})
	}
	for index := range count {
		partition := cmp.Or(l.partitions.At(index), &Partition{Index: index})
		partition.topic = topic
		topic.Partitions = append(topic.Partitions, partition)
	}
	p.Topics = append(p.Topics, topic)
}

// checkTopicName rejects a name that a topic object cannot have. It becomes part of a path.
func checkTopicName(name string) error {
	if protocol.IsInternal(name) {
		return fmt.Errorf("topic %s is internal", name)
	}
	return metadata.CheckTopicName(name)
}
