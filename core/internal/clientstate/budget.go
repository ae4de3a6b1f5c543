package clientstate

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/protocol"
	"barnabas/core/task"
)

// Config is the name of the limit.
const Config = "client.state.max.bytes"

// Remedy is the way out at the limit.
const Remedy = "raise " + Config + ", delete unused groups with barnabas group delete, " +
	"or lower producer.id.expiration.ms or transactional.id.expiration.ms"

// Kind is a kind of client state.
type Kind int

// The kinds of client state. Fetch requests carry the numbers of the first three.
const (
	Groups Kind = iota // of all types, with their members, offsets and share state
	TransactionalIDs
	Producers
	ShareSessions
	FetchSessions // a cache, which is bounded by CacheBytes and never admitted
	numKinds
)

func (k Kind) String() string {
	return [numKinds]string{"groups", "transactional IDs", "producers", "share sessions", "fetch sessions"}[k]
}

// Fractions of the limit.
const (
	reserveDivisor  = 8  // what a kind of stored state may take, however large the other kinds are
	growthDivisor   = 16 // what the existing clients of a kind may add once the budget is full
	sessionsDivisor = 4  // what sessions may take without counting toward the limit
)

// Options holds the dependencies of a Budget.
type Options struct {
	// Limit may change at any time, and applies only if it is positive.
	Limit func() int64
	// OnReject is called with each error of Admit and AdmitGrowth.
	OnReject func(error)
	Now      func() task.Instant
	// ISR returns the in-sync replicas of a partition.
	ISR func(topic string, partition int32) []int32
}

// Budget is one broker's account of client state, or a view of it for one partition that the broker
// leads. A nil Budget admits everything.
type Budget struct {
	*account
	topic            string // empty unless this is a view
	partition, epoch int32
}

type account struct {
	options Options
	meters  [numKinds][]*meter // the state that belongs to no coordinator partition
	// ceilings has the size to which each kind may grow while the budget is full, or 0 until the kind
	// has to. They were set under ceilingsLimit.
	ceilings      [numKinds]int64
	ceilingsLimit int64

	coordinators coordinatorPartitions
	exchange     exchange
}

type meter struct{ bytes func() int64 }

// New returns an empty budget.
func New(o Options) *Budget { return &Budget{account: &account{options: o}} }

// ForPartition returns the view for the leader of a partition in that leader epoch.
func (b *Budget) ForPartition(topic string, partition, epoch int32) *Budget {
	if b == nil {
		return nil
	}
	return &Budget{b.account, topic, partition, epoch}
}

// Register counts the result of bytes toward the budget, until release is called. In the view of a
// coordinator partition, the last result remains counted until another leader reports a new one.
func (b *Budget) Register(kind Kind, bytes func() int64) (release func()) {
	if b == nil {
		return func() {}
	}
	if p := b.coordinators.named(b.topic, b.partition); p != nil {
		return p.lead(b.epoch, bytes)
	}
	m := &meter{bytes}
	b.meters[kind] = append(b.meters[kind], m)
	return func() {
		b.meters[kind] = slices.DeleteFunc(b.meters[kind], func(other *meter) bool { return other == m })
	}
}

func (a *account) metered(kind Kind) (bytes int64) {
	for _, m := range a.meters[kind] {
		bytes += m.bytes()
	}
	return bytes
}

// CacheBytes returns the limit for fetch sessions, which clients can do without and which never
// expire. They get what share sessions leave of the sessions' part.
func (b *Budget) CacheBytes() int64 {
	if !b.IsLimited() {
		return math.MaxInt64
	}
	return max(b.options.Limit()/sessionsDivisor-b.metered(ShareSessions), 0)
}

// IsLimited reports whether this broker has a limit.
func (b *Budget) IsLimited() bool { return b != nil && b.options.Limit() > 0 }

