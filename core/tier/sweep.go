package tier

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/env"
	"barnabas/core/event"
	"barnabas/core/mutant"
	"barnabas/core/ordered"
	"barnabas/core/protocol"
	"barnabas/core/record"
	"barnabas/core/simhook"
	"barnabas/core/task"
)

const (
	// topicObjectAge is how long a deleted topic's topic object outlives its last other object. A
	// broker that has not heard of the deletion may still be uploading.
	topicObjectAge = 24 * time.Hour
)

// sweeper deletes the objects of deleted topics. It runs on the unfenced broker with the lowest ID.
// Dropping a replica never touches the object store, because the partition may just have moved.
type sweeper struct {
	manager   *Manager
	topicsEnd record.Offset // Image.TopicsEnd at the last check, or -1 if another broker was sweeping
	listAt    task.Instant
	lateUntil task.Instant                      // a listing that begins before then may miss a late write
	absent    ordered.Map[string, *absentTopic] // by the name of the topic object

	generations map[protocol.UUID]oldGenerations
}

// absentTopic is a topic that has a topic object, and that this broker's image lacks.
type absentTopic struct {
	id          protocol.UUID
	objectBytes int64
	object      *Topic // nil until the topic object was read
	isDeleted   bool   // the image has recorded the topic's deletion
	isReported  bool   // the log has said why the objects are kept
	attempts
}

// attempts schedules the deletion of objects, which is repeated for late writes.
type attempts struct {
	dueAt    task.Instant
	activeAt task.Instant // the time between two attempts doubles from here on
}

func (m *Manager) sweep(t *task.Task) {
	w := &sweeper{manager: m, topicsEnd: -1, listAt: task.Never}
	for t.Sleep(m.afterIntervals(1)); !m.stopped; t.Sleep(m.afterIntervals(1)) {
		if !w.isResponsible() {
			w.topicsEnd, w.listAt = -1, task.Never
			continue
		}
		if end := m.options.Image().TopicsEnd; end != w.topicsEnd {
			w.topicsEnd, w.lateUntil = end, m.after(lateWriteWindow)
			w.listAt = min(w.listAt, m.afterIntervals(settleIntervals))
		}
		if w.listAt <= m.env.Loop.Now() {
			_ = m.store.inBackground(t, opList, w.listTopics) // repeated after the interval
		}
		for _, name := range slices.Clone(w.absent.Keys()) {
			if a := w.absent.At(name); a.dueAt <= m.env.Loop.Now() && w.sweepTopic(t, name, a) {
				w.absent.Delete(name)
			}
		}
		w.sweepGenerations(t)
	}
}

func (w *sweeper) isResponsible() bool {
	for id, b := range w.manager.options.Image().Brokers.All {
		if !b.Fenced {
			return id == w.manager.options.Self
		}
	}
	return false
}

// listTopics finds the topic objects whose topics the image lacks.
func (w *sweeper) listTopics(t *task.Task) error {
	prefix, began := TopicsPrefix(w.manager.options.ClusterID), w.manager.env.Loop.Now()
	err := w.manager.store.listAll(t, prefix, "", func(_ *task.Task, page []env.ListedObject) error {
		for _, listed := range page {
			id, ok := ParseTopicID(strings.TrimPrefix(listed.Name, prefix))
			if !ok || w.manager.options.Image().Topic(id) != nil {
				continue
			}
			if w.absent.At(listed.Name) == nil {
				w.absent.Set(listed.Name, &absentTopic{id: id, attempts: attempts{began, began}})
			}
			w.absent.At(listed.Name).objectBytes = listed.Bytes
		}
		return nil
	})
	if err != nil {
		return err
	}
	if w.listAt = began.Add(w.manager.env.Knobs.Duration(simhook.KnobSweepInterval)); began < w.lateUntil {
		w.listAt = w.lateUntil
	}
	return nil
}

