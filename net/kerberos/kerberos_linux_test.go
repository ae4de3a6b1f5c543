package kerberos_test

import (
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// The keytab becomes a pipe, which stalls a login until the test writes to it.
func TestLoginDoesNotBlockTheEventLoop(t *testing.T) {
	r := newRealm(t)
	ann := r.kinit("ann@A.TEST", time.Hour)
	established, stalled := r.client(ann).SeedBrokers()[0], r.client(ann)
	must(established.Request(t.Context(), kmsg.NewPtrMetadataRequest()))
	check(os.Remove(r.keytab))
	check(syscall.Mkfifo(r.keytab, 0o600))
	result := make(chan error)
	go func() { result <- stalled.Ping(t.Context()) }()
	pipe := must(os.OpenFile(r.keytab, os.O_WRONLY, 0)) // returns once the broker reads
	check(os.Remove(r.keytab))
	if _, err := established.Request(t.Context(), kmsg.NewPtrMetadataRequest()); err != nil {
		t.Errorf("a request during the login: %v", err)
	}
	must(pipe.Write(must(r.keys.Marshal())))
	check(pipe.Close())
	if err := <-result; err != nil {
		t.Errorf("the stalled login: %v", err)
	}
}
