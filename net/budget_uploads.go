package net

import (
	"slices"
	"time"
)

// A large frame holds its memory for as long as it takes to arrive, so a few dozen producers on slow
// links could hold the whole budget. The partial frames of connections that have not shown themselves
// to be prompt therefore share half of it, and queue for that half (rule T9). A connection's first
// large frame may use a quarter more if that is free at once.

const (
	// A prompt client sends uploadUnitBytes within a quarter of StalledTimeout. That size is also the
	// most that a frame is charged for its declared length alone.
	uploadUnitBytes = 1 << 20
	// freeUploadBytes is the buffer that a frame gets without admission.
	freeUploadBytes = 4 << 10
)

// uploadPace is how a connection's last large frame arrived.
type uploadPace uint8

const (
	paceUnknown uploadPace = iota
	pacePrompt
	paceSlow
)

// admitUpload is called before a frame gets a buffer of n bytes, and may block.
func (r *reader) admitUpload(n int64) {
	a, size := &r.account, int64(r.splitter.FrameBytes())
	if r.pace == pacePrompt || size <= smallFrameBytes || n <= freeUploadBytes || !r.conn.isAccepted || a.budget.max == 0 {
		return
	}
	w := a.chargeUpload(max(n, min(size, uploadUnitBytes)), r.pace)
	if w == nil {
		return
	}
	r.hasQueued = true
	r.post()
	r.conn.transport.Detach()
	begun := time.Now()
	a.isWaiting.Store(true)
	w.wait(r.conn.readStopped)
	a.isWaiting.Store(false)
	r.frameStart = r.frameStart.Add(time.Since(begun))
}

// recordPace is called when a frame is complete.
func (r *reader) recordPace(size int) {
	if size <= smallFrameBytes {
		return
	}
	allowed := r.account.budget.pressureInterval / 2 * time.Duration(1+size/uploadUnitBytes)
	if r.inFrame && time.Since(r.frameStart) > allowed {
		r.pace = paceSlow
	} else if !r.hasQueued { // the socket may have buffered the whole frame during that wait
		r.pace = pacePrompt
	}
	r.hasQueued = false
}

// chargeUpload raises the charge of the account's partial frame to n bytes, or returns a waiter for
// that. A frame that others may be waiting for never waits.
func (a *account) chargeUpload(n int64, pace uploadPace) *waiter {
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	isAwaited := a.uploadBytes > 0 || b.overdrawnBy == a
	if isAwaited || b.uploadBytes <= b.max/2 || pace == paceUnknown && b.uploadBytes <= b.max/4*3 {
		a.setUploadBytes(max(n, a.uploadBytes))
		return nil
	}
	w := &waiter{account: a, bytes: n, isUntried: pace == paceUnknown, ready: make(chan struct{})}
	b.uploadQueue = append(b.uploadQueue, w)
	return w
}

// setUploadBytes requires that the budget's mutex is held.
func (a *account) setUploadBytes(n int64) {
	a.budget.uploadBytes += n - a.uploadBytes
	a.uploadBytes = n
}

// endUpload returns the charge of a frame that is complete or dropped, and admits waiting ones.
func (a *account) endUpload() {
	if a.uploadBytes == 0 {
		return
	}
	b := a.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	a.setUploadBytes(0)
	for len(b.uploadQueue) > 0 && b.uploadBytes <= b.max/2 {
		w := b.nextUpload()
		w.account.setUploadBytes(w.bytes)
		close(w.ready)
	}
}

// nextUpload dequeues the oldest waiter and the newest untried one in turn, so that a new client need
// not wait until each of many slow ones has been tried.
func (b *budget) nextUpload() *waiter {
	b.isNewestNext = !b.isNewestNext
	next := 0
	for i, w := range b.uploadQueue {
		if w.isUntried && b.isNewestNext {
			next = i
		}
	}
	w := b.uploadQueue[next]
	b.uploadQueue = slices.Delete(b.uploadQueue, next, next+1)
	return w
}
