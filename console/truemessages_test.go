//go:build guides

package console_test

import (
	"html"
	"slices"
	"testing"

	"github.com/risknet/risknet/rules"
)

func TestTrialPageTriesARuleWithFilledCounters(t *testing.T) {
	day := newWorkday(t)
	day.pay(t, "0102/A", "T-1", "9")
	day.pay(t, "0102/A", "T-2", "9")
	form := []string{"fact1", "payee.count_7d", "is1", "<", "value1", "1", "id", "new-shop", "advice", "deny", "reason_en", "New.", "do", "try"}
	for brake, want := range map[string]bool{"": false, "yes": true} {
		page := html.UnescapeString(day.member.finished(day.member.post(200, "rules/new", slices.Concat(form, []string{"no_brake", brake})...)))
		wantTexts(t, page, `Rule own/new-shop<br><span class="mute">would stop</span></td><td>1</td>`, ">T-1</a>")
		program, err := rules.CompileOwn([]byte(textBetween(t, page, "hidden>\n", "</textarea>")))
		if err != nil || program.Rules()[0].IsBrakeOff != want {
			t.Errorf("no_brake=%q: %v, %s", brake, err, page)
		}
	}
}

func TestConfirmingAListingPointsToTheReportForm(t *testing.T) {
	day := newWorkday(t)
	web := day.member
	day.pay(t, "0102/A", "T-1", "9")
	day.hub.reportMerchants("0102/A\n", "code", "12")
	entry := textBetween(t, web.waitForText("inbox?what=passed", "Look-back 1"), `name="entry" value="`, `"`)
	page := web.finished(web.post(200, "inbox-many", "entry", entry, "state", "done", "result", "confirmed"))
	wantTexts(t, page, "does not count as a second report", "report form")
}
