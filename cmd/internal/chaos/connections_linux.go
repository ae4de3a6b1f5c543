package chaos

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"
)

// findProcesses returns the children of this process that have one of the environment variables,
// and their descendants.
func findProcesses(variables []string) (pids []string) {
	children := make(map[string][]string)
	files, _ := filepath.Glob("/proc/[0-9]*/stat")
	for _, file := range files {
		stat, _ := os.ReadFile(file) // PID (NAME) STATE PARENT ...
		if fields := strings.Fields(string(stat[bytes.LastIndexByte(stat, ')')+1:])); len(fields) > 1 {
			children[fields[1]] = append(children[fields[1]], filepath.Base(filepath.Dir(file)))
		}
	}
	for _, pid := range children[strconv.Itoa(os.Getpid())] {
		environ, _ := os.ReadFile("/proc/" + pid + "/environ")
		if slices.ContainsFunc(variables, func(v string) bool { return bytes.Contains(environ, []byte(v+"\x00")) }) {
			pids = append(pids, pid)
		}
	}
	for at := 0; at < len(pids); at++ {
		pids = append(pids, children[pids[at]]...)
	}
	return pids
}

// listServers returns the addresses to which the processes are connected, except for their own.
func listServers(pids []string) []string {
	sockets := make(map[string]bool) // by inode
	for _, pid := range pids {
		links, _ := filepath.Glob("/proc/" + pid + "/fd/*")
		for _, link := range links {
			target, _ := os.Readlink(link)
			if inode, isSocket := strings.CutPrefix(target, "socket:["); isSocket {
				sockets[strings.TrimSuffix(inode, "]")] = true
			}
		}
	}
	if len(sockets) == 0 {
		return nil
	}
	return append(listTCPServers(sockets), listUnixServers(sockets)...)
}

func listTCPServers(sockets map[string]bool) (servers []string) {
	const localAt, remoteAt, stateAt, inodeAt, established, listening = 1, 2, 3, 9, "01", "0A"
	var connections [][2]netip.AddrPort
	ownPorts := make(map[uint16]bool)
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		table, _ := os.ReadFile(file)
		for line := range strings.Lines(string(table)) {
			switch row := strings.Fields(line); {
			case len(row) <= inodeAt || !sockets[row[inodeAt]]:
			case row[stateAt] == listening:
				ownPorts[parseSocketAddress(row[localAt]).Port()] = true
			case row[stateAt] == established:
				connections = append(connections, [2]netip.AddrPort{parseSocketAddress(row[localAt]), parseSocketAddress(row[remoteAt])})
			}
		}
	}
	for _, c := range connections {
		local, remote := c[0], c[1]
		isToItself := ownPorts[remote.Port()] && remote.Addr() == local.Addr()
		if !ownPorts[local.Port()] && !isToItself {
			servers = append(servers, remote.String())
		}
	}
	return servers
}

// parseSocketAddress parses HOST:PORT in hexadecimal. The host is 32-bit words in native order.
func parseSocketAddress(text string) netip.AddrPort {
	hostText, portText, _ := strings.Cut(text, ":")
	var raw []byte
	for digits := range slices.Chunk([]byte(hostText), 8) {
		word, _ := strconv.ParseUint(string(digits), 16, 32)
		raw = binary.NativeEndian.AppendUint32(raw, uint32(word))
	}
	host, _ := netip.AddrFromSlice(raw)
	port, _ := strconv.ParseUint(portText, 16, 16)
	return netip.AddrPortFrom(host.Unmap(), uint16(port))
}

// systemSocket matches the servers for logs and name lookups, which store no records.
var systemSocket = regexp.MustCompile(`^/dev/log$|/(systemd|dbus|nscd|sss)/`)

// listUnixServers returns the paths of the sockets' peers. Only sock_diag(7) tells those.
func listUnixServers(sockets map[string]bool) (servers []string) {
	const inodeAt, attributesAt, nameAttribute, peerAttribute = 4, 16, 0, 2
	order := binary.NativeEndian
	for _, message := range dumpUnixSockets() {
		var name, peer string
		for rest := message[attributesAt:]; len(rest) >= unix.SizeofRtAttr; {
			size := int(order.Uint16(rest))
			switch value := rest[unix.SizeofRtAttr:size]; order.Uint16(rest[2:]) {
			case nameAttribute:
				name = string(bytes.Trim(value, "\x00"))
			case peerAttribute:
				peer = fmt.Sprint(order.Uint32(value))
			}
			rest = rest[min(len(rest), (size+unix.RTA_ALIGNTO-1)&^(unix.RTA_ALIGNTO-1)):]
		}
		isOwn := sockets[fmt.Sprint(order.Uint32(message[inodeAt:]))]
		if name != "" && sockets[peer] && !isOwn && !systemSocket.MatchString(name) {
			servers = append(servers, name)
		}
	}
	return servers
}

// dumpUnixSockets returns a unix_diag_msg for each connected socket, as far as the kernel allows.
func dumpUnixSockets() (all [][]byte) {
	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_SOCK_DIAG)
	if err != nil {
		return nil
	}
	defer unix.Close(fd)
	const established, showName, showPeer = 1 << 1, 1, 4
	request := struct {
		unix.NlMsghdr
		Family              uint8
		_                   [3]byte
		States, Inode, Show uint32
		_                   [8]byte
	}{Family: unix.AF_UNIX, States: established, Show: showName | showPeer}
	request.Len, request.Type, request.Flags = uint32(binary.Size(request)), unix.SOCK_DIAG_BY_FAMILY, unix.NLM_F_REQUEST|unix.NLM_F_DUMP
	encoded, _ := binary.Append(nil, binary.NativeEndian, request) // its size is fixed
	_, err = unix.Write(fd, encoded)
	for err == nil {
		var n int
		buffer := make([]byte, 32<<10)
		n, err = unix.Read(fd, buffer)
		messages, _ := syscall.ParseNetlinkMessage(buffer[:max(n, 0)])
		for _, m := range messages {
			if m.Header.Type != unix.SOCK_DIAG_BY_FAMILY { // the end, or an error
				return all
			}
			all = append(all, m.Data)
		}
	}
	return all
}
