package topic

import (
	"github.com/spf13/pflag"

	"barnabas/cmd/internal/cli"
	"barnabas/cmd/internal/client"
	"barnabas/core/protocol"
)

const listHelp = `Exit codes: 0 success, 1 failure, 2 usage error.
`

func prepareList(p *cli.Program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic list"
	var f client.ClusterFlags
	f.Register(p, flags)
	return func() int {
		if err := f.Load(); err != nil {
			return p.FailUsage(path, err)
		}
		topics, err := listTopics(&f)
		if err != nil {
			return p.Fail(path, err)
		}
		return p.Print(formatList(topics, f.JSON()))
	}
}

func listTopics(f *client.ClusterFlags) ([]protocol.MetadataResponseTopic, error) {
	a, err := f.Connect()
	if err != nil {
		return nil, err
	}
	defer a.Close()
	metadata, err := a.Metadata(nil)
	if err != nil {
		return nil, err
	}
	return metadata.Topics, nil
}
