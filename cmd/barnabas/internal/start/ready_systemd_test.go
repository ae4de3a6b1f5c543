package main

import (
	"net"
	"path/filepath"
	"strings"
	"testing"
)

func TestSystemdIsToldThatTheBrokerIsReady(t *testing.T) {
	path := filepath.Join(t.TempDir(), "notify")
	socket, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: path, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer socket.Close()
	p := newStartTrial()
	p.environ = []string{"NOTIFY_SOCKET=" + path}
	p.serve = func(s site, _ <-chan struct{}) error { return s.ready(started{addresses: []string{"localhost:1"}}) }
	if code := p.guarded([]string{"start"}); code != exitDone {
		t.Fatalf("exit %d: %s", code, p.talk.String())
	}
	told := make([]byte, 100)
	n, err := socket.Read(told)
	if got := string(told[:n]); err != nil || got != "READY=1" {
		t.Errorf("systemd is told %q, %v", got, err)
	}
}

func TestABrokerThatCannotTellSystemdSaysSo(t *testing.T) {
	p := newStartTrial()
	p.environ = []string{"NOTIFY_SOCKET=" + filepath.Join(t.TempDir(), "nobody")}
	p.serve = func(s site, _ <-chan struct{}) error { return s.ready(started{addresses: []string{"localhost:1"}}) }
	if code := p.guarded([]string{"start"}); code != exitFailed || !strings.Contains(p.talk.last(), "could not tell systemd") {
		t.Errorf("exit %d: %s", code, p.talk.String())
	}
}
