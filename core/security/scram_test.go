package security_test

import (
	"encoding/base64"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/xdg-go/scram"

	"barnabas/core/security"
)

// TestTheExampleOfTheRFC replays the exchange in RFC 7677, section 3, byte for byte on both sides.
func TestTheExampleOfTheRFC(t *testing.T) {
	const (
		first     = "n,,n=user,r=rOprNGfwEbeRWgbNEkqO"
		challenge = "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096"
		last      = "c=biws,r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ="
		end       = "v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="
	)
	salt, _ := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	salted := security.ScramSHA256.Salt("pencil", salt, 4096)

	client := security.NewScramClient(security.ScramSHA256, "user", "rOprNGfwEbeRWgbNEkqO")
	server, err := security.BeginScram(security.ScramSHA256, []byte(first))
	if err != nil || server.User != "user" {
		t.Fatalf("user %q, %v", server.User, err)
	}
	said := []string{string(client.First())}
	said = append(said, string(server.Challenge(security.ScramSHA256.Credential(salted, salt, 4096), "%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0")))
	if _, _, err := client.Read([]byte(said[1])); err != nil {
		t.Fatal(err)
	}
	said = append(said, string(client.Prove(salted)))
	answer, err := server.Finish([]byte(said[2]))
	if err != nil {
		t.Fatal(err)
	}
	said = append(said, string(answer))
	for i, want := range []string{first, challenge, last, end} {
		if said[i] != want {
			t.Errorf("message %d: %s\nwant       %s", i, said[i], want)
		}
	}
	if err := client.Check(answer); err != nil {
		t.Error(err)
	}
}

// trickyCredentials are names and passwords that need escaping or are not ASCII.
var trickyCredentials = [][2]string{{"billing", "secret"}, {"a,b=c", "p=1,q"}, {"=2C", "=3D"}, {"Jürgen", "grün"}, {"CN=a,O=b", " "}}

var mechanisms = map[security.Scram]scram.HashGeneratorFcn{security.ScramSHA256: scram.SHA256, security.ScramSHA512: scram.SHA512}

func TestThirdPartyClientsAuthenticate(t *testing.T) {
	for kind, theirs := range mechanisms {
		for _, p := range trickyCredentials {
			salt := []byte("salt")
			credential := kind.Credential(kind.Salt(p[1], salt, security.IterationsMin), salt, security.IterationsMin)
			for _, password := range []string{p[1], p[1] + "x"} {
				client, err := theirs.NewClient(p[0], password, "")
				if err != nil {
					t.Fatal(err)
				}
				talk := client.NewConversation()
				first, err := talk.Step("")
				if err != nil {
					t.Fatal(err)
				}
				server, err := security.BeginScram(kind, []byte(first))
				if err != nil || server.User != p[0] {
					t.Fatalf("%v: user %q, %v", kind, p[0], err)
				}
				last, err := talk.Step(string(server.Challenge(credential, "nonce")))
				if err != nil {
					t.Fatal(err)
				}
				answer, err := server.Finish([]byte(last))
				if password != p[1] {
					if !errors.Is(err, security.ErrAuthenticationFailed) {
						t.Errorf("%v, %q: a wrong password gives %v", kind, p[0], err)
					}
					continue
				}
				if err != nil {
					t.Fatalf("%v, %q: %v", kind, p[0], err)
				}
				if _, err := talk.Step(string(answer)); err != nil || !talk.Valid() {
					t.Errorf("%v, %q: the client does not trust the server: %v", kind, p[0], err)
				}
			}
		}
	}
}

func TestClientAuthenticatesToThirdPartyServers(t *testing.T) {
	for kind, theirs := range mechanisms {
		for _, p := range trickyCredentials {
			server, err := theirs.NewServer(func(string) (scram.StoredCredentials, error) {
				client, err := theirs.NewClient(p[0], p[1], "")
				if err != nil {
					return scram.StoredCredentials{}, err
				}
				return client.GetStoredCredentialsWithError(scram.KeyFactors{Salt: "salt", Iters: 4096})
			})
			if err != nil {
				t.Fatal(err)
			}
			talk := server.NewConversation()
			client := security.NewScramClient(kind, p[0], "abc")
			challenge, err := talk.Step(string(client.First()))
			if err != nil {
				t.Fatal(err)
			}
			salt, iterations, err := client.Read([]byte(challenge))
			if err != nil {
				t.Fatal(err)
			}
			answer, err := talk.Step(string(client.Prove(kind.Salt(p[1], salt, iterations))))
			if err != nil || !talk.Valid() || talk.Username() != p[0] {
				t.Fatalf("%v, %q: %v", kind, p[0], err)
			}
			if err := client.Check([]byte(answer)); err != nil {
				t.Errorf("%v, %q: %v", kind, p[0], err)
			}
		}
	}
}

