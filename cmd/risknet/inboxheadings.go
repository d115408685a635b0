package main

import "strings"

// inboxHeadings has plain headings for the event types whose own name is hard to understand. JSON
// output always has the event type itself.
var inboxHeadings = map[string]string{
	"word_lost_weight":  "reports weigh less",
	"complaint_passed":  "complaint forwarded",
	"complaints_passed": "complaints to open",
	"complaint_moved":   "complaint updated",
	"products_asked":    "products requested",
	"product_asked":     "product requested",
	"hold_longer":       "hold extension",
	"holds_conceded":    "holds withdrawn",
	"holds_doubted":     "holds to review",
	"link_passed":       "link request sent",
	"rules_braked":      "rules reverted",
	"members_braked":    "members reverted rules",
}

// inboxHeading returns the heading of an inbox entry with the given event type.
func inboxHeading(eventType string) string {
	if heading, ok := inboxHeadings[eventType]; ok {
		return heading
	}
	return strings.ReplaceAll(eventType, "_", " ")
}
