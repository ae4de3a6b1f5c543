package krb5

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func writeFile(t *testing.T, content string) string {
	path := filepath.Join(t.TempDir(), "file")
	check(os.WriteFile(path, []byte(content), 0o600))
	return path
}

func newKeytab(password string) *keytab.Keytab {
	keys := keytab.New()
	for _, name := range []string{"kafka/host", "hdfs/host"} {
		check(keys.AddEntry(name, "A.TEST", password, time.Now(), 1, etypeID.AES256_CTS_HMAC_SHA1_96))
		check(keys.AddEntry(name, "A.TEST", password, time.Now(), 1, etypeID.RC4_HMAC))
	}
	return keys
}

var firstKeys, secondKeys = newKeytab("first"), newKeytab("second")

func newAcceptor(t *testing.T) *Acceptor {
	return must(NewAcceptor(AcceptorOptions{
		Principal: "kafka/host@A.TEST", Keytab: writeFile(t, string(must(firstKeys.Marshal()))), Rules: "DEFAULT",
		Environ: []string{"KRB5_CONFIG=" + writeFile(t, "")},
	}))
}

// attempt describes a ticket of ann and its authenticator.
type attempt struct {
	keys           *keytab.Keytab
	service, realm string
	enctype        int32
	start, end     time.Duration
	isPostdated    bool
	auth           types.Authenticator
}

func (a attempt) initiate() (*Context, []byte) {
	now, ticketFlags := time.Now().UTC(), types.NewKrbFlags()
	if a.isPostdated {
		types.SetFlag(&ticketFlags, flags.Invalid)
	}
	ticket, key, err := messages.NewTicket(types.NewPrincipalName(1, "ann"), a.realm, types.NewPrincipalName(1, a.service), "A.TEST",
		ticketFlags, a.keys, a.enctype, 1, now, now.Add(a.start), now.Add(a.end), now)
	check(err)
	context, token, err := Initiate(a.auth, ticket, key)
	check(err)
	return context, token
}

func validAttempt() attempt {
	return attempt{
		keys: firstKeys, service: "kafka/host", realm: "A.TEST", enctype: etypeID.AES256_CTS_HMAC_SHA1_96, end: time.Hour,
		auth: must(types.NewAuthenticator("A.TEST", types.NewPrincipalName(1, "ann"))),
	}
}

// outcome runs an exchange, and returns the user or the error as text.
func outcome(e *Exchange, client *Context, token []byte) string {
	offer, _, _, err := e.Step(token)
	if err != nil {
		return err.Error()
	}
	if err := client.VerifyLayer(offer); err != nil {
		return err.Error()
	}
	_, user, isComplete, err := e.Step(must(client.SignLayer()))
	if !isComplete {
		return fmt.Sprint(err)
	}
	return "user " + user
}

