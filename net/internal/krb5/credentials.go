package krb5

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/keytab"

	"barnabas/net/textfile"
)

// Principal is a Kerberos name, such as kafka/broker1@EXAMPLE.COM.
type Principal struct {
	Components []string
	Realm      string
}

// Name returns the principal without its realm.
func (p Principal) Name() string { return strings.Join(p.Components, "/") }

func (p Principal) String() string { return p.Name() + "@" + p.Realm }

// ParsePrincipal parses a name whose realm is optional.
func (c *Config) ParsePrincipal(text string) (Principal, error) {
	name, realm, _ := strings.Cut(text, "@")
	p := Principal{strings.Split(name, "/"), cmp.Or(realm, c.LibDefaults.DefaultRealm)}
	if p.Realm == "" {
		return p, fmt.Errorf("the principal %q has no realm, and krb5.conf has no default_realm", text)
	}
	return p, nil
}

// ReadFile parses a keytab or a ticket cache. It hides the parser's error, which can quote keys.
func ReadFile(kind, path string, unmarshal func([]byte) error) error {
	content, err := textfile.ReadBytes(strings.TrimPrefix(strings.TrimPrefix(path, "FILE:"), "file:"), textfile.MaxBytes)
	if err != nil {
		return fmt.Errorf("cannot read the %s: %w", kind, err)
	}
	if err := Guard(func() error { return unmarshal(slices.Clip(content)) }); err != nil {
		return fmt.Errorf("%s is not a %s, or is truncated", path, kind)
	}
	return nil
}

// ReadKeytab returns the principal's keys of permitted types. There is at least one.
func (c *Config) ReadKeytab(path string, p Principal) (*keytab.Keytab, error) {
	all, own := keytab.New(), keytab.New()
	if err := ReadFile("keytab", path, all.Unmarshal); err != nil {
		return nil, err
	}
	for _, e := range all.Entries {
		isOwn := e.Principal.Realm == p.Realm && slices.Equal(e.Principal.Components, p.Components)
		if isOwn && c.checkEnctype(e.Key.KeyType) == nil {
			own.Entries = append(own.Entries, e)
		}
	}
	if len(own.Entries) == 0 {
		return nil, fmt.Errorf("the keytab %s has no permitted AES key of %q; see klist -ke", path, p)
	}
	return own, nil
}

func (c *Config) checkEnctype(id int32) error {
	if !slices.Contains(c.LibDefaults.PermittedEnctypeIDs, id) {
		return fmt.Errorf("encryption type %d is not permitted; use an AES type within permitted_enctypes", id)
	}
	return nil
}

// Guard converts a panic to an error, because gokrb5 does not check the lengths of all its inputs.
func Guard(f func() error) (err error) {
	defer func() {
		if cause := recover(); cause != nil {
			err = fmt.Errorf("malformed Kerberos message: %v", cause)
		}
	}()
	return f()
}
