package kerberos_test

import (
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/jcmturner/gokrb5/v8/messages"
	"github.com/jcmturner/gokrb5/v8/types"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"

	"barnabas/net/brokertest"
	"barnabas/net/kerberos"
)

const (
	service = "kafka/127.0.0.1"
	enctype = etypeID.AES128_CTS_HMAC_SHA1_96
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

// realm is a broker whose clients find their tickets in a cache, and so need no KDC.
type realm struct {
	t                      *testing.T
	keys                   *keytab.Keytab
	keytab, cache, address string
}

func newRealm(t *testing.T) *realm {
	dir := filepath.ToSlash(t.TempDir())
	r := &realm{t: t, keys: keytab.New(), keytab: dir + "/keytab", cache: dir + "/cache"}
	check(r.keys.AddEntry(service, "A.TEST", "secret", time.Now(), 1, enctype))
	check(os.WriteFile(r.keytab, must(r.keys.Marshal()), 0o600))
	check(os.WriteFile(dir+"/krb5.conf", []byte("[libdefaults]\ndns_lookup_kdc = false"), 0o600))
	t.Setenv("KRB5_CONFIG", dir+"/krb5.conf")
	t.Setenv("KAFKA_OPTS", "")
	r.address = brokertest.Start(t, "listeners=SASL_PLAINTEXT://127.0.0.1:0", "sasl.enabled.mechanisms=GSSAPI,SCRAM-SHA-256",
		"listener.name.sasl_plaintext.gssapi.sasl.jaas.config=com.sun.security.auth.module.Krb5LoginModule required "+
			fmt.Sprintf(`useKeyTab=true keyTab=%q principal="%s@A.TEST";`, r.keytab, service),
		"authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer", "super.users=User:ann",
		"admin.password=secret", "connection.failed.authentication.delay.ms=0").Address()
	return r
}

// kinit writes a ticket cache of version 4, and returns a mechanism that reads it.
func (r *realm) kinit(principal string, lifetime time.Duration) sasl.Mechanism {
	name, realm := types.ParseSPNString(principal)
	start, end := time.Now().UTC().Add(-time.Hour), time.Now().UTC().Add(lifetime)
	ticket, key, err := messages.NewTicket(name, realm, types.NewPrincipalName(1, service), "A.TEST", types.NewKrbFlags(),
		r.keys, enctype, 1, start, start, end, end)
	check(err)
	cache := []byte{5, 4, 0, 0}
	put := func(values ...any) {
		for _, v := range values {
			if text, ok := v.(string); ok {
				cache, v = binary.BigEndian.AppendUint32(cache, uint32(len(text))), []byte(text)
			}
			cache = must(binary.Append(cache, binary.BigEndian, v))
		}
	}
	client := []any{int32(1), int32(1), realm, name.NameString[0]}
	put(client...)
	for _, server := range [][2]string{{"krbtgt", realm}, {"kafka", "127.0.0.1"}} {
		put(client...)
		put(int32(1), int32(2), realm, server[0], server[1], int16(enctype), string(key.KeyValue))
		put(uint32(start.Unix()), uint32(start.Unix()), uint32(end.Unix()), uint32(end.Unix()))
		put(false, [3]int32{}, string(must(ticket.Marshal())), "") // no flags, addresses or authorization data
	}
	check(os.WriteFile(r.cache, cache, 0o600))
	return kerberos.NewMechanism(kerberos.Login{Service: "kafka", UseTicketCache: true, TicketCache: r.cache}, os.Environ())
}

func (r *realm) client(m sasl.Mechanism) *kgo.Client {
	c := must(kgo.NewClient(kgo.SeedBrokers(r.address), kgo.SASL(m), kgo.DisableClientMetrics()))
	r.t.Cleanup(c.Close)
	return c
}

func TestPrincipalsBecomeUsers(t *testing.T) {
	r := newRealm(t)
	for principal, want := range map[string]string{
		"ann@A.TEST": "error code 0", "bob@A.TEST": "error code 31", "ann@B.TEST": "no rule in",
		"admin@A.TEST": "built-in user", "ANONYMOUS@A.TEST": "built-in user",
	} {
		broker := r.client(r.kinit(principal, time.Hour)).SeedBrokers()[0]
		response, err := kmsg.NewPtrDescribeClientQuotasRequest().RequestWith(t.Context(), broker)
		if err == nil {
			err = fmt.Errorf("error code %d", response.ErrorCode)
		}
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %s", principal, err, want)
		}
	}
}

func TestExpiredCacheIsReadAgain(t *testing.T) {
	r := newRealm(t)
	m := r.kinit("ann@A.TEST", -time.Minute)
	if _, _, err := m.Authenticate(t.Context(), r.address); !strings.Contains(fmt.Sprint(err), "no valid ticket") {
		t.Errorf("got %v, want no valid ticket", err)
	}
	r.kinit("ann@A.TEST", time.Hour)
	check(r.client(m).Ping(t.Context()))
}

// After SaslHandshake version 0, a client would take a response to its last token for the response
// to its next request.
func TestTokensWithoutHeaders(t *testing.T) {
	r := newRealm(t)
	conn := must(net.Dial("tcp", r.address))
	defer conn.Close()
	check(conn.SetDeadline(time.Now().Add(time.Minute)))
	receive := func() []byte {
		var size uint32
		check(binary.Read(conn, binary.BigEndian, &size))
		return must(io.ReadAll(io.LimitReader(conn, int64(size))))
	}
	request := func(m kmsg.Request) []byte {
		must(conn.Write(new(kmsg.RequestFormatter).AppendRequest(nil, m, 7)))
		return receive()
	}
	send := func(token []byte, err error) {
		check(err)
		must(conn.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(token))), token...)))
	}
	request(&kmsg.SASLHandshakeRequest{Mechanism: "GSSAPI"})
	session, token, err := r.kinit("ann@A.TEST", time.Hour).Authenticate(t.Context(), r.address)
	send(token, err)
	_, token, err = session.Challenge(receive())
	send(token, err)
	if got := request(&kmsg.MetadataRequest{Version: 1}); !strings.HasPrefix(string(got), "\x00\x00\x00\x07") {
		t.Errorf("got %q, want a Metadata response", got)
	}
}
