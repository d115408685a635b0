package desk_test

import (
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/testnet/desktest"
)

type program struct {
	*desktest.Browser
	url         string
	certificate tls.Certificate
}

func newProgram(site *desktest.Site, institution, name string) program {
	certificate, err := tls.X509KeyPair(site.Issue(institution, name))
	site.Must(err)
	p := program{site.Nobody(), "https://" + site.Config.Programs.Listen + "/risknet.v1.Desk/", certificate}
	p.Client = site.HTTP(certificate)
	return p
}

func (p program) call(method, body string) desktest.Page {
	return p.Do("POST", p.url+method, "application/json", strings.NewReader(body))
}

func (p program) report(key, merchant string) desktest.Page {
	return p.call("Report", fmt.Sprintf(`{"key":%q,"subjects":[{"kind":"merchant","value":%q}],"code":12,"level":1}`, key, merchant))
}

const listingID = `"listing": ?"([\d.]+)"`

func TestProgramReportsOnceAndLiftsOnlyItsOwn(t *testing.T) {
	site, officer, _ := startTeam(t)
	cases, crawler := newProgram(site, "member-1", "cases"), newProgram(site, "member-1", "crawler")
	var retrying sync.WaitGroup
	for range 5 {
		retrying.Go(func() { cases.report("k", casino).Want(200, "created", "pending_second") })
	}
	retrying.Wait()
	wantInTrail(site, 1, `"who":"program/cases".*"step":"begun"`)
	wantStopped(site, "member-2", casino, true)
	cases.report("k", "0102/OTHER").Want(409, "different content")
	crawler.call("GetReport", `{"key":"k"}`).Want(404)
	crawler.call("Lift", `{"key":"k","reason":"error"}`).Want(404)

	reportOne(officer, "0102/OFFICERS")
	for _, merchant := range []string{casino, "0102/OFFICERS"} {
		crawler.report(merchant, merchant).Want(200, "created")
		crawler.call("Lift", fmt.Sprintf(`{"key":%q,"reason":"withdrawn"}`, merchant)).Want(200, "withdrawn")
		wantStopped(site, "member-2", merchant, true)
		site.Restart()
		crawler.report("third", "0102/THIRD").Want(429, "daily_limit")
		crawler.report(merchant, merchant).Want(200, "withdrawn")
		site.Later(24 * time.Hour)
	}
	for range 2 {
		cases.call("Lift", `{"key":"k","reason":"withdrawn"}`).Want(200, "withdrawn")
	}
	wantStopped(site, "member-2", casino, false)

	id := cases.call("Report", `{"key":"case","code":12,"level":1,"subjects":[{"kind":"phone","value":"13905716666"},{"kind":"merchant","value":"0102/CASE"}]}`).Want(200, "pending_second").Find(listingID)
	wantStopped(site, "member-2", "0102/CASE", true)
	site.SignIn("vera", "viewers").Await("listings/"+id, "Other identifiers").Want(200, "<bdi>cases</bdi>")
	cases.call("Lift", `{"key":"case","reason":"withdrawn"}`).Want(200, "withdrawn")
	wantStopped(site, "member-2", "0102/CASE", false)
}

func TestKeyOfAnEndedReportLiftsNoLaterOne(t *testing.T) {
	t.Parallel()
	site := desktest.New(t).Start()
	cases := newProgram(site, "member-1", "cases")
	cases.report("first", casino).Want(200, "created")
	cases.report("repeated", casino).Want(200)
	cases.call("Lift", `{"key":"repeated","reason":"withdrawn"}`).Want(200, "withdrawn")
	cases.report("later", casino).Want(200, "created")
	cases.call("Lift", `{"key":"first","reason":"withdrawn"}`).Want(200)
	wantStopped(site, "member-2", casino, true)
}

func TestProgramCannotTakeOverAListingWithoutSource(t *testing.T) {
	t.Parallel()
	site := desktest.New(t).Start()
	member := site.Client("member-1")
	author, err := member.Author(t.Context())
	site.Must(err)
	importer := &client.Importer{Template: client.NewReport(risk.KindMerchant, time.Now()), To: author}
	site.Must(importer.Template.Set("code", "12"))
	site.Must(member.PrepareImport(t.Context(), importer, author.Reporter))
	rows, err := importer.Template.OpenRows(strings.NewReader(casino), time.Time{}, client.RowOptions{Format: client.FormatValues})
	site.Must(err)
	_, err = importer.Run(t.Context(), rows)
	site.Must(err)
	newProgram(site, "member-1", "cases").report("k", casino).Want(400, "already lists this")
}

func TestRetryAfterRestartSendsTheSameBytes(t *testing.T) {
	t.Parallel()
	site := desktest.New(t).Start()
	cases := newProgram(site, "member-1", "cases")
	site.Must(site.Network.Kill("n1"))
	cases.Header.Set("Connect-Timeout-Ms", "500")
	await.Condition(t, "the report is signed", func() bool {
		cases.report("k", casino).Want(503, "send the same request again")
		return cases.call("GetReport", `{"key":"k"}`).Has("pending")
	})
	site.Restart()
	site.Must(site.Network.Start("n1"))
	clear(cases.Header)
	await.Condition(t, "the retry succeeds", func() bool { return cases.report("k", casino).Has("created") })

	outbox, err := os.Open(filepath.Join(site.Config.Data, "outbox.ndjson"))
	site.Must(err)
	defer outbox.Close()
	if sent, err := client.ReadOutbox(outbox); len(sent) != 1 {
		t.Errorf("the desk has signed %d commands; %v", len(sent), err)
	}
}

