package config

import (
	"cmp"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
)

// validateCertificateNames refuses an empty list of editors, which could mean nobody or everybody.
func (c *Config) validateCertificateNames() error {
	if c.Editors != nil && len(c.Editors) == 0 {
		return problem.Errorf("editors: the list is empty; add a certificate name, or omit this setting")
	}
	return cmp.Or(
		validateNames("editors", c.Editors, "li, wang"),
		validateNames("settlement_systems", c.SettlementSystems, "settlement"),
		validateNames("feed_readers", c.FeedReaders, "warehouse"),
	)
}

func validateNames(setting string, names []string, example string) error {
	for _, name := range names {
		if !identity.IsName(name) {
			return problem.Errorf("%s: %q is not a valid certificate name; use a list such as [%s]", setting, name, example)
		}
	}
	return nil
}
