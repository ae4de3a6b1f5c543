package start

import (
	"fmt"
	"net"
	"strings"
)

// notifySystemd tells systemd, if it started this process and waits for that (Type=notify), that the broker takes records.
func notifySystemd(environ []string) error {
	for _, variable := range environ {
		path, found := strings.CutPrefix(variable, "NOTIFY_SOCKET=")
		if !found || path == "" {
			continue
		}
		// A name that begins with @ is one of Linux without a file; package net writes it in the same way.
		socket, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: path, Net: "unixgram"})
		if err != nil {
			return fmt.Errorf("could not tell systemd that the broker is ready: %w", err)
		}
		defer socket.Close()
		if _, err := socket.Write([]byte("READY=1")); err != nil {
			return fmt.Errorf("could not tell systemd that the broker is ready: %w", err)
		}
	}
	return nil
}
