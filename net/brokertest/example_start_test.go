package brokertest_test

import (
	"context"
	"fmt"
	"log"
	"os"
	"slices"
	"testing"

	"github.com/twmb/franz-go/pkg/kgo"

	"barnabas/net/brokertest"
)

func ExampleStart() {
	t := new(exampleT) // in a test, use its *testing.T
	defer t.finish()

	broker := brokertest.Start(t)
	client, err := kgo.NewClient(kgo.SeedBrokers(broker.Address()), kgo.AllowAutoTopicCreation())
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	record, err := client.ProduceSync(context.Background(), &kgo.Record{Topic: "orders", Value: []byte("two teapots")}).First()
	fmt.Println("offset:", record.Offset, "error:", err)
	// Output: offset: 0 error: <nil>
}

// exampleT stands in for the *testing.T that an example lacks.
type exampleT struct {
	testing.TB
	cleanups []func()
}

func (*exampleT) Helper()                           {}
func (*exampleT) Logf(string, ...any)               {}
func (*exampleT) Errorf(format string, args ...any) { log.Panicf(format, args...) }
func (*exampleT) Fatalf(format string, args ...any) { log.Panicf(format, args...) }
func (*exampleT) Fatal(args ...any)                 { log.Panic(args...) }
func (t *exampleT) Cleanup(f func())                { t.cleanups = append(t.cleanups, f) }

func (t *exampleT) TempDir() string {
	dir, err := os.MkdirTemp("", "example")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return dir
}

func (t *exampleT) finish() {
	for _, f := range slices.Backward(t.cleanups) {
		f()
	}
}
