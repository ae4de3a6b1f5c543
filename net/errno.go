package net

import (
	"errors"
	"runtime"
	"slices"
	"syscall"
)

// windowsErrnos maps POSIX errors to the Winsock and Win32 errors that mean the same.
var windowsErrnos = map[syscall.Errno][]syscall.Errno{
	syscall.EPROTONOSUPPORT: {10043},
	syscall.EAFNOSUPPORT:    {10047},
	syscall.EADDRINUSE:      {10048},
	syscall.EADDRNOTAVAIL:   {10049},
	syscall.ECONNRESET:      {10053, 10054, 64}, // WSAECONNABORTED, WSAECONNRESET, ERROR_NETNAME_DELETED
	syscall.ECONNREFUSED:    {10061, 1225},      // WSAECONNREFUSED, ERROR_CONNECTION_REFUSED
}

// HasErrno is errors.Is for a socket error such as syscall.ECONNREFUSED. It also works on Windows,
// where sockets never return those constants.
func HasErrno(err error, posix syscall.Errno) bool {
	var number syscall.Errno
	return errors.Is(err, posix) ||
		runtime.GOOS == "windows" && errors.As(err, &number) && slices.Contains(windowsErrnos[posix], number)
}
