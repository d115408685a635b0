package console

import (
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/client"
)

// pageTopics maps search terms to sections within pages.
var pageTopics = []struct {
	keywords string // search terms in both languages
	text     phrase
	page     string
}{
	{"certificates keys expiry 证书到期 密钥到期", phrase("Certificates and keys: what ends next"), "network#ends"},
}

// minASCIIQueryLength is the minimum length of an ASCII query. Other queries need only two
// characters, because Chinese words are shorter.
const minASCIIQueryLength = 3

// findPages searches pageTopics and the titles of the pages in the user's menu.
func (h *searchHandlers) findPages(pc *pageContext, s *client.SearchText) (hits []searchHit, err error) {
	query := strings.ToLower(s.Text)
	if n := utf8.RuneCountInString(query); n < minASCIIQueryLength && n == len(query) || n < 2 {
		return nil, nil
	}
	add := func(keywords, text, page string) {
		if len(hits) < maxHits && strings.Contains(strings.ToLower(keywords), query) {
			hits = append(hits, searchHit{Badge: pc.translate("page"), BadgeClass: "badge", Text: text, URL: page})
		}
	}
	for _, entry := range h.menu {
		for _, tab := range entry.Tabs {
			title := pc.translate(tab.Title)
			add(tab.Title+" "+title, title, tab.Path)
		}
	}
	for _, t := range pageTopics {
		if _, tab := h.findMenuEntry(strings.Split(t.page, "#")[0]); tab != "" {
			add(t.keywords, pc.translate(string(t.text)), t.page)
		}
	}
	return hits, nil
}

// findRules searches the ids and explanations of the active rules.
func (h *searchHandlers) findRules(pc *pageContext, s *client.SearchText) (hits []searchHit, err error) {
	sets, err := h.node.RuleSets(pc.Context())
	if err != nil || sets.GetActive() == 0 || utf8.RuneCountInString(s.Text) < 2 {
		return nil, err
	}
	_, set, err := h.readRuleSet(pc, sets.Active)
	if err != nil {
		return nil, err
	}
	query := strings.ToLower(s.Text)
	for _, rule := range set.Rules {
		if len(hits) < maxHits && strings.Contains(strings.ToLower(rule.ID+" "+rule.ReasonEN+" "+rule.ReasonZH), query) {
			hits = append(hits, searchHit{Badge: pc.translate("rule"), BadgeClass: "badge", Text: rule.ID, Details: pc.localize(rule.ReasonEN, rule.ReasonZH), URL: "rules#rule-" + rule.ID})
		}
	}
	return hits, nil
}
