//go:build linux

package main

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
	"golang.org/x/sync/errgroup"

	"barnabas/fuzz/harness"
)

// writeOrders writes N JSON objects of about 90 bytes to the file "orders", and to "keyed" the same
// after a unique key and a bar.
func writeOrders(t *trial) error {
	write := func(name string, hasKeys bool) error {
		file, err := os.Create(t.path(name))
		if err != nil {
			return err
		}
		w, random := bufio.NewWriter(file), rand.New(rand.NewPCG(1, 1))
		words := strings.Fields("teapot kettle mug saucer spoon tray sugar milk lemon biscuit")
		word := func() string { return words[random.IntN(len(words))] }
		for i := range t.size {
			if hasKeys {
				fmt.Fprintf(w, "key-%d|", i)
			}
			fmt.Fprintf(w, `{"id":%d,"customer":"c%d","item":"%s","qty":%d,"price":%d.%02d,"note":"%s %s"}`+"\n",
				i, random.IntN(1<<16), word(), random.IntN(9), random.IntN(100), random.IntN(100), word(), word())
		}
		return errors.Join(w.Flush(), file.Close())
	}
	return errors.Join(write("orders", false), write("keyed", true))
}

const (
	avroOrder = `{"type":"record","name":"Order","fields":[{"name":"id","type":"long"},{"name":"customer","type":"string"},
		{"name":"item","type":"string"},{"name":"qty","type":"int"},{"name":"price","type":"double"},{"name":"note","type":"string"}]}`
	protobufOrder = `syntax = "proto3";
		message Order { int64 id = 1; string customer = 2; string item = 3; int32 qty = 4; double price = 5; string note = 6; }`
	jsonOrder = `{"type":"object","properties":{"id":{"type":"integer"},"customer":{"type":"string"},"item":{"type":"string"},
		"qty":{"type":"integer"},"price":{"type":"number"},"note":{"type":"string"}}}`
)

// registerOrders also registers the orders' schema for the topics avro, protobuf and json.
func registerOrders(t *trial) error {
	url := t.brokers[0].registry
	return cmp.Or(writeOrders(t), t.register(url, "avro-value", "AVRO", avroOrder),
		t.register(url, "protobuf-value", "PROTOBUF", protobufOrder), t.register(url, "json-value", "JSON", jsonOrder))
}

// forEach calls do for 1 to N, several at a time, so that the broker can batch its syncs.
func (t *trial) forEach(do func(admin *kadm.Client, i int) error) error {
	client, err := kgo.NewClient(kgo.SeedBrokers(t.brokers[0].address))
	if err != nil {
		return err
	}
	defer client.Close()
	var calls errgroup.Group
	calls.SetLimit(32)
	for i := 1; i <= t.size; i++ {
		calls.Go(func() error { return do(kadm.NewClient(client), i) })
	}
	return calls.Wait()
}

// createGroups commits offsets for the groups g1 to gN.
func createGroups(t *trial) error {
	if _, err := t.execute(row{line: "barnabas topic create orders -p 6"}); err != nil {
		return err
	}
	return t.forEach(func(admin *kadm.Client, i int) error {
		var offsets kadm.Offsets
		for partition := range int32(6) {
			offsets.AddOffset("orders", partition, 0, -1)
		}
		return admin.CommitAllOffsets(t.ctx, fmt.Sprint("g", i), offsets)
	})
}

// openTransactions leaves a transaction open for each of the IDs t1 to tN.
func openTransactions(t *trial) error {
	if _, err := t.execute(row{line: "barnabas topic create orders -p 6"}); err != nil {
		return err
	}
	return t.forEach(func(_ *kadm.Client, i int) error {
		producer, err := kgo.NewClient(kgo.SeedBrokers(t.brokers[0].address), kgo.TransactionalID(fmt.Sprint("t", i)),
			kgo.TransactionTimeout(15*time.Minute))
		if err != nil {
			return err
		}
		defer producer.Close()
		if err := producer.BeginTransaction(); err != nil {
			return err
		}
		return producer.ProduceSync(t.ctx, &kgo.Record{Topic: "orders", Value: []byte("open")}).FirstErr()
	})
}

// setQuotas gives each of the users u1 to uN a quota, and writes their password to a file.
func setQuotas(t *trial) error {
	return cmp.Or(os.WriteFile(t.path("password"), []byte("a password for a benchmark\n"), 0o600),
		t.forEach(func(admin *kadm.Client, i int) error {
			altered, err := admin.AlterClientQuotas(t.ctx, []kadm.AlterClientQuotaEntry{{
				Entity: kadm.ClientQuotaEntity{{Type: "user", Name: new(fmt.Sprint("u", i))}},
				Ops:    []kadm.AlterClientQuotaOp{{Key: "producer_byte_rate", Value: 1e6}},
			}})
			if err != nil {
				return err
			}
			return altered[0].Err
		}))
}

// connectClients keeps N connections open, each with its own client ID.
func connectClients(t *trial) error {
	for i := range t.size {
		socket, err := net.Dial("tcp", t.brokers[0].address)
		if err != nil {
			return err
		}
		t.closers = append(t.closers, func() { socket.Close() })
		conn := harness.Conn{Conn: socket, ClientID: fmt.Sprint("client-", i), Timeout: t.timeout}
		if _, err := conn.RoundTrip(kmsg.NewPtrMetadataRequest()); err != nil {
			return err
		}
	}
	return nil
}

func (t *trial) poll(check func() error) error {
	return harness.Poll(t.ctx, 200*time.Millisecond, t.timeout, check)
}

// shrinksTo returns a wait until compaction has left a fraction of the bytes in the file "size".
func shrinksTo(fraction float64) func(*trial) error {
	return func(t *trial) error {
		text, err := os.ReadFile(t.path("size"))
		if err != nil {
			return err
		}
		var before float64
		if _, err := fmt.Sscan(string(text), &before); err != nil {
			return err
		}
		return t.poll(func() error {
			sum, err := t.scrape()
			if err == nil && sum("barnabas_log_size_bytes") > fraction*before {
				return fmt.Errorf("the logs still have %.0f of %.0f bytes", sum("barnabas_log_size_bytes"), before)
			}
			return err
		})
	}
}