// sweepTopic takes the next step for an absent topic, and reports whether none is left.
func (w *sweeper) sweepTopic(t *task.Task, name string, a *absentTopic) (isDone bool) {
	if a.object == nil {
		if err := w.readTopic(t, name, a); err != nil {
			return errors.Is(err, env.ErrNotExist)
		}
	}
	image := w.manager.options.Image()
	isDeleted := a.isDeleted || image.IsDeleted(a.id)
	if mutant.On(mutant.SweptByStaleImage) && image.Topic(a.id) == nil {
		_, _ = w.manager.deleteAll(t, TopicPrefix(w.manager.options.ClusterID, a.id), nil)
	}
	switch {
	case image.Topic(a.id) != nil:
		return true
	case !isDeleted:
		if !a.isReported && image.End >= a.object.ImageEnd { // otherwise the image may just be stale
			a.isReported = true
			event.TierUnknownTopic.Logf(w.manager.env.Log,
				"tiered storage: this cluster has neither topic %q (ID %s) nor a record of its deletion, "+
					"so the objects under %s are kept; recover them with barnabas restore, or remove them and %s",
				a.object.Name, a.id, TopicPrefix(w.manager.options.ClusterID, a.id), name)
		}
		return false
	case !a.isDeleted:
		if !w.announceDeletion(t) {
			return false
		}
		a.isDeleted, a.dueAt = true, w.manager.after(w.manager.options.DeleteDelay)
		a.activeAt = a.dueAt
		event.TierTopicDeleted.Logf(w.manager.env.Log,
			"tiered storage: topic %q was deleted; its objects under %s will be deleted in %s",
			a.object.Name, TopicPrefix(w.manager.options.ClusterID, a.id), w.manager.options.DeleteDelay)
		return false
	}
	if w.manager.checkWriters(t) != nil {
		return false
	}
	found, err := w.manager.deleteAll(t, TopicPrefix(w.manager.options.ClusterID, a.id), nil)
	if found {
		a.activeAt = w.manager.env.Loop.Now()
	}
	if err != nil {
		return false
	}
	quiet := w.postpone(&a.attempts)
	if mutant.On(mutant.SweptOnce) {
		quiet = topicObjectAge
	}
	return quiet >= topicObjectAge && w.manager.deleteName(t, name) == nil
}

// announceDeletion makes a claim, so that another history can contest it before objects are deleted.
// It reports whether the delay may begin. A full store rejects the claim, and needs the deletion.
func (w *sweeper) announceDeletion(t *task.Task) bool {
	err := w.manager.claimStore(t, w.manager.claims.requested+1)
	return err == nil || isStoreFailure(err)
}

// postpone schedules the next attempt, and returns the time since activeAt.
func (w *sweeper) postpone(a *attempts) time.Duration {
	quiet := w.manager.env.Loop.Now().Sub(a.activeAt)
	a.dueAt = w.manager.after(quiet)
	return quiet
}

// readTopic reads the topic object. A topic whose object is corrupt keeps all its objects.
func (w *sweeper) readTopic(t *task.Task, name string, a *absentTopic) error {
	p := make([]byte, min(max(a.objectBytes, 1), MaxTopicBytes))
	err := w.manager.store.get(t, name, 0, p, env.GetFresh)
	if isStoreFailure(err) || errors.Is(err, env.ErrNotExist) || w.manager.stopped {
		return err
	}
	var topic Topic
	if err == nil {
		topic, err = DecodeTopic(p)
	}
	if err == nil && topic.ID != a.id {
		err = fmt.Errorf("topic ID: got %s, want %s", topic.ID, a.id)
	}
	if err == nil {
		a.object = &topic
		return nil
	}
	if w.postpone(&a.attempts); !a.isReported {
		a.isReported = true
		event.TierObjectUnreadable.Logf(w.manager.env.Log,
			"tiered storage: cannot read %s, so the objects under %s are kept: %s",
			name, TopicPrefix(w.manager.options.ClusterID, a.id), err)
	}
	return err
}

// deleteAll deletes the names with the prefix that match, and reports whether there were any. nil
// matches all.
func (m *Manager) deleteAll(t *task.Task, prefix string, matches func(name string, size int64) bool) (found bool, err error) {
	var page env.Listing
	after := ""
	list := func(t *task.Task) (err error) {
		page, err = m.store.list(t, prefix, after)
		return err
	}
	for {
		if err := m.store.inBackground(t, opList, list); err != nil {
			return found, err
		}
		for _, listed := range page.Objects {
			if after = listed.Name; !strings.HasPrefix(after, prefix) {
				return found, fmt.Errorf("list %s: got the name %q", prefix, after)
			}
			if matches != nil && !matches(listed.Name, listed.Bytes) {
				continue
			}
			found = true
			if err := m.deleteName(t, listed.Name); err != nil {
				return found, err
			}
		}
		if !page.More {
			return found, nil
		}
	}
}
