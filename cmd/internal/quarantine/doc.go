// Package quarantine implements "barnabas quarantine", which lists, exports and discards the records
// that a broker has set aside. It works on the files of a data directory, also while the broker
// runs: those files never change, and the broker notices their removal.
package quarantine
