package shell

import (
	"context"
	"os/exec"
	"syscall"
)

// Command sets the whole command line, because cmd.exe does not understand Go's quoting.
func Command(ctx context.Context, command string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, "cmd.exe")
	cmd.SysProcAttr = &syscall.SysProcAttr{CmdLine: `cmd.exe /S /C "` + command + `"`}
	return cmd
}
