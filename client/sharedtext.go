package client

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// maskNote masks the note of a change that names its target by id, such as a lift. Every member can read the
// note. The target's identifier is unknown here, so everything that is written like one is masked.
func maskNote(note string) string { return mask.Serials(maskCaseNumber(note)) }

// maskCaseNumber is like maskNote, for a field that is meant to hold a serial number.
func maskCaseNumber(text string) string { return mask.Addresses(mask.Merchants(mask.Text(text))) }

// withoutIdentifiers masks the record's own identifiers in the texts of its listing, which every member can read.
func (r *Report) withoutIdentifiers(body risk.ListingBody) risk.ListingBody {
	texts := append(make([]*string, 0, 9), &body.Note, &body.NoteZH, &body.Reference, &body.Channel, &body.LegalBasis, &body.Category)
	if body.Exit != risk.DefaultAppealInstructions() {
		texts = append(texts, &body.Exit.How, &body.Exit.Papers, &body.Exit.Whom)
	}
	var spellings []string
	for _, text := range texts {
		if *text != "" && spellings == nil {
			spellings = r.spellings()
		}
		*text = mask.Identifiers(*text, spellings...)
	}
	if r.Kind == risk.KindMerchant || r.Kind == risk.KindTerminal { // a note may name another row of the file
		body.Note, body.NoteZH = mask.Merchants(body.Note), mask.Merchants(body.NoteZH)
	}
	return body
}

// spellings returns the record's identifiers as they were written, and in their normal forms.
func (r *Report) spellings() []string {
	spellings := []string{r.Value}
	for _, extra := range r.extraIdentifiers {
		spellings = append(spellings, extra.value)
	}
	subjects, _ := r.subjects() // a record with an invalid identifier is not sent
	for _, s := range subjects {
		if s.Value != r.Value {
			spellings = append(spellings, s.Value)
		}
	}
	return spellings
}
