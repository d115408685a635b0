package console_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// sanctionsEdition returns a list of the UN Security Council with the first of the made-up persons.
func sanctionsEdition(persons int) string {
	var records strings.Builder
	for i := range persons {
		fmt.Fprintf(&records, "<INDIVIDUAL><FIRST_NAME>Testa</FIRST_NAME><SECOND_NAME>Exemplo%c</SECOND_NAME>"+
			"<REFERENCE_NUMBER>XXi.00%d</REFERENCE_NUMBER></INDIVIDUAL>\n", 'a'+i, i)
	}
	return "<CONSOLIDATED_LIST><INDIVIDUALS>" + records.String() + "</INDIVIDUALS></CONSOLIDATED_LIST>"
}

func TestUploadOfASanctionsListEndsRemovedParties(t *testing.T) {
	day := newWorkday(t)
	web := day.member
	preview := func(status, persons int) string {
		return web.postReport(status, "consolidated.xml", sanctionsEdition(persons), "format", "un-xml")
	}
	send := func(tried string) string { return web.finished(web.post(200, web.find(tried, `report/\d+`))) }
	wantListed := func(name string, want bool) {
		t.Helper()
		found, err := day.node.Listings(t.Context(), risk.KindPerson, "name/"+name, 0)
		if err != nil || len(found) != 1 || (found[0].EndedAtMs == 0) != want {
			t.Errorf("%s: got %v, %v; want listed %t", name, found, err, want)
		}
	}
	wantTexts(t, send(preview(200, 6)), "Newly listed</dt><dd>6")

	const ended = "Listings that end because they are no longer on the list: 1."
	tried := preview(200, 5)
	wantTexts(t, tried, ended)
	wantListed("Testa Exemplof", true)
	wantTexts(t, send(tried), "The report was submitted", "Lifted</dt><dd>1", ended)
	wantListed("Testa Exemplof", false)

	wantTexts(t, preview(400, 2), "may be truncated", "sync it at the command line")
	wantListed("Testa Exemploe", true)
}
