package access

import (
	"crypto/hmac"
	"crypto/sha512"
	"fmt"
	"slices"
	"strings"
	"time"

	"barnabas/core/protocol"
	"barnabas/sim/scenario"
)

// The model in this file tracks delegation tokens. A broker reads its clock at some time during a
// request, so each expectation that depends on time is evaluated for both ends of that window.

// Kafka's codes for the resource types and operations of delegation tokens.
const (
	resourceToken    int8 = 6
	resourceUser     int8 = 7
	opCreateTokens   int8 = 13
	opDescribeTokens int8 = 14
)

const (
	tokenKeyConfig      = "delegation.token.secret.key"
	tokenLifetimeConfig = "delegation.token.max.lifetime.ms"
	tokenExpiryConfig   = "delegation.token.expiry.time.ms"
	tokenCheckConfig    = "delegation.token.expiry.check.interval.ms"
	anonymous           = "ANONYMOUS"
	requesterSince      = 3 // the first version with a token's requester
)

func tokensSetup(d *scenario.Draws) scenario.Setup {
	s := withSASL(d, withFrequentSnapshots(d), allMechanisms).With(
		tokenLifetimeConfig, scenario.Pick(d, "15000", "60000"), tokenExpiryConfig, scenario.Pick(d, "6000", "20000"),
		tokenCheckConfig, scenario.Pick(d, "700", "5000", "3600000"), "connections.max.reauth.ms", scenario.Pick(d, "0", "0", "4000"))
	if d.OneIn(12) {
		return s
	}
	return s.With(tokenKeyConfig, "a key")
}

// token is the model of one delegation token.
type token struct {
	id, owner, requester  string
	renewers              []string
	hmac                  []byte
	issued, expiry, limit int64
	isRemoved             bool // by a request; an expired token may be gone without that
}

func (t *token) String() string {
	return fmt.Sprintf("%s (owner %s, renewers %v, expiry %d, removed: %t)", t.id, t.owner, t.renewers, t.expiry, t.isRemoved)
}

// names reports whether the user is the token's owner, its requester or one of its renewers.
func (t *token) names(user string) bool {
	return t.owner == user || t.requester == user || slices.Contains(t.renewers, user)
}

// window is the wall clock time before and after a request.
type window struct{ from, to int64 }

type tokensRun struct {
	aclModel
	tokens   []*token
	sessions []*tokenSession
}

func tokenUsers() []string { return []string{"ann", "bob", "eve"} }

func playTokens(r *scenario.Run) {
	w := &tokensRun{aclModel: aclModel{r: r}}
	grantIdentifyingACLs(&w.aclModel)
	w.create(aclFor("ann", allow, onCluster(opClusterAction)))
	changes := []func(){w.createToken, w.createToken, w.createToken, w.renew, w.renew, w.expire, w.grant}
	change := func() { scenario.Pick(r, changes...)() }
	for range r.Between(25, 40) {
		switch r.Below(16) {
		case 0:
			w.closeSessions()
			disruptNode(r, change)
		case 1:
			w.deleteUser()
		case 2, 3:
			r.Sleep(time.Duration(r.Between(100, 4000)) * time.Millisecond)
		default:
			change()
		}
		w.checkSessions()
		w.describeTokens()
		w.authenticate()
	}
	w.awaitRemoval()
}

func (w *tokensRun) isEnabled() bool { return w.r.Setting(tokenKeyConfig) != "" }

// period returns a config's milliseconds, or the requested ones if those are positive and fewer.
func (w *tokensRun) period(configName string, requested int64) int64 {
	limit := int64(intConfig(w.r, configName))
	if requested > 0 {
		return min(limit, requested)
	}
	return limit
}

func (w *tokensRun) randomPeriod() int64 {
	return scenario.Pick[int64](w.r, -1, -1, -1, 0, 1500, 9000, 40000, 1<<63-1)
}

func (w *tokensRun) randomUser() string {
	if w.r.OneIn(6) {
		return scenario.Pick(w.r, anonymous, superUser, adminUser)
	}
	return scenario.Pick(w.r, tokenUsers()...)
}

