package krb5

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"time"

	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/chksumtype"
	"github.com/jcmturner/gokrb5/v8/iana/flags"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
)

// AcceptorOptions configure an Acceptor.
type AcceptorOptions struct {
	Principal, Keytab string
	Rules             string   // the value of RulesConfig
	Environ           []string // selects krb5.conf
	Warn              func(message string)
}

// Acceptor verifies the tickets for one service principal. It is safe for concurrent use.
type Acceptor struct {
	options        AcceptorOptions
	config         *Config
	principal      Principal
	rules          *rules
	keys           atomic.Pointer[keytab.Keytab]
	isKeytabBroken atomic.Bool
}

// NewAcceptor reads krb5.conf and the keytab.
func NewAcceptor(o AcceptorOptions) (*Acceptor, error) {
	config, err := LoadConfig(o.Environ)
	if err != nil {
		return nil, err
	}
	principal, err := config.ParsePrincipal(o.Principal)
	if err != nil {
		return nil, err
	}
	rules, err := parseRules(o.Rules, cmp.Or(config.LibDefaults.DefaultRealm, principal.Realm))
	if err != nil {
		return nil, err
	}
	keys, err := config.ReadKeytab(o.Keytab, principal)
	if err != nil {
		return nil, err
	}
	a := &Acceptor{options: o, config: config, principal: principal, rules: rules}
	a.keys.Store(keys)
	return a, nil
}

// currentKeys reads the keytab for each ticket. A KDC uses a new key at once, and Java clients do
// not retry a failed authentication, so a periodic reload would be too late.
func (a *Acceptor) currentKeys() *keytab.Keytab {
	keys, err := a.config.ReadKeytab(a.options.Keytab, a.principal)
	wasBroken := a.isKeytabBroken.Swap(err != nil)
	if err == nil {
		a.keys.Store(keys)
		return keys
	}
	if !wasBroken {
		a.options.Warn("the previous Kerberos keys stay in use: " + err.Error())
	}
	return a.keys.Load()
}

// decrypt fills in the ticket's DecryptedEncPart. It tries all key versions, because the numbers in
// a keytab that was derived from a password need not be the KDC's.
func (a *Acceptor) decrypt(ticket *messages.Ticket) error {
	service := Principal{ticket.SName.NameString, ticket.Realm}
	if !strings.EqualFold(service.String(), a.principal.String()) { // Active Directory ignores case
		return fmt.Errorf("the ticket is for %.100q, but this listener is %q", service, a.principal)
	}
	if err := a.config.checkEnctype(ticket.EncPart.EType); err != nil {
		return fmt.Errorf("the ticket's %w", err)
	}
	for _, e := range a.currentKeys().Entries {
		if e.Key.KeyType != ticket.EncPart.EType {
			continue
		}
		if err := ticket.Decrypt(e.Key); err == nil {
			return nil
		}
	}
	return fmt.Errorf("no key in the broker's keytab decrypts the ticket (key version %d, encryption type %d)",
		ticket.EncPart.KVNO, ticket.EncPart.EType)
}

// verify checks a request whose ticket is decrypted, and fills in its Authenticator.
func (a *Acceptor) verify(request *messages.APReq, now time.Time) error {
	ticket, skew := &request.Ticket.DecryptedEncPart, a.config.LibDefaults.Clockskew
	switch {
	case now.Sub(ticket.EndTime) > skew:
		return fmt.Errorf("the ticket expired at %s", ticket.EndTime.Format(time.RFC3339))
	case cmp.Or(ticket.StartTime, ticket.AuthTime).Sub(now) > skew, ticket.Flags.At(flags.Invalid) != 0:
		return errors.New("the ticket is not valid yet")
	}
	if err := a.config.checkEnctype(ticket.Key.KeyType); err != nil {
		return fmt.Errorf("the session key's %w", err)
	}
	if err := request.DecryptAuthenticator(ticket.Key); err != nil {
		return errors.New("the ticket's session key does not decrypt the authenticator")
	}
	switch auth := &request.Authenticator; {
	case auth.CRealm != ticket.CRealm || !auth.CName.Equal(ticket.CName):
		return errors.New("the authenticator and the ticket name different principals")
	case auth.Cksum.CksumType != chksumtype.GSSAPI || len(auth.Cksum.Checksum) < checksumBytes:
		return errors.New("the authenticator is not meant for GSSAPI")
	case now.Sub(auth.CTime).Abs() > skew:
		return fmt.Errorf("the authenticator's time differs from the broker's clock by more than %v", skew)
	}
	return nil
}

// Exchange is the broker's side of one authentication.
type Exchange struct {
	acceptor        *Acceptor
	next            func(token []byte) (response []byte, err error)
	context         Context
	principal, user string
	isComplete      bool
}

// Begin starts an exchange. It does no I/O.
func (a *Acceptor) Begin() *Exchange {
	e := &Exchange{acceptor: a}
	e.next = e.acceptTicket
	return e
}

// Step implements security.GSSAPIStep.
func (e *Exchange) Step(token []byte) (response []byte, name string, isComplete bool, err error) {
	err = Guard(func() (err error) {
		response, err = e.next(token)
		return err
	})
	if e.isComplete {
		return nil, e.user, true, nil
	}
	return response, e.principal, false, err
}

func (e *Exchange) acceptTicket(token []byte) ([]byte, error) {
	a, request := e.acceptor, new(messages.APReq)
	message, isFramed := unframe(requestPrefix, token)
	if err := request.Unmarshal(message); err != nil || !isFramed {
		return nil, errors.New("the GSSAPI token is not a Kerberos 5 ticket")
	}
	if err := a.decrypt(&request.Ticket); err != nil {
		return nil, err
	}
	ticket, auth, now := &request.Ticket.DecryptedEncPart, &request.Authenticator, time.Now()
	client := Principal{ticket.CName.NameString, ticket.CRealm}
	e.principal = client.String()
	if err := a.verify(request, now); err != nil {
		return nil, err
	}
	user, err := a.rules.userOf(client)
	if err != nil {
		return nil, err
	}
	validUntil := auth.CTime.Add(a.config.LibDefaults.Clockskew)
	if err := replays.add(e.principal, request.EncryptedAuthenticator.Cipher, validUntil, now); err != nil {
		return nil, err
	}
	e.user = user
	e.context = Context{key: ticket.Key, sequence: uint32(auth.SeqNumber), isAcceptor: true, flags: gssapi.MICTokenFlagSentByAcceptor}
	if len(auth.SubKey.KeyValue) > 0 {
		e.context.key = auth.SubKey
	}
	if err := a.config.checkEnctype(e.context.key.KeyType); err != nil {
		return nil, fmt.Errorf("the subkey's %w", err)
	}
	if request.APOptions.At(flags.APOptionMutualRequired) != 0 || auth.Cksum.Checksum[flagsOffset]&gssapi.ContextFlagMutual != 0 {
		e.next = e.offerLayer
		return e.context.reply(request)
	}
	return e.offerLayer(nil)
}

func (e *Exchange) offerLayer(token []byte) ([]byte, error) {
	if len(token) > 0 {
		return nil, errors.New("the token after mutual authentication is not empty")
	}
	e.next = e.acceptLayer
	return e.context.SignLayer()
}

func (e *Exchange) acceptLayer(token []byte) ([]byte, error) {
	err := e.context.VerifyLayer(token)
	e.isComplete = err == nil
	return nil, err
}
