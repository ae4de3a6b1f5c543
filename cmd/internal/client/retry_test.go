package client

import (
	"os"
	"testing"
	"testing/synctest"
	"time"
)

func TestRetryOutlastsAFrozenBroker(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		attempts := 0
		_, err := Retry(t.Context(), RetryTimeout, func() (none struct{}, err error) {
			if attempts++; attempts == 1 {
				<-time.After(2 * RetryTimeout)
				return none, os.ErrDeadlineExceeded
			}
			return none, nil
		})
		if err != nil {
			t.Errorf("after %d attempts: %v", attempts, err)
		}
	})
}
