// Command ipquotas prints how the broker at a loopback address validates and enforces connection
// quotas. .ci/parts/66-ip-quotas compares its output for Kafka and Barnabas, after giving 127.0.0.2
// a quota of 2.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math"
	"net"
	"os"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

const rateKey = "connection_creation_rate"

type operation = kmsg.AlterClientQuotasRequestEntryOp

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

// alter changes the quota of an entity, which is a list of TYPE=NAME, or of TYPE for a default.
func alter(c *kgo.Client, entity string, op operation, validateOnly bool) {
	entry := kmsg.AlterClientQuotasRequestEntry{Ops: []operation{op}}
	for part := range strings.SplitSeq(entity, ",") {
		kind, name, hasName := strings.Cut(part, "=")
		e := kmsg.AlterClientQuotasRequestEntryEntity{Type: kind}
		if hasName {
			e.Name = &name
		}
		entry.Entity = append(entry.Entity, e)
	}
	request := kmsg.AlterClientQuotasRequest{Entries: []kmsg.AlterClientQuotasRequestEntry{entry}, ValidateOnly: validateOnly}
	response := must(request.RequestWith(context.Background(), c))
	fmt.Printf("%s %s=%v remove=%t: error code %d\n", entity, op.Key, op.Value, op.Remove, response.Entries[0].ErrorCode)
	if !validateOnly {
		time.Sleep(2 * time.Second) // Kafka responds before its broker applies the change
	}
}

// isServed reports whether a new connection from the address gets a response.
func isServed(from string) bool {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(from)}}
	conn := must(dialer.Dial("tcp", os.Args[1]))
	defer conn.Close()
	_ = conn.SetDeadline(time.Now().Add(10 * time.Second))
	_, _ = conn.Write(new(kmsg.RequestFormatter).AppendRequest(nil, &kmsg.ApiVersionsRequest{}, 1))
	_, err := conn.Read(make([]byte, 1))
	if errors.Is(err, os.ErrDeadlineExceeded) {
		log.Panicf("a connection from %s is neither served nor closed", from)
	}
	return err == nil
}

// burst connects until a connection is closed. It prints the count in tens, because Kafka admits up
// to a second's worth more, depending on how long the burst takes.
func burst(from string) {
	for served := range 100 {
		start := time.Now()
		if !isServed(from) {
			fmt.Printf("%s: %d or a few more served, then one closed; within 2s: %t\n", from, served/10*10, time.Since(start) < 2*time.Second)
			return
		}
	}
	fmt.Printf("%s: all served\n", from)
}

func main() {
	c := must(kgo.NewClient(kgo.SeedBrokers(os.Args[1])))
	defer c.Close()
	for _, entity := range []string{
		"ip", "ip=", "ip=192.0.2.1", "ip=::1", "ip=[::1]", "ip=localhost", "ip=192.0.2.256", "ip=192.0.2.0/24", "ip=192.0.2.1:9",
		"ip=*", "ip=a b", "ip,user", "client-id=a,ip=192.0.2.1", "user=a",
	} {
		alter(c, entity, operation{Key: rateKey, Value: 5}, true)
		alter(c, entity, operation{Key: rateKey, Remove: true}, true)
	}
	for _, value := range []float64{-1, 0, 0.5, 1, 1.5, math.MaxInt32, math.MaxInt32 + 1, math.Inf(1)} {
		alter(c, "ip=192.0.2.1", operation{Key: rateKey, Value: value}, true)
	}
	alter(c, "ip=192.0.2.1", operation{Key: "producer_byte_rate", Value: 5}, true)

	burst("127.0.0.2")
	burst("127.0.0.3")
	time.Sleep(4 * time.Second)
	burst("127.0.0.2") // the first burst still counts
	alter(c, "ip=localhost", operation{Key: rateKey, Value: 1000}, false)
	alter(c, "ip", operation{Key: rateKey, Value: 1}, false)
	alter(c, "ip=::ffff:127.0.0.6", operation{Key: rateKey, Value: 3}, false)
	for _, from := range []string{"127.0.0.1", "127.0.0.4", "127.0.0.5", "127.0.0.6"} {
		burst(from)
	}
	alter(c, "ip", operation{Key: rateKey, Remove: true}, false)
	burst("127.0.0.4")
	time.Sleep(6 * time.Second)
	burst("127.0.0.2") // all earlier windows have expired
}
