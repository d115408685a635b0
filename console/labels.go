package console

import (
	"errors"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/partner"
)

// labelsByPage has the label of a field in errors, on a page and the pages below it. It has the fields that
// [formOfPage] lacks, and short forms of long labels. The labels under "" are for all pages.
var labelsByPage = map[string]map[string]string{
	"": {
		"q":        "Find everything about",
		"by":       "Your name",
		"why":      "Comment for the next person",
		"value":    "Identifier",
		"partner":  "Partner",
		"words":    "Words for the partner",
		"note":     "{field}Note",
		"code":     "Risk type",
		"currency": "Currency",
		"columns":  "Columns",
		"sheet":    "Sheet of the workbook",
	},
	"alerts": {"result": "How the chosen payments ended", "action": "What your institution did on this listing"},
	"ask":    {"kind": "Kind", "amount": "Amount", "role": "Role in the payment"},
	"complaints": {
		"act":      "Your answer",
		"receipt":  "The 32 digits of the receipt",
		"cosigner": "The auditor's key",
		"note":     "{field}Description",
		"paper":    "Papers as evidence",
		"file":     "File with the hub's decision",
		"ground":   "What is wrong",
		"reader":   "Let another institution read this",
	},
	"decisions": {"kind": "Kind", "role": "Role in the payment"},
	"drafts":    {"kind": "Kind", "file": "Draft"},
	"escrows": {
		"decision": "{escrow}Decision",
		"words":    "{escrow}Reason",
		"until":    "New date, if you keep them",
	},
	"exceptions": {
		"kind":    "Kind",
		"advice":  "Advice at your own nodes",
		"until":   "Until the end of",
		"comment": "{field}Reason",
	},
	"holds": {
		"state":     "State",
		"direction": "Direction",
		"order":     "Order",
		"amount":    "Amount held",
		"whole":     "Whole amount of the order",
		"payer":     "Whose customer paid the order?",
		"until":     "End date in the document",
		"reference": "Reference of police or court",
		"reason":    "The reason",
		"contact":   "Where the merchant can object, such as a phone number",
	},
	"inbox":       {"action": "What was done", "result": "{inbox}Result"},
	"found":       {"kind": "Kind"},
	"inbox-name":  {"name": "{inbox}Name"},
	"inbox-watch": {"kind": "Kind", "values": "Identifiers"},
	"inspections": {
		"merchant": "Merchant",
		"result":   "Result",
		"next":     "Next inspection, if the merchant failed",
		"note":     "Note, for all institutions to read",
		"file":     "{field}A file with the columns merchant, result, next and note",
	},
	"institutions": {
		"file":    "{field}Upload the report that the institution has sent",
		"comment": "Comment for the ledger",
	},
	"institutions/new": {
		"name":        "Name",
		"key":         "Public key",
		"same":        "The same name",
		"application": "Signed application",
		"file":        "Signed application",
		"role":        "Institution's role",
	},
	"ledger":   {"institution": "Institution", "kind": "Command"},
	"listings": {"kind": "Kind", "list": "List", "until": "Listed until the end of"},
	"month":    {"month": "Month of the report"},
	"permits": {
		"product":  "Product",
		"acquirer": "Acquirer's code",
		"until":    "Last day",
		"reason":   "What the acquirer has to do",
	},
	"report": {"file": "{field}A file", "value": "{field}One identifier", "note": "{field}Note"},
	"rules": {
		"from":   "From rule set",
		"to":     "To rule set",
		"hours":  "Hours",
		"days":   "Payments of the last days",
		"file":   "{field}A file, in place of this text",
		"source": "{field}Enter a whole rule set, or single rules to add to the set in force.",
	},
	"then": {
		"kind":   "Kind",
		"size":   "{field}Ledger size",
		"at":     "{field}The time",
		"amount": "Amount",
		"role":   "Role in the payment",
	},
	"today":         {"since": "Since another day"},
	"warnings":      {"state": "State", "direction": "Direction", "order": "Order", "result": "What was done"},
	"warnings/send": {"order": "Orders, one per line, 10 at most", "orders": "Orders, one per line, 10 at most"},
}

// formOfPage returns the fields of a page whose form is defined in one place.
func formOfPage(page string) []field {
	switch page {
	case "ask", "then":
		return paymentForm()
	case "decisions":
		return decisionFilterForm()
	case "ledger":
		return ledgerSearchForm()
	case "report":
		mainFields, otherFields := locale{}.reportForm(time.Time{})
		return slices.Concat(mainFields, otherFields, paymentForm()) // a report may describe a payment
	case "holds/ask":
		return partnerFormFields(locale{}, fields.HoldRequestForm, url.Values{}, nil)
	case "holds/partners":
		return partnerFormFields(locale{}, fields.AcceptanceForm, url.Values{}, nil)
	case "warnings/send":
		return partnerFormFields(locale{}, fields.WarningRequestForm, url.Values{}, nil)
	}
	return nil
}

// labelOnPage returns the English label of a field, or "" if the page has no such field.
func labelOnPage(page, name string) string {
	if label := labelsByPage[page][name]; label != "" || page == "" {
		return label
	}
	for _, f := range formOfPage(page) {
		if f.Name == name {
			return f.Label
		}
	}
	parent := page[:max(0, strings.LastIndexByte(page, '/'))]
	return labelOnPage(parent, name)
}

// fieldLabel returns the label that the user sees for a field such as payment.currency, or "".
func (pc *pageContext) fieldLabel(name string) string {
	name = name[strings.LastIndexByte(name, '.')+1:]
	if name == "until" && pc.PostForm.Get("act") == partner.Held { // a hold's page has two such fields
		return pc.translate("Held until, if that is earlier than asked for")
	}
	return pc.translate(labelOnPage(strings.TrimPrefix(pc.URL.Path, "/"), name))
}

// withLabels replaces the names of fields by their labels. English below a Chinese hint stays as it
// is, for the user to quote.
func (pc *pageContext) withLabels(view *errorView) *errorView {
	if view == nil {
		return nil
	}
	if pc.chinese && view.Hint != "" {
		return &errorView{Text: view.Text, Hint: pc.labelErrors(view.Hint)}
	}
	return &errorView{Text: pc.labelErrors(view.Text), Hint: view.Hint}
}

// labelErrors labels each of the joined errors in text. English has one per line, and Chinese has
// semicolons between them.
func (pc *pageContext) labelErrors(text string) string {
	var labelled strings.Builder
	for line := range strings.Lines(text) {
		for message := range strings.SplitAfterSeq(line, "；") {
			labelled.WriteString(pc.labelError(message))
		}
	}
	return labelled.String()
}

// verbsAfterField make a sentence of a label and a message, as in “Amount” must be a number.
var verbsAfterField = []string{"is", "are", "must", "has", "have", "needs"}

func (pc *pageContext) labelError(message string) string {
	name := problem.FieldOf(errors.New(strings.Replace(message, "：", ": ", 1)))
	label := pc.fieldLabel(name)
	if label == "" {
		return message
	}
	rest, isEnglish := strings.CutPrefix(message, name+": ")
	if !isEnglish {
		return label + strings.TrimPrefix(message, name)
	}
	if firstWord, _, _ := strings.Cut(rest, " "); slices.Contains(verbsAfterField, firstWord) {
		return "“" + label + "” " + rest
	}
	return "“" + label + "”: " + rest
}
