package quorum

import (
	"strconv"
	"strings"
)

// joinAddress returns HOST:PORT, with an IPv6 host in brackets.
func joinAddress(host string, port uint16) string {
	if strings.ContainsRune(host, ':') {
		host = "[" + host + "]"
	}
	return host + ":" + strconv.Itoa(int(port))
}

// splitAddress is the inverse of joinAddress.
func splitAddress(address string) (host string, port int32) {
	colon := strings.LastIndexByte(address, ':')
	n, err := strconv.ParseUint(address[colon+1:], 10, 16)
	if colon < 0 || err != nil {
		return address, 0
	}
	return strings.Trim(address[:colon], "[]"), int32(n)
}
