package search

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
)

// tagPattern matches the tag by which a row shows a subject whose identifier is not known.
var tagPattern = regexp.MustCompile(`^#?[0-9a-fA-F]{6}$`)

func (h *Handlers) findTagged(pc *web.Page, s *client.SearchText) (hits []searchHit, err error) {
	tag := strings.ToLower(strings.TrimPrefix(s.Text, "#"))
	for _, subject := range h.Identifiers.Tagged(tag) {
		hits = append(hits, searchHit{Badge: pc.KindTitle(subject.Kind), BadgeClass: "badge", Text: "#" + tag, URL: web.SubjectURL(subject)})
	}
	return hits, nil
}
