package config

import (
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Guests returns the reporting id of each institution in the setting serves, by name. The id is zero
// if the setting does not give it. The error names the first invalid entry.
func (c *Config) Guests() (map[string]risk.ID, error) {
	guests, owners := map[string]risk.ID{}, map[risk.ID]string{}
	if own, err := risk.ParseID(c.Reporter); err == nil {
		owners[own] = "this node's institution"
	}
	for _, entry := range c.Serves {
		name, id, err := parseGuest(entry)
		if err != nil {
			return nil, problem.Errorf("serves: %q: %w; write NAME=ID, with the guest's reporter id", entry, err)
		}
		if earlier, isRepeated := guests[name]; isRepeated && earlier != id {
			return nil, problem.Errorf("serves: %s has two different entries; keep one", name)
		}
		if owner, isTaken := owners[id]; isTaken && owner != name {
			return nil, problem.Errorf("serves: %s has the reporter id of %s; use its own id", name, owner)
		}
		guests[name] = id
		if !id.IsZero() {
			owners[id] = name
		}
	}
	return guests, nil
}

// parseGuest parses NAME or NAME=ID.
func parseGuest(entry string) (name string, id risk.ID, err error) {
	name, idText, hasID := strings.Cut(entry, "=")
	if !hasID {
		return name, id, nil
	}
	if name = strings.TrimSpace(name); name == "" {
		return "", id, problem.Errorf("the name is missing")
	}
	id, err = risk.ParseID(strings.TrimSpace(idText))
	return name, id, err
}
