package disk

import (
	"crypto/rand"
	"unsafe"

	"golang.org/x/sys/windows"
	"golang.org/x/sys/windows/registry"
)

const (
	directWrite   = "WriteFile+FlushFileBuffers"
	bufferedWrite = directWrite
)

// fileSystem returns the type of the directory's file system.
func fileSystem(dir string) string {
	handle, err := createFile(dir, windows.FILE_READ_ATTRIBUTES, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS)
	if err != nil {
		return "unknown"
	}
	defer closeDescriptor(int(handle))
	var name [windows.MAX_PATH + 1]uint16
	if windows.GetVolumeInformationByHandle(handle, nil, 0, nil, nil, nil, &name[0], uint32(len(name))) != nil {
		return "unknown"
	}
	return windows.UTF16ToString(name[:])
}

// Space returns the size of the directory's file system and the space available to this user. Both
// are -1 if unknown.
func Space(dir string) (total, usable int64) {
	var size, available uint64
	name, err := windows.UTF16PtrFromString(nativePath(dir))
	if err != nil || windows.GetDiskFreeSpaceEx(name, &available, &size, nil) != nil {
		return -1, -1
	}
	return int64(size), int64(available)
}

// regCreateKeyEx can create a volatile key, which package registry cannot.
var regCreateKeyEx = windows.NewLazySystemDLL("advapi32.dll").NewProc("RegCreateKeyExW")

// bootID returns an ID that changes with each boot of the machine, or "". Windows has none, and its
// boot counter may not survive a power loss. So the first caller stores a random ID in a volatile
// registry key, which exists only in memory. A logoff or a race between two first callers also
// changes the ID, which only makes a recovery more conservative.
func bootID() string {
	const volatile = 1 // REG_OPTION_VOLATILE
	var key registry.Key
	status, _, _ := regCreateKeyEx.Call(
		uintptr(registry.CURRENT_USER), uintptr(unsafe.Pointer(windows.StringToUTF16Ptr(`Software\BarnabasBoot`))),
		0, 0, volatile, registry.QUERY_VALUE|registry.SET_VALUE, 0, uintptr(unsafe.Pointer(&key)), 0)
	if status != 0 {
		return ""
	}
	defer key.Close()
	id, _, err := key.GetStringValue("ID")
	if err == registry.ErrNotExist {
		id = rand.Text()
		err = key.SetStringValue("ID", id)
	}
	if err != nil {
		return ""
	}
	return id
}
