package clientstate

import (
	"fmt"
	"math"
	"slices"

	"barnabas/core/protocol"
)

// Config is the name of the limit.
const Config = "client.state.max.bytes"

// Remedy is the way out at the limit.
const Remedy = "raise " + Config + ", delete unused groups with barnabas group delete, " +
	"or lower producer.id.expiration.ms or transactional.id.expiration.ms"

// Kind is a kind of client state.
type Kind int

// The kinds of client state.
const (
	Groups Kind = iota // of all types, with their members, offsets and share state
	TransactionalIDs
	Producers
	Sessions // fetch and share sessions
	numKinds
)

func (k Kind) String() string {
	return [numKinds]string{"groups", "transactional IDs", "producers", "sessions"}[k]
}

// A kind's reserve, and the most that a cache may take, as fractions of the limit.
const (
	reserveDivisor = 16
	cacheDivisor   = 4
)

// Budget is one broker's account of client state. A nil Budget admits everything.
type Budget struct {
	limit    func() int64
	onReject func(error)
	meters   []*meter
	// ceilings has the size to which each kind may grow while the budget is full, or 0 until the kind
	// has to. They were set under ceilingsLimit.
	ceilings      [numKinds]int64
	ceilingsLimit int64
}

type meter struct {
	kind  Kind
	bytes func() int64
}

// New returns an empty budget. The limit may change at any time, and applies only if it is positive.
// onReject is called with each error of Admit and AdmitGrowth.
func New(limit func() int64, onReject func(error)) *Budget {
	return &Budget{limit: limit, onReject: onReject}
}

// Register counts the result of bytes toward the budget, until release is called.
func (b *Budget) Register(kind Kind, bytes func() int64) (release func()) {
	if b == nil {
		return func() {}
	}
	m := &meter{kind, bytes}
	b.meters = append(b.meters, m)
	return func() { b.meters = slices.DeleteFunc(b.meters, func(other *meter) bool { return other == m }) }
}

// Loaded renews a kind's reserve after stored state was loaded, which must not count as growth.
func (b *Budget) Loaded(kind Kind) {
	if b != nil {
		b.ceilings[kind] = 0
	}
}

// CacheBytes returns the limit for state that clients can do without and that never expires. Such
// state must not fill the budget.
func (b *Budget) CacheBytes() int64 {
	if !b.IsLimited() {
		return math.MaxInt64
	}
	return b.limit() / cacheDivisor
}

// IsLimited reports whether there is a limit.
func (b *Budget) IsLimited() bool { return b != nil && b.limit() > 0 }

// Admit checks that a client may create a group, transactional ID, producer entry or session.
// Errors: POLICY_VIOLATION, which is not retriable. The condition can last for days, and a client
// that retries would report a timeout instead of the cause.
func (b *Budget) Admit(kind Kind) error { return b.admit(kind, false) }

// AdmitGrowth is Admit for an addition to an existing group or session.
func (b *Budget) AdmitGrowth(kind Kind) error { return b.admit(kind, true) }

func (b *Budget) admit(kind Kind, isGrowth bool) error {
	if !b.IsLimited() {
		return nil
	}
	u := b.Usage()
	if !u.IsFull() || u.Limit != b.ceilingsLimit {
		b.ceilings, b.ceilingsLimit = [numKinds]int64{}, u.Limit
	}
	used, reserve := u.byKind[kind], u.Limit/reserveDivisor
	if !u.IsFull() || used < reserve {
		return nil
	}
	if b.ceilings[kind] == 0 {
		b.ceilings[kind] = used + reserve
	}
	if isGrowth && used < b.ceilings[kind] {
		return nil
	}
	err := fmt.Errorf("%w: the broker has no more memory for %v: %v: %s", protocol.ErrPolicyViolation, kind, u, Remedy)
	b.onReject(err)
	return err
}

// Usage is the estimated size of the client state.
type Usage struct {
	Bytes, Limit int64
	byKind       [numKinds]int64
}

// Usage returns the current usage.
func (b *Budget) Usage() Usage {
	u := Usage{Limit: b.limit()}
	for _, m := range b.meters {
		n := m.bytes()
		u.Bytes += n
		u.byKind[m.kind] += n
	}
	return u
}

// IsFull reports whether the limit is reached.
func (u Usage) IsFull() bool { return u.Limit > 0 && u.Bytes >= u.Limit }

func (u Usage) String() string {
	text := fmt.Sprintf("%s is %d KiB", Config, u.Limit>>10)
	for kind := range numKinds {
		if n := u.byKind[kind] >> 10; n > 0 {
			text += fmt.Sprintf(", %v take %d KiB", kind, n)
		}
	}
	return text
}
