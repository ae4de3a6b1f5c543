// Command kerberos produces with the GSSAPI mechanisms of franz-go and sarama, and then presents
// tickets that the broker must reject. It runs in the directory that .ci/parts/65-kerberos prepares,
// and takes the broker's address.
package main

import (
	"context"
	"errors"
	"log"
	"os"
	"time"

	"github.com/IBM/sarama"
	"github.com/jcmturner/gokrb5/v8/client"
	"github.com/jcmturner/gokrb5/v8/config"
	"github.com/jcmturner/gokrb5/v8/keytab"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/kerberos"
)

const (
	realm = "A.TEST"
	// briefLifetime exceeds the maxlife of the principal brief plus the clockskew.
	briefLifetime = 22 * time.Second
)

func check(err error) {
	if err != nil {
		log.Panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func login(user, service string) sasl.Mechanism {
	keys, krb5 := must(keytab.Load(user+".keytab")), must(config.Load("krb5.conf"))
	c := client.NewWithKeytab(user, realm, keys, krb5, client.DisablePAFXFAST(true))
	return kerberos.Auth{Client: c, Service: service}.AsMechanism()
}

// recorded sends the same first token on every connection.
type recorded struct {
	sasl.Mechanism
	session sasl.Session
	token   []byte
}

func record(ctx context.Context, m sasl.Mechanism) recorded {
	session, token, err := m.Authenticate(ctx, os.Args[1])
	check(err)
	return recorded{m, session, token}
}

func (r recorded) Authenticate(context.Context, string) (sasl.Session, []byte, error) {
	return r.session, r.token, nil
}

func connect(m sasl.Mechanism) *kgo.Client {
	return must(kgo.NewClient(kgo.SeedBrokers(os.Args[1]), kgo.SASL(m), kgo.DisableClientMetrics()))
}

func produceWithSarama() {
	c := sarama.NewConfig()
	c.Producer.Return.Successes = true
	c.Net.SASL.Enable, c.Net.SASL.Mechanism = true, sarama.SASLTypeGSSAPI
	c.Net.SASL.GSSAPI = sarama.GSSAPIConfig{
		AuthType: sarama.KRB5_KEYTAB_AUTH, KeyTabPath: "alice.keytab", KerberosConfigPath: "krb5.conf",
		ServiceName: "kafka", Username: "alice", Realm: realm, DisablePAFXFAST: true,
	}
	producer := must(sarama.NewSyncProducer(os.Args[1:], c))
	_, _, err := producer.SendMessage(&sarama.ProducerMessage{Topic: "greetings", Value: sarama.StringEncoder("sarama")})
	check(errors.Join(err, producer.Close()))
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	expectRejected := func(what string, m sasl.Mechanism) {
		if err := connect(m).Ping(ctx); !errors.Is(err, kerr.SaslAuthenticationFailed) {
			log.Panicf("%s: got %v, want SASL_AUTHENTICATION_FAILED", what, err)
		}
	}
	brief, expiry := record(ctx, login("brief", "kafka")), time.After(briefLifetime)
	alice := login("alice", "kafka")
	check(connect(alice).ProduceSync(ctx, &kgo.Record{Topic: "greetings", Value: []byte("franz-go")}).FirstErr())
	produceWithSarama()

	once := record(ctx, alice)
	check(connect(once).Ping(ctx))
	expectRejected("a replayed ticket", once)
	expectRejected("a ticket for another service", login("alice", "hdfs"))
	<-expiry
	expectRejected("an expired ticket", brief)
}