// randomToken returns one of the newest tokens, or one that never existed.
func (w *tokensRun) randomToken() *token {
	if len(w.tokens) == 0 || w.r.OneIn(12) {
		return &token{id: "unknown", hmac: []byte("unknown"), owner: "ann", isRemoved: true}
	}
	return scenario.Pick(w.r, w.tokens[max(0, len(w.tokens)-3):]...)
}

// ask sends a request with the user's certificate to a random broker.
func (w *tokensRun) ask(user string, request protocol.Message, version int16) (protocol.Message, window) {
	r := w.r
	if user == anonymous {
		user = ""
	}
	c, from := r.Connect(scenario.Pick(r, r.Serving()...), scenario.Identity{User: user}), r.Wall()
	defer c.Close()
	response := scenario.Call[protocol.Message](c, request, version)
	return response, window{from, r.Wall()}
}

func (w *tokensRun) checkBetween(what string, got, least, most int64) {
	if got < least || got > most {
		w.r.Wrong("%s: got %d, want %d to %d", what, got, least, most)
	}
}

// may reports whether a user, who may be the super user admin, is authorized for the action.
func (w *tokensRun) may(user string, n action) bool {
	return user == adminUser || w.isAuthorized(user, n)
}

func (w *tokensRun) grant() {
	r := w.r
	owner := "User:" + scenario.Pick(r, tokenUsers()...)
	n := scenario.Pick(r, on(opCreateTokens, resourceUser, owner), on(opDescribeTokens, resourceUser, owner),
		on(opDescribe, resourceToken, w.randomToken().id))
	a := aclFor(scenario.Pick(r, tokenUsers()...), allow, n)
	r.Step("create the ACL %+v", a)
	w.create(a)
}

func (w *tokensRun) createToken() {
	r, request := w.r, protocol.NewCreateDelegationTokenRequest()
	t, version, ownerType := &token{requester: w.randomUser()}, r.Version(request, 0, scenario.Latest), "User"
	if t.owner, request.MaxLifetimeMs = t.requester, w.randomPeriod(); version >= requesterSince && r.OneIn(2) {
		t.owner, ownerType = w.randomUser(), scenario.Pick(r, "User", "User", "User", "Group")
		request.OwnerPrincipalType, request.OwnerPrincipalName = protocol.String(ownerType), protocol.String(t.owner)
	}
	onlyUsers := ownerType == "User"
	t.renewers = scenario.Shuffled(r, tokenUsers())[:r.Below(3)]
	for _, name := range t.renewers {
		renewer := protocol.CreatableRenewers{PrincipalType: "User", PrincipalName: name}
		if r.OneIn(20) {
			renewer.PrincipalType, onlyUsers = "Group", false
		}
		request.Renewers = append(request.Renewers, renewer)
	}
	want, owner := protocol.ErrNone, ownerType+":"+t.owner
	switch {
	case t.requester == anonymous:
		want = protocol.ErrDelegationTokenRequestNotAllowed
	case owner != "User:"+t.requester && !w.may(t.requester, on(opCreateTokens, resourceUser, owner)),
		t.owner == adminUser, t.owner == anonymous:
		want = protocol.ErrDelegationTokenAuthorizationFailed
	case !w.isEnabled():
		want = protocol.ErrDelegationTokenAuthDisabled
	case !onlyUsers:
		want = protocol.ErrInvalidPrincipalType
	}
	r.Step("%s sends CreateDelegationToken v%d: %+v", t.requester, version, request)
	response, during := w.ask(t.requester, request, version)
	if r.Expect(response, want); want == protocol.ErrNone {
		w.checkCreated(t, request, version, response.(*protocol.CreateDelegationTokenResponse), during)
	}
}

