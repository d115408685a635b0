package client

import (
	"bytes"
	"slices"

	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// All members can read the free texts of listings and commands, and some texts stay in the ledger
// for years. So personal numbers in them are masked before they are signed; see package mask. The
// texts that tell a listed subject how to appeal are not masked, because they have the number of a
// hotline.

// mayHavePersonalNumbers reports quickly whether a listing may have personal numbers.
func mayHavePersonalNumbers(b *risk.ListingBody) bool {
	return mask.Possible(b.Note) || mask.Possible(b.NoteZH) || mask.Possible(b.Reference) ||
		mask.Possible(b.Category) || mask.Possible(b.Channel) || mask.Possible(b.LegalBasis)
}

// maskListing masks the texts of a listing, and returns the name of the first field that it has changed.
func maskListing(b *risk.ListingBody) (firstField string) {
	for _, field := range []struct {
		name string
		text *string
		mask func(string) string
	}{
		{"note", &b.Note, mask.Text}, {"note_zh", &b.NoteZH, mask.Text}, {"reference", &b.Reference, mask.Whole},
		{"category", &b.Category, mask.Text}, {"channel", &b.Channel, mask.Text}, {"legal_basis", &b.LegalBasis, mask.Text},
	} {
		if masked := field.mask(*field.text); masked != *field.text {
			*field.text = masked
			if firstField == "" {
				firstField = field.name
			}
		}
	}
	return firstField
}

// personalNumberError returns the error for a record with a personal number in a strict import.
func personalNumberError(field string) error {
	return bilingual.Errorf("%s：含有个人号码（如手机号、证件号码），所有成员机构都会看到；请去掉，或不使用 --strict 以自动掩码",
		"%s: contains a personal number, such as a phone or an ID number, which every member could read; remove it, or import without --strict to have it masked", field)
}

// countMasked counts a record whose texts were masked. A case, which has the listings of one record, counts once. In
// a strict import, countMasked returns an error instead. The parameter before is the masked field of the record
// before this call.
func (run *importRun) countMasked(report *Report, before string) error {
	switch {
	case report.maskedField == "":
		return nil
	case run.Strict:
		return personalNumberError(report.maskedField)
	case before == "":
		run.count(&run.result.Masked)
	}
	return nil
}

// maskParams masks the texts in the fields of a command, which stay in the ledger for ever.
func maskParams(params risk.Params) risk.Params {
	switch p := params.(type) {
	case *risk.Advance:
		masked := *p
		masked.Comment = mask.Text(p.Comment)
		return &masked
	case *risk.SetPurposes:
		masked := *p
		masked.Comment = mask.Text(p.Comment)
		return &masked
	case *risk.RevokeCertificate:
		masked := *p
		masked.Reason = mask.Text(p.Reason)
		return &masked
	default:
		return params
	}
}

// maskBodies masks the texts in the bodies of items. It does not change the caller's slices.
func maskBodies(items []risk.Item, bodies []risk.Body) ([]risk.Item, []risk.Body, error) {
	if len(items) != len(bodies) {
		return items, bodies, nil // the network refuses such a command
	}
	cloned := false
	for i := range bodies {
		if !mask.Possible(bodies[i].Data) {
			continue
		}
		data, err := maskBody(items[i].Op, bodies[i].Data)
		if err != nil {
			return nil, nil, err
		}
		if bytes.Equal(data, bodies[i].Data) {
			continue
		}
		if !cloned {
			items, bodies, cloned = slices.Clone(items), slices.Clone(bodies), true
		}
		bodies[i].Data = data
		items[i].Commitment = bodies[i].Commit()
	}
	return items, bodies, nil
}

func maskBody(op risk.ItemOp, data []byte) ([]byte, error) {
	switch op {
	case risk.ItemPublish, risk.ItemAlso:
		body, err := risk.DecodeListingBody(data)
		if err != nil || maskListing(body) == "" {
			return data, nil // the network refuses an invalid body
		}
		return body.Encode()
	case risk.ItemProtect:
		body, err := risk.DecodeProtectionBody(data)
		if err != nil {
			return data, nil
		}
		body.Covers, body.Comment = mask.Text(body.Covers), mask.Text(body.Comment)
		return body.Encode()
	case risk.ItemLift, risk.ItemSuspend, risk.ItemResume, risk.ItemUnprotect:
		return []byte(mask.Text(string(data))), nil
	default: // a rule set; the command has its hash, see maskComments
		return data, nil
	}
}

// maskComments masks personal numbers in the comments of a rule set. A number in an expression is a part of the rule.
func maskComments(source []byte) []byte {
	if !mask.Possible(source) {
		return source
	}
	lines := bytes.SplitAfter(source, []byte("\n"))
	for i, line := range lines {
		if at := commentStart(line); at >= 0 {
			lines[i] = append(slices.Clone(line[:at]), mask.Text(string(line[at:]))...)
		}
	}
	return bytes.Join(lines, nil)
}

func isLetterOrDigit(c byte) bool { return '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z' }

// commentStart returns the index of the # that begins a comment, or -1. Such a # is at the
// beginning of the line or after white space, and not inside quotes.
func commentStart(line []byte) int {
	quote := byte(0)
	for i, c := range line {
		switch {
		case quote != 0:
			if c == quote {
				quote = 0
			}
		case (c == '"' || c == '\'') && (i == 0 || !isLetterOrDigit(line[i-1])): // an apostrophe, as in don't, follows a letter
			quote = c
		case c == '#' && (i == 0 || line[i-1] == ' ' || line[i-1] == '\t'):
			return i
		}
	}
	return -1
}
