package console

import (
	"maps"
	"slices"

	"github.com/risknet/risknet/console/internal/web"
)

// ChangePatterns returns the route patterns of all forms.
func (c *Console) ChangePatterns() (patterns []string) {
	for _, area := range c.areas {
		patterns = slices.AppendSeq(patterns, maps.Keys(area.Changes))
	}
	return patterns
}

// RefuseForms makes all changes fail with the error that refuse returns. If isNodeDown, they cannot render their
// page either. A change that reads its own upload still runs.
func (c *Console) RefuseForms(refuse func(pattern string) error, isNodeDown bool) {
	areas := slices.Clone(c.areas)
	for i, area := range areas {
		areas[i].Changes = web.Changes{}
		for pattern, change := range area.Changes {
			apply := change.Apply
			change.Preview = nil
			change.Plan = func(*web.Page) (*web.Plan, error) { return nil, nil } // a desk makes no proposal
			change.Apply = func(pc *web.Page) error {
				if err := refuse(pattern); len(pc.PostForm) > 0 || len(pc.File.Content) > 0 {
					return err
				}
				return apply(pc)
			}
			if isNodeDown {
				change.Show = func(_ *web.Page, err error) error { return err }
			}
			areas[i].Changes[pattern] = change
		}
	}
	c.session.Mount(areas, c.inbox)
}

// RestoreForms undoes RefuseForms.
func (c *Console) RestoreForms() { c.session.Mount(c.areas, c.inbox) }