func (a attempt) expect(t *testing.T, acceptor *Acceptor, want string) {
	t.Helper()
	client, token := a.initiate()
	if got := outcome(acceptor.Begin(), client, token); !strings.Contains(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTickets(t *testing.T) {
	acceptor := newAcceptor(t)
	for _, c := range []struct {
		want   string
		change func(*attempt)
	}{
		{"user ann", func(*attempt) {}},
		{"user ann", func(a *attempt) { a.end = -4 * time.Minute }},
		{"ticket expired", func(a *attempt) { a.end = -6 * time.Minute }},
		{"not valid yet", func(a *attempt) { a.start = 6 * time.Minute }},
		{"not valid yet", func(a *attempt) { a.isPostdated = true }},
		{`is for "hdfs/host@A.TEST"`, func(a *attempt) { a.service = "hdfs/host" }},
		{"no key in", func(a *attempt) { a.keys = secondKeys }},
		{"type 23 is not permitted", func(a *attempt) { a.enctype = etypeID.RC4_HMAC }},
		{"different principals", func(a *attempt) { a.realm = "B.TEST" }},
		{"different principals", func(a *attempt) { a.auth.CName.NameString[0] = "bob" }},
		{"no rule in", func(a *attempt) { a.realm, a.auth.CRealm = "B.TEST", "B.TEST" }},
		{"broker's clock", func(a *attempt) { a.auth.CTime = a.auth.CTime.Add(-6 * time.Minute) }},
		{"broker's clock", func(a *attempt) { a.auth.CTime = a.auth.CTime.Add(6 * time.Minute) }},
	} {
		a := validAttempt()
		c.change(&a)
		a.expect(t, acceptor, c.want)
	}
}

func parseRequest(token []byte) (request messages.APReq) {
	message, _ := unframe(requestPrefix, token)
	check(request.Unmarshal(message))
	return request
}

// Parts of a token are not encrypted, so no change to a used token may make it pass as a new one.
func TestReplayedTokens(t *testing.T) {
	client, token := validAttempt().initiate()
	if got := outcome(newAcceptor(t).Begin(), client, token); got != "user ann" {
		t.Fatal(got)
	}
	other := newAcceptor(t)
	if got := outcome(other.Begin(), client, token); !strings.Contains(got, "replayed") {
		t.Errorf("on another listener: got %q, want a replay", got)
	}
	short := parseRequest(token)
	short.Ticket.EncPart.Cipher = []byte{1} // gokrb5 panics
	variants := [][]byte{frame(requestPrefix, must(short.Marshal()))}
	for i := range token {
		changed := bytes.Clone(token)
		changed[i] ^= 0x20
		variants = append(variants, changed, token[:i])
	}
	for _, variant := range variants {
		if _, _, _, err := other.Begin().Step(variant); err == nil {
			t.Fatalf("accepted: %x", variant)
		}
	}
}

func TestMutualAuthentication(t *testing.T) {
	client, token := validAttempt().initiate()
	request, e := parseRequest(token), newAcceptor(t).Begin()
	types.SetFlag(&request.APOptions, flags.APOptionMutualRequired)
	response, _, _, err := e.Step(frame(requestPrefix, must(request.Marshal())))
	check(err)
	var reply messages.APRep
	var part messages.EncAPRepPart
	message, _ := unframe(replyPrefix, response)
	check(reply.Unmarshal(message))
	check(request.Ticket.DecryptEncPart(firstKeys, nil))
	check(part.Unmarshal(must(crypto.DecryptEncPart(reply.EncPart, request.Ticket.DecryptedEncPart.Key, keyusage.AP_REP_ENCPART))))
	client.key = part.Subkey
	if got := outcome(e, client, nil); got != "user ann" {
		t.Error(got)
	}
}

func TestLastToken(t *testing.T) {
	acceptor := newAcceptor(t)
	for name, last := range map[string]func(client *Context, offer []byte) []byte{
		"empty":     func(*Context, []byte) []byte { return nil },
		"reflected": func(_ *Context, offer []byte) []byte { return offer },
		"wrong key": func(c *Context, _ []byte) []byte { return must((&Context{key: newSubkey(c.key)}).SignLayer()) },
		"encryption layer": func(c *Context, _ []byte) []byte {
			return must(must(gssapi.NewInitiatorWrapToken([]byte{4, 0, 0, 0}, c.key)).Marshal())
		},
		"rotated": func(c *Context, _ []byte) []byte {
			token := must(c.SignLayer())
			token[7] = 12
			return slices.Concat(token[:16], token[20:], token[16:20])
		},
	} {
		client, token := validAttempt().initiate()
		e := acceptor.Begin()
		offer, _, _, _ := e.Step(token)
		_, _, isComplete, err := e.Step(last(client, offer))
		if want := name == "rotated"; isComplete != want || (err == nil) != want {
			t.Errorf("%s: complete: %t, error: %v", name, isComplete, err)
		}
	}
}

func TestKeytabChanges(t *testing.T) {
	acceptor, rotated, content := newAcceptor(t), validAttempt(), must(secondKeys.Marshal())
	var warnings []string
	acceptor.options.Warn = func(message string) { warnings = append(warnings, message) }
	rotated.keys = secondKeys
	for _, content := range [][]byte{content, content[:len(content)-1]} {
		check(os.WriteFile(acceptor.options.Keytab, content, 0o600))
		rotated.expect(t, acceptor, "user ann")
		validAttempt().expect(t, acceptor, "no key in")
	}
	if len(warnings) != 1 || !strings.HasSuffix(warnings[0], "is not a keytab, or is truncated") {
		t.Errorf("warnings: got %q, want one without the file's content", warnings)
	}
}

func TestReplayCacheLimit(t *testing.T) {
	var c replayCache
	start := time.Now()
	add := func(principal string, n int, after time.Duration) error {
		now := start.Add(after)
		return c.add(principal, binary.AppendVarint(nil, int64(n)), now.Add(5*time.Minute), now)
	}
	for n := range maxAuthenticators {
		check(add("ann", n, 0))
	}
	if err := add("ann", -1, 5*time.Minute); err == nil {
		t.Error("a login beyond the limit was accepted")
	}
	check(add("bob", -1, 5*time.Minute))
	check(add("ann", -1, 6*time.Minute))
}