func TestOnlyNamedProgramsOfTheInstitutionGetIn(t *testing.T) {
	t.Parallel()
	site := desktest.New(t).Start()
	newProgram(site, "member-2", "cases").report("k", casino).Want(403, "not a certificate of member-1")
	till := newProgram(site, "member-1", "till")
	till.Header.Set("X-Forwarded-Client-Cert", `Subject="CN=cases"`)
	till.report("k", casino).Want(403, "programs.allow")
	if _, err := site.HTTP().Post(till.url+"Report", "application/json", strings.NewReader("{}")); err == nil {
		t.Error("a caller without a certificate got an answer")
	}
	cases := newProgram(site, "member-1", "cases")
	const subject = `"subjects":[{"kind":"merchant","value":"0102/1"}]`
	for body, field := range map[string]string{
		`{"code":12,` + subject + `}`:                                      "key: ",
		`{"key":"k","code":12}`:                                            "subjects: ",
		`{"key":"k",` + subject + `}`:                                      "code: ",
		`{"key":"k","code":12,"level":9,` + subject + `}`:                  "level: ",
		`{"key":"k","code":12,"expires":"2001-01-01",` + subject + `}`:     "expires: ",
		`{"key":"k","code":12,"here":"allow",` + subject + `}`:             "here",
		`{"key":"k","code":12,"subjects":[{"kind":"phone","value":"12"}]}`: "subjects[0]: ",
	} {
		cases.call("Report", body).Want(400, field)
	}
	wantInTrail(site, 0, "program/")

	hub, err := site.Client("hub").Author(t.Context())
	site.Must(err)
	_, err = hub.Do(t.Context(), &risk.RevokeCertificate{Fingerprint: risk.Hash(identity.FingerprintOf(cases.certificate.Leaf)), Reason: "stolen"}, nil, nil)
	site.Must(err)
	await.Condition(t, "the revocation holds", func() bool { return cases.call("GetReport", `{"key":"k"}`).Has("has expired or been revoked") })
}

func TestExpiredCommandIsSignedAgain(t *testing.T) {
	t.Parallel()
	site := desktest.New(t).Start()
	cases := newProgram(site, "member-1", "cases")
	id, err := risk.ParseItemID(cases.report("k", casino).Find(listingID))
	site.Must(err)
	author, err := site.Client("member-1").Author(t.Context())
	site.Must(err)
	author.Lifetime = time.Millisecond
	body := risk.NewBody(nil)
	reason, _ := risk.ParseLiftReason("withdrawn")
	expired, err := author.Sign(&risk.Listings{}, []risk.Item{{Op: risk.ItemLift, Target: id, Reason: reason, Commitment: body.Commit()}}, []risk.Body{body})
	site.Must(err)
	paths, _ := filepath.Glob(filepath.Join(site.Config.Data, "reports", "[0-9a-f]*"))
	pending := fmt.Sprintf(`{"lift":{"signed":%q},`, base64.StdEncoding.EncodeToString(expired.Encode()))
	site.Must(os.WriteFile(paths[0], append([]byte(pending), site.Read(paths[0])[1:]...), 0o600))
	time.Sleep(10 * author.Lifetime)

	_, err = author.Send(t.Context(), expired)
	withoutText := status.Convert(err).Proto()
	withoutText.Message = ""
	if !rpcerror.IsRefusal(status.FromProto(withoutText)) {
		t.Errorf("the node does not send its refusal as a value: %v", err)
	}

	cases.call("Lift", `{"key":"k","reason":"withdrawn"}`).Want(200, "withdrawn")
	wantInTrail(site, 1, `"act":"listing.lift","step":"failed"`)
}

func TestProgramIsToldOfAClearedIdentifier(t *testing.T) {
	t.Parallel()
	site := desktest.New(t).Start()
	cases, node := newProgram(site, "member-1", "cases"), site.Client("member-1")
	const request = `{"key":%q,"code":12,"subjects":[{"kind":"merchant","value":"0102/CASE"},{"kind":"phone","value":"13905716666"}]}`
	if first := cases.call("Report", fmt.Sprintf(request, "first")).Want(200, "created"); first.Has(`"phone"`) {
		t.Errorf("got %s", first.HTML)
	}

	subject, err := node.ListedSubject(t.Context(), risk.KindPhone, "13905716666")
	site.Must(err)
	listings, err := node.ListingsOf(t.Context(), subject.Kind, subject.Tokens)
	site.Must(err)
	id, err := risk.ParseItemID(listings[0].Id)
	site.Must(err)
	hub, err := site.Client("hub").Author(t.Context())
	site.Must(err)
	_, complaint := complaints.NewComplaintReceipt()
	filing := risk.Filing{Listing: id, Complaint: complaint, Ground: risk.NotMe}
	_, err = complaints.Complain(t.Context(), hub, []complaints.PreparedComplaint{{Filing: filing, Words: risk.NewBody(nil)}})
	site.Must(err)
	reporter, err := node.Author(t.Context())
	site.Must(err)
	answer := risk.ComplaintAnswer{Complaint: complaint, Act: risk.Concede}
	_, err = complaints.AnswerComplaints(t.Context(), reporter, []complaints.PreparedAct{{ComplaintAnswer: answer, Words: risk.NewBody(nil)}})
	site.Must(err)

	const leftOut = `"leftOut": ?\[\s*"(phone)"\s*\]`
	cases.call("Report", fmt.Sprintf(request, "second")).Want(200).Find(leftOut)
	cases.call("GetReport", `{"key":"second"}`).Want(200).Find(leftOut)
}
