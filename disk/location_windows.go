package disk

import (
	"fmt"

	"golang.org/x/sys/windows"
)

// fileIdentity returns the file's file index.
func fileIdentity(path string) string {
	handle, err := createFile(path, windows.FILE_READ_ATTRIBUTES, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS)
	if err != nil {
		return ""
	}
	defer closeDescriptor(int(handle))
	var info windows.ByHandleFileInformation
	if windows.GetFileInformationByHandle(handle, &info) != nil {
		return ""
	}
	return fmt.Sprintf("%d.%d", info.FileIndexHigh, info.FileIndexLow)
}

// deviceIdentity returns no parts on this system.
func deviceIdentity(string) []string { return nil }
