package audit

import (
	"cmp"
	"fmt"
	"os"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// chooseOutboxes returns the named files, which must exist. Without own, it adds the profile's outbox.
func (a *auditor) chooseOutboxes(own string, others []string) ([]string, error) {
	named := slices.Clone(others)
	if own != "" {
		named = append(named, own)
	}
	for _, path := range named {
		if _, err := os.Stat(path); err != nil {
			return nil, problem.Errorf("outbox: %w; specify the file in which this institution's programs record the commands they send", err)
		}
	}
	if own == "" && a.Profile.Outbox != "" {
		named = append(named, a.Profile.Outbox)
	}
	return named, nil
}

// readOutboxes merges the files. A command that two programs have sent keeps the promises of both.
func readOutboxes(paths []string) (map[risk.Hash]*client.Sent, error) {
	all := map[risk.Hash]*client.Sent{}
	for _, path := range paths {
		commands, err := readOutbox(path)
		if err != nil {
			return nil, err
		}
		for id, sent := range commands {
			if earlier := all[id]; earlier != nil {
				sent.Promises = append(sent.Promises, earlier.Promises...)
				sent.Leaf = cmp.Or(sent.Leaf, earlier.Leaf)
			}
			all[id] = sent
		}
	}
	return all, nil
}

func readOutbox(path string) (map[risk.Hash]*client.Sent, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	commands, err := client.ReadOutbox(file)
	if err != nil {
		return nil, fmt.Errorf("%w (%s)", err, path)
	}
	return commands, nil
}