func TestInvalidAuthenticationIsRejected(t *testing.T) {
	for first, want := range map[string]string{
		"":                                   "is truncated",
		"n,,":                                "lacks a user name",
		"n,,n=a":                             "lacks a user name",
		"n,,r=1,n=a":                         "lacks a user name",
		"n,,n=,r=1":                          "empty",
		"n,,n=a=b,r=1":                       "=3D",
		"n,a=root,n=a,r=1":                   "must match the authenticated user",
		"p=tls-unique,,n=a,r=1":              "channel binding",
		"n,,n=a,r=" + strings.Repeat(",", 3): "lacks a user name",
	} {
		if _, err := security.BeginScram(security.ScramSHA256, []byte(first)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: %v, want %q", first, err, want)
		}
	}
	salt := []byte("salt")
	salted := security.ScramSHA256.Salt("secret", salt, 4096)
	client := security.NewScramClient(security.ScramSHA256, "a", "mine")
	server, _ := security.BeginScram(security.ScramSHA256, client.First())
	if _, _, err := client.Read(server.Challenge(security.ScramSHA256.Credential(salted, salt, 4096), "yours")); err != nil {
		t.Fatal(err)
	}
	good := string(client.Prove(salted))
	for _, last := range []string{
		"", "c=biws,r=mineyours", strings.Replace(good, "mineyours", "mine", 1), strings.Replace(good, "mineyours", "mineyoursx", 1),
		strings.Replace(good, "biws", "eSws", 1), good[:len(good)-8], good + "=",
	} {
		if _, err := server.Finish([]byte(last)); err == nil {
			t.Errorf("%q was accepted", last)
		}
	}
	if _, err := server.Finish([]byte(good)); err != nil {
		t.Errorf("the correct message was rejected: %v", err)
	}
}

func TestAFalseServerIsLeft(t *testing.T) {
	for _, challenge := range []string{
		"", "r=mine,s=c2FsdA==,i=4096", "r=yours,s=c2FsdA==,i=4096", "r=mineyours,s=?,i=4096", "r=mineyours,s=c2FsdA==,i=4095",
		"r=mineyours,s=c2FsdA==,i=2000000000", "r=mineyours,s=c2FsdA==",
	} {
		client := security.NewScramClient(security.ScramSHA256, "a", "mine")
		if _, _, err := client.Read([]byte(challenge)); err == nil {
			t.Errorf("%q was accepted", challenge)
		}
	}
	client := security.NewScramClient(security.ScramSHA256, "a", "mine")
	if _, _, err := client.Read([]byte("r=mineyours,s=c2FsdA==,i=4096")); err != nil {
		t.Fatal(err)
	}
	client.Prove([]byte("salted"))
	for _, answer := range []string{"", "v=", "v=c2FsdA==", "e=other-error"} {
		if client.Check([]byte(answer)) == nil {
			t.Errorf("%q was accepted as a server signature", answer)
		}
	}
}

func TestADecoyLooksLikeAUser(t *testing.T) {
	for _, kind := range security.Scrams() {
		d, again, other := kind.Decoy([]byte("s"), "a"), kind.Decoy([]byte("s"), "a"), kind.Decoy([]byte("s"), "b")
		if fmt.Sprint(d) != fmt.Sprint(again) || string(d.Salt) == string(other.Salt) || len(d.Salt) != security.SaltBytes {
			t.Errorf("%v: %v, %v, %v", kind, d, again, other)
		}
		if kind.Verify(d, kind.Salt("", d.Salt, d.Iterations)) {
			t.Errorf("%v: a password matches a decoy", kind)
		}
	}
}

func TestPlain(t *testing.T) {
	user, password, err := security.ReadPlain(security.WritePlain("a", "b"))
	if user != "a" || password != "b" || err != nil {
		t.Errorf("%q %q %v", user, password, err)
	}
	for _, message := range []string{"", "a", "\x00a\x00", "\x00\x00b", "root\x00a\x00b", "\x00a\x00b\x00c"} {
		if _, _, err := security.ReadPlain([]byte(message)); err == nil {
			t.Errorf("%q was accepted", message)
		}
	}
}

func FuzzScram(f *testing.F) {
	f.Add("n,,n=a,r=1", "c=biws,r=12,p=c2FsdA==")
	f.Fuzz(func(t *testing.T, first, last string) {
		server, err := security.BeginScram(security.ScramSHA256, []byte(first))
		if err != nil {
			return
		}
		server.Challenge(security.ScramSHA256.Decoy(nil, server.User), "2")
		if _, err := server.Finish([]byte(last)); err == nil {
			t.Errorf("%q and %q authenticated as %q, which must be impossible", first, last, server.User)
		}
	})
}
