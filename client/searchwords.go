package client

import (
	"strings"
	"unicode"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
)

// searchLabels maps labels to fields. A label is a word that users type before a number, as in
// "listing 12.7". Any column title also works as a label; see [listfile.FieldOf].
var searchLabels = map[string]string{
	"order": "transaction_id", "payment": "transaction_id", "transaction": "transaction_id", "订单": "transaction_id", "交易": "transaction_id",
	"listing": "record", "entry": "record", "receipt": "record", "complaint": "record", "decision": "record", "request": "record",
	"名单": "record", "名单记录": "record", "账本记录": "record", "回执": "record", "申诉": "record", "申诉回执": "record", "决策": "record", "止付请求": "record",
}

// parseLabelledQuery parses a query that starts with a label, such as "merchant 0102/4711" or 订单号：T-1.
// It returns false if there is no label or the value is invalid for that label.
func parseLabelledQuery(text string) (SearchText, bool) {
	for offset, char := range text {
		isSeparator := unicode.IsSpace(char) || char == ':' || char == '#'
		isNumberAfterChinese := offset > 0 && char < unicode.MaxASCII && !isSeparator && text[offset-1] >= 0x80
		if !isSeparator && !isNumberAfterChinese {
			continue
		}
		rest := strings.TrimLeft(text[offset:], " :#")
		if !strings.ContainsAny(rest, "0123456789") {
			return SearchText{}, false
		}
		label := listfile.NormaliseTitle(text[:offset])
		field := searchLabels[label]
		if field == "" {
			field = listfile.FieldOf(text[:offset])
		}
		if s, ok := parseAs(field, rest); ok {
			return s, true
		}
	}
	return SearchText{}, false
}

// parseAs parses text as the given field: an identifier kind, "transaction_id", or "record" for any
// record ID.
func parseAs(field, text string) (s SearchText, ok bool) {
	switch field {
	case "transaction_id": // the user says that it is an order number
		order, err := parseOrderNumber(stripGroupSeparators(text))
		return SearchText{Text: text, Order: order}, err == nil && order != ""
	case "record":
		s, err := parseSearchLine(text)
		s.Order, s.Kinds, s.NeedsConfirmation = "", nil, false
		return s, err == nil && !s.IsIdentifier && (s.Listing != "" || s.Entry != "" || s.ID != "")
	}
	kind, err := risk.ParseKind(field)
	if err != nil {
		return s, false
	}
	_, err = token.Normalise(kind, text)
	return SearchText{Text: text, Kinds: []risk.Kind{kind}, IsIdentifier: true}, err == nil
}
