package kafka

import (
	"fmt"
	"strings"

	"github.com/risknet/risknet/cmd/risknet-export/internal/rows"
)

const (
	topicCharacters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-"
	// maxPairLength lets two names fit into the name of the position file.
	maxPairLength = 200
)

// Topics names the topic of each table.
type Topics struct {
	Decisions, Outcomes string
}

// ParseTopics reads a prefix, or two whole names with a comma between them.
func ParseTopics(text string) (Topics, error) {
	names := strings.Split(text, ",")
	for i := range names {
		names[i] = strings.TrimSpace(names[i])
		if names[i] == "" || strings.Trim(names[i], topicCharacters) != "" {
			return Topics{}, fmt.Errorf("kafka-topics: %q is not a valid name; use letters, digits, dots, hyphens and underscores", names[i])
		}
	}
	switch {
	case len(names) == 1:
		return topicsWithPrefix(names[0]), nil
	case len(names) > 2:
		return Topics{}, fmt.Errorf("kafka-topics: got %d names; specify one prefix, or two topics as DECISIONS,OUTCOMES", len(names))
	case names[0] == names[1]:
		return Topics{}, fmt.Errorf("kafka-topics: %q is given twice; decisions and outcomes need separate topics", names[0])
	case len(names[0])+len(names[1]) > maxPairLength:
		return Topics{}, fmt.Errorf("kafka-topics: the names are too long; use at most %d characters for both together", maxPairLength)
	}
	return Topics{names[0], names[1]}, nil
}

func topicsWithPrefix(prefix string) Topics {
	return Topics{prefix + "." + rows.DecisionsTable, prefix + "." + rows.OutcomesTable}
}

// String returns the shortest text that ParseTopics reads as t. It names the position file, so it must not change.
func (t Topics) String() string {
	if prefix := strings.TrimSuffix(t.Decisions, "."+rows.DecisionsTable); t == topicsWithPrefix(prefix) {
		return prefix
	}
	return t.Decisions + "," + t.Outcomes
}