// MayReject reports in constant time whether this broker has a limit, or any follower is at its own.
func (b *Budget) MayReject() bool { return b.IsLimited() || b != nil && len(b.exchange.followers) > 0 }

// HasRoom reports whether Admit would succeed.
func (b *Budget) HasRoom(kind Kind) bool {
	if b == nil {
		return true
	}
	_, isFollowerFull := b.fullFollower(kind)
	return !isFollowerFull && (!b.IsLimited() || b.checkUsage().hasRoom(kind))
}

// Admit checks that a client may create a group, transactional ID, producer or share session. In a
// view, the partition's in-sync followers must have room too, because any of them may lead next.
//
// Errors: POLICY_VIOLATION, which is not retriable. The condition can last for days, and a client
// that retries would report a timeout instead of the cause.
func (b *Budget) Admit(kind Kind) error {
	if b == nil {
		return nil
	}
	if err := b.admitLocally(kind, false); err != nil {
		return err
	}
	if id, isFull := b.fullFollower(kind); isFull {
		return b.reject("broker %d, which replicates %s-%d, has no more memory for %v", id, b.topic, b.partition, kind)
	}
	return nil
}

// AdmitGrowth is Admit for an addition to an existing group, producer or share session.
func (b *Budget) AdmitGrowth(kind Kind) error { return b.admitLocally(kind, true) }

func (b *Budget) admitLocally(kind Kind, isGrowth bool) error {
	if !b.IsLimited() {
		return nil
	}
	u := b.checkUsage()
	if u.hasRoom(kind) {
		return nil
	}
	if b.ceilings[kind] == 0 {
		b.ceilings[kind] = u.byKind[kind] + u.Limit/growthDivisor
	}
	if isGrowth && u.byKind[kind] < b.ceilings[kind] {
		return nil
	}
	return b.reject("the broker has no more memory for %v: %v", kind, u)
}

// checkUsage returns the usage, and drops the ceilings if they no longer apply.
func (b *Budget) checkUsage() Usage {
	u := b.Usage()
	if !u.IsFull() || u.Limit != b.ceilingsLimit {
		b.ceilings, b.ceilingsLimit = [numKinds]int64{}, u.Limit
	}
	return u
}

func (a *account) reject(format string, args ...any) error {
	err := fmt.Errorf("%w: %s: %s", protocol.ErrPolicyViolation, fmt.Sprintf(format, args...), Remedy)
	a.options.OnReject(err)
	return err
}

// Usage is the estimated size that the client state would have if the broker led all its
// coordinator partitions.
type Usage struct {
	Bytes, Limit int64
	byKind       [numKinds]int64
}

// Usage returns the current usage.
func (b *Budget) Usage() Usage {
	u := Usage{Limit: b.options.Limit()}
	for _, p := range b.coordinators.all {
		u.byKind[p.kind()] += p.countedBytes()
	}
	for kind := range numKinds {
		u.byKind[kind] += b.metered(kind)
		u.Bytes += u.byKind[kind]
	}
	return u
}

// IsFull reports whether the limit is reached. Sessions move with the leaders, so those within
// their own part are left out.
func (u Usage) IsFull() bool {
	exempt := u.byKind[FetchSessions] + min(u.byKind[ShareSessions], u.Limit/sessionsDivisor)
	return u.Limit > 0 && u.Bytes-exempt >= u.Limit
}

func (u Usage) hasRoom(kind Kind) bool {
	reserve := u.Limit / reserveDivisor
	if kind == ShareSessions {
		reserve = u.Limit / sessionsDivisor
	}
	return !u.IsFull() || u.byKind[kind] < reserve
}

func (u Usage) String() string {
	text := fmt.Sprintf("%s is %d KiB", Config, u.Limit>>10)
	for kind := range numKinds {
		if n := u.byKind[kind] >> 10; n > 0 {
			text += fmt.Sprintf(", %v take %d KiB", kind, n)
		}
	}
	return text
}
