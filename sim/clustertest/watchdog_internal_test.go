package clustertest

import (
	"strings"
	"testing"
)

// Sample stack traces, so that no process has to hang for this test.
const blockedStack = `sync.runtime_SemacquireRWMutexR(0x0?, 0x0?, 0x0?)
	/usr/local/go/src/runtime/sema.go:100 +0x25
sync.(*RWMutex).RLock(...)
	/usr/local/go/src/sync/rwmutex.go:74
mine/shop.(*Shop).Price(0xd5025646008, {0x1, 0x2})
	/home/me/shop/shop.go:31 +0x31
created by mine/shop.Open in goroutine 6
	/home/me/shop/shop.go:12 +0x73
`

const holderStack = `time.Sleep(0x3b9aca00)
	/usr/local/go/src/runtime/time.go:361 +0x145
mine/shop.(*Shop).restock.func1()
	/home/me/shop/shop.go:45 +0x78
created by mine/shop.Open in goroutine 6
	/home/me/shop/shop.go:13 +0x73
`

func TestStallDetection(t *testing.T) {
	waits, holds := parseGoroutine("sync.RWMutex.RLock", blockedStack), parseGoroutine("sleep (durable)", holderStack)
	real, works := parseGoroutine("IO wait", holderStack), parseGoroutine("runnable", holderStack)
	for _, c := range []struct {
		all     []goroutine
		says    string
		forever bool
	}{
		{[]goroutine{holds, waits}, "/home/me/shop/shop.go:31 in shop.(*Shop).Price: waits for a lock\n" +
			"\t/home/me/shop/shop.go:45 in shop.(*Shop).restock.func1: probably holds that lock, and is blocked (sleep)\n", true},
		{[]goroutine{real, holds}, "shop.go:45 in shop.(*Shop).restock.func1: is blocked outside the simulation (IO wait)", false},
		{[]goroutine{waits, works}, "", false},
	} {
		if reason, forever := diagnoseHang(c.all); !strings.Contains(reason, c.says) || (reason == "") != (c.says == "") || forever != c.forever {
			t.Errorf("permanent: %t, got:\n%s\nwant:\n%s", forever, reason, c.says)
		}
	}
	if waits.createdBy.String() != "/home/me/shop/shop.go:12 in shop.Open" {
		t.Errorf("started at %s", waits.createdBy)
	}
}