func (w *tokensRun) checkCreated(
	t *token, request *protocol.CreateDelegationTokenRequest, version int16, got *protocol.CreateDelegationTokenResponse, during window,
) {
	if t.id = got.TokenId; len(t.id) != 22 || slices.ContainsFunc(w.tokens, func(old *token) bool { return old.id == t.id }) {
		w.r.Wrong("the token ID %q is malformed or was used before", t.id)
	}
	mac := hmac.New(sha512.New, []byte(w.r.Setting(tokenKeyConfig)))
	mac.Write([]byte(t.id))
	t.hmac, t.issued = mac.Sum(nil), got.IssueTimestampMs
	w.checkBetween("issue timestamp", t.issued, during.from, during.to)
	t.limit = t.issued + w.period(tokenLifetimeConfig, request.MaxLifetimeMs)
	t.expiry = min(t.limit, t.issued+w.period(tokenExpiryConfig, 0))
	d := t.described(version)
	scenario.Same(w.r, "created token", *got, protocol.CreateDelegationTokenResponse{
		PrincipalType: d.PrincipalType, PrincipalName: d.PrincipalName, TokenId: t.id, Hmac: t.hmac,
		TokenRequesterPrincipalType: d.TokenRequesterPrincipalType, TokenRequesterPrincipalName: d.TokenRequesterPrincipalName,
		IssueTimestampMs: t.issued, ExpiryTimestampMs: t.expiry, MaxTimestampMs: t.limit,
	})
	w.tokens = append(w.tokens, t)
}

func (t *token) described(version int16) protocol.DescribedDelegationToken {
	d := protocol.DescribedDelegationToken{
		PrincipalType: "User", PrincipalName: t.owner, TokenId: t.id, Hmac: t.hmac,
		IssueTimestamp: t.issued, ExpiryTimestamp: t.expiry, MaxTimestamp: t.limit,
		Renewers: mapSlice(t.renewers, func(name string) protocol.DescribedDelegationTokenRenewer {
			return protocol.DescribedDelegationTokenRenewer{PrincipalType: "User", PrincipalName: name}
		}),
	}
	if version >= requesterSince {
		d.TokenRequesterPrincipalType, d.TokenRequesterPrincipalName = "User", t.requester
	}
	return d
}

// changeToken sends a request that renews or expires a token, and checks its error code. ifExpired
// returns the code for an expired token, given the code for a valid one.
func (w *tokensRun) changeToken(
	t *token, request protocol.Message, ifExpired func(protocol.Error) protocol.Error,
) (response protocol.Message, during window) {
	r, user := w.r, scenario.Pick(w.r, t.owner, w.randomUser())
	r.Step("%s sends %T for the token %v", user, request, t)
	response, during = w.ask(user, request, r.Version(request, 0, scenario.Latest))
	ifValid := protocol.ErrNone
	if user != t.owner && !slices.Contains(t.renewers, user) {
		ifValid = protocol.ErrDelegationTokenOwnerMismatch
	}
	var wanted []protocol.Error
	switch {
	case user == anonymous:
		wanted = append(wanted, protocol.ErrDelegationTokenRequestNotAllowed)
	case !w.isEnabled():
		wanted = append(wanted, protocol.ErrDelegationTokenAuthDisabled)
	case t.isRemoved:
		wanted = append(wanted, protocol.ErrDelegationTokenNotFound)
	default:
		if during.from <= t.expiry {
			wanted = append(wanted, ifValid)
		}
		if during.to > t.expiry {
			wanted = append(wanted, ifExpired(ifValid), protocol.ErrDelegationTokenNotFound)
		}
	}
	r.Expect(response, wanted...)
	return response, during
}

// setExpiry checks and adopts an expiry time that is a period after the request.
func (w *tokensRun) setExpiry(t *token, got, period int64, during window) {
	period = min(period, t.limit) // prevents an overflow
	w.checkBetween("expiry timestamp", got, min(t.limit, during.from+period), min(t.limit, during.to+period))
	t.expiry = got
}

func (w *tokensRun) renew() {
	t, period := w.randomToken(), w.randomPeriod()
	response, during := w.changeToken(t, &protocol.RenewDelegationTokenRequest{Hmac: t.hmac, RenewPeriodMs: period},
		func(protocol.Error) protocol.Error { return protocol.ErrDelegationTokenExpired })
	if got := response.(*protocol.RenewDelegationTokenResponse); got.ErrorCode == protocol.ErrNone {
		w.setExpiry(t, got.ExpiryTimestampMs, w.period(tokenExpiryConfig, period), during)
	}
}

