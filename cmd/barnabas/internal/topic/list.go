package main

import (
	"github.com/spf13/pflag"

	"barnabas/core/protocol"
)

const topicListHelp = `Exit codes: 0 done, 1 the broker could not be asked, 2 wrong usage.
`

func prepareTopicList(p *program, flags *pflag.FlagSet) func() int {
	const path = "barnabas topic list"
	var f clusterFlags
	f.declare(p, flags)
	return func() int {
		if err := f.check(); err != nil {
			return p.misused(path, err)
		}
		topics, err := listTopics(&f)
		if err != nil {
			return p.failed(path, err)
		}
		return p.print(showList(topics, f.json()))
	}
}

func listTopics(f *clusterFlags) ([]protocol.MetadataResponseTopic, error) {
	a, err := f.connect()
	if err != nil {
		return nil, err
	}
	defer a.close()
	metadata, err := a.metadata(nil)
	if err != nil {
		return nil, err
	}
	return metadata.Topics, nil
}
