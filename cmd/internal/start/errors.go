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
	case errors.Is(err, env.ErrAddressInUse) && len(settings.ControllerListeners()) > 0:
		// --listen would replace the controller listeners too.
		return fmt.Errorf("%w: another program is listening there; stop it, or change the port in the config listeners", err)
	case errors.Is(err, env.ErrAddressInUse):
		return fmt.Errorf("%w: another program is listening there; stop it, or choose another port with --listen (0 for a free one)", err)
	case errors.Is(err, env.ErrLocked):
		return fmt.Errorf("%w: another broker is running in %s; stop it, or choose another directory with --data", err, dir)
	case errors.Is(err, os.ErrPermission) && errors.As(err, new(*net.OpError)):
		return fmt.Errorf("%w: ports below 1024 need privileges; choose a higher port", err)
	case errors.Is(err, os.ErrPermission):
		return fmt.Errorf("%w: give this user access to the data directory %s, or choose another with --data", err, dir)
	case errors.Is(err, env.ErrNoSpace):
		return fmt.Errorf("%w: free up space for %s, or choose another directory with --data", err, dir)
	case errors.Is(err, env.ErrTooManyFiles):
		return fmt.Errorf("%w: raise the open file limit (ulimit -n, or LimitNOFILE in systemd)", err)
	}
	if file := firstNonDirectory(dir); file != "" {
		return fmt.Errorf("%w: %s is not a directory; choose another with --data", err, file)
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
