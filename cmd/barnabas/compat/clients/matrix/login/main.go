// Command login authenticates the Go clients of the matrix with each SASL mechanism, with a correct
// and a wrong password.
//
// BOOTSTRAP is a broker that requires SASL, LOGIN_USER is one of its users, LOGIN_PASSWORD_FILE
// holds the password, and LOGIN_AUTHORITY is the certificate of the broker's CA. A wrong password
// must fail promptly, since a timeout would suggest a network problem.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	kafkasasl "github.com/segmentio/kafka-go/sasl"
	kafkaplain "github.com/segmentio/kafka-go/sasl/plain"
	kafkascram "github.com/segmentio/kafka-go/sasl/scram"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"
	xdg "github.com/xdg-go/scram"
)

var (
	bootstrap = os.Getenv("BOOTSTRAP")
	user      = os.Getenv("LOGIN_USER")
	secured   = &tls.Config{RootCAs: x509.NewCertPool()}
)

// atOnce is the time within which a client must learn that it was rejected.
const atOnce = 5 * time.Second

func main() {
	content, err := os.ReadFile(os.Getenv("LOGIN_PASSWORD_FILE"))
	authority, err2 := os.ReadFile(os.Getenv("LOGIN_AUTHORITY"))
	if err := errors.Join(err, err2); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	secured.RootCAs.AppendCertsFromPEM(authority)
	password := strings.TrimSpace(string(content))
	clients := []struct {
		name string
		ask  func(mechanism, password string) error
	}{{"franz-go", franz}, {"sarama", ibm}, {"sarama of old", ibmOld}, {"kafka-go", segment}}
	failed := false
	for _, c := range clients {
		for _, mechanism := range []string{"SCRAM-SHA-256", "SCRAM-SHA-512", "PLAIN"} {
			if err := c.ask(mechanism, password); err != nil {
				fmt.Printf("%s, %s: %v\n", c.name, mechanism, err)
				failed = true
			}
			began := time.Now()
			err := c.ask(mechanism, password+"x")
			if took := time.Since(began); err == nil || errors.Is(err, context.DeadlineExceeded) || took > atOnce {
				fmt.Printf("%s, %s: a wrong password gives %v after %v\n", c.name, mechanism, err, took)
				failed = true
			}
		}
	}
	if failed {
		os.Exit(1)
	}
	fmt.Printf("%d Go clients authenticate with 3 mechanisms, and wrong passwords are rejected\n", len(clients))
}

func franz(mechanism, password string) error {
	m := map[string]sasl.Mechanism{
		"SCRAM-SHA-256": scram.Auth{User: user, Pass: password}.AsSha256Mechanism(),
		"SCRAM-SHA-512": scram.Auth{User: user, Pass: password}.AsSha512Mechanism(),
		"PLAIN":         plain.Auth{User: user, Pass: password}.AsMechanism(),
	}[mechanism]
	c, err := kgo.NewClient(kgo.SeedBrokers(bootstrap), kgo.DialTLSConfig(secured.Clone()), kgo.SASL(m), kgo.RequestRetries(0))
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), 2*atOnce)
	defer cancel()
	_, err = kmsg.NewPtrMetadataRequest().RequestWith(ctx, c)
	return err
}

func ibm(mechanism, password string) error { return ibmWith(sarama.V3_6_0_0, mechanism, password) }

// ibmOld authenticates as clients did before SaslAuthenticate, with raw SASL messages that have no
// request header.
func ibmOld(mechanism, password string) error { return ibmWith(sarama.V0_11_0_0, mechanism, password) }

func ibmWith(version sarama.KafkaVersion, mechanism, password string) error {
	c := sarama.NewConfig()
	c.Version, c.Metadata.Retry.Max = version, 0
	c.Net.TLS.Enable, c.Net.TLS.Config = true, secured.Clone()
	c.Net.SASL.Enable, c.Net.SASL.User, c.Net.SASL.Password, c.Net.SASL.Mechanism = true, user, password, sarama.SASLMechanism(mechanism)
	c.Net.SASL.Version = sarama.SASLHandshakeV1
	if !version.IsAtLeast(sarama.V1_0_0_0) {
		c.Net.SASL.Version, c.ApiVersionsRequest = sarama.SASLHandshakeV0, false
	}
	hash := xdg.SHA256
	if mechanism == "SCRAM-SHA-512" {
		hash = xdg.SHA512
	}
	c.Net.SASL.SCRAMClientGeneratorFunc = func() sarama.SCRAMClient { return &ibmScram{hash: hash} }
	client, err := sarama.NewClient([]string{bootstrap}, c)
	if err != nil {
		return err
	}
	return client.Close()
}

// ibmScram is the SCRAM client that sarama requires its users to supply.
type ibmScram struct {
	hash xdg.HashGeneratorFcn
	talk *xdg.ClientConversation
}

func (s *ibmScram) Begin(user, password, authorization string) error {
	client, err := s.hash.NewClient(user, password, authorization)
	if err == nil {
		s.talk = client.NewConversation()
	}
	return err
}

func (s *ibmScram) Step(challenge string) (string, error) { return s.talk.Step(challenge) }
func (s *ibmScram) Done() bool                            { return s.talk.Done() }

func segment(mechanism, password string) error {
	var m kafkasasl.Mechanism = kafkaplain.Mechanism{Username: user, Password: password}
	var err error
	switch mechanism {
	case "SCRAM-SHA-256":
		m, err = kafkascram.Mechanism(kafkascram.SHA256, user, password)
	case "SCRAM-SHA-512":
		m, err = kafkascram.Mechanism(kafkascram.SHA512, user, password)
	}
	if err != nil {
		return err
	}
	dialer := &kafka.Dialer{Timeout: 2 * atOnce, SASLMechanism: m, TLS: secured.Clone()}
	conn, err := dialer.Dial("tcp", bootstrap)
	if err != nil {
		return err
	}
	defer conn.Close()
	_, err = conn.Brokers()
	return err
}
