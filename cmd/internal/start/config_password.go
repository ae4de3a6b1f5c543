package start

import (
	"fmt"

	"barnabas/cmd/internal/cli"
	"barnabas/core/config"
	"barnabas/net/textfile"
)

// withAdminPasswordFile sets admin.password from the file that admin.password.file names.
func withAdminPasswordFile(pairs []config.Pair) ([]config.Pair, error) {
	var filePair config.Pair
	isGiven := false
	for _, p := range pairs {
		switch p.Name {
		case "admin.password.file":
			filePair = p
		case "admin.password":
			isGiven = p.Value != ""
		}
	}
	if filePair.Value == "" {
		return pairs, nil
	}
	if isGiven {
		return nil, cli.Usagef("admin.password.file (%v) and admin.password cannot be used together", filePair.Origin)
	}
	password, err := textfile.FirstLine(filePair.Value)
	if err != nil {
		return nil, fmt.Errorf("admin.password.file (%v): %w", filePair.Origin, err)
	}
	if password == "" {
		return nil, fmt.Errorf("admin.password.file (%v): the first line of %s is empty", filePair.Origin, filePair.Value)
	}
	filePair.Origin.Reference = filePair.Value
	return append(pairs, config.Pair{Name: "admin.password", Value: password, Origin: filePair.Origin}), nil
}
