package config

import (
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// validateEditors refuses an empty list, which could mean nobody or everybody.
func (c *Config) validateEditors() error {
	if c.Editors != nil && len(c.Editors) == 0 {
		return problem.Errorf("editors: the list is empty; add a certificate name, or omit this setting")
	}
	for _, name := range c.Editors {
		if !identity.IsName(name) {
			return problem.Errorf("editors: %q is not a valid certificate name; use a list such as [li, wang]", name)
		}
	}
	return nil
}

func (c *Config) validateFeedReaders() error {
	for _, name := range c.FeedReaders {
		if !identity.IsName(name) {
			return problem.Errorf("feed_readers: %q is not a valid certificate name; use a list such as [warehouse]", name)
		}
	}
	return nil
}
