package history

import (
	"strings"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/mask"
)

// DetailFields are the fields whose values repeat in many payments.
var DetailFields = [...]string{fieldCurrency, "mcc", "channel", "scene", "country", "payer_country", "phase", "purpose"}

type detailCells [len(DetailFields)]string

// details are these fields of a payment, once they have been read.
type details struct {
	risk.Payment
	decimals        int      // of the currency
	assumesCurrency bool     // neither the row nor the user names one
	unreadable      []string // the fields that stay empty
	customWords     []customWord
}

// customWord is a channel or scene that is not among the standard words.
type customWord struct {
	field, word string
}

// detailsOf reads the cells, or remembers them. currency is for a row that has none.
func (r *Reader) detailsOf(cells detailCells, currency string) (*details, error) {
	key := detailsKey{cells, currency}
	if d := r.details[key]; d != nil {
		return d, nil
	}
	d := &details{Payment: risk.Payment{Currency: currency, Phase: risk.PhaseIn, Purpose: risk.PurposeScreening}}
	d.assumesCurrency = cells[0] == "" && r.options.Currency == ""
	for i, field := range DetailFields {
		text := strings.Clone(cells[i]) // or it would keep its whole line
		key.cells[i] = text
		if text == "" {
			continue
		}
		isReadable, err := d.set(field, mask.Text(text))
		if err != nil {
			return nil, listfile.AddFieldName(field, err)
		}
		if !isReadable {
			d.unreadable = append(d.unreadable, field)
			continue
		}
		r.builder.history.fields[field] = true
	}
	d.decimals = decimalsOf(d.Currency)
	r.details[key] = d
	return d, nil
}

type detailsKey struct {
	cells    detailCells
	currency string
}

// set returns an error if a wrong value would change what is counted. Other wrong values are left out.
func (d *details) set(field, text string) (isReadable bool, err error) {
	switch field {
	case fieldCurrency:
		d.Currency, err = client.CurrencyCode(text)
	case "phase":
		d.Phase, err = risk.ParsePhase(text)
	case "purpose":
		d.Purpose, err = risk.ParsePurpose(text)
	case "channel":
		d.Channel = text
		d.noteCustomWord(risk.Channels, field, text)
	case "scene":
		d.Scene = text
		d.noteCustomWord(risk.Scenes, field, text)
	case "mcc":
		d.MCC = parseCategory(text)
		return d.MCC != "", nil
	case "country":
		d.Country = parseCountry(text)
		return d.Country != "", nil
	case "payer_country":
		d.PayerCountry = parseCountry(text)
		return d.PayerCountry != "", nil
	}
	return true, err
}

func (d *details) noteCustomWord(standard *risk.Vocabulary, field, word string) {
	if _, isStandard := standard.Canonical(word); !isStandard {
		d.customWords = append(d.customWords, customWord{field, word})
	}
}

// parseCategory restores the zeros that a program has dropped: 742 is 0742. It returns "" for other text.
func parseCategory(text string) string {
	digits := strings.TrimSuffix(text, ".0")
	padded := strings.Repeat("0", max(0, 4-len(digits))) + digits
	if digits == "" || !risk.IsMCC(padded) {
		return ""
	}
	return padded
}

func parseCountry(text string) string {
	if code, isKnown := risk.Countries.Canonical(text); isKnown {
		return code
	}
	return ""
}