func (w *tokensRun) expire() {
	t, period := w.randomToken(), w.randomPeriod()
	response, during := w.changeToken(t, &protocol.ExpireDelegationTokenRequest{Hmac: t.hmac, ExpiryTimePeriodMs: period},
		func(ifValid protocol.Error) protocol.Error {
			if ifValid != protocol.ErrNone || period < 0 {
				return ifValid
			}
			return protocol.ErrDelegationTokenExpired
		})
	switch got := response.(*protocol.ExpireDelegationTokenResponse); {
	case got.ErrorCode != protocol.ErrNone:
	case period < 0:
		w.checkBetween("expiry timestamp", got.ExpiryTimestampMs, during.from, during.to)
		t.isRemoved = true
	default:
		w.setExpiry(t, got.ExpiryTimestampMs, period, during)
	}
}

// deleteUser gives a user two credentials and deletes them one by one. The second deletion removes
// the user's tokens.
func (w *tokensRun) deleteUser() {
	r, user := w.r, scenario.Pick(w.r, tokenUsers()...)
	r.Expect(upsert(r, randomCredential(r, user, scramSHA256), randomCredential(r, user, scramSHA512)))
	for _, kind := range scenario.Shuffled(r, []int8{scramSHA256, scramSHA512}) {
		w.describeTokens()
		r.Step("delete the credential of %s for mechanism %d", user, kind)
		deletion := &protocol.AlterUserScramCredentialsRequest{Deletions: []protocol.ScramCredentialDeletion{{Name: user, Mechanism: kind}}}
		r.Expect(changeOnAllBrokers[protocol.Message](r, deletion, true))
	}
	for _, t := range w.tokens {
		t.isRemoved = t.isRemoved || t.owner == user
	}
}

func (w *tokensRun) describeTokens() {
	r, user, request := w.r, w.randomUser(), &protocol.DescribeDelegationTokenRequest{}
	owners, version := scenario.Shuffled(r, tokenUsers())[:r.Below(3)], r.Version(request, 0, scenario.Latest)
	if r.OneIn(2) {
		request.Owners = append([]protocol.DescribeDelegationTokenOwner{}, mapSlice(owners, func(name string) protocol.DescribeDelegationTokenOwner {
			return protocol.DescribeDelegationTokenOwner{PrincipalType: "User", PrincipalName: name}
		})...)
	}
	response, during := w.ask(user, request, version)
	switch {
	case user == anonymous:
		r.Expect(response, protocol.ErrDelegationTokenRequestNotAllowed)
	case !w.isEnabled():
		r.Expect(response, protocol.ErrDelegationTokenAuthDisabled)
	default:
		r.Expect(response)
	}
	got := response.(*protocol.DescribeDelegationTokenResponse).Tokens
	var want []protocol.DescribedDelegationToken
	for _, t := range w.tokens {
		isListed := slices.ContainsFunc(got, func(d protocol.DescribedDelegationToken) bool { return d.TokenId == t.id })
		isVisible := t.names(user) || w.may(user, on(opDescribe, resourceToken, t.id)) ||
			w.may(user, on(opDescribeTokens, resourceUser, "User:"+t.owner))
		exists := !t.isRemoved && (isListed || during.to <= t.expiry)
		if exists && isVisible && user != anonymous && (request.Owners == nil || slices.ContainsFunc(owners, t.names)) {
			want = append(want, t.described(version))
		}
	}
	sameSet(r, fmt.Sprintf("tokens of %v that %s sees in version %d", request.Owners, user, version), got, want)
}

// awaitRemoval waits until all tokens have expired, and checks that the controller removes them.
func (w *tokensRun) awaitRemoval() {
	r, interval := w.r, durationConfig(w.r, tokenCheckConfig)
	if interval > time.Minute {
		return
	}
	r.Step("all tokens expire")
	last := r.Wall()
	for _, t := range w.tokens {
		last = max(last, t.expiry)
	}
	r.Sleep(time.Duration(last-r.Wall()) * time.Millisecond)
	r.Within(interval+2*time.Second, func() string {
		var left []string
		for id := range r.Image().Auxiliary.Tokens.All {
			left = append(left, "expired token "+id+" was not removed")
		}
		return strings.Join(left, "; ")
	})
}
