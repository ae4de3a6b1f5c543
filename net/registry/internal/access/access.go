// Package access authenticates the registry's HTTP clients, and applies the cluster's ACLs to subjects.
//
// The registry stores no credentials: it verifies a client's by authenticating with them to a broker.
// Kafka has no resource type for subjects, so a subject has the ACLs of its topic. That topic need not
// exist yet, so a broker cannot be asked; the ACLs are read and evaluated here instead. When cached
// results have expired and no broker responds, requests fail.
package access

import (
	"context"
	"crypto/rand"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"

	"barnabas/core/security"
	"barnabas/net/registry/internal/state"
)

// Options configure a Guard.
type Options struct {
	Brokers []string
	Dial    func(ctx context.Context, network, address string) (net.Conn, error)
	SASL    sasl.Mechanism // the registry's own identity; nil if clients do not authenticate
	// SuperUsers, as TYPE:NAME, are added to those that the brokers report.
	SuperUsers []string
	TokenClaim string // the claim of a bearer token that names the user; "" rejects all tokens
}

// Guard decides who may do what. It is safe for concurrent use.
type Guard struct {
	options Options
	client  *kgo.Client

	policy     atomic.Pointer[policy]
	refreshing chan struct{} // a semaphore for reading the policy
	loggingIn  chan struct{} // a semaphore for logins to brokers

	salt   string
	mu     sync.Mutex
	logins map[loginKey]login
}

// New returns a Guard that reads the ACLs with the client, which it does not close.
func New(o Options, client *kgo.Client) *Guard {
	return &Guard{
		options: o, client: client, salt: rand.Text(), logins: map[loginKey]login{},
		refreshing: make(chan struct{}, 1), loggingIn: make(chan struct{}, maxConcurrentLogins),
	}
}

// ErrNeedsIdentity means that the registry would let anyone bypass the cluster's ACLs.
var ErrNeedsIdentity = errors.New("the cluster has ACLs, so the schema registry needs a SASL identity, " +
	"and a SASL listener on which to verify its clients")

// Check verifies that the registry can protect the cluster's subjects.
func (g *Guard) Check(ctx context.Context) error {
	if g.options.SASL != nil {
		_, err := g.currentPolicy(ctx)
		return err
	}
	rules, err := describeACLs(ctx, g.client)
	if rules != nil || isDenied(err) {
		return ErrNeedsIdentity
	}
	return err
}

// Caller is the authenticated sender of a request. A nil Caller may do everything.
type Caller struct {
	client security.Client
	policy *policy // without rules if the cluster has no ACLs
}

// Authenticate identifies the sender of a request. A nil Guard admits everyone.
func (g *Guard) Authenticate(r *http.Request) (*Caller, error) {
	if g == nil || g.options.SASL == nil {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(r.Context(), timeout)
	defer cancel()
	user, err := g.identify(ctx, r)
	if err != nil {
		return nil, err
	}
	p, err := g.currentPolicy(ctx)
	if err != nil {
		return nil, err
	}
	return &Caller{security.Client{Principal: security.User(user), Host: hostOf(r)}, p}, nil
}

func hostOf(r *http.Request) string {
	peer, _ := netip.ParseAddrPort(r.RemoteAddr) // an invalid address matches only ACLs for all hosts
	return peer.Addr().Unmap().WithZone("").String()
}

// ClientOf returns the principal and address of a request's sender. A nil Caller is anonymous.
func ClientOf(c *Caller, r *http.Request) security.Client {
	if c == nil {
		return security.Client{Principal: security.Anonymous, Host: hostOf(r)}
	}
	return c.client
}

// Operation is an ACL operation.
type Operation = security.Operation

// The operations on subjects.
const (
	Describe     = security.OperationDescribe
	Write        = security.OperationWrite
	Delete       = security.OperationDelete
	AlterConfigs = security.OperationAlterConfigs
)

// resourceOf returns the resource whose ACLs apply to a subject, whatever its context.
func resourceOf(qualified string) (security.Resource, string) {
	_, subject := state.SplitSubject(qualified)
	if subject == "" {
		return security.ResourceCluster, security.ClusterName
	}
	if topic, found := strings.CutSuffix(subject, "-key"); found {
		return security.ResourceTopic, topic
	}
	return security.ResourceTopic, strings.TrimSuffix(subject, "-value")
}

// May reports whether the caller may perform an operation on a subject, or on the cluster for
// state.Global and other whole contexts.
func (c *Caller) May(o Operation, subject string) bool {
	if c == nil || c.policy.rules == nil {
		return true
	}
	kind, name := resourceOf(subject)
	return c.policy.authorizer.Authorize(c.policy.rules, &c.client, o, kind, name).Allowed
}

// Require is May with an error that names the missing permission.
func (c *Caller) Require(o Operation, subject string) error {
	if c.May(o, subject) {
		return nil
	}
	kind, name := resourceOf(subject)
	return state.Errorf(state.Forbidden, "User is denied operation %v on %v %.300q", o, kind, name)
}

// acquire waits for a semaphore.
func acquire(ctx context.Context, semaphore chan struct{}) (release func(), err error) {
	select {
	case semaphore <- struct{}{}:
		return func() { <-semaphore }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}
