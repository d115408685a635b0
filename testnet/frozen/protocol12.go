package main

import (
	"encoding/json"
	"errors"
	"net/url"
	"os"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// terminationsProtocol is the protocol of the first release with terminations, single private entries and
// final counts. The script skips these for an older program.
const terminationsProtocol = 12

// terminationFile is the file that the console offers after a termination. It is kept beside the profiles.
const terminationFile = "termination.csv"

// The subjects of useProtocol12.
const (
	terminatedMerchant = "0189/8501"
	terminatedOwner    = "CN-ID/110101198001018506"
	shortenedMerchant  = "0189/8502" // imported for 300 days, then for 200
	extendedMerchant   = "0189/8503" // imported for 200 days, then extended by hand to 300
	appealedMerchant   = "0189/8504" // in one row with clearedPhone
	clearedPhone       = "+86 137 0013 8504"
	privateMerchant    = "0189/8505"
	freedMerchant      = "0189/8506" // the payee of a released false positive
)

// The transaction ids of useProtocol12.
const (
	freedPayment  = "E-released"
	onlinePayment = "I-retried" // verified without a device
)

const factFinalCounts = "final"

func (s *fixtureBuilder) useProtocol12() {
	s.checkPayment("E-delayed", "--subject", "payee.merchant="+unlistedMerchant, "--fact", "score=600") // for the final counts
	for _, days := range []int{300, 200} {
		file := s.writeFile("shortened.csv", "merchant,code,expires\n"+shortenedMerchant+",12,"+dateIn(days)+"\n")
		s.run("hub", "", "list", "import", "--yes", file)
	}
	extended := s.reportMerchant("hub", extendedMerchant, "--origin", "own:extended", "--expires", "200d")
	s.checkPayment("E-terminated", "--subject", "payee.merchant="+terminatedMerchant)
	s.useConsole(func(officer *visitor) error {
		return errors.Join(s.extend(officer, extended), s.terminate(officer))
	})
	s.winAppeal()
	s.run("hub", "", "list", "add", "--kind", "merchant", "--only-here", "deny", "--expires", "170d", privateMerchant)
	s.releasePayment()
	s.verifyWithoutDevice()
}

func dateIn(days int) string { return time.Now().AddDate(0, 0, days).Format(time.DateOnly) }

// useConsole runs the hub's console while work uses it.
func (s *fixtureBuilder) useConsole(work func(officer *visitor) error) {
	if s.err != nil {
		return
	}
	console := s.command("hub", "console", "--no-browser")
	output, err := console.StdoutPipe()
	if s.err = errors.Join(err, console.Start()); s.err != nil {
		return
	}
	var started struct{ Link string }
	var officer *visitor
	if err = json.NewDecoder(output).Decode(&started); err == nil {
		officer, err = openConsole(s.ctx, s.networkPath(), started.Link)
	}
	if err == nil {
		err = work(officer)
	}
	s.err = errors.Join(s.err, err, console.Process.Signal(os.Interrupt), console.Wait())
}

// awaitOnPage reloads a page until it has a match of pattern, and returns the pattern's group.
func (s *fixtureBuilder) awaitOnPage(officer *visitor, path, pattern string) (link string) {
	s.retryFunc(func() error {
		shown, err := officer.get(path)
		if err == nil {
			link, err = shown.find(pattern)
		}
		return err
	})
	return link
}

// previewTermination fills in the form for a merchant with a payment, and returns the path of the preview.
func (s *fixtureBuilder) previewTermination(officer *visitor, merchant string) (string, error) {
	found, err := officer.post("search", url.Values{"q": {merchant}})
	if err != nil {
		return "", err
	}
	form := s.awaitOnPage(officer, found.path, `(terminate\?subject=[^"]+)`)
	preview, err := officer.post(form, url.Values{
		"merchant": {merchant}, "company": {"91350100M000100Y43"}, "person": {terminatedOwner}, "account": {"102/4400128501"},
		"phone": {"+86 137 0013 8501"}, "code": {"12"}, "reference": {"TM-1"}, "expires": {dateIn(1700)},
	})
	if err != nil {
		return "", err
	}
	s.awaitOnPage(officer, preview.path, `(row\.csv)`)
	return preview.path, s.err
}

// extend postpones the end of the listing of extendedMerchant.
func (s *fixtureBuilder) extend(officer *visitor, listing string) error {
	found, err := officer.post("search", url.Values{"q": {extendedMerchant}})
	if err != nil {
		return err
	}
	query := s.awaitOnPage(officer, found.path, "listings/"+listing+`(\?[^"]+)`)
	_, err = officer.post("listings/"+listing+"/extend"+query, url.Values{"until": {dateIn(300)}})
	return err
}

// terminate sends a termination, and downloads its file.
func (s *fixtureBuilder) terminate(officer *visitor) error {
	preview, err := s.previewTermination(officer, terminatedMerchant)
	if err != nil {
		return err
	}
	if _, err := officer.post(preview, nil); err != nil {
		return err
	}
	s.awaitOutput(`"onboarding"`, hubAppProfile, "list", "get", "--kind", "merchant", terminatedMerchant)
	row, err := officer.get(preview + "/row.csv")
	s.writeFile("net/profiles/"+terminationFile, row.body)
	return err
}

// winAppeal clears the second identifier of an imported row.
func (s *fixtureBuilder) winAppeal() {
	file := s.writeFile("appealed.csv", "merchant,phone,code\n"+appealedMerchant+","+clearedPhone+",12\n")
	s.run(trustedReporter, "", "list", "import", "--yes", file)
	phone := s.parseReply(s.run(hubAppProfile, "", "list", "get", "--kind", "phone", clearedPhone))
	for _, listing := range phone.Listings {
		opened := s.parseReply(s.run("third", "", "complaint", "open", "--own", "--listing", listing.ID, "--ground", "not_me"))
		for _, complaint := range opened.Complaints {
			s.run(trustedReporter, "", "complaint", "answer", complaint.ID, "--concede")
		}
	}
}

// releasePayment releases a false positive.
func (s *fixtureBuilder) releasePayment() {
	listing := s.reportMerchant(trustedReporter, freedMerchant, "--level", "1", "--tier", "3")
	decision := s.parseReply(s.checkPayment(freedPayment,
		"--subject", "payer.email=freed@fixture.example", "--subject", "payee.merchant="+freedMerchant)).DecisionID
	s.retry(hubAppProfile, "decision", "outcome", "confirmed_good", "--decision", decision)
	s.run("hub", "", "complaint", "open", "--listing", listing, "--ground", "wrong_facts")
	s.run("hub", "", "override", "put", "--decision", decision, "--advice", "allow", "--comment", "released")
}

// verifyWithoutDevice records an identity check without a device or a terminal, which earlier releases refused.
func (s *fixtureBuilder) verifyWithoutDevice() {
	subjects := []string{"--subject", "payer.email=retried@fixture.example", "--subject", "payee.merchant=" + greyMerchant}
	s.checkPayment(onlinePayment, subjects...)
	attest := []string{"attest", "add", "--identity", "passed", "--transaction-id", onlinePayment, "--amount", "1000", "--currency", "HKD"}
	s.run(hubAppProfile, "", slices.Concat(attest, subjects)...)
}

// readProtocol12 records what useProtocol12 has left.
func (s *surveyor) readProtocol12(localClient *client.Client) {
	for _, merchant := range []string{terminatedMerchant, shortenedMerchant, extendedMerchant, appealedMerchant, privateMerchant, freedMerchant} {
		s.readAdvice(localClient, "payee.merchant", merchant)
		listings, err := localClient.Listings(s.ctx, risk.KindMerchant, merchant, 0)
		s.addError(err)
		for _, listing := range listings {
			s.addMessage("listing of "+merchant+" "+listing.Id, listing)
			life := time.Duration(listing.ExpiresAtMs-listing.ReportedAtMs) * time.Millisecond
			const tenDays = 240 * time.Hour // the hour of the recording must not matter
			s.addFact("days of "+merchant+" "+listing.Id, life.Round(tenDays).Hours()/24)
		}
	}
	s.readAdvice(localClient, "phone", clearedPhone)
	onboarding := s.check(localClient, map[string]string{"person": terminatedOwner, "purpose": "onboarding"})
	s.addFact(factAdvice+" at onboarding", map[string]any{"advice": onboarding.GetAdvice()})
	s.readFinalCounts(localClient)
}

// readFinalCounts records how many more checks got delay_settlement after the institution's own rules than before
// them. The other counts grow with the survey's checks.
func (s *surveyor) readFinalCounts(localClient *client.Client) {
	counts, err := localClient.CountPayments(s.ctx, time.Time{})
	s.addError(err)
	var added int64
	for _, hour := range counts.GetHours() {
		added += int64(hour.Final.GetDelaySettlement()) - int64(hour.DelaySettlement)
	}
	s.addFact(factFinalCounts, map[string]any{"delay_settlement": added})
}
