package start

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"

	"barnabas/core/config"
	"barnabas/core/env"
)

// explainStartError appends a remedy to common startup errors.
func explainStartError(err error, settings *config.Settings) error {
	dir := settings.DataDir()
	switch {
	case errors.Is(err, env.ErrAddressInUse):
		return fmt.Errorf("%w: another program listens there; stop it, or take another port with --listen (port 0: a free one)", err)
	case errors.Is(err, env.ErrLocked):
		return fmt.Errorf("%w: another broker runs in %s; stop it, or take another folder with --data", err, dir)
	case errors.Is(err, os.ErrPermission) && errors.As(err, new(*net.OpError)):
		return fmt.Errorf("%w: ports below 1024 take a right of their own; take a higher one", err)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("%w: the data folder is %s; give this user the right to it, or take another with --data", err, dir)
	case errors.Is(err, env.ErrNoSpace):
		return fmt.Errorf("%w: make room for %s, or take another folder with --data", err, dir)
	case errors.Is(err, env.ErrTooManyFiles):
		return fmt.Errorf("%w: let this process open more (ulimit -n, LimitNOFILE of systemd)", err)
	}
	if file := firstNonDirectory(dir); file != "" {
		return fmt.Errorf("%w: %s is no folder; take another one with --data", err, file)
	}
	return err
}

// firstNonDirectory returns the prefix of dir that exists but is not a directory, or "".
func firstNonDirectory(dir string) string {
	for {
		info, err := os.Stat(dir)
		parent := filepath.Dir(dir)
		switch {
		case err == nil && info.IsDir():
			return ""
		case err == nil:
			return dir
		case parent == dir:
			return ""
		}
		dir = parent
	}
}
