package start

import (
	"fmt"
	"net"
	"strings"
)

// notifySystemd sends READY=1 if the process runs as a systemd service of Type=notify.
func notifySystemd(environ []string) error {
	for _, variable := range environ {
		path, found := strings.CutPrefix(variable, "NOTIFY_SOCKET=")
		if !found || path == "" {
			continue
		}
		// A leading @ denotes a Linux abstract socket, in package net as well.
		socket, err := net.DialUnix("unixgram", nil, &net.UnixAddr{Name: path, Net: "unixgram"})
		if err != nil {
			return fmt.Errorf("could not notify systemd that the broker is ready: %w", err)
		}
		defer socket.Close()
		if _, err := socket.Write([]byte("READY=1")); err != nil {
			return fmt.Errorf("could not notify systemd that the broker is ready: %w", err)
		}
	}
	return nil
}
