package disk

import (
	"fmt"

	"golang.org/x/sys/windows"
)

// locationOf returns env.DiskDescription.Location, which is the directory's file index.
func locationOf(dir string) string {
	handle, err := createFile(dir, windows.FILE_READ_ATTRIBUTES, windows.OPEN_EXISTING, windows.FILE_FLAG_BACKUP_SEMANTICS)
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
