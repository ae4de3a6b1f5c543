package main

import (
	"context"
	"errors"
	"io"
	"net"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
)

func TestOnlyErrorsOfProcessFaultsAreTransient(t *testing.T) {
	for err, want := range map[error]bool{
		context.DeadlineExceeded: true,
		io.EOF:                   true,
		&net.OpError{Op: "dial", Err: syscall.ECONNREFUSED}: true,
		kerr.NotLeaderForPartition:                          true,

		kerr.OffsetOutOfRange:      false,
		kerr.CorruptMessage:        false,
		kerr.KafkaStorageError:     false,
		&kgo.ErrDataLoss{}:         false,
		errors.New("crc mismatch"): false,
	} {
		if got := isTransient(err); got != want {
			t.Errorf("isTransient(%v): got %t, want %t", err, got, want)
		}
	}
}
